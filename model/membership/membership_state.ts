/**
 * The members of a protection group while they change: which memberships apply, which quorums they
 * need, and what a newcomer must have. Source: S18 §4.1, Figure 5.
 *
 * @module
 */
import { completeUpto, type Link } from "../log_points.ts";
import {
  fourOfSix,
  fullAndTail,
  type Group,
  meets,
  type QuorumRule,
  type QuorumRules,
  type Replacement,
  threeOfFour,
  twoOfThree,
} from "../quorum/quorum.ts";
import type { RecoveryKnowledge, SegmentReport, SegmentReportReply } from "../segment/messages.ts";
import {
  type AzId,
  type Epoch,
  FIRST_EPOCH,
  isAnnulled,
  type Lsn,
  maxLsn,
  type Member,
  NO_LSN,
  type PgId,
  type RedoRecord,
  type SegmentId,
  type SegmentSet,
} from "../terms.ts";

/** The memberships in effect in a group, and how a write must meet them. */
export interface QuorumConfig {
  /** One membership or, during a change, every possible resulting membership, oldest first. */
  readonly memberships: readonly SegmentSet[];
  /** Whether a write must meet the rule of every membership in effect, or of any. */
  readonly writes: "every" | "any";
  /** True while the group has lost its write quorum, and is rebuilt from a read quorum. */
  readonly isUnderRepair?: true;
}

/** The placement of each past, current or potential member. */
export type Placement = Readonly<Record<SegmentId, Member>>;

export function segmentSet(segments: Iterable<SegmentId>): SegmentSet {
  return Object.fromEntries([...segments].sort().map((segment) => [segment, true as const]));
}

/** The members of one membership, in the order of their names. */
function membersOf(membership: SegmentSet, placement: Placement): Member[] {
  return Object.keys(membership).sort().map((segment) => placement[segment]!);
}

/** Every segment that is a member in some membership. */
export function allMembers({ memberships }: Pick<QuorumConfig, "memberships">): SegmentSet {
  return segmentSet(memberships.flatMap((membership) => Object.keys(membership)));
}

/** The quorum rules of a membership, by the number of its segments and by their kinds. */
function rulesFor(members: readonly Member[]): QuorumRules {
  if (members.some(({ kind }) => kind === "tail")) return fullAndTail;
  return { 3: twoOfThree, 4: threeOfFour }[members.length] ?? fourOfSix;
}

const groups = new WeakMap<Placement, Map<string, Group>>();
const keys = new WeakMap<QuorumConfig, string>();

/** A cache key for a configuration, computed once per object. */
function keyOf(configuration: QuorumConfig): string {
  const known = keys.get(configuration);
  if (known !== undefined) return known;
  const { memberships, writes } = configuration;
  const key = [...memberships.map((each) => Object.keys(each).join()), writes].join("|");
  keys.set(configuration, key);
  return key;
}

/**
 * Converts a configuration to a group that writes to every membership and reads from any. Reads of
 * earlier durable records are sound only after the new memberships hold those records. Source: S18
 * §4.1.
 */
export function groupFor(configuration: QuorumConfig, placement: Placement): Group {
  const made = groups.get(placement) ?? new Map<string, Group>();
  groups.set(placement, made);
  const key = keyOf(configuration);
  const known = made.get(key);
  if (known !== undefined) return known;
  const members = membersOf(allMembers(configuration), placement);
  const rules = configuration.memberships.map((membership) => {
    const own = membersOf(membership, placement);
    return { own, ...rulesFor(own) };
  });
  const [only, ...others] = rules;
  const writes = rules.map(({ write, own }) => restrictedTo(write, own));
  const group = others.length === 0 ? { members, write: only!.write, read: only!.read } : {
    members,
    write: configuration.writes === "every" ? { and: writes } : { or: writes },
    read: { or: rules.map(({ read, own }) => restrictedTo(read, own)) },
  };
  made.set(key, group);
  return group;
}

/** Restricts a quorum rule to the given members. */
function restrictedTo(rule: QuorumRule, members: readonly Member[]): QuorumRule {
  if ("and" in rule) return { and: rule.and.map((part) => restrictedTo(part, members)) };
  if ("or" in rule) return { or: rule.or.map((part) => restrictedTo(part, members)) };
  const { count, of } = rule;
  const counts = members.filter(({ kind }) => of === "all" || of === kind);
  return { count, of: counts.map(({ segment }) => segment) };
}

/** Doubles the memberships: each is followed by a version with the suspect replaced. */
export function withReplacement(
  memberships: readonly SegmentSet[],
  { suspect, newcomer }: Replacement,
): SegmentSet[] {
  return memberships.flatMap((membership) => [
    membership,
    segmentSet(Object.keys(membership).map((copy) => copy === suspect ? newcomer : copy)),
  ]);
}

