/**
 * Mutants of a recovery: bugs in the quorum that it waits for, the point that it recovers to, and
 * the range that it annuls.
 *
 * @module
 */
import { assign } from "xstate";
import {
  type Annulment,
  annulmentsAfter,
  type Bounds,
  changesToUndo,
  FIRST_EPOCH,
  type Group,
  hasSentTruncation,
  inFlightTransactions,
  knownGroup,
  type Lsn,
  meets,
  NO_LSN,
  recoveredBefore,
  recoveredPgcls,
  recoverFrom,
  type RecoveryAnswer,
  type RecoveryContext,
  rewound,
  sortedByLsn,
  unionOfRecords,
  vclOf,
  vdlOf,
  withEntry,
} from "../../model/basics.ts";
import { configOf, type Replacement, type StorageMutant } from "./mutant.ts";
import { servesOutdatedRecovery } from "./segment.ts";

/** The answers of all segments, with some fields changed. */
const answersWith = (answers: RecoveryContext["answers"], change: Partial<RecoveryAnswer>) =>
  Object.fromEntries(
    Object.entries(answers).map(([segment, answer]) => [segment, { ...answer, ...change }]),
  );

/** What a correct recovery finds, given these answers. */
const recoveredFrom = (context: RecoveryContext, answers: RecoveryContext["answers"]) =>
  hasSentTruncation(context) ? recoveredBefore(context) : recoverFrom(answers);

/** The distinct annulled ranges in all answers, sorted by their ends. */
function unitedRanges(answers: readonly RecoveryAnswer[]): Annulment[] {
  const ranges = answers.flatMap(({ annulled }) => annulled);
  return [...new Map(ranges.map((range) => [`${range.from} ${range.to}`, range])).values()]
    .sort((a, b) => Number(a.to - b.to || a.from - b.from));
}

/** The transactions that a correct recovery undoes. */
const unfinished = ({ recovered: { inBlocks, records } }: RecoveryContext) =>
  inFlightTransactions(sortedByLsn([...inBlocks, ...records]));

/** The groups of the volume, with the members that a recovery has learned. */
function knownGroups(bounds: Bounds, { members }: RecoveryContext): Group[] {
  const config = configOf(bounds);
  return Object.keys(config.groups).map((pg) => knownGroup(config, members, pg));
}

const isReadQuorum = (segments: object, groups: readonly Group[]) =>
  groups.every(({ read, members }) => meets(read, Object.keys(segments), members));

const NEXT_EPOCH = FIRST_EPOCH + 1;

/** The highest SCL that each group reported. */
function highestSclByGroup(answers: readonly RecoveryAnswer[]): Record<string, Lsn> {
  return answers.reduce<Record<string, Lsn>>((scls, { pg, scl }) => {
    const known = scls[pg] ?? NO_LSN;
    return { ...scls, [pg]: scl > known ? scl : known };
  }, {});
}

/** The paper's read rule during a change: a read quorum of the old or of the new members. */
function readsAnyMembership(bounds: Bounds): Replacement<StorageMutant, "recovery.hasReadQuorum"> {
  const config = configOf(bounds);
  return ({ context }) =>
    Object.keys(config.groups).every((pg) => {
      const { read, members } = knownGroup(config, context.members, pg);
      return meets(read, Object.keys(context.answers), members);
    });
}

