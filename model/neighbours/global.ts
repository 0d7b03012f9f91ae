/**
 * A global database. The primary Region `us` commits without waiting for other Regions. A secondary
 * Region follows the primary's log, and may take over. Source: User Guide (Aurora Global Database:
 * switchover and failover; rds.global_db_rpo; write forwarding).
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import type { GlobalState, Move } from "../../checker/mod.ts";
import { ignoring, lossy, plural, to } from "../bounded_system.ts";
import { type Lsn, NO_LSN, type TxnId } from "../terms.ts";
import type { Design, Workload } from "./design.ts";
import { actorsOf, endOf, guardsSay, onlyIf, show, step, typed } from "./design.ts";

/** The limit on lag, in commits. */
type Lag = { readonly limit?: number };

interface Region extends Lag {
  /** The commits that are durable in this Region. */
  readonly log: readonly TxnId[];
  /** On a primary: the number of commits that each secondary has replayed. */
  readonly replayed: Readonly<Record<string, number>>;
}

/** Checks, for each secondary, whether its lag is below the limit. */
export function withinLimit({ log, replayed, limit = Infinity }: Region): boolean[] {
  return Object.values(replayed).map((count) => log.length - count < limit);
}

export const region = (secondaries: readonly string[], lag: Lag) =>
  setup({
    types: typed<Region, Pick<Region, "log"> & { session: string; as: string }>(),
    guards: {
      isNew: ({ context, event }) => !context.log.includes(event.txn),
      isWithinLimit: ({ context }) => withinLimit(context).some(Boolean),
      isAllReplayed: ({ context: { log, replayed } }) =>
        Object.values(replayed).every((count) => count === log.length),
      hasDiverged: ({ context, event }) => context.log.some((txn, nth) => txn !== event.log[nth]),
      isBehind: ({ context, event }) => context.log.length < event.log.length,
    },
    actions: {
      listSecondaries: assign({ replayed: Object.fromEntries(secondaries.map((one) => [one, 0])) }),
      append: assign(({ context, event }) => ({ log: [...context.log, event.txn] })),
      showCommit: show("log-append", ({ context, event: { txn, session } }) => {
        return { lsn: endOf(context.log), txn, session, commit: true };
      }),
      ack: show(
        "commit-acked",
        ({ context, event: { txn } }) => ({ txn, scn: endOf(context.log) }),
      ),
      sendCommitted: emit(({ context }) => ({ type: "committed", lsn: endOf(context.log) })),
      showHeld: show("commit-held", ({ event: { txn } }) => ({ txn })),
      sendLog: emit(({ context: { log } }) => ({ type: "stream", log })),
      replayNext: assign(({ context, event }) => ({
        log: [...context.log, event.log[context.log.length]!],
      })),
      showReplay: show("txn-replay", ({ context }) => ({ txn: context.log.at(-1) })),
      sendReplayed: emit(({ context: { log } }) => ({ type: "replayed", log })),
      noteReplayed: assign(({ context, event }) => ({
        replayed: { ...context.replayed, [event.from]: event.log.length },
      })),
      sendEnd: emit(({ context, event }) => ({
        ...event,
        type: event.as,
        lsn: endOf(context.log),
      })),
      sendSwitchOver: emit({ type: "switchOver" }),
      showSwitchover: show("takeover", { planned: true }),
      showFailover: show("takeover"),
      forget: assign({ log: [] }),
      showRebuild: show("rebuild"),
    },
  }).createMachine({
    id: "region",
    meta: guardsSay({
      isNew: "A transaction commits once (a choice of the model).",
      isWithinLimit:
        "A commit needs one secondary within the limit (User Guide: rds.global_db_rpo).",
      isAllReplayed: "A switchover waits until no secondary lags (User Guide: Switchover).",
      hasDiverged: "A secondary with what the new primary lacks is rebuilt (User Guide: Failover).",
      isBehind: "A secondary replays what it lacks (a choice of the model).",
    }),
    initial: "secondary",
    context: { log: [], replayed: {}, ...lag },
    on: ignoring(
      "create commit tellLog stream replayed tellEnd drain handOver switchOver failOver lose",
    ),
    states: {
      secondary: {
        id: "secondary",
        on: {
          create: { target: "primary", actions: "listSecondaries" },
          stream: [
            { guard: "hasDiverged", actions: ["forget", "showRebuild"] },
            { guard: "isBehind", actions: ["replayNext", "showReplay", "sendReplayed"] },
          ],
          tellEnd: { actions: "sendEnd" },
          switchOver: { target: "promoted", actions: "showSwitchover" },
          failOver: { target: "promoted", actions: "showFailover" },
        },
      },
      primary: {
        initial: "writing",
        on: {
          tellLog: { actions: "sendLog" },
          replayed: { actions: "noteReplayed" },
          tellEnd: { actions: "sendEnd" },
          lose: "lost",
        },
        states: {
          writing: {
            on: {
              commit: [
                {
                  guard: and(["isNew", "isWithinLimit"]),
                  actions: ["append", "showCommit", "ack", "sendCommitted"],
                },
                { guard: "isNew", actions: "showHeld" },
              ],
              drain: "readOnly",
            },
          },
          readOnly: {
            on: {
              handOver: { guard: "isAllReplayed", target: "#secondary", actions: "sendSwitchOver" },
            },
          },
        },
      },
      promoted: {
        on: {
          commit: { guard: "isNew", actions: ["append", "showCommit", "ack"] },
          tellLog: { actions: "sendLog" },
        },
      },
      lost: {},
    },
  });

type Query = { session: string; consistency: "eventual" | "session" | "global" };

/** A client of a secondary Region that forwards its writes to the primary. */
export const session = setup({
  // `own`: the session's last forwarded commit. `needs`: the LSN that the open query waits for.
  types: typed<{ own: Lsn; needs: Lsn }, Query>(),
  guards: { hasEnough: ({ context, event }) => event.lsn >= context.needs },
  actions: {
    sendToPrimary: emit(({ event }) => ({ ...event, type: "commit" })),
    noteOwn: assign(({ event }) => ({ own: event.lsn })),
    noteNeeds: assign(({ context, event }) => ({
      needs: { eventual: NO_LSN, session: context.own, global: event.lsn }[event.consistency],
    })),
    showQuery: show("query", ({ event: { session, consistency } }) => ({ session, consistency })),
    answer: show("query-answered", ({ event: { session, from } }) => ({ session, node: from })),
  },
}).createMachine({
  id: "session",
  meta: guardsSay({
    hasEnough: "A query waits until its Region has all it must see (User Guide: Write forwarding).",
  }),
  initial: "idle",
  context: { own: NO_LSN, needs: NO_LSN },
  on: ignoring("forward committed query applied"),
  states: {
    idle: {
      on: {
        forward: { actions: "sendToPrimary" },
        committed: { actions: "noteOwn" },
        query: { target: "waiting", actions: ["noteNeeds", "showQuery"] },
      },
    },
    waiting: { on: { applied: { guard: "hasEnough", target: "idle", actions: "answer" } } },
  },
});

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