/**
 * The two memberships of a repair: the oldest membership in effect, and that membership with all
 * replacements applied.
 */
export function withRepair(
  [settled]: readonly SegmentSet[],
  replacements: readonly Replacement[],
): SegmentSet[] {
  const replace = (members: SegmentSet, one: Replacement) => withReplacement([members], one)[1]!;
  return [settled!, replacements.reduce(replace, settled!)];
}

/** A membership without the segments of one AZ. */
export function withoutAz(membership: SegmentSet, az: AzId, placement: Placement): SegmentSet {
  return segmentSet(Object.keys(membership).filter((copy) => placement[copy]!.az !== az));
}

// Membership state and transitions.

/** A transition that is being written to the segments. */
export interface Proposal {
  /** The membership epoch that the transition starts. */
  readonly epoch: Epoch;
  /** The memberships that take effect with the transition. */
  readonly to: readonly SegmentSet[];
  /** Segments that must enter the new epoch, in addition to a write quorum. */
  readonly awaited?: SegmentSet;
  /** True if the transition begins a repair. */
  readonly isRepair?: true;
}

/** The state of the membership of a group. */
export interface MembershipContext {
  /** The membership epoch, incremented by each transition. */
  readonly epoch: Epoch;
  /** The configuration in effect. */
  readonly configuration: QuorumConfig;
  /** Earlier configurations, epoch by epoch from the first. */
  readonly past: readonly QuorumConfig[];
  /** The transition that is being written, if any. */
  readonly proposal: Proposal | null;
  /** The segments that have entered the epoch of the proposal. */
  readonly entered: SegmentSet;
  /**
   * The records that the entered segments held on entry. After entry, segments reject older epochs.
   */
  readonly recordsAtEntry: readonly Link[];
  /**
   * The highest GC point of the entered segments on entry. All records up to this LSN were durable.
   */
  readonly collectedAtEntry: Lsn;
  /**
   * Records that may have been durable at the last transition. Each new member must have these
   * records.
   */
  readonly requiredLsns: readonly Lsn[];
  /**
   * The SCL that newcomers must reach, even if all records up to this LSN are garbage-collected.
   */
  readonly requiredScl: Lsn;
  /** What segments reported since the last proposal. */
  readonly reports: Readonly<Record<SegmentId, SegmentReport>>;
  /** The latest volume epochs that the entered segments knew. */
  readonly knownRecovery: RecoveryKnowledge;
  /**
   * `knownRecovery` as of the last transition, kept in case the segments that reported it leave.
   */
  readonly lastKnownRecovery: RecoveryKnowledge;
}

/** No recovery is known. */
export const NO_RECOVERY: RecoveryKnowledge = { epoch: FIRST_EPOCH, truncationEpoch: FIRST_EPOCH };

/**
 * Checks whether a segment reports a record as held or annulled. False until the segment knows the
 * truncation of volume epoch `latest`, because the segment could still accept an older truncation
 * and drop a record that a later recovery kept.
 */
export function hasRecord(log: OwnLog, lsn: Lsn, latest: Epoch): boolean {
  const isHeld = lsn <= log.scl || log.records.some((record) => record.lsn === lsn);
  return log.truncationEpoch >= latest && (isHeld || isAnnulled(log.annulled, lsn));
}

/** The log of a segment, as reported to the membership or to a recovery. */
interface OwnLog extends Pick<SegmentReport, "scl" | "annulled" | "truncationEpoch"> {
  readonly records: readonly Pick<RedoRecord, "lsn">[];
}

/**
 * The events of the membership of a group. `seenEpoch` is the latest membership epoch known to the
 * requester.
 */
export type MembershipEvent =
  | {
    readonly type: "suspect" | "complete" | "reverse" | "giveUp" | "takeBack" | "repair";
    readonly seenEpoch: Epoch;
    readonly to: readonly SegmentSet[];
    /** Segments that must enter the new epoch, in addition to a quorum. */
    readonly awaited?: SegmentSet;
  }
  | SegmentReportReply & { readonly from: SegmentId }
  | { readonly type: "discard" | "tellFence"; readonly segment: SegmentId }
  | { readonly type: "tellEpoch"; readonly membership: Epoch }
  | { readonly type: "tellMembers" | "askForReport" };

/** Starts a proposal for the epoch after `seenEpoch`, and clears all earlier replies. */
export function proposalOf(
  { type, seenEpoch, to, awaited }: Extract<MembershipEvent, { readonly seenEpoch: Epoch }>,
): Partial<MembershipContext> {
  const options = {
    ...awaited && { awaited },
    ...type === "repair" && { isRepair: true as const },
  };
  return {
    proposal: { epoch: seenEpoch + 1, to, ...options },
    entered: {},
    recordsAtEntry: [],
    collectedAtEntry: NO_LSN,
    knownRecovery: NO_RECOVERY,
    reports: {},
  };
}

