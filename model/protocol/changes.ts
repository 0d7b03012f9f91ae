/**
 * The changes of members that a control plane proposes. The membership machine keeps every proposal
 * safe. These functions choose proposals that can also finish. Derived from S18 §4.1.
 *
 * @module
 */
import {
  allMembers,
  groupOfMembership,
  type Placement,
  type QuorumConfig,
  segmentSet,
  withoutAz,
  withRepair,
  withReplacement,
} from "./configuration.ts";
import { isMetBy } from "./quorum.ts";
import {
  type AzId,
  type Epoch,
  type SegmentId,
  type SegmentKind,
  type SegmentSet,
  withoutNames,
} from "./terms.ts";

/** A change that an operator or the failure detector asks for. */
export type Change =
  /** Go on without some members and those that are lost, also during another change. */
  | { readonly kind: "replace"; readonly suspects: readonly SegmentId[] }
  /** Complete the change that brings one newcomer, while other changes go on. */
  | { readonly kind: "complete"; readonly newcomer: SegmentId }
  /** Return to the old members, or let the old members report again. */
  | { readonly kind: "reverse" | "reseal" }
  /** Let six full segments go on without those of one AZ, or take that AZ back. */
  | { readonly kind: "giveUpAz" | "takeAzBack"; readonly az: AzId };

/** What a membership machine tells the control plane and the operator. */
export interface GroupStatus {
  /** The membership epoch. */
  readonly epoch: Epoch;
  /** The configuration in effect. */
  readonly configuration: QuorumConfig;
  /** The configuration that is proposed for the next epoch. */
  readonly proposal: QuorumConfig | null;
  /** The old members that have entered the epoch of the last proposal. */
  readonly entered: SegmentSet;
  /** The segments that have left the group. */
  readonly former: SegmentSet;
}

/** What a control plane knows of its group. */
export interface GroupView {
  readonly status: GroupStatus;
  /** The segments that have not answered for a whole timeout, or have retired. */
  readonly lost: SegmentSet;
  readonly placement: Placement;
}

/** A change, and what the control plane knew when it planned the change. */
export interface ChangeRequest extends Pick<GroupView, "status" | "lost"> {
  readonly change: Change;
}

/** The node that a new segment needs. */
export interface Spare {
  readonly az: AzId;
  readonly kind: SegmentKind;
  /** The member whose place the new segment is to take. */
  readonly replaces?: SegmentId;
}

/**
 * The new segment for each spare of a plan. A spare that replaces a member is `null` if its AZ has
 * no node for it. That member stays for now, so that it does not keep others from being replaced.
 */
export type Newcomers = readonly (SegmentId | null)[];

/** How to carry out a change. */
export interface ChangePlan {
  readonly spares: readonly Spare[];
  /** The memberships to propose, given a new segment for each of `spares`. */
  readonly to: (newcomers: Newcomers) => readonly SegmentSet[];
  /** True if the old members have no write quorum left. */
  readonly isRepair?: boolean;
}

/** The segments that a plan keeps, whose nodes therefore cannot take its spares. */
export function keptBy({ spares, to }: ChangePlan): SegmentSet {
  return allMembers({ memberships: to(spares.map(() => null)) });
}

/** Plans a change. Returns `undefined` if the change does not apply to the group as it is. */
export function planChange(view: GroupView, change: Change): ChangePlan | undefined {
  const { status: { configuration: { memberships, isUnderRepair } }, lost, placement } = view;
  const [old] = memberships as [SegmentSet];
  const proposing = (to: readonly SegmentSet[]) => ({ spares: [], to: () => to });
  switch (change.kind) {
    case "replace":
      return planReplacement(view, change.suspects);
    case "complete": {
      const next = memberships.filter((each) => each[change.newcomer]);
      const isPart = next.length > 1 && next.length < memberships.length;
      return isPart && keeps("write", view, next[0]!, lost) ? proposing(next) : undefined;
    }
    case "reverse":
      return memberships.length > 1 ? proposing([old]) : undefined;
    case "reseal":
      return isUnderRepair ? undefined : proposing(memberships);
    case "giveUpAz": {
      const full = Object.keys(old).filter((one) => placement[one]!.kind === "full");
      if (memberships.length > 1 || full.length !== 6) return undefined;
      return proposing([old, withoutAz(old, change.az, placement)]);
    }
    case "takeAzBack":
      return planReturn(view, change.az);
  }
}

