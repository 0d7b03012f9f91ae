/**
 * The storage: the writer's log, and below it each copy's, record under record.
 *
 * @module
 */
import type {
  Cell,
  Choice,
  CopyScene,
  GroupScene,
  Node,
  RecordScene,
  Scene,
  VolumeScene,
} from "../frame.ts";
import { Button, explained, Panel, WORDS } from "./parts.tsx";

/** The messages in flight, and how one is delivered. A trace has neither. */
interface Wires {
  readonly choices: readonly Choice[];
  readonly take: (move: string) => void;
  /** A story has its copies counted, so it shows gossip only where that fills a hole. */
  readonly isStory: boolean;
}

export function Cluster({ scene, wires }: { scene: Scene; wires?: Wires }) {
  const { volumes, pages, sharesPages = Object.keys(pages).length > 0 } = scene;
  const { name, read } = volumes.find(({ read }) => read) ?? {};
  const hint = read
    ? <span class="read">{name} {read}</span>
    : volumes[0]?.groups[0] && wires?.choices.some(({ message }) => message) && (
      <small>Click a message to deliver it</small>
    );
  return (
    <Panel name="cluster" title="The cluster" tools={hint}>
      {volumes.length === 0 && <p class="quiet">There is no volume yet.</p>}
      {volumes.map((volume) => <Volume key={volume.name} volume={volume} wires={wires} />)}
      {sharesPages && <SharedPages pages={pages} />}
    </Panel>
  );
}

const COMMIT_SIGNS = {
  "waits": "…",
  "committed": "✓",
  "failed": "✕",
  "gets no answer": "?",
  "lost": "✕",
  "undone": "↶",
};

function Volume({ volume, wires }: { volume: VolumeScene; wires: Wires | undefined }) {
  const { name, writer, others, commits, records, groups, columns = 0 } = volume;
  const isWired = wires && groups.length > 0;
  // The clones of the model have no clients: each takes a single row, under its own name.
  const isBare = wires && name !== "" && commits.length === 0;
  return (
    <div
      class={`volume ${isWired ? "wired" : wires ? "" : "recorded"}`}
      style={{ "--columns": Math.max(isWired ? 2 : wires ? 5 : 8, columns, records.length) }}
    >
      {!isBare && (
        <p class="chips">
          <b>{name ? `Volume ${name}` : "Clients"}</b>
          {!name && commits.length === 0 && <small>no commit yet</small>}
          {commits.map(({ txn, state }, i) => (
            <span key={`${i} ${state}`} class={`chip ${state}`} data-tip={`${txn} ${state}`}>
              {COMMIT_SIGNS[state]} {txn}{" "}
              <span>{state === "lost" && wires ? "committed, and lost" : state}</span>
            </span>
          ))}
        </p>
      )}
      <div class={`row writer ${lookOf(writer)}`}>
        <span class="name" data-tip="The database instance that writes the log">
          <Name node={isBare ? { ...writer, name } : writer} />
        </span>
        {records.map((record, column) => (
          <WrittenRecord key={column} record={record} showsPage={groups.length === 0} />
        ))}
      </div>
      {groups.map((group) => (
        <Group
          key={group.pg}
          group={group}
          records={records}
          wires={wires}
        />
      ))}
      {others.length > 0 && (
        <p class="instances" tabIndex={0}>
          {others.map((node) => (
            <span key={node.name} class={lookOf(node)}>
              <Name node={node} />
            </span>
          ))}
        </p>
      )}
      {volume.isBranched && <Branches records={records} />}
    </div>
  );
}

function lookOf({ isDown, absence }: Node): string {
  return isDown ? "down" : absence === undefined ? "" : "absent";
}

function Name({ node: { name, notes, isDown, isCutOff, absence } }: { node: Node }) {
  return (
    <>
      <b>{name}</b>{" "}
      <small data-tip={notes.length > 2 ? notes.join(", ") : undefined}>
        {absence}
        {isDown && <em>✕ {isCutOff ? "cut off" : "down"}</em>}
        {notes.map((note) => <span key={note} class="tag">{explained(note)}</span>)}
      </small>
    </>
  );
}

/** Long LSNs differ at their end. */
function short(lsn: string): string {
  return lsn.length > 5 ? `…${lsn.slice(-4)}` : lsn;
}

function WrittenRecord(
  { record: { lsn, commits, page, state, points }, showsPage }: {
    record: RecordScene;
    showsPage: boolean;
  },
) {
  const tip = `Log record ${lsn}${commits ? `, the commit of ${commits}` : ""}: ${
    state === "pending" ? "not durable yet" : state
  }`;
  return (
    <span class="slot">
      <span class={`cell record ${state}`} role="img" aria-label={tip} data-tip={tip}>
        {short(lsn)}
        <small>{[showsPage && page, commits].filter(Boolean).join(" · ")}</small>
      </span>
      <span class="points">{explained(points.join(" "))}</span>
    </span>
  );
}

