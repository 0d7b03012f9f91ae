/**
 * Witnesses of the writer: when commits wait and when they are acknowledged, and what is undone
 * after a recovery.
 *
 * @module
 */
import { azPlusOne, type Lsn, maxLsn, NO_LSN, type SegmentId } from "../../model/basics.ts";
import { type Facts, given, type GroupConfig, type LogRecord } from "../monitor/mod.ts";
import { known, recordsOf } from "./queries.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

export const writerWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-acknowledged",
    summary: "A commit is acknowledged.",
    scopes: ["tiny", "mtr", "full-tail", "pipeline", "background", "two-groups", "small"],
    on: "commit-acked",
    seen: () => true,
  },
  {
    id: "vcl-above-vdl",
    summary: "VCL stands inside an MTR, so that VDL stays behind.",
    scopes: ["mtr"],
    on: "vcl",
    seen: ({ log }, { lsn }) => given(log.record(lsn), (record) => record && !record.write.cpl),
  },
  {
    id: "later-record-durable-first",
    summary: "A record is durable before one that lies below it, and its commit still waits.",
    scopes: ["tiny", "two-groups", "small", "two-of-three-each"],
    on: "ack",
    seen: (facts) => waitingCommits(facts).some((commit) => isDurableAboveGap(facts, commit)),
  },
  {
    id: "az-lost-and-commits-go-on",
    summary: "A commit is acknowledged while an AZ is down that lacks its record.",
    scopes: ["small", "one-commit", "unequal-groups"],
    on: "commit-acked",
    seen: (facts) =>
      groupsOf(facts).flatMap(({ azs }) => [...azs.keys()]).some((az) =>
        facts.faults.isAzDown(az) === true &&
        groupsOf(facts).flatMap(({ azs }) => azs.get(az) ?? [])
          .every((segment) => facts.disk(segment).holds(facts.line.position!) === false)
      ),
  },
  {
    id: "az-plus-one-lost-and-commits-wait",
    summary:
      "AZ+1 is lost: a waiting commit cannot reach a write quorum, and every acknowledged record " +
      "is still there.",
    scopes: ["small"],
    on: "crash",
    seen: (facts, { node }) => {
      const isLive = (segment: SegmentId) => segment !== node && isUp(facts, segment);
      const cannotBecomeDurable = (commit: LogRecord) =>
        !known(facts.groups.get(commit.write.pg))
          .isWriteQuorum((segment) =>
            isLive(segment) || holdersOf(facts, commit).includes(segment)
          );
      return facts.promises.acked.get() !== undefined &&
        waitingCommits(facts).some(cannotBecomeDurable) &&
        groupsOf(facts).every((group) => group.isReadQuorum(isLive)) &&
        recordsUpToVdl(facts).every((record) => holdersOf(facts, record).some(isLive));
    },
  },
  {
    id: "rolled-back-after-a-recovery",
    summary: "The next writer takes back what a transaction changed that did not commit.",
    scopes: ["undo", "undo-beside-work", "undo-twice", "undo-two-changes", "undo-two-transactions"],
    on: "rolled-back",
    seen: ({ line }) => line.writer.fork !== undefined,
  },
  {
    id: "nothing-to-undo-of-a-commit-nobody-was-told-of",
    summary: "A recovery finds a commit record of which no client was told: the commit stands.",
    scopes: ["undo"],
    on: "recovery",
    seen: ({ changes, transactions }) =>
      transactions.answerTo("T1") === undefined && changes.commitOf("T1") !== undefined,
  },
  {
    id: "commit-before-undo-is-over",
    summary: "A client commits while the change of a dead writer is still to be taken back.",
    scopes: ["undo-beside-work"],
    on: "commit-acked",
    seen: ({ changes }) => given(changes.orphans(), ({ length }) => length > 0),
  },
  {
    id: "second-commit-acknowledged",
    summary: "A second commit is acknowledged: the allocation limit has moved with VDL.",
    scopes: ["mtr", "reads-narrow"],
    on: "commit-acked",
    seen: ({ transactions }) =>
      [...transactions.all()].some(({ name }) => transactions.answerTo(name) !== undefined),
  },
  {
    id: "record-counted-above-a-hole",
    summary: "PGCL passes the SCL of every write quorum: a record above a hole counts, too.",
    scopes: ["tiny"],
    on: "pgcl",
    seen: (facts, { pg, lsn }) => lsn > pgclByScls(facts, known(facts.groups.get(pg))),
  },
  {
    id: "group-ahead-of-vcl",
    summary: "The PGCL of a group rises while an earlier record of another is not durable.",
    scopes: ["two-of-three-each"],
    on: "pgcl",
    seen: ({ durability, line }) => given(durability.firstNotDurable(line.position!), Boolean),
  },
  {
    id: "rollback-outlives-a-crash",
    summary: "A recovery finds a finished rollback, and the next writer undoes nothing more.",
    scopes: ["undo-twice"],
    on: "end",
    seen: ({ line: { writer: { term, fork, end } } }) =>
      term! > 2 && fork!.lsn > 1n && end.lsn === fork!.lsn,
  },
  {
    id: "commit-on-three-full-segments",
    summary: "A commit is acknowledged that only the three full segments hold.",
    scopes: ["full-tail"],
    on: "commit-acked",
    seen: (facts) =>
      known(facts.groups.get("p1")).members.length === 6 &&
      facts.durability.holders({ pg: "p1", record: facts.log.position(1n) }).length === 3,
  },
];

