/**
 * What the members and the read and write rules of a protection group promise: Q1 to Q6.
 *
 * @module
 */
import {
  disjointQuorums,
  type Group,
  interchangeableIn,
  meets,
  type Member,
  type QuorumRule,
  type SegmentId,
  segmentsByAz,
  survivorsOf,
  TOO_COMPLEX,
} from "../../model/basics.ts";
import { FIRST_RECORD, FULL_AND_TAIL, SIX_COPIES } from "../example_traces.ts";
import {
  defineInvariant,
  type Finding,
  formatSet,
  introduceR,
  listNames,
  missesQuorum,
  onlyNames,
  type Violation,
  violation,
} from "../invariant.ts";
import type { View } from "../view.ts";
import { segmentsWithoutRecord } from "./read_coverage.ts";
import { type GroupConfig, isJointMembership, possibleMemberships } from "./view.ts";

/** Do all members together meet both rules? Otherwise there is no quorum that could miss another. */
function hasQuorums(group: GroupConfig): boolean {
  return group.isWriteQuorum() && group.isReadQuorum();
}

/** Why quorums were not compared: there are none, or too many. */
function whyNotCompared({ config }: View): string | undefined {
  const [group] = config.groups;
  if (group === undefined) return undefined;
  return hasQuorums(group)
    ? `the rules of group ${group.pg} count too many different sets of copies to compare them all`
    : `all members of group ${group.pg} together do not meet its rules`;
}

/** A recovery that misses a write quorum would lose what was durable. */
export const writeQuorumsMeetReadQuorums = defineInvariant({
  id: "write-quorums-meet-read-quorums",
  code: "Q1",
  statement:
    "Each read quorum of a protection group overlaps each write quorum, and after a change of " +
    "members or rules it still finds every record that was durable before.",
  source: "S17 §2.1 (Vr + Vw > V), S18 §4.1",
  needs: [["group"]],
  whyUnjudged: whyNotCompared,
  example: `
    declares kinds=group
    ✓ ${SIX_COPIES}
    ✗ ${SIX_COPIES.replace("read=3/all", "read=2/all")}
  `,
}, {
  group(view, event) {
    const { pg, members, write } = event;
    const reads = { rule: event.read, members };
    const apart = disjointQuorums({ rule: write, members }, reads);
    if (apart === TOO_COMPLEX || !hasQuorums(view.config.changed(event))) return 0;
    if (apart !== undefined) {
      const [write, read] = apart.map(formatSet);
      return violation("read")`
        In group ${pg}, write quorum ${write} and read quorum ${read} have no common segment
        given: W = ${write} meets the write rule of ${pg}
        given: Q = ${read} meets its read rule
        so: a record stored on W alone is durable
        so: a recovery that hears from Q alone may go ahead, and loses the record`;
    }
    const old = view.config.group(pg);
    return old === undefined ? 1 : checkReadsAfterChange(view, old, view.config.changed(event));
  },
});

/** Does each new read quorum find all that was durable by the old rules? */
function checkReadsAfterChange(view: View, old: GroupConfig, next: Group): Finding {
  const { pg } = old;
  const { members, read: rule } = next;
  const writes = { rule: old.write, members: old.members };
  if (canReadOldMembership(old, next)) return 1;
  if (disjointQuorums(writes, { rule, members }) === undefined) return 1;
  for (const without of segmentsWithoutRecord(view, old, next)) {
    if (!meets(rule, without, members)) continue;
    const lacking = members.filter(({ segment }) => without.includes(segment));
    const missed = disjointQuorums(writes, { rule, members: lacking });
    if (missed === TOO_COMPLEX) return 0;
    if (missed === undefined) continue;
    const [w, q] = missed.map(formatSet);
    return violation("read")`
      Group ${pg} changes so that read quorum ${q} can miss what ${w} made durable before
      given: W = ${w} met the write rule of ${pg} before this line
      given: Q = ${q} meets its read rule from this line on
      given: some record that was durable before is on no segment of Q
      so: a recovery that hears from Q alone may go ahead, and loses that record`;
  }
  return 1;
}