interface StripProps {
  readonly records: readonly RecordScene[];
  readonly wires: Wires | undefined;
}

/** A rule whose lines break between its sets only. */
function unbroken(rule: string): string {
  return rule.replace(/\d+ of \{.{0,20}?\}/g, (set) => set.replaceAll(" ", "\u00a0"));
}

function Group({ group, records, wires }: StripProps & { group: GroupScene }) {
  // What a peer sent before it went down may still arrive, but is not drawn as if it could be asked.
  const choices =
    wires?.choices.filter(({ message }) =>
      !group.copies.some(({ name, isDown }) => isDown && name === message?.peer)
    ) ?? [];
  return (
    <>
      {[...Map.groupBy(group.copies, ({ az }) => az)].map(([az, copies]) => (
        <div key={az} class="az">
          {az && <span class="az-name">{explained(`AZ ${az}`)}</span>}
          {copies.map((copy) => (
            <Copy
              key={copy.name}
              copy={copy}
              records={records}
              wires={wires && { ...wires, choices }}
            />
          ))}
        </div>
      ))}
      <div class={`row quorum ${group.mayChange ? "changing" : ""}`}>
        <span
          class="name"
          data-tip={`A record of ${group.pg} is durable on a write quorum, ${group.write}. ` +
            `A recovery asks a read quorum, ${group.read}.`}
        >
          <span>
            write quorum <b>{unbroken(group.write)}</b>
          </span>{" "}
          <span>
            read quorum <b>{unbroken(group.read)}</b>
          </span>
        </span>
        {records.map((record, column) => (
          <Quorum key={column} group={group} record={record} column={column} />
        ))}
      </div>
    </>
  );
}

/** What stands in a cell, and what it says of its copy; `#` is the LSN. */
const CELL_WORDS: Readonly<Record<Cell, readonly [string, string]>> = {
  other: ["", "has no use for record #"],
  missing: ["", "does not have record #"],
  hole: ["hole", "has a hole: it lacks record #, and has a later one"],
  refused: ["refuses", "refuses record #: its writer has an older epoch"],
  stored: ["#", "has record # on disk"],
  fetched: ["#", "has record # on disk, by gossip from a peer"],
  acked: ["# ✓", "has record # on disk, and the writer knows"],
  stale: ["#", "is not known to have dropped record #, which is annulled"],
};

function Copy({ copy, records, wires }: StripProps & { copy: CopyScene }) {
  const arriving = wires?.choices.filter(({ message }) => message?.copy === copy.name) ?? [];
  const inFlight = arriving.filter(({ message }) => !message!.peer);
  return (
    <div class={`row copy ${lookOf(copy)}`}>
      <span class="wire">
        {inFlight.map(({ move, who, what, message }) => (
          <Button
            key={move}
            look={message!.isReply ? "dot reply" : "dot"}
            label={`${message!.label}: ${who} ${what}`}
            action={() => wires!.take(move)}
          >
            {message!.isReply ? `◂✓${message!.label}` : `${message!.label}▸`}
          </Button>
        ))}
      </span>
      <span class="name">
        <Name node={copy} />
      </span>
      {copy.cells.map((cell, column) => {
        const { lsn } = records[column]!;
        const [text, words] = CELL_WORDS[cell];
        const tip = `${copy.name} ${words.replace("#", lsn)}`;
        const gossip = (cell === "hole" || cell === "missing" && !wires?.isStory) &&
          arriving.find(({ message }) => message!.peer && message!.label === lsn);
        return (
          <span key={column} class="slot">
            {gossip
              ? <Gossip cell={cell} choice={gossip} take={wires!.take} />
              : (
                <span class={`cell ${cell}`} role="img" aria-label={tip} data-tip={tip}>
                  <span key={cell}>
                    {text.replace("#", short(lsn))}
                    {cell === "fetched" && <span class="wide">, by gossip</span>}
                  </span>
                </span>
              )}
            {column === copy.scl && (
              <abbr class="scl" data-tip={WORDS.SCL}>
                {wires
                  ? (
                    <>
                      complete <span class="wide">(SCL)</span>
                    </>
                  )
                  : "SCL"}
              </abbr>
            )}
          </span>
        );
      })}
    </div>
  );
}