function groupsOf({ groups }: Facts): GroupConfig[] {
  return groups.names().map((pg) => known(groups.get(pg)));
}

function isUp(facts: Facts, segment: SegmentId): boolean {
  const member = groupsOf(facts).flatMap(({ members }) => members)
    .find((member) => member.segment === segment);
  return facts.faults.isDown(segment, member?.az) === false;
}

function holdersOf({ durability }: Facts, record: LogRecord): SegmentId[] {
  return durability.holders({ record, pg: record.write.pg });
}

/** The commit records of the transactions that wait for an acknowledgement. */
function waitingCommits({ transactions }: Facts): LogRecord[] {
  return known(transactions.waiting()).flatMap(({ name }) =>
    transactions.commitRecordOf(name) ?? []
  );
}

function isDurableAboveGap({ durability }: Facts, record: LogRecord): boolean {
  return durability.isDurable(record) === true && durability.firstNotDurable(record) !== undefined;
}

function recordsUpToVdl(facts: Facts): LogRecord[] {
  return recordsOf(facts, facts.log.position(known(facts.points.current("vdl"))));
}

/** The highest SCL that a write quorum has reached. */
function pgclByScls(facts: Facts, group: GroupConfig): Lsn {
  const sclOf = (segment: SegmentId) => known(facts.scl(segment).recorded())?.lsn ?? NO_LSN;
  const isReached = (scl: Lsn) => group.isWriteQuorum((segment) => sclOf(segment) >= scl);
  return maxLsn(NO_LSN, ...group.segments.map(sclOf).filter(isReached));
}

/** The last record of a group up to which each of its records has been on a write quorum. */
function pgclByRecords({ durability, log }: Facts, { pg }: GroupConfig): Lsn {
  const tip = known(log.tip());
  const missing = known(durability.firstNotDurable(tip, pg));
  const upto = missing === undefined ? tip : tip.branch.at(missing.record.lsn - 1n);
  return known(log.lastOfGroup(pg, upto))?.lsn ?? NO_LSN;
}

