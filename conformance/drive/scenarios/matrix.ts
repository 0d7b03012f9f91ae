/**
 * The scenarios that pair operations with faults: an operation runs *under* a standing fault, the
 * nodes die *during* it, or they lose power directly *after* it.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import { DRAWN_FAULTS, type Fault } from "../faults/of_nodes.ts";
import type { Store } from "../api/adapter.ts";
import { needingOneOf } from "../schedule/evidence.ts";
import { hasCrashStates, hasVirtualTime } from "../schedule/support.ts";
import { type Mechanism, MECHANISMS, whyNotTolerated } from "../schedule/mechanisms.ts";
import { type Scenario, SEED_STRIDE, story } from "./scenario.ts";
import { parseSchedule, supportedSteps, whyUnsupported } from "../steps/mod.ts";

const [QUORUM, ORDER, FAILOVER, BACKTRACK, CLONES] = MECHANISMS;

const hyphenated = (words: string) => words.replaceAll(" ", "-");

// A fault after an operation.

/**
 * The operations whose success must be durable, each with the steps that lead to it, and the steps
 * that show whether it has survived. Every run also reads all keys, and restores all marks.
 */
const DURABLE: readonly (readonly [name: string, Mechanism, steps: string, proof?: string])[] = [
  ["creation", ORDER, ""],
  ["first commit", ORDER, "commit 1"],
  ["restart", ORDER, "commit 3; crash all; heal all; commit 1"],
  ["mark", BACKTRACK, "commit 3; mark v1 m1"],
  ["backtrack", BACKTRACK, "commit 3; mark v1 m1; commit 3; backtrack v1 m1"],
  ["clone", CLONES, "commit 3; clone v1 v2"],
  ["restore", CLONES, "commit 3; mark v1 m1; commit 3; clone v1 v2 m1"],
  ["delete", CLONES, "commit 3; clone v1 v2; commit 2; delete v1"],
  ["repair", QUORUM, "commit 5; wipe losable2; heal all", "wipe losable1"],
  ["failover", FAILOVER, "commit 3; failover"],
  ["maintenance", ORDER, "commit 10; maintain v1 all"],
  ["commit after maintenance", ORDER, "commit 10; maintain v1 all; commit 1"],
];

/** One more commit or sync often hides a loss, so no client runs between operation and fault. */
function after({ name: fault, title }: Fault): Scenario[] {
  return DURABLE.map(([name, mechanism, steps, proof = ""]) =>
    story(
      hyphenated(`${title} after ${name}`),
      [mechanism],
      `A ${title} hits all nodes as soon as the ${name} has succeeded, and nothing is lost.`,
      `clients 0; ${steps}; ${fault} all; heal all; commit 2; ${proof}`,
      { triesEachVariant: mechanism === BACKTRACK || mechanism === CLONES },
    )
  );
}

// A fault during an operation.

/** An operation that a fault can interrupt again and again in one run. */
interface Interruptible {
  readonly name: string;
  readonly mechanism: Mechanism;
  readonly start?: string;
  /**
   * The steps of a round, counted from 1. `hit` adds the fault to the operation, except in the first
   * round, which shows how long the operation takes. `maintenance` is one of the store's.
   */
  round(hit: (operation: string) => string, nth: number, maintenance: string): string;
  /** The steps after a round that a store may lack. */
  optional?(nth: number): string;
}

const INTERRUPTIBLE: readonly Interruptible[] = [
  {
    name: "maintenance",
    mechanism: ORDER,
    round: (hit, _, maintenance) => `commit 8; ${hit(`maintain v1 ${maintenance}`)}`,
  },
  {
    name: "mark",
    mechanism: BACKTRACK,
    round: (hit, nth) => `commit 3; ${hit(`mark v1 m${nth}`)}; commit 2; backtrack v1 m${nth}`,
  },
  {
    name: "backtrack",
    mechanism: BACKTRACK,
    start: "commit 5; mark v1 m1",
    round: (hit) => `commit 12; ${hit("backtrack v1 m1")}`,
  },
  {
    name: "clone",
    mechanism: CLONES,
    round: (hit, nth) => `commit 3; ${hit(`clone v1 v${nth + 1}`)}; commit 1; idle v${nth + 1}`,
    optional: (nth) => `delete v${nth + 1}`,
  },
  { name: "failover", mechanism: FAILOVER, round: (hit) => `commit 2; ${hit("failover")}` },
  {
    name: "repair",
    mechanism: QUORUM,
    round: (hit, nth) => `commit 5; wipe losable${nth + 1}; ${hit("heal all")}`,
  },
  {
    name: "recovery",
    mechanism: ORDER,
    round: (hit) => `commit 5; crash all; ${hit("heal all")}`,
  },
];

/** The number of interrupted rounds in a run. A fault of several nodes takes much longer. */
const ROUNDS = { single: 8, cluster: 6, least: 2 };