/**
 * A change is dropped if its newcomer is suspected, or if its members have no write quorum without
 * the suspects. If the old members have none, a repair drops all changes: a recovery may have fenced
 * their newcomers, which then cannot catch up.
 */
function planReplacement(view: GroupView, named: readonly SegmentId[]): ChangePlan | undefined {
  const { status: { configuration }, lost, placement } = view;
  const { memberships, isUnderRepair } = configuration;
  const members = allMembers(configuration);
  const suspects = Object.keys(members).filter((one) => lost[one] || named.includes(one));
  const gone = segmentSet(suspects);
  const [old] = memberships as [SegmentSet];
  if (!named.every((one) => members[one]) || !keeps("read", view, old, gone)) return undefined;
  const isRepair = !keeps("write", view, old, gone);
  const canFinish = (each: SegmentSet) =>
    suspects.every((one) => old[one] || !each[one]) && keeps("write", view, each, gone);
  const kept = isRepair || isUnderRepair ? [old] : memberships.filter(canFinish);
  const replaced = suspects.filter((one) => kept.every((each) => each[one]));
  return {
    isRepair,
    spares: replaced.map((replaces) => {
      const { az, kind } = placement[replaces]!;
      return { az: az!, kind, replaces };
    }),
    to(newcomers) {
      const replacements = replaced.flatMap((suspect, nth) => {
        const newcomer = newcomers[nth];
        return newcomer ? [{ suspect, newcomer }] : [];
      });
      return isRepair ? withRepair(kept, replacements) : replacements.reduce(withReplacement, kept);
    },
  };
}

/** An AZ returns with the segments that are left there, or else with new ones. */
function planReturn({ status, lost, placement }: GroupView, az: AzId): ChangePlan | undefined {
  const [old, ...others] = status.configuration.memberships as [SegmentSet, ...SegmentSet[]];
  const members = Object.keys(old);
  const isThere = (one: SegmentId) => placement[one]!.az === az;
  if (others.length > 0 || members.length !== 4 || members.some(isThere)) return undefined;
  const left = Object.keys(status.former).filter((one) => isThere(one) && !lost[one]).slice(-2);
  return {
    spares: Array.from({ length: 2 - left.length }, () => ({ az, kind: "full" })),
    to: (
      newcomers,
    ) => [old, segmentSet([...members, ...left, ...newcomers.filter((one) => one !== null)])],
  };
}

/** Do the lost segments keep the group from becoming healthy under its current proposal? */
export function needsReplacement(view: GroupView): boolean {
  const { status: { configuration, proposal, entered, former }, lost } = view;
  const { memberships, isUnderRepair } = configuration;
  const isLost = (segments: SegmentSet) => Object.keys(segments).some((one) => lost[one]);
  if (proposal !== null) {
    const returning = Object.keys(allMembers(proposal)).filter((one) => former[one]);
    return !keeps("read", view, proposal.memberships[0]!, lost) || isLost(segmentSet(returning));
  }
  // A new plan would begin a repair again, so a repair that restores the write quorum goes first. It
  // needs all its newcomers, because an old member that a recovery has fenced cannot catch up.
  const next = memberships.at(-1)!;
  const newcomers = withoutNames(next, ...Object.keys(memberships[0]!));
  const isIncomplete = isUnderRepair
    ? !keeps("write", view, next, lost) || isLost(newcomers)
    : isLost(next);
  // A segment that has entered the epoch may have had the only copy of a required record.
  return isIncomplete || memberships.length > 1 && isLost(entered) ||
    !isUnderRepair && !memberships.every((each) => keeps("write", view, each, lost));
}

/** Does a membership keep a quorum without some segments? */
function keeps(
  quorum: "read" | "write",
  { placement }: GroupView,
  membership: SegmentSet,
  without: SegmentSet,
): boolean {
  const group = groupOfMembership(membership, placement);
  return isMetBy(group[quorum], group.members, (one) => !without[one]);
}
