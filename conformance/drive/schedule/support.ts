/**
 * Which steps a store can take, by its declarations, and which of those this machine can carry out.
 *
 * @module
 */
import { Health, losesData } from "../../../spec/history/mod.ts";
import { type Fault, faultNamed, requestOf } from "../faults/of_nodes.ts";
import { callFaultNamed } from "../faults/of_calls.ts";
import { requestFaultNamed } from "../faults/of_requests.ts";
import type { Store } from "../api/adapter.ts";
import { isKnownOfFeed } from "./known_failures.ts";
import { isRole, NodeLayout, type NodeSet } from "./node_sets.ts";
import type { Plan } from "./plan.ts";
import {
  actionOf,
  actionsIn,
  type CompoundStep,
  type During,
  faultsIn,
  type KindedOperation,
  needsBucket,
  needsInterceptor,
  nodesAtPoint,
  operationsInside,
  type OuterOperation,
  partsOf,
  type Schedule,
  type Step,
  stepText,
  withOperations,
} from "./step.ts";

const TOO_FEW_NODES = "the store has too few nodes";
const NO_NODE = "the store has several nodes, so a system call needs its node, as in `on node2`";
const NO_WRITER = "the store has no `writer`, so no fault can target its writer";

/** Why two operations cannot overlap. */
export const TAKES_TURNS =
  "the store's calls cannot overlap, because it does not declare `connections`";

/** Why a store's system calls cannot be intercepted, although the machine allows that. */
export const CANNOT_START_INTERCEPTED =
  "the store does not start while its system calls are intercepted: it may need io_uring or AIO";

/** The request that all steps at system calls need. */
export const INTERCEPT_CALL = "intercept-call";

/** The request that a step at a message needs. */
export const INTERCEPT_MESSAGE = "intercept-message";

function whyNoRequest(request: string, store: Store): string | undefined {
  if (store.capabilities.includes(request)) return undefined;
  const isOfTestbed = ["load", "intercept", INTERCEPT_CALL, INTERCEPT_MESSAGE].includes(request);
  return store.unavailable[request] ??
    (isOfTestbed ? "the store is not on the testbed" : `the store has no ${request}`);
}

/** Has a store only one node, and no instance beside it? */
export function isAlone(store: Store): boolean {
  return new NodeLayout(store).all.length === 1;
}

function whyUndeclared({ declaration }: Fault, { survivesPowerCuts, tolerates }: Store) {
  const isDeclared = {
    "power cuts": survivesPowerCuts,
    "a disk with older contents": (tolerates.reverted ?? "none") !== "none",
  };
  return declaration && !isDeclared[declaration]
    ? `the store does not declare that it survives ${declaration}`
    : undefined;
}

/** Why a store cannot have a fault or take an operation at all, or undefined. */
export function whyUnavailable(action: string, store: Store): string | undefined {
  const fault = faultNamed(action);
  if (fault?.isFromStorage && !Array.isArray(store.instances)) {
    return "the store has no role without data";
  }
  if (fault !== undefined) {
    return whyUndeclared(fault, store) ?? whyNoRequest(requestOf(fault), store) ??
      (fault.spares && store.nodes.length <= fault.spares ? TOO_FEW_NODES : undefined);
  }
  if (requestFaultNamed(action) !== undefined) return whyNoRequest("intercept", store);
  if (callFaultNamed(action) !== undefined) {
    return store.unavailable[action] ?? whyNoRequest(INTERCEPT_CALL, store);
  }
  if (action === "overlap") return store.unavailable[action];
  if (action === "interrupt") return undefined;
  if (action === "resume-readers") return whyNoRequest("changes", store);
  if (action === "stop-archiver" || action === "hide-object") {
    const request = action === "hide-object" ? action : "archiver";
    return whyNoRequest("restore", store) ?? whyNoRequest(request, store);
  }
  if (action === "prepare") return whyNoRequest("begin", store) ?? whyNoRequest(action, store);
  if (action === "at-message") return whyNoRequest(INTERCEPT_MESSAGE, store);
  if (action === "outgrow-log") {
    const isDeclared = (store.trimsLogAfter.commits ?? store.trimsLogAfter.bytes) !== undefined;
    return store.unavailable[action] ??
      (isDeclared ? undefined : "the store does not declare `trimsLogAfter`");
  }
  if (action === "use") {
    return store.connections ? undefined : "the store does not declare `connections`";
  }
  // A removed node is wiped before it is added again.
  if (action !== "remove-member") return whyNoRequest(action, store);
  return whyNoRequest(action, store) ?? whyNoRequest("wipe", store);
}

