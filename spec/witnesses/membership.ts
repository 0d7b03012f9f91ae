/**
 * Witnesses of membership changes.
 *
 * @module
 */
import {
  FIRST_EPOCH,
  isMetBy,
  type Member,
  type QuorumRule,
  type SegmentId,
  threeOfFour,
  twoOfThree,
} from "../../model/basics.ts";
import type { EventOf } from "../../traces/mod.ts";
import {
  all,
  type Branch,
  type Facts,
  given,
  GroupConfig,
  type LogRecord,
  not,
  some,
} from "../monitor/mod.ts";
import { gcLsn, recordsOf } from "./queries.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

/** The group whose members change in the model. */
const PG = "p1";

export const membershipWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-while-members-change",
    summary: "A commit is acknowledged while several memberships are in effect.",
    scopes: ["replacement", "repair", "hydration", "second-fault", "az-given-up"],
    on: "commit-acked",
    seen: (facts) => groupOf(facts).isJoint,
  },
  {
    id: "copy-replaced",
    summary: "One segment has taken the place of another, which holds a record that is durable.",
    scopes: ["replacement", "repair", "second-fault", "tail-replaced"],
    on: "group",
    seen: (facts, event) => {
      const next = GroupConfig.of(event);
      return !next.isJoint && isChange(facts) &&
        groupOf(facts).segments.some((segment) =>
          !next.has(segment) &&
          durableRecords(facts).some((record) => facts.disk(segment).holds(record) === true)
        );
    },
  },
  {
    id: "commit-without-the-segment-that-is-replaced",
    summary:
      "Four segments of any kind, or three full ones, complete a commit without the suspect.",
    scopes: ["tail-replaced"],
    on: "commit-acked",
    seen: (facts) => {
      const [old, next] = groupOf(facts).memberships;
      return next !== undefined &&
        old!.some(({ segment }) =>
          next.every((member) => member.segment !== segment) &&
          facts.disk(segment).held(facts.line.position!) === false
        );
    },
  },
  {
    id: "late-quorum-of-an-older-membership",
    summary: "A record reaches a write quorum of the old membership after a change has begun.",
    scopes: ["replacement", "replacement-narrow"],
    on: "pgcl",
    seen: (facts, { pg, lsn }) =>
      lsn > 0n && groupOf(facts).isJoint && facts.layout.membershipEpoch(pg, "writer") === 0,
  },
  {
    id: "commit-without-an-az-that-is-given-up",
    summary: "Three of the four segments that are left acknowledge a commit.",
    scopes: ["az-given-up"],
    on: "commit-acked",
    seen: (facts) => groupOf(facts).members.length === 4 && !groupOf(facts).isJoint,
  },
  {
    id: "baseline-where-no-log-is-left",
    summary: "A newcomer takes a baseline when a1 and b1 have both collected what it lacks.",
    scopes: ["hydration"],
    on: "baseline",
    seen: (facts, { upto }) => ["a1", "b1"].every((segment) => gcLsn(facts, segment) >= upto),
  },
  {
    id: "member-catches-up-by-a-baseline",
    summary: "While members change, one of them takes a baseline with a record that it lacks.",
    scopes: ["hydration"],
    on: "baseline",
    seen: (facts, { seg }) =>
      groupOf(facts).isJoint && groupOf(facts).has(seg) &&
      not(facts.disk(seg).holds(facts.line.position!)),
  },
  {
    id: "record-in-a-baseline-acknowledged",
    summary: "A segment acknowledges a record of a baseline that its peer made from the log.",
    scopes: ["hydration"],
    on: "ack",
    seen: (facts, { seg, lsn }) =>
      gcLsn(facts, seg) >= lsn && hasBaseline(facts, seg) && hasOriginalLogs(facts),
  },
  {
    id: "baseline-in-place-of-the-log",
    summary: "A newcomer replaces a member with a baseline of a record that is still in the logs.",
    scopes: ["hydration"],
    on: "group",
    seen: (facts, event) =>
      newcomersWhoStay(facts, event).some((segment) => hasBaseline(facts, segment)) &&
      wasWrittenBeforeTheChange(facts) && hasOriginalLogs(facts),
  },
  {
    id: "record-above-a-baseline",
    summary: "A segment that took a baseline fetches the record above it from a peer.",
    scopes: ["hydration-above"],
    on: "gossip",
    seen: (facts, { seg, lsn }) => hasBaseline(facts, seg) && lsn > gcLsn(facts, seg),
  },
  {
    id: "replaced-by-a-copy-with-a-baseline",
    summary: "A segment that took a baseline takes the place of another.",
    scopes: ["hydration", "hydration-above"],
    on: "group",
    seen: (facts, event) =>
      newcomersWhoStay(facts, event).some((segment) => hasBaseline(facts, segment)),
  },
  {
    id: "recovered-while-members-change",
    summary: "A recovery comes to its end while several memberships are in effect.",
    scopes: ["recovery-joint", "recovery-replacement"],
    on: "recovery",
    seen: (facts) => groupOf(facts).isJoint,
  },
  {
    id: "recovery-asks-again",
    summary: "A recovery ends although a segment that it had told what is annulled was replaced.",
    scopes: ["recovery-replacement"],
    on: "recovery",
    seen: (facts, { vepoch }) =>
      replacedMembers(facts).some((segment) => facts.epochs(segment).truncationEpoch === vepoch),
  },
  {
    id: "next-writer-knows-the-members",
    summary: "A segment is replaced before a recovery, and the next writer commits without it.",
    scopes: ["recovery-replacement"],
    on: "commit-acked",
    seen: (facts) =>
      hasRecovered(facts) &&
      replacedMembers(facts).some((segment) => facts.epochs(segment).current() === 0),
  },
  ...(["replaced", "taken-back"] as const).map((end): WitnessDefinition => ({
    id: `copy-${end}-after-a-recovery`,
    summary: end === "replaced"
      ? "A change of members that overlapped a recovery is completed once a commit was acknowledged after it."
      : "A change of members that overlapped a recovery is taken back after it.",
    scopes: ["recovery-replacement"],
    on: "group",
    seen: (facts, event) => {
      const next = GroupConfig.of(event);
      return hasRecovered(facts) && !next.isJoint &&
        (end === "replaced"
          ? next.has("c2") && given(facts.promises.acked.get(), Boolean)
          : next.has("c1"));
    },
  })),
  {
    id: "replaced-copy-thrown-away",
    summary: "A segment that holds a record is discarded, since another has taken its place.",
    scopes: ["repair"],
    on: "discard",
    seen: (facts, { seg }) =>
      some(recordsOfGroup(facts), (record) => facts.disk(seg).holds(record)),
  },
  {
    id: "handover-withdrawn",
    summary: "A group keeps its AZ, because the segments that were to go on alone are destroyed.",
    scopes: ["az-given-up-too-late"],
    on: "group",
    seen: (facts, event) =>
      isChange(facts) && event.members.length === 6 && !GroupConfig.of(event).isJoint &&
      facts.faults.isCrashed("a1"),
  },
  {
    id: "az-discarded",
    summary: "A segment of an AZ that the group has given up is discarded.",
    scopes: ["az-taken-back-late"],
    on: "discard",
    seen: (facts) => groupOf(facts).members.length === 4,
  },
  {
    id: "tail-skips-a-record",
    summary: "A tail takes a baseline in place of a record that it has never stored.",
    scopes: ["tails-skip"],
    on: "baseline",
    seen: (facts, { seg }) =>
      facts.groups.isTail(seg) && not(facts.disk(seg).held(facts.line.position!)),
  },
  {
    id: "writer-learns-the-members",
    summary: "A writer that was rejected learns the new membership epoch before the newcomer does.",
    scopes: ["replacement-narrow"],
    on: "membership-epoch",
    seen: (facts, { instance }) => instance !== undefined && epochOn(facts, "c2") === 0,
  },
  {
    id: "four-memberships",
    summary: "Two segments are suspected at once: four memberships are in effect.",
    scopes: ["second-fault", "second-fault-idle"],
    on: "group",
    seen: (_, event) => GroupConfig.of(event).memberships.length === 4,
  },
  ...([["given-up", 6, 4], ["kept", 6, 6], ["taken-back", 4, 6], ["left-out", 4, 4]] as const).map((
    [end, before, after],
  ): WitnessDefinition => ({
    id: `az-${end}`,
    summary: `A change about an AZ begins with ${before} members and ends with ${after}.`,
    scopes: ["az-given-up-idle"],
    on: "group",
    seen: ({ layout }, event) =>
      !GroupConfig.of(event).isJoint && event.members.length === after &&
      given(
        layout.membershipEpoch(event.pg),
        (epoch) => layout.groupIn(event.pg, epoch - 2)?.members.length === before,
      ),
  })),
  {
    id: "members-change-while-an-az-is-down",
    summary: "A change of members ends without a remaining member, whose AZ is down.",
    scopes: ["replacement-outage"],
    on: "group",
    seen: (facts, event) =>
      isChange(facts) && groupOf(facts).isJoint && !GroupConfig.of(event).isJoint &&
      some(
        event.members,
        ({ segment, az }) => epochOn(facts, segment) === 0 && facts.faults.isAzDown(az!),
      ),
  },
  {
    id: "newcomer-enters-first",
    summary: "A newcomer enters a membership epoch before that is in effect, and before any write.",
    scopes: ["replacement-narrow"],
    on: "membership-epoch",
    seen: (facts, { seg }) =>
      seg === "c2" && recordsOfGroup(facts).length === 0 && !groupOf(facts).isJoint,
  },
  {
    id: "epoch-written-by-a-quorum",
    summary: "A change takes effect with a write quorum of the old members in its epoch.",
    scopes: ["replacement-narrow"],
    on: "group",
    seen: (facts) => ["a1", "b1"].every((segment) => epochOn(facts, segment) > 0),
  },
  {
    id: "replaced-copy-enters-the-epoch",
    summary: "A segment enters the membership epoch in which it is a member no more.",
    scopes: ["second-fault-idle"],
    on: "group",
    seen: (facts, event) =>
      isChange(facts) &&
      groupOf(facts).segments.some((segment) =>
        !GroupConfig.of(event).has(segment) &&
        epochOn(facts, segment) === facts.layout.membershipEpoch(PG)
      ),
  },
  {
    id: "record-of-an-older-membership",
    summary: "A segment that has not heard of a change takes a record of the epoch before it.",
    scopes: ["replacement", "replacement-narrow"],
    on: "store",
    seen: ({ layout }, { mepoch = Infinity }) =>
      given(layout.membershipEpoch(PG), (epoch) => mepoch < epoch),
  },
  {
    id: "both-suspects-replaced",
    summary: "Two newcomers have taken the places of two members.",
    scopes: ["second-fault-idle"],
    on: "group",
    seen: (_, { members }) => members.map(({ segment }) => segment).sort().join() === "a1,b2,c2",
  },
  {
    id: "late-ack-of-an-older-membership",
    summary: "An ack arrives from a segment that has entered a newer membership epoch since.",
    scopes: ["replacement-narrow"],
    on: "ack",
    seen: (facts, { seg, mepoch = Infinity }) => mepoch < epochOn(facts, seg),
  },
  {
    id: "baseline-at-the-gc-point",
    summary: "A peer serves a baseline at the point up to which it has collected its log.",
    scopes: ["hydration"],
    on: "baseline",
    seen: (facts, { from, upto }) => gcLsn(facts, from) === upto,
  },
  {
    id: "replaced-beside-a-member-that-lags",
    summary: "A newcomer replaces a member while another still lacks a record from before.",
    scopes: ["repair"],
    on: "group",
    seen: (facts, event) =>
      newcomersWhoStay(facts, event).length > 0 && wasWrittenBeforeTheChange(facts) &&
      firstMembers(facts).some((segment) =>
        GroupConfig.of(event).has(segment) &&
        facts.disk(segment).holds(recordsOfGroup(facts)[0]!) === false
      ),
  },
  {
    id: "newcomer-caught-up",
    summary: "A newcomer replaces a member once it has a record from before the change.",
    scopes: ["repair"],
    on: "group",
    seen: (facts, event) =>
      newcomersWhoStay(facts, event).length > 0 &&
      firstMembers(facts).filter((segment) => GroupConfig.of(event).has(segment)).every((segment) =>
        facts.layout.hasStoredInFirstEpoch(segment) === true
      ),
  },
  {
    id: "az-plus-one-survived",
    summary: "Three of the four segments with T1 are destroyed; after a repair and a recovery, a " +
      "newcomer serves the page with T1, and T2 is acknowledged.",
    scopes: ["az-plus-one"],
    on: "read",
    seen(facts, { seg, lsn }) {
      const commit = facts.transactions.commitRecordOf("T1");
      const isAcked = (txn: string) => facts.transactions.answerTo(txn) !== undefined;
      const hasLostIt = (segment: SegmentId) =>
        facts.disk(segment).held(commit!) === true && facts.disk(segment).holds(commit!) === false;
      return commit !== undefined && lsn === commit.lsn && ["T1", "T2"].every(isAcked) &&
        seg !== undefined && !firstMembers(facts).includes(seg) &&
        replacedMembers(facts).filter(hasLostIt).length === 3;
    },
  },
  ...["A", "C"].map((az): WitnessDefinition => ({
    id: `repaired-without-az-${az.toLowerCase()}`,
    summary:
      `The half without AZ ${az} completes a repair, and its newcomers have a durable record.`,
    scopes: ["repair-by-halves"],
    on: "group",
    seen: (facts, event) =>
      durableRecords(facts).length > 0 &&
      newcomersWhoStay(facts, event).includes(`${az.toLowerCase()}3`),
  })),
];

