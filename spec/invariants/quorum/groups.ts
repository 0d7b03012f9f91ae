/**
 * Invariants about the members and quorum rules of a protection group, and about the quorums behind
 * the points that a writer announces (PGCL, VCL and VDL).
 *
 * @module
 */
import { type Lsn, type PgId, type SegmentId, segmentsByAz } from "../../../model/basics.ts";
import {
  and,
  defineInvariant,
  each,
  type Facts,
  type Finding,
  given,
  GroupConfig,
  listNames,
  type LogRecord,
  must,
  onlySegments,
  unless,
  violation,
} from "../../monitor/mod.ts";
import { checkOverlap } from "./checks.ts";

/** If a read quorum could miss a write quorum, a recovery could lose a durable record. */
export const writeQuorumsMeetReadQuorums = defineInvariant({
  id: "write-quorums-meet-read-quorums",
  code: "Q1",
  statement: "Every read quorum of a protection group overlaps every write quorum.",
  source: "S17 §2.1 (Vr + Vw > V), S18 §4.1",
}, {
  group: (_, { pg, members, write, read }) =>
    checkOverlap({ rule: write, members }, { rule: read, members }, (w, r) =>
      violation("read")`
        In group ${pg}, write quorum ${w} and read quorum ${r} have no common segment
        given: a record that is stored only on ${w} is durable
        so: a recovery that reads only ${r} loses that record`),
});

/** If two write quorums were disjoint, two writers could both make progress. */
export const writeQuorumsMeet = defineInvariant({
  id: "write-quorums-meet",
  code: "Q2",
  statement: "Any two write quorums of a protection group overlap, also across a change of its " +
    "members or rules.",
  source: "S17 §2.1 (Vw > V/2), S18 §4.1",
}, {
  group({ groups }, event) {
    const { pg, members, write } = event;
    const check = (other: GroupConfig | typeof event, when: string) => {
      const quorums = { rule: other.write, members: other.members };
      return checkOverlap(quorums, { rule: write, members }, (one, two) =>
        violation("write")`
          In group ${pg}, write quorums ${one} and ${two} have no common segment
          given: ${one} meets the write rule ${when} this line, and ${two} meets it after this line
          so: two writers can each complete writes, and two different histories become durable`);
    };
    const acrossChange = given(groups.stated(pg), (old) => old && check(old, "before"));
    return and(check(event, "after"), acrossChange);
  },
});

/** A duplicate ack, or an ack from a replaced segment, must not count towards a quorum. */
export const pgclCountsDistinctCurrentMembers = defineInvariant({
  id: "pgcl-counts-distinct-current-members",
  code: "Q3",
  statement: "A PGCL is announced only once a write quorum of distinct members has acknowledged " +
    "each record up to it, in the membership epoch that the writer knows.",
  source: "S17 §2.1, S18 §2.3, §4.1",
}, {
  pgcl({ acks, groups, line, log, promises }, { pg, lsn }) {
    const isAcked = (record: LogRecord) =>
      must(acks.hasQuorum(record), () => {
        const group = groups.get(pg);
        const members = group instanceof GroupConfig ? group.segments : [];
        const ackers = members.filter((segment) => acks.has(segment, record) === true);
        return violation("lsn")`
          PGCL ${lsn} of group ${pg} counts ${record}, which ${onlySegments(ackers)} acknowledged
          given: each member counts once, and not in a membership epoch that the writer has left
          so: the writer knows of no write quorum of ${pg} that has ${record}`;
      });
    const settled = acks.settledBelow(pg, line.position!);
    const finding = given(settled, (after) => log.each(after, line.position!, isAcked, pg));
    // A new writer learns of earlier records from the recovery, not from acks.
    return unless(() => promises.hasUnrecordedTakeover, finding);
  },
});

