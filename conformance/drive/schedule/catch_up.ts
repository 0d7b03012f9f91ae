/**
 * The scenarios in which a member misses so much that the log is trimmed, and catches up by a snapshot.
 *
 * @module
 */
import type { Store } from "../api/adapter.ts";
import { readAfterReturn } from "./evidence.ts";
import { nthNode } from "./node_sets.ts";
import { MECHANISMS, type Scenario, story } from "./scenario.ts";
import type { During } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { sweep } from "./sweep.ts";

const [QUORUM, , FAILOVER] = MECHANISMS;

/** Some stores trim their log only in their maintenance. */
const TRIM = "outgrow-log; maintain v1 all?";

const AWAY = `commit 5; crash node2; ${TRIM}`;

/** A store may read only on its writer, so a member's data shows only once it becomes the writer. */
const RETURNED = "heal all; commit 5; failover node2?; commit 5";

/**
 * What happens to a node at one of its calls, and how often that is drawn. The other nodes get time to
 * notice a node that is isolated, or whose call is held on a slow disk.
 */
const FAULTS_AT_CALLS = {
  "crash NODE": 3,
  "isolate NODE; wait 100": 1,
  "close NODE": 1,
  "slow-sync NODE; wait 100": 1,
};

/** The nodes, commits and bytes that all trials of a scenario share. Each trial outgrows the log anew. */
const TRIALS = { least: 2, nodes: 36, commits: 6000, bytes: 2 ** 25 };

function trialsFor({ nodes, trimsLogAfter: { commits = 1, bytes = 1 } }: Store): number {
  const limits = [TRIALS.nodes / nodes.length, TRIALS.commits / commits, TRIALS.bytes / bytes];
  return Math.max(TRIALS.least, Math.floor(Math.min(...limits)));
}

function atCallsOf(subject: string, node: string): Scenario {
  const { plans, ...description } = story(
    `catch-up-at-calls-of-the-${subject}`,
    [QUORUM],
    `While a member catches up, the ${subject} is killed, isolated, closed or paused at a system call.`,
    `${AWAY}; watch heal node2 on ${node}; ${RETURNED}`,
    { down: "node" },
  );
  return sweep({
    ...description,
    groups: ["interruptions", "catch-up"],
    watches: plans,
    actionsAt(point) {
      // The member is interrupted at its changes of files. The source mostly reads, so any call counts.
      if (point.kind !== "call" || !point.call.changes && node !== "writer") return [];
      return Object.entries(FAULTS_AT_CALLS).map(([steps, weight]) => (
        { meanwhile: parseSchedule(steps.replace("NODE", node)) as During["meanwhile"], weight }
      ));
    },
    limitFor: trialsFor,
    needs: [readAfterReturn(nthNode(2))],
  });
}

export const CATCH_UP: readonly Scenario[] = [
  story(
    "catch-up-by-a-snapshot",
    [QUORUM],
    "A member returns to a trimmed log. It catches up, and has every commit when it is the writer.",
    `${AWAY}; ${RETURNED}`,
    { down: "node", needs: [readAfterReturn(nthNode(2))] },
  ),
  story(
    "catch-up-from-a-member-that-caught-up",
    [FAILOVER],
    "Two members are down. The first catches up by a snapshot, and leads while the second catches up.",
    `${AWAY}; ${RETURNED}; crash node3; ${TRIM}; crash node1; heal node3; ` +
      "commit 5; heal all; commit 1; failover node3?; commit 5",
    { down: "node", needs: [readAfterReturn(nthNode(3))] },
  ),
  atCallsOf("member", "node2"),
  atCallsOf("source", "writer"),
];
