/**
 * A volume that can be rewound, its segments, a client and a replica, as one system to explore. How a
 * record becomes durable is not modelled here: a write reaches every segment that is there.
 *
 * @module
 */
import type { GlobalState, LocalState, Move } from "../../checker/mod.ts";
import {
  type BoundedSystem,
  contextIn,
  type LabelledMove,
  lossy,
  type Machines,
  move,
  type Scopes,
  to,
} from "../bounded_system.ts";
import type { Lsn, PageId, SegmentId } from "../terms.ts";
import { backtrack, type BacktrackContext } from "./backtrack.ts";
import { cache } from "./cache.ts";
import { client, type ClientContext } from "./client.ts";
import { copy, type CopyContext, hasEveryRecord } from "./copy.ts";
import {
  history,
  type HistoryContext,
  type MtrCount,
  reachableRecords,
  THREE_COPIES,
  type TransactionPlan,
} from "./history.ts";

/** The size of a system with backtracks. */
export interface BacktrackBounds {
  /** The transactions of the client, one after the other. */
  readonly workload: readonly TransactionPlan[];
  /** How often the volume is rewound. */
  readonly backtracks: number;
  /** How often a backtrack breaks off, and starts again. */
  readonly breaks: number;
  /** For how many mini-transactions changes are kept. */
  readonly window: MtrCount;
  /** May the window shrink, as it does under a heavy write load? */
  readonly shrinks: boolean;
  /** Do segments collect their log? */
  readonly collects: boolean;
  /** Do segments hear of a backtrack one by one? Else all that are there hear of it at once. */
  readonly piecewise: boolean;
  /** May a segment be away? */
  readonly absence: boolean;
  /** The segments that the writer reaches. */
  readonly written: readonly SegmentId[];
  /** The segments that a backtrack reaches. */
  readonly told: readonly SegmentId[];
  /** Do segments learn from a peer what they have missed? */
  readonly gossip: boolean;
  /** Is there a replica with a cache? */
  readonly replica: boolean;
}

/** Nothing happens but writes and backtracks. */
const PLAIN = {
  ...{ backtracks: 2, breaks: 0, window: 9, shrinks: false, collects: false },
  ...{ piecewise: false, absence: false, gossip: false, replica: false },
  ...{ written: THREE_COPIES, told: THREE_COPIES },
};

export const backtrackScopes: Scopes<BacktrackBounds> = {
  backtrack: {
    summary: "A volume goes back, forward and back again, and is written to in between.",
    bounds: { ...PLAIN, workload: [[["x"]], [["x", "y"], ["y"]], [["x"]]], backtracks: 3 },
  },
  "backtrack-broken-off": {
    summary: "Copies hear of a backtrack one by one; it breaks off anywhere, and starts again.",
    bounds: { ...PLAIN, workload: [[["x"]], [["x"]]], breaks: 1, piecewise: true, gossip: true },
  },
  "backtrack-absent": {
    summary: "A copy is away while the volume is rewound, and learns from another what is undone.",
    bounds: { ...PLAIN, workload: [[["x"]], [["y"]], [["x"]]], absence: true, gossip: true },
  },
  "backtrack-window": {
    summary:
      "Changes are kept for a while, less when much is written, and then the log is collected.",
    bounds: {
      ...PLAIN,
      workload: [[["x"]], [["x"]], [["y"]]],
      ...{ window: 2, shrinks: true, collects: true },
    },
  },
  "backtrack-collected": {
    summary: "A copy is away while the others collect their log and the volume is rewound.",
    bounds: {
      ...PLAIN,
      workload: [[["x"]], [["x"]]],
      ...{ backtracks: 1, window: 1, collects: true, absence: true, gossip: true },
    },
  },
  "backtrack-kept": {
    summary: "Copies collect their log, and no peer makes up for one that drops too much.",
    bounds: { ...PLAIN, workload: [[["x"]], [["x"]]], backtracks: 1, window: 1, collects: true },
  },
  "backtrack-unwritten": {
    summary: "The writer does not reach a copy, which gets records and blocks from a peer.",
    bounds: {
      ...PLAIN,
      workload: [[["x"]], [["x"]]],
      ...{ backtracks: 1, window: 1, shrinks: true, collects: true },
      ...{ gossip: true, written: ["a1", "c1"] },
    },
  },
  "backtrack-untold": {
    summary: "A copy has every record and hears of no backtrack, back or forward, but from a peer.",
    bounds: { ...PLAIN, workload: [[["x"]], [["y"]]], gossip: true, told: ["b1", "c1"] },
  },
  "backtrack-replica": {
    summary: "A replica has pages in its cache when the volume is rewound, back or forward.",
    bounds: { ...PLAIN, workload: [[["x"]], [["y", "x"]], [["x"]]], replica: true },
  },
};

