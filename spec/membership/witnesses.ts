/**
 * Witnesses of changes of members.
 *
 * @module
 */
import {
  type Group,
  meets,
  type Member,
  type SegmentId,
  threeOfFour,
  twoOfThree,
} from "../../model/basics.ts";
import { firstUnreadable, readRules } from "../quorum/read_coverage.ts";
import { isJointMembership, possibleMemberships } from "../quorum/view.ts";
import type { View } from "../view.ts";
import type { RefutedClaim, WitnessDefinition } from "../witness.ts";

export const membershipWitnesses: readonly WitnessDefinition[] = [
  {
    id: "commit-while-members-change",
    summary: "A commit is acknowledged while several memberships are in effect.",
    scopes: ["replacement", "repair", "hydration", "second-fault", "az-given-up"],
    on: "commit-acked",
    seen: ({ config }) => config.groups.some(isJointMembership),
  },
  {
    id: "copy-replaced",
    summary: "One segment has taken the place of another, which holds a record that is durable.",
    scopes: ["replacement", "repair", "second-fault", "full-replaced", "tail-replaced"],
    on: "group",
    seen: (view, event) =>
      !isJointMembership(event) &&
      (view.config.group(event.pg)?.members ?? []).some(({ segment }) =>
        !event.members.some((member) => member.segment === segment) &&
        [...view.log.records()].some((record) =>
          view.durability.isDurable(record) && view.holds(segment, record.lsn)
        )
      ),
  },
  {
    id: "commit-without-the-segment-that-is-replaced",
    summary:
      "Four segments of any kind, or three full ones, complete a commit without the suspect.",
    scopes: ["full-replaced", "tail-replaced"],
    on: "commit-acked",
    seen: (view, event) => {
      const scn = view.commits.scnOf(event.txn);
      return scn !== undefined &&
        view.config.groups.some((group) =>
          isJointMembership(group) &&
          possibleMemberships(group)[0]!.some(({ segment, kind }) =>
            segment === (kind === "full" ? "c1" : "c2") && !view.everHeld(segment, scn) &&
            !possibleMemberships(group)[1]!.some((member) => member.segment === segment)
          )
        );
    },
  },
  {
    id: "late-quorum-of-an-older-membership",
    summary: "A record reaches a write quorum of the old membership after a change has begun.",
    scopes: ["replacement", "replacement-narrow"],
    on: "pgcl",
    seen: (view, event) => {
      const group = view.config.group(event.pg);
      const record = view.log.record(event.lsn);
      return group !== undefined && record !== undefined && isJointMembership(group) &&
        view.points.epoch(`membership of ${event.pg} on writer`) === 0;
    },
  },
  {
    id: "commit-without-an-az-that-is-given-up",
    summary: "Three of the four segments that are left acknowledge a commit.",
    scopes: ["az-given-up"],
    on: "commit-acked",
    seen: ({ config }) =>
      config.groups.some((group) => group.members.length === 4 && !isJointMembership(group)),
  },
  {
    id: "baseline-where-no-log-is-left",
    summary: "A newcomer takes a baseline when a1 and b1 have both collected what it lacks.",
    scopes: ["hydration"],
    on: "baseline",
    seen: (view, event) => !["a1", "b1"].some((copy) => view.segment(copy).collected < event.upto),
  },
  {
    id: "member-catches-up-by-a-baseline",
    summary: "While members change, one of them takes a baseline with a record that it lacks.",
    scopes: ["hydration"],
    on: "baseline",
    seen: (view, { seg, upto }) =>
      view.config.groups.some((group) => isJointMembership(group) && group.has(seg)) &&
      !view.holds(seg, upto),
  },
  {
    id: "record-in-a-baseline-acknowledged",
    summary: "A segment acknowledges a record of a baseline that its peer made from the log.",
    scopes: ["hydration"],
    on: "ack",
    seen: (view, { seg, lsn }) => view.segment(seg).collected >= lsn && isNothingStaged(view),
  },
  {
    id: "baseline-in-place-of-the-log",
    summary: "A newcomer replaces a member with a baseline of a record that is still in the logs.",
    scopes: ["hydration"],
    on: "group",
    seen: (view, event) =>
      newcomersWhoStay(view, event).some((copy) => view.segment(copy).collected > 0n) &&
      wasWrittenBeforeTheChange(view) && isNothingStaged(view) &&
      firstMembers(view).every((copy) => view.segment(copy).collected === 0n),
  },
  {
    id: "record-above-a-baseline",
    summary: "A segment that took a baseline fetches the record above it from a peer.",
    scopes: ["hydration-above"],
    on: "gossip",
    seen: (view, event) => {
      const { collected, staged } = view.segment(event.seg);
      return collected > staged && event.lsn > collected;
    },
  },
  {
    id: "replaced-by-a-copy-with-a-baseline",
    summary: "A segment that took a baseline takes the place of another.",
    scopes: ["hydration", "hydration-above"],
    on: "group",
    seen: (view, event) =>
      view.config.group(event.pg) !== undefined &&
      !isJointMembership(event) &&
      event.members.some(({ segment }) => {
        const { collected, staged } = view.segment(segment);
        return collected > staged;
      }),
  },
  {
    id: "recovered-while-members-change",
    summary: "A recovery comes to its end while several memberships are in effect.",
    scopes: ["recovery-joint", "recovery-replacement"],
    on: "recovery",
    seen: ({ config }) => config.groups.some(isJointMembership),
  },
  {
    id: "hydrated-newcomer-read",
    summary: "A hydrated new member counts in the read quorum of a recovery.",
    scopes: ["recovery-joint"],
    on: "recovery",
    seen: (view, event) =>
      event.vdl > 0n &&
      view.config.groups.some((group) =>
        isJointMembership(group) && possibleMemberships(group).some((members) =>
          !members.every(({ segment }) =>
            view.config.past(group.pg)[0]!.group.members
              .some((old) => old.segment === segment)
          ) &&
          members.filter(({ segment }) => event.responders.includes(segment)).length === 2
        )
      ),
  },
  {
    id: "newcomer-completes-a-read-quorum",
    summary: "While members change, a recovery hears a read quorum of the new membership only.",
    scopes: ["recovery-replacement", "recovery-joint-twice"],
    on: "recovery",
    seen: ({ config }, { responders }) =>
      config.groups.some((group) =>
        isJointMembership(group) && !meets(readRules(group)[0]!, responders, group.members)
      ),
  },
  {
    id: "recovery-asks-again",
    summary: "A recovery ends although a segment that it had told what is annulled was replaced.",
    scopes: ["recovery-replacement"],
    on: "recovery",
    seen: (view, { vepoch }) =>
      replacedMembers(view).some((copy) => view.segment(copy).knownAnnulments?.vepoch === vepoch),
  },
  {
    id: "next-writer-knows-the-members",
    summary: "A segment is replaced before a recovery, and the next writer commits without it.",
    scopes: ["recovery-replacement"],
    on: "commit-acked",
    seen: (view) =>
      view.recoveries.vepoch > 0 &&
      replacedMembers(view).some((copy) => view.points.epoch(`volume on ${copy}`) === 0),
  },
  ...(["replaced", "taken-back"] as const).map((end): WitnessDefinition => ({
    id: `copy-${end}-after-a-recovery`,
    summary: end === "replaced"
      ? "A change of members that overlapped a recovery is completed once a commit was acknowledged after it."
      : "A change of members that overlapped a recovery is taken back after it.",
    scopes: ["recovery-replacement"],
    on: "group",
    seen: (view, event) =>
      view.recoveries.vepoch > 0 && !isJointMembership(event) &&
      event.members.some(({ segment }) => segment === (end === "replaced" ? "c2" : "c1")) &&
      (end === "taken-back" || view.commits.ackedCount > 0),
  })),
  {
    id: "replaced-copy-thrown-away",
    summary: "A segment that holds a record is thrown away, since another has taken its place.",
    scopes: ["repair"],
    on: "discard",
    seen: (view, event) => [...view.log.records()].some(({ lsn }) => view.holds(event.seg, lsn)),
  },
  {
    id: "writer-learns-the-members",
    summary: "A writer that was refused learns the new membership epoch before the newcomer does.",
    scopes: ["replacement-narrow"],
    on: "membership-epoch",
    seen: ({ points }, event) =>
      event.instance !== undefined && points.epoch("membership of p1 on c2") === 0,
  },
  {
    id: "four-memberships",
    summary: "Two segments are suspected at once: four memberships are in effect.",
    scopes: ["second-fault", "second-fault-idle"],
    on: "group",
    seen: (_, event) => possibleMemberships(event).length === 4,
  },
  ...([["given-up", 6, 4], ["kept", 6, 6], ["taken-back", 4, 6], ["left-out", 4, 4]] as const).map((
    [end, before, after],
  ): WitnessDefinition => ({
    id: `az-${end}`,
    summary: `A change about an AZ begins with ${before} members and ends with ${after}.`,
    scopes: ["az-given-up-idle"],
    on: "group",
    seen: ({ config }, event) =>
      !isJointMembership(event) && event.members.length === after &&
      config.past(event.pg).at(-1)?.group.members.length === before,
  })),
  {
    id: "members-change-while-an-az-is-down",
    summary: "A change of members ends without a remaining member, whose AZ is down.",
    scopes: ["replacement-outage"],
    on: "group",
    seen: ({ config, faults, points }, event) =>
      config.groups.some(isJointMembership) && !isJointMembership(event) &&
      event.members.some(({ segment, az }) =>
        faults.azs.has(az!) && points.epoch(`membership of p1 on ${segment}`) === 0
      ),
  },
  {
    id: "newcomer-enters-first",
    summary: "A newcomer enters a membership epoch before that is in effect, and before any write.",
    scopes: ["replacement-narrow"],
    on: "membership-epoch",
    seen: ({ config, log }, event) =>
      event.seg === "c2" && log.size === 0 && !config.groups.some(isJointMembership),
  },
  {
    id: "epoch-written-by-a-quorum",
    summary: "A change takes effect with a write quorum of the old members in its epoch.",
    scopes: ["replacement-narrow"],
    on: "group",
    seen: ({ points }) =>
      ["a1", "b1"].every((copy) => points.epoch(`membership of p1 on ${copy}`) > 0),
  },
  {
    id: "replaced-copy-enters-the-epoch",
    summary: "A segment enters the membership epoch in which it is a member no more.",
    scopes: ["second-fault-idle"],
    on: "group",
    seen: ({ config, points }, { pg, members }) =>
      config.group(pg)?.segments.some((copy) =>
        members.every(({ segment }) => segment !== copy) &&
        points.epoch(`membership of ${pg} on ${copy}`) === points.epoch(`membership of ${pg}`)
      ) ?? false,
  },
  {
    id: "record-of-an-older-membership",
    summary: "A segment that has not heard of a change takes a record of the epoch before it.",
    scopes: ["replacement", "replacement-narrow"],
    on: "store",
    seen: ({ points }, { mepoch = Infinity }) => mepoch < points.epoch("membership of p1"),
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
    seen: ({ points }, { seg, mepoch = Infinity }) =>
      mepoch < points.epoch(`membership of p1 on ${seg}`),
  },
  {
    id: "baseline-at-the-gc-point",
    summary: "A peer serves a baseline at the point up to which it has collected its log.",
    scopes: ["hydration"],
    on: "baseline",
    seen: (view, { from, upto }) => from !== undefined && view.segment(from).collected === upto,
  },
  {
    id: "replaced-beside-a-member-that-lags",
    summary: "A newcomer replaces a member while another still lacks a record from before.",
    scopes: ["repair"],
    on: "group",
    seen: (view, event) =>
      newcomersWhoStay(view, event).length > 0 && wasWrittenBeforeTheChange(view) &&
      event.members.some(({ segment }) =>
        firstMembers(view).includes(segment) && !view.holds(segment, 1n)
      ),
  },
  {
    id: "newcomer-caught-up",
    summary: "A newcomer replaces a member once it has a record from before the change.",
    scopes: ["repair"],
    on: "group",
    seen: (view, event) => {
      const first = view.config.past(event.pg)[0]?.group.members ?? event.members;
      const stayed = event.members.filter(({ segment }) =>
        first.some((old) => old.segment === segment)
      );
      return !isJointMembership(event) && stayed.length < event.members.length &&
        stayed.every(({ segment }) =>
          view.segment(segment).epochHistory.of(view.held(segment)).get(0)?.has(1n)
        );
    },
  },
];

