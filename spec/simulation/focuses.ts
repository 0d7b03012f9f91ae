/**
 * What the short runs of a swarm concentrate on. Each focus has a few kinds of faults at high rates,
 * and ambushes at the phases of one mechanism.
 *
 * @module
 */
import type { Ambush, Fault, Plan } from "../../model/simulation/mod.ts";

/** For some fields of a plan, the values from which a run draws. It is shrunk towards the first. */
type Choices = { readonly [Field in keyof Plan]?: readonly Plan[Field][] };

/** An ambush without its frequency. */
export type AimedFault = readonly [at: Ambush["at"], fate: Ambush["fate"], fault?: Fault];

/** The faults and features of one kind of short run. */
export interface Focus {
  /** The ambushes that every run has. */
  readonly always?: readonly AimedFault[];
  /** The ambushes that a run may have. */
  readonly sometimes: readonly AimedFault[];
  /** The rates from which each fault's is drawn. Unit: attempts per 10,000 steps. */
  readonly rates: Readonly<Partial<Record<Fault, readonly number[]>>>;
  /** The choices that replace those of {@link SHORT_RUN}. */
  readonly needs?: Choices;
}

/** One AZ after another hears nothing for a while, so that the segments differ. */
const LAGGING = { asleep: 0, slow: 0, lossy: 0, behind: 100, risky: 0, spell: 100 };

/** The choices of every short run. */
export const SHORT_RUN: Choices = {
  groups: [1, 1, 1, 2],
  copies: [3, 3, 3, 6],
  tails: [false, true],
  queues: [false],
  coldLog: [false, true, true],
  pages: [1, 2],
  lal: [2, 5, 12],
  steps: [400, 700],
  tempo: [4, 8],
  haste: [0.2, 0.3],
  gc: [false, true, true, true],
  window: [3, 1],
  reads: [false],
  replicas: [0],
  load: [1, 2],
  watched: [true],
  outage: [30, 120, 500],
  pace: [undefined, LAGGING],
};

/** Records reach some segments only, and then the writer is replaced. */
const WRITES: Focus = {
  always: [["ack", "late"]],
  sometimes: [
    ["store", "late", "failover"],
    ["store", "last"],
    ["store", "last", "kill"],
    ["fenced", "first", "crash"],
    ["ack", "first"],
  ],
  rates: { failover: [20, 60], loss: [0, 500], crash: [0, 50] },
  needs: { groups: [2], lal: [5, 12], load: [2, 4], tempo: [2], pages: [1] },
};

/** A recovery finds records that one segment has only queued. */
const QUEUES: Focus = {
  always: [["sort", "late", "failover"], ["store", "last"]],
  sometimes: [
    ["persist", "late", "failover"],
    ["receive", "last"],
    ["receive", "last", "kill"],
    ["persist", "held", "crash"],
  ],
  rates: { failover: [20, 100], loss: [0, 300] },
  needs: { queues: [true], copies: [3], groups: [1], steps: [400], outage: [120] },
};

/** Recoveries die halfway, one after another, and each hears other segments than the last. */
const RECOVERIES: Focus = {
  always: [["store", "last", "kill"], ["truncate", "last", "kill"]],
  sometimes: [
    ["fence", "first", "kill"],
    ["fence", "late", "failover"],
    ["fence", "held", "partition"],
    ["fenced", "held", "crash"],
    ["writeBack", "last", "kill"],
    ["truncate", "first", "failover"],
    ["promote", "late", "kill"],
  ],
  rates: { failover: [10, 10, 50], loss: [0, 0, 300] },
  needs: {
    tempo: [1, 4],
    outage: [200, 500],
    groups: [1],
    copies: [3, 3, 3, 3, 3, 6],
    lossy: [undefined, undefined, undefined, { raised: 70 }],
    pace: [undefined],
  },
};

/** Many such recoveries die in a short time, while no timer fires and no node returns by itself. */
const FAST_RECOVERIES: Focus = {
  ...RECOVERIES,
  needs: { ...RECOVERIES.needs, tempo: [1], outage: [500], copies: [3], steps: [250] },
};