/** Members must be distinct: a quorum counts each segment once, and a segment serves one group. */
export const membersAreDistinct = defineInvariant({
  id: "members-are-distinct",
  code: "Q4a",
  statement: "A protection group lists each segment once, and no member of another group.",
  source: "S17 §2.1, §2.2",
}, {
  group({ groups }, { pg, members, learners = [] }) {
    const listed = [...members.map(({ segment }) => segment), ...learners];
    const checkListing = (segment: SegmentId, i: number) =>
      given(
        groups.memberOf(segment),
        (other = pg) =>
          other === pg && listed.indexOf(segment) === i || violation("members")`
          Group ${pg} lists segment ${segment} a second time
          given: ${segment} is already a member of group ${other}
          so: it stands for two copies that cannot be told apart; give each a name of its own`,
      );
    return each(listed.entries(), ([i, segment]) => checkListing(segment, i));
  },
});

function checkPlacement(pg: string, members: GroupConfig["members"]): Finding {
  const most = Math.max(2, Math.ceil(members.length / 3));
  const hasTails = members.some(({ kind }) => kind !== "full");
  return each(segmentsByAz(members), ([az, inAz]) => {
    const full = members.filter((one) => one.az === az && one.kind === "full").length;
    if (inAz.length > most) {
      return violation("members")`
        AZ ${az} holds ${inAz.length} members of group ${pg}
        given: the members in AZ ${az}: ${listNames(inAz)}
        so: the loss of ${az} takes more than ${most} of ${members.length} segments`;
    }
    return !hasTails || full === 1 || violation("members")`
      AZ ${az} holds ${full} full segments of group ${pg}
      so: the full segments, which alone store pages, are not spread evenly over the AZs`;
  });
}

/**
 * Aurora's quorum sizes assume that members are spread over AZs, because an AZ fails as a whole.
 */
export const membersAreSpreadOverAzs = defineInvariant({
  id: "members-are-spread-over-azs",
  code: "Q4b",
  statement: "In Aurora, an AZ holds at most two members of a protection group, or a third of " +
    "them, and exactly one full segment if the group has tail segments.",
  source: "S17 §2.1, §2.2, S18 §4.2 (the placement of full segments is derived)",
}, {
  group({ log }, event) {
    const memberships = log.isAurora ? GroupConfig.of(event).memberships : [];
    return each(memberships, (members) => checkPlacement(event.pg, members));
  },
});

/**
 * Aurora's quorums survive the loss of an AZ. Other stores may change the members first, as Kafka
 * shrinks its in-sync replicas.
 */
export const azLossLeavesAQuorum = defineInvariant({
  id: "az-loss-leaves-a-quorum",
  code: "Q5",
  statement: "A protection group in three or more AZs keeps a read quorum, and in Aurora a write " +
    "quorum, when any one AZ is lost.",
  source: "S17 §2.1, S18 §1, §4.1",
}, {
  group({ log }, event) {
    const group = GroupConfig.of(event);
    return each(group.toleratesAzLoss ? group.azs : [], ([az, lost]) => {
      const survives = (segment: SegmentId) => !lost.includes(segment);
      const canWrite = !log.isAurora || group.isWriteQuorum(survives);
      const rule = canWrite ? "read" : "write";
      return canWrite && group.isReadQuorum(survives) || violation(rule)`
        The loss of AZ ${az} leaves group ${group.pg} without a ${rule} quorum
        given: the members in other AZs: ${listNames(group.segments.filter(survives))}
        so: these do not meet the ${rule} rule
        so: no ${canWrite ? "recovery is possible" : "write completes"} until the AZ is back`;
    });
  },
});

/** After the loss of an AZ and one more segment, no data is lost and the group can be repaired. */
export const azPlusOneLeavesAReadQuorum = defineInvariant({
  id: "az-plus-one-leaves-a-read-quorum",
  code: "Q6",
  statement: "In Aurora, a protection group with two members in each AZ keeps a read quorum and " +
    "a full segment when any AZ and one more segment (AZ+1) are lost.",
  source: "S17 §2.1, S18 §1, §4.2",
}, {
  group({ log }, event) {
    const group = GroupConfig.of(event);
    if (!log.isAurora || !group.toleratesAzPlusOne) return undefined;
    const losses = [...group.azs.values()].flatMap((inAz) =>
      group.segments.filter((one) => !inAz.includes(one)).map((one) => [...inAz, one])
    );
    return each(losses, (lost) => {
      const survives = (segment: SegmentId) => !lost.includes(segment);
      const hasPages = group.fullSegments.some(survives);
      return hasPages && group.isReadQuorum(survives) || violation("read")`
        The loss of ${listNames(lost)} (AZ+1) leaves group ${group.pg} without a
          ${hasPages ? "read quorum" : "full segment"}
        given: the members that remain: ${listNames(group.segments.filter(survives))}
        so: the group can be neither recovered nor repaired`;
    });
  },
});

