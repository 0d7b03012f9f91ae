/**
 * Aurora DSQL: a processor for each transaction, one adjudicator, the journal, and storage.
 *
 * @module
 */
import { actorsOf, type Design, step, type Update, type Workload } from "../design.ts";
import { type Copies, journalGroup } from "../journal/acceptor.ts";
import { adjudicator } from "./adjudicator.ts";
import { processor } from "./processor.ts";
import { storage } from "./storage.ts";

export function dsql({ updates, pages, inWords }: Workload, size: Copies): Design {
  const group = journalGroup("journal", size);
  const processors = actorsOf(updates.map(({ txn }) => txn), processor);
  const movesOf = ({ txn, page }: Update) => {
    const reading = { read: "storage", row: txn };
    const deciding = { request: "adjudicator", commit: "journal", conflict: txn };
    return [
      step(`${txn}.begins`, "adjudicator", { type: "tellTime", txn, page }, { begin: txn }),
      ...pages.map((page) =>
        step(`${txn}.reads.${page}`, txn, { type: "askForRow", page }, reading)
      ),
      step(`${txn}.asks.to.commit`, txn, "finish"),
      step(`adjudicator.decides.${txn}`, txn, "tellWrite", deciding),
      step(`${txn}.hears.of.its.commit`, "journal", "tellDurable", { durable: txn }),
    ];
  };
  return {
    size: `${inWords}, and each may read every row; ${group.size}`,
    header: group.header,
    shows: "txn-snapshot row-read log-append disk-write commit-acked commit-failed txn-replay",
    actors: { ...processors, adjudicator, ...group.actors, storage },
    moves: [
      ...updates.flatMap(movesOf),
      ...group.moves,
      step("storage.follows.the.journal", "journal", "tellDurable", { durable: "storage" }),
    ],
  };
}
