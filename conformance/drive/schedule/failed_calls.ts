/**
 * The scenarios that watch the system calls of one step on a store of one node, and then make each of
 * them fail in a run of its own. Source: Ganesan et al., "Redundancy Does Not Imply Fault Tolerance",
 * FAST 2017, which does the same to blocks.
 *
 * @module
 */
import type { FileCall, Store } from "../api/adapter.ts";
import { CALL_FAULTS, type CallFault } from "../faults/of_calls.ts";
import type { Plan } from "./plan.ts";
import { inTurns, rotated, sampleOf, samplesOfLike, splitAtWatch, whyNoWatch } from "./points.ts";
import type { Mechanism, Scenario, Watched } from "./scenario.ts";
import { stepText } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { supportedSteps, whyUnavailable, whyUnsupported } from "./support.ts";

/** Leaves some commits in the store's tables, and later ones only in its log. */
const START = "clients 0; bulk-insert 6; maintain v1 next; bulk-insert 4";

/** The largest values span three pages, so that a read or a write can be short. Unit: bytes. */
const MAX_VALUE_SIZE = 9000;

/** The calls that a store may take for "there is no such file" or "the file ends here" come first. */
const ORDER_OF_CALLS = ["access", "stat", "open", "read", "list"];

/** The most trials of a scenario. In real stores, nearly all losses come from a recovery. */
const LIMITS = { sample: 32, recovery: 120, maintenance: 60, other: 24 };

function rankOf({ name }: FileCall): number {
  if (name === "close") return ORDER_OF_CALLS.length + 1;
  return ORDER_OF_CALLS.includes(name) ? ORDER_OF_CALLS.indexOf(name) : ORDER_OF_CALLS.length;
}

/**
 * The plans with one fault at each call that it fits. The restart that follows is healthy, so it also
 * stands for the one that ends every run.
 */
function trialsOf({ plan, calls }: Watched, fault: CallFault): Plan[] {
  const { before, watch: { operation } } = splitAtWatch(plan);
  const fitting = calls.filter(fault.fits).sort((a, b) => rankOf(a) - rankOf(b));
  return inTurns(samplesOfLike(fitting)).map((at, i) => {
    // A second maintenance may build on what the first has forgotten, or hide what it has damaged.
    const again = operation.do === "maintain" && i % 2 === 1 ? [operation] : [];
    const failing = { do: "fail-call", operation, at, fault } as const;
    return { ...plan, steps: [...before, failing, ...again, ...parseSchedule("crash all")] };
  });
}

/** Half of the trials are single errors, and the other faults share the rest. */
function allTrialsOf(watched: Watched): Plan[] {
  const [single, ...others] = CALL_FAULTS.map((fault) => trialsOf(watched, fault));
  return inTurns([single!, inTurns(others)]);
}

/** The quick sample has single errors and short reads, at the calls that change nothing. */
function sampleOfRecovery({ plan, calls }: Watched): Plan[] {
  const reading = calls.filter(({ name }) => ORDER_OF_CALLS.includes(name));
  const [single, short] = CALL_FAULTS.map((fault) => trialsOf({ plan, calls: reading }, fault));
  return [...short!.slice(0, 2), ...single!];
}

/** @param stepsFor For each run: the steps after the start, of which the last is watched. */
function failedCallsOf(
  subject: string,
  mechanism: Mechanism,
  limit: number,
  stepsFor: (store: Store) => readonly string[],
  trialsFor = allTrialsOf,
): Scenario {
  return {
    name: `failed-calls-of-${subject}`,
    summary:
      `Each system call of the store's ${subject} fails in turn. No answer is wrong, and a ` +
      "healthy restart has every commit.",
    mechanisms: [mechanism],
    about: ["watch", ...CALL_FAULTS.map(({ name }) => name)],
    plans(store, { seed }) {
      const start = supportedSteps(parseSchedule(START), store);
      const endings = stepsFor(store).map(parseSchedule);
      const reason = whyUnavailable(CALL_FAULTS[0]!.name, store) ??
        (endings.length === 0 ? "the store has no `maintenance`" : undefined) ??
        whyUnsupported(endings.flat(), store) ?? whyNoWatch(store);
      const workload = { maxValueSize: MAX_VALUE_SIZE };
      return reason ??
        endings.map((steps) => ({
          seed,
          steps: [...start, ...steps],
          workload,
          lacksRestart: true,
        }));
    },
    followUps(watched, _, { seed, states = limit }) {
      const all = inTurns(rotated(watched, seed).map(trialsFor));
      // The variants of a store mostly make the same calls, and take turns at those.
      const failingIn = ({ steps }: Plan) => stepText(steps.find((one) => one.do === "fail-call")!);
      const alike = [...Map.groupBy(all, failingIn).values()];
      return sampleOf(alike.map((plans, i) => plans[i % plans.length]!), states, "failed calls");
    },
  };
}

const RECOVERY = ["crash all; watch heal all"];
const MARKED = "mark v1 m1; commit 1";

export const FAILED_CALLS: readonly Scenario[] = [
  {
    ...failedCallsOf("", "ordered commit", LIMITS.sample, () => RECOVERY, sampleOfRecovery),
    name: "failed-calls-sample",
    summary: "Some opens, reads and stats of a recovery fail in turn, and nothing is lost.",
  },
  {
    ...failedCallsOf("recovery", "ordered commit", LIMITS.recovery, () => RECOVERY),
    triesEachVariant: true,
  },
  failedCallsOf(
    "reads",
    "ordered commit",
    LIMITS.other,
    ({ maintenance: [first] }) => [first ? `maintain v1 ${first}; watch read` : "watch read"],
  ),
  {
    ...failedCallsOf("commits", "ordered commit", LIMITS.other, () => ["watch commit 1"]),
    triesEachVariant: true,
  },
  failedCallsOf(
    "maintenance",
    "ordered commit",
    LIMITS.maintenance,
    ({ maintenance }) => maintenance.map((name) => `watch maintain v1 ${name}`),
  ),
  failedCallsOf("marks", "backtrack", LIMITS.other, () => ["watch mark v1 m1"]),
  failedCallsOf(
    "backtracks",
    "backtrack",
    LIMITS.other,
    () => [`${MARKED}; watch backtrack v1 m1`],
  ),
  failedCallsOf("clones", "clones", LIMITS.other, () => ["watch clone v1 v2"]),
];
