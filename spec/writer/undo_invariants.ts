/**
 * What is undone if a transaction never commits, and in which order: U1.
 *
 * @module
 */
import { type Lsn, NO_LSN, type TxnId } from "../../model/basics.ts";
import { SIX_COPIES } from "../example_traces.ts";
import { hasOldCommit } from "../forgetting.ts";
import { defineInvariant, type Finding, type Violation, violation } from "../invariant.ts";
import { lsnText } from "../lsn_text.ts";
import { areWriteQuorumsInReach, isWriterGone, type View } from "../view.ts";
import { Transaction, type Undo } from "./transactions.ts";

/** After a crash the log holds durable changes of transactions that nobody committed. */
export const uncommittedChangesAreUndone = defineInvariant({
  id: "uncommitted-changes-are-undone",
  code: "U1",
  statement:
    "Only transactions that did not commit are rolled back, completely and in reverse order on " +
    "each page; once nothing is in flight, every transaction that a recovery or a backtrack " +
    "found unfinished has been rolled back.",
  source: "S17 §4.3, S18 §2.4",
  needs: [["write"]],
  whyUnjudged: (view) =>
    view.isVisible("rolled-back")
      ? undefined
      : "the trace shows neither rolled-back nor a write with `undoes`",
  example: `
    declares kinds=write,recovery,open,rolled-back
    ${SIX_COPIES}
    write lsn=1 pg=p0 prev=0 txn=t1 cpl
    recovery vepoch=2 responders=a1,b1,c1 vcl=1 vdl=1 from=1 to=11
    open instance=w2 role=writer vepoch=2
    ✓ write lsn=12 pg=p0 prev=1 txn=t1 undoes=1 cpl
    ✓ rolled-back txn=t1 lsn=12
    end
  `,
}, {
  write(view, event) {
    if (event.undoes === undefined) return 0;
    view.followUndo();
    const { transactions } = view;
    const { lsn, undoes } = event;
    // The changes of a transaction that is under way are known, however old their records are.
    const owner = undoes <= view.log.floor ? transactions.ownerOf(undoes, event.txn) : undefined;
    const record = owner === undefined ? view.log.record(undoes) : undefined;
    const txn = owner ?? record?.txn ?? event.txn;
    if (record?.commits !== undefined) {
      return undoneAfterCommit(txn!, `LSN ${lsn} undoes LSN ${undoes} of ${txn}`, undoes);
    }
    if (txn === undefined) return 0;
    const known = transactionOfWriter(view, txn);
    if (known?.commit !== undefined || hasOldCommit(view, txn)) {
      return undoneAfterCommit(txn, `LSN ${lsn} undoes LSN ${undoes} of ${txn}`, known?.commit);
    }
    if (undoes <= view.log.start) return checkEarlyUndo(view, known, { ...event, txn, undoes });
    if (known === undefined) return 0;
    if (event.txn !== undefined && event.txn !== txn) {
      return violation("undoes")`
        LSN ${lsn} of ${event.txn} undoes LSN ${undoes}, a change of ${txn}
        given: LSN ${undoes} is a change of ${txn}
        so: a rollback takes back the changes of its own transaction only
        so: ${txn} may commit without that change`;
    }
    // A new writer may begin a rollback again.
    const undone = known.change(undoes)?.undone;
    if (undone !== undefined && isOfThisWriter(view, undone)) {
      return violation("undoes")`
        LSN ${lsn} undoes LSN ${undoes} of ${txn} a second time
        given: LSN ${undone} has undone LSN ${undoes}, and no recovery came since
        so: to undo a change brings back what was there before it
        so: what was written or undone since LSN ${undone} is overwritten`;
    }
    return checkUndoGoesBackwards(transactions, known, { lsn, txn, undoes });
  },
  "rolled-back"(view, { txn }) {
    const { transactions, commits, log } = view;
    const known = transactions.get(txn);
    // A transaction of one record has no change but its commit record.
    const scn = commits.isAcked(txn) ? commits.recent.scnOf(txn) : commits.scnOf(txn);
    const record = log.record(scn ?? NO_LSN);
    const commit = record?.commits === txn ? record.lsn : known?.commit;
    if (commit !== undefined || hasOldCommit(view, txn)) {
      return undoneAfterCommit(txn, `${txn} is rolled back`, commit);
    }
    if (known === undefined) return 0;
    const left = known.firstLeft(transactions.tellsPages);
    if (left === undefined || !transactions.tellsUndo) return 1;
    return violation("txn")`
      ${txn} is rolled back, but nothing undoes LSN ${left}
      given: LSN ${left} is a change of ${txn}, which did not commit
      given: compensation records name what they undo, and none names LSN ${left}
      so: ${txn} is over, so no recovery undoes it any more
      so: others see LSN ${left} for ever, which was never committed`;
  },
  end: (view) => view.isVisible("rolled-back") ? checkAllUndone(view) : 0,
});