/** The bounds in one line, as every result states them. */
export function describeBacktrackBounds(bounds: BacktrackBounds): string {
  const { workload, backtracks, breaks, window, shrinks, collects, absence, replica, piecewise } =
    bounds;
  const mtrs = workload.flat();
  const missing = (reached: readonly SegmentId[], what: string) =>
    THREE_COPIES.filter((segment) => !reached.includes(segment))
      .map((segment) => `, ${segment} misses every ${what}`).join("");
  const times = (count: number) => count === 1 ? "once" : `${count} times`;
  return [
    `${THREE_COPIES.length} copies${piecewise ? ", told one by one" : ""}` +
    (absence ? ", one may be away" : "") +
    missing(bounds.written, "write") + missing(bounds.told, "backtrack"),
    `${mtrs.flat().length} records in ${mtrs.length} MTR of ${workload.length} transactions`,
    `rewound ${times(backtracks)}, broken off ${breaks === 0 ? "never" : times(breaks)}`,
    `changes are kept for ${window} MTR${shrinks ? " or fewer" : ""}`,
    collects ? "the log is collected" : "nothing is collected",
    replica ? "a replica" : "no replica",
  ].join("; ");
}

export type BacktrackMachines = Machines<"history" | "backtrack" | "copy" | "client" | "cache">;

/** The correct machines, for a system of these bounds. */
export function backtrackMachines(bounds: BacktrackBounds): BacktrackMachines {
  return {
    history: history(bounds.window),
    backtrack: backtrack(bounds),
    copy,
    client: client(bounds.workload),
    cache,
  };
}

export type BacktrackSystem = BoundedSystem<BacktrackBounds, BacktrackActionLabel>;

/** A system with backtracks, of the correct machines or of mutated ones. */
export function backtrackSystem(
  name: string,
  bounds: BacktrackBounds,
  { history, backtrack, copy, client, cache }: BacktrackMachines = backtrackMachines(bounds),
): BacktrackSystem {
  return {
    name,
    bounds,
    actors: {
      history,
      backtrack,
      client,
      ...Object.fromEntries(THREE_COPIES.map((segment) => [segment, copy])),
      ...bounds.replica && { r1: cache },
    },
    moves: backtrackMoves(bounds),
  };
}

export const historyIn = (state: GlobalState): HistoryContext => contextIn(state, "history");

/** The running backtrack in a state of the system, or the last one. */
export const backtrackIn = (state: GlobalState): BacktrackContext => contextIn(state, "backtrack");

/** What the client knows in a state of the system. */
export const clientIn = (state: GlobalState): ClientContext => contextIn(state, "client");

/** What a segment knows in a state of the system. */
export function copyIn(state: GlobalState, segment: SegmentId): CopyContext {
  return contextIn(state, segment);
}

export type BacktrackActionLabel =
  | {
    readonly action:
      | ("create" | "begin" | "write" | "shrink")
      | ("ask" | "fence" | "tell" | "cutOff" | "reopen" | "breakOff" | "startAgain");
  }
  | {
    readonly action: "learn" | "collect" | "leave" | "return";
    readonly segment: SegmentId;
  }
  | {
    readonly action: "serve";
    readonly segment: SegmentId;
    readonly page: PageId;
    /** Does the replica read it? */
    readonly replica: boolean;
  }
  | { readonly action: "look"; readonly page: PageId };

export type BacktrackMove = LabelledMove<BacktrackActionLabel>;

/** The segment that may be away. */
const ABSENT: SegmentId = "c1";

function backtrackMoves(bounds: BacktrackBounds): BacktrackMove[] {
  const { workload, shrinks, collects, absence, replica, piecewise, told, gossip } = bounds;
  const parts = piecewise ? told.map((segment) => [segment]) : [told];
  const pages = [...new Set(workload.flat(2))].sort();
  return [
    move("volume.is.created", { action: "create" }, () => [to("history", "create")]),
    move("client.begins", { action: "begin" }, whileOpen(() => [to("client", "begin")])),
    write(bounds),
    ...THREE_COPIES.flatMap((segment) => pages.map((page) => serve(segment, page))),
    ...askAll(bounds),
    ...parts.flatMap((segments) => [fence(segments), tell(segments)]),
    ...gossip ? THREE_COPIES.map(learn) : [],
    move("everybody.is.cut.off", { action: "cutOff" }, () => [
      to("backtrack", "cutOff", {}, { disconnect: ["client", ...replica ? ["r1"] : []] }),
    ]),
    reopen(bounds),
    move("backtrack.breaks.off", { action: "breakOff" }, () => [to("backtrack", "breakOff")]),
    move("backtrack.starts.again", { action: "startAgain" }, () => [to("backtrack", "startAgain")]),
    ...shrinks
      ? [move("window.shrinks", { action: "shrink" }, () => [to("history", "shrink")])]
      : [],
    ...collects ? THREE_COPIES.map(collect) : [],
    ...absence
      ? [
        move(`${ABSENT}.leaves`, { action: "leave", segment: ABSENT }, () => [to(ABSENT, "leave")]),
        move(
          `${ABSENT}.is.back`,
          { action: "return", segment: ABSENT },
          () => [to(ABSENT, "return")],
        ),
      ]
      : [],
    ...replica ? pages.flatMap((page) => [...THREE_COPIES.map(fetched(page)), look(page)]) : [],
  ];
}