/**
 * While a change of members is under way, one may go on to read from an old membership. M3 sees to it
 * that a new one is read from only once it has what was durable, so its read quorums do not count here.
 */
function canReadOldMembership(old: Group, next: Group): boolean {
  const key = (members: readonly Member[]) => members.map(({ segment }) => segment).sort().join();
  if (!isJointMembership(next)) return false;
  const stood = possibleMemberships(old).map(key);
  return possibleMemberships(next).some((members) => stood.includes(key(members)));
}

/** Otherwise two writers could go on side by side. */
export const writeQuorumsMeet = defineInvariant({
  id: "write-quorums-meet",
  code: "Q2",
  statement:
    "Any two write quorums of a protection group overlap, even if members or rules change " +
    "between them.",
  source: "S17 §2.1 (Vw > V/2), S18 §4.1",
  needs: [["group"]],
  whyUnjudged: whyNotCompared,
  // The read rule is as strict as Q1 asks, so that this is the one thing wrong.
  example: `
    declares kinds=group
    ✓ ${SIX_COPIES}
    ✗ ${SIX_COPIES.replace("write=4/all read=3/all", "write=3/all read=4/all")}
  `,
}, {
  group(view, event) {
    const { pg, members, write: rule } = event;
    const writes = { rule, members };
    const apart = disjointQuorums(writes, writes);
    if (apart === TOO_COMPLEX || !hasQuorums(view.config.changed(event))) return 0;
    if (apart !== undefined) return disjointWriteQuorums(pg, "at any time", apart);
    const old = view.config.group(pg);
    const torn = old && disjointQuorums({ rule: old.write, members: old.members }, writes);
    if (torn === TOO_COMPLEX) return 0;
    return torn === undefined ? 1 : disjointWriteQuorums(pg, "until this line", torn);
  },
});

function disjointWriteQuorums(
  pg: string,
  when: string,
  pair: readonly (readonly SegmentId[])[],
): Violation {
  const [one, other] = pair.map(formatSet);
  return violation("write")`
    In group ${pg}, write quorums ${one} and ${other} have no common segment
    given: W1 = ${one} meets the write rule of ${pg} ${when}
    given: W2 = ${other} meets the write rule of ${pg} from this line on
    so: one writer can complete writes on W1, and another one on W2, and no segment refuses either
    so: two histories are durable at once`;
}

/** A second acknowledgement, or one of a segment that was replaced, is no further copy of a record. */
export const pgclCountsDistinctCurrentMembers = defineInvariant({
  id: "pgcl-counts-distinct-current-members",
  code: "Q3",
  statement:
    "A PGCL is announced only once a write quorum has acknowledged each record up to it to the " +
    "writer, counting only current members, and each of them once.",
  source: "S17 §2.1, S18 §2.3, §4.1",
  needs: [["group"], ["write"], ["ack"], ["pgcl"]],
  example: `
    declares kinds=write,ack,pgcl
    ${SIX_COPIES}
    ${FIRST_RECORD}
    ack seg=a1 lsn=1 scl=1
    ack seg=b1 lsn=1 scl=1
    ✓ ack seg=b2 lsn=1 scl=1
    ✗ ack seg=b1 lsn=1 scl=1
    ack seg=c1 lsn=1 scl=1
    pgcl pg=p0 lsn=1
  `,
}, {
  pgcl(view, { pg, lsn }) {
    const record = view.firstUnacked(pg, lsn);
    if (record === undefined) return view.log.chain(pg) === undefined ? 0 : 1;
    const ackers = view.ackers(record);
    const strangers = view.ackersOutsideGroup(record);
    return violation("lsn")`
      PGCL ${lsn} of group ${pg} counts LSN ${record.lsn}, which ${onlyNames(ackers)} acknowledged
      given: ${introduceR(record)}
      given: the members that have acknowledged R to the writer: ${listNames(ackers)}
      given: ${
      strangers.length > 0 && `others that did, and are no members: ${listNames(strangers)}`
    }
      so: PGCL ${lsn} says that R is durable on a write quorum of ${pg}
      so: ${missesQuorum(ackers, pg)}`;
  },
});

