/**
 * What can happen next: a line for each actor, which keeps its place while the walk goes on, and
 * scrolls sideways when it is full.
 *
 * @module
 */
import { useRef } from "preact/hooks";
import type { Choice, Mover } from "../frame.ts";
import { Panel } from "./parts.tsx";

interface ChoicesProps {
  readonly choices: readonly Choice[];
  /** Without them, an actor gets its line with its first choice, below the others. */
  readonly movers: readonly Mover[] | undefined;
  readonly take: (move: string) => void;
}

const isZone = (who: string) => who.startsWith("AZ ");

/** The writer and its like, then the numbered nodes, then the AZs; neighbours can share a line. */
function byName(one: Mover, other: Mover): number {
  const rank = ({ who, isBrief }: Mover) => {
    if (who === "writer") return -1;
    return isZone(who) ? 4 : /\d/.test(who) ? 2 + Number(isBrief) : Number(!isBrief);
  };
  return rank(one) - rank(other) || NAMES.compare(one.who, other.who);
}

const NAMES = new Intl.Collator("en", { numeric: true });

export function Choices({ choices, movers = [], take }: ChoicesProps) {
  const { current: actors } = useRef(new Map<string, boolean>());
  if (actors.size === 0) {
    for (const { who, isBrief } of movers.toSorted(byName)) actors.set(who, isBrief);
  }
  const byActor = Map.groupBy(choices, ({ who }) => who);
  for (const who of byActor.keys()) if (!actors.has(who)) actors.set(who, false);
  return (
    <Panel
      name="choices"
      title="What can happen next"
      tools={choices.length === 0 && <small>Nothing more</small>}
    >
      <dl>
        {[...actors].map(([who, isBrief]) => {
          const { usual = [], gossip = [], faults = [] } = Object.groupBy(
            byActor.get(who) ?? [],
            ({ isFault, message }) =>
              isFault && !isBrief ? "faults" : message?.peer ? "gossip" : "usual",
          );
          return (
            <div key={who} class={isZone(who) ? "zone" : isBrief ? "brief" : ""}>
              <dt class={byActor.has(who) ? "" : "idle"}>{who}</dt>
              <Moves choices={[...usual, ...gossip]} take={take} />
              <Moves choices={faults} take={take} />
            </div>
          );
        })}
      </dl>
    </Panel>
  );
}

function Moves({ choices, take }: Omit<ChoicesProps, "movers">) {
  return (
    <dd class="moves">
      {choices.map(({ move, who, what, isFault, message }, i) => {
        const before = choices[i - 1]?.message;
        // The same record from another peer needs only the name of that one.
        const peer = before?.peer && before.label === message?.label && message.peer;
        return (
          <button
            key={move}
            type="button"
            class={isFault ? "fault" : peer ? "peer" : ""}
            aria-label={`${who} ${what}`}
            onClick={() => take(move)}
          >
            {peer || what}
          </button>
        );
      })}
    </dd>
  );
}
