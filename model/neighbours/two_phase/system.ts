/**
 * Two-phase commit over consensus groups. Each shard makes its vote durable in its own journal, and
 * the coordinator does the same with its decision. A shard whose row is locked votes no. Source:
 * Gray and Lamport, "Consensus on Transaction Commit" (2006), §3.
 *
 * @module
 */
import { plural } from "../../search/bounded_system.ts";
import type { TxnId } from "../../protocol/terms.ts";
import { actorsOf, type Design, step, type Workload } from "../design.ts";
import { type Copies, journalGroup } from "../journal/acceptor.ts";
import { coordinator } from "./coordinator.ts";
import { shard, SHARDS } from "./shard.ts";

function talksBetween(txn: TxnId, shard: string) {
  const preparing = { prepare: shard, note: `${shard}-log`, refusal: txn };
  return [
    step(`${txn}.prepares.${shard}`, txn, { type: "ask", txn, shard }, preparing),
    step(`${shard}.votes.for.${txn}`, shard, { type: "tellVote", txn }, { vote: txn }),
    step(`${shard}.hears.of.${txn}`, txn, { type: "tellDecision", txn }, { decision: shard }),
  ];
}

export function twoPhase({ updates }: Workload, size: Copies): Design {
  const txns = updates.map(({ txn }) => txn);
  const groups = ["decisions", "s1-log", "s2-log"].map((name) => journalGroup(name, size));
  const journals = Object.assign({}, ...groups.map(({ actors }) => actors));
  return {
    size: `${plural(txns.length, "transaction")} on two shards; three journals on ` +
      `${plural(size.copies, "disk")} each`,
    shows: "disk-write vote decide commit-acked commit-failed",
    actors: { ...actorsOf(txns, coordinator), ...actorsOf(SHARDS, shard), ...journals },
    moves: [
      ...txns.flatMap((txn) => [
        ...SHARDS.flatMap((shard) => talksBetween(txn, shard)),
        step(`${txn}.decides`, txn, "decide", { note: "decisions" }),
        step(`${txn}.hears.of.its.commit`, "decisions", "tellDurable", { durable: txn }),
        { ...step(`${txn}.gives.up`, txn, { type: "giveUp", txn }), fault: true },
      ]),
      ...SHARDS.flatMap((shard) => [
        step(`${shard}.is.prepared`, `${shard}-log`, "tellDurable", { durable: shard }),
        { ...step(`${shard}.times.out`, shard, { type: "timeOut", abort: true }), fault: true },
      ]),
      ...groups.flatMap(({ moves }) => moves),
    ],
  };
}