export const recoveryMutants: readonly StorageMutant[] = [
  {
    name: "epoch-taken-twice",
    summary: "Every recovery takes the same epoch.",
    scope: "recovery-twice",
    caughtBy: "R4",
    rule: "recovery.enterEpoch",
    replacement: assign(() => ({ epoch: NEXT_EPOCH, lastEpochAsked: NEXT_EPOCH })),
    // A correct writer takes a second `open` of its epoch for a repetition.
    also: { rule: "newWriter.isRecovered", replacement: () => true },
  },
  {
    name: "recovery-not-told-of-members",
    summary: "A recovery asks the members of an older membership epoch, and they answer.",
    scope: "recovery-replacement",
    caughtBy: "R4",
    rule: "recovery.learnMembers",
    replacement: () => {},
    also: servesOutdatedRecovery,
  },
  {
    name: "newcomer-read-before-hydration",
    summary: "A recovery counts a newcomer that lacks records which were durable before it came.",
    scope: "recovery-joint",
    caughtBy: "M3",
    rule: "recovery.hasReadQuorum",
    replacementFor: readsAnyMembership,
  },
  {
    name: "four-read-before-spreading",
    summary: "While an AZ is being given up, a recovery reads two of the four other segments.",
    scope: "az-given-up-recovery",
    caughtBy: "M3",
    rule: "recovery.hasReadQuorum",
    replacementFor: readsAnyMembership,
  },
  {
    name: "newcomer-read-before-truncation",
    summary: "A recovery counts a newcomer that does not know what an earlier one annulled.",
    scope: "recovery-joint-twice",
    caughtBy: "R5",
    rule: "recovery.hasReadQuorum",
    replacementFor: readsAnyMembership,
  },
  {
    name: "recovery-from-one-copy",
    summary: "A recovery starts from the answer of one segment, without a read quorum.",
    scope: "recovery",
    caughtBy: "R7a",
    rule: "recovery.hasReadQuorum",
    replacement: ({ context }) => Object.keys(context.answers).length > 0,
  },
  {
    name: "one-group-recovered",
    summary: "A recovery waits for a read quorum of one group only, and takes the other for idle.",
    scope: "recovery-across-groups",
    caughtBy: "D1c",
    rule: "recovery.hasReadQuorum",
    replacementFor: (bounds) => ({ context }) =>
      isReadQuorum(context.answers, knownGroups(bounds, context).slice(0, 1)),
  },
  {
    name: "all-copies-asked",
    summary: "A recovery waits until every segment of the volume has answered.",
    scope: "recovery-outage",
    caughtBy: "R8",
    liveness: true,
    rule: "recovery.hasReadQuorum",
    replacementFor: (bounds) => ({ context }) =>
      knownGroups(bounds, context).every(({ members }) =>
        members.every(({ segment }) => segment in context.answers)
      ),
  },
  {
    name: "recovery-by-highest-scl",
    summary: "A recovery takes the highest SCL of a read quorum, though records count one by one.",
    scope: "recovery-gaps",
    caughtBy: "D1a",
    rule: "recovery.computePoints",
    replacement: assign(({ context: { answers } }) => ({
      recovered: recoverFrom(answers, highestSclByGroup(Object.values(answers))),
    })),
  },
  {
    name: "truncation-at-vcl",
    summary: "A recovery annuls what is above VCL, and half an MTR stays.",
    scope: "recovery-mtr",
    caughtBy: "R2",
    rule: "recovery.computePoints",
    replacement: assign(({ context: { answers } }) => {
      const { vcl, ...rest } = recoverFrom(answers);
      const records = unionOfRecords(Object.values(answers)).filter(({ lsn }) => lsn <= vcl);
      return { recovered: { ...rest, vcl, vdl: vcl, records } };
    }),
  },
  {
    name: "truncation-one-cpl-too-low",
    summary: "A recovery annuls the last mini-transaction that is complete.",
    scope: "recovery",
    caughtBy: "D1a",
    rule: "recovery.computePoints",
    replacement: assign(({ context: { answers } }) => {
      const { vdl, records, ...rest } = recoverFrom(answers);
      const kept = records.filter(({ lsn }) => lsn < vdl);
      const last = kept.findLast(({ cpl }) => cpl)?.lsn ?? NO_LSN;
      return { recovered: { ...rest, vdl: last, records: kept.filter(({ lsn }) => lsn <= last) } };
    }),
  },
  {
    name: "earlier-truncation-forgotten",
    summary: "A recovery does not ask what earlier ones annulled.",
    scope: "recovery-twice",
    caughtBy: "R1",
    rule: "recovery.computePoints",
    replacement: assign(({ context: { answers } }) => ({
      recovered: recoverFrom(answersWith(answers, { annulled: [] })),
    })),
  },
  {
    name: "last-annulled-range-only",
    summary: "A recovery heeds only the last annulled range, and takes older ones for gaps.",
    scope: "recovery-four-times",
    caughtBy: "D1a",
    rule: "recovery.noteAnswer",
    replacement: assign(({ context: { answers }, event }) => {
      if (event.type !== "answer") return {};
      const answer = { ...event.answer, annulled: event.answer.annulled.slice(-1) };
      return { answers: withEntry(answers, event.from, answer) };
    }),
  },
  {
    name: "only-last-range-kept",
    summary: "A recovery passes on only the last of the ranges that earlier recoveries annulled.",
    scope: "recovery-four-times",
    caughtBy: "D1a",
    rule: "recovery.computePoints",
    replacement: assign(({ context }) => {
      const found = recoveredFrom(context, context.answers);
      return { recovered: { ...found, annulled: found.annulled.slice(-1) } };
    }),
  },
  {
    name: "ranges-of-all-answers-united",
    summary: "A recovery heeds the ranges of every answer, even those of a recovery that crashed.",
    scope: "recovery-overruled",
    caughtBy: "D1a",
    rule: "recovery.computePoints",
    replacement: assign(({ context }) => {
      const annulled = unitedRanges(Object.values(context.answers));
      return { recovered: recoveredFrom(context, answersWith(context.answers, { annulled })) };
    }),
  },
  {
    name: "gap-between-groups-overlooked",
    summary:
      "A recovery follows the back-links of each group, and overlooks a record that no copy has.",
    scope: "recovery-across-groups",
    caughtBy: "D2",
    rule: "recovery.computePoints",
    replacement: assign(({ context: { answers } }) => {
      const found = recoverFrom(answers);
      const records = unionOfRecords(Object.values(answers));
      const pgcls = recoveredPgcls(Object.values(answers));
      const vcl = vclOf(records, (pg) => pgcls[pg]!, found.vcl);
      const vdl = vdlOf(records, vcl, found.vdl);
      const beyond = records.filter(({ lsn }) => lsn > found.vdl && lsn <= vdl);
      return { recovered: { ...found, vcl, vdl, records: [...found.records, ...beyond] } };
    }),
  },
  {
    name: "recovery-from-nothing",
    summary: "A recovery goes by the records in the logs of segments, and ignores GC points.",
    scope: "recovery-background",
    caughtBy: "D1a",
    rule: "recovery.computePoints",
    replacement: assign(({ context: { answers } }) => ({
      recovered: recoverFrom(answersWith(answers, { collected: NO_LSN })),
    })),
  },
  {
    name: "backtrack-cuts-nothing",
    summary: "A backtrack recovers the whole log, as an ordinary recovery does.",
    scope: "backtrack-recovery",
    caughtBy: "B1",
    rule: "recovery.cutAtTarget",
    replacement: () => {},
  },
  {
    name: "backtrack-repeated",
    summary: "Every recovery after a backtrack goes back to its target again.",
    scope: "backtrack-recovery",
    caughtBy: "D1a",
    rule: "recovery.cutAtTarget",
    replacement: assign(({ context }) => ({ recovered: rewound({ ...context, answers: {} }) })),
  },
  {
    name: "annulled-up-to-what-was-seen",
    summary: "A recovery annuls no more than the LSNs that it saw.",
    scope: "recovery",
    caughtBy: "R5",
    rule: "recovery.decideTruncation",
    replacementFor: ({ lal }) =>
      assign(({ context: { sentTruncations, epoch, recovered } }) => {
        const ranges = annulmentsAfter(recovered, lal);
        const last = { from: recovered.vdl, to: recovered.vcl };
        return {
          sentTruncations: [...sentTruncations, { epoch, ranges: [...ranges.slice(0, -1), last] }],
        };
      }),
  },
  {
    name: "truncation-in-memory-only",
    summary: "A volume is opened before any segment knows what is annulled.",
    scope: "recovery",
    caughtBy: "R9",
    rule: "recovery.isTruncated",
    replacement: () => true,
  },
  {
    name: "no-write-back",
    summary: "A volume is opened with records that one segment alone has.",
    scope: "recovery",
    caughtBy: "D2",
    rule: "recovery.isWrittenBack",
    replacement: () => true,
  },
  {
    name: "write-back-to-a-read-quorum",
    summary: "A volume is opened once each recovered record is on a read quorum.",
    scope: "recovery-quorums",
    caughtBy: "D2",
    rule: "recovery.isWrittenBack",
    replacementFor(bounds) {
      const config = configOf(bounds);
      return ({ context: { recovered, recordsBySegment: held, members: known } }) =>
        recovered.records.every(({ lsn, pg }) => {
          const { read, members } = knownGroup(config, known, pg);
          return meets(read, Object.keys(held).filter((id) => held[id]!.includes(lsn)), members);
        });
    },
  },
  {
    name: "truncation-on-a-read-quorum",
    summary: "A volume is opened once a read quorum knows what is annulled.",
    scope: "recovery-quorums",
    caughtBy: "R9",
    rule: "recovery.isTruncated",
    replacementFor: (bounds) => ({ context }) =>
      isReadQuorum(context.truncatedSegments, knownGroups(bounds, context)),
  },
  {
    name: "undo-in-log-order",
    summary: "The changes of a transaction are undone from the first to the last.",
    scope: "undo-two-changes",
    caughtBy: "U1b",
    rule: "recovery.listInFlight",
    replacement: assign(({ context }) => ({
      inFlight: unfinished(context).map(({ txn, changes }) => ({
        txn,
        changes: changes.toReversed(),
      })),
    })),
  },
  {
    name: "one-transaction-undone",
    summary: "A recovery undoes only the first of the unfinished transactions.",
    scope: "undo-two-transactions",
    caughtBy: "U1c",
    rule: "recovery.listInFlight",
    replacement: assign(({ context }) => ({ inFlight: unfinished(context).slice(0, 1) })),
  },
  {
    name: "undo-not-resumed",
    summary: "A recovery leaves undo to the one before it, which may have crashed first.",
    scope: "undo-twice",
    caughtBy: "U1c",
    rule: "recovery.listInFlight",
    replacement: assign(({ context }) => ({
      inFlight: context.recovered.annulled.length > 0 ? [] : unfinished(context),
    })),
  },
  {
    name: "committed-change-undone",
    summary: "A recovery undoes every change that it finds, committed or not.",
    scope: "undo",
    caughtBy: "D1d",
    rule: "recovery.listInFlight",
    replacement: assign(({ context: { recovered } }) => ({
      inFlight: changesToUndo(recovered.records),
    })),
  },
  {
    name: "collected-change-forgotten",
    summary:
      "A recovery looks for changes to undo in the log only, and misses those that were collected.",
    scope: "undo-collected",
    caughtBy: "U1c",
    rule: "recovery.listInFlight",
    replacement: assign(({ context: { recovered } }) => ({
      inFlight: inFlightTransactions(recovered.records),
    })),
  },
];
