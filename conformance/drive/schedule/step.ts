/**
 * The steps of a schedule, as data: what an operator does while clients run. `../steps/` defines their
 * verbs.
 *
 * @module
 */
import { crash, type Fault, faultNamed } from "../faults/of_nodes.ts";
import type { CallFault } from "../faults/of_calls.ts";
import type { RequestFault } from "../faults/of_requests.ts";
import type { CallPoint } from "../api/adapter.ts";
import { ALL, isRole, type NodeSet, nodeSetText } from "./node_sets.ts";

/** The arguments that a verb can take. The text of a step has them in this order. */
export interface StepArguments {
  readonly count?: number;
  readonly volume?: string;
  /** The name of a new volume. */
  readonly as?: string;
  readonly mark?: string;
  readonly moment?: string;
  /** The name of a maintenance operation. */
  readonly operation?: string;
  readonly connection?: string;
  readonly on?: NodeSet;
  /** The number of an archived object that is missing. */
  readonly without?: number;
  /** One of the store's kinds of mark, backtrack or clone. */
  readonly kind?: string;
}

/** One step of a schedule: a verb and its arguments. */
export interface Step extends StepArguments {
  readonly do: string;
}

/** The steps of one run. */
export type Schedule = readonly Step[];

/** The step that ends all faults. */
export const HEAL_ALL: Step = { do: "heal", on: ALL };

/** An operation of which a store may have several kinds. */
export type KindedOperation =
  & { readonly volume: string; readonly kind?: string }
  & (
    | { readonly do: "mark" | "backtrack"; readonly mark: string }
    | { readonly do: "clone"; readonly as: string; readonly mark?: string }
  );

/** An operation on a volume. */
export type VolumeOperation =
  | KindedOperation
  | { readonly do: "expire"; readonly volume: string; readonly mark: string }
  | { readonly do: "delete"; readonly volume: string }
  | { readonly do: "maintain"; readonly volume: string; readonly operation: string };

/** The beginning of a fault, which lasts until a `heal`. The verb is the name of the fault. */
export interface Injection extends Step {
  readonly on: NodeSet;
}

/** A place inside an operation. A system call or a request waits there until the step lets it go on. */
export type OperationPoint =
  /** A percentage of the time that the operation last took in the run. */
  | { readonly kind: "time"; readonly percent: number }
  /** A system call on the store's files. In a cluster, its node is `on`, or else the first that gets a fault. */
  | CallPoint & { readonly kind: "call"; readonly on?: NodeSet }
  /** A message between two nodes, by its number since their link was silent. */
  | { readonly kind: "message"; readonly number: number }
  /** A request to object storage, by its number among the requests that the error applies to. */
  | { readonly kind: "request"; readonly access: "read" | "write"; readonly number: number };

/**
 * An operation with an error, faults or other operations at one of its points. The faults are then
 * healed, and the operation is repeated if a fault or the error made it fail.
 */
export interface During extends Step {
  readonly do: "during";
  /** The operation that has the point. A `heal` stands for a recovery, a repair or a catch-up. */
  readonly outer: Step;
  readonly at: OperationPoint;
  /** The answer that the system call or the request gets. */
  readonly error?: CallFault | RequestFault;
  /** The steps at the point, in order. An operation runs on a second connection, if the store has one. */
  readonly meanwhile: Schedule;
}

/** An operation whose points are recorded, so that later runs can act at them. */
export interface Watch extends Step {
  readonly do: "watch";
  readonly outer: Step;
  /** True to record requests to object storage, and not the system calls of `on` or of the only node. */
  readonly isOnBucket?: true;
}

/** A step that has an operation in it. */
export type CompoundStep = During | Watch;

/** Does a step act at a point of an operation? */
export const isDuring = (step: Step): step is During => step.do === "during";

/** Does a step record the points of an operation? */
export const isWatch = (step: Step): step is Watch => step.do === "watch";

/** Does a step contain an operation? */
export const isCompound = (step: Step): step is CompoundStep => isDuring(step) || isWatch(step);

/** The fault that a step begins, if it begins one. */
export const faultOf = (step: Step): Fault | undefined => faultNamed(step.do);

/** Does a step begin a fault? */
export const isInjection = (step: Step): step is Injection => faultOf(step) !== undefined;

/** Is a step an operation that the store carries out on a volume? */
export function isOnVolume(step: Step): step is VolumeOperation {
  return step.volume !== undefined && step.do !== "idle";
}

/** The text of a step, such as `crash az1` or `during mark v1 m1 at 30% crash all`. */
export function stepText(step: Step): string {
  if (isDuring(step)) {
    const parts = [step.error?.name, step.meanwhile.map(stepText).join(", ")].filter(Boolean);
    return `during ${stepText(step.outer)} at ${pointText(step.at)} ${parts.join(" while ")}`;
  }
  const { count, volume, as, mark, moment, operation, connection, without, kind } = step;
  const on = step.on && nodeSetText(step.on);
  if (isWatch(step)) {
    const place = step.isOnBucket ? "bucket" : on;
    return `watch ${stepText(step.outer)}${place ? ` on ${place}` : ""}`;
  }
  const words = [step.do, count, volume, as, mark, moment, operation, connection, on];
  if (without !== undefined) words.push("without", without);
  if (kind !== undefined) words.push("by", kind);
  return words.filter((word) => word !== undefined).join(" ");
}

