/**
 * The operator of a run: takes the steps of a schedule while the clients work.
 *
 * @module
 */
import { BYSTANDER, FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { crash } from "../faults/of_nodes.ts";
import type { Plan } from "../schedule/plan.ts";
import {
  duringsIn,
  isOnVolume,
  operationsInside,
  type Schedule,
  type Step,
} from "../schedule/step.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import type { BrokenShape } from "./answers.ts";
import { Clients } from "./clients.ts";
import { awaitCommits } from "./commits.ts";
import type { CpuShare } from "./concurrent_runs.ts";
import { assertEmpty, findBrokenShape } from "./sanity_checks.ts";
import { Durations } from "./durations.ts";
import type { InterceptedCalls } from "./during.ts";
import { discardedDuring, readAll } from "./final_reads.ts";
import type { Journal } from "./journal.ts";
import {
  impossible,
  isRefusal,
  type Miss,
  type MissedStep,
  unsupported,
} from "../schedule/miss.ts";
import { Nodes } from "./nodes.ts";
import { awaitChanges } from "./await_changes.ts";
import { OperatorSession } from "./session.ts";
import { Volumes } from "./volumes.ts";
import type { Store } from "../api/adapter.ts";

/** What a run counts besides its actions: each mark that it restores at its end. */
export const RESTORED_MARK = "restored-mark";

/** How the steps of one verb are taken. */
export interface VerbExecution {
  /** True if the store is asked for something that takes time, so that `during` can act inside it. */
  readonly isOperation?: boolean;
  /** Takes a step. Returns the reason if it did not happen. */
  take(step: Step, operator: Operator): Promise<Miss | void> | Miss | void;
}

/** What a subject does in a run, besides its steps. */
export interface SubjectExecution {
  /** Why the store may reject a step now, although it declares the step. */
  whyMayReject?(step: Step, operator: Operator): string | undefined;
  /**
   * Called when the store has made no progress for a while. Undoes what the store may refuse to work with,
   * and returns true if there was any. The store then gets its whole time to recover.
   */
  rescue?(operator: Operator): Promise<boolean>;
  /** Called before the first step of a schedule. */
  begin?(operator: Operator, steps: Schedule): Promise<unknown>;
  /** Called after each step of the schedule. */
  afterStep?(operator: Operator): Promise<unknown>;
  /** Undoes what the subject's steps have left. All faults have ended, and the final reads follow. */
  finish?(operator: Operator): Promise<unknown>;
  /** The steps that are taken after the closing restart. */
  closingSteps?(operator: Operator): Schedule;
}

/** What a run needs of the table of steps. */
export interface StepExecutions {
  readonly subjects: readonly SubjectExecution[];
  verbOf(step: Step): VerbExecution;
  whyUnsupported(steps: Schedule, store: Store): string | undefined;
  actionsIn(steps: Schedule): string[];
  announcedIn(steps: Schedule): string[];
}

/** Work that stays open across steps, and for whose locks other steps may wait. */
export interface OpenWork {
  /** Takes another step by calling `take`, and ends the work early if that step needs it. */
  beside(
    step: Step,
    later: Schedule,
    take: () => Promise<Miss | undefined>,
  ): Promise<Miss | undefined>;
  end(): Promise<unknown>;
}

/** A removal is not repeated, because nothing is promised of its volume or mark once it has begun. */
const isRemoval = (operation: Step) => operation.do === "delete" || operation.do === "expire";

/** Drives a store that was just reset. */
export class Operator {
  readonly session: OperatorSession;
  readonly nodes: Nodes;
  readonly volumes: Volumes;
  readonly misses: MissedStep[] = [];
  readonly interceptedCalls: InterceptedCalls = { trials: [] };
  /** A shape of transaction that the store fails even alone, while it commits others. */
  brokenShape: BrokenShape | undefined;
  openWork: OpenWork | undefined;
  /** True once the bystander is filled, so that the final reads include it. */
  hasBystander = false;
  readonly durations: Durations;
  readonly #table: StepExecutions;
  readonly #clients: Clients;
  readonly #states = new Map<unknown, unknown>();
  /** The operations that a fault has interrupted. They are repeated once all faults have ended. */
  #interrupted: Step[] = [];

  constructor(
    table: StepExecutions,
    connection: AdapterConnection,
    plan: Plan,
    history: Journal,
    cpuShare: CpuShare,
  ) {
    this.#table = table;
    const onCommit = (line: number) => this.durations.noteCommit(line);
    this.#clients = new Clients(connection, history, plan, onCommit);
    const hasOverlaps = duringsIn(plan.steps).some((step) => operationsInside(step).length > 0);
    this.session = new OperatorSession(connection, this.#clients, cpuShare, hasOverlaps);
    this.nodes = new Nodes(this.session, plan.seed, {
      finishBacktracks: () => this.volumes.finishBacktracks(),
      rescue: () => this.#rescue(),
    });
    this.volumes = new Volumes(this.session, this.nodes);
    this.durations = new Durations(this.session);
  }

  /** The one instance of a class in this run, in which a subject keeps its state. */
  stateOf<State>(Class: new (operator: Operator) => State): State {
    if (!this.#states.has(Class)) this.#states.set(Class, new Class(this));
    return this.#states.get(Class) as State;
  }

  /**
   * Numbers the nodes starting with the writer, and connects the clients.
   *
   * @throws {AdapterError} If the store is not empty.
   */
  async begin(steps: Schedule): Promise<void> {
    await this.nodes.begin();
    await assertEmpty(this.session);
    for (const subject of this.#table.subjects) await subject.begin?.(this, steps);
    this.#clients.connect(FIRST_VOLUME);
  }

  /**
   * Takes a step of the schedule, and notes it if it does not happen.
   *
   * @param later The steps that follow. If they discard commits while this step keeps a node out of
   * service, this is the last chance to see whether that node has those commits.
   */
  async take(step: Step, later: Schedule): Promise<void> {
    const { store } = this.session.connection;
    const toRead = store.readsOnEveryNode ? discardedDuring(step, later) : [];
    const reason = this.#table.whyUnsupported([step], store);
    const take = () => this.volumes.readBefore(toRead, () => this.#take(step));
    await this.#note(step, async () => {
      if (reason !== undefined) return unsupported(reason);
      return await (this.openWork?.beside(step, later, take) ?? take());
    });
    for (const subject of this.#table.subjects) await subject.afterStep?.(this);
    await this.#repeatInterrupted();
  }

  /** Runs a step, and notes it if it does not happen. */
  async #note(step: Step, run: () => Promise<Miss | undefined>): Promise<void> {
    const { health } = this.session;
    const isHealthy = () => health.outOfService.size + health.impaired.size === 0;
    const wasHealthy = isHealthy();
    const excuse = this.#table.subjects.map((one) => one.whyMayReject?.(step, this)).find(Boolean);
    const miss = await run();
    if (miss === undefined) return;
    const isExcused = excuse !== undefined && miss.kind !== "unsupported";
    const noted = isExcused ? unsupported(`${excuse} (${miss.reason})`) : miss;
    const wasPromised = isRefusal(noted) && wasHealthy && isHealthy();
    this.misses.push({ ...noted, step, actions: this.#table.actionsIn([step]), wasPromised });
    // A store that has died would make each later step wait for its whole time to recover.
    if (!wasPromised || this.session.hasStalled) return;
    await this.openWork?.end();
    await awaitCommits(this.session, this.nodes, 1);
  }

  async #take(step: Step): Promise<Miss | undefined> {
    if (!this.#table.verbOf(step).isOperation) return await this.perform(step);
    const miss = await this.durations.measure(step, () => this.perform(step));
    // A volume is of no use until its backtrack has ended, whatever has interrupted that.
    const isInterrupted = miss?.kind === "unknown" && isOnVolume(step) && !isRemoval(step) &&
      (this.nodes.faultCount > 0 || step.do === "backtrack");
    if (!isInterrupted) return miss;
    this.#interrupted.push(step);
    return undefined;
  }

  async #rescue(): Promise<boolean> {
    for (const subject of this.#table.subjects) if (await subject.rescue?.(this)) return true;
    return false;
  }

  /** Carries out a step, and returns the reason if it did not happen. */
  async perform(step: Step): Promise<Miss | undefined> {
    return await this.#table.verbOf(step).take(step, this) ?? undefined;
  }

  /** Notes an operation that the store did not carry out. */
  repeatLater(operation: Step): void {
    if (!isRemoval(operation)) this.#interrupted.push(operation);
  }

  /** Repeats no mark and no clone of a volume whose state is discarded, because it would capture another. */
  forgetInterruptedOn(volume: string): void {
    this.#interrupted = this.#interrupted.filter((one) =>
      one.do === "backtrack" || one.volume !== volume
    );
  }

  /** Repeats the interrupted operations as an operator would, once no fault and no open work is left. */
  async #repeatInterrupted(): Promise<void> {
    const { session } = this;
    while (this.#interrupted.length > 0 && session.health.faulty.size === 0) {
      if (session.hasStalled || this.openWork) return;
      // No other operation can run on a volume whose backtrack has not ended.
      const index = Math.max(0, this.#interrupted.findIndex((one) => one.do === "backtrack"));
      const [operation] = this.#interrupted.splice(index, 1);
      await this.#note(operation!, () => this.#repeat(operation!));
    }
  }

  async #repeat(operation: Step): Promise<Miss | undefined> {
    if (!isOnVolume(operation)) return await this.perform(operation);
    const isUsable = this.#clients.volumes.includes(operation.volume);
    if (operation.do === "backtrack") {
      return await (isUsable ? this.volumes.perform(operation) : this.volumes.repeat(operation));
    }
    if (!isUsable) return impossible(`there is no volume ${operation.volume}`);
    await awaitCommits(this.session, this.nodes, 1);
    return this.session.hasStalled ? undefined : await this.volumes.repeat(operation);
  }

  /** Heals every node, ends what is open, commits on every volume, and reads everything. */
  async finish(): Promise<void> {
    const { session, nodes } = this;
    await nodes.heal([...session.health.faulty.keys()]);
    for (const subject of this.#table.subjects) await subject.finish?.(this);
    await this.openWork?.end();
    await this.#repeatInterrupted();
    if (!session.hasStalled) await awaitCommits(session, nodes, 1);
    this.#clients.changeLoad({ clients: 0 });
    // On a slow store, the reads would time out behind the transactions that are still open.
    await session.drain();
    this.brokenShape ??= await findBrokenShape(session, nodes);
    await this.#readEverything();
    await awaitChanges(session);
  }

  /**
   * Restarts every node and reads everything again, because a cache can hide what a disk has lost.
   * Returns the reason if the store should have restarted, and did not.
   */
  async recover(): Promise<string | undefined> {
    if (this.session.hasStalled || !this.session.connection.can("crash")) return undefined;
    const miss = await this.nodes.harm(crash, await this.nodes.select({ kind: "all" }));
    await this.finish();
    return isRefusal(miss) ? `the closing restart did not happen: ${miss!.reason}` : undefined;
  }

  /** Restores every moment, and every mark that should still exist, and reads it. Returns the reason if a restore failed. */
  async restoreMarks(): Promise<string | undefined> {
    const { session } = this;
    let declined: MissedStep | undefined;
    // No commit follows these restores, so they would show nothing of a feed.
    this.#clients.readers?.end();
    for (const step of this.#table.subjects.flatMap((one) => one.closingSteps?.(this) ?? [])) {
      if (!session.hasStalled) await this.take(step, []);
    }
    for (const step of this.volumes.restores()) {
      if (session.hasStalled) return undefined;
      const volume = step.do === "clone" ? step.as : step.volume;
      const miss = await this.volumes.restore(step);
      if (isRefusal(miss)) {
        return `the mark ${step.mark} was not restored at the end: ${miss!.reason}`;
      }
      if (miss !== undefined) declined = { ...miss, step, actions: [step.do], wasPromised: false };
      else if (await readAll(session, volume, session.recovery)) session.count(RESTORED_MARK);
      else {
        const error = this.session.recorder.answers.errorOf("read");
        await session.giveUp({ awaited: "read", volume, error });
      }
      await session.drain();
    }
    // A store may decline some marks, but a run without any restore has not tested marks.
    if (declined !== undefined && !this.hasRestored) this.misses.push(declined);
    return undefined;
  }

  /** Has a backtrack or a clone gone back to a mark? */
  get hasRestored(): boolean {
    return this.session.recorder.history.actions.some(({ type, f, mark }) =>
      type === "ok" && mark !== undefined && (f === "backtrack" || f === "clone")
    );
  }

  async #readEverything(): Promise<void> {
    const { session, nodes } = this;
    const hasFirst = this.#clients.hasVolume(FIRST_VOLUME);
    if (hasFirst) await nodes.writer();
    // A store may keep the bystander in the files of the first volume.
    const bystanders = this.hasBystander && hasFirst ? [BYSTANDER] : [];
    for (const volume of [...this.#clients.volumes, ...bystanders]) {
      const since = session.connection.now;
      const patience = session.hasStalled ? session.timeout : session.recovery;
      if (await readAll(session, volume, patience, () => nodes.revive(since))) continue;
      if (session.hasStalled) continue;
      // A store may still commit after a disk fault, and give up a moment later.
      if (await nodes.revive(since)) return await this.finish();
      const error = this.session.recorder.answers.errorOf("read");
      await session.giveUp({ awaited: "read", volume, error });
    }
    await session.drain();
  }
}
