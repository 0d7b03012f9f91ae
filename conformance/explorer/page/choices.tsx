/**
 * What can happen next: a row for each actor, which keeps its place while the walk goes on.
 *
 * @module
 */
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { Choice, Frame } from "../frame.ts";
import { Panel, Room } from "./parts.tsx";

interface ChoicesProps {
  readonly choices: readonly Choice[];
  /** The frames of the story, for whose choices the rows keep room. */
  readonly planned: readonly Frame[];
  readonly take: (move: string) => void;
}

const isZone = (who: string) => who.startsWith("AZ ");

/** The writer and its like first, then the numbered nodes, then the AZs. */
function byName(one: string, other: string): number {
  const rank = (who: string) => isZone(who) ? 2 : Number(/\d/.test(who));
  return rank(one) - rank(other) || one.localeCompare(other);
}

export function Choices({ choices, planned, take }: ChoicesProps) {
  const list = useRef<HTMLDListElement>(null);
  // The button that was pressed is gone after its step: the keyboard must not lose its place.
  const hadFocus = list.current?.contains(document.activeElement);
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement === document.body) {
      list.current!.querySelector("button")?.focus({ preventScroll: true });
    }
  });
  const actors = useMemo(
    () => new Set(planned.flatMap(({ choices }) => choices.map(({ who }) => who))),
    [planned],
  );
  for (const { who } of choices) actors.add(who);
  const buttons = (all: readonly Choice[], who: string, areFaults: boolean) => (
    <Moves
      choices={all.filter((one) => one.who === who && !one.isFault !== areFaults)}
      take={take}
    />
  );
  return (
    <Panel
      name="choices"
      title="What can happen next"
      tools={choices.length === 0 && <small>Nothing more</small>}
    >
      <dl ref={list}>
        {[...actors].sort(byName).map((who) => (
          <div key={who} class={isZone(who) ? "zone" : ""}>
            <dt class={choices.some((one) => one.who === who) ? "" : "idle"}>{who}</dt>
            <dd>
              <Room all={planned} draw={({ choices }) => buttons(choices, who, false)}>
                {buttons(choices, who, false)}
              </Room>
            </dd>
            <dd>{buttons(choices, who, true)}</dd>
          </div>
        ))}
      </dl>
    </Panel>
  );
}

function Moves({ choices, take }: Omit<ChoicesProps, "planned">) {
  return (
    <p class="moves">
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
    </p>
  );
}
