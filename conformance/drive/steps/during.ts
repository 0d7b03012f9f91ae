/**
 * The steps that act inside an operation. `../run/during.ts` carries them out.
 *
 * @module
 */
import { INTERCEPT_CALL, isAlone, whyNoRequest } from "../schedule/support.ts";
import {
  type CompoundStep,
  type During,
  isDuring,
  needsBucket,
  nodesAtPoint,
  operationsInside,
  type Step,
  stepText,
  type Watch,
} from "../schedule/step.ts";
import type { Store } from "../api/adapter.ts";
import type { Action, Episode, Subject, Verb } from "./subject.ts";
import { Draft, type Move } from "./draft.ts";
import { HEAL_ALL } from "./walk.ts";
import { drawFaulty, proposeFault, whyNoTarget } from "./faults.ts";
import { actionAtPoint, takeCompound } from "../run/during.ts";
import { crash } from "../faults/of_nodes.ts";
import { ALL, hasRole } from "../schedule/node_sets.ts";
import { REQUEST_FAULTS } from "../faults/of_requests.ts";
import { CALL_FAULTS } from "../faults/of_calls.ts";

const NO_NODE = "the store has several nodes, so a system call needs its node, as in `on node2`";

/** Why two operations cannot overlap. */
export const TAKES_TURNS =
  "the store's calls cannot overlap, because it does not declare `connections`";

/**
 * Any two requests overlap on two connections. On one, maintenance runs beside the others, and the
 * transactions of a server beside all but a backtrack.
 */
export function whyNoOverlap(first: Step, second: Step, store: Store): string | undefined {
  const verbs = [first.do, second.do].map((verb) => verb === "read" ? "commit" : verb);
  const isTwice = stepText(first) === stepText(second);
  const isInBackground = store.backgroundMaintenance && verbs.includes("maintain") && !isTwice;
  const isOnServer = !store.batches && verbs.includes("commit") && !verbs.includes("backtrack");
  return store.connections || isInBackground || isOnServer ? undefined : TAKES_TURNS;
}

function whyNoPoint(step: CompoundStep, store: Store): string | undefined {
  if (needsBucket(step)) return whyNoRequest("intercept", store);
  if (isDuring(step) && step.at.kind !== "call") return undefined;
  const on = nodesAtPoint(step);
  const reason = whyNoRequest(INTERCEPT_CALL, store);
  if (on === undefined) return reason ?? (isAlone(store) ? undefined : NO_NODE);
  const isInstance = hasRole(on, "writer") && Array.isArray(store.instances);
  return reason ?? whyNoTarget(on, crash, store) ??
    (isInstance ? "the writer holds no data" : undefined);
}

const during: Verb<During> = {
  name: "during",
  example: "during mark v1 m1 at 30% crash all",
  meaning: "something happens [inside an operation](#inside-an-operation)",
  actionOf: actionAtPoint,
  whyUnsupported: (step, store) =>
    operationsInside(step).map((inner) => whyNoOverlap(step.outer, inner, store)).find(Boolean) ??
      whyNoPoint(step, store),
  take: takeCompound,
};

const watch: Verb<Watch> = {
  name: "watch",
  example: "watch heal all",
  meaning:
    "records the system calls of an operation; `on node2` those of that node, and `on bucket` its requests",
  whyUnsupported: whyNoPoint,
  take: takeCompound,
};

/** The operations whose duration a run measures, so that a point in time means something in them. */
const hasPoints = ({ name }: Move) =>
  ["mark", "backtrack", "clone", "maintain", "failover"].includes(name);

const CRASH_ALL = { do: crash.name, on: ALL };

/** Draws an operation and a fault for it, or else takes nodes away and kills them as they return. */
function drawInterruption(draft: Draft): Pick<During, "outer" | "meanwhile"> {
  const outer = draft.chance(0.75) ? draft.propose("operation", hasPoints) : undefined;
  const fault = proposeFault(draft, "death", "absence", "network", "disk") ?? CRASH_ALL;
  if (outer !== undefined) return { outer, meanwhile: [fault] };
  draft.add(proposeFault(draft, "death", "erasure") ?? CRASH_ALL);
  const death = proposeFault(draft, "death") ?? CRASH_ALL;
  return {
    outer: HEAL_ALL,
    meanwhile: [{ ...death, on: draft.chance(0.5) ? ALL : drawFaulty(draft) }],
  };
}

const INTERRUPTED_OPERATIONS: Episode = {
  name: "interrupted-operations",
  summary:
    "Faults come inside operations, recoveries and repairs, at the start and at drawn moments.",
  weight: 3,
  draw(draft) {
    for (const percent of [0, draft.upTo(99), draft.upTo(99)]) {
      const step: During = {
        do: "during",
        at: { kind: "time", percent },
        ...drawInterruption(draft),
      };
      draft.add(step, HEAL_ALL);
      draft.pause();
    }
  },
};

export const INTERRUPTIONS: Subject = {
  name: "interruptions",
  summary: "faults inside operations",
  mechanism: "ordered commit",
  about: ["interrupt"],
  verbs: [during, watch],
  actions: [
    {
      name: "load",
      title: "crash state",
      group: "crash-states",
      isFault: true,
      isCause: false,
      request: "load",
    },
    ...REQUEST_FAULTS.map(({ name }) => (
      { name, title: "fault of a request", group: "requests", isFault: true, request: "intercept" }
    )),
    ...CALL_FAULTS.map(({ name }): Action => ({
      name,
      title: "failed call",
      group: "failed-calls",
      isFault: true,
      whyUnavailable: (store) => whyNoRequest(INTERCEPT_CALL, store),
    })),
    { name: "overlap", title: "overlap", group: "overlaps" },
    { name: "interrupt", title: "interrupted operation", isCause: false },
  ],
  episodes: [INTERRUPTED_OPERATIONS],
};
