/**
 * Presents one run of the simulated cluster as a store. Each request is a task that advances every
 * tick.
 *
 * @module
 */
import { type ActorStep, type Machine, Random } from "../../../../checker/mod.ts";
import type { Lsn } from "../../../../model/basics.ts";
import {
  clusterOptionsOf,
  Scheduler,
  SimulatedCluster,
  type SimulatedVolume,
  takeStep,
} from "../../../../model/simulation/mod.ts";
import type { Mutant } from "../../../../spec/mod.ts";
import { mutating, Recorder } from "../../../../spec/simulation/mod.ts";
import { print } from "../../../../traces/mod.ts";
import type { Reply, Requests } from "../../protocol/protocol.ts";
import { Engine, type Site, type Task } from "./engine.ts";
import { Latencies } from "./latencies.ts";
import { Nodes } from "./nodes.ts";
import { PageTable } from "./page_table.ts";
import { weatherOf } from "./weather.ts";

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

/** The maximum number of nodes that may be down for a recovery to complete. */
const SPARE_NODES = 2;

interface Running {
  readonly task: Task;
  readonly deadline: number;
  readonly onTimeout: () => Reply;
  readonly resolve: (reply: Reply) => void;
}

/** The simulated cluster, with an engine on each volume. A volume gets a step per millisecond. */
export class SimulatedStore {
  /** The trace of the run, if `drive` requested events. */
  readonly events: string[] = [];
  readonly #cluster: SimulatedCluster;
  readonly #scheduler: Scheduler;
  readonly #site: Site;
  readonly #nodes: Nodes;
  readonly #latencies: Latencies | undefined;
  /** The engines, by the name that `drive` gives to their volume. */
  readonly #named = new Map<string, Engine>();
  readonly #engines = new Map<SimulatedVolume, Engine>();
  readonly #marks = new Map<string, { readonly engine: Engine; readonly scn: Lsn }>();
  /** For each engine, the start time of its latest committed transaction. */
  readonly #lastCommits = new Map<Engine, number>();
  /** When each repair of a wiped node, and each removal, began. */
  readonly #repairs = new Map<string, number>();
  readonly #first: Engine;
  #running: Running[] = [];
  #now = 0;
  #wipesDue = 0;

