/**
 * The moves of a membership change: the control plane requests the change, segments enter the new
 * membership epoch, and writers learn the new members.
 *
 * @module
 */
import { type Delivery, type GlobalState, type LocalState, memoizeByName } from "../checker/mod.ts";
import { lossy, move } from "./bounded_system.ts";
import {
  allMembers,
  type KnownMembers,
  type Placement,
  type QuorumConfig,
  withoutAz,
  withRepair,
  withReplacement,
} from "../protocol/configuration.ts";
import type { MembershipContext } from "../protocol/membership.ts";
import type { Replacement } from "../protocol/quorum.ts";
import {
  type AzId,
  type Epoch,
  FIRST_EPOCH,
  type SegmentId,
  type SegmentSet,
} from "../protocol/terms.ts";
import { type Bounds, type MembershipBounds } from "./bounds.ts";
import { give, type Routes } from "./deliveries.ts";
import { hasLostDisks } from "./fault_moves.ts";
import type { StorageMove } from "./labels.ts";
import type { SegmentLocation } from "./segment_locations.ts";

export function membershipIn(state: GlobalState): MembershipContext {
  return state.local("membership").context;
}

/** Where the segments of the first group are placed. */
export function placementOf(locations: readonly SegmentLocation[]): Placement {
  const members = locations.filter(({ pg }) => pg === locations[0]!.pg)
    .map(({ segment, az, kind, shape }) => [segment, { segment, az, kind, shape }]);
  return Object.fromEntries(members);
}

/** The quorum configuration of a past, current or proposed epoch. */
function quorumConfigAt(
  { epoch, configuration, past, proposal }: MembershipContext,
  at: Epoch,
): Pick<QuorumConfig, "memberships"> | undefined {
  if (at === epoch) return configuration;
  return proposal?.epoch === at ? proposal.configuration : past[at - FIRST_EPOCH];
}

/** Checks whether a segment is a member in an epoch. The argument has the form `SEGMENT EPOCH`. */
export const isMemberAt = memoizeByName((both) => {
  const [segment, epoch] = both.split(" ") as [SegmentId, string];
  return ({ context }: { readonly context: MembershipContext }): boolean => {
    const stands = quorumConfigAt(context, Number(epoch));
    return stands !== undefined && allMembers(stands)[segment] === true;
  };
});

/** The moves that change the members of the first group. */
export function membershipMoves(
  locations: readonly SegmentLocation[],
  bounds: Bounds,
  membership: MembershipBounds,
): StorageMove[] {
  const own = locations.filter(({ pg }) => pg === locations[0]!.pg);
  const all = new TransitionMoves(own, bounds, membership);
  const epochs = Array.from({ length: membership.transitions }, (_, nth) => FIRST_EPOCH + nth);
  const moves = epochs.flatMap((seenEpoch) => all.askedFor(seenEpoch));
  if (membership.steps === "apart") {
    for (const { segment } of own) {
      moves.push(...epochs.map((epoch) => all.entering(segment, epoch + 1)));
    }
    moves.push(move("membership.adopts", { action: "propose" }, () => [ADOPT]));
    moves.push(...learnersIn(bounds).map(learnMembers));
  }
  if (membership.repairs && bounds.recovery) {
    moves.push(...own.map(({ segment }) => passOnFence(segment)));
  }
  for (const segment of mayLeave(own, membership)) {
    if (membership.discards === true) moves.push(discardSegment(segment));
    if (membership.discards === "late") moves.push(...discardSegmentLate(segment));
  }
  return moves;
}

/** The segments that a replacement or the loss of an AZ may leave outside their group. */
function mayLeave(
  locations: readonly SegmentLocation[],
  { replacements, az }: MembershipBounds,
): Set<SegmentId> {
  return new Set([
    ...replacements.flatMap(({ suspect, newcomer }) => [suspect, newcomer]),
    ...locations.filter((location) => location.az === az).map(({ segment }) => segment),
  ]);
}