/** The members with which the group began, once they have changed. */
function firstMembers({ config }: View): SegmentId[] {
  return config.past("p1")[0]?.group.members.map(({ segment }) => segment) ?? [];
}

function replacedMembers(view: View): SegmentId[] {
  return firstMembers(view).filter((copy) => view.config.groupOf(copy) === undefined);
}

/** The newcomers among the members with which a change ends. */
function newcomersWhoStay(view: View, group: Group): SegmentId[] {
  const first = firstMembers(view);
  if (first.length === 0 || isJointMembership(group)) return [];
  return group.members.map(({ segment }) => segment).filter((copy) => !first.includes(copy));
}

/** Did a member have the first record when it left the first membership epoch? */
function wasWrittenBeforeTheChange(view: View): boolean {
  return firstMembers(view).some((copy) =>
    view.segment(copy).epochHistory.of(view.held(copy)).get(0)?.has(1n)
  );
}

/** Then no segment has collected its log, but by taking a baseline. */
function isNothingStaged(view: View): boolean {
  return [...view.config.segments].every((copy) => view.segment(copy).staged === 0n);
}

export const refutedAboutMembership: readonly RefutedClaim[] = [
  {
    id: "either-read-quorum-of-a-change-will-do",
    summary:
      "While two memberships are in effect, a read quorum of either finds every record that is durable.",
    claimedBy: "S18 §4.1, where a read needs three of the old members or three of the new ones",
    instead:
      "What was durable before may miss a newcomer: it counts only once it is hydrated (derived).",
    scope: "replacement",
    path: [
      "volume.creates",
      "writer.allocates",
      "a1.stores.1",
      "c1.stores.1",
      "membership.suspects.c1.at.epoch.1",
      "b1.enters.membership.2",
      "a1.enters.membership.2",
    ],
    holds: (view) =>
      view.config.groups.every((group) =>
        readRules(group).every((rule) => firstUnreadable(view, group.pg, group, rule) === undefined)
      ),
  },
  {
    id: "one-step-is-enough-to-replace-a-copy",
    summary:
      "A newcomer can take the place of a member at once: two of the three find what is durable.",
    claimedBy: "common practice: the list of members is edited",
    instead: "Both memberships are in effect until the newcomer has what was durable (S18 §4.1).",
    scope: "replacement",
    path: ["volume.creates", "writer.allocates", "a1.stores.1", "c1.stores.1"],
    holds: (view) => findsAllDurable(view, withC2ForC1, twoOfThree.read),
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
    holds: (view) =>
      findsAllDurable(view, (members) => members.filter(({ az }) => az !== "C"), threeOfFour.read),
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
    holds: (view) => findsAllDurable(view, (members) => members, { count: 3, of: "all" }),
  },
];

/** The members when c2 has taken the place of c1. */
function withC2ForC1(members: readonly Member[]): Member[] {
  return members.map((member) => member.segment === "c1" ? { ...member, segment: "c2" } : member);
}

/** Does every read by a rule, of other members, find what is durable? */
function findsAllDurable(
  view: View,
  change: (members: readonly Member[]) => readonly Member[],
  rule: Parameters<typeof meets>[0],
): boolean {
  return view.config.groups.every(({ pg, members }) => {
    const now = change(members);
    const lacking = (lsn: bigint): SegmentId[] =>
      now.map(({ segment }) => segment).filter((copy) => !view.holds(copy, lsn));
    return [...view.log.records()].every((record) =>
      record.pg !== pg || !view.durability.isDurable(record) ||
      !meets(rule, lacking(record.lsn), now)
    );
  });
}
