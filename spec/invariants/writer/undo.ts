/**
 * Invariants about which transactions are rolled back, and the order in which changes are undone.
 *
 * @module
 */
import {
  and,
  defineInvariant,
  type EventChecks,
  type Facts,
  type Finding,
  given,
  text,
  Unknown,
  violation,
  when,
} from "../../monitor/mod.ts";

/** Builds checks for each line that undoes a change of a transaction. `what` describes the line. */
function onRollback(check: (facts: Facts, txn: string, what: string) => Finding): EventChecks {
  return {
    "rolled-back": (facts, { txn }) => check(facts, txn, `${txn} is rolled back`),
    write(facts, { lsn, undoes }) {
      if (undoes === undefined) return undefined;
      const { txn } = facts.changes.undoneBy(facts.line.written!.record);
      if (txn === undefined) return undefined;
      return check(facts, txn, text`LSN ${lsn} undoes LSN ${undoes} of ${txn}`);
    },
  };
}

/** Rolling back an acknowledged transaction loses the commit, even though every record survives. */
export const ackedCommitIsNeverRolledBack = defineInvariant({
  id: "acked-commit-is-never-rolled-back",
  code: "D1d",
  statement: "An acknowledged commit is never rolled back, unless a backtrack has undone it.",
  source: "S17 §4.2.2, §4.3; S18 §2.4",
}, onRollback(checkNotAcked));

function checkNotAcked({ transactions, promises }: Facts, txn: string, what: string): Finding {
  return given(transactions.answerTo(txn), (answer) => {
    if (answer?.event.kind !== "commit-acked" || answer.event.async) return true;
    const isUndone = answer.position !== undefined && promises.isTakenBack(answer.position);
    return isUndone || violation("txn")`
      ${what}, although its commit was acknowledged
      given: no backtrack has undone that commit
      so: the client of ${txn} was told that changes are durable which no reader will see`;
  });
}

/** Readers may have seen a committed change, even if the commit was never acknowledged. */
export const committedChangeIsNeverUndone = defineInvariant({
  id: "committed-change-is-never-undone",
  code: "U1a",
  statement: "A transaction whose commit record is in the log is not rolled back.",
  source: "S17 §4.3, S18 §2.4",
}, onRollback(checkNotCommitted));

function checkNotCommitted({ changes, log }: Facts, txn: string, what: string): Finding {
  const commit = changes.commitOf(txn);
  return commit === undefined ? given(log.tip(), () => true) : violation("txn")`
    ${what}, although it committed at ${commit}
    given: ${commit} is in the log of the writer
    so: changes disappear that readers may have seen`;
}

/** Undo restores a page's earlier contents, so the order matters only within one page. */
export const undoGoesBackwards = defineInvariant({
  id: "undo-goes-backwards",
  code: "U1b",
  statement: "In a store that writes compensation records, a rollback undoes every change of " +
    "its transaction, and those to one page in reverse order.",
  source: "S17 §4.3, S18 §2.4",
}, {
  write({ changes, line: { written } }, { lsn, undoes, txn: own }) {
    if (undoes === undefined) return undefined;
    const { txn, page } = changes.undoneBy(written!.record);
    if (txn === undefined) return undefined;
    if (own !== undefined && own !== txn) {
      return violation("undoes")`
        LSN ${lsn} of ${own} undoes LSN ${undoes}, a change of ${txn}
        so: ${txn} may commit without that change`;
    }
    const later = changes.lastRemaining(txn, page);
    if (later === undefined || later.lsn <= undoes) return true;
    if (page === undefined) return new Unknown(`record \`page\` on the changes of ${txn}`);
    return violation("undoes")`
      LSN ${lsn} undoes LSN ${undoes} of ${txn} before ${later}
      given: ${later} is a later change of ${txn} to page ${page}, and is not undone
      so: undoing ${later} afterwards brings back what LSN ${undoes} wrote`;
  },
  "rolled-back": ({ changes }, { txn }) =>
    given(changes.uncompensated(txn), (change) =>
      change === undefined || violation("txn")`
        ${txn} is rolled back, but no record undoes its change at ${change}
        so: readers see that change for ever, although it was never committed`),
});

/**
 * After a crash, the log holds durable changes of uncommitted transactions, which must be undone.
 */
export const uncommittedChangesAreUndone = defineInvariant({
  id: "uncommitted-changes-are-undone",
  code: "U1c",
  statement: "Once nothing is in flight, a writer that is up has rolled back every transaction " +
    "that a recovery or a backtrack left unfinished.",
  source: "S17 §4.3, S18 §2.4",
}, {
  end({ changes, availability, line, log }) {
    if (line.writer.fork === log.origin) return undefined;
    const canWrite = () => and(availability.isWriterUp(), availability.areWriteQuorumsUp());
    return given(
      changes.orphans(),
      ([change]) =>
        change === undefined || when(canWrite(), () => violation()`
          ${change.write.txn} was left unfinished by a recovery or a backtrack, and was never rolled back
          given: ${change} is one of its changes, and the log has no commit record of it
          given: the writer is still up, and nothing is in flight any more
          so: the change stays, although it was never committed`),
    );
  },
});
