import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import type { Lsn, TxnId } from "../../model/basics.ts";
import { examples } from "../testing/runs.ts";
import { Transactions } from "./transactions.ts";
import { Commits } from "./view.ts";

const step = fc.tuple(fc.nat(39), fc.nat(12).map((n) => `t${n}`), fc.bigInt(1n, 30n));
const steps = fc.array(step, { minLength: 200, maxLength: 200 });

function changeCommits(commits: Commits, kind: number, txn: TxnId, lsn: Lsn): void {
  if (kind === 0) commits.abandon();
  else if (kind === 1) commits.abandon("c1");
  else if (kind === 2) commits.abandonNameless();
  else if (kind === 3) commits.cut(lsn);
  else if (kind === 4) commits.forget(lsn);
  else if (kind === 5) commits.giveUp(txn);
  else if (kind === 6) commits.acked(txn);
  else if (kind === 7) commits.refused(txn);
  else if (kind === 8) commits.ackedAsync(txn);
  else if (kind < 25) commits.written(txn, lsn);
  else commits.requested(txn, undefined, [undefined, "c1", "c2"][kind % 3]);
}

describe("what piles up while a segment lags", () => {
  it("open commits fare among many, which are indexed, as they do among few", () => {
    fc.assert(
      fc.property(steps, (steps) => {
        const [few, many] = [new Commits(), new Commits()];
        for (const [kind, txn, lsn] of steps) {
          for (let n = 0; many.open.size < 100; n++) many.requested(`other${n}`, 1n, "c3");
          // Among many, a recovery also drops the commits that came to nothing.
          if (kind === 3) few.forget(0n);
          for (const commits of [few, many]) changeCommits(commits, kind, txn, lsn);
          assertEquals([...many.open].filter(([txn]) => txn.startsWith("t")), [...few.open]);
        }
      }),
      { seed: 1, numRuns: examples(100) },
    );
  });

  it("a later cut does to transactions what a first one does, which visits them all", () => {
    fc.assert(
      fc.property(steps, (steps) => {
        const transactions = new Transactions();
        for (const [kind, txn, lsn] of steps) {
          if (kind < 4) {
            const fresh = new Transactions(transactions.facts());
            for (const each of [transactions, fresh]) each.cut(lsn + 15n, "toRollBack");
            assertEquals(transactions.facts(), fresh.facts());
          } else if (kind < 6) {
            transactions.abandon();
            assertEquals(transactions.firstToRollBack(), undefined);
          } else if (kind < 10) transactions.rolledBack(txn, lsn);
          else if (kind < 15) transactions.written(txn, { lsn, commit: true });
          else if (kind < 25) transactions.written(txn, { lsn: lsn + 1n, undoes: lsn });
          else transactions.written(txn, { lsn });
        }
      }),
      { seed: 2, numRuns: examples(100) },
    );
  });
});