/** Segments learn records from their peers while recoveries annul them. */
const GOSSIP: Focus = {
  always: [["gossip", "late", "failover"], ["store", "last"]],
  sometimes: [
    ["gossip", "twice", "kill"],
    ["digest", "late", "failover"],
    ["truncate", "late"],
  ],
  rates: { failover: [10, 10, 50], loss: [0, 0, 300] },
  needs: {
    tempo: [48],
    groups: [1],
    copies: [3],
    load: [2, 4],
    outage: [60],
    pace: [undefined],
    lossy: [{ store: 70, truncate: 60 }],
  },
};

/** A volume goes back and forward between the marks of several branches. */
const BACKTRACKS: Focus = {
  sometimes: [["store", "last"], ["truncate", "last"], ["fence", "first", "kill"], [
    "mark",
    "twice",
  ]],
  rates: { backtrack: [100, 300, 300], failover: [0, 0, 30], loss: [0, 200] },
  needs: {
    tempo: [8],
    load: [1],
    window: [3, 12, 12],
    copies: [3],
    steps: [700],
    pace: [undefined],
  },
};

/** The backtrack window moves, while marks and the orders that move it arrive late. */
const WINDOWS: Focus = {
  always: [["mark", "twice"]],
  sometimes: [["narrowWindow", "twice"], ["keep", "late"]],
  rates: { backtrack: [10, 30] },
  needs: {
    tempo: [8],
    load: [1],
    window: [1, 1, 3],
    copies: [3],
    groups: [1],
    gc: [true],
    steps: [700],
    pace: [undefined],
  },
};

/** Clones are made while their source collects its log, fails over and goes back. */
const FORKS: Focus = {
  always: [["pinned", "held", "partition"], ["fork", "late"]],
  sometimes: [
    ["store", "last"],
    ["held", "late"],
    ["held", "held", "kill"],
    ["fork", "twice"],
    ["forked", "first", "backtrack"],
    ["pinned", "late", "backtrack"],
  ],
  rates: { clone: [60, 150], backtrack: [0, 0, 40], loss: [0, 300] },
  needs: {
    gc: [true],
    groups: [1],
    tempo: [20],
    haste: [undefined, undefined, 0.2],
    pace: [undefined, undefined, LAGGING],
    outage: [200],
    steps: [400],
    slow: [["timeout"]],
  },
};

/** A clone's requests to fork are held up, while its source writes and collects its log. */
const SLOW_FORKS: Focus = {
  always: [["pinned", "held", "partition"], ["fork", "late"], ["held", "late"]],
  sometimes: [["fork", "twice"]],
  rates: { clone: [60], loss: [0, 300] },
  needs: { ...FORKS.needs, copies: [3], haste: [undefined], pace: [undefined], steps: [300] },
};

/** A family of clones writes, goes back, collects its logs and loses members, on shared pages. */
const SHARING: Focus = {
  sometimes: [["opened", "first", "clone"]],
  rates: { clone: [40], backtrack: [20] },
  needs: {
    groups: [1],
    copies: [3],
    coldLog: [true],
    gc: [true],
    reads: [true],
    pages: [2],
    lal: [5],
    window: [2],
    tails: [false],
    steps: [1500],
    tempo: [1],
    haste: [undefined],
    load: [2],
    pace: [undefined],
  },
};

/** Members change during recoveries, and disks are lost meanwhile. */
const MEMBERS: Focus = {
  sometimes: [
    ["store", "last"],
    ["enter", "first", "failover"],
    ["entered", "held", "disk"],
    ["reported", "late", "replacement"],
    ["learn", "late"],
    ["truncate", "first", "replacement"],
    ["hydrate", "twice"],
  ],
  rates: { replacement: [60, 150], disk: [0, 60], failover: [0, 50], loss: [0, 300] },
  needs: { copies: [3, 6] },
};

