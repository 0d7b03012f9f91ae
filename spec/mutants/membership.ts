/**
 * Mutants of membership changes: bugs in when one segment may replace another.
 *
 * @module
 */
import { assign } from "xstate";
import {
  type Bounds,
  hasRequiredRecords,
  isCaughtUp,
  isMadeUp,
  type QuorumConfig,
  type Requirement,
  type SegmentReport,
  type SegmentSet,
} from "../../model/basics.ts";
import { placementFor } from "../../model/hosting/mod.ts";
import type { Replacement, StorageMutant } from "./mutant.ts";

/** Replaces the test of whether a segment is caught up. */
const caughtUpIf =
  (
    test: (report: SegmentReport, required: Requirement) => boolean,
  ): Replacement<StorageMutant, "membership.isCaughtUp"> =>
  ({ context, event }) => event.type === "reported" && test(event.report, context.required);

/** Lets the next members take over by the correct rule, and also if a test passes. */
const alsoMadeUpIf =
  (
    test: (old: SegmentSet, next: SegmentSet, caughtUp: SegmentSet) => boolean,
  ) =>
  ({ volume }: Bounds): Replacement<StorageMutant, "membership.isMadeUp"> =>
  ({ context: { configuration, caughtUp }, event }) => {
    if (event.type !== "propose") return false;
    const old = configuration.memberships[0]!;
    const next = event.to[0]!;
    return test(old, next, caughtUp) || isMadeUp(old, next, caughtUp, placementFor(volume));
  };

/** Proposes another configuration than the one that the control plane has requested. */
const proposing = (
  configurationOf: (memberships: readonly SegmentSet[]) => QuorumConfig,
): Replacement<StorageMutant, "membership.noteProposal"> =>
  assign(({ event }) =>
    event.type === "propose"
      ? { proposal: { epoch: event.seenEpoch + 1, configuration: configurationOf(event.to) } }
      : {}
  );

const sizeOf = (segments: SegmentSet) => Object.keys(segments).length;

