/**
 * Presents one run of the simulated cluster as a store. Each request is a task that advances every
 * tick.
 *
 * @module
 */
import { type Machine, Random } from "../../../../checker/mod.ts";
import { type Lsn, minLsn } from "../../../../model/basics.ts";
import { type ProtocolStep, type VolumeContext, writerAddress } from "../../../../model/mod.ts";
import {
  clusterOptionsOf,
  type ClusterStep,
  Scheduler,
  SimulatedCluster,
  type SimulatedVolume,
  takeStep,
} from "../../../../model/simulation/mod.ts";
import type { Mutant } from "../../../../spec/mod.ts";
import { mutating, Recorder } from "../../../../spec/hosting.ts";
import { print } from "../../../../traces/mod.ts";
import type { Reply, Requests } from "../../api/adapter.ts";
import { type EngineEnvironment, ModelEngine, type Task } from "./engine.ts";
import { Latencies } from "./latencies.ts";
import { isSuspicion, ModelNodes } from "./nodes.ts";
import { PageTable } from "./page_table.ts";
import { parametersOf } from "./parameters.ts";

const OK: Reply = { outcome: "ok" };
const failed = (error: string): Reply => ({ outcome: "failed", error });

/** How long a transaction may take. Unit: milliseconds. */
const TRANSACTION_MS = 800;
/** How long an action of the operator may take. Unit: milliseconds. */
export const ACTION_MS = 5000;

/** Background faults pause once a commit or a repair is this late. Unit: milliseconds. */
const LONGEST_STORM_MS = 600;

/** The number of disabled steps in a row after which the scheduler considers the cluster idle. */
const TRIES = 20;

/** The maximum number of queued messages per volume. Any excess is delivered at once. */
const BACKLOG = 24;

/** During a repair, transactions may begin only once per this period. Unit: milliseconds. */
const THROTTLE_MS = 256;

/** How often the operator repeats a request to a volume. Unit: milliseconds. */
const OPERATOR_MS = 32;

/** How often maintenance fires the timers that lead to garbage collection. */
const GC_ROUNDS = 4;

/** The maximum number of nodes that may be down for a recovery to complete. */
const SPARE_NODES = 2;

interface Running {
  readonly task: Task;
  readonly deadline: number;
  readonly onTimeout: () => Reply;
  readonly resolve: (reply: Reply) => void;
}

/** A point in the log of an engine's volume. */
interface Mark {
  readonly engine: ModelEngine;
  readonly scn: Lsn;
}

/** The simulated cluster, with an engine on each volume. A volume gets a step per millisecond. */
export class SimulatedStore {
  /** The trace of the run, if `drive` requested events. */
  readonly events: string[] = [];
  readonly #cluster: SimulatedCluster;
  readonly #scheduler: Scheduler;
  readonly #site: EngineEnvironment;
  readonly #nodes: ModelNodes;
  readonly #latencies: Latencies | undefined;
  /** The engines, by the name that `drive` gives to their volume. */
  readonly #named = new Map<string, ModelEngine>();
  readonly #engines = new Map<SimulatedVolume, ModelEngine>();
  readonly #marks = new Map<string, Mark>();
  /** The points that backtrack windows must keep for the marks and clones that are being made. */
  readonly #held = new Set<Mark>();
  /** For each engine, the start time of its latest committed transaction. */
  readonly #lastCommits = new Map<ModelEngine, number>();
  /** When each repair of a wiped node, and each removal, began. */
  readonly #repairs = new Map<string, number>();
  readonly #first: ModelEngine;
  #running: Running[] = [];
  #now = 0;
  #wipesDue = 0;
  /** Whether the operator repeats its requests in this tick. */
  #isOperatorDue = false;

