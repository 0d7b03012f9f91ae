/**
 * The steps `during` and `watch`: an operation runs, and at one of its points an error, faults or
 * other operations happen. These count only if they come inside the operation.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { BucketRequest, FileCall, ListOperation, OnConnection } from "../api/adapter.ts";
import { HOLD } from "../faults/of_calls.ts";
import { NO_OVERLAP, TOO_LATE } from "../schedule/evidence.ts";
import { isRefusal, type Miss, unsupported } from "../schedule/miss.ts";
import type { CallHit, TrialOutcome } from "../schedule/sample.ts";
import {
  type CompoundStep,
  type During,
  faultOf,
  faultsInside,
  healsItsFaults,
  innerStepsOf,
  isDuring,
  isInjection,
  isOnVolume,
  isWatch,
  needsBucket,
  needsInterceptor,
  nodesAtPoint,
  operationsInside,
  type Step,
  type Watch,
} from "../schedule/step.ts";
import {
  Alarm,
  type Breakpoint,
  Interception,
  type InterceptRequest,
  Running,
} from "./breakpoints.ts";
import { awaitCatchUp } from "./catch_up.ts";
import { type Durations, outlastsRequest } from "./durations.ts";
import { reactionOfMember, reactionTo } from "./reactions.ts";
import { type RequestSenders, SingleAttempts } from "./single_attempts.ts";

/** The system calls and requests intercepted during a run. */
export interface InterceptedCalls {
  /** The points of the last step `watch`. */
  watched?: { readonly calls: readonly FileCall[]; readonly requests: readonly BucketRequest[] };
  /** How each step `during` has ended, in order. */
  readonly trials: Omit<TrialOutcome, "hasFailed">[];
}

/** What `during` and `watch` need of the operator. */
export interface OperatorParts extends RequestSenders {
  readonly durations: Durations;
  readonly interceptedCalls: InterceptedCalls;
  /** Receives an operation that the store did not carry out. */
  repeatLater(operation: Step): void;
}

/** A step at a point, once it has been taken. */
interface Taken {
  readonly step: Step;
  readonly miss: Miss | undefined;
  /** True if the outer operation was under way: when a fault was requested, or after an operation's end. */
  readonly wasOpen: boolean;
  /** The last history line at the end of the step. */
  readonly endedOn: number;
}

/** Heartbeats come more often than this, and elections less often. Unit: takeovers. */
const SILENCE = 0.3;

const NOT_COME = "the operation did not reach that point";

/** How long a member has to react to an error, if no request waits for that member. Unit: timeouts. */
const REACTION = 0.2;

const isTransaction = (step: Step) => step.do === "commit" || step.do === "read";

/**
 * Are the clients paused during a step, and is each of its requests made only once? Calls and requests
 * then have the same numbers in each run. Clients keep working while a member returns, and if the step
 * only injects node faults into an operation of the operator.
 */
function isQuiet(step: CompoundStep): boolean {
  if (isTransaction(step.outer)) return true;
  if (nodesAtPoint(step) !== undefined && outlastsRequest(step.outer)) return false;
  return isWatch(step) || step.error !== undefined || operationsInside(step).length > 0;
}

/** The name by which reports count a step `during`. */
export function actionAtPoint(step: During): string {
  if (step.at.kind === "message") return "at-message";
  return step.error?.name ?? (faultsInside(step).length > 0 ? "interrupt" : "overlap");
}

/** Takes a step `during` or `watch`. Returns why the step did not happen, if it did not. */
export async function takeCompound(
  step: CompoundStep,
  operator: OperatorParts,
): Promise<Miss | undefined> {
  const { session } = operator;
  using _ = isQuiet(step) ? session.clients.resting() : undefined;
  if (isQuiet(step)) await session.drain();
  const stepRunner = new CompoundStepRunner(step, operator);
  if (isWatch(step)) return await stepRunner.watch(step);
  const miss = await stepRunner.act(step);
  operator.interceptedCalls.trials.push({ hasHappened: miss === undefined, hit: stepRunner.hit });
  return miss;
}