/** Builds the moves for the membership transitions that the bounds allow. */
class TransitionMoves {
  readonly #locations: readonly SegmentLocation[];
  readonly #bounds: Bounds;
  readonly #limits: MembershipBounds;
  readonly #placement: Placement;

  constructor(locations: readonly SegmentLocation[], bounds: Bounds, limits: MembershipBounds) {
    this.#locations = locations;
    this.#bounds = bounds;
    this.#limits = limits;
    this.#placement = placementOf(locations);
  }

  /** The requests that the control plane may make after seeing membership epoch `seenEpoch`. */
  askedFor(seenEpoch: Epoch): StorageMove[] {
    const { replacements, repairs = [], az, reversals } = this.#limits;
    const requests = [
      ...replacements.flatMap(({ suspect, newcomer }) => replacementRequests(suspect, newcomer)),
      ...repairs.flatMap(repairRequests),
      ...az === undefined ? [] : azRequests(az, this.#placement),
    ];
    return requests.filter(({ type }) => reversals || type !== "reverse").map((
      { name, type, to },
    ) => ({
      name: `membership.${name}.at.epoch.${seenEpoch}`,
      label: { action: "propose" },
      plan: (state) => this.#request(state, seenEpoch, { name, type, to }),
    }));
  }

  /** A segment enters an epoch that is being written, or that took effect without the segment. */
  entering(segment: SegmentId, epoch: Epoch): StorageMove {
    return move(
      `${segment}.enters.membership.${epoch}`,
      { action: "enter", segment },
      (state) =>
        isOldOrNewMember(membershipIn(state), epoch, segment)
          ? [enterEpoch([segment], epoch)]
          : undefined,
    );
  }

  #request(
    state: GlobalState,
    seenEpoch: Epoch,
    { type, to }: MonitorRequest,
  ): Delivery[] | undefined {
    const group = membershipIn(state);
    if (!state.part("volume", isAvailable) || !hasLostDisks(state, this.#bounds)) return undefined;
    const mayPropose = group.proposal === null || this.#limits.revisions && type === "reverse";
    if (group.epoch > this.#limits.transitions || !mayPropose) return undefined;
    const seen = seenEpoch > group.epoch ? undefined : quorumConfigAt(group, seenEpoch);
    const next = seen && to(seen.memberships);
    if (next === undefined || !this.#areThere(state, next)) return undefined;
    const reports = type === "complete" ? [reportsOf(state, next)] : [];
    const isRepair = type === "repair";
    const proposal = [
      ...reports,
      give("membership", { type: "propose", seenEpoch, to: next, isRepair }),
    ];
    if (this.#limits.steps === "apart") return proposal;
    return [
      ...proposal,
      enterEpoch(this.#reached(state, next, isRepair), seenEpoch + 1),
      ADOPT,
      tellMembers(...learnersIn(this.#bounds)),
    ];
  }

  /**
   * The segments that enter an epoch in the step that proposes the epoch: all running members. A
   * repair does not reach the segments that it replaces.
   */
  #reached(state: GlobalState, to: readonly SegmentSet[], isRepair: boolean): SegmentId[] {
    const { configuration } = membershipIn(state);
    const isShort = isRepair || configuration.isUnderRepair;
    const members = allMembers({
      memberships: isShort ? to.slice(-1) : [...configuration.memberships, ...to],
    });
    return this.#locations.map(({ segment }) => segment).filter((segment) =>
      members[segment] && state.part(segment, isOnline) && !this.#bounds.silent?.includes(segment)
    );
  }

  #areThere(state: GlobalState, memberships: readonly SegmentSet[]): boolean {
    const copies = Object.keys(allMembers({ memberships }));
    return copies.every((copy) => !state.part(copy, isRetired));
  }
}

const ADOPT = give("membership", { type: "adopt" });

/** Segments enter a membership epoch, and report their contents at that moment. */
function enterEpoch(enter: readonly SegmentId[], membership: Epoch): Delivery {
  return lossy(
    give("membership", { type: "tellEpoch", membership }, { enter, entered: "membership" }),
  );
}

/** The running segments that will remain members report their contents. */
function reportsOf(state: GlobalState, memberships: readonly SegmentSet[]): Delivery {
  const up = Object.keys(allMembers({ memberships })).filter((copy) => state.part(copy, isOnline));
  return lossy(
    give("membership", { type: "askForReport" }, { describe: up, reported: "membership" }),
  );
}

/** The actors that stamp their requests with a membership epoch. */
const learnersIn = ({ recovery }: Bounds) =>
  recovery ? ["writer", "newWriter", "recovery"] : ["writer"];

/**
 * A writer or a recovery asks for the current members after a rejected request. Source: S18 §4.1.
 */
function learnMembers(learner: string): StorageMove {
  const ask = give("membership", { type: "tellMembers" }, { learn: learner });
  return move(`${learner}.learns.the.membership`, { action: "learn" }, () => [ask]);
}

/** A segment reports that it lacks only the volume epoch, and the membership machine fences it. */
function passOnFence(segment: SegmentId): StorageMove {
  const routes: Routes = { describe: segment, reported: "membership", fence: segment };
  const isUnfenced = (state: GlobalState) =>
    state.part(segment, volumeEpochOf) < membershipIn(state).required.epoch;
  return move(
    `${segment}.is.fenced.by.the.repair`,
    { action: "fence", segment },
    (state) =>
      isUnfenced(state) ? [give("membership", { type: "askForReport" }, routes)] : undefined,
  );
}

/** The members report, and the group tells a segment to discard itself. */
function release(
  state: GlobalState,
  segment: SegmentId,
  routes: Routes = {},
): Delivery[] | undefined {
  if (!state.part("volume", isAvailable)) return undefined;
  const { memberships } = membershipIn(state).configuration;
  return [reportsOf(state, memberships), give("membership", { type: "discard", segment }, routes)];
}

function discardSegment(segment: SegmentId): StorageMove {
  return move(
    `${segment}.is.discarded`,
    { action: "discard", segment },
    (state) => release(state, segment, { discard: segment }),
  );
}

/** The group sends a discard, which stays in the network and may arrive at any later moment. */
function discardSegmentLate(segment: SegmentId): StorageMove[] {
  return [
    move(
      `membership.releases.${segment}`,
      { action: "propose" },
      (state) => release(state, segment),
    ),
    move(`${segment}.is.discarded`, { action: "discard", segment }, (state) => {
      const membership = membershipIn(state).discarded[segment];
      return membership === undefined
        ? undefined
        : [give(segment, { type: "discard", membership })];
    }),
  ];
}

function isOldOrNewMember(group: MembershipContext, epoch: Epoch, segment: SegmentId): boolean {
  const to = quorumConfigAt(group, epoch);
  return allMembers(group.configuration)[segment] === true ||
    to !== undefined && allMembers(to)[segment] === true;
}

/**
 * The membership announces the members. A writer or a recovery that is closed misses the message.
 */
export function tellMembers(...learn: readonly string[]): Delivery {
  return lossy(give("membership", { type: "tellMembers" }, { learn }));
}

const isAvailable = (volume: LocalState): boolean => volume.matches("available");
const isOnline = (copy: LocalState): boolean => copy.matches("online");
const volumeEpochOf = ({ context }: LocalState): Epoch => context.epoch;
const isRetired = (copy: LocalState): boolean => copy.matches("retired");

// A request of the control plane, as a function of the memberships that the control plane has seen.
// Source: S18 §4.1.

interface MonitorRequest {
  /** A readable name for the request. */
  readonly name: string;
  /** The purpose of the request. */
  readonly type: "begin" | "complete" | "reverse" | "repair";
  /** Computes the requested memberships. Returns undefined if the request does not apply. */
  readonly to: (seen: readonly SegmentSet[]) => readonly SegmentSet[] | undefined;
}

/** The requests that concern a suspected segment and its replacement. */
function replacementRequests(suspect: SegmentId, newcomer: SegmentId): MonitorRequest[] {
  const isChanging = (seen: readonly SegmentSet[]) =>
    seen.some((each) => each[newcomer]) && seen.some((each) => each[suspect]);
  const choosing = (copy: SegmentId) => (seen: readonly SegmentSet[]) =>
    isChanging(seen) ? seen.filter((each) => each[copy]) : undefined;
  return [
    {
      name: `suspects.${suspect}`,
      type: "begin",
      to: (seen) =>
        seen.every((each) => each[suspect])
          ? withReplacement(seen, { suspect, newcomer })
          : undefined,
    },
    { name: `replaces.${suspect}`, type: "complete", to: choosing(newcomer) },
    { name: `takes.back.${suspect}`, type: "reverse", to: choosing(suspect) },
  ];
}

/** The requests that replace all segments outside one read quorum. */
function repairRequests(replacements: readonly Replacement[]): MonitorRequest[] {
  const lost = replacements.map(({ suspect }) => suspect).join(".");
  const isRepairing = (seen: readonly SegmentSet[]) =>
    replacements.every(({ newcomer }) => seen[1]?.[newcomer]);
  const mayBegin = (seen: readonly SegmentSet[]) =>
    !isRepairing(seen) && replacements.every(({ suspect }) => seen[0]![suspect]);
  return [
    {
      name: `repairs.without.${lost}`,
      type: "repair",
      to: (seen) => mayBegin(seen) ? withRepair(seen, replacements) : undefined,
    },
    {
      name: `goes.on.without.${lost}`,
      type: "complete",
      to: (seen) => isRepairing(seen) ? seen.slice(1) : undefined,
    },
  ];
}

/** The requests that remove an AZ after a long outage, or add the AZ again. */
function azRequests(az: AzId, placement: Placement): MonitorRequest[] {
  const has = (each: SegmentSet | undefined) =>
    each !== undefined && Object.keys(each).some((copy) => placement[copy]!.az === az);
  const whole = Object.fromEntries(Object.keys(placement).map((copy) => [copy, true as const]));
  const isGoing = ([one, other]: readonly SegmentSet[]) =>
    has(one) && other !== undefined && !has(other);
  const isComing = ([one, other]: readonly SegmentSet[]) => !has(one) && has(other);
  return [
    {
      name: `suspects.${az}`,
      type: "begin",
      to: ([one, ...others]) =>
        has(one) && others.length === 0 ? [one!, withoutAz(one!, az, placement)] : undefined,
    },
    {
      name: `gives.up.${az}`,
      type: "complete",
      to: (seen) => isGoing(seen) ? seen.slice(1) : undefined,
    },
    {
      name: `keeps.${az}`,
      type: "reverse",
      to: (seen) => isGoing(seen) ? seen.slice(0, 1) : undefined,
    },
    {
      name: `prepares.${az}`,
      type: "begin",
      to: ([one, ...others]) => !has(one) && others.length === 0 ? [one!, whole] : undefined,
    },
    {
      name: `takes.back.${az}`,
      type: "complete",
      to: (seen) => isComing(seen) ? seen.slice(1) : undefined,
    },
    {
      name: `leaves.${az}`,
      type: "reverse",
      to: (seen) => isComing(seen) ? seen.slice(0, 1) : undefined,
    },
  ];
}

/** The membership epoch that a segment has entered, or that a writer or a recovery has learned. */
export const membershipEpochOf = ({ context }: LocalState): Epoch =>
  context.membership ?? Object.values(context.members as KnownMembers)[0]?.membership ??
    FIRST_EPOCH;

/** The membership epoch known to a recovery, or to the writer that the recovery opened. */
export function membershipEpochOfNewWriter(state: GlobalState): Epoch {
  return Math.max(...["recovery", "newWriter"].map((one) => state.part(one, membershipEpochOf)));
}