/** Plausible claims about quorums, PGCL and VCL that are false. */
export const refutedAboutWriters: readonly RefutedClaim[] = [
  {
    id: "az-plus-one-keeps-writes",
    summary: "With an AZ and one more segment lost, writes go on.",
    claimedBy: "a course lesson on Aurora PostgreSQL storage",
    instead: "Losing an AZ keeps writes; AZ+1 keeps reads and repair only (S17 §2.1, S18 §1).",
    scope: "small",
    path: ["volume.creates", "a1.crashes", "B.goes.down"],
    holds: ({ availability }) => availability.areWriteQuorumsUp(),
  },
  {
    id: "four-acks-of-its-own-record-are-enough",
    summary: "A commit whose own record is on a write quorum can be acknowledged.",
    claimedBy: "a note on redo-only writes",
    instead: "Every lower record of the volume must be durable too (S17 §4.2.2, S18 §2.3).",
    scope: "small",
    path: [
      "volume.creates",
      "writer.allocates",
      "writer.allocates",
      "a1.stores.2",
      "b1.stores.2",
      "c1.stores.2",
      "a2.stores.2",
    ],
    holds: (facts) => !waitingCommits(facts).some((commit) => isDurableAboveGap(facts, commit)),
  },
  {
    id: "vcl-is-the-least-pgcl",
    summary: "VCL is the least PGCL of the volume.",
    claimedBy: "a first reading of S18 §2.3",
    instead: "A group without pending records does not hold VCL back (S18 §2.3, Figure 3).",
    scope: "two-groups",
    path: [
      "volume.creates",
      "writer.allocates",
      "a1.stores.1",
      "b1.stores.1",
      "a2.stores.1",
      "b2.stores.1",
      "a1.acks.1",
      "a2.acks.1",
      "b1.acks.1",
      "b2.acks.1",
    ],
    holds: ({ groups, points }) =>
      groups.names().every((pg) =>
        known(points.current("vcl")) <= known(points.current("pgcl", pg))
      ),
  },
  {
    id: "vcl-is-the-greatest-pgcl",
    summary: "VCL is the greatest PGCL of the volume.",
    claimedBy: "reading notes on the 2018 paper",
    instead:
      "In Figure 3 the two are equal by chance: one more record makes them differ (S18 §2.3).",
    scope: "two-groups",
    path: [
      "volume.creates",
      "writer.allocates",
      "writer.allocates",
      "a3.stores.2",
      "a4.stores.2",
      "b3.stores.2",
      "c3.stores.2",
      "b3.acks.2",
      "c3.acks.2",
      "a3.acks.2",
      "a4.acks.2",
    ],
    holds: ({ groups, points }) =>
      groups.names().every((pg) =>
        known(points.current("vcl")) >= known(points.current("pgcl", pg))
      ),
  },
  {
    id: "pgcl-by-prose-and-by-figure-are-the-same",
    summary:
      "The SCL that a write quorum has reached is the point up to which each record has one.",
    claimedBy: "S18 §2.3, whose prose says the first and whose Figure 3 shows the second",
    instead: "Record by record the point can be higher: 104 and not 102 in Figure 3.",
    scope: "tiny",
    path: [
      "volume.creates",
      "writer.allocates",
      "writer.allocates",
      "a1.stores.1",
      "b1.stores.1",
      "c1.stores.2",
      "a1.stores.2",
    ],
    holds: (facts) =>
      groupsOf(facts).every((group) => pgclByScls(facts, group) === pgclByRecords(facts, group)),
  },
  {
    id: "two-of-three-is-enough",
    summary: "With three segments in three AZs and 2 of 3, what is acknowledged survives AZ+1.",
    claimedBy: "common practice, rejected in S17 §2.1",
    instead:
      "One AZ and one copy lost leave a single copy, which may lack it: hence six (S17 §2.1).",
    scope: "tiny",
    path: [
      "volume.creates",
      "writer.allocates",
      "a1.stores.1",
      "b1.stores.1",
      "a1.acks.1",
      "b1.acks.1",
    ],
    holds: (facts) =>
      recordsUpToVdl(facts).every((record) =>
        azPlusOne(known(facts.groups.get(record.write.pg)).members)
          .every((lost) => holdersOf(facts, record).some((segment) => !lost.includes(segment)))
      ),
  },
];
