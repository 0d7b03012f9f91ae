/**
 * A Region of a global database, as primary or secondary. Source: User Guide (Aurora Global
 * Database: switchover and failover; rds.global_db_rpo).
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import type { TxnId } from "../../protocol/terms.ts";
import { endOf, show, typed } from "../design.ts";

export const region = (secondaries: readonly string[], lag: Lag) =>
  rules(secondaries).createMachine({
    id: "region",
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
    meta: guardsSay({
      isNew: "A transaction commits once (a choice of the model).",
      isWithinLimit:
        "A commit needs one secondary within the limit (User Guide: rds.global_db_rpo).",
      isAllReplayed: "A switchover waits until no secondary lags (User Guide: Switchover).",
      hasDiverged:
        "A secondary with commits that the new primary lacks is rebuilt (User Guide: Failover).",
      isBehind: "A secondary replays the commits that it lacks (a choice of the model).",
    }),
  });

/** The limit on lag, in commits. */
export type Lag = { readonly limit?: number };

interface Region extends Lag {
  /** The commits that are durable in this Region. */
  readonly log: readonly TxnId[];
  /** On a primary: the number of commits that each secondary has replayed. */
  readonly replayed: Readonly<Record<string, number>>;
}

function rules(secondaries: readonly string[]) {
  return setup({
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
  });
}

/** Checks, for each secondary, whether its lag is below the limit. */
export function withinLimit({ log, replayed, limit = Infinity }: Region): boolean[] {
  return Object.values(replayed).map((count) => log.length - count < limit);
}