/** Checks that the log reaches an announced point, and is durable up to it. */
function checkDurable({ durability, line, log }: Facts, name: string, lsn: Lsn, pg?: PgId) {
  const position = line.position!;
  const isBeyondLog = position.lsn < lsn && lsn > line.writer.end.lsn && lsn > line.writer.floor;
  const exists = !isBeyondLog || given(log.record(lsn), Boolean);
  const isWritten = must(exists, () =>
    violation("lsn")`
      ${name} ${lsn} is above ${position}, the last record that was written
      so: it declares records durable that do not exist`);
  const isDurable = given(durability.firstNotDurable(position, pg), (missing) => {
    if (missing === undefined) return true;
    const { record } = missing;
    return violation("lsn")`
      ${name} ${lsn} covers ${record}, which ${onlySegments(durability.holders(missing))} stored
      given: ${name} says that each record up to it has been on a write quorum
      so: ${record} has not been on a write quorum of group ${missing.pg}
      so: a recovery may not find that record`;
  });
  return and(isWritten, isDurable);
}

/** Each record up to PGCL needs a write quorum, but not necessarily the same quorum. */
export const pgclHasReachedAWriteQuorum = defineInvariant({
  id: "pgcl-has-reached-a-write-quorum",
  code: "L3",
  statement: "Each record of a group up to its PGCL has been durable on a write quorum.",
  source: "S18 §2.3, Figure 3",
}, {
  pgcl: (facts, { pg, lsn }) => checkDurable(facts, "PGCL", lsn, pg),
});

/**
 * VCL depends on the records of all groups, so it need not equal the lowest or the highest PGCL.
 */
export const vclLeavesNoRecordBehind = defineInvariant({
  id: "vcl-leaves-no-record-behind",
  code: "L4",
  statement: "Each record up to VCL, in every group, has been durable on a write quorum.",
  source: "S17 §4.1, S18 §2.3",
}, {
  vcl: (facts, { lsn }) => checkDurable(facts, "VCL", lsn),
});

/** VDL must be a CPL, so that truncating at VDL leaves only whole mini-transactions. */
export const vdlIsACpl = defineInvariant({
  id: "vdl-is-a-cpl",
  code: "L5a",
  statement: "VDL is the last record of a mini-transaction (a CPL), or the start of the volume.",
  source: "S17 §4.1, S18 §3.3",
}, {
  vdl: ({ line: { position }, log }, { lsn }) =>
    must(log.isCpl(position!), () =>
      violation("lsn")`
        VDL ${lsn} is not the end of a mini-transaction
        given: ${position} is not marked as a CPL
        so: a recovery that cuts the log at VDL keeps a part of a mini-transaction`),
});

/** VDL is checked against the disks, so a store does not have to announce a VCL. */
export const vdlLeavesNoRecordBehind = defineInvariant({
  id: "vdl-leaves-no-record-behind",
  code: "L5b",
  statement: "Each record up to VDL, in every group, has been durable on a write quorum.",
  source: "S17 §4.1, S18 §2.3",
}, {
  vdl: (facts, { lsn }) => checkDurable(facts, "VDL", lsn),
});

/** The writer derives VDL from its own VCL. */
export const vdlIsAtOrBelowVcl = defineInvariant({
  id: "vdl-is-at-or-below-vcl",
  code: "L5c",
  statement: "VDL is at or below the VCL that the writer has announced or recovered.",
  source: "S17 §4.1, S18 §3.3",
}, {
  vdl: ({ points, promises }, { lsn }) =>
    unless(
      () => promises.hasUnrecordedTakeover,
      given(points.current("vcl"), (vcl) =>
        lsn <= vcl || violation("lsn")`
          VDL ${lsn} is above VCL
          given: the writer has announced or recovered VCL ${vcl}
          so: VDL covers records that the writer does not know to be durable`),
    ),
});
