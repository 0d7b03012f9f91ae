/**
 * The scenarios in which a member misses so much that the log is trimmed, and catches up by a snapshot.
 *
 * @module
 */
import type { Store } from "../api/adapter.ts";
import { faultNamed } from "../faults/of_nodes.ts";
import { nthNode } from "./node_sets.ts";
import type { Plan } from "./plan.ts";
import { inTurns, rotated, sampleOf, samplesOfLike, splitAtWatch } from "./points.ts";
import { MECHANISMS, type Scenario, story, type Watched } from "./scenario.ts";
import type { Interruption } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { supportedSteps, whyUnsupported } from "./support.ts";

const [QUORUM, , FAILOVER] = MECHANISMS;

/** Some stores trim their log only in their maintenance. */
const TRIM = "outgrow-log; maintain v1 all?";

const AWAY = `commit 5; crash node2; ${TRIM}`;

/** A store may read only on its writer, and so show nothing of a member until that is the writer. */
const RETURNED = "heal all; commit 5; failover node2?; commit 5";

/** What happens to a node at one of its calls. Under a slow disk, the call is only held. */
const FAULTS_AT_CALLS = ["crash", "isolate", "close", "slow-sync"];

/** The nodes, commits and bytes that all trials of a scenario share. Each trial outgrows the log anew. */
const TRIALS = { least: 2, nodes: 36, commits: 6000, bytes: 2 ** 25 };

function trialsFor({ nodes, trimsLogAfter: { commits = 1, bytes = 1 } }: Store): number {
  const limits = [TRIALS.nodes / nodes.length, TRIALS.commits / commits, TRIALS.bytes / bytes];
  return Math.max(TRIALS.least, Math.floor(Math.min(...limits)));
}

/** The plans with each fault at each sampled call. Every call has one fault before any has two. */
function trialsOf({ plan, calls }: Watched, store: Store): Plan[] {
  const { before, watch: { operation, on } } = splitAtWatch(plan);
  const faults = FAULTS_AT_CALLS.map((name) => faultNamed(name)!)
    .filter((fault) => !whyUnsupported([{ do: "inject", fault, on: on! }], store));
  // The member is interrupted at its changes of files. The source mostly reads, so any call counts.
  const fitting = calls.filter(({ changes }) => changes || on!.kind === "writer");
  const points = inTurns(rotated(samplesOfLike(fitting), plan.seed));
  return faults.flatMap((_, round) =>
    points.map((at, i) => {
      // In the first round every second call gets a kill, and the other calls take the faults in turn.
      const fault = faults[(round + (i % 2 === 0 ? 0 : (i + 1) / 2)) % faults.length]!;
      const step = { do: "interrupt", operation, at, by: { do: "inject", fault, on } };
      const after = supportedSteps(parseSchedule(RETURNED.replace("?", "")), store);
      return { ...plan, steps: [...before, step as Interruption, ...after] };
    })
  );
}

function atCallsOf(subject: string, node: string): Scenario {
  const { script: _, ...watching } = story(
    `catch-up-at-calls-of-the-${subject}`,
    [QUORUM],
    `While a member catches up, the ${subject} is killed, cut off, closed or held at a system call.`,
    `${AWAY}; watch heal node2 on ${node}; ${RETURNED}`,
    { down: "node", returningMember: nthNode(2) },
  );
  return {
    ...watching,
    about: ["watch", "interrupt"],
    needsPlainSteps: true,
    involves: ["outgrow-log"],
    followUps: ([watched], store, { states = trialsFor(store) }) =>
      sampleOf(trialsOf(watched!, store), states, "faults at calls"),
  };
}

export const CATCH_UP: readonly Scenario[] = [
  story(
    "catch-up-by-a-snapshot",
    [QUORUM],
    "A member returns to a trimmed log. It catches up, and has every commit when it is the writer.",
    `${AWAY}; ${RETURNED}`,
    { down: "node", returningMember: nthNode(2) },
  ),
  story(
    "catch-up-from-a-member-that-caught-up",
    [FAILOVER],
    "Two members are away. The first to return has caught up by a snapshot, and leads while the second does.",
    `${AWAY}; ${RETURNED}; crash node3; ${TRIM}; crash node1; heal node3; ` +
      "commit 5; heal all; commit 1; failover node3?; commit 5",
    { down: "node", returningMember: nthNode(3) },
  ),
  atCallsOf("member", "node2"),
  atCallsOf("source", "writer"),
];
