/**
 * The steps of a schedule: what an operator does while clients run. `docs/reference/steps.md` lists
 * them, and `step_grammar.ts` parses their text.
 *
 * @module
 */
import { crash, type Fault } from "../faults/of_nodes.ts";
import type { CallFault } from "../faults/of_calls.ts";
import type { RequestFault } from "../faults/of_requests.ts";
import type { CallPoint } from "../api/adapter.ts";
import { isRole, type NodeSet, nodeSetText } from "./node_sets.ts";

/** A step that only the clients take. */
export type LoadStep =
  | {
    readonly do: "commit" | "wait" | "linger" | "clients" | "bulk-insert";
    readonly count: number;
  }
  | { readonly do: "outlast" | "cross-reads" | "stay-reading" | "full-load" | "bulk-delete" }
  | { readonly do: "read" | "roam" | "fill-bystander" | "outgrow-log" }
  | { readonly do: "client-on"; readonly on: NodeSet }
  | { readonly do: "idle"; readonly volume: string };

/** A step that only the readers of a change feed take. */
export type ReaderStep =
  | { readonly do: "start-readers" | "stop-readers" }
  | { readonly do: "resume-readers"; readonly on?: NodeSet };

/** A step on the continuous backup of the first volume. `without` is the number of a missing object. */
export type ArchiveStep =
  | { readonly do: "begin-moment" | "moment"; readonly moment: string }
  | { readonly do: "restore"; readonly moment: string; readonly without?: number }
  | { readonly do: "stop-archiver" | "start-archiver" };

/** A step on the held transaction. */
export interface HoldStep {
  readonly do: "begin" | "prepare" | "read-held" | "commit-held" | "roll-back-held";
}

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

/** Something that the operator asks of the store, and that takes time. */
export type StepOperation =
  | VolumeOperation
  | { readonly do: "failover"; readonly to?: NodeSet }
  | { readonly do: "takeover" }
  | { readonly do: "heal" | "remove-member" | "add-member"; readonly on: NodeSet };

/** The beginning of a fault, which lasts until a `heal`. */
export interface Injection {
  readonly do: "inject";
  readonly fault: Fault;
  readonly on: NodeSet;
}

/** What one connection does in one request. */
export type ConnectionStep = { readonly do: "commit"; readonly count: 1 } | VolumeOperation;

/** An operation that can have points. A `heal` stands for a recovery, a repair or a catch-up. */
export type OuterOperation = StepOperation | ConnectionStep | { readonly do: "read" };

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

/** A step that can happen at a point. An operation runs on a second connection, if the store has several. */
export type InnerStep =
  | Injection
  | ConnectionStep
  | { readonly do: "read" }
  | { readonly do: "wait"; readonly count: number };

/**
 * An operation with an error, faults or other operations at one of its points. The faults are then
 * healed, and the operation is repeated if a fault or the error made it fail.
 */
export interface During {
  readonly do: "during";
  readonly operation: OuterOperation;
  readonly at: OperationPoint;
  /** The answer that the system call or the request gets. */
  readonly error?: CallFault | RequestFault;
  /** The steps at the point, one after another. */
  readonly meanwhile: readonly InnerStep[];
}

/** An operation whose points are recorded, so that later runs can act at them. */
export interface Watch {
  readonly do: "watch";
  readonly operation: OuterOperation;
  /** Whose system calls are recorded, or `bucket` for requests. Default: the calls of the only node. */
  readonly on?: NodeSet | "bucket";
}

/** A step that has an operation in it. */
export type CompoundStep = During | Watch;

/** One step of a schedule. */
export type Step =
  | LoadStep
  | ReaderStep
  | ArchiveStep
  | HoldStep
  | StepOperation
  | Injection
  | CompoundStep
  | { readonly do: "use"; readonly connection: string };

/** The steps of one run. */
export type Schedule = readonly Step[];

