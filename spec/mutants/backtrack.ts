/**
 * Mutants of a backtrack: bugs in the truncation point, the annulled range, and retention.
 *
 * @module
 */
import { assign } from "xstate";
import {
  annulmentsAfter,
  fullMembers,
  type Lsn,
  maxLsn,
  type MessageOf,
  nextMtr,
  NO_LSN,
  pgmrplOf,
  type RedoRecord,
  rewound,
  withLsns,
} from "../../model/basics.ts";
import { emit, newWriterConfig } from "../../model/mod.ts";
import { configOf, type Replacement, type StorageMutant } from "./mutant.ts";

/** Builds a rule that truncates the log at a point other than the target. */
const cutAt = (
  pointFor: (records: readonly RedoRecord[], target: Lsn) => Lsn,
): Replacement<StorageMutant, "recovery.cutAtTarget"> =>
  assign(({ context }) => {
    const { rewind } = context.order;
    if (rewind === undefined) return {};
    const target = pointFor(context.recovered.records, rewind.target);
    return { recovered: rewound({ ...context, order: { rewind: { ...rewind, target } } }) };
  });

const commitsIn = (records: readonly RedoRecord[]): Lsn[] =>
  records.filter(({ commits }) => commits).map(({ lsn }) => lsn);

export const backtrackMutants: readonly StorageMutant[] = [
  {
    name: "backtrack-window-is-collected",
    summary: "The writer leaves the backtrack window out of PGMRPL, so segments collect it.",
    scope: "backtrack-collected",
    caughtBy: "G1",
    rule: "writer.sendPgmrpl",
    replacementFor: (bounds) =>
      emit(({ context, event }) => {
        const { pg, readPoint } = event as MessageOf<"tellPgmrpl">;
        const { keepFrom: _, ...start } = context.start;
        const pgmrpl = pgmrplOf({ ...context, start }, pg, readPoint);
        const address = fullMembers(context, configOf(bounds), pg);
        return { type: "collect", pgmrpl, epoch: start.epoch, address };
      }),
  },
  {
    name: "backtrack-loses-its-target",
    summary: "A backtrack leads to the last commit before the one that is asked for.",
    scope: "backtrack-far",
    caughtBy: "B1",
    rule: "recovery.cutAtTarget",
    replacement: cutAt((records, target) =>
      maxLsn(NO_LSN, ...commitsIn(records).filter((lsn) => lsn < target))
    ),
  },
  {
    name: "backtrack-keeps-one-commit-too-many",
    summary: "A backtrack leads to the first commit after the one that is asked for.",
    scope: "backtrack-recovery",
    caughtBy: "B1",
    rule: "recovery.cutAtTarget",
    replacement: cutAt((records, target) =>
      commitsIn(records).find((lsn) => lsn > target) ?? target
    ),
  },
  {
    name: "backtrack-into-an-mtr",
    summary: "A backtrack keeps the first record above its target, amid a mini-transaction.",
    scope: "backtrack-collected",
    caughtBy: "K2a",
    rule: "recovery.cutAtTarget",
    replacement: cutAt((records, target) => records.find(({ lsn }) => lsn > target)?.lsn ?? target),
  },
  {
    name: "backtrack-beyond-the-window",
    summary: "A backtrack begins although its target has left the window.",
    scope: "backtrack-window",
    caughtBy: "B2a",
    rule: "volume.isInWindow",
    replacement: () => true,
  },
  {
    name: "window-grows-back",
    summary: "A late request of the writer moves the start of the backtrack window back.",
    scope: "backtrack-window",
    caughtBy: "B2b",
    rule: "volume.isLater",
    replacement: () => true,
  },
  {
    name: "session-outlives-the-backtrack",
    summary: "A client keeps its session across a backtrack, and commits its open transaction.",
    scope: "backtrack-forward",
    caughtBy: "B3",
    rule: "newWriter.cutBatch",
    replacementFor: (bounds) =>
      assign(({ context, context: { log, start } }) => {
        const [open] = start.inFlight;
        const isRewound = start.annulled.at(-1)?.hidden && log.length === start.records.length;
        if (!open || !isRewound) return { batch: nextMtr(context, newWriterConfig(bounds)) };
        return { batch: withLsns(context, [{ pg: log.at(-1)!.pg, commits: open.txn }]) };
      }),
  },
  {
    name: "undone-records-erased",
    summary: "Segments erase what a backtrack undoes, so a forward backtrack cannot bring it back.",
    scope: "backtrack-forward",
    caughtBy: "D1c",
    rule: "segment.hideUndone",
    replacement: () => {},
  },
  {
    name: "forward-to-any-branch",
    summary:
      "A volume keeps the marks of every branch that it has left, so two branches can merge.",
    scope: "backtrack-branches",
    caughtBy: "R5",
    rule: "volume.switchBranch",
    replacement: assign(({ context: { marks, undoneMarks, requested } }) => {
      const all = [...marks, ...undoneMarks].sort((a, b) => Number(a - b));
      return {
        marks: all.filter((mark) => mark <= requested!),
        undoneMarks: all.filter((mark) => mark > requested!),
      };
    }),
  },
  {
    name: "last-commits-not-marked",
    summary:
      "A backtrack sets no mark of its own, so going forward ends at the operator's last mark.",
    scope: "backtrack-recovery",
    caughtBy: "B5",
    rule: "volume.noteLastMark",
    replacement: () => {},
  },
  {
    name: "undone-lsns-given-again",
    summary: "A backtrack annuls LAL beyond its target, and not beyond the VDL that it undoes.",
    scope: "backtrack-far",
    caughtBy: "L1",
    rule: "recovery.decideTruncation",
    replacementFor: ({ lal }) =>
      assign(({ context: { sentTruncations, epoch, recovered } }) => {
        const ranges = annulmentsAfter({ ...recovered, rewoundFrom: recovered.vdl }, lal);
        return { sentTruncations: [...sentTruncations, { epoch, ranges }] };
      }),
  },
];
