/**
 * The moves of a cluster whose instances live, but are cut off from most segments. Only their
 * watchdogs can have them replaced. A scope has no control plane, so a move tells a watchdog that the
 * group is up.
 *
 * @module
 */
import type { GlobalState } from "../checker/mod.ts";
import { FIRST_EPOCH, type PgId, type SegmentId } from "../protocol/terms.ts";
import { move } from "./bounded_system.ts";
import type { Bounds } from "./bounds.ts";
import { give, type Routes } from "./deliveries.ts";
import type { StorageMove } from "./labels.ts";

/** Replaces the losses and crashes of a cluster's instances by the moves of their watchdogs. */
export function withCutOff(
  moves: readonly StorageMove[],
  { cluster, recovery }: Bounds,
  groups: readonly PgId[],
  reachable: readonly SegmentId[],
): StorageMove[] {
  const isCutOff = (state: GlobalState) =>
    !state.local("failover").matches("creating") &&
    state.local("watchdog").context.epoch < FIRST_EPOCH + recovery!.attempts;
  const isOverdue = (state: GlobalState) => state.local("watchdog").matches({ asking: "overdue" });
  const timeout = (routes: Routes) => give("watchdog", { type: "timeout" }, routes);
  const report = timeout({ cutOff: "failover" });
  const { writer: instance } = cluster!;
  return [
    ...moves.filter(({ name }) => !name.endsWith(".is.lost") && name !== "recovery.crashes")
      .map((one) => one.name === "recovery.starts" ? withWatchdogStarted(one) : one),
    move(
      "watchdog.times.out",
      { action: "watch" },
      (state) => isCutOff(state) && !isOverdue(state) ? [timeout({})] : undefined,
    ),
    ...groups.map((pg) =>
      move(
        `watchdog.hears.that.${pg}.is.up`,
        { action: "watch" },
        () => [give("watchdog", { type: "groupIsUp", pg })],
      )
    ),
    ...reachable.map((segment) =>
      move(`${segment}.answers.the.watchdog`, { action: "watch" }, () => [
        give("watchdog", { type: "probe" }, { ping: segment, pong: "watchdog" }),
      ])
    ),
    move(
      `watchdog.reports.${instance}`,
      { action: "cluster", step: "lose", instance },
      (state) =>
        isOverdue(state) && state.local("failover").matches("available") ? [report] : undefined,
    ),
    move(
      "watchdog.reports.the.recovery",
      { action: "recover", step: "crash" },
      (state) =>
        isOverdue(state) && !state.local("recovery").matches("closed")
          ? [report, give("recovery", { type: "crash" })]
          : undefined,
    ),
  ];
}

/** The watchdog and the failover machine learn the epoch of a new recovery. */
function withWatchdogStarted(start: StorageMove): StorageMove {
  const routes: Routes = { start: ["recovery", "watchdog"], raised: "failover" };
  return {
    ...start,
    plan(state) {
      const [raise, ...others] = start.plan(state) ?? [];
      return raise && [{ ...raise, routes }, ...others];
    },
  };
}
