/**
 * Invariants about the followers of a log: a binlog replica, a subscriber, or a secondary Region.
 *
 * @module
 */
import { defineInvariant, listNames, violation } from "../../monitor/mod.ts";
import { onState, secondLog } from "./checks.ts";
import {
  isPrimary,
  isRivalCommit,
  isWhole,
  lagOf,
  nextPlace,
} from "../../monitor/facts/neighbour_state.ts";

const namesOf = (commits: readonly { txn: string }[]) => listNames(commits.map(({ txn }) => txn));

const diverged = (node: string, what: string) => violation("node")`
    ${node} ${what}, and has a commit that the log has lost
    given: a failover or a crash cut the log below what ${node} had
    given: ${node} was not built again since
    so: what it has is no prefix of the log`;

export const followersKeepTheCommitOrder = defineInvariant(
  {
    id: "followers-keep-the-commit-order",
    code: "F1",
    statement:
      "A follower applies the committed transactions of its log whole, each once, and in " +
      "the order of their commits, from the first one that it applies.",
    source: "PostgreSQL documentation (Logical Decoding); User Guide (Aurora Global Database)",
  },
  onState(["txn-replay", "log-append"], {
    "txn-replay"(neighbours, { node, txn, changes }) {
      const { commits, open } = neighbours;
      if (neighbours.rival !== undefined) return secondLog(neighbours);
      if (node in neighbours.diverged) return diverged(node, `applies ${txn}`);
      const place = nextPlace(neighbours, node, txn);
      // The follower may still be replaying commits from before the trace.
      if (place === undefined && !(txn in open) && !isWhole(neighbours)) return undefined;
      const next = commits[place ?? 0];
      if (next?.txn !== txn) {
        return violation("txn")`
          ${node} applies ${txn} out of turn
          given: the first commit that it lacks: ${next?.txn ?? "none"}
          so: its readers see a state that the primary never had`;
      }
      const made = next.changes;
      // Some of the transaction's changes may precede the trace.
      if (changes === undefined || (isWhole(neighbours) ? changes === made : changes >= made)) {
        return true;
      }
      return violation("changes")`
        ${node} applies ${changes} of the changes of ${txn}
        given: ${txn} made ${made}
        so: its readers see a transaction that is not the one that committed`;
    },
  }),
);

export const switchoverLosesNothing = defineInvariant(
  {
    id: "switchover-loses-nothing",
    code: "W1",
    statement:
      "A follower that takes over has a prefix of the commits, and in a switchover all of them.",
    source: "User Guide (Aurora Global Database: switchover and failover)",
  },
  onState(["takeover", "txn-replay", "log-append"], {
    "log-append": (neighbours, event) =>
      isRivalCommit(neighbours, event) ? secondLog({ rival: event.node }) : undefined,
    takeover(neighbours, { node, planned }) {
      if (node in neighbours.diverged) return diverged(node, "takes over");
      const lag = lagOf(neighbours, node);
      if (!planned || lag === 0) return secondLog(neighbours) ?? true;
      return violation("planned")`
        ${node} takes over in a switchover, and lacks ${namesOf(neighbours.commits.slice(-lag))}
        given: the log goes on from what ${node} has
        so: commits are lost though nothing has failed`;
    },
  }),
);

export const forwardedWritesAreReadAsAsked = defineInvariant(
  {
    id: "forwarded-writes-are-read-as-asked",
    code: "W2",
    statement: "A query in a secondary Region sees the commits of its own session at session " +
      "consistency, and all commits before its start at global consistency.",
    source: "User Guide (Write forwarding: aurora_replica_read_consistency)",
  },
  onState(["query", "txn-replay", "log-append"], {
    "query-answered"(neighbours, { node, session }) {
      const { queries, commits } = neighbours;
      const needs = queries[session] ?? 0;
      const has = commits.length - lagOf(neighbours, node);
      if (has >= needs) return needs > 0 || undefined;
      return violation("node")`
        ${node} answers the query of ${session} without ${namesOf(commits.slice(has, needs))}
        given: the consistency of the query asks for the commits up to ${commits[needs - 1]!.txn}
        so: ${session} reads what is older than it has asked for`;
    },
  }),
);

export const lagLimitHoldsCommitsBack = defineInvariant(
  {
    id: "lag-limit-holds-commits-back",
    code: "W3",
    statement: "Under a limit on lag, a commit is held back if every secondary has reached the " +
      "limit, and only then.",
    source: "User Guide (Aurora Global Database: rds.global_db_rpo)",
  },
  onState(["txn-replay", "log-append"], {
    "log-append"(neighbours, { node, txn, commit }) {
      const { nodes, commits: limit } = neighbours.lagLimit ?? {};
      if (!commit || nodes === undefined || !isPrimary(neighbours, node)) return undefined;
      if (nodes.some((one) => lagOf(neighbours, one) < limit!)) return true;
      return violation("commit")`
        ${txn} commits though every secondary has reached the limit on lag
        given: ${listNames(nodes)} each lack ${limit} commits or more
        so: the loss of the primary would lose more than the limit allows`;
    },
    "commit-held"(neighbours, { txn }) {
      const { nodes, commits: limit } = neighbours.lagLimit ?? {};
      if (nodes === undefined) return undefined;
      const within = nodes.filter((node) => lagOf(neighbours, node) < limit!);
      if (within.length === 0) return true;
      // Until a follower applies a commit of the trace, the follower may also lack older commits.
      const near = within.find((node) => isWhole(neighbours) || node in neighbours.replayed);
      if (near === undefined) return undefined;
      return violation("txn")`
        ${txn} is held back though ${near} is within the limit on lag
        given: the limit is ${limit}, and ${near} lags by ${lagOf(neighbours, near)}
        so: a failover to ${near} would keep the limit
        so: one slow Region stops all writes for nothing`;
    },
  }),
);