/** The text of a step, such as `crash az1` or `during mark v1 m1 at 30% crash all`. */
export function stepText(step: Step): string {
  switch (step.do) {
    case "inject":
      return `${step.fault.name} ${nodeSetText(step.on)}`;
    case "during": {
      const parts = [step.error?.name, step.meanwhile.map(stepText).join(", ")].filter(Boolean);
      return `during ${stepText(step.operation)} at ${pointText(step.at)} ${parts.join(" while ")}`;
    }
    case "watch": {
      const place = typeof step.on === "object" ? nodeSetText(step.on) : step.on;
      return `watch ${stepText(step.operation)}${place ? ` on ${place}` : ""}`;
    }
    case "commit":
    case "wait":
    case "linger":
    case "clients":
    case "bulk-insert":
      return `${step.do} ${step.count}`;
    case "heal":
    case "remove-member":
    case "add-member":
    case "client-on":
      return `${step.do} ${nodeSetText(step.on)}`;
    case "failover":
      return step.to ? `failover ${nodeSetText(step.to)}` : step.do;
    case "resume-readers":
      return step.on ? `${step.do} ${nodeSetText(step.on)}` : step.do;
    case "begin-moment":
    case "moment":
      return `${step.do} ${step.moment}`;
    case "restore":
      return `restore ${step.moment}${
        step.without === undefined ? "" : ` without ${step.without}`
      }`;
    case "expire":
      return `${step.do} ${step.volume} ${step.mark}`;
    case "mark":
    case "backtrack":
    case "clone": {
      const words = [step.do, step.volume, step.do === "clone" && step.as, step.mark];
      return [...words, step.kind && `by ${step.kind}`].filter(Boolean).join(" ");
    }
    case "maintain":
      return `maintain ${step.volume} ${step.operation}`;
    case "delete":
    case "idle":
      return `${step.do} ${step.volume}`;
    case "use":
      return `use ${step.connection}`;
    default:
      return step.do;
  }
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

/** Does a step contain an operation? */
export function isCompound(step: Step): step is CompoundStep {
  return step.do === "during" || step.do === "watch";
}

/** The steps at the point of a `during`, with the kill that its error may bring. */
export function innerStepsOf({ error, meanwhile }: During): readonly InnerStep[] {
  const kills = error !== undefined && "kills" in error;
  return kills ? [...meanwhile, { do: "inject", fault: crash, on: { kind: "all" } }] : meanwhile;
}

/** The faults that begin at the point of a `during`. */
export function faultsInside(step: During): Injection[] {
  return innerStepsOf(step).filter((inner) => inner.do === "inject");
}

/** The operations that run at the point of a `during`. */
export function operationsInside({ meanwhile }: During): OuterOperation[] {
  return meanwhile.filter((inner) =>
    inner.do !== "inject" && inner.do !== "wait"
  ) as OuterOperation[];
}

/** The nodes whose system calls a step needs, if the step names nodes. */
export function nodesAtPoint(step: CompoundStep): NodeSet | undefined {
  if (step.do === "watch") return step.on === "bucket" ? undefined : step.on;
  return step.at.kind === "call" && step.at.on || faultsInside(step)[0]?.on;
}

/** Does a step need the store's system calls to be intercepted? */
export function needsInterceptor(step: Step): boolean {
  if (step.do === "inject") return step.fault.needs === "interceptor";
  if (step.do === "watch") return step.on !== "bucket";
  return step.do === "during" && (step.at.kind === "call" || step.meanwhile.some(needsInterceptor));
}

/** Does a step act at the store's requests to object storage? */
export function needsBucket(step: Step): boolean {
  return step.do === "watch"
    ? step.on === "bucket"
    : step.do === "during" && step.at.kind === "request";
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
  if (step.do !== "during" || step.at.kind !== "call") return false;
  const on: NodeSet = nodesAtPoint(step) ?? { kind: "all" };
  if (isRole(on)) return false;
  const last = before.flatMap(partsOf).findLast((one) => "on" in one);
  return last?.do === "inject" && last.fault === crash && nodeSetText(last.on) === nodeSetText(on);
}

/**
 * Does a new part of a schedule begin before an index? The runs of a batch take their schedules part by
 * part, and a kill or an overlap is a part of its own.
 */
export function beginsPart(steps: Schedule, index: number): boolean {
  return [steps[index - 1], steps[index]].some((step) =>
    step?.do === "inject" || step?.do === "during" && step.meanwhile.length > 0
  );
}

/** Is a step an operation of which a store may have several kinds? */
export function hasKinds(step: Step): step is KindedOperation {
  return step.do === "mark" || step.do === "backtrack" || step.do === "clone";
}

/** An operation that the operator has requested must be able to end. A takeover is left to the store. */
export function healsItsFaults({ operation }: During): boolean {
  return operation.do !== "takeover";
}

/** The steps that a step consists of, in order. A compound step among them stands for its point. */
export function partsOf(step: Step): Step[] {
  if (!isCompound(step)) return [step];
  if (step.do === "watch") return [step.operation, step];
  const remedies = (healsItsFaults(step) ? faultsInside(step) : []).map(({ on }): Step => ({
    do: "heal",
    on,
  }));
  return [step.operation, step, ...innerStepsOf(step), ...remedies];
}

/** Replaces a plain step, or each step inside a compound step, by a step with the same verb. */
export function withOperations(step: Step, replace: (step: Step) => Step): Step {
  if (!isCompound(step)) return replace(step);
  const operation = replace(step.operation) as OuterOperation;
  if (step.do === "watch") return { ...step, operation };
  return { ...step, operation, meanwhile: step.meanwhile.map(replace) as InnerStep[] };
}

/** The name by which reports count a step: that of its fault or its error, or else its verb. */
export function actionOf(step: Step): string {
  if (step.do === "inject") return step.fault.name;
  if (step.do === "moment") return "restore";
  if (step.do === "restore" && step.without !== undefined) return "hide-object";
  if (step.do !== "during") return step.do;
  if (step.at.kind === "message") return "at-message";
  return step.error?.name ?? (faultsInside(step).length > 0 ? "interrupt" : "overlap");
}

/** The steps of a schedule that act inside an operation. */
export function duringsIn(steps: Schedule): During[] {
  return steps.filter((step) => step.do === "during");
}

/** The last step of a schedule that acts inside an operation. */
export function lastDuringIn(steps: Schedule): During | undefined {
  return duringsIn(steps).at(-1);
}

/**
 * The site of a trial. Failures at one site count as one loss: the same kind of call failed or was
 * short, the same error hit the same operation, or the same operations or faults overlapped.
 */
export function siteOf(steps: Schedule): string | undefined {
  const step = lastDuringIn(steps);
  if (step === undefined) return undefined;
  const { operation, at, error } = step;
  const nameOf = (one: Step) => one.do === "maintain" ? one.operation : actionOf(one);
  if (at.kind === "call" && error !== undefined) {
    return `${callKindOf(at)} ${"error" in error ? "fails" : "is short"}`;
  }
  if (error !== undefined) return `${error.name} in ${nameOf(operation)}`;
  const [fault] = faultsInside(step);
  if (fault === undefined) return `${nameOf(step.meanwhile.at(-1)!)} in ${nameOf(operation)}`;
  return at.kind === "call" ? `${fault.fault.name} at ${at.path}` : undefined;
}

/** The actions of a schedule, each once. */
export function actionsIn(steps: Schedule): string[] {
  return [...new Set(steps.flatMap(partsOf).map(actionOf))];
}

/** The faults of a schedule, each once. */
export function faultsIn(steps: Schedule): Fault[] {
  const parts = steps.flatMap(partsOf);
  return [...new Set(parts.flatMap((step) => step.do === "inject" ? [step.fault] : []))];
}
