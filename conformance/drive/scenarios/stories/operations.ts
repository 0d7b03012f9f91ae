/**
 * The stories that pair an operation with a fault: the nodes lose power directly *after* the operation,
 * or they crash *during* it.
 *
 * @module
 */
import { Random } from "../../../../checker/mod.ts";
import type { Store } from "../../api/adapter.ts";
import { needingOneOf } from "../../schedule/evidence.ts";
import { hasCrashStates, hasVirtualTime } from "../../schedule/support.ts";
import { type Mechanism, MECHANISMS } from "../../schedule/mechanisms.ts";
import { type Justification, type Scenario, SEED_STRIDE, story } from "../scenario.ts";
import { parseSchedule, whyUnsupported } from "../../steps/mod.ts";
import type { Plan } from "../../schedule/plan.ts";
import { crash } from "../../faults/of_nodes.ts";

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

/** The number of interrupted rounds in a run. A crash of several nodes takes much longer. */
const ROUNDS = { single: 8, cluster: 6, least: 2 };

/** The number of runs on a store with virtual time. */
const VIRTUAL_RUNS = 3;

/** Crash states have a crash at every write, so there the forms of an operation share its rounds. */
function roundsFor(forms: number, store: Store): number {
  if (store.nodes.length > 1) return ROUNDS.cluster;
  if (!hasCrashStates(store)) return ROUNDS.single;
  return Math.max(ROUNDS.least, Math.ceil(ROUNDS.single / forms));
}

/** The moments of a run: the very start, and one in each equal part of the operation. Unit: percent. */
function momentsOf(count: number, seed: number): number[] {
  const random = new Random(seed);
  const width = 100 / (count - 1);
  const later = Array.from({ length: count - 1 }, (_, i) => (i + random.fraction()) * width);
  return [0, ...later.map(Math.floor)];
}

/** An operation that a crash interrupts again and again in one run. */
interface Interruptible extends Pick<Scenario, "name" | "groups" | "earnedBy"> {
  readonly mechanism: Mechanism;
  /** The steps before the first round. */
  readonly start?: string;
  /** The number of commits before the operation in each round. */
  readonly commits: number;
  /** The step of each form of the operation. Each form has a run of its own. */
  formsFor(store: Store): readonly string[];
}

/** A plan for each form. The first round has no crash, and shows how long the operation takes. */
function interrupted(operation: Interruptible, store: Store, seed: number): Plan[] {
  const { start = "", commits } = operation;
  const forms = operation.formsFor(store);
  const moments = momentsOf(roundsFor(forms.length, store), seed);
  // The writer does most of an operation, so two of three crashes hit only the writer.
  const hasWriter = store.nodes.length > 1 &&
    whyUnsupported(parseSchedule("crash writer"), store) === undefined;
  const targetOf = (round: number) => hasWriter && round % 3 > 0 ? "writer" : "all";
  return forms.map((form) => {
    const crashes = moments.map((at, round) => `during ${form} at ${at}% crash ${targetOf(round)}`);
    const rounds = [form, ...crashes].map((step) => `commit ${commits}; ${step}`);
    return { seed, steps: parseSchedule([start, ...rounds].join("; ")) };
  });
}

function crashDuring(operation: Interruptible): Scenario {
  const { name, mechanism, groups, earnedBy } = operation;
  return {
    name: `crash-during-${name}`,
    summary:
      `A crash interrupts the ${name} at varied moments. It is retried, and nothing is lost.`,
    mechanisms: [mechanism],
    groups: ["interruptions", crash.group, ...groups],
    earnedBy,
    lacks: needingOneOf(["interrupt"]),
    plans(store, { seed }) {
      const length = hasVirtualTime(store) ? VIRTUAL_RUNS : 1;
      const plans = Array.from({ length }, (_, nth) => seed + SEED_STRIDE * nth)
        .flatMap((one) => interrupted(operation, store, one));
      return whyUnsupported(plans[0]!.steps, store) ?? plans;
    },
  };
}

/** The stories of a power cut after an operation, and of a crash during an operation. */
export const WITH_OPERATIONS: readonly Scenario[] = [
  powerCutAfter("creation", ORDER, "", "loss in LevelDB"),
  powerCutAfter("first commit", ORDER, "commit 1", "loss in PGlite"),
  powerCutAfter("mark", BACKTRACK, "commit 3; mark v1 m1", "loss in MariaDB"),
  powerCutAfter("clone", CLONES, "commit 3; clone v1 v2", "loss in LMDB"),
  powerCutAfter("maintenance", ORDER, "commit 10; maintain v1 all", "loss in MariaDB"),
  crashDuring({
    name: "maintenance",
    mechanism: ORDER,
    groups: ["maintenance"],
    commits: 8,
    formsFor: ({ maintenance }) =>
      (maintenance.length > 0 ? maintenance : ["next"]).map((name) => `maintain v1 ${name}`),
    earnedBy: ["plain interrupt", "loss in Zvec"],
  }),
  crashDuring({
    name: "backtrack",
    mechanism: BACKTRACK,
    groups: [],
    start: "commit 5; mark v1 m1",
    commits: 12,
    formsFor: () => ["backtrack v1 m1"],
    earnedBy: ["loss in Ceph RBD"],
  }),
];
