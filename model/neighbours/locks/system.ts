/**
 * Several writers on shared storage, with a lock manager. Before changing a row, a writer acquires
 * the row's lock together with the latest version. The writer holds the lock until its commit is
 * durable.
 *
 * @module
 */
import { actorsOf, type Design, step, type Workload } from "../design.ts";
import { type Copies, journalGroup } from "../journal/acceptor.ts";
import { locker } from "./locker.ts";
import { manager } from "./manager.ts";

export function locks({ updates, inWords }: Workload, size: Copies): Design {
  const group = journalGroup("journal", size);
  return {
    size: `${inWords}, each on a writer of its own; ${group.size}`,
    header: group.header,
    shows: "txn-snapshot log-append disk-write commit-acked",
    actors: { ...actorsOf(updates.map(({ txn }) => txn), locker), manager, ...group.actors },
    moves: [
      ...updates.flatMap(({ txn, page }) => [
        step(`${txn}.asks.for.the.lock`, txn, { type: "begin", txn, page }),
        step(`${txn}.gets.the.lock`, txn, "ask", { lock: "manager", granted: txn }),
        step(`${txn}.writes`, txn, "write", { commit: "journal" }),
        step(`${txn}.hears.of.its.commit`, "journal", "tellDurable", {
          durable: txn,
          unlock: "manager",
        }),
      ]),
      ...group.moves,
    ],
  };
}
