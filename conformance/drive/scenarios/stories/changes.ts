/**
 * The plain stories of clock steps, of a second version, and of a forced recovery.
 *
 * @module
 */
import { happening } from "../../schedule/evidence.ts";
import { MECHANISMS } from "../../schedule/mechanisms.ts";
import { fittedStory, type Scenario, story } from "../scenario.ts";

const [QUORUM, ORDER] = MECHANISMS;

/** The steps that kill each of some nodes in turn, optionally change its version, and start it again. */
function restartsOf(count: number, change?: (node: string) => string): string {
  return Array.from({ length: Math.max(1, count) }, (_, i) => {
    const node = `node${i + 1}`;
    return `crash ${node}; ${change?.(node) ?? ""}; heal all; commit 5`;
  }).join("; ");
}

/** The scenarios in which the surroundings of a store change, and its data must not. */
export const OF_CHANGES: readonly Scenario[] = [
  story(
    "clocks-step-back-and-forward",
    [ORDER],
    "All wall clocks go back by an hour, and then forward by a day, with a restart at each wrong time.",
    "commit 10; clock-back 3600 all; commit 10; crash all; heal all; commit 5; reset-clocks; " +
      "commit 5; clock-forward 86400 all; commit 10; crash all; heal all; commit 5; reset-clocks; commit 5",
    { earnedBy: ["plain clock-back", "plain clock-forward"] },
  ),
  fittedStory(
    "rolling-upgrade-and-rollback",
    [ORDER],
    "One node after another is killed and starts the newer version, and then the older version again.",
    ({ nodes: { length } }) =>
      `commit 10; ${restartsOf(length, (node) => `upgrade ${node}`)}; maintain v1 all?; ` +
      restartsOf(length, (node) => `downgrade ${node}?`),
    { needs: [happening("upgrade")], earnedBy: ["plain upgrade", "plain downgrade"] },
  ),
  fittedStory(
    "forced-recovery",
    [QUORUM],
    "The store is recovered by force, and its former writer returns late. Each member then restarts.",
    ({ nodes: { length } }) => `commit 10; force-recovery writer; commit 5; ${restartsOf(length)}`,
    { earnedBy: ["plain force-recovery"] },
  ),
];
