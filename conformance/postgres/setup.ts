/**
 * How a recorded PostgreSQL replicates: its six nodes, and what a commit waits for.
 *
 * @module
 */
import type { Group, Member, PgId, SegmentId } from "../../model/basics.ts";
import { UsageError } from "../command.ts";

/** The only protection group. */
export const PROTECTION_GROUP: PgId = "1";

/** Its members, two in each of three AZs. The first primary is none of them. */
export const NODES: readonly Member[] = ["A", "B", "C"].flatMap((az) =>
  [1, 2].map((copy) => ({ segment: `${az.toLowerCase()}${copy}`, az, kind: "full" as const }))
);

/** Their names, in the order of their priority under `FIRST`. */
export const NODE_NAMES: readonly SegmentId[] = NODES.map(({ segment }) => segment);

const COMMIT_MODES = ["on", "remote_apply", "remote_write", "local", "off"] as const;
const PROMOTIONS = ["furthest", "lagging"] as const;

/** The replication of one recording. */
export interface Setup {
  /** Does a commit wait for any nodes, or for the first ones that are connected? */
  readonly method: "ANY" | "FIRST";
  /** For how many. */
  readonly count: number;
  /** `synchronous_commit` of the clients. */
  readonly commit: typeof COMMIT_MODES[number];
  /** The nodes that are PostgreSQL servers; the others are log receivers. */
  readonly standbys: readonly SegmentId[];
  /** Which standby takes over when the primary crashes at the end; undefined if it does not crash. */
  readonly promote: typeof PROMOTIONS[number] | undefined;
}

/** A {@link Setup} as the options of `record:postgres` give it. */
export interface SetupOptions {
  /** Default: `ANY 4`. */
  readonly quorum?: string;
  /** Default: `on`. */
  readonly commit?: string;
  /** Default: none, or all six where log receivers will not do. */
  readonly standbys?: number;
  /** Default: there is no failover. */
  readonly promote?: string;
}

/** Reads the options. Throws a {@link UsageError} for values that are wrong or do not go together. */
export function readSetup(options: SetupOptions): Setup {
  const { quorum = "ANY 4", commit = "on", promote } = options;
  // Not all six: commits must go on while one node is killed, or is the primary.
  const [, method, count] = /^(ANY|FIRST) *([1-5])$/.exec(quorum.toUpperCase()) ?? [];
  if (method !== "ANY" && method !== "FIRST") {
    throw new UsageError(
      `--quorum takes "ANY n" or "FIRST n" with n from 1 to 5, not ${quorum || "nothing"}`,
    );
  }
  return {
    method,
    count: Number(count),
    commit: oneOf("commit", commit, COMMIT_MODES),
    promote: promote === undefined ? undefined : oneOf("promote", promote, PROMOTIONS),
    standbys: NODE_NAMES.slice(0, countStandbys(options)),
  };
}

function oneOf<T extends string>(option: string, given: string, values: readonly T[]): T {
  const value = values.find((value) => value === given);
  if (value !== undefined) return value;
  const list = `${values.slice(0, -1).join(", ")} or ${values.at(-1)}`;
  throw new UsageError(`--${option} takes ${list}, not ${given || "nothing"}`);
}

function countStandbys({ standbys, commit, promote }: SetupOptions): number {
  if (promote === undefined && commit !== "remote_apply") return standbys ?? 0;
  if (standbys === undefined || standbys === NODES.length) return NODES.length;
  const option = promote === undefined ? "--commit remote_apply" : "--promote";
  throw new UsageError(
    `${option} needs six standbys, since a log receiver replays no WAL; leave out --standbys`,
  );
}

/** The value of `synchronous_standby_names`. */
export function standbyNames({ method, count }: Setup): string {
  return `${method} ${count} (${NODE_NAMES.join()})`;
}

/**
 * The group as the trace states it. `FIRST n` promises no more than `ANY n`: the next node takes the
 * place of one that disconnects, so any n may be those that hold a commit.
 */
export function groupOf({ count }: Setup): Group {
  return {
    members: NODES,
    write: { count, of: "all" },
    read: { count: NODES.length - count + 1, of: "all" },
  };
}

/** Do commits wait for no node? */
export function isAsynchronous({ commit }: Setup): boolean {
  return commit === "local" || commit === "off";
}

/** Must commits stall while these nodes are connected and do not answer? */
export function stallsWithout(frozen: readonly SegmentId[], setup: Setup): boolean {
  const counted = setup.method === "FIRST" ? NODE_NAMES.slice(0, setup.count) : NODE_NAMES;
  const answering = counted.filter((name) => !frozen.includes(name));
  return !isAsynchronous(setup) && answering.length < setup.count;
}