/** Disks are lost, and their segments are replaced, while the volume has no writer. */
const DISKS: Focus = {
  always: [["fence", "held", "disk"]],
  sometimes: [["store", "last"], ["hydrate", "late", "disk"], ["hydrate", "held", "crash"]],
  rates: { replacement: [60], disk: [60], failover: [50] },
  needs: { copies: [3], groups: [1], coldLog: [true], gc: [true], steps: [400], pace: [undefined] },
};

/** Members are replaced in a volume that has gone idle, and so has collected its whole log. */
const IDLE_MEMBERS: Focus = {
  sometimes: [["hydrate", "late"], ["entered", "held", "failover"]],
  rates: { replacement: [40], failover: [30] },
  needs: {
    copies: [3],
    groups: [1],
    gc: [true],
    records: [3],
    steps: [1000],
    tempo: [8],
    haste: [0.05],
    lossy: [{ truncate: 50 }],
  },
};

/** A group gives up an AZ and takes it back, while the messages of the last change are under way. */
const RESIZES: Focus = {
  always: [["discard", "late", "resize"]],
  sometimes: [["enter", "late"], ["entered", "held", "failover"]],
  rates: { resize: [100] },
  needs: {
    copies: [6],
    tails: [false],
    groups: [1],
    steps: [1200],
    load: [0.5],
    haste: [0.05],
    pace: [undefined],
  },
};

/** Writers that are replaced go on reading and setting marks, and their pages are late. */
const OLD_WRITERS: Focus = {
  always: [["fence", "held", "partition"]],
  sometimes: [
    ["answer", "late"],
    ["answer", "twice"],
    ["serve", "late"],
  ],
  rates: { failover: [60, 100], backtrack: [0, 10, 10] },
  needs: {
    reads: [true],
    gc: [false],
    steps: [400],
    tempo: [2],
    outage: [500],
    groups: [1],
    copies: [3],
    pages: [1],
    load: [0.5],
    pace: [undefined],
    // A replaced writer hears late of its successor, and so does a segment that has missed the fence.
    lossy: [{ rejected: 100, digest: 90 }],
  },
};

/** The choices of a run with replicas. */
const WITH_REPLICAS: Choices = {
  reads: [true],
  pages: [1],
  load: [0.5],
  tempo: [8],
  groups: [1],
  copies: [3],
  pace: [undefined],
};

/** Replicas lag, and are promoted. */
const PROMOTIONS: Focus = {
  sometimes: [["stream", "late"], ["skip", "late"], ["promote", "late"]],
  rates: { failover: [20, 60, 80], loss: [0, 200] },
  needs: {
    ...WITH_REPLICAS,
    replicas: [1, 3, 3, 3],
    pages: [4],
    load: [1, 2],
    lossy: [undefined, { poll: 100 }],
  },
};

/** Replicas are out of reach during a backtrack. */
const LEASES: Focus = {
  always: [["close", "held", "partition"]],
  sometimes: [["stream", "late"], ["attach", "late"]],
  rates: { failover: [0, 10], backtrack: [20, 60], loss: [0, 200] },
  needs: {
    ...WITH_REPLICAS,
    replicas: [1],
    load: [1],
    window: [6],
    steps: [700],
    outage: [500],
    lossy: [undefined, { close: 100, rejected: 100, located: 60 }],
  },
};

/**
 * The focuses, in the order in which seeds take them. Those whose runs are cheap, and whose bugs need
 * the most coincidences, come more than once.
 */
export const FOCUSES: readonly Focus[] = [
  ...[RECOVERIES, WRITES, BACKTRACKS, QUEUES, FORKS, GOSSIP, PROMOTIONS, MEMBERS, OLD_WRITERS],
  ...[FAST_RECOVERIES, WINDOWS, GOSSIP, SLOW_FORKS, DISKS, FAST_RECOVERIES, QUEUES, GOSSIP],
  ...[FAST_RECOVERIES, WRITES, SLOW_FORKS, GOSSIP, FAST_RECOVERIES, PROMOTIONS, LEASES, GOSSIP],
  ...[RECOVERIES, IDLE_MEMBERS, SHARING, RESIZES],
];
