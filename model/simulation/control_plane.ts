/**
 * The control plane of the simulated cluster, which proposes changes of members. The membership
 * machine keeps every proposal safe. The control plane chooses proposals that can finish.
 *
 * An operation that is not currently possible returns false.
 *
 * @module
 */
import { to } from "../search/bounded_system.ts";
import {
  groupOfMembership,
  segmentSet,
  withoutAz,
  withRepair,
  withReplacement,
} from "../protocol/configuration.ts";
import type { MembershipContext } from "../protocol/membership.ts";
import { meets } from "../protocol/quorum.ts";
import type { AzId, PgId, SegmentId, SegmentSet } from "../protocol/terms.ts";
import type { SimulatedCluster } from "./cluster.ts";
import { AZS, type SimulatedVolume } from "./volume.ts";

/** One group of a volume. */
export interface GroupAt {
  readonly cluster: SimulatedCluster;
  readonly volume: SimulatedVolume;
  readonly pg: PgId;
}

/** The memberships in effect in a group, the old members first. */
export function membershipsOf({ volume, pg }: GroupAt): readonly SegmentSet[] {
  return volume.context<MembershipContext>(pg).configuration.memberships;
}

function propose({ volume, pg }: GroupAt, next: readonly SegmentSet[], isRepair = false): boolean {
  const { epoch: seenEpoch } = volume.context<MembershipContext>(pg);
  return volume.give(to(pg, "propose", { seenEpoch, to: next, isRepair }));
}

/** Does a membership keep a quorum without some segments? */
function keeps(
  quorum: "read" | "write",
  { placement }: SimulatedVolume,
  membership: SegmentSet,
  without: readonly SegmentId[],
): boolean {
  const group = groupOfMembership(membership, placement);
  const others = Object.keys(membership).filter((one) => !without.includes(one));
  return meets(group[quorum], others, group.members);
}

/** The members of a group that will never answer again. */
export function lostMembers(volume: SimulatedVolume, pg: PgId): SegmentId[] {
  const isLost = (one: SegmentId) =>
    volume.segments.has(one) ? volume.is(one, "destroyed") : !volume.origin?.waiting.has(one);
  return volume.membersOf(pg).filter(isLost);
}

/** Checks that no member is lost or waiting to be cloned, and that no change is under way. */
export function isHealthy(volume: SimulatedVolume): boolean {
  return !volume.origin?.waiting.size &&
    volume.groups.every((pg) => volume.is(pg, "stable") && lostMembers(volume, pg).length === 0);
}

/**
 * Checks whether every volume survives the loss of some disks: its old members must keep a read
 * quorum, and so must the members that are about to take over. A segment that waits to be cloned
 * does not count, because its fork may fail.
 */
export function survivesLossOf({ volumes }: SimulatedCluster, nodes: readonly SegmentId[]) {
  return volumes.values().every((volume) =>
    volume.groups.every((pg) => {
      const { configuration, proposal } = volume.context<MembershipContext>(pg);
      const gone = [...nodes, ...lostMembers(volume, pg), ...volume.origin?.waiting ?? []];
      return [configuration, proposal?.configuration ?? configuration]
        .map(({ memberships }) => memberships[0]!)
        .every((old) => !nodes.some((one) => old[one]) || keeps("read", volume, old, gone));
    })
  );
}

/**
 * Proposes to go on without some members, also during a change. A change is dropped if its newcomer
 * is suspected, or if its members have no write quorum without the suspects. If the old members
 * have none, a repair drops all changes: a recovery may have fenced their newcomers, which then
 * cannot catch up.
 */
