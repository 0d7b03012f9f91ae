/**
 * The members of a protection group while they change: which memberships apply, and which quorums
 * they need. Source: S18 §4.1, Figure 5.
 *
 * @module
 */
import {
  type Group,
  type QuorumRule,
  type QuorumRules,
  type Replacement,
  rulesOf,
  threeOfFour,
} from "./quorum.ts";
import {
  type AzId,
  type Epoch,
  FIRST_EPOCH,
  type Member,
  type PgId,
  type SegmentId,
  type SegmentSet,
} from "./terms.ts";
import { type GroupShape, sizeOf } from "./layout.ts";

/** The memberships in effect in a group, and how a write must meet them. */
export interface QuorumConfig {
  /** The old members and, during a change, every membership in which the change may end. */
  readonly memberships: readonly SegmentSet[];
  /** Whether a write must meet the rule of every membership in effect, or of any. */
  readonly writes: "every" | "any";
  /** True if the old members have no write quorum left, so that a recovery has to wait. */
  readonly isUnderRepair?: true;
}

/** Each past, current or potential member, with the shape of its group. */
export type Placement = Readonly<Record<SegmentId, Member & { readonly shape: GroupShape }>>;

export function segmentSet(segments: Iterable<SegmentId>): SegmentSet {
  return Object.fromEntries([...segments].sort().map((segment) => [segment, true as const]));
}

/** Do two sets have the same segments? */
export function isSameSet(one: SegmentSet, other: SegmentSet): boolean {
  const segments = Object.keys(one);
  return segments.length === Object.keys(other).length && segments.every((each) => other[each]);
}

/** The members of one membership, in the order of their names. */
function membersOf(membership: SegmentSet, placement: Placement): Member[] {
  return Object.keys(membership).sort().map((segment) => {
    const { shape: _, ...member } = placement[segment]!;
    return member;
  });
}

/** Every segment that is a member in some membership. */
export function allMembers({ memberships }: Pick<QuorumConfig, "memberships">): SegmentSet {
  return segmentSet(memberships.flatMap((membership) => Object.keys(membership)));
}

/** A group keeps the rules of its shape, unless it has given up an AZ. */
function rulesFor(members: readonly Member[], placement: Placement): QuorumRules {
  const { shape } = placement[members[0]!.segment]!;
  return members.length === sizeOf(shape) ? rulesOf(shape) : threeOfFour;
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
 * Converts a configuration to a group with the paper's rules, which write to every membership and
 * read from any. Source: S18 §4.1. A recovery reads less than that: see {@link oldGroup}.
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
    return { own, ...rulesFor(own, placement) };
  });
  const [only, ...others] = rules;
  const writes = rules.map(({ write, own }) => restrictedTo(write, own));
  const group = others.length === 0 ? { members, ...rulesOf(only!) } : {
    members,
    ...rulesOf(only!),
    write: configuration.writes === "every" ? { and: writes } : { or: writes },
    read: { or: rules.map(({ read, own }) => restrictedTo(read, own)) },
  };
  made.set(key, group);
  return group;
}

/** The group that one membership forms alone. */
export function groupOfMembership(membership: SegmentSet, placement: Placement): Group {
  return groupFor({ memberships: [membership], writes: "every" }, placement);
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

// Writers and recoveries learn the members of a group from a message, and stamp every request with
// the latest membership epoch that they know.

/** A configuration with its membership epoch. */
export interface EpochQuorumConfig {
  readonly membership: Epoch;
  /** The memberships in effect in this epoch. */
  readonly configuration: QuorumConfig;
}

/** What an instance has learned about each group whose members have changed. */
export type KnownMembers = Readonly<Record<PgId, EpochQuorumConfig>>;

/** The membership epoch of a group, as far as an instance knows. */
export function knownEpoch(members: KnownMembers, pg: PgId): Epoch {
  return members[pg]?.membership ?? FIRST_EPOCH;
}

/** The groups of a volume. */
export interface VolumeGroups {
  /** The groups as they were created. */
  readonly groups: Readonly<Record<PgId, Group>>;
  /** Where the segments are placed, if members change. */
  readonly placement?: Placement;
}

/** A group with the members that an instance knows. */
export function knownGroup(
  { groups, placement }: VolumeGroups,
  members: KnownMembers,
  pg: PgId,
): Group {
  return members[pg] ? groupFor(members[pg].configuration, placement!) : groups[pg]!;
}

/**
 * The old members of a group, as an instance knows them. During a change, only their read quorums
 * are certain to find every durable record.
 */
export function oldGroup(
  { groups, placement }: VolumeGroups,
  members: KnownMembers,
  pg: PgId,
): Group {
  const old = members[pg]?.configuration.memberships[0];
  return old === undefined ? groups[pg]! : groupOfMembership(old, placement!);
}