function pointText(at: OperationPoint): string {
  if (at.kind === "time") return `${at.percent}%`;
  if (at.kind === "message") return `${at.kind} ${at.number}`;
  if (at.kind === "request") return `${at.access} ${at.number}`;
  return `${callKindOf(at)} ${at.number}${at.on ? ` on ${nodeSetText(at.on)}` : ""}`;
}

/** A kind of system call on a kind of file, as `read(db/*.log)`. */
export function callKindOf({ name, path }: Omit<CallPoint, "number">): string {
  return `${name}(${path})`;
}

/** The steps at the point of a `during`, with the kill that its error may bring. */
export function innerStepsOf({ error, meanwhile }: During): Schedule {
  const kills = error !== undefined && "kills" in error;
  return kills ? [...meanwhile, { do: crash.name, on: ALL }] : meanwhile;
}

/** The faults that begin at the point of a `during`. */
export function faultsInside(step: During): Injection[] {
  return innerStepsOf(step).filter(isInjection);
}

/** The operations that run at the point of a `during`. */
export function operationsInside({ meanwhile }: During): Schedule {
  return meanwhile.filter((inner) => !faultOf(inner) && inner.do !== "wait");
}

/** The nodes whose system calls a step needs, if the step names nodes. */
export function nodesAtPoint(step: CompoundStep): NodeSet | undefined {
  if (isWatch(step)) return step.on;
  return step.at.kind === "call" && step.at.on || faultsInside(step)[0]?.on;
}

/** Does a step need the store's system calls to be intercepted? */
export function needsInterceptor(step: Step): boolean {
  if (isWatch(step)) return !step.isOnBucket;
  if (isDuring(step)) return step.at.kind === "call" || step.meanwhile.some(needsInterceptor);
  return faultOf(step)?.needs === "interceptor";
}

/** Does a step act at the store's requests to object storage? */
export function needsBucket(step: Step): boolean {
  return isWatch(step) ? step.isOnBucket === true : isDuring(step) && step.at.kind === "request";
}

/**
 * Must the system calls of all nodes be intercepted from the start of a run, which slows each call? For
 * a killed node, that can begin with the restart whose call is held. A watch intercepts all nodes, and so
 * shows whether the store starts at all while it is intercepted.
 */
export function beginsIntercepted(steps: Schedule): boolean {
  return steps.some((step, i) => needsInterceptor(step) && !holdsRestart(step, steps.slice(0, i)));
}

/** Is the point of a step a call of a node that is still dead from the last fault before the step? */
function holdsRestart(step: Step, before: Schedule): boolean {
  if (!isDuring(step) || step.at.kind !== "call") return false;
  const on = nodesAtPoint(step) ?? ALL;
  if (isRole(on)) return false;
  const last = before.flatMap(partsOf).findLast((one) => "on" in one);
  return last?.do === crash.name && nodeSetText(last.on!) === nodeSetText(on);
}

/**
 * Does a new part of a schedule begin before an index? The runs of a batch take their schedules part by
 * part, and a kill or an overlap is a part of its own.
 */
export function beginsPart(steps: Schedule, index: number): boolean {
  return [steps[index - 1], steps[index]].some((step) =>
    step !== undefined && (isDuring(step) ? step.meanwhile.length > 0 : isInjection(step))
  );
}

/** Is a step an operation of which a store may have several kinds? */
export function hasKinds(step: Step): step is KindedOperation {
  return step.do === "mark" || step.do === "backtrack" || step.do === "clone";
}

/** An operation that the operator has requested must be able to end. A takeover is left to the store. */
export function healsItsFaults({ outer }: During): boolean {
  return outer.do !== "takeover";
}

/** The steps that a step consists of, in order. A compound step among them stands for its point. */
export function partsOf(step: Step): Step[] {
  if (!isCompound(step)) return [step];
  if (isWatch(step)) return [step.outer, step];
  const remedies = (healsItsFaults(step) ? faultsInside(step) : []).map(({ on }): Step => ({
    do: "heal",
    on,
  }));
  return [step.outer, step, ...innerStepsOf(step), ...remedies];
}

/** Replaces a plain step, or each step inside a compound step, by a step with the same verb. */
export function withOperations(step: Step, replace: (step: Step) => Step): Step {
  if (!isCompound(step)) return replace(step);
  const outer = replace(step.outer);
  const replaced: CompoundStep = isWatch(step)
    ? { ...step, outer }
    : { ...step, outer, meanwhile: step.meanwhile.map(replace) };
  return replaced;
}

/** The steps of a schedule that act inside an operation. */
export function duringsIn(steps: Schedule): During[] {
  return steps.filter(isDuring);
}

/**
 * The site of a trial. Failures at one site count as one loss: the same kind of call failed or was
 * short, the same error hit the same operation, or the same operations or faults overlapped.
 */
export function siteOf(steps: Schedule): string | undefined {
  const step = steps.findLast(isDuring);
  if (step === undefined) return undefined;
  const { outer, at, error } = step;
  const nameOf = (one: Step) => one.operation ?? one.do;
  if (at.kind === "call" && error !== undefined) {
    return `${callKindOf(at)} ${"error" in error ? "fails" : "is short"}`;
  }
  if (error !== undefined) return `${error.name} in ${nameOf(outer)}`;
  const [fault] = faultsInside(step);
  if (fault === undefined) return `${nameOf(step.meanwhile.at(-1)!)} in ${nameOf(outer)}`;
  return at.kind === "call" ? `${fault.do} at ${at.path}` : undefined;
}

/** The faults of a schedule, each once. */
export function faultsIn(steps: Schedule): Fault[] {
  return [...new Set(steps.flatMap(partsOf).flatMap((step) => faultOf(step) ?? []))];
}