/** The group in a state of the model, where every fact is known. */
const groupOf = ({ groups }: Facts) => groups.get(PG) as GroupConfig;

/** Does a `group` line change the group, rather than create it? */
const isChange = ({ groups }: Facts) => groups.has(PG) === true;

const epochOn = ({ layout }: Facts, segment: SegmentId) =>
  layout.membershipEpochOn(segment) as number;

const hasRecovered = ({ log }: Facts) => (log.newest() as Branch).fork !== undefined;

const hasBaseline = (facts: Facts, segment: SegmentId) =>
  facts.blocks(segment).hasBaseline() === true;

/** Whether all original members still have their whole logs, with nothing garbage-collected. */
function hasOriginalLogs(facts: Facts): boolean {
  return firstMembers(facts).every((segment) => gcLsn(facts, segment) === 0n);
}

function recordsOfGroup(facts: Facts): LogRecord[] {
  return recordsOf(facts).filter(({ write }) => write.pg === PG);
}

function durableRecords(facts: Facts): LogRecord[] {
  return recordsOfGroup(facts).filter((record) => facts.durability.isDurable(record) === true);
}

/** The members that the group was created with. */
function firstMembers({ layout }: Facts): readonly SegmentId[] {
  return layout.groupIn(PG, FIRST_EPOCH)?.segments ?? [];
}

