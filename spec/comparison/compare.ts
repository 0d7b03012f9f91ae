/**
 * One workload through all designs, and what of the published figures that reproduces.
 *
 * @module
 */
import { type Workload, workloadOf } from "../../model/mod.ts";
import { invariantsFor } from "../catalogue/invariants.ts";
import { verifyPath } from "../search/verify.ts";
import { type Contender, contenders, ONE_ROW } from "./contenders.ts";
import { BYTES, type Cost, Meter, type Wait, waitIn } from "./meter.ts";

/** How many clients commit at the same time, where they are many. Each has a page of its own. */
export const CLIENTS = 8;

const PAGES = Array.from({ length: CLIENTS }, (_, nth) => `p${nth + 1}`);

/** The transactions from one checkpoint to the next: each page changes twice. */
export const INTERVAL = 2 * CLIENTS;

const WORKLOAD =
  `${INTERVAL} transactions that each change one of ${CLIENTS} pages and read nothing; then ` +
  `a checkpoint, ${CLIENTS} more, a crash. Assumed for all designs: a change takes ` +
  `${BYTES.change} bytes, a commit ${BYTES.commit}, a page ${BYTES.page}. Where a page changes more often between checkpoints, classic designs write less.`;

/** The figures of one design. One that is absent is not in its model. */
export interface Figures extends Pick<Contender, "name" | "summary" | "scope" | "isLogOnly"> {
  /** A transaction on average over a checkpoint interval: with one client, and with {@link CLIENTS}. */
  readonly alone?: Cost;
  readonly together?: Cost;
  /** What a transaction waits for from its start; and the later of two that change one row. */
  readonly wait?: Wait;
  readonly waitInConflict?: Wait;
  /** Records that the instance redoes after the crash. */
  readonly replayed?: number;
  /** Acknowledged commits that go with the AZ of the writer, at the worst moment. */
  readonly lostWithAz?: number;
  /** Acknowledged commits that a reader on another node misses, at the worst moment. */
  readonly late?: number;
  /** Writes for each transaction that this reader makes itself. */
  readonly readerWrites?: number;
}

/** Plays a path through XState, and checks it: figures of a run that violates an invariant are void. */
function play(design: Contender, workload: Workload, path: readonly string[]) {
  const system = design.system(workload);
  const verdict = verifyPath(system, path, invariantsFor(system));
  const { replay: { impossible }, violations: [broken] } = verdict;
  if (impossible) {
    throw new Error(`${design.name}: ${impossible.name} cannot happen: ${impossible.why}`);
  }
  if (broken) {
    throw new Error(`${design.name} violates ${broken.invariant.code}: ${broken.violation.why}`);
  }
  return verdict;
}

/** A run with so many clients, and with so many transactions between the checkpoint and the crash. */
export function measure(design: Contender, clients: number, afterCheckpoint = 0) {
  const { start = [], checkpoint, crash = [] } = design;
  const workload = workloadOf(
    Array.from({ length: INTERVAL + afterCheckpoint }, (_, nth) => PAGES[nth % CLIENTS]).join(" "),
  );
  const commits = (from: number, upto: number): string[] =>
    from >= upto ? [] : [
      ...design.commit(workload.updates.slice(from, Math.min(upto, from + clients)), from),
      ...commits(from + clients, upto),
    ];
  const interval = [...start, ...commits(0, INTERVAL), ...checkpoint?.(PAGES) ?? []];
  const rest = afterCheckpoint > 0 ? [...commits(INTERVAL, workload.updates.length), ...crash] : [];
  const { steps, replay } = play(design, workload, [...interval, ...rest]);
  const events = steps.map(({ events }) => events);
  const steady = new Meter(design, events.slice(0, interval.length).flat());
  const averages = Object.entries(steady.cost).map(([name, sum]) => [name, sum / INTERVAL]);
  const firstAck = events.findIndex((some) => some.some(({ kind }) => kind === "commit-acked"));
  return {
    cost: Object.fromEntries(averages) as Cost,
    wait: waitIn(replay.transitions.slice(start.length, firstAck + 1), design),
    whole: new Meter(design, events.flat()),
    readerWrites: steady.readerWrites / INTERVAL,
  };
}