/**
 * Checks whether all awaited segments, and enough segments to block every older write, have entered
 * the proposed epoch. Blocking usually takes a write quorum. A repair has only a read quorum, which
 * also overlaps every write quorum. Two read quorums need not overlap, so only the single metadata
 * service prevents two concurrent repairs. Derived from S17 §2.1 and S18 §2.4.
 */
export function isWritten(
  { configuration, entered, proposal }: MembershipContext,
  placement: Placement,
): boolean {
  const isRepair = proposal?.isRepair ?? configuration.isUnderRepair;
  const memberships = configuration.memberships.slice(0, isRepair && 1);
  const { read, write, members } = groupFor({ ...configuration, memberships }, placement);
  return meets(isRepair ? read : write, Object.keys(entered), members) &&
    Object.keys(proposal?.awaited ?? {}).every((segment) => entered[segment]);
}

/** Counts a segment that has entered the epoch of the proposal. */
export function withEntry(
  { entered, recordsAtEntry, collectedAtEntry, knownRecovery }: MembershipContext,
  segment: SegmentId,
  { records, collected, epoch, truncationEpoch }: SegmentReport,
): Partial<MembershipContext> {
  const links = new Map([...recordsAtEntry, ...records].map((link) => [link.lsn, link]));
  return {
    entered: { ...entered, [segment]: true },
    recordsAtEntry: [...links.values()].sort((a, b) => Number(a.lsn - b.lsn)),
    collectedAtEntry: maxLsn(collectedAtEntry, collected),
    knownRecovery: {
      epoch: Math.max(knownRecovery.epoch, epoch),
      truncationEpoch: Math.max(knownRecovery.truncationEpoch, truncationEpoch),
    },
  };
}

/**
 * Records the old configuration, and the records that newcomers need, once a transition is written.
 */
export function withRequiredRecords(context: MembershipContext): Partial<MembershipContext> {
  const { configuration, past, recordsAtEntry, collectedAtEntry, knownRecovery } = context;
  const end = completeUpto(collectedAtEntry, recordsAtEntry);
  return {
    past: [...past, configuration],
    requiredLsns: recordsAtEntry.map(({ lsn }) => lsn).filter((lsn) => lsn <= end),
    requiredScl: collectedAtEntry,
    lastKnownRecovery: knownRecovery,
  };
}

/** The stages of a change of members. */
export type MembershipStage =
  | "stable"
  | "joint"
  | "jointTwice"
  | "repairing"
  | "leaving"
  | "degraded"
  | "returning";

/** The stage to which a proposal leads, in a group of `size` segments. */
export function stageOf({ to, isRepair }: Proposal, size: number): MembershipStage {
  if (isRepair) return "repairing";
  const sizes = to.map((membership) => Object.keys(membership).length);
  if (sizes.every((each) => each === size)) {
    return ({ 1: "stable", 2: "joint" } as const)[sizes.length] ?? "jointTwice";
  }
  if (sizes.length === 1) return "degraded";
  return sizes[0] === size ? "leaving" : "returning";
}

/**
 * The members of the first given membership that were not members in the last past epoch with a
 * single membership.
 */
export function newcomersIn(
  [first]: readonly SegmentSet[],
  past: readonly QuorumConfig[],
): SegmentId[] {
  const [old] = past.findLast(({ memberships }) => memberships.length === 1)?.memberships ?? [];
  return Object.keys(first!).filter((copy) => !old?.[copy]);
}

/** Does each new member have every record that may have been durable before it joined? */
export function areHydrated(to: readonly SegmentSet[], context: MembershipContext): boolean {
  return newcomersIn(to, context.past)
    .every((copy) => hasRequiredRecords(context.reports[copy], newMembersOf(context)));
}

/**
 * Checks whether a segment has the records that newcomers need. False if the segment has not
 * reported.
 */
function hasRequiredRecords(
  log: OwnLog = { ...NO_RECOVERY, scl: NO_LSN, records: [], annulled: [] },
  { requiredLsns, requiredScl, truncationEpoch }: NewMembers,
): boolean {
  return log.scl >= requiredScl &&
    requiredLsns.every((lsn) => hasRecord(log, lsn, truncationEpoch));
}

/** Does a write quorum of each proposed membership know the latest volume epochs? */
export function isFencedAmong(
  to: readonly SegmentSet[],
  { lastKnownRecovery, reports }: MembershipContext,
  placement: Placement,
): boolean {
  const isAware = (copy: SegmentId) => {
    const { epoch, truncationEpoch } = reports[copy] ?? NO_RECOVERY;
    return epoch >= lastKnownRecovery.epoch && truncationEpoch >= lastKnownRecovery.truncationEpoch;
  };
  return to.every((membership) => {
    const members = membersOf(membership, placement);
    return meets(rulesFor(members).write, Object.keys(membership).filter(isAware), members);
  });
}

