/**
 * The operator of a run: takes the steps of a schedule while the clients work.
 *
 * @module
 */
import { BYSTANDER, FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { crash } from "../faults/of_nodes.ts";
import type { Plan } from "../schedule/plan.ts";
import { RESTORED_MARK } from "../schedule/actions.ts";
import {
  type LoadStep,
  operationsInside,
  type Schedule,
  type Step,
  type StepOperation,
} from "../schedule/step.ts";
import { whyUnsupported } from "../schedule/support.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import { Archive } from "./archive.ts";
import { fillBystander, sendInBulk } from "./bulk.ts";
import { outgrowLog } from "./catch_up.ts";
import { Clients } from "./clients.ts";
import { awaitCommits, NO_INSTANCE, outlast } from "./commits.ts";
import type { CpuShare } from "./concurrent_runs.ts";
import { assertEmpty, type BrokenShape, findBrokenShape } from "./sanity_checks.ts";
import { Durations } from "./durations.ts";
import { type OperatorParts, type Sightings, takeCompound } from "./during.ts";
import { discardedDuring, readAll } from "./final_reads.ts";
import { HeldTransaction } from "./held.ts";
import type { Journal } from "./journal.ts";
import { Members } from "./members.ts";
import {
  impossible,
  isRefusal,
  type Miss,
  type MissedStep,
  missOf,
  REJECTED_BESIDE,
  unsupported,
} from "../schedule/miss.ts";
import { Nodes } from "./nodes.ts";
import { awaitChanges, takeReaderStep } from "./reader_steps.ts";
import { OperatorSession } from "./session.ts";
import { awaitTakeover } from "./takeover.ts";
import { Volumes } from "./volumes.ts";

/** A removal is not repeated, because nothing is promised of its volume or mark once it has begun. */
const isRemoval = (operation: StepOperation) =>
  operation.do === "delete" || operation.do === "expire";

/** Drives a store that was just reset. */
export class Operator {
  readonly session: OperatorSession;
  readonly nodes: Nodes;
  readonly misses: MissedStep[] = [];
  readonly sightings: Sightings = { trials: [] };
  /** A shape of transaction that the store fails even alone, while it commits others. */
  brokenShape: BrokenShape | undefined;
  readonly #clients: Clients;
  readonly #volumes: Volumes;
  readonly #members: Members;
  readonly #archive: Archive;
  readonly #held: HeldTransaction;
  readonly #durations: Durations;
  readonly #stage: OperatorParts;
  /** The operations that a fault has interrupted. They are repeated once all faults have ended. */
  #interrupted: StepOperation[] = [];
  #hasBystander = false;

  constructor(connection: AdapterConnection, plan: Plan, history: Journal, cpuShare: CpuShare) {
    const onCommit = (line: number) => this.#durations.noteCommit(line);
    this.#clients = new Clients(connection, history, plan, onCommit);
    const hasOverlaps = plan.steps.some((step) =>
      step.do === "during" && operationsInside(step).length > 0
    );
    this.session = new OperatorSession(connection, this.#clients, cpuShare, hasOverlaps);
    this.nodes = new Nodes(this.session, plan.seed, () => this.#volumes.finishBacktracks());
    this.#volumes = new Volumes(this.session, this.nodes);
    this.#members = new Members(this.session, this.nodes);
    this.#archive = new Archive(this.session, this.nodes);
    this.#held = new HeldTransaction(this.session, this.nodes);
    this.#durations = new Durations(this.session);
    this.#stage = {
      session: this.session,
      nodes: this.nodes,
      volumes: this.#volumes,
      durations: this.#durations,
      sightings: this.sightings,
      perform: (operation) => this.#perform(operation),
      repeatLater: (operation) => this.#repeatLater(operation),
    };
  }

  /**
   * Numbers the nodes starting with the writer, and connects the clients.
   *
   * @throws {AdapterError} If the store is not empty.
   */
  async begin(): Promise<void> {
    await this.nodes.begin();
    await assertEmpty(this.session);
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
    const reason = whyUnsupported([step], store);
    const take = () => this.#volumes.readBefore(toRead, () => this.#take(step));
    await this.#note(
      step,
      () =>
        reason === undefined
          ? this.#held.beside(step, later, take)
          : Promise.resolve(unsupported(reason)),
    );
    await this.#repeatInterrupted();
  }

  /** Runs a step, and notes it if it does not happen. */
  async #note(step: Step, run: () => Promise<Miss | undefined>): Promise<void> {
    const { health } = this.session;
    const isHealthy = () => health.outOfService.size + health.impaired.size === 0;
    const wasHealthy = isHealthy();
    const excuse = this.#whyMayMiss(step);
    const miss = await run();
    if (miss === undefined) return;
    const isExcused = excuse !== undefined && miss.kind !== "unsupported";
    const noted = isExcused ? unsupported(`${excuse} (${miss.reason})`) : miss;
    const wasPromised = isRefusal(noted) && wasHealthy && isHealthy();
    this.misses.push({ ...noted, step, wasPromised });
    // A store that has died would make each later step wait for its whole time to recover.
    if (!wasPromised || this.session.hasStalled) return;
    await this.#held.finish(true);
    await awaitCommits(this.session, this.nodes, 1);
  }

  /** Why the store's declarations do not promise that a step is possible under the present faults. */
  #whyMayMiss(step: Step): string | undefined {
    const { faulty, outOfService, removed, isTolerated, hasWriterLeft } = this.session.health;
    if (this.#held.isHeld && "volume" in step) return `${REJECTED_BESIDE} an open transaction`;
    if (this.#archive.isStopped && "volume" in step) return `${REJECTED_BESIDE} a stopped archiver`;
    if (outOfService.size === 0) return undefined;
    if (step.do === "failover") return "the store rejects a failover during a fault";
    if (step.do === "maintain") return "the store rejects maintenance during a fault";
    const hasFault = step.do === "add-member"
      ? faulty.keys().some((node) => !removed.has(node))
      : step.do === "remove-member" && faulty.size > 0;
    if (hasFault) return "the store rejects a change of members during a fault";
    if (step.do !== "inject" || step.on.kind !== "writer" || isTolerated) return undefined;
    return hasWriterLeft ? "the store has no writer without a quorum" : NO_INSTANCE;
  }

  async #take(step: Step): Promise<Miss | undefined> {
    switch (step.do) {
      case "commit":
      case "outlast":
      case "wait":
      case "linger":
      case "roam":
      case "clients":
      case "cross-reads":
      case "stay-reading":
      case "full-load":
      case "bulk-insert":
      case "bulk-delete":
      case "client-on":
      case "idle":
        return await this.#changeLoad(step);
      case "use":
        if (step.connection === this.#clients.connections.inUse) return undefined;
        this.session.count("use");
        this.#clients.workload.wake();
        this.#clients.connections.inUse = step.connection;
        return undefined;
      case "inject":
        return await this.nodes.harm(step.fault, await this.nodes.select(step.on));
      case "read": {
        await this.session.drain();
        const since = this.session.connection.now;
        const revive = () => this.nodes.revive(since);
        await readAll(this.session, FIRST_VOLUME, this.session.patience, revive);
        return undefined;
      }
      case "begin-moment":
      case "moment":
      case "restore":
      case "stop-archiver":
      case "start-archiver":
        return await this.#archive.take(step);
      case "begin":
      case "prepare":
      case "read-held":
      case "commit-held":
      case "roll-back-held":
        return await this.#held.take(step);
      case "start-readers":
      case "stop-readers":
      case "resume-readers":
        return await takeReaderStep(step, this.session, this.nodes);
      case "outgrow-log":
        return await outgrowLog(this.session, this.nodes);
      case "fill-bystander":
        if (this.#hasBystander) return impossible("the bystander is already filled");
        this.#hasBystander = true;
        return await fillBystander(this.session);
      case "during":
      case "watch":
        return await takeCompound(step, this.#stage);
      default: {
        const miss = await this.#durations.measure(step, () => this.#perform(step));
        // A volume is of no use until its backtrack has ended, whatever has interrupted that.
        const isInterrupted = miss?.kind === "unknown" &&
          (this.nodes.faultCount > 0 || step.do === "backtrack") && "volume" in step &&
          !isRemoval(step);
        if (!isInterrupted) return miss;
        this.#interrupted.push(step);
        return undefined;
      }
    }
  }

  async #changeLoad(step: LoadStep): Promise<Miss | undefined> {
    const { session, nodes } = this;
    const clients = this.#clients;
    if (step.do === "commit") return await awaitCommits(session, nodes, step.count);
    if (step.do === "bulk-insert") {
      const draw = (volume: string, done: number) =>
        clients.workload.bulkInsert(volume, step.count - done);
      return await sendInBulk(session, nodes, draw);
    }
    if (step.do === "bulk-delete") {
      return await sendInBulk(session, nodes, (volume) => clients.workload.bulkDelete(volume));
    }
    if (step.do === "client-on") {
      const [node] = nodes.layout.frontendsAmong(await nodes.select(step.on));
      if (node !== undefined) clients.stayWith(node);
    }
    if (step.do === "outlast") await outlast(session, nodes);
    if (step.do === "wait") await session.work(step.count / 100 * session.timeout);
    if (step.do === "linger") await session.pause(step.count / 100 * session.takeover);
    if (step.do === "roam") clients.roam(nodes.layout.frontendsAmong(nodes.layout.all));
    if (step.do === "clients") clients.active = step.count;
    if (step.do === "cross-reads") clients.hasCrossReads = true;
    if (step.do === "stay-reading") clients.isPinnedReadOnly = true;
    if (step.do === "full-load") clients.isFullLoad = true;
    if (step.do !== "idle") return undefined;
    if (!clients.volumes.includes(step.volume)) return impossible(`there is no ${step.volume}`);
    clients.leaveIdle(step.volume);
    return undefined;
  }

  async #perform(operation: StepOperation): Promise<Miss | undefined> {
    const { nodes } = this;
    switch (operation.do) {
      case "heal":
        return await nodes.heal(await nodes.selectToHeal(operation.on));
      case "remove-member":
        return await this.#members.remove(await nodes.select(operation.on));
      case "add-member":
        return await this.#members.add(await nodes.select(operation.on));
      case "takeover":
        await awaitTakeover(this.session, nodes);
        return undefined;
      case "failover": {
        if (!this.#clients.hasVolume(FIRST_VOLUME)) {
          return impossible(`there is no ${FIRST_VOLUME}`);
        }
        const [to] = operation.to
          ? nodes.layout.frontendsAmong(await nodes.select(operation.to))
          : [];
        // During an election nobody may answer, and a second failover does no harm.
        const miss = missOf(await nodes.insist(() => nodes.failOver(to), ["failed", "unknown"]));
        if (miss === undefined) this.session.count("failover");
        return miss;
      }
      case "backtrack":
      case "delete":
        // A mark or a clone that is repeated after this step would capture another state.
        this.#interrupted = this.#interrupted.filter((one) =>
          one.do === "backtrack" || !("volume" in one) || one.volume !== operation.volume
        );
        return await this.#volumes.perform(operation);
      default:
        return await this.#volumes.perform(operation);
    }
  }

  #repeatLater(operation: StepOperation): void {
    if (!isRemoval(operation)) this.#interrupted.push(operation);
  }

  /** Repeats the interrupted operations as an operator would, once no fault and no held transaction is left. */
  async #repeatInterrupted(): Promise<void> {
    const { session } = this;
    while (this.#interrupted.length > 0 && session.health.faulty.size === 0) {
      if (session.hasStalled || this.#held.isHeld) return;
      // No other operation can run on a volume whose backtrack has not ended.
      const index = Math.max(0, this.#interrupted.findIndex((one) => one.do === "backtrack"));
      const [operation] = this.#interrupted.splice(index, 1);
      await this.#note(operation!, () => this.#repeat(operation!));
    }
  }

  async #repeat(operation: StepOperation): Promise<Miss | undefined> {
    if (!("volume" in operation)) return await this.#perform(operation);
    const isUsable = this.#clients.volumes.includes(operation.volume);
    if (operation.do === "backtrack") {
      return await (isUsable ? this.#volumes.perform(operation) : this.#volumes.repeat(operation));
    }
    if (!isUsable) return impossible(`there is no volume ${operation.volume}`);
    await awaitCommits(this.session, this.nodes, 1);
    return this.session.hasStalled ? undefined : await this.#volumes.repeat(operation);
  }

  /** Heals and adds every node, commits on every volume, and reads everything. */
  async finish(): Promise<void> {
    const { session, nodes } = this;
    await nodes.heal([...session.health.faulty.keys()]);
    if (!session.hasStalled) await this.#members.add(nodes.layout.storage);
    await this.#held.finish(true);
    await this.#repeatInterrupted();
    if (!session.hasStalled) await awaitCommits(session, nodes, 1);
    this.#clients.active = 0;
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
    for (const step of this.#archive.closingSteps) {
      if (!session.hasStalled) await this.take(step, []);
    }
    for (const step of this.#volumes.restores()) {
      if (session.hasStalled) return undefined;
      const volume = step.do === "clone" ? step.as : step.volume;
      const miss = await this.#volumes.restore(step);
      if (isRefusal(miss)) {
        return `the mark ${step.mark} was not restored at the end: ${miss!.reason}`;
      }
      if (miss !== undefined) declined = { ...miss, step, wasPromised: false };
      else if (await readAll(session, volume, session.recovery)) session.count(RESTORED_MARK);
      else {
        const error = this.#clients.answers.errorOf("read");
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
    return this.session.clients.history.actions.some(({ type, f, mark }) =>
      type === "ok" && mark !== undefined && (f === "backtrack" || f === "clone")
    );
  }

  async #readEverything(): Promise<void> {
    const { session, nodes } = this;
    const hasFirst = this.#clients.hasVolume(FIRST_VOLUME);
    if (hasFirst) await nodes.writer();
    // A store may keep the bystander in the files of the first volume.
    const bystanders = this.#hasBystander && hasFirst ? [BYSTANDER] : [];
    for (const volume of [...this.#clients.volumes, ...bystanders]) {
      const since = session.connection.now;
      const patience = session.hasStalled ? session.timeout : session.recovery;
      if (await readAll(session, volume, patience, () => nodes.revive(since))) continue;
      if (session.hasStalled) continue;
      // A store may still commit after a disk fault, and give up a moment later.
      if (await nodes.revive(since)) return await this.finish();
      const error = this.#clients.answers.errorOf("read");
      await session.giveUp({ awaited: "read", volume, error });
    }
    await session.drain();
  }
}