/** @param fault The fault that the nodes get. A removal counts as a wipe. */
function whyNoTarget(set: NodeSet, fault: Fault, store: Store): string | undefined {
  if (isRole(set) && set.kind !== "writer") return whyNoRequest(INTERCEPT_MESSAGE, store);
  if (isRole(set)) {
    const isEmpty = set.isInverted && store.nodes.length === 1;
    if (!store.capabilities.includes("writer")) return NO_WRITER;
    return isEmpty ? TOO_FEW_NODES : undefined;
  }
  if (set.kind === "losable" && store.tolerates.wiped === "none") {
    return "the store does not declare that it survives a wiped disk";
  }
  const layout = new NodeLayout(store);
  const nodes = layout.select(set);
  const spared = layout.storage.filter((node) => !nodes.includes(node));
  if (nodes.length === 0 || spared.length < (fault.spares ?? 0)) return TOO_FEW_NODES;
  if (!losesData(fault.effect) || new Health(store).canLose(nodes, fault.effect)) return undefined;
  return "the store does not declare that it survives the loss of that much data";
}

function whyNoCallsOn(set: NodeSet, store: Store): string | undefined {
  const isInstance = set.kind === "writer" && Array.isArray(store.instances);
  return whyNoRequest(INTERCEPT_CALL, store) ?? whyNoTarget(set, faultNamed("crash")!, store) ??
    (isInstance ? "the writer holds no data" : undefined);
}

function whyNoKind({ do: verb, kind }: KindedOperation, { kinds }: Store): string | undefined {
  if (kind === undefined || kinds[verb]?.includes(kind)) return undefined;
  return `the store has no ${verb} by ${kind}`;
}

function whyNoClientOn(set: NodeSet, store: Store): string | undefined {
  if (store.fixedLeader !== undefined) return "the store has a fixed leader";
  const layout = new NodeLayout(store);
  const hasFrontend = isRole(set) || layout.frontendsAmong(layout.select(set)).length > 0;
  return hasFrontend ? undefined : "the store's storage nodes take no transactions";
}

function whyNoReadersOn(set: NodeSet, store: Store): string | undefined {
  const layout = new NodeLayout(store);
  if (isRole(set)) return whyNoTarget(set, faultNamed("crash")!, store);
  const hasFrontend = layout.frontendsAmong(layout.select(set)).length > 0;
  return hasFrontend ? undefined : "the store's storage nodes serve no readers";
}

/**
 * Does a run have readers of the store's change feed? Their system calls and requests would shift the
 * points of a trial, and enter a recording. A run that is limited by time ends at its first violation,
 * which must not be a known failure of the feed.
 */
export function hasReaders(plan: Plan, store: Store): boolean {
  const { steps, isRecorded, seconds, lacksReaders } = plan;
  if (lacksReaders) return false;
  const hasPoints = steps.some((step) =>
    step.do === "watch" || step.do === "during" && ["call", "request"].includes(step.at.kind)
  );
  const wouldEndEarly = seconds !== undefined && store.knownFailures.some(isKnownOfFeed);
  return store.capabilities.includes("changes") && !hasPoints && !isRecorded && !wouldEndEarly;
}

/**
 * Any two requests overlap on two connections. On one, maintenance runs beside the others, and the
 * transactions of a server beside all but a backtrack.
 */
export function whyNoOverlap(
  first: OuterOperation,
  second: OuterOperation,
  store: Store,
): string | undefined {
  const verbs = [first.do, second.do].map((verb) => verb === "read" ? "commit" : verb);
  const isTwice = stepText(first) === stepText(second);
  const isInBackground = store.backgroundMaintenance && verbs.includes("maintain") && !isTwice;
  const isOnServer = !store.batches && verbs.includes("commit") && !verbs.includes("backtrack");
  return store.connections || isInBackground || isOnServer ? undefined : TAKES_TURNS;
}

function whyNoPoint(step: CompoundStep, store: Store): string | undefined {
  if (needsBucket(step)) return whyNoRequest("intercept", store);
  if (step.do === "during" && (step.at.kind === "time" || step.at.kind === "message")) {
    return undefined;
  }
  const on = nodesAtPoint(step);
  if (on !== undefined) return whyNoCallsOn(on, store);
  return whyNoRequest(INTERCEPT_CALL, store) ?? (isAlone(store) ? undefined : NO_NODE);
}

function whyNoDuring(step: During, store: Store): string | undefined {
  const overlaps = operationsInside(step).map((inner) =>
    whyNoOverlap(step.operation, inner, store)
  );
  return whyUnavailable(actionOf(step), store) ?? overlaps.find(Boolean) ?? whyNoPoint(step, store);
}