/** What happens only while the volume is available, and not while it is rewound. */
function whileOpen(plan: Move["plan"]): Move["plan"] {
  return (state) => state.part("history", isAvailable) ? plan(state) : undefined;
}

const isAvailable = (history: LocalState): boolean => history.matches("available");

/**
 * The next mini-transaction goes to every segment that is there and knows the epoch. A test shows that
 * in every scope those are a write quorum.
 */
function write({ replica, written }: BacktrackBounds): BacktrackMove {
  return move("client.writes", { action: "write" }, (state) => {
    const { epoch } = backtrackIn(state);
    const segments = written.filter((segment) =>
      isPresent(state, segment) && copyIn(state, segment).undoneEpoch === epoch
    );
    const store = replica ? [...segments, "r1"] : segments;
    return [to("client", "write", {}, { write: "history", store })];
  });
}

/** A client reads a page as of VDL. */
function serve(segment: SegmentId, page: PageId): BacktrackMove {
  return move(
    `${segment}.serves.${page}`,
    { action: "serve", segment, page, replica: false },
    (
      state,
    ) => [to("history", "read", { page, epoch: backtrackIn(state).epoch }, { serve: segment })],
  );
}

/** The replica reads a page as of VDL, and keeps it. */
function fetched(page: PageId) {
  return (segment: SegmentId): BacktrackMove =>
    move(
      `r1.fetches.${page}.from.${segment}`,
      { action: "serve", segment, page, replica: true },
      whileOpen(() => [to("r1", "fetch", { page }, { serve: segment, page: "r1" })]),
    );
}

function look(page: PageId): BacktrackMove {
  return move(
    `r1.reads.${page}`,
    { action: "look", page },
    whileOpen(() => [to("r1", "look", { page })]),
  );
}

/** A user may ask for any LSN. */
function askAll({ workload }: BacktrackBounds): BacktrackMove[] {
  return Array.from({ length: workload.flat(2).length + 1 }, (_, lsn) => {
    const target: Lsn = BigInt(lsn);
    return move(`volume.is.to.be.as.of.${lsn}`, { action: "ask" }, (state) => {
      if (reachableRecords(historyIn(state)).length === 0) return undefined;
      return [to("history", "pause", { target }, { ask: "backtrack" })];
    });
  });
}

/** These segments are asked to enter the epoch of the backtrack: each may refuse. */
function fence(segments: readonly SegmentId[]): BacktrackMove {
  return move(`${subject(segments)}.fenced`, { action: "fence" }, () => [
    lossy(to("backtrack", "tellFence", {}, { fence: segments, fenced: "backtrack" })),
  ]);
}

/** Those of these segments that are fenced learn which records are undone from now on. */
function tell(segments: readonly SegmentId[]): BacktrackMove {
  const routes = { rewind: "history", tell: segments, rewound: "backtrack" };
  return move(`${subject(segments)}.told`, { action: "tell" }, () => [
    lossy(to("backtrack", "tellPoint", {}, routes)),
  ]);
}

function subject(segments: readonly SegmentId[]): string {
  return segments.length === 1 ? `${segments[0]}.is` : "copies.are";
}

/** Is a segment in reach in a state of the system? */
export function isPresent(state: GlobalState, segment: SegmentId): boolean {
  return state.part(segment, isHere);
}

const isHere = (copy: LocalState): boolean => copy.matches("here");

/** A segment that was away learns from a peer that was not, while the volume is in use. */
function learn(segment: SegmentId): BacktrackMove {
  return move(
    `${segment}.learns`,
    { action: "learn", segment },
    whileOpen((state) => {
      const peer = THREE_COPIES.find((peer) => isComplete(state, peer));
      return peer === undefined ? undefined : [to(peer, "gossip", {}, { learn: segment })];
    }),
  );
}

function reopen({ replica }: BacktrackBounds): BacktrackMove {
  const attach = replica ? ["r1"] : [];
  return move("volume.is.reopened", { action: "reopen" }, () => [
    to("backtrack", "reopen", {}, { goTo: "history", attach, connect: "client", abort: "history" }),
  ]);
}

function collect(segment: SegmentId): BacktrackMove {
  return move(
    `${segment}.collects`,
    { action: "collect", segment },
    (state) =>
      isComplete(state, segment)
        ? [to("history", "tellFloor", {}, { collect: segment })]
        : undefined,
  );
}

/** Does a segment know the current epoch, and have every record? */
function isComplete(state: GlobalState, segment: SegmentId): boolean {
  const copy = copyIn(state, segment);
  return copy.undoneEpoch === backtrackIn(state).epoch &&
    hasEveryRecord(copy, historyIn(state).log);
}