/** The placement that the quorums were chosen for: an AZ fails as a whole. */
export const membersAreSpreadOverAzs = defineInvariant({
  id: "members-are-spread-over-azs",
  code: "Q4",
  statement:
    "The members of a protection group are distinct segments of no other group, at most two or a third of them in " +
    "an AZ, and where there are tail segments each AZ has exactly one full one.",
  source: "S17 §2.1, §2.2; S18 §4.2 (the placement of full segments is derived)",
  needs: [["group"]],
  whyUnjudged: whyAzsUnknown,
  example: `
    declares kinds=group
    ✓ ${FULL_AND_TAIL}
    ✗ ${SIX_COPIES.replace("b1@B", "b1@A")}
  `,
}, {
  group({ config }, event) {
    const { pg, members } = event;
    const { segments, memberships, areAzsKnown } = config.changed(event);
    if (segments.length < members.length) {
      const twice = members.find(({ segment }, i) => segment !== segments[i])!.segment;
      return violation("members")`
        Group ${pg} names segment ${twice} twice
        given: the members of ${pg} name ${twice} more than once
        so: a quorum counts a segment once
        so: the group has fewer segments than it names`;
    }
    for (const segment of segments) {
      const other = config.groupOf(segment)?.pg ?? pg;
      if (other === pg) continue;
      return violation("members")`
        Segment ${segment} is a member of group ${other} and of group ${pg}
        given: ${segment} is a member of ${other}, and this line makes it a member of ${pg} too
        so: a segment belongs to one protection group
        so: what ${segment} reports could be meant for either`;
    }
    if (!areAzsKnown) return 0;
    let checks = 0;
    for (const membership of memberships) {
      for (const inAz of segmentsByAz(membership)) {
        const finding = checkAz(pg, inAz, membership);
        if (finding !== undefined) return finding;
        checks++;
      }
    }
    return checks;
  },
});

function checkAz(
  pg: string,
  [az, inAz]: [string, SegmentId[]],
  members: readonly Member[],
): Violation | undefined {
  const most = Math.max(2, Math.ceil(members.length / 3));
  if (inAz.length > most) {
    return violation("members")`
      AZ ${az} holds ${inAz.length} members of group ${pg}: ${listNames(inAz)}
      given: ${listNames(inAz)} stand in AZ ${az}
      so: an AZ fails as a whole, and its loss may take ${most} of ${members.length} segments at most
      so: the loss of ${az} takes ${inAz.length}`;
  }
  const allFulls = members.filter(({ kind }) => kind === "full");
  if (allFulls.length === members.length) return undefined;
  const fulls = segmentsByAz(allFulls).get(az) ?? [];
  if (fulls.length === 1) return undefined;
  return violation("members")`
    AZ ${az} holds ${fulls.length === 0 ? "no" : "more than one"} full segment of group ${pg}
    given: the full segments of ${pg} in AZ ${az}: ${listNames(fulls)}
    so: only full segments keep blocks, one in each AZ, so that AZ+1 leaves one of them
    so: with two in one AZ, or none, AZ+1 can take them all`;
}

/** The reason for `unjudged` when AZs are unknown, with a hint on how to record them. */
function whyAzsUnknown({ config }: View): string | undefined {
  const group = config.groups.find(({ areAzsKnown }) => !areAzsKnown);
  if (group === undefined) return undefined;
  const { pg, members: [first] } = group;
  const { segment, az } = group.members.find((member) => member.az === undefined) ?? first!;
  return az === undefined
    ? `group ${pg} does not tell the AZ of ${segment}; where it has one, write ${segment}@AZ`
    : `all members of group ${pg} name the same AZ, ${az}, so none is elsewhere when it is lost; ` +
      `where AZs are not known, write ${segment} instead of ${segment}@${az}`;
}