/** Executes one `during` or `watch` step. */
class CompoundStepRunner {
  /** The system call that has failed, once the store has reacted. */
  hit: CallHit | undefined;
  readonly #step: CompoundStep;
  readonly #operator: OperatorParts;
  readonly #attempts: SingleAttempts;
  /** The connection of the outer operation. */
  readonly #outer: OnConnection;
  /** The connection of the operations at the point. */
  readonly #inner: OnConnection;
  /** True if the operation is still under way after its request has been answered. */
  readonly #lingers: boolean;
  readonly #operations: readonly Step[];

  constructor(step: CompoundStep, operator: OperatorParts) {
    this.#step = step;
    this.#operator = operator;
    this.#attempts = new SingleAttempts(operator, () => this.#drawWrite());
    [this.#outer, this.#inner] = operator.session.clients.connections.both();
    this.#lingers = !isQuiet(step) && outlastsRequest(step.outer);
    this.#operations = [step.outer, ...isDuring(step) ? operationsInside(step) : []];
  }

  async watch(step: Watch): Promise<Miss | undefined> {
    const { session, nodes, interceptedCalls } = this.#operator;
    const set = nodesAtPoint(step);
    const [node] = set ? await nodes.select(set) : [];
    const trap: InterceptRequest = needsBucket(step)
      ? ["intercept", this.#intercepted]
      : ["intercept-call", { ...node && { node } }];
    const interception = new Interception(session, trap);
    const miss = await this.#begin().result;
    if (this.#lingers) await awaitCatchUp(session);
    const { calls = [], requests = [] } = await interception.release();
    interceptedCalls.watched = { calls, requests };
    session.count("watch");
    return this.#settle(step.outer, miss);
  }

  async act(step: During): Promise<Miss | undefined> {
    const { session, nodes, durations } = this.#operator;
    const targets = new Map<Step, readonly string[]>();
    const inner = innerStepsOf(step);
    const selectTargets = async () => {
      for (const one of inner) {
        if (isInjection(one)) targets.set(one, await nodes.select(one.on));
      }
    };
    // The ends of an exchange are known only at its message.
    if (step.at.kind !== "message") await selectTargets();
    const [member] = step.at.kind === "call" && step.at.on ? await nodes.select(step.at.on) : [];
    const point = this.#setBreakpoint(step, member ?? targets.values().next().value?.[0]);
    durations.stopMeasuring();
    const operation = this.#begin();
    await point.reach(operation);
    if (this.#lingers && this.#isIntercepted) await awaitCatchUp(session, () => point.hasCome);
    const { hasCome } = point;
    if (step.at.kind === "message" && hasCome) await selectTargets();
    const taken: Taken[] = [];
    for (const one of hasCome ? inner : []) {
      taken.push(await this.#takeAt(point, operation, one, targets.get(one)));
    }
    // The error of a system call may persist, and so affect later calls of the operation.
    if (step.error !== undefined && step.at.kind === "call") {
      await operation.result;
      if (hasCome && member !== undefined) await session.pause(REACTION * session.timeout);
    }
    const { calls: later = [] } = await point.release();
    const harmed = hasCome && healsItsFaults(step) ? [...targets.values()].flat() : [];
    const ofHealing = await this.#heal(harmed, operation);
    const ofOperation = await operation.result;
    const miss = this.#conclude(step, ofOperation, taken) ?? ofHealing ??
      (hasCome ? this.#whyOutside(step, operation, ofOperation, taken) : unsupported(NOT_COME));
    if (miss === undefined) session.count(actionAtPoint(step));
    if (step.error === undefined || point.call === undefined) return miss;
    const isLasting = "lasts" in step.error;
    const aftermath = {
      call: point.call,
      later: isLasting ? [] : later,
      hasSucceeded: ofOperation === undefined,
    };
    const reaction = member === undefined
      ? await reactionTo(aftermath, this.#attempts, this.#outer)
      : reactionOfMember(aftermath, (await session.exits()).get(member));
    this.hit = { call: point.call, fault: step.error.name, reaction, ...member && { member } };
    return miss;
  }

  /** The connection whose requests are intercepted. A store opens its first connection when it starts. */
  get #intercepted(): OnConnection {
    return this.#step.outer.do === "heal" ? {} : this.#outer;
  }

  /** Two commits write one key if the store allows that, so that they conflict. */
  #drawWrite(): ListOperation {
    const { clients: { workload }, connection: { store } } = this.#operator.session;
    // An overwrite would bring back the values that a backtrack beside it undoes.
    if (store.overwrites && this.#hasBacktrack) return workload.writeTo(FIRST_VOLUME);
    // Only the system calls of a large write can be short.
    if (needsInterceptor(this.#step)) return workload.largeWrite(FIRST_VOLUME);
    return workload.writeTo(FIRST_VOLUME, 0);
  }

  get #hasBacktrack(): boolean {
    return this.#operations.some((one) => one.do === "backtrack");
  }

  /** @param node The node whose calls are intercepted, if the step names a node. */
  #setBreakpoint(step: During, node: string | undefined): Breakpoint {
    const { session, nodes, durations } = this.#operator;
    const { outer: operation, at, error } = step;
    if (at.kind === "time") {
      const delay = durations.delayOf(operation, at.percent);
      // Without a pause, a second request could overtake the first on its way to the store.
      if (isQuiet(step)) return new Alarm(session, Math.max(1, delay));
      return new Alarm(session, delay, operation);
    }
    if (at.kind === "message") {
      const fields = { number: at.number, silence: SILENCE * session.takeover };
      return new Interception(
        session,
        ["intercept-message", fields],
        (reply) => nodes.exchange = reply,
      );
    }
    const fault = error?.name ?? HOLD;
    const { number } = at;
    const call = at.kind === "call" && { name: at.name, path: at.path, number };
    const trap: InterceptRequest = call
      ? ["intercept-call", { ...node && { node }, call, fault }]
      : ["intercept", { ...this.#intercepted, write: number, fault }];
    const harmed = call && node !== undefined ? [node] : nodes.layout.all;
    // After a disk error, a store may stop serving until the operator restarts it.
    return new Interception(session, trap, ({ calls: [met] = [] }) => {
      const text = met && `${met.name}(${met.file})`;
      for (const one of error ? harmed : []) session.noteFault(fault, one, "disk", text);
    });
  }

  #begin(): Running {
    const step = this.#step;
    const { session } = this.#operator;
    const { outer: operation } = step;
    if (!isQuiet(step)) {
      // A member need not start while its calls fail, so the operator does not insist.
      const work = isDuring(step) && step.error !== undefined && operation.do === "heal"
        ? this.#attempts.restart(operation.on!)
        : this.#operator.perform(operation);
      return new Running(session, work);
    }
    const isAlone = isWatch(step) || innerStepsOf(step).length === 0;
    // A member's silence may only mean that the store has no quorum.
    const attempt = isAlone && nodesAtPoint(step) === undefined
      ? this.#attempts.performPatiently(operation, this.#outer)
      : this.#attempts.perform(operation, this.#outer);
    return new Running(session, attempt);
  }

  /** @param targets The nodes that get the step's fault. */
  async #takeAt(
    point: Breakpoint,
    outer: Running,
    step: Step,
    targets: readonly string[] = [],
  ): Promise<Taken> {
    const { session, nodes } = this.#operator;
    const wasOpen = this.#isOpen(outer);
    const work = step.do === "wait"
      ? session.work(step.count! / 100 * session.timeout).then(() => undefined)
      : isInjection(step)
      // A node whose call is held runs, even if its restart has not been answered.
      ? nodes.harm(faultOf(step)!, targets, point.call && targets[0])
      : this.#attempts.perform(step, { ...this.#inner, overlaps: true });
    const running = new Running(session, work);
    const mayWaitForPoint = isInjection(step) ? faultOf(step)!.isClean : step.do !== "wait";
    if (mayWaitForPoint && !await session.work(point.patience, running.hasEnded)) {
      await point.release();
    }
    const miss = await running.result;
    const endedOn = running.endedOn!;
    if (isInjection(step) || step.do === "wait") return { step, miss, wasOpen, endedOn };
    // Two answers that arrive together may be seen in either order.
    await session.pause(1);
    return { step, miss, wasOpen: this.#isOpen(outer), endedOn };
  }

  /** Is an operation under way? If it lingers, it ends with the next commit or its last system call. */
  #isOpen({ endedOn }: Running): boolean {
    if (endedOn === undefined) return true;
    const { recorder } = this.#operator.session;
    return this.#lingers && (this.#isIntercepted || !recorder.hasCommittedAfter(endedOn));
  }

  /** Is the point a system call or a request to object storage? */
  get #isIntercepted(): boolean {
    return needsInterceptor(this.#step) || needsBucket(this.#step);
  }

  async #heal(targets: readonly string[], operation: Running): Promise<Miss | undefined> {
    const { session, nodes } = this.#operator;
    if (targets.length === 0) return undefined;
    // The operation may be unable to end until the fault does.
    await session.work(Math.min(session.patience, session.timeout), operation.hasEnded);
    return await nodes.heal(targets);
  }

  /** Settles the operations of a step. Returns why the outer operation or a fault did not happen. */
  #conclude(
    step: During,
    ofOperation: Miss | undefined,
    taken: readonly Taken[],
  ): Miss | undefined {
    const { clients } = this.#operator.session;
    const miss = this.#settle(step.outer, ofOperation);
    for (const one of taken) if (isOnVolume(one.step)) this.#settle(one.step, one.miss);
    // The clients cannot know on which side of a backtrack a clone was made, so they only read the clone.
    for (const one of this.#hasBacktrack ? this.#operations : []) {
      if (one.do === "clone" && clients.hasVolume(one.as!)) clients.leaveIdle(one.as!);
    }
    return miss ?? taken.find((one) => isInjection(one.step) && one.miss)?.miss;
  }

  /** Lets the operator repeat an operation that the store has rejected. Returns any other miss. */
  #settle(operation: Step, miss: Miss | undefined): Miss | undefined {
    if (!isRefusal(miss)) return miss;
    if (operation.do === "commit" || operation.do === "read") return undefined;
    // An operation may lose a conflict, but a volume is unusable until its backtrack has ended.
    const { volumes } = this.#operator.session.clients;
    const isHalfDone = operation.do === "backtrack" && !volumes.includes(operation.volume!);
    if (isHalfDone || !isDuring(this.#step) || actionAtPoint(this.#step) !== "overlap") {
      this.#operator.repeatLater(operation);
    }
    return undefined;
  }

  /** Every fault must come inside the operation. Without a fault or an error, the last inner step must. */
  #whyOutside(
    step: During,
    { endedOn }: Running,
    ofOperation: Miss | undefined,
    taken: readonly Taken[],
  ): Miss | undefined {
    if (actionAtPoint(step) === "overlap") {
      const { miss, wasOpen } = taken.at(-1)!;
      return miss === undefined && wasOpen ? undefined : unsupported(NO_OVERLAP);
    }
    // An operation that has succeeded before a fault was confirmed may have ended before the fault began.
    const isInside = (fault: Taken) =>
      fault.wasOpen && (this.#lingers || ofOperation !== undefined || endedOn! > fault.endedOn);
    const faults = taken.filter((one) => isInjection(one.step));
    return faults.every(isInside) ? undefined : unsupported(TOO_LATE);
  }
}