export function figuresOf(design: Contender): Figures {
  const { name, summary, scope, disks, conflict, takesTurns, isLogOnly, reader } = design;
  const { cost, whole, readerWrites } = measure(design, CLIENTS, CLIENTS);
  const alone = disks && measure(design, 1);
  const inConflict = conflict && play(design, ONE_ROW, conflict).replay.transitions;
  return {
    name,
    summary,
    scope,
    ...isLogOnly && { isLogOnly },
    ...alone && { alone: alone.cost, wait: alone.wait, lostWithAz: whole.exposed },
    ...alone && !takesTurns && { together: cost },
    ...inConflict && { waitInConflict: waitIn(inConflict, design) },
    ...whole.replayed !== undefined && { replayed: whole.replayed },
    ...whole.late !== undefined && { late: whole.late },
    ...reader && design.crash && { readerWrites },
  };
}

/** A published figure, and how far the models bear it out. */
export interface Published {
  readonly what: string;
  readonly source: string;
  readonly published: string;
  /** What the models give; absent where they cannot say anything. */
  readonly model?: string;
  /** Do they agree in direction or structure? No number is fitted. */
  readonly isReproduced: boolean;
}

export interface Comparison {
  readonly workload: string;
  readonly designs: readonly Figures[];
  readonly published: readonly Published[];
}

const TABLE_1 = { source: "S17 Table 1", published: "0.95 against 7.4" };
const [MIRRORED, WRITES] = ["MySQL, mirrored", "writes a transaction"];

/** The design than which Aurora is said to need less, of what, and in which unit. */
type LessThan = [design: string, figure: (of: Required<Figures>) => number, unit: string];

const PUBLISHED: (Pick<Published, "what" | "source" | "published"> & { than?: LessThan })[] = [{
  what: `Aurora sends fewer writes than mirrored MySQL, if ${CLIENTS} commits share each batch`,
  ...TABLE_1,
  than: [MIRRORED, ({ together }) => together.writes, WRITES],
}, {
  what: "The same with one client, whose records no batch can join",
  ...TABLE_1,
  than: [MIRRORED, ({ alone }) => alone.writes, WRITES],
}, {
  what: "Aurora sends no pages, and mirrored MySQL does",
  source: "S17 Figures 2 and 3",
  published: "the log alone",
  than: [MIRRORED, ({ alone }) => alone.pageWrites, `page ${WRITES}`],
}, {
  what: "A quorum takes fewer rounds than a chain of mirrors",
  source: "S17 §3.1",
  published: "the latencies of the chain add up",
  than: [
    MIRRORED,
    ({ wait }) => wait.rounds,
    "rounds: redo log and binlog, each over five links and back",
  ],
}, {
  what: "Aurora opens without the redo that PostgreSQL needs",
  source: "S17 §4.3",
  published: "no redo at the start",
  than: ["PostgreSQL", ({ replayed }) => replayed, "records"],
}, {
  what: "An Aurora replica makes none of the writes of a binlog replica",
  source: "S17 §4.2.4",
  published: "no added writes",
  than: ["MySQL, binlog", ({ readerWrites }) => readerWrites, WRITES],
}, {
  what: "Replica lag, which needs a model of time",
  source: "S17 Table 4",
  published: "5.38 ms against 300 s",
}, {
  what: "Throughput, which needs one as well",
  source: "S17 Table 1",
  published: "35 times that of MySQL",
}];

/** Takes the workload through every design: some seconds. */
export function compare(onProgress?: (design: string) => void): Comparison {
  const designs = contenders.map((design) => {
    onProgress?.(design.name);
    return figuresOf(design);
  });
  const of = (name: string) => designs.find((one) => one.name === name) as Required<Figures>;
  const published = PUBLISHED.map(({ than, ...said }): Published => {
    if (than === undefined) return { ...said, isReproduced: false };
    const [other, figure, unit] = than;
    const [ours, theirs] = [figure(of("Aurora")), figure(of(other))];
    return { ...said, model: `${ours} against ${theirs} ${unit}`, isReproduced: ours < theirs };
  });
  return { workload: WORKLOAD, designs, published };
}