export function replace(group: GroupAt, suspects: readonly SegmentId[]): boolean {
  const { cluster, volume, pg } = group;
  const areMembers = suspects.every((one) => volume.membersOf(pg).includes(one));
  if (volume.is(pg, "sealing") || !cluster.hasSpares || !areMembers) return false;
  const { memberships, isUnderRepair } = volume.context<MembershipContext>(pg).configuration;
  const old = memberships[0]!;
  const isRepair = !keeps("write", volume, old, suspects);
  const canFinish = (each: SegmentSet) =>
    suspects.every((one) => old[one] || !each[one]) && keeps("write", volume, each, suspects);
  const kept = isRepair || isUnderRepair ? [old] : memberships.filter(canFinish);
  const replacements = suspects.filter((one) => kept.every((each) => each[one])).map((suspect) => {
    const newcomer = cluster.addNewcomer(volume, pg, volume.placement[suspect]!);
    volume.suspects.set(newcomer, suspect);
    return { suspect, newcomer };
  });
  const next = isRepair
    ? withRepair(kept, replacements)
    : replacements.reduce(withReplacement, kept);
  return propose(group, next, isRepair);
}

/** Proposes to return to the old members. */
export function reverse(group: GroupAt): boolean {
  return group.volume.is(group.pg, "joint") && propose(group, membershipsOf(group).slice(0, 1));
}

/** Proposes to complete the change that brings one newcomer, while other changes go on. */
export function complete(group: GroupAt, newcomer: SegmentId): boolean {
  const { volume, pg } = group;
  const next = membershipsOf(group).filter((each) => each[newcomer]);
  return next.length > 1 && next.length < membershipsOf(group).length &&
    keeps("write", volume, next[0]!, lostMembers(volume, pg)) && propose(group, next);
}

/** Proposes the memberships in effect again, so that the old members report again. */
export function reseal(group: GroupAt): boolean {
  const { isUnderRepair } = group.volume.context<MembershipContext>(group.pg).configuration;
  return !isUnderRepair && propose(group, membershipsOf(group));
}

/** Proposes that six full segments go on without those of one AZ. */
export function giveUpAz(group: GroupAt, az: AzId): boolean {
  const { volume, pg } = group;
  const members = volume.membersOf(pg);
  const areFull = members.every((one) => volume.isFull(one));
  if (!volume.is(pg, "stable") || members.length !== 6 || !areFull) return false;
  const old = segmentSet(members);
  return propose(group, [old, withoutAz(old, az, volume.placement)]);
}

/** Proposes to take an AZ back, with the segments that are left there, or else with new ones. */
export function takeAzBack(group: GroupAt): boolean {
  const { cluster, volume, pg } = group;
  const members = volume.membersOf(pg);
  const azOf = (one: SegmentId) => volume.placement[one]!.az;
  const az = AZS.find((each) => !members.some((one) => azOf(one) === each));
  if (!volume.is(pg, "stable") || az === undefined || !cluster.hasSpares) return false;
  const left = [...volume.segments.keys()].filter((one) =>
    volume.segments.get(one) === pg && azOf(one) === az && !volume.is(one, "destroyed")
  );
  const back = [0, 1].map((nth) =>
    left[nth] ?? cluster.addNewcomer(volume, pg, { az, kind: "full" })
  );
  return propose(group, [segmentSet(members), segmentSet([...members, ...back])]);
}

/** The step without which a group could not become healthy, if the group needs a new proposal. */
export function neededProposal({ volume, pg }: GroupAt): string | undefined {
  if (volume.origin?.waiting.size) return undefined;
  const { configuration: { memberships, isUnderRepair }, entered } = volume.context<
    MembershipContext
  >(pg);
  const lost = lostMembers(volume, pg);
  // Only a clone can lack a read quorum, when too few source segments had the fork point.
  if (!keeps("read", volume, memberships[0]!, lost)) return `delete ${volume.name}`;
  if (volume.is(pg, "sealing")) return undefined;
  // A segment that has entered the epoch may have had the only copy of a required record.
  const isOutdated = lost.some((one) => memberships.at(-1)![one] || entered[one]) ||
    !isUnderRepair && !memberships.every((each) => keeps("write", volume, each, lost));
  if (isOutdated) return `replace ${volume.name} ${pg} ${lost}`;
  const hasLeft = Object.keys(entered).some((one) => !memberships[0]![one]);
  return hasLeft ? `reseal ${volume.name} ${pg}` : undefined;
}
