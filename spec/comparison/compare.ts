/**
 * Runs one workload through all designs, and compares the results with published figures.
 *
 * @module
 */
import { type Workload, workloadOf } from "../../model/neighbours/mod.ts";
import { invariantsFor } from "../invariants/catalogue.ts";
import { verifyPath } from "../search/verify.ts";
import { type Contender, contenders, ONE_ROW } from "./contenders.ts";
import { BYTES, type Cost, Meter, type Wait, waitIn } from "./meter.ts";

/** The number of clients in the concurrent workload. Each client changes its own page. */
export const CLIENTS = 8;

const PAGES = Array.from({ length: CLIENTS }, (_, nth) => `p${nth + 1}`);

/** The number of transactions between two checkpoints, chosen so that each page changes twice. */
export const INTERVAL = 2 * CLIENTS;

const WORKLOAD =
  `${INTERVAL} transactions that each change one of ${CLIENTS} pages and read nothing; then ` +
  `a checkpoint, ${CLIENTS} more, a crash. Assumed for all designs: a change takes ` +
  `${BYTES.change} bytes, a commit ${BYTES.commit}, a page ${BYTES.page}. Where a page changes more often between checkpoints, classic designs write less.`;

/** The measured figures of one design. A figure is absent if the model does not cover it. */
export interface Figures extends Pick<Contender, "name" | "summary" | "scope" | "isLogOnly"> {
  /**
   * The mean cost of a transaction over a checkpoint interval, with one client (`alone`) and with
   * {@link CLIENTS} clients (`together`).
   */
  readonly alone?: Cost;
  readonly together?: Cost;
  /**
   * The messages that a transaction waits for: without contention (`wait`), and as the later of two
   * transactions that change the same row (`waitInConflict`).
   */
  readonly wait?: Wait;
  readonly waitInConflict?: Wait;
  /** Records that the instance redoes after the crash. */
  readonly replayed?: number;
  /** The worst-case number of acknowledged commits that are lost with the writer's AZ. */
  readonly lostWithAz?: number;
  /** The worst-case number of acknowledged commits that a reader on another node does not see. */
  readonly late?: number;
  /** The writes for each transaction that a reader on another node makes itself. */
  readonly readerWrites?: number;
}

/**
 * Replays a path and checks the invariants. Throws if a step is impossible or an invariant is
 * violated, since the figures of such a run would be meaningless.
 */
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

/** Measures a run with `afterCheckpoint` transactions between the last checkpoint and the crash. */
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

/** A published figure, and how well the models reproduce it. */
export interface Published {
  readonly what: string;
  readonly source: string;
  readonly published: string;
  /** The result from the models; absent if the models do not cover the figure. */
  readonly model?: string;
  /** Whether the models agree with the figure in direction or structure. No number is fitted. */
  readonly isReproduced: boolean;
}

export interface Comparison {
  readonly workload: string;
  readonly designs: readonly Figures[];
  readonly published: readonly Published[];
}

const TABLE_1 = { source: "S17 Table 1", published: "0.95 against 7.4" };
const MIRRORED = "MySQL, mirrored";
const WRITES = "writes a transaction";

/** A published claim that Aurora needs less than another design: the design, metric and unit. */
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

/** Runs the workload through every design. Takes a few seconds. */
export function compare(onProgress?: (design: string) => void): Comparison {
  const designs = contenders.map((design) => {
    onProgress?.(design.name);
    return figuresOf(design);
  });
  const of = (name: string) => designs.find((one) => one.name === name) as Required<Figures>;
  const published = PUBLISHED.map(({ than, ...said }): Published => {
    if (than === undefined) return { ...said, isReproduced: false };
    const [other, figure, unit] = than;
    const ours = figure(of("Aurora"));
    const theirs = figure(of(other));
    return { ...said, model: `${ours} against ${theirs} ${unit}`, isReproduced: ours < theirs };
  });
  return { workload: WORKLOAD, designs, published };
}
