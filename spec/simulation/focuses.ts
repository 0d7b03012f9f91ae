/**
 * The focuses of a swarm. A focus aims a run's faults at the messages of one mechanism. It fixes no
 * feature and no rate: a run is drawn first, and then gets a focus whose messages it has.
 *
 * @module
 */
import type { Ambush, Fault, Plan } from "../../model/simulation/mod.ts";

/** An ambush without its frequency. */
export type AimedFault = readonly [at: Ambush["at"], fate: Ambush["fate"], fault?: Fault];

/** The ambushes of one mechanism. */
export interface Focus {
  /** Does a plan use the mechanism? */
  readonly isIn: (plan: Plan) => boolean;
  /** The messages of the mechanism. A run draws some ambushes at these, with any fate and fault. */
  readonly messages: readonly Ambush["at"][];
  /** The ambushes that make the segments or the actors disagree. A run has most of them. */
  readonly usual: readonly AimedFault[];
}

/** Records reach some segments only, or reach them through their peers, while writers are replaced. */
const WRITES: Focus = {
  isIn: () => true,
  messages: ["store", "ack", "digest", "gossip", "gossipRun", "collect", "hydrate"],
  usual: [["store", "last"], ["ack", "late"], ["gossip", "late", "failover"]],
};

/** A segment has a record in a queue when it crashes, or when a recovery asks it. */
const QUEUES: Focus = {
  isIn: ({ queues }) => queues === true,
  messages: ["receive", "persist", "sort", "ack"],
  usual: [["receive", "last"], ["persist", "late", "failover"], ["sort", "late", "failover"]],
};

/** Recoveries die halfway, one after another, and each hears other segments than the last. */
const RECOVERIES: Focus = {
  isIn: () => true,
  messages: [
    ...["raised", "start", "fence", "fenced", "report", "answer", "writeBack"] as const,
    ...["writtenBack", "truncate", "truncated", "promote"] as const,
  ],
  usual: [["store", "last", "kill"], ["truncate", "last", "kill"]],
};

/** Writers that are replaced go on reading, and pages arrive late. */
const READS: Focus = {
  isIn: ({ reads }) => reads,
  messages: ["serve", "answer", "checkEpoch", "epochChecked", "rejected", "collect"],
  usual: [["fence", "held", "partition"], ["answer", "twice"], ["store", "late", "failover"]],
};

/** Replicas lag, lose touch, and are promoted. */
const REPLICAS: Focus = {
  isIn: ({ reads, replicas }) => reads && replicas > 0,
  messages: ["join", "attach", "poll", "stream", "skip", "learn", "hear", "located", "promote"],
  usual: [["stream", "late", "failover"], ["close", "held", "partition"]],
};

/** A volume goes back and forward, while marks and the orders that move its window arrive late. */
const BACKTRACKS: Focus = {
  isIn: ({ rates }) => Boolean(rates.backtrack),
  messages: ["mark", "narrowWindow", "keep", "seal", "sealed", "close", "fence", "truncate"],
  usual: [["store", "last"], ["mark", "twice"], ["close", "held", "partition"]],
};

/** A clone's requests are held up, while its source goes on. */
const FORKS: Focus = {
  isIn: ({ rates }) => Boolean(rates.clone),
  messages: ["pin", "hold", "held", "pinned", "fork", "forked", "unpin", "release", "opened"],
  usual: [["store", "last"], ["pinned", "held", "partition"], ["fork", "late"]],
};

/** Members change while records are under way, and during recoveries. */
const MEMBERS: Focus = {
  isIn: ({ rates }) => Boolean(rates.replacement || rates.resize || rates.disk),
  messages: ["propose", "enter", "entered", "reported", "learn", "digest", "hydrate", "discard"],
  usual: [["store", "last"], ["enter", "first", "failover"]],
};

/** The bucket gets requests late, and its answers are lost, while the volume goes on. */
export const BACKUPS: Focus = {
  isIn: ({ backup }) => backup !== undefined,
  messages: [
    ...["mark", "backlog", "tellRun", "tellChunk", "part", "put", "stored"] as const,
    ...["list", "listed", "remove", "got"] as const,
  ],
  usual: [["store", "last"], ["put", "late"], ["stored", "late"]],
};

/** All focuses. */
export const FOCUSES: readonly Focus[] = [
  ...[RECOVERIES, WRITES, QUEUES, READS],
  ...[REPLICAS, BACKTRACKS, FORKS, MEMBERS, BACKUPS],
];