  constructor({ volume: name, seed, events }: Requests["reset"], mutant: Mutant | undefined) {
    const weather = weatherOf(seed);
    const options = { ...clusterOptionsOf(weather), hasWindow: true };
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
      hasUndo: weather.hasUndo,
      pageTable: weather.hasPageTable ? new PageTable(volume!.name, mutate) : undefined,
      pick: (items) => items[Math.floor(random.fraction() * items.length)]!,
    };
    this.#nodes = new Nodes(cluster, volume!);
    this.#latencies = weather.hasLatencies ? new Latencies(this.#site.pick) : undefined;
    this.#scheduler = new Scheduler(
      cluster,
      weather,
      seed,
      (step) => this.#allows(step.split(" ")),
    );
    this.#first = new Engine(volume!, this.#site);
    this.#engines.set(volume!, this.#first);
    this.#named.set(name, this.#first);
  }

  #onStep(volume: SimulatedVolume, step: ActorStep): void {
    this.#engines.get(volume)?.onStep(step);
  }

  /**
   * May the scheduler take this step? It must not commit, narrow the backtrack window, add a
   * replica before undo has finished, or delay a wipe by replacing a member.
   */
  #allows(words: readonly string[]): boolean {
    const [verb, name, writer] = words;
    const volume = this.#cluster.volumes.get(name!);
    if (verb === "commit" || verb === "narrow-window") return false;
    if (verb === "add-replica") return this.#engines.get(volume!)!.isReady(writer!);
    if (verb === "replace" && this.#wipesDue > 0) return false;
    return this.#nodes.allows(words);
  }

  /** Starts a task. Its reply comes with a later tick. */
  start(task: Task, ms: number, onTimeout: () => Reply): Promise<Reply> {
    return new Promise((resolve) => {
      this.#running.push({ task, deadline: this.#now + ms, onTimeout, resolve });
    });
  }

  tick(ms: number): Reply {
    this.#now += ms;
    const waits = [...this.#engines.values().map((one) => this.#lastCommits.get(one) ?? 0)];
    const since = Math.min(...waits, ...this.#repairs.values());
    this.#scheduler.isSettling = this.#wipesDue > 0 || this.#now - since > LONGEST_STORM_MS;
    for (const engine of this.#engines.values()) this.#tend(engine);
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
      const [verb, name] = this.#scheduler.step(TRIES)?.split(" ") ?? [];
      if (verb === undefined) break;
      if (verb !== "replace") continue;
      this.#nodes.placeNewcomers(this.#cluster.volumes.get(name!)!);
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
      if (reply.outcome !== "unknown") return false;
    }
    const { done, value } = task.next();
    if (done) resolve(value);
    return !done;
  }

  /**
   * Does an engine's upkeep for one tick: applies faults to messages, runs undo, and narrows the
   * backtrack window towards the oldest mark, so that segments can collect garbage.
   */
  #tend(engine: Engine): void {
    const { volume, writer } = engine;
    if (!this.#cluster.volumes.has(volume.name)) {
      this.#engines.delete(volume);
      return;
    }
    this.#nodes.holdMessages(volume);
    engine.undo();
    const kept = this.#windowOf(engine);
    // Keep the latest commits, because a mark that is being set is among them.
    if (volume.marks.length > kept + 12) this.#cluster.narrowWindow(volume, writer, kept + 8);
  }

  /** How many of a volume's latest commits the backtrack window needs to reach all its marks. */
  #windowOf(engine: Engine): number {
    const marked = this.#marks.values().filter((mark) => mark.engine === engine).toArray();
    return engine.volume.marks.filter((scn) => marked.some((mark) => mark.scn <= scn)).length;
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
    engine: Engine,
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
    while (engine.volume.actors.local(writer)) {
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
      const writers = volume.instances.map((epoch) => `w${epoch}`);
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
    this.#cluster.failOver(this.#first.volume);
    return OK;
  }

  // Volumes.

  /**
   * Sets a mark at the commit of an empty transaction, or at a commit directly before that one,
   * which has the same state.
   */
  *mark({ volume, mark }: Requests["mark"]): Task {
    const engine = this.#named.get(volume)!;
    const marks = this.#marks;
    const { pick } = this.#site;
    return yield* this.#onWriter(engine, undefined, function* (writer) {
      const { scn } = yield* engine.transact(writer, []);
      const previous = engine.volume.marks.filter((one) => one === scn - 1n);
      marks.set(mark, { engine, scn: pick([scn, ...previous]) });
      return OK;
    }, () => "failed");
  }

  #targetOf(mark: string, reachable: readonly Lsn[]): Lsn | Reply {
    const { scn } = this.#marks.get(mark)!;
    if (this.#nodes.down > SPARE_NODES) return failed("too many nodes are down");
    if (reachable.includes(scn)) return scn;
    return { outcome: "unsupported", error: "the model no longer reaches the branch of the mark" };
  }

  *backtrack({ volume: name, mark }: Requests["backtrack"]): Task {
    const engine = this.#named.get(name)!;
    const { volume, volume: { marks, undoneMarks } } = engine;
    const target = this.#targetOf(mark, [...marks, ...undoneMarks]);
    if (typeof target !== "bigint") return target;
    const hasBegun = this.#cluster.backtrack(volume, target) ||
      this.#cluster.forward(volume, target);
    if (!hasBegun) return failed("it is outside the window");
    // After a forward backtrack, the page table gets the records above the fork from the next writer.
    const fork = marks.findLast((one) => volume.marks.includes(one))!;
    this.#site.pageTable?.rewind(volume.name, fork);
    while (!engine.ready) yield;
    return OK;
  }

  *clone({ volume: name, as, mark }: Requests["clone"]): Task {
    const source = this.#named.get(name)!;
    while (!source.ready) yield;
    const at = mark === undefined ? source.ready.vdl : this.#targetOf(mark, source.volume.marks);
    if (typeof at !== "bigint") return at;
    if (this.#nodes.down > SPARE_NODES) return failed("too many nodes are down");
    if (!this.#cluster.clone(source.volume, source.writer, at)) return failed("it is not durable");
    const volume = [...this.#cluster.volumes.values()].at(-1)!;
    const engine = new Engine(volume, this.#site, source);
    this.#engines.set(volume, engine);
    this.#lastCommits.set(engine, this.#now);
    this.#site.pageTable?.clone(source.volume.name, volume.name, at);
    while (!engine.ready) {
      if (!this.#cluster.volumes.has(volume.name)) return failed("too few segments had the fork");
      yield;
    }
    this.#named.set(as, engine);
    this.#site.pageTable?.free();
    return OK;
  }

  /** Narrows the backtrack window to the oldest mark, and makes all segments collect garbage. */
  *collectGarbage(name: string): Task {
    const engine = this.#named.get(name)!;
    const { volume } = engine;
    while (!engine.ready) yield;
    this.#cluster.narrowWindow(volume, engine.writer, Math.max(1, this.#windowOf(engine)));
    for (const segment of volume.segments.keys()) {
      takeStep(this.#cluster, `coalesce ${volume.name} ${segment}`);
    }
    takeStep(this.#cluster, `collect ${volume.name} ${engine.writer}`);
    return OK;
  }

  delete(name: string): Reply {
    const { volume } = this.#named.get(name)!;
    if (!this.#cluster.delete(volume)) {
      // A node that is down cannot create its segment of a clone, so a retry would not help.
      const outcome = this.#nodes.down > 0 ? "unsupported" : "failed";
      return { outcome, error: "it is still being cloned" };
    }
    this.#named.delete(name);
    this.#site.pageTable?.delete(volume.name);
    this.#site.pageTable?.free();
    return OK;
  }
}