/** Design goal (b) of S17 §2.1: writes go on without an AZ. */
export const azLossLeavesAWriteQuorum = defineInvariant({
  id: "az-loss-leaves-a-write-quorum",
  code: "Q5",
  statement:
    "When any one AZ is lost, the remaining members still meet the write rule and the read rule, " +
    "unless the group has given up an AZ already.",
  source: "S17 §2.1, S18 §1, §4.1",
  needs: [["group"]],
  whyUnjudged: whyAzsUnknown,
  // With writes to five of six, reads are easier, and an AZ is one segment too many to lose.
  example: `
    declares kinds=group
    ✓ ${SIX_COPIES}
    ✗ ${SIX_COPIES.replace("write=4/all read=3/all", "write=5/all read=2/all")}
  `,
}, {
  group(view, event) {
    const group = view.config.changed(event);
    const { pg, members, azs, areAzsKnown, isDegraded } = group;
    if (!areAzsKnown || isDegraded) return 0;
    for (const [az, lost] of azs) {
      const survives = (segment: SegmentId) => !lost.includes(segment);
      const canWrite = group.isWriteQuorum(survives);
      if (canWrite && group.isReadQuorum(survives)) continue;
      const left = survivorsOf(members, lost);
      const [which, harm] = canWrite
        ? [
          "read",
          "what was acknowledged may be gone with the AZ, and no recovery can tell",
        ] as const
        : [
          "write",
          "no write completes until the AZ is back, though one AZ is all that was lost",
        ] as const;
      return violation(which)`
        The loss of AZ ${az} leaves group ${pg} without a ${which} quorum
        given: the members in AZ ${az}: ${listNames(lost)}
        given: the members elsewhere: ${listNames(left)}
        so: ${missesQuorum(left, pg, which)}
        so: ${harm}`;
    }
    return azs.size;
  },
});

/** Design goal (a) of S17 §2.1: after AZ+1 no data is lost, and repair is possible. */
export const azPlusOneLeavesAReadQuorum = defineInvariant({
  id: "az-plus-one-leaves-a-read-quorum",
  code: "Q6",
  statement:
    "Where each AZ holds two members, the loss of any AZ and one more segment (AZ+1) leaves a " +
    "read quorum with a full segment in it.",
  source: "S17 §2.1, S18 §1, §4.2",
  needs: [["group"]],
  whyUnjudged: whyAzsUnknown,
  // With reads from four, writes could do with three, and AZ+1 leaves three.
  example: `
    declares kinds=group
    ✓ ${FULL_AND_TAIL}
    ✗ ${SIX_COPIES.replace("read=3/all", "read=4/all")}
  `,
}, {
  group(view, event) {
    const { pg, members, read } = event;
    const { azs, mustSurviveAzPlusOne } = view.config.changed(event);
    if (!mustSurviveAzPlusOne) return 0;
    const hasBlocks: QuorumRule = { count: 1, of: "full" };
    for (const lost of lossesOfAzPlusOne(members, [read, hasBlocks])) {
      const left = survivorsOf(members, lost);
      const isQuorum = meets(read, left, members);
      if (isQuorum && meets(hasBlocks, left, members)) continue;
      const fault = isQuorum ? "no full segment is left, so the blocks are gone" : undefined;
      return violation("read")`
        The loss of ${listNames(lost)}, AZ+1, leaves group ${pg} without a read quorum that has the
          blocks
        given: ${listNames(lost)} are all members of ${pg} in one AZ and one more
        given: the members that are left: ${listNames(left)}
        so: ${fault ?? missesQuorum(left, pg, "read")}
        so: the group can neither be recovered nor repaired after AZ+1`;
    }
    return members.length * (azs.size - 1);
  },
});

/** Each AZ with one more segment; of segments that are interchangeable in the rules, only one. */
function* lossesOfAzPlusOne(
  members: readonly Member[],
  rules: readonly QuorumRule[],
): Generator<SegmentId[]> {
  const parts = interchangeableIn(rules, members);
  for (const inAz of segmentsByAz(members).values()) {
    for (const part of parts) {
      const next = part.find((segment) => !inAz.includes(segment));
      if (next !== undefined) yield [...inAz, next];
    }
  }
}
