/**
 * The limit on faults: which losses of disks the protocol promises to survive. This is the one part
 * of the simulator that reads the state of machines.
 *
 * @module
 */
import { groupOfMembership } from "../protocol/configuration.ts";
import type { MembershipContext } from "../protocol/membership.ts";
import { isMetBy } from "../protocol/quorum.ts";
import type { SegmentContext } from "../protocol/segment_state.ts";
import type { PgId, SegmentId, SegmentSet } from "../protocol/terms.ts";
import { inspect } from "./actors.ts";
import type { SimulatedCluster } from "./cluster.ts";
import type { SimulatedVolume } from "./volume.ts";

/**
 * Checks whether every group survives the loss of some more disks. Its old members must keep a read
 * quorum. The members that are to take over are spared only once they cannot be stopped: when enough
 * of them have entered the next epoch, and their answers may be on the way.
 */
export function survivesLossOf(
  { volumes, destroyed }: SimulatedCluster,
  nodes: readonly SegmentId[],
): boolean {
  const isIntact = (one: SegmentId) => !destroyed.has(one) && !nodes.includes(one);
  return volumes.values().every((volume) =>
    volume.groups.every((pg) => keepsReadQuorums(volume, pg, isIntact))
  );
}

function keepsReadQuorums(
  volume: SimulatedVolume,
  pg: PgId,
  isIntact: (segment: SegmentId) => boolean,
): boolean {
  const state = inspect(volume);
  const { configuration, proposal } = state.context<MembershipContext>(pg);
  const isReadQuorum = (membership: SegmentSet, counts: (segment: SegmentId) => boolean) => {
    const { read, members } = groupOfMembership(membership, volume.placement);
    return isMetBy(read, members, counts);
  };
  if (!isReadQuorum(configuration.memberships[0]!, isIntact)) return false;
  if (proposal === null) return true;
  const successors = proposal.configuration.memberships[0]!;
  const hasEntered = (one: SegmentId) =>
    (state.local(one)?.context as SegmentContext | undefined)?.membership === proposal.epoch;
  return isReadQuorum(successors, isIntact) ||
    !isReadQuorum(successors, (one) => isIntact(one) || hasEntered(one));
}