  constructor({ volume: name, seed, events }: Requests["reset"], mutant: Mutant | undefined) {
    const parameters = parametersOf(seed);
    const options = { ...clusterOptionsOf(parameters), hasWindow: true };
    const mutate = mutant ? mutating(mutant, options) : (machine: Machine) => machine;
    const recorder = events ? new Recorder((event) => this.events.push(print(event))) : undefined;
    const cluster = new SimulatedCluster({ ...options, mutate }, {
      onEvent: (event) => recorder?.onEvent(event),
      onStep: (volume, step) => {
        recorder?.onStep(volume, step);
        this.#onStep(volume, step);
      },
    });
    this.#cluster = cluster;
    const [volume] = cluster.volumes.values();
    const random = new Random(seed);
    this.#site = {
      cluster,
      hasUndo: parameters.hasUndo,
      pageTable: parameters.hasPageTable ? new PageTable(volume!.name, mutate) : undefined,
      pick: (items) => items[Math.floor(random.fraction() * items.length)]!,
    };
    this.#nodes = new ModelNodes(cluster, volume!);
    this.#latencies = parameters.hasLatencies ? new Latencies(this.#site.pick) : undefined;
    this.#scheduler = new Scheduler(cluster, parameters, seed, (step) => this.#allows(step));
    this.#first = new ModelEngine(volume!, this.#site);
    this.#engines.set(volume!, this.#first);
    this.#named.set(name, this.#first);
  }

  #onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    this.#engines.get(volume)?.onStep(step);
  }

  /** May the scheduler take this step? It must not delay a wipe by replacing a member. */
  #allows(step: ClusterStep): boolean {
    const replaces = step.do === "replace" || isSuspicion(step);
    return !(replaces && this.#wipesDue > 0) && this.#nodes.allows(step);
  }

  /** Starts a task. Its reply comes with a later tick. */
  start(task: Task, ms: number, onTimeout: () => Reply): Promise<Reply> {
    return new Promise((resolve) => {
      this.#running.push({ task, deadline: this.#now + ms, onTimeout, resolve });
    });
  }

  tick(ms: number): Reply {
    this.#isOperatorDue = this.#now % OPERATOR_MS + ms >= OPERATOR_MS;
    this.#now += ms;
    const waits = [...this.#engines.values().map((one) => this.#lastCommits.get(one) ?? 0)];
    const since = Math.min(...waits, ...this.#repairs.values());
    this.#scheduler.isSettling = this.#wipesDue > 0 || this.#now - since > LONGEST_STORM_MS;
    for (const volume of this.#cluster.volumes.values()) this.#nodes.holdMessages(volume);
    for (const engine of this.#engines.values()) this.#maintain(engine);
    this.#running = this.#running.filter((running) => this.#advance(running));
    this.#step(ms * this.#engines.size);
    return OK;
  }

  #step(steps: number): void {
    // Disable latencies during a repair, because a new segment is filled by gossip.
    const { inFlight } = this.#first.volume;
    const row = this.#nodes.inService;
    const isRepairing = this.#wipesDue + this.#repairs.size > 0;
    this.#latencies?.release(inFlight, isRepairing ? Infinity : this.#now);
    for (let i = 0; i < steps; i++) {
      for (const volume of this.#cluster.volumes.values()) {
        let hasDelivered = true;
        while (hasDelivered) {
          this.#nodes.dropAcrossPartitions(volume);
          if (!isRepairing) this.#latencies?.hold(inFlight, row, this.#now);
          hasDelivered = this.#scheduler.relieve(volume, BACKLOG);
        }
      }
      if (this.#scheduler.step(TRIES) === undefined) break;
      for (const volume of this.#cluster.volumes.values()) this.#nodes.placeNewcomers(volume);
    }
  }

  /**
   * Runs a task for one tick, and returns whether to keep it. A task that timed out with an unknown
   * outcome keeps running, because it may still take effect.
   */
  #advance({ task, deadline, onTimeout, resolve }: Running): boolean {
    if (this.#now > deadline) {
      const reply = onTimeout();
      resolve(reply);
      if (reply.outcome !== "unknown") return !task.return(reply).done;
    }
    const { done, value } = task.next();
    if (done) resolve(value);
    return !done;
  }

  /** Does an engine's upkeep for one tick: runs undo, and lets segments collect garbage. */
  #maintain(engine: ModelEngine): void {
    if (!this.#cluster.volumes.has(engine.volume.name)) {
      this.#engines.delete(engine.volume);
      return;
    }
    engine.undo();
    if (this.#isOperatorDue) this.#narrowWindow(engine);
  }

  /** Moves the start of the backtrack window to the oldest mark, or to VDL if there is none. */
  #narrowWindow(engine: ModelEngine): void {
    const { ready, volume } = engine;
    if (ready === undefined) return;
    const needed = [...this.#marks.values(), ...this.#held].filter((one) => one.engine === engine);
    const start = minLsn(ready.vdl, ...needed.map(({ scn }) => scn));
    if (start <= ready.start.keepFrom!) return;
    takeStep(this.#cluster, {
      do: "narrow-window",
      volume: volume.name,
      instance: engine.writer,
      lsn: start,
    });
  }

  /** Runs a task once the writer is ready, and meanwhile keeps the VDL of that time in the window. */
  *#holdingVdl(engine: ModelEngine, task: (vdl: Lsn) => Task): Task {
    while (!engine.ready) yield;
    const held = { engine, scn: engine.ready.vdl };
    this.#held.add(held);
    try {
      return yield* task(held.scn);
    } finally {
      this.#held.delete(held);
    }
  }

  // Clients.

  transact({ volume, operations, node, replica }: Requests["transact"]): Promise<Reply> {
    const engine = this.#named.get(volume)!;
    let outcome: Reply["outcome"] = "failed";
    const begin = (writer: string) =>
      engine.transact(writer, operations, () => outcome = "unknown");
    const task = replica
      ? engine.readOnReplica(operations)
      : this.#onWriter(engine, node, begin, () => outcome);
    return this.start(task, TRANSACTION_MS, () => ({ outcome, error: "timed out" }));
  }

  /**
   * Runs a task on the writer `node` until the task ends or the writer stops. Without `node`, waits
   * for the latest writer to be ready. `outcome` gives the outcome to report if the writer stops.
   */
  *#onWriter(
    engine: ModelEngine,
    node: string | undefined,
    begin: (writer: string) => Task,
    outcome: () => Reply["outcome"],
  ): Task {
    const began = this.#now;
    // Throttle clients during a repair, or the logs would grow faster than they are repaired.
    while (this.#repairs.size > 0 && this.#now % THROTTLE_MS >= THROTTLE_MS / 16) yield;
    while (node === undefined && !engine.ready) yield;
    const writer = node ?? engine.writer;
    const task = begin(writer);
    while (engine.volume.actors.has(writer)) {
      const isPaused = engine === this.#first && this.#nodes.faultOf(writer) === "pause";
      const result = isPaused ? undefined : task.next();
      if (result?.done) {
        this.#lastCommits.set(engine, Math.max(began, this.#lastCommits.get(engine) ?? 0));
        return { outcome: "ok", reads: result.value.reads! };
      }
      yield;
    }
    return { outcome: outcome(), error: `${writer} has stopped` };
  }

  // Faults.

  get writer(): string {
    return this.#first.writer;
  }

  harm(node: string, fault: "crash" | "pause" | "isolate"): Reply {
    if (fault === "crash" && !this.#nodes.isStorage(node)) {
      this.#cluster.kill(this.#first.volume, node);
    } else this.#nodes.set(node, fault);
    return OK;
  }

  /**
   * Cuts the power of a node. The model has no kernel cache: a crash already loses all that a segment
   * has not persisted, so on one node the two faults are the same. The instances run in the same AZs
   * as the nodes, so a cut that leaves no node running also kills every writer and replica.
   */
  cutPower(node: string): Reply {
    this.harm(node, "crash");
    if (!this.#nodes.areAllDead) return OK;
    for (const volume of this.#cluster.volumes.values()) {
      const writers = volume.instances.map(writerAddress);
      for (const instance of [...writers, ...volume.replicas]) this.#cluster.kill(volume, instance);
    }
    return OK;
  }

  partition(request: Requests["partition"]): Reply {
    this.#nodes.partition(request);
    return OK;
  }

  /** Wipes a node's disk, after waiting for any membership change to finish. */
  wipe(node: string): Promise<Reply> {
    const task = function* (this: SimulatedStore): Task {
      while (this.#nodes.isChanging) yield;
      this.#nodes.set(node, "wipe");
      return OK;
    };
    this.#wipesDue++;
    return this.start(
      task.call(this),
      TRANSACTION_MS,
      () => failed("a change of members does not end"),
    )
      .finally(() => this.#wipesDue--);
  }

  /** Ends any fault of a node. Replies `failed` until the node's lost segments are replaced. */
  restore(node: string): Reply {
    this.#nodes.set(node);
    if (this.#nodes.isRepaired(node)) {
      this.#repairs.delete(node);
      return OK;
    }
    if (!this.#repairs.has(node)) this.#repairs.set(node, this.#now);
    return failed("its segments are being replaced");
  }

  /** Replaces the segments of a node. Those of a wiped node are replaced when it is added. */
  removeMember(node: string): Promise<Reply> {
    const task = function* (this: SimulatedStore): Task {
      const removal = `removal of ${node}`;
      if (!this.#repairs.has(removal)) this.#repairs.set(removal, this.#now);
      while (this.#nodes.faultOf(node) !== "wipe" && !this.#nodes.evacuate(node)) yield;
      this.#repairs.delete(removal);
      return OK;
    };
    const late = { outcome: "unknown", error: "its segments are being replaced" } as const;
    return this.start(task.call(this), TRANSACTION_MS, () => late);
  }

  addMember(node: string): Reply {
    this.#nodes.takeBack(node);
    return this.restore(node);
  }

  failOver(): Reply {
    takeStep(this.#cluster, { do: "fail-over", volume: this.#first.volume.name });
    return OK;
  }

  // Volumes.

  /**
   * Sets a mark at the commit of an empty transaction, or at a commit directly before that one,
   * which has the same state.
   */
  mark({ volume, mark }: Requests["mark"]): Task {
    const engine = this.#named.get(volume)!;
    const begin = (writer: string) => this.#setMark(engine, writer, mark);
    return this.#holdingVdl(engine, () => this.#onWriter(engine, undefined, begin, () => "failed"));
  }

  *#setMark(engine: ModelEngine, writer: string, name: string): Task {
    const { volume } = engine;
    const { scn: own } = yield* engine.transact(writer, []);
    const previous = engine.state.writer(writer)?.log.find(({ lsn }) => lsn === own - 1n);
    const scn = this.#site.pick([own, previous?.lsn ?? own]);
    while (!volume.clients.marks.includes(scn)) {
      if (this.#isOperatorDue) this.#cluster.give(volume, writer, { type: "tellMark", at: scn });
      yield;
    }
    this.#marks.set(name, { engine, scn });
    return OK;
  }

  #targetOf(mark: string, reachable: readonly Lsn[]): Lsn | Reply {
    const { scn } = this.#marks.get(mark)!;
    if (this.#nodes.down > SPARE_NODES) return failed("too many nodes are down");
    if (reachable.includes(scn)) return scn;
    return { outcome: "unsupported", error: "the model no longer reaches the branch of the mark" };
  }

  /** Waits until a volume has released the fork points of its clones. */
  *#unpinned({ state }: ModelEngine): Task<void> {
    while (Object.keys(state.context<VolumeContext>("volume").pins).length > 0) yield;
  }

  *backtrack({ volume: name, mark }: Requests["backtrack"]): Task {
    const engine = this.#named.get(name)!;
    yield* this.#unpinned(engine);
    const { volume, volume: { clients: { marks, undoneMarks } } } = engine;
    const target = this.#targetOf(mark, [...marks, ...undoneMarks]);
    if (typeof target !== "bigint") return target;
    const hasBegun = takeStep(this.#cluster, { do: "backtrack", volume: volume.name, lsn: target });
    if (!hasBegun) return failed("the volume refuses it");
    // After a forward backtrack, the page table gets the records above the fork from the next writer.
    const fork = marks.findLast((one) => volume.clients.marks.includes(one))!;
    this.#site.pageTable?.rewind(volume.name, fork);
    while (!engine.ready) yield;
    return OK;
  }

  clone({ volume: name, as, mark }: Requests["clone"]): Task {
    const source = this.#named.get(name)!;
    return this.#holdingVdl(source, (vdl) => {
      const at = mark === undefined ? vdl : this.#targetOf(mark, source.volume.clients.marks);
      return this.#cloneAt(source, at, as);
    });
  }

  *#cloneAt(source: ModelEngine, at: Lsn | Reply, name: string): Task {
    if (typeof at !== "bigint") return at;
    if (this.#nodes.down > SPARE_NODES) return failed("too many nodes are down");
    const began = this.#now;
    let engine = this.#beginClone(source, at, began);
    while (!engine.ready) {
      // A clone gives up if too many messages are lost, and the operator then asks for another.
      if (!this.#cluster.volumes.has(engine.volume.name)) {
        this.#site.pageTable?.delete(engine.volume.name);
        engine = this.#beginClone(source, at, began);
      }
      yield;
    }
    this.#named.set(name, engine);
    this.#site.pageTable?.free();
    return OK;
  }

  #beginClone(source: ModelEngine, at: Lsn, began: number): ModelEngine {
    const volume = this.#cluster.clone(source.volume, at);
    const engine = new ModelEngine(volume, this.#site, source);
    this.#engines.set(volume, engine);
    this.#lastCommits.set(engine, began);
    this.#site.pageTable?.clone(source.volume.name, volume.name, at);
    return engine;
  }

  /**
   * Narrows the backtrack window to the oldest mark, and makes all segments collect garbage. A replica
   * holds the log until it has caught up in one round, and has reported its read point in the next.
   */
  *collectGarbage(name: string): Task {
    const engine = this.#named.get(name)!;
    const { volume } = engine;
    while (!engine.ready) yield;
    for (let round = 0; round < GC_ROUNDS; round++) {
      this.#narrowWindow(engine);
      for (const replica of volume.replicas) this.#cluster.fire(volume, replica, "poll");
      for (const actor of [...volume.segments.keys(), engine.writer]) {
        this.#cluster.fire(volume, actor, "compact");
      }
      const end = this.#now + 2 * OPERATOR_MS;
      while (this.#now < end) yield;
    }
    return OK;
  }

  *delete(name: string): Task {
    const engine = this.#named.get(name)!;
    yield* this.#unpinned(engine);
    takeStep(this.#cluster, { do: "delete", volume: engine.volume.name });
    this.#named.delete(name);
    this.#site.pageTable?.delete(engine.volume.name);
    this.#site.pageTable?.free();
    return OK;
  }
}