export const membershipMutants: readonly StorageMutant[] = [
  {
    name: "change-from-a-stale-view",
    summary: "A monitor that has seen older members overwrites a change that it has not seen.",
    scope: "second-fault",
    caughtBy: "M1",
    rule: "membership.isCurrentEpoch",
    replacement: () => true,
  },
  {
    name: "membership-epoch-not-raised",
    summary: "The members change, and their epoch stays.",
    scope: "replacement",
    caughtBy: "M1",
    rule: "membership.raiseEpoch",
    replacement: () => {},
  },
  {
    name: "joint-writes-to-either",
    summary: "While two memberships are in effect, a write quorum of one of them is enough.",
    scope: "replacement",
    caughtBy: "M2",
    rule: "membership.noteProposal",
    replacement: proposing((memberships) => ({ memberships, writes: "any" })),
  },
  {
    name: "single-step-change",
    summary: "One segment takes the place of another in a single transition.",
    scope: "replacement",
    caughtBy: "M3",
    rule: "membership.noteProposal",
    replacement: proposing((all) => ({ memberships: all.slice(-1), writes: "every" })),
  },
  {
    name: "sealed-by-one-segment",
    summary: "A change takes effect once one old member has entered its epoch.",
    scope: "replacement",
    caughtBy: "M3",
    rule: "membership.isSealed",
    replacement: ({ context }) => sizeOf(context.entered) > 0,
  },
  {
    name: "change-needs-a-write-quorum",
    summary: "A change takes effect only once a write quorum of the old members has entered it.",
    scope: "az-plus-one-idle",
    caughtBy: "M8",
    liveness: true,
    rule: "membership.isSealed",
    replacement: ({ context }) => sizeOf(context.entered) >= 4,
  },
  {
    name: "switch-before-hydration",
    summary: "A newcomer takes the place of another segment before it has every durable record.",
    scope: "replacement",
    caughtBy: "M3",
    rule: "membership.isMadeUp",
    replacement: () => true,
  },
  {
    name: "repair-without-hydration",
    summary: "A repair ends while its newcomers are still empty.",
    scope: "repair-by-halves",
    caughtBy: "M3",
    rule: "membership.isMadeUp",
    replacementFor: alsoMadeUpIf((old, next) =>
      Object.keys(next).filter((one) => !old[one]).length > 2
    ),
  },
  {
    name: "hydrated-by-an-old-truncation",
    summary:
      "A newcomer needs no record that it takes for annulled, though a recovery kept it since.",
    scope: "replacement-overruled",
    caughtBy: "M3",
    rule: "membership.isCaughtUp",
    replacement: caughtUpIf((report, required) =>
      report.annulled.length > 0
        ? hasRequiredRecords(report, required)
        : isCaughtUp(report, required)
    ),
  },
  {
    name: "hydrated-before-the-truncation",
    summary: "A newcomer counts once it has every record, though an older truncation can drop one.",
    scope: "replacement-truncated-late",
    caughtBy: "D1e",
    rule: "membership.isCaughtUp",
    replacement: caughtUpIf((report, required) =>
      isCaughtUp(report, required) ||
      report.lsns.length > 0 && hasRequiredRecords({ ...report, annulled: [] }, required)
    ),
  },
  {
    name: "no-truncation-for-collected-records",
    summary: "A newcomer needs the latest truncation only while a required record is in a log.",
    scope: "replacement-collected",
    caughtBy: "D1e",
    rule: "membership.isCaughtUp",
    replacement: caughtUpIf((report, required) =>
      required.requiredScl > 0n && required.requiredLsns.length === 0
        ? report.scl >= required.requiredScl
        : isCaughtUp(report, required)
    ),
  },
  {
    name: "hydrated-without-a-baseline",
    summary:
      "A newcomer counts once it has what is left in the logs, whatever was collected before.",
    scope: "hydration",
    caughtBy: "M3",
    rule: "membership.isCaughtUp",
    replacement: caughtUpIf((report, required) =>
      isCaughtUp(report, { ...required, requiredScl: 0n })
    ),
  },
  {
    name: "hydrated-up-to-the-gc-point",
    summary:
      "A newcomer counts once it has what its peers have collected, and not the records above.",
    scope: "hydration-above",
    caughtBy: "M3",
    rule: "membership.isCaughtUp",
    replacement: caughtUpIf((report, required) =>
      isCaughtUp(report, report.scl > 0n ? { ...required, requiredLsns: [] } : required)
    ),
  },
  {
    name: "switch-before-truncation",
    summary: "A newcomer replaces a segment that knows what is annulled, and does not know it.",
    scope: "recovery-replacement",
    caughtBy: "R9",
    rule: "membership.isCaughtUp",
    replacement: caughtUpIf(hasRequiredRecords),
  },
  {
    name: "new-members-fenced-on-read-quorum",
    summary: "A change completes once a read quorum of the new members knows the last recovery.",
    scope: "replacement-of-six",
    caughtBy: "R9",
    rule: "membership.isMadeUp",
    // Half of the members, rounded up, are a read quorum: 3 of 6, 2 of 4, 2 of 3.
    replacementFor: alsoMadeUpIf((_, next, caughtUp) =>
      2 * Object.keys(next).filter((one) => caughtUp[one]).length >= sizeOf(next)
    ),
  },
  {
    name: "az-given-up-without-spreading",
    summary: "Four segments go on alone before each record is on three of them.",
    scope: "az-given-up",
    caughtBy: "M3",
    rule: "membership.isMadeUp",
    replacementFor: alsoMadeUpIf((old, next) => sizeOf(next) < sizeOf(old)),
  },
  {
    name: "az-back-without-hydration",
    summary: "Segments that were away count again before they have what was written meanwhile.",
    scope: "az-given-up",
    caughtBy: "M3",
    rule: "membership.isMadeUp",
    replacementFor: alsoMadeUpIf((old, next) => sizeOf(next) > sizeOf(old)),
  },
  {
    name: "handover-to-dead-members",
    summary: "Members take over, and the others are discarded, though the new ones have died.",
    scope: "az-given-up-too-late",
    caughtBy: "D1c",
    rule: "membership.haveSuccessorsEntered",
    replacement: () => true,
    also: { rule: "membership.isHeldByMembers", replacement: () => true },
  },
  {
    name: "late-discard-obeyed",
    summary: "A segment that is a member again erases itself when an old discard arrives.",
    scope: "az-taken-back-late",
    caughtBy: "M5",
    rule: "segment.isCurrentDiscard",
    replacement: () => true,
  },
  {
    name: "returner-not-awaited",
    summary: "A segment becomes a member again while it would still obey an old discard.",
    scope: "az-taken-back-late",
    caughtBy: "M5",
    rule: "membership.haveReturnersEntered",
    replacement: () => true,
  },
  {
    name: "collected-before-full-segments-have-it",
    summary: "Tails skip a record that only one full segment has.",
    scope: "tails-skip",
    caughtBy: "G6",
    rule: "writer.isOnFullSegments",
    replacement: () => true,
  },
  {
    name: "thrown-away-before-repair",
    summary: "The records of a segment are discarded, whether they are needed for repair or not.",
    scope: "repair",
    caughtBy: "M5",
    rule: "membership.isRepaired",
    replacement: () => true,
  },
  {
    name: "no-way-back",
    summary:
      "A segment under suspicion is discarded at once, so that the change cannot be taken back.",
    scope: "repair",
    caughtBy: "M5",
    rule: "membership.isRepaired",
    replacement: ({ context: { configuration: { memberships } }, event }) =>
      event.type === "discard" && memberships.length > 1 &&
      !memberships.at(-1)![event.segment],
  },
];