/** Crash states have a crash at every write, so there the forms of an operation share its rounds. */
function roundsFor({ name }: Interruptible, store: Store): number {
  if (store.nodes.length > 1) return ROUNDS.cluster;
  const forms = name === "maintenance" && hasCrashStates(store) ? store.maintenance.length : 1;
  return Math.max(ROUNDS.least, Math.ceil(ROUNDS.single / Math.max(1, forms)));
}

const IN_CRASH_STATES = "the store's crash states have a power cut at every write";

/** The number of runs on a store with virtual time. */
const VIRTUAL_RUNS = 3;

/** The moments of a run: the very start, and one in each equal part of the operation. Unit: percent. */
function momentsOf(count: number, seed: number): number[] {
  const random = new Random(seed);
  const width = 100 / (count - 1);
  const later = Array.from({ length: count - 1 }, (_, i) => (i + random.fraction()) * width);
  return [0, ...later.map(Math.floor)];
}

function interrupted(operation: Interruptible, fault: Fault, store: Store, seed: number) {
  const isCluster = store.nodes.length > 1;
  const hasWriter = whyUnsupported(parseSchedule(`${fault.name} writer`), store) === undefined;
  const moments = momentsOf(roundsFor(operation, store), seed);
  const hits = moments.map((at, i) => {
    // The writer does most of an operation, but has no part in a recovery of all nodes.
    const isOnAll = !isCluster || !hasWriter || operation.name === "recovery" || i % 3 === 0;
    return (step: string) => `during ${step} at ${at}% ${fault.name} ${isOnAll ? "all" : "writer"}`;
  });
  return (maintenance: string) => {
    const rounds = [(step: string) => step, ...hits].flatMap((hit, i) => [
      ...parseSchedule(operation.round(hit, i + 1, maintenance)),
      ...supportedSteps(parseSchedule(operation.optional?.(i + 1) ?? ""), store),
    ]);
    const steps = [...parseSchedule(operation.start ?? ""), ...rounds];
    return { seed, steps };
  };
}

function during(fault: Fault): Scenario[] {
  return INTERRUPTIBLE.map((operation) => ({
    name: hyphenated(`${fault.title} during ${operation.name}`),
    summary: `A ${fault.title} interrupts the ${operation.name} at varied moments. It is ` +
      "retried, and nothing is lost.",
    mechanisms: [operation.mechanism],
    groups: [
      "interruptions",
      fault.group,
      ...operation.name === "maintenance" ? [operation.name] : [],
    ],
    lacks: needingOneOf(["interrupt"]),
    plans(store, { seed }) {
      const hasForms = operation.name === "maintenance" && store.maintenance.length > 0;
      const forms = hasForms ? store.maintenance : ["next"];
      const length = hasVirtualTime(store) ? VIRTUAL_RUNS : 1;
      const plans = Array.from({ length }, (_, nth) => seed + SEED_STRIDE * nth)
        .flatMap((one) => forms.map(interrupted(operation, fault, store, one)));
      const isRedundant = fault.isOnDisk && hasCrashStates(store);
      return whyUnsupported(plans[0]!.steps, store) ?? (isRedundant ? IN_CRASH_STATES : plans);
    },
  }));
}

// Operations under a fault.

/** A store runs the operations that it supports. Under the fault, it may reject any of them. */
const OPERATIONS = "mark v1 m2; maintain v1 all; clone v1 v2; backtrack v1 m1; failover";

function under({ name, title, group, effect }: Fault): Scenario {
  // A store needs no tolerance for a disk fault, because it may stop during the fault.
  const isOnAll = effect === "disk";
  return {
    name: `operations-under-${name}`,
    summary:
      `Every operation is tried during one fault: ${title}. An operation that succeeds, at once or ` +
      "on a retry, loses no data.",
    mechanisms: [isOnAll ? ORDER : QUORUM],
    groups: [group],
    lacks: needingOneOf([name]),
    plans(store, { seed }) {
      const fault = parseSchedule(`${name} ${isOnAll ? "all" : "node2"}`);
      const operations = supportedSteps(parseSchedule(OPERATIONS), store);
      const reason = whyUnsupported(fault, store) ??
        whyNotTolerated(store, isOnAll ? "none" : "node") ??
        (operations.length === 0 ? "the store has no operation besides transactions" : undefined);
      const steps = [
        ...parseSchedule("commit 5; mark v1 m1; commit 5"),
        ...fault,
        ...operations,
        ...parseSchedule("heal all; commit 3; backtrack v1 m2; commit 2"),
      ];
      return reason ?? [{ seed, steps: supportedSteps(steps, store) }];
    },
  };
}

const SUDDEN = DRAWN_FAULTS.filter(({ isClean }) => !isClean);
const DEATHS = SUDDEN.filter(({ effect }) => effect === "death");
const STANDING = SUDDEN.filter(({ effect }) => !["none", "damage", "rollback"].includes(effect));

/** The scenarios of each operation and each fault. */
export const MATRIX: readonly Scenario[] = [
  ...DEATHS.filter(({ isOnDisk }) => isOnDisk).flatMap(after),
  ...STANDING.map(under),
  ...DEATHS.flatMap(during),
];
