/**
 * The steps of a schedule: what an operator does while clients run. `docs/drive.md` explains them,
 * and `step_grammar.ts` parses their text.
 *
 * @module
 */
import { crash, type Fault } from "../faults/of_nodes.ts";
import type { CallFault } from "../faults/of_calls.ts";
import type { RequestFault } from "../faults/of_requests.ts";
import type { CallPoint } from "../api/adapter.ts";
import { type NodeSet, nodeSetText } from "./node_sets.ts";

/** A step that only the clients take. */
export type LoadStep =
  | { readonly do: "commit" | "wait" | "clients" | "bulk-insert"; readonly count: number }
  | { readonly do: "outlast" | "cross-reads" | "stay-reading" | "full-load" | "bulk-delete" }
  | { readonly do: "read" | "fill-bystander" | "outgrow-log" }
  | { readonly do: "client-on"; readonly on: NodeSet }
  | { readonly do: "idle"; readonly volume: string };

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
  | { readonly do: "heal" | "remove-member" | "add-member"; readonly on: NodeSet };

/** The beginning of a fault, which lasts until a `heal`. */
export interface Injection {
  readonly do: "inject";
  readonly fault: Fault;
  readonly on: NodeSet;
}

/** An operation with a fault inside it. The fault is then healed, and the operation repeated. */
export interface Interruption {
  readonly do: "interrupt";
  readonly operation: StepOperation;
  /**
   * When the fault begins: at a percentage of the time that the operation last took in the run, or at a
   * system call of the fault's first node, which waits meanwhile.
   */
  readonly at: number | CallPoint;
  readonly by: Injection;
}

/** What one connection does in one request. */
export type ConnectionStep = { readonly do: "commit"; readonly count: 1 } | VolumeOperation;

/** An operation with a fault at one of its requests to object storage. */
export interface Interception {
  readonly do: "intercept";
  /** A `heal` stands for the writes with which a store opens. */
  readonly operation: ConnectionStep | { readonly do: "heal"; readonly on: NodeSet };
  /** The number of the request, from 1, among those that the fault can meet. */
  readonly write: number;
  readonly fault: RequestFault;
  /** What a second connection does while the write is in its gap. It then reads every key. */
  readonly concurrent?: ConnectionStep;
}

/** A step whose system calls can be met. A `heal` stands for a recovery and the reads after it. */
export type CallingStep = Interception["operation"] | { readonly do: "read" };

/** A step whose system calls on the store's files are noted, so that later runs can meet them. */
export interface Watch {
  readonly do: "watch";
  readonly operation: CallingStep;
  /** For a store of several nodes: the first of these is watched, until a while after the step. */
  readonly on?: NodeSet;
}

/** A step with a fault at one of its system calls. One commit and reads follow, each tried once. */
export interface FailedCall {
  readonly do: "fail-call";
  readonly operation: CallingStep;
  readonly at: CallPoint;
  readonly fault: CallFault;
}

/** An operation with a second one inside it, on another connection if the store has several. */
export interface Overlap {
  readonly do: "overlap";
  readonly operation: ConnectionStep;
  /** The call that waits while the second operation runs, or a moment as in an {@link Interruption}. */
  readonly at: CallPoint | number;
  readonly concurrent: ConnectionStep;
}

/** A step that has an operation in it. */
export type CompoundStep = Interruption | Interception | Watch | FailedCall | Overlap;

/** One step of a schedule. */
export type Step =
  | LoadStep
  | StepOperation
  | Injection
  | CompoundStep
  | { readonly do: "next-story" }
  | { readonly do: "use"; readonly connection: string };

/** The steps of one run. */
export type Schedule = readonly Step[];

/** The text of a step, such as `crash az1` or `during mark v1 m1 at 30% crash all`. */
export function stepText(step: Step): string {
  switch (step.do) {
    case "inject":
      return `${step.fault.name} ${nodeSetText(step.on)}`;
    case "interrupt":
      return `during ${stepText(step.operation)} at ${pointText(step.at)} ${stepText(step.by)}`;
    case "intercept": {
      const meanwhile = step.concurrent ? ` while ${stepText(step.concurrent)}` : "";
      const point = `${step.fault.meets === "read" ? "read" : "write"} ${step.write}`;
      return `during ${stepText(step.operation)} at ${point} ${step.fault.name}${meanwhile}`;
    }
    case "watch":
      return `watch ${stepText(step.operation)}${step.on ? ` on ${nodeSetText(step.on)}` : ""}`;
    case "fail-call":
      return `during ${stepText(step.operation)} at ${pointText(step.at)} ${step.fault.name}`;
    case "overlap":
      return `during ${stepText(step.operation)} at ${pointText(step.at)} ${
        stepText(step.concurrent)
      }`;
    case "commit":
    case "wait":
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

function pointText(at: CallPoint | number): string {
  return typeof at === "number" ? `${at}%` : `${at.name}(${at.path}) ${at.number}`;
}

/** Has a step an operation in it? */
export function isCompound(step: Step): step is CompoundStep {
  return "operation" in step && typeof step.operation === "object";
}

/** Does a step need the store's programs to run behind the gate? */
export function needsGate(step: Step): boolean {
  if (step.do === "inject") return step.fault.needs === "gate";
  return step.do === "watch" || "at" in step && typeof step.at === "object";
}

/**
 * Must all nodes of a run start behind the gate, which slows every call of theirs? A node that is killed
 * can get its gate with the restart whose call is held. A watch gates all nodes, and so shows whether the
 * store starts behind the gate at all.
 */
export function beginsBehindGate(steps: Schedule): boolean {
  return steps.some((step, i) => needsGate(step) && !holdsRestart(step, steps.slice(0, i)));
}

/** Is the fault of a step at a call of a node that is still dead from the last fault before it? */
function holdsRestart(step: Step, before: Schedule): boolean {
  if (step.do !== "interrupt" || step.by.on.kind === "writer") return false;
  const last = before.flatMap(partsOf).findLast((one) => "on" in one || one.do === "next-story");
  return last?.do === "inject" && last.fault === crash &&
    nodeSetText(last.on) === nodeSetText(step.by.on);
}

/** Is a step an operation of which a store may have several kinds? */
export function hasKinds(step: Step): step is KindedOperation {
  return step.do === "mark" || step.do === "backtrack" || step.do === "clone";
}

/** The steps that a step consists of. A compound step among them stands for its own fault. */
export function partsOf(step: Step): Exclude<Step, Interruption>[] {
  if (!isCompound(step)) return [step];
  if (step.do === "interrupt") return [step.operation, step.by, { do: "heal", on: step.by.on }];
  const parts: Exclude<Step, Interruption>[] = [step.operation, step];
  if ("concurrent" in step && step.concurrent) parts.push(step.concurrent);
  if (step.do === "intercept" && step.fault.kills) {
    const on = { kind: "all" } as const;
    parts.push({ do: "inject", fault: crash, on }, { do: "heal", on });
  }
  return parts;
}

/** The name by which reports count a step: that of its fault, or else its verb. */
export function actionOf(step: Step): string {
  return "fault" in step ? step.fault.name : step.do;
}

/** The actions of a schedule, each once. */
export function actionsIn(steps: Schedule): string[] {
  return [...new Set([...steps, ...steps.flatMap(partsOf)].map(actionOf))];
}

/** The faults of a schedule, each once. */
export function faultsIn(steps: Schedule): Fault[] {
  const parts = steps.flatMap(partsOf);
  return [...new Set(parts.flatMap((step) => step.do === "inject" ? [step.fault] : []))];
}
