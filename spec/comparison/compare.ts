/**
 * One workload through all designs, and what of the published figures that reproduces.
 *
 * @module
 */
import { type Workload, workloadOf } from "../../model/mod.ts";
import { invariants } from "../invariants.ts";
import { type PathVerdict, verifyPath } from "../verify.ts";
import { type Contender, contenders, ONE_ROW } from "./contenders.ts";
import { BYTES, Meter, type Wait, waitIn } from "./meter.ts";

/** How many clients commit at the same time, where they are many. Each has a page of its own. */
export const CLIENTS = 8;

const PAGES = Array.from({ length: CLIENTS }, (_, nth) => `p${nth + 1}`);

/** The transactions from one checkpoint to the next: each page changes twice. */
export const INTERVAL = 2 * CLIENTS;

/** The workload, in words. */
const WORKLOAD =
  `${INTERVAL} transactions that each change one of ${CLIENTS} pages and read nothing; then ` +
  `a checkpoint, ${CLIENTS} more, a crash. Assumed for all designs: a change takes ` +
  `${BYTES.change} bytes, a commit ${BYTES.commit}, a page ${BYTES.page}. Where a page changes more often between checkpoints, classic designs write less.`;

/** What a transaction costs, on average over a checkpoint interval. */
export interface Cost {
  /** Writes that the writer sends, as S17 §3.2 counts them: without those to mirrors. */
  readonly writes: number;
  readonly bytes: number;
  /** Those of them that are whole pages, and the log records that hold one. */
  readonly pageWrites: number;
  readonly images: number;
  /** Writes on all disks. */
  readonly diskWrites: number;
}

/** The figures of one design. One that is absent is not in its model. */
export interface Figures extends Pick<Contender, "name" | "summary" | "scope" | "isLogOnly"> {
  /** With one client, and with {@link CLIENTS}. */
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

/** Plays a path through XState, and judges it: figures of a run that breaks an invariant are void. */
function play(
  design: Contender,
  workload: Workload,
  path: readonly string[],
): PathVerdict {
  const verdict = verifyPath(design.system(workload), path, invariants);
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
  const [steady, whole] = [interval.length, steps.length].map((length) => {
    const meter = new Meter(design);
    for (const { events } of steps.slice(0, length)) events.forEach((event) => meter.take(event));
    return meter;
  }) as [Meter, Meter];
  const cost: Cost = {
    writes: steady.writes / INTERVAL,
    bytes: steady.bytes / INTERVAL,
    pageWrites: steady.pageWrites / INTERVAL,
    images: steady.images / INTERVAL,
    diskWrites: steady.diskWrites / INTERVAL,
  };
  const firstAck = steps.findIndex(({ events }) =>
    events.some(({ kind }) => kind === "commit-acked")
  );
  const wait = waitIn(replay.transitions.slice(start.length, firstAck + 1), design);
  return { cost, wait, whole, readerWrites: steady.readerWrites / INTERVAL };
}

/** All figures of one design. */
export function figuresOf(design: Contender): Figures {
  const { name, summary, scope, disks, conflict, takesTurns, isLogOnly, reader } = design;
  const { cost, whole: { replayed, exposed, late }, readerWrites } = measure(
    design,
    CLIENTS,
    CLIENTS,
  );
  const alone = disks && measure(design, 1);
  return {
    name,
    summary,
    scope,
    ...isLogOnly && { isLogOnly },
    ...alone && { alone: alone.cost, wait: alone.wait, lostWithAz: exposed },
    ...alone && !takesTurns && { together: cost },
    ...conflict &&
      { waitInConflict: waitIn(play(design, ONE_ROW, conflict).replay.transitions, design) },
    ...replayed !== undefined && { replayed },
    ...late !== undefined && { late },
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

function publishedBeside(designs: readonly Figures[]): Published[] {
  const [aurora, postgres, mirrored, binlog] = designs as Required<Figures>[] as [
    Required<Figures>,
    Required<Figures>,
    Required<Figures>,
    Required<Figures>,
  ];
  const fewer = (
    what: string,
    source: string,
    published: string,
    ours: number,
    theirs: number,
    unit = "writes a transaction",
  ) => ({
    what,
    source,
    published,
    model: `${ours} against ${theirs} ${unit}`,
    isReproduced: ours < theirs,
  });
  const table1 = ["S17 Table 1", "0.95 against 7.4"] as const;
  return [
    fewer(
      `Aurora sends fewer writes than mirrored MySQL, if ${CLIENTS} commits share each batch`,
      ...table1,
      aurora.together.writes,
      mirrored.together.writes,
    ),
    fewer(
      "The same with one client, whose records no batch can join",
      ...table1,
      aurora.alone.writes,
      mirrored.alone.writes,
    ),
    fewer(
      "Aurora sends no pages, and mirrored MySQL does",
      "S17 Figures 2 and 3",
      "the log alone",
      aurora.alone.pageWrites,
      mirrored.alone.pageWrites,
      "page writes a transaction",
    ),
    fewer(
      "A quorum takes fewer rounds than a chain of mirrors",
      "S17 §3.1",
      "the latencies of the chain add up",
      aurora.wait.rounds,
      mirrored.wait.rounds,
      "rounds: redo log and binlog, each over five links and back",
    ),
    fewer(
      "Aurora opens without the redo that PostgreSQL needs",
      "S17 §4.3",
      "no redo at the start",
      aurora.replayed,
      postgres.replayed,
      "records",
    ),
    fewer(
      "An Aurora replica makes none of the writes of a binlog replica",
      "S17 §4.2.4",
      "no added writes",
      aurora.readerWrites,
      binlog.readerWrites,
    ),
    {
      what: "Replica lag, which needs a model of time",
      source: "S17 Table 4",
      published: "5.38 ms against 300 s",
      isReproduced: false,
    },
    {
      what: "Throughput, which needs one as well",
      source: "S17 Table 1",
      published: "35 times that of MySQL",
      isReproduced: false,
    },
  ];
}

/** Takes the workload through every design: some seconds. */
export function compare(onProgress?: (design: string) => void): Comparison {
  const designs = contenders.map((design) => {
    onProgress?.(design.name);
    return figuresOf(design);
  });
  return { workload: WORKLOAD, designs, published: publishedBeside(designs) };
}