/** The first record of a leader is judged while the view still has the log of the one before. */
function transactionOfWriter({ terms, transactions }: View, txn: TxnId): Transaction | undefined {
  const known = transactions.get(txn);
  if (known === undefined || terms?.election === undefined) return known;
  const kept = new Transaction(known.facts());
  kept.cut(terms.forkOf(terms.election.from));
  return kept;
}

function isOfThisWriter({ log, terms }: View, lsn: Lsn): boolean {
  return lsn > log.annulled && terms?.election === undefined;
}

/**
 * Transactions may be undone side by side, and so may the pages of one. Where no page is recorded, all
 * that a transaction changes may be in one.
 */
function checkUndoGoesBackwards(
  { tellsPages }: View["transactions"],
  transaction: Transaction,
  { lsn, txn, undoes }: Undo,
): Finding {
  const change = transaction.change(undoes);
  if (change === undefined) return 0;
  const { page } = change;
  const later = tellsPages && page === undefined ? undefined : transaction.lastLeft(page);
  return later === undefined || later <= undoes
    ? 1
    : undoneTooEarly({ lsn, txn, undoes, page }, later);
}

/** A change from before the trace is one of the page that its compensation record names. */
function checkEarlyUndo(view: View, known: Transaction | undefined, undo: Undo): Finding {
  const { transactions } = view;
  const { lsn, txn, undoes, page } = undo;
  if (transactions.tellsPages && page === undefined) return 0;
  const later = known?.lastLeft(page);
  if (later !== undefined) return undoneTooEarly(undo, later);
  const last = transactions.earlyUndos.get(`${txn} ${page}`);
  if (last === undefined || !isOfThisWriter(view, last.lsn) || undoes < last.undoes) return 0;
  return violation("undoes")`
    LSN ${lsn} undoes LSN ${undoes} of ${txn} after LSN ${last.undoes}
    given: LSN ${last.lsn} has undone LSN ${last.undoes}, and no recovery came since
    so: to undo a change brings back what was there before it
    so: what was there before LSN ${last.undoes} is overwritten`;
}

function undoneTooEarly({ lsn, txn, undoes, page }: Undo, later: Lsn): Violation {
  return violation("undoes")`
    LSN ${lsn} undoes LSN ${undoes} of ${txn} before LSN ${later}
    given: LSN ${undoes} and then LSN ${later} are changes of ${txn}${page && ` to page ${page}`}
    given: nothing has undone LSN ${later} yet
    so: to undo a change brings back what was there before it
    so: when LSN ${later} is undone, what LSN ${undoes} had written is back`;
}

/** Without `scn`: its commit record is forgotten. */
function undoneAfterCommit(txn: TxnId, what: string, scn?: Lsn): Violation {
  const [when, record] = scn === undefined
    ? ["long before", "an old record"]
    : [`with SCN ${lsnText(scn)}`, `LSN ${lsnText(scn)}`];
  return violation("txn")`
    ${what}, which committed ${when}
    given: ${record} is the commit record of ${txn}, and no recovery annulled it
    so: others may have seen what ${txn} did, and its client may know that it is durable
    so: it is undone all the same`;
}

/** Is every transaction rolled back that the last recovery or backtrack found unfinished? */
function checkAllUndone(view: View): Finding {
  const { transactions, recoveries, lastBacktrack } = view;
  const pending = transactions.firstToRollBack();
  if (pending === undefined || !recoveries.isOpen) return 0;
  if (isWriterGone(view) || !areWriteQuorumsInReach(view)) return 0;
  const [txn, unfinished] = pending;
  const { tellsPages } = transactions;
  const change = unfinished.firstLeft(tellsPages) ?? unfinished.first(tellsPages);
  const [when, point] = lastBacktrack === undefined
    ? ["its writer died", "the VDL of the last recovery"]
    : ["the volume went back", `LSN ${lastBacktrack.to}, to which it went`];
  return violation()`
    ${txn} was under way when ${when}, and was never rolled back
    given: LSN ${change} is a change of ${txn}, at or below ${point}
    given: ${txn} has no commit record, and no line says that it was rolled back
    given: nothing is in flight any more, and the writer of then is still there
    so: nobody is left who would undo ${txn}
    so: its changes stay, and were never committed`;
}