/** A record on its way from a peer, drawn in the cell that it will fill. */
function Gossip(
  { cell, choice: { move, who, what, message }, take }:
    & { cell: Cell; choice: Choice }
    & Pick<Wires, "take">,
) {
  const [text] = CELL_WORDS[cell];
  return (
    <Button
      look={`cell ${cell}`}
      label={`${text} ${message!.peer}: by gossip, ${who} ${what}`.trim()}
      action={() => take(move)}
    >
      <span>
        {text} <span class={`gossip ${text && "wide"}`}>{message!.peer}▸</span>
      </span>
    </Button>
  );
}

/** A pip for each copy: one that has the record, one that is still needed, or one to spare. */
function Quorum(
  { group: { pg, copies, needed = 0 }, record, column }: {
    group: GroupScene;
    record: RecordScene;
    column: number;
  },
) {
  if (record.pg !== pg) return <span />;
  if (/annulled|undone/.test(record.state)) {
    return (
      <span class="slot">
        <span class="pips" />
        <span data-short="–">{record.state}</span>
      </span>
    );
  }
  const holders = copies.filter(({ cells }) => /stored|fetched|acked/.test(cells[column]!));
  const pips: string[] = holders.map(({ isDown }) => isDown ? "gone" : "held").sort().reverse();
  const left = pips.filter((pip) => pip === "held").length;
  while (pips.length < copies.length) pips.push(pips.length < needed ? "needed" : "spare");
  const isDurable = record.state === "durable" && holders.length >= needed;
  const isOut = left === 0 && holders.length > 0;
  return (
    <span
      class={`slot ${isOut ? "out" : isDurable ? "durable" : "pending"}`}
      data-tip={`Record ${record.lsn} is on ${holders.length} copies, ${left} of them up`}
    >
      <span class="pips">{pips.map((pip, i) => <i key={i} class={pip} />)}</span>
      <span data-short={left}>
        {left < holders.length
          ? `${left || "none"} left`
          : isDurable
          ? "durable"
          : `${left} ${left === 1 ? "copy" : "copies"}`}
      </span>
    </span>
  );
}

/** From one branch down to the next. Unit: pixels. */
const BRANCH = 34;

/** The log as a tree: what is written after a backtrack begins a branch. */
function Branches({ records }: { records: readonly RecordScene[] }) {
  const places: { x: number; y: number }[] = [];
  const root = { x: 8, y: 16 };
  let y = root.y;
  records.forEach(({ parent }, column) => {
    if (parent !== column - 1) y += BRANCH;
    places.push({ x: (places[parent] ?? root).x + 52, y });
  });
  const told = records.map(({ lsn, state }) => `${lsn}${state === "undone" ? " (undone)" : ""}`);
  return (
    <figure>
      <figcaption>The history, with the branches that were undone</figcaption>
      <svg
        class="branches"
        viewBox={`0 0 ${Math.max(336, ...places.map(({ x }) => x + 16))} ${
          Math.max(y, root.y + 2 * BRANCH) + 18
        }`}
        preserveAspectRatio="xMinYMin"
        role="img"
        aria-label={`Records ${told.join(", ")}`}
      >
        {records.map(({ lsn, parent, state }, column) => {
          const [from, to] = [places[parent] ?? root, places[column]!];
          return (
            <g key={column} class={state}>
              <path d={`M${from.x + 13} ${from.y}h12V${to.y}H${to.x - 13}`} />
              <circle cx={to.x} cy={to.y} r={13} />
              <text x={to.x} y={to.y + 4}>{short(lsn)}</text>
            </g>
          );
        })}
      </svg>
    </figure>
  );
}

/** Each stored version of a page once, with the volumes that point to it. */
function SharedPages({ pages }: Pick<Scene, "pages">) {
  return (
    <figure class="pages">
      <figcaption>Pages on disk, and the volumes that point to them</figcaption>
      {Object.keys(pages).length === 0 && <div class="quiet">None is stored yet.</div>}
      {Object.entries(pages).map(([page, pointers]) => (
        <div key={page}>
          {[...Map.groupBy(Object.keys(pointers), (volume) => pointers[volume]!.physical)].map(
            ([physical, volumes]) => {
              const lsns = new Set(volumes.flatMap((volume) => pointers[volume]!.lsn ?? []));
              return (
                <p key={physical} data-tip={`Physical page ${physical}`}>
                  {volumes.map((volume) => <b key={volume} class="pointer">{volume}</b>)}
                  <span class={volumes.length > 1 ? "shared" : ""}>
                    <b>{page}</b>
                    {lsns.size > 0 && <small>record {[...lsns].join(" → ")}</small>}
                    <small>{volumes.length > 1 ? "shared" : "not shared"}</small>
                  </span>
                </p>
              );
            },
          )}
        </div>
      ))}
    </figure>
  );
}