/**
 * Does a segment lack only the latest volume epoch? A segment that is fenced takes no records from
 * its peers, so a newcomer is fenced only after it is hydrated.
 */
export function lacksOnlyFence(segment: SegmentId, context: MembershipContext): boolean {
  const { reports: { [segment]: report }, lastKnownRecovery: { epoch } } = context;
  if (report === undefined || report.epoch >= epoch) return false;
  const required = newMembersOf(context);
  return report.truncationEpoch >= required.truncationEpoch &&
    (required.settled[segment] ?? isHydrated(report, required));
}

/** Is each required record on a write quorum of the segments that are to remain? */
export function isSpreadOver(
  to: readonly SegmentSet[],
  { requiredLsns, requiredScl, reports, lastKnownRecovery: last }: MembershipContext,
  placement: Placement,
): boolean {
  const members = membersOf(to[0]!, placement);
  const { write } = rulesFor(members);
  const having = (has: (log: OwnLog) => boolean) =>
    meets(write, Object.keys(reports).filter((copy) => has(reports[copy]!)), members);
  return having(({ scl }) => scl >= requiredScl) &&
    requiredLsns.every((lsn) => having((log) => hasRecord(log, lsn, last.truncationEpoch)));
}

// Writers and recoveries learn the members of a group from a message, and stamp every request with
// the latest membership epoch that they know.

/** A configuration with its membership epoch. */
export interface EpochQuorumConfig {
  readonly membership: Epoch;
  /** The memberships in effect in this epoch. */
  readonly configuration: QuorumConfig;
}

/** The reply to a writer or a recovery that asks for the members. */
export interface MembersReply extends EpochQuorumConfig {
  readonly type: "learn";
  readonly pg: PgId;
  readonly newMembers: NewMembers;
}

/** What an instance has learned about each group whose members have changed. */
export type KnownMembers<Known = EpochQuorumConfig> = Readonly<Record<PgId, Known>>;

/** The membership epoch of a group, as far as an instance knows. */
export function knownEpoch(members: KnownMembers, pg: PgId): Epoch {
  return members[pg]?.membership ?? FIRST_EPOCH;
}

/** The new members of a group, and what each new member needs before a recovery may count it. */
export interface NewMembers {
  /** The members in the latest epoch with a single membership. All other members are new. */
  readonly settled: SegmentSet;
  /** Records that may have been durable before the newcomers joined. */
  readonly requiredLsns: readonly Lsn[];
  /** The SCL that newcomers must reach. */
  readonly requiredScl: Lsn;
  /** Newcomers must know the truncation of this volume epoch, or of a later epoch. */
  readonly truncationEpoch: Epoch;
}

export interface VolumeGroups {
  /** The groups as they were created. */
  readonly groups: Readonly<Record<PgId, Group>>;
  /** Where the segments are placed, if members change. */
  readonly placement?: Placement;
}

/** What the newcomers of a group must have. */
export function newMembersOf(
  { configuration, past, requiredLsns, requiredScl, lastKnownRecovery }: MembershipContext,
): NewMembers {
  const { memberships } = [...past, configuration].findLast((each) =>
    each.memberships.length === 1
  )!;
  const { truncationEpoch } = lastKnownRecovery;
  return { settled: memberships[0]!, requiredLsns, requiredScl, truncationEpoch };
}

/** A group with the members that an instance knows. */
export function knownGroup(
  { groups, placement }: VolumeGroups,
  members: KnownMembers,
  pg: PgId,
): Group {
  return members[pg] ? groupFor(members[pg].configuration, placement!) : groups[pg]!;
}

function isHydrated(log: OwnLog, required: NewMembers): boolean {
  return log.truncationEpoch >= required.truncationEpoch && hasRequiredRecords(log, required);
}

/**
 * Checks whether a read quorum of some membership has answered. Newcomers that are not hydrated do
 * not count, because the read could miss a durable record or an earlier truncation. For the same
 * reason, a membership that has removed an AZ counts only after the records are replicated across
 * that membership. Source: S18 §4.1. These exclusions are derived.
 */
export function isReadable(
  answers: Readonly<Record<SegmentId, OwnLog>>,
  { configuration, newMembers }: Omit<MembersReply, "type" | "pg">,
  placement: Placement,
): boolean {
  const ready = Object.keys(answers)
    .filter((segment) => newMembers.settled[segment] || isHydrated(answers[segment]!, newMembers));
  const memberships = configuration.memberships
    .filter((one) => Object.keys(one).length >= Object.keys(newMembers.settled).length);
  const { read, members } = groupFor({ ...configuration, memberships }, placement);
  return meets(read, ready, members);
}