function whyUnsupportedAlone(step: Step, store: Store): string | undefined {
  switch (step.do) {
    case "inject":
      return whyUnavailable(step.fault.name, store) ?? whyNoTarget(step.on, step.fault, store);
    case "during":
      return whyNoDuring(step, store);
    case "watch":
      return whyNoPoint(step, store);
    case "fill-bystander":
      return store.bystander ? undefined : "the store does not declare `bystander`";
    case "remove-member":
      return whyUnavailable(step.do, store) ?? whyNoTarget(step.on, faultNamed("wipe")!, store);
    case "maintain": {
      const isKnown = ["all", "next", ...store.maintenance].includes(step.operation);
      return whyUnavailable(step.do, store) ??
        (isKnown ? undefined : `the store has no maintenance ${step.operation}`);
    }
    case "bulk-delete":
      return store.deletes ? undefined : "the store does not declare `deletes`";
    case "begin-moment":
    case "moment":
      return whyUnavailable("restore", store);
    case "start-archiver":
      return whyUnavailable("stop-archiver", store);
    case "read-held":
    case "commit-held":
    case "roll-back-held":
      return whyUnavailable("begin", store);
    case "restore":
    case "stop-archiver":
    case "begin":
    case "prepare":
      return whyUnavailable(actionOf(step), store);
    case "start-readers":
    case "stop-readers":
    case "resume-readers":
      return whyUnavailable("resume-readers", store) ??
        ("on" in step ? whyNoReadersOn(step.on!, store) : undefined);
    case "roam":
      return whyNoClientOn({ kind: "all" }, store);
    case "client-on":
      return whyNoClientOn(step.on, store);
    case "mark":
    case "backtrack":
    case "clone":
      return whyUnavailable(step.do, store) ?? whyNoKind(step, store);
    case "outgrow-log":
    case "add-member":
    case "failover":
    case "expire":
    case "delete":
    case "use":
      return whyUnavailable(step.do, store);
    default:
      return undefined;
  }
}

/** Why a store cannot take all of some steps, or undefined. The answer is the same on every machine. */
export function whyUnsupported(steps: Schedule, store: Store): string | undefined {
  const parts = steps.flatMap(partsOf);
  return parts.values().map((step) => whyUnsupportedAlone(step, store)).find(Boolean);
}

/** The given steps that a store can take. */
export function supportedSteps(steps: Schedule, store: Store): Schedule {
  return steps.filter((step) => whyUnsupported([step], store) === undefined);
}

/** What this machine needs for a fault or an operation, if it lacks anything. */
export function lackFor(action: string, { untestable }: Store): string | undefined {
  const fault = faultNamed(action);
  if (callFaultNamed(action) !== undefined) return untestable[INTERCEPT_CALL];
  if (action === "at-message") return untestable[INTERCEPT_MESSAGE];
  return untestable[fault ? requestOf(fault) : action];
}

/** Why this machine cannot watch a step, or undefined. This does not fail a suite. */
export function whyNoWatch(store: Store): string | undefined {
  const lack = lackFor(INTERCEPT_CALL, store);
  return lack && `this machine cannot intercept system calls: it ${lack}`;
}

/** The actions of a plan that this machine cannot carry out. */
export function untestableIn({ steps, isRecorded }: Plan, store: Store): string[] {
  const actions = faultsIn(steps).map(({ name }) => name);
  if (isRecorded) actions.push("load");
  if (actionsIn(steps).includes("at-message")) actions.push("at-message");
  if (steps.some(needsInterceptor)) actions.push(INTERCEPT_CALL);
  return actions.filter((action) => lackFor(action, store) !== undefined);
}

/** Can this machine try the store's crash states, which test whether it survives power cuts? */
export function hasCrashStates(store: Store): boolean {
  return whyUnavailable("load", store) === undefined && lackFor("load", store) === undefined;
}

/**
 * Replaces the maintenance `all` by each of a store's operations, and `next` by the operations in
 * turn. A compound step is taken once for each operation.
 */
export function withNamedMaintenance(steps: Schedule, { maintenance }: Store): Schedule {
  if (maintenance.length === 0) return steps;
  let turns = 0;
  const named = (step: Step, all: string): Step => {
    if (step.do !== "maintain") return step;
    if (step.operation === "all") return { ...step, operation: all };
    if (step.operation !== "next") return step;
    turns++;
    return { ...step, operation: maintenance[(turns - 1) % maintenance.length]! };
  };
  return steps.flatMap((step) => {
    const hasAll = partsOf(step).some((part) => part.do === "maintain" && part.operation === "all");
    const forms = hasAll ? maintenance : [""];
    return forms.map((all) => withOperations(step, (part) => named(part, all)));
  });
}
