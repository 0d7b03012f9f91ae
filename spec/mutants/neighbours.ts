/**
 * Mutants of the neighbouring designs.
 *
 * @module
 */
import { assign, emit } from "xstate";
import { dueIn, entriesOn, pageWrite, show, withinLimit } from "../../model/neighbours/mod.ts";
import type * as model from "../../model/neighbours/mod.ts";
import type { Mutant, MutantOf } from "./mutant.ts";

/** A mutant of any machine, without the fields that {@link mutant} takes as separate arguments. */
type Bug<Any = MutantOf<typeof model, never>> = Any extends unknown
  ? Omit<Any, "name" | "caughtBy" | "scope">
  : never;

function mutant(name: string, caughtBy: string, scope: string, bug: Bug): Mutant {
  return { name, caughtBy, scope, ...bug };
}

export const neighbourMutants: readonly Mutant[] = [
  mutant("no-full-page-writes", "X1", "postgres", {
    summary: "No record holds a whole page, so redo builds on one that a crash has torn.",
    rule: "server.needsImage",
    replacement: () => false,
  }),
  mutant("page-before-its-wal", "X3", "postgres", {
    summary: "A dirty page is written while its change is in the WAL buffer only.",
    rule: "server.isLogged",
    replacement: () => true,
  }),
  mutant("latecomer-acked-with-the-group", "X2", "postgres", {
    summary: "A flush acknowledges every commit that waits, those that came after it began, too.",
    rule: "server.ackGroup",
    replacement: show("commit-acked", ({ context }) => {
      return context.waiting.map(({ txn, lsn }) => ({ txn, scn: lsn }));
    }),
  }),
  mutant("redo-point-after-the-scan", "X1", "postgres", {
    summary: "The redo point is where the log ends when a checkpoint ends, not when it began.",
    rule: "server.sendRedoPoint",
    replacement: emit(({ context }) => ({ type: "checkpoint", lsn: context.flushed })),
  }),
  mutant("vacuum-ignores-snapshots", "J2", "postgres-vacuum", {
    summary: "Vacuum removes every version but the latest, whoever may still read it.",
    rule: "heap.isDead",
    replacement: ({ context }) => context.versions.length > 1,
  }),
  mutant("mirror-not-waited-for", "X2", "mysql-mirrored", {
    summary: "A link of the chain says that a write is done before those behind it have it.",
    rule: "link.isPassedOn",
    replacement: () => true,
  }),
  mutant("binlog-not-synced", "X2", "mysql-binlog", {
    summary: "A commit is acknowledged when its redo log is on disk, and its binlog is not.",
    rule: "primary.sendBinlog",
    replacement: emit(() => ({ type: "write", write: { what: "binlog", lsn: 0n } })),
  }),
  mutant("no-double-write", "X3", "mysql-mirrored", {
    summary: "A page is written in place at once.",
    rule: "primary.sendDoubleWrite",
    replacement: emit(({ context }) => pageWrite("page", context)),
  }),

  mutant("binlog-executed-out-of-order", "F1", "mysql-binlog", {
    summary: "A replica executes the newest commit of its relay log first.",
    rule: "applier.executeNext",
    replacement: show("txn-replay", ({ context }) => ({ txn: context.relayed.at(-1)!.txn })),
  }),
  mutant("change-sent-before-its-commit", "F1", "logical", {
    summary: "A publisher sends a change as soon as it has decoded it.",
    rule: "publisher.isAtChange",
    replacement: () => false,
  }),
  mutant("transaction-applied-again", "F1", "logical", {
    summary: "A subscriber applies what its slot sends again after the connection broke.",
    rule: "subscriber.isUnapplied",
    replacement: () => true,
  }),
  mutant("slot-restarts-at-what-is-confirmed", "F1", "logical", {
    summary:
      "Decoding begins again at the last confirmed commit, behind the start of an open transaction.",
    rule: "publisher.advanceSlot",
    replacement: assign(({ event }) => ({ restart: event.lsn })),
  }),
  mutant("wal-of-a-slot-recycled", "F1", "logical", {
    summary: "WAL is recycled once it is decoded, whatever the slot still needs.",
    rule: "publisher.recycleWal",
    replacement: assign(({ context }) => ({ recycled: context.decoded })),
  }),
  mutant("switchover-before-catching-up", "W1", "global", {
    summary: "A switchover does not wait for the secondaries.",
    rule: "region.isAllReplayed",
    replacement: () => true,
  }),
  mutant("region-ahead-is-kept", "F1", "global", {
    summary: "After a failover, a secondary that was ahead of the new primary just goes on.",
    rule: "region.hasDiverged",
    replacement: () => false,
  }),
  mutant("one-slow-region-stops-commits", "W3", "global-lag", {
    summary: "The limit on lag holds commits back as soon as one secondary has reached it.",
    rule: "region.isWithinLimit",
    replacement: ({ context }) => withinLimit(context).every(Boolean),
  }),
  mutant("lag-limit-ignored", "W3", "global-lag", {
    summary: "Commits go on however far all secondaries lag.",
    rule: "region.isWithinLimit",
    replacement: () => true,
  }),
  mutant("own-write-not-waited-for", "W2", "global-forwarding", {
    summary: "A session forgets its forwarded write, and its next query does not wait for it.",
    rule: "session.noteOwn",
    replacement: () => {},
  }),

  mutant("tied-reader-below-the-writer", "A1", "serverless", {
    summary: "A reader of tier 1 shrinks by its own load, whatever the size of the writer.",
    rule: "scaler.isAboveWriter",
    replacement: () => true,
  }),
  mutant("pause-without-a-range-from-zero", "A1", "serverless-awake", {
    summary: "Idle instances pause though the range of the cluster does not begin at 0.",
    rule: "scaler.mayPause",
    replacement: () => true,
  }),
  mutant("writer-pauses-beside-a-busy-reader", "A2", "serverless", {
    summary: "The writer pauses although a reader of tier 2 has a connection.",
    rule: "scaler.isUnused",
    replacement: ({ context }) => Object.keys(context.connected).every((one) => one === "r2"),
  }),
  mutant("key-changed-in-place", "H1", "keys", {
    summary: "A modification gives a cluster another key, or none.",
    rule: "resource.isSameKey",
    replacement: ({ event }) => event.keyRegion !== "eu",
  }),
  mutant("copy-keeps-the-key-of-its-source", "H1", "keys", {
    summary: "A snapshot is copied to another Region with the key that it had.",
    rule: "resource.isLocalKey",
    replacement: ({ event }) => event.key !== "k2",
  }),
  mutant("copy-adds-a-key", "H1", "keys", {
    summary: "A cluster without a key gets a snapshot that has one.",
    rule: "resource.addsKeyOnlyByRestore",
    replacement: () => true,
  }),
  mutant("made-under-a-disabled-key", "H2", "keys", {
    summary: "A resource is made or copied whatever the state of its keys.",
    rule: "resource.areKeysEnabled",
    replacement: () => true,
  }),
  mutant("disabled-key-unwraps", "H2", "keys", {
    summary: "A key that is disabled still gives out the key of the data.",
    rule: "key.refuse",
    replacement: emit({ type: "unwrapped" }),
  }),

  mutant("last-committer-wins", "J1", "dsql", {
    summary: "The adjudicator lets every transaction commit.",
    rule: "adjudicator.isFirstCommitter",
    replacement: () => true,
  }),
  mutant("storage-answers-behind-the-snapshot", "J2", "dsql", {
    summary: "DSQL storage answers a read before it has the journal up to the time of the read.",
    rule: "storage.isCaughtUp",
    replacement: () => true,
  }),
  mutant("journal-durable-on-one-copy", "X2", "dsql-journal", {
    summary: "An entry of the journal counts as durable once any copy has it.",
    rule: "journal.sendDurable",
    replacement: emit(({ context }) => ({ type: "durable", entries: entriesOn(1, context) })),
  }),
  mutant("lock-granted-twice", "J1", "writers-locks", {
    summary: "The lock manager gives a lock to the next in line while another holds it.",
    rule: "manager.isFree",
    replacement: () => true,
  }),
  mutant("commit-on-the-first-vote", "J3", "writers-two-phase", {
    summary: "A coordinator commits once one shard has voted.",
    rule: "coordinator.hasAllVotes",
    replacement: ({ context }) => Object.keys(context.votes).length > 0,
  }),
  mutant("prepared-shard-aborts-alone", "J3", "writers-two-phase", {
    summary: "A shard that has voted gives up when the decision takes long.",
    rule: "shard.mayAbortAlone",
    replacement: () => true,
  }),
  mutant("own-transactions-first", "F1", "writers-order", {
    summary:
      "A writer executes its own transactions before those of others that it gets with them.",
    rule: "executor.executeInOrder",
    replacement: show("txn-replay", (args) => {
      const rank = ({ txn }: { txn: string }) => args.context.own.includes(txn) ? 0 : 1;
      return dueIn(args).sort((one, other) => rank(one) - rank(other));
    }),
  }),
];
