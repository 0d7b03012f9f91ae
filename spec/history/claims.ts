/**
 * What a store claims about itself. A history that begins with these claims is also checked for
 * stalls and for commits without a quorum.
 *
 * @module
 */
import { type Level, LEVELS } from "./levels.ts";

/** How many nodes fail together: none, any one, any availability zone (AZ), or an AZ and a node. */
export type Tolerance = "none" | "node" | "az" | "az+1";

const TOLERANCES: readonly unknown[] = ["none", "node", "az", "az+1"];

/** A node and its availability zone. */
export interface Placement {
  /** The name of the node. */
  readonly name: string;
  /** The name of its availability zone. */
  readonly az: string;
}

/** The claims of a store. */
export interface Claims {
  readonly consistency: Level;
  /** The nodes that hold data. */
  readonly nodes: readonly Placement[];
  /** Where writers hold no data: the instances that can be the writer, or their number. */
  readonly instances: number | readonly Placement[];
  /** The nodes that neither hold data nor take transactions, such as a monitor. */
  readonly arbiters?: readonly Placement[] | undefined;
  /** The node that is always the writer. */
  readonly fixedLeader?: string | undefined;
  /** The nodes that may be out of service, return empty, or return with older contents. */
  readonly tolerates: {
    readonly down: Tolerance;
    readonly wiped: Tolerance;
    readonly reverted?: Tolerance | undefined;
  };
  /** How long the store may take to commit again after a fault. Unit: seconds. */
  readonly recoverySeconds: number;
  /**
   * True if operations may overlap a backtrack, which takes effect at one instant. Otherwise a
   * transaction that is open when a backtrack begins counts as undone, and none may begin during one.
   */
  readonly backtracksOnline?: boolean;
  /** What the store's change feed may do, if it has one. */
  readonly feed?: FeedClaims;
}

/** The liberties of a change feed. By default it has none. */
export interface FeedClaims {
  /** True if a reader that resumes may first get some changes again. */
  readonly repeats?: boolean;
  /** True if the store trims its log by itself, so that it may refuse any old position. */
  readonly expires?: boolean;
  /** True if one change may have all the writes of several commits, with its appends in any order. */
  readonly mergesCommits?: boolean;
  /** True if a reader goes on silently after a backtrack, and must be started anew. */
  readonly hidesBacktracks?: boolean;
}

/** The nodes without data that have a name and an availability zone: the instances, and then the arbiters. */
export function nodesWithoutData(
  { instances, arbiters = [] }: Pick<Claims, "instances" | "arbiters">,
): readonly Placement[] {
  return [...typeof instances === "number" ? [] : instances, ...arbiters];
}

/**
 * Does a tolerance cover the loss of some of the `placed` nodes?
 *
 * @param unplaced How many nodes of unknown availability zone (AZ) are lost too. One is taken to be
 * in the AZ that has lost most, and the others outside it.
 */
export function covers(
  tolerance: Tolerance,
  placed: readonly Placement[],
  lost: Iterable<string>,
  unplaced = 0,
): boolean {
  const names = new Set(lost);
  const gone = placed.filter(({ name }) => names.has(name));
  const total = gone.length + unplaced;
  if (tolerance === "none") return total === 0;
  if (tolerance === "node") return total <= 1;
  const counts = [...Map.groupBy(gone, ({ az }) => az).values()].map(({ length }) => length);
  const outsideOneAz = total - Math.max(0, ...counts) - Math.min(1, unplaced);
  return outsideOneAz <= (tolerance === "az" ? 0 : 1);
}

/** Names the first field of some claims that is missing or malformed, if there is one. */
export function wrongFieldOf(claims: Partial<Claims> | undefined): string | undefined {
  const arePlaced = (nodes: unknown) =>
    Array.isArray(nodes) &&
    nodes.every((node) => typeof node?.name === "string" && typeof node.az === "string");
  const { down, wiped, reverted = "none" } = claims?.tolerates ?? {};
  const isRight = {
    consistency: LEVELS.includes(claims?.consistency!),
    nodes: arePlaced(claims?.nodes),
    instances: Number.isInteger(claims?.instances) || arePlaced(claims?.instances),
    arbiters: arePlaced(claims?.arbiters ?? []),
    tolerates: [down, wiped, reverted].every((one) => TOLERANCES.includes(one)),
    recoverySeconds: typeof claims?.recoverySeconds === "number",
  };
  return Object.entries(isRight).find(([, is]) => !is)?.[0];
}
