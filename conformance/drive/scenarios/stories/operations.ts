/**
 * The stories that pair an operation with a fault: the nodes lose power directly *after* the operation,
 * or they crash *during* it.
 *
 * @module
 */
import type { Random } from "../../../../model/checker/mod.ts";
import type { Store } from "../../api/adapter.ts";
import { needingOneOf } from "../../schedule/evidence.ts";
import { type Mechanism, MECHANISMS } from "../../../../spec/mechanisms.ts";
import {
  fittedStory,
  type Justification,
  maintenanceSteps,
  type Scenario,
  type StepsFor,
  story,
} from "../scenario.ts";

const [, ORDER, , BACKTRACK, CLONES] = MECHANISMS;

/**
 * One more commit or sync often hides a loss, so no client runs between the operation and the power cut.
 *
 * @param steps The steps that end with the operation.
 */
function powerCutAfter(
  operation: string,
  mechanism: Mechanism,
  steps: string,
  ...earnedBy: Justification[]
): Scenario {
  return story(
    `power-cut-after-${operation.replace(" ", "-")}`,
    [mechanism],
    `A power cut hits all nodes as soon as the ${operation} has succeeded, and nothing is lost.`,
    `clients 0; ${steps}; cut-power all; heal all; commit 2`,
    { triesEachVariant: mechanism !== ORDER, earnedBy },
  );
}

/** The equal parts of an operation. Each gets one crash, and so does the operation's start. */
const PARTS = 7;

/** Repeats an operation, each time after some commits. The first time has no crash, and shows its duration. */
function interruptedInTurn(
  operation: string,
  commits: number,
  { nodes, capabilities }: Pick<Store, "nodes" | "capabilities">,
  random: Random,
): string {
  const later = Array.from({ length: PARTS }, (_, i) => 100 * (i + random.fraction()) / PARTS);
  // The writer does most of an operation, so two of three crashes hit only the writer.
  const hasWriter = nodes.length > 1 && capabilities.includes("writer");
  const crashes = [0, ...later.map(Math.floor)].map((percent, i) =>
    `during ${operation} at ${percent}% crash ${hasWriter && i % 3 > 0 ? "writer" : "all"}`
  );
  return [operation, ...crashes].map((step) => `commit ${commits}; ${step}`).join("; ");
}

/** Some crashes come only after the operation has ended, so a run needs just one that comes inside. */
function crashDuring(
  operation: string,
  mechanism: Mechanism,
  stepsFor: StepsFor,
  ...earnedBy: Justification[]
): Scenario {
  const summary =
    `A crash interrupts the ${operation} at varied moments. It is retried, and nothing is lost.`;
  return {
    ...fittedStory(`crash-during-${operation}`, [mechanism], summary, stepsFor, {
      seeds: 3,
      earnedBy,
    }),
    groups: ["interruptions", "node-faults", operation],
    lacks: needingOneOf(["interrupt"]),
  };
}

/** The stories of a power cut after an operation, and of a crash during an operation. */
export const WITH_OPERATIONS: readonly Scenario[] = [
  powerCutAfter("creation", ORDER, "", "loss in LevelDB"),
  powerCutAfter("first commit", ORDER, "commit 1", "loss in PGlite"),
  powerCutAfter("mark", BACKTRACK, "commit 3; mark v1 m1", "loss in MariaDB"),
  powerCutAfter("clone", CLONES, "commit 3; clone v1 v2", "loss in LMDB"),
  powerCutAfter("maintenance", ORDER, "commit 10; maintain v1 all", "loss in MariaDB"),
  crashDuring(
    "maintenance",
    ORDER,
    (store, random) =>
      maintenanceSteps(store).map((step) => interruptedInTurn(step, 8, store, random)),
    "plain interrupt",
    "loss in Zvec",
  ),
  crashDuring(
    "backtrack",
    BACKTRACK,
    (store, random) =>
      `commit 5; mark v1 m1; ${interruptedInTurn("backtrack v1 m1", 12, store, random)}`,
    "loss in Ceph RBD",
  ),
];
