/**
 * Mutants of membership changes: bugs in when one segment may replace another.
 *
 * @module
 */
import { assign } from "xstate";
import { areHydrated, FIRST_EPOCH, hasRecord, newcomersIn } from "../../model/basics.ts";
import type { StorageMutant } from "./mutant.ts";

export const membershipMutants: readonly StorageMutant[] = [
  {
    name: "change-from-a-stale-view",
    number: 66,
    summary: "A monitor that has seen older members overwrites a change that it has not seen.",
    scope: "second-fault",
    caughtBy: "M1",
    rule: "membership.isCurrentEpoch",
    replacement: () => true,
  },
  {
    name: "membership-epoch-not-raised",
    number: 65,
    summary: "The members change, and their epoch stays.",
    scope: "replacement",
    caughtBy: "M1",
    rule: "membership.raiseEpoch",
    replacement: () => {},
  },
  {
    name: "joint-writes-to-either",
    number: 62,
    summary: "While two memberships are in effect, a write quorum of one of them is enough.",
    scope: "replacement",
    caughtBy: "M2",
    rule: "membership.writeToEvery",
    replacement: assign(({ context: { configuration } }) => ({
      configuration: { ...configuration, writes: "any" as const },
    })),
  },
  {
    name: "single-step-change",
    number: 61,
    summary: "One segment takes the place of another in a single transition.",
    scope: "replacement",
    caughtBy: "M3",
    rule: "membership.adopt",
    replacement: assign(({ context: { configuration, proposal } }) => ({
      configuration: { ...configuration, memberships: proposal!.to.slice(-1) },
      proposal: null,
      entered: {},
      recordsAtEntry: [],
    })),
  },
  {
    name: "switch-before-hydration",
    number: 64,
    summary: "A newcomer takes the place of another segment before it has every durable record.",
    scope: "replacement",
    caughtBy: "M3",
    rule: "membership.isHydrated",
    replacement: () => true,
  },
  {
    name: "repair-without-hydration",
    summary: "A repair ends while its newcomers are still empty.",
    scope: "repair-by-halves",
    caughtBy: "M3",
    rule: "membership.isHydrated",
    replacement: ({ context, event }) =>
      context.configuration.isUnderRepair ??
        (event.type === "complete" && areHydrated(event.to, context)),
  },
  {
    name: "hydrated-by-an-old-truncation",
    summary:
      "A newcomer needs no record that it takes for annulled, though a recovery kept it since.",
    scope: "replacement-overruled",
    caughtBy: "M3",
    rule: "membership.isHydrated",
    replacement: ({ context, event }) =>
      event.type === "complete" &&
      areHydrated(event.to, {
        ...context,
        lastKnownRecovery: { ...context.lastKnownRecovery, truncationEpoch: FIRST_EPOCH },
      }),
  },
  {
    name: "hydrated-before-the-truncation",
    summary: "A newcomer counts once it has every record, though an older truncation can drop one.",
    scope: "replacement-truncated-late",
    caughtBy: "D1e",
    rule: "membership.isHydrated",
    replacement({ context, event }) {
      const { truncationEpoch } = context.lastKnownRecovery;
      const reports = Object.entries(context.reports).map(([segment, report]) => [
        segment,
        report.truncationEpoch < truncationEpoch
          ? { ...report, truncationEpoch, annulled: [] }
          : report,
      ]);
      return event.type === "complete" &&
        areHydrated(event.to, { ...context, reports: Object.fromEntries(reports) });
    },
  },
  {
    name: "hydrated-without-a-baseline",
    summary:
      "A newcomer counts once it has what is left in the logs, whatever was collected before.",
    scope: "hydration",
    caughtBy: "M3",
    rule: "membership.isHydrated",
    replacement: ({ context: { past, requiredLsns, reports }, event }) =>
      event.type === "complete" &&
      newcomersIn(event.to, past).every((copy) =>
        requiredLsns.every((lsn) =>
          reports[copy] !== undefined && hasRecord(reports[copy], lsn, FIRST_EPOCH)
        )
      ),
  },
  {
    name: "hydrated-up-to-the-gc-point",
    summary:
      "A newcomer counts once it has what its peers have collected, and not the records above.",
    scope: "hydration-above",
    caughtBy: "M3",
    rule: "membership.isHydrated",
    replacement: ({ context: { past, requiredScl, reports }, event }) =>
      event.type === "complete" &&
      newcomersIn(event.to, past).every((copy) => {
        const { scl = 0n } = reports[copy] ?? {};
        return scl > 0n && scl >= requiredScl;
      }),
  },
  {
    name: "switch-before-truncation",
    summary: "A newcomer replaces a segment that knows what is annulled, and does not know it.",
    scope: "recovery-replacement",
    caughtBy: "R9",
    rule: "membership.isFenced",
    replacement: () => true,
  },
  {
    name: "new-members-fenced-on-read-quorum",
    summary: "A change completes once a read quorum of the new members knows the last recovery.",
    scope: "replacement-of-six",
    caughtBy: "R9",
    rule: "membership.isFenced",
    replacement: ({ context: { lastKnownRecovery: last, reports }, event }) =>
      event.type === "complete" && event.to.every((membership) => {
        const members = Object.keys(membership);
        const aware = members.filter((segment) => {
          const { epoch = FIRST_EPOCH, truncationEpoch = FIRST_EPOCH } = reports[segment] ?? {};
          return epoch >= last.epoch && truncationEpoch >= last.truncationEpoch;
        });
        // Half of the members, rounded up, are a read quorum: 3 of 6, 2 of 4, 2 of 3.
        return 2 * aware.length >= members.length;
      }),
  },
  {
    name: "az-given-up-without-spreading",
    number: 68,
    summary: "Four segments go on alone before each record is on three of them.",
    scope: "az-given-up",
    caughtBy: "M3",
    rule: "membership.isSpread",
    replacement: () => true,
  },
  {
    name: "az-back-without-hydration",
    number: 69,
    summary: "Segments that were away count again before they have what was written meanwhile.",
    scope: "az-given-up",
    caughtBy: "M3",
    rule: "membership.isReturned",
    replacement: () => true,
  },
  {
    name: "thrown-away-before-repair",
    number: 56,
    summary: "The records of a segment are discarded, whether they are needed for repair or not.",
    scope: "repair",
    caughtBy: "M5",
    rule: "membership.isRepaired",
    replacement: () => true,
  },
  {
    name: "no-way-back",
    number: 67,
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