function replacedMembers(facts: Facts): SegmentId[] {
  return firstMembers(facts).filter((segment) => !groupOf(facts).has(segment));
}

/** The new segments among the members at the end of a change. */
function newcomersWhoStay(facts: Facts, event: EventOf<"group">): SegmentId[] {
  const { isJoint, segments } = GroupConfig.of(event);
  if (isJoint || !isChange(facts)) return [];
  return segments.filter((segment) => !firstMembers(facts).includes(segment));
}

function wasWrittenBeforeTheChange(facts: Facts): boolean {
  return firstMembers(facts).some((segment) =>
    facts.layout.hasStoredInFirstEpoch(segment) === true
  );
}

export const refutedAboutMembership: readonly RefutedClaim[] = [
  {
    id: "either-read-quorum-of-a-change-will-do",
    summary:
      "While two memberships are in effect, a read quorum of either finds every record that is durable.",
    claimedBy: "S18 §4.1, where a read needs three of the old members or three of the new ones",
    instead:
      "What was durable before may miss a newcomer: a recovery reads the old members (derived).",
    scope: "replacement",
    path: [
      "volume.creates",
      "writer.allocates",
      "a1.stores.1",
      "c1.stores.1",
      "membership.suspects.c1.at.epoch.1",
      "b1.enters.membership.2",
      "a1.enters.membership.2",
      "membership.adopts",
    ],
    holds: (facts) =>
      all(groupOf(facts).readRules, (rule) => findsAllDurable(facts, (members) => members, rule)),
  },
  {
    id: "one-step-is-enough-to-replace-a-copy",
    summary:
      "A newcomer can take the place of a member at once: two of the three find what is durable.",
    claimedBy: "common practice: the list of members is edited",
    instead: "Both memberships are in effect until the newcomer has what was durable (S18 §4.1).",
    scope: "replacement",
    path: ["volume.creates", "writer.allocates", "a1.stores.1", "c1.stores.1"],
    holds: (facts) => findsAllDurable(facts, withC2ForC1, twoOfThree.read),
  },
  {
    id: "four-copies-can-go-on-at-once",
    summary: "When an AZ is gone, the four segments that are left can go on with 3 of 4 at once.",
    claimedBy: "S18 §4.1, which names 3 of 4 and no condition",
    instead: "Each record must be on three of the four first: two may have it alone (derived).",
    scope: "az-given-up",
    path: [
      "volume.creates",
      "writer.allocates",
      "a1.stores.1",
      "b1.stores.1",
      "c1.stores.1",
      "c2.stores.1",
    ],
    holds: (facts) =>
      findsAllDurable(facts, (members) => members.filter(({ az }) => az !== "C"), threeOfFour.read),
  },
  {
    id: "three-copies-of-any-kind-are-a-read-quorum",
    summary: "Three of six segments find every record that is durable, whatever they keep.",
    claimedBy: "S17 §2.1, read of full and tail segments",
    instead: "One of them must be full: the three full ones are a write quorum (S18 §4.2).",
    scope: "full-tail",
    path: [
      "volume.creates",
      "writer.allocates",
      "a1.stores.1",
      "b1.stores.1",
      "c1.stores.1",
    ],
    holds: (facts) => findsAllDurable(facts, (members) => members, { count: 3, of: "all" }),
  },
];

/** The members after c2 has replaced c1. */
function withC2ForC1(members: readonly Member[]): Member[] {
  return members.map((member) => member.segment === "c1" ? { ...member, segment: "c2" } : member);
}

/** Whether every read quorum of `rule` would find each durable record after `change` of members. */
function findsAllDurable(
  facts: Facts,
  change: (members: readonly Member[]) => readonly Member[],
  rule: QuorumRule,
): boolean {
  const members = change(groupOf(facts).members);
  return durableRecords(facts).every((record) =>
    !isMetBy(rule, members, (segment) => facts.disk(segment).holds(record) === false)
  );
}
