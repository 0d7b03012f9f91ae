/**
 * Steps that make one member the sole source of the latest commits. A quorum hides what one member has
 * lost, until the other members of the next quorum have never had those commits. Source: Alagappan et al.,
 * "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018, section 2.
 *
 * @module
 */
import type { Store } from "../../api/adapter.ts";
import { hasMechanism, whyNotTolerated } from "../../schedule/mechanisms.ts";

/** Three parts of a schedule, in their order. Commits belong between the first two. */
export interface SoleSource {
  /** One node goes down, and so misses the next commits. */
  readonly lag: string;
  /** The other node that has those commits goes down. */
  readonly leave: string;
  /** The lagging node returns, and commits together with the member. */
  readonly takeOver: string;
}

/**
 * The parts for a member. They are empty if the store cannot go on without any one node. With more than
 * three nodes, further members have the commits too.
 */
export function soleSource(member: "node1" | "node2", store: Store): SoleSource {
  const isPossible = store.nodes.length >= 3 && hasMechanism(store, "failover") &&
    whyNotTolerated(store, "node") === undefined;
  if (!isPossible) return { lag: "", leave: "", takeOver: "" };
  return {
    lag: "crash node3",
    leave: `crash ${member === "node1" ? "node2" : "node1"}`,
    takeOver: `heal node3; heal ${member}; commit 1`,
  };
}
