/**
 * A global database. The primary Region `us` commits without waiting for other Regions. A secondary
 * Region follows the primary's log, and may take over. Source: User Guide (Aurora Global Database:
 * switchover and failover; rds.global_db_rpo; write forwarding).
 *
 * @module
 */
import type { GlobalState, Move } from "../../checker/mod.ts";
import { lossy, plural, to } from "../../search/bounded_system.ts";
import { actorsOf, type Design, onlyIf, step, type Workload } from "../design.ts";
import { type Lag, region } from "./region.ts";
import { session } from "./session.ts";

const stream = (from: string, secondary: string): Move => ({
  name: `${secondary}.follows.${from}`,
  plan: () => [lossy(to(from, "tellLog", {}, { stream: secondary, replayed: from }))],
});

/** A global database without write forwarding. */
export function globalDatabase({ updates }: Workload, others: string[], lag: Lag = {}): Design {
  const { limit } = lag;
  const isNew = (state: GlobalState) =>
    Object.keys(state.local("us").context.replayed).length === 0;
  return {
    size: `${plural(updates.length, "commit")} in Region us, followed by ${others.join(" and ")}` +
      (limit ? `; a limit on lag of ${limit} commits` : ""),
    header: limit ? [{ kind: "lag-limit", nodes: others, commits: limit }] : [],
    shows: "log-append commit-acked commit-held txn-replay takeover rebuild query query-answered",
    actors: actorsOf(["us", ...others], region(others, lag)),
    moves: [
      onlyIf(isNew, step("us.becomes.the.primary", "us", "create")),
      ...updates.map(({ txn }) => step(`us.commits.${txn}`, "us", { type: "commit", txn })),
      ...others.map((name) => stream("us", name)),
    ],
  };
}

export function globalTakeover(workload: Workload, others: string[]): Design {
  const plain = globalDatabase(workload, others);
  const isOrphaned = (state: GlobalState) =>
    state.local("us").matches("lost") &&
    others.every((name) => state.local(name).matches("secondary"));
  return {
    ...plain,
    size: `${plain.size}; one switchover or failover, two commits after it`,
    moves: [
      ...plain.moves,
      step("us.stops.writing", "us", "drain"),
      { ...step("us.is.lost", "us", "lose"), fault: true },
      ...others.flatMap((name) => [
        step(`us.switches.over.to.${name}`, "us", "handOver", { switchOver: name }),
        onlyIf(isOrphaned, step(`${name}.is.promoted`, name, "failOver")),
        ...["T8", "T9"].map((txn) => step(`${name}.commits.${txn}`, name, { type: "commit", txn })),
        ...["us", ...others].filter((other) => other !== name).map((one) => stream(name, one)),
      ]),
    ],
  };
}

/**
 * A global database in which a client in Region `eu` writes through the primary and reads locally.
 */
export function globalForwarding(workload: Workload): Design {
  const plain = globalDatabase(workload, ["eu"]);
  const forward = { type: "forward", txn: "T9", session: "client" };
  const ask = (name: string, region: string, as: string, query = {}) =>
    step(name, region, { type: "tellEnd", as, session: "client", ...query }, { [as]: "client" });
  return {
    ...plain,
    size: `${plain.size}; one forwarded commit, any number of queries`,
    actors: { ...plain.actors, client: session },
    moves: [
      ...plain.moves,
      step("client.forwards.T9", "client", forward, { commit: "us", committed: "client" }),
      ...["eventual", "session", "global"].map((consistency) =>
        ask(`client.asks.with.${consistency}.consistency`, "us", "query", { consistency })
      ),
      ask("client.is.answered", "eu", "applied"),
    ],
  };
}
