/**
 * Chooses the steps of a simulated cluster from a seed: deliveries, timers, clients and faults.
 *
 * @module
 */
import { Random } from "../checker/mod.ts";
import { restorableTimes } from "../protocol/archive.ts";
import type { GroupStatus } from "../protocol/changes.ts";
import {
  ARCHIVER,
  BUCKET,
  controlPlaneAddress,
  FAILOVER_MONITOR,
  type Message,
  VOLUME,
  writerAddress,
} from "../protocol/messages.ts";
import type { Lsn, PgId, SegmentId, VolumeId } from "../protocol/terms.ts";
import { PRECISION, shownIn, timeOf } from "../protocol/wall_clock.ts";
import { stepsOfFate } from "./ambush.ts";
import { TWIN } from "./backups.ts";
import { groupOfPage, type SimulatedCluster, STORAGE } from "./cluster.ts";
import { azOfNode } from "../hosting/nodes.ts";
import { Pace } from "./pace.ts";
import {
  type Ambush,
  azsOf,
  backupOf,
  DEFAULT_STEPS,
  type Fault,
  FAULTS,
  hasMarks,
  pagesOf,
  type Plan,
} from "./plan.ts";
import { type ClusterStep, takeStep } from "./steps.ts";
import { survivesLossOf } from "./tolerance.ts";
import { type Envelope, instanceOf, type SimulatedVolume } from "./volume.ts";

/** The probability that a step is a delivery, if any message can be delivered. */
const DELIVERY_SHARE = 0.8;

/** The most messages that are considered for one delivery. */
const MAX_PICKS = 12;

/** The network drops a message whenever more than this many messages are in flight. */
const MAX_IN_FLIGHT = 300;

/** How long a delayed message is stuck, on average, as a share of the steps of the plan. */
const LATENESS = 0.25;

/** How long an ambush rests: until the next attempt of an operation, or until it has ended. Unit: steps. */
const AMBUSH_RESTS = [20, 120];

/** The number of marks kept in a backtrack window, unless the plan says otherwise. */
const WINDOW = 6;
/** The maximum number of volumes, clones included. */
const MAX_VOLUMES = 4;
/** The maximum number of instances per volume. */
const MAX_INSTANCES = 5;
/** The probability that a replica is restarted in a tick. Its memory grows with its read views. */
const REPLICA_RESTARTS = 0.002;

/** By how much a clock steps, or how long no marks are set. Unit: milliseconds. */
const JUMPS = [5000, 8000, 20_000, 3_600_000];

const CAUSES_OF_RECOVERY = new Set<ClusterStep["do"]>(["fail-over", "backtrack", "kill"]);

/** The messages that are in flight shortly after the operator has asked for a replacement. */
const REPLACING = new Set<Message["type"]>(["raiseEpoch", "start", "propose"]);

/** A group of a volume, as a step names it. */
interface GroupName {
  readonly volume: VolumeId;
  readonly group: PgId;
}

/** A proposed step, or a falsy value if there is nothing to propose. */
type Proposal = ClusterStep | false | undefined;

type Routine = (volume: SimulatedVolume) => Proposal;

/** Drives a cluster at random. The same seed and plan give the same steps. */
export class Scheduler {
  /** When true, ongoing faults end, no new faults begin, and every message arrives within a tick. */
  isSettling = false;
  /** The step that was tried last. If a machine has thrown, it is the step that it threw in. */
  tried: ClusterStep | undefined;
  readonly #cluster: SimulatedCluster;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #faultShare: number;
  /** The faults that the arrival of a message can trigger. */
  readonly #lastingFaults: readonly Fault[];
  readonly #allows: (step: ClusterStep) => boolean;
  readonly #uneven: Pace | undefined;
  /** What clients and the operator still do in the current tick of each volume. */
  readonly #agenda = new Map<SimulatedVolume, Routine[]>();
  /** The steps of ambushes and of waiting clients, in order. They go before all others. */
  readonly #strikes: (() => Proposal)[] = [];
  /** The step until which each ambush rests. */
  readonly #restsUntil = new Map<Ambush, number>();
  /** The last request to backtrack each volume, which may arrive again. */
  readonly #lastBacktracks = new Map<SimulatedVolume, ClusterStep>();
  readonly #window: number;
  #steps = 0;
  #recoveries = 0;
  /** The sender of the message that has triggered a fault, until that fault is attempted. */
  #trigger: { readonly volume: SimulatedVolume; readonly sender: string } | undefined;

  /** @param allows Returns false for steps that the caller controls itself. */
  constructor(
    cluster: SimulatedCluster,
    plan: Plan,
    seed: number,
    allows: (step: ClusterStep) => boolean = () => true,
  ) {
    this.#allows = allows;
    this.#cluster = cluster;
    this.#plan = plan;
    this.#random = new Random(seed);
    this.#uneven = plan.pace && new Pace(plan.pace, this.#random, azsOf(plan));
    this.#window = plan.window ?? WINDOW;
    this.#lastingFaults = FAULTS.filter((fault) =>
      plan.rates[fault] && fault !== "loss" && fault !== "duplicate"
    );
    this.#faultShare = FAULTS.reduce((sum, fault) => sum + (plan.rates[fault] ?? 0), 0) / 10_000;
  }

  /**
   * Takes one step and returns the step. Returns `undefined` if no step is found within `tries`
   * attempts.
   */
  step(tries = 2000): ClusterStep | undefined {
    const volumes = [...this.#cluster.volumes.values()];
    for (let tried = 0; tried < tries; tried++) {
      this.#uneven?.tick();
      const volume = this.#pick(volumes)!;
      const strike = this.#strikes.shift();
      const step = strike
        ? strike()
        : tried === 0 && this.#newFault(volume) || this.#propose(volume);
      if (!step || !this.#allows(step)) continue;
      this.tried = step;
      if (!takeStep(this.#cluster, step)) continue;
      if (CAUSES_OF_RECOVERY.has(step.do)) this.#recoveries++;
      this.#steps++;
      return step;
    }
    return undefined;
  }

  /**
   * Delivers or drops one message of a volume, if the deliverable messages exceed the allowed
   * backlog.
   */
  relieve(volume: SimulatedVolume, backlog: number): boolean {
    const open = this.#openMessages(volume);
    if (open.length <= backlog) return false;
    return takeStep(this.#cluster, this.#arrival(volume, this.#pick(open)!));
  }

  #openMessages({ inFlight }: SimulatedVolume): readonly Envelope[] {
    const cluster = this.#cluster;
    return cluster.cuts.size === 0 ? inFlight : inFlight.filter((one) => cluster.isOpen(one));
  }

  /** True while no new faults begin, so that interrupted operations can finish. */
  get #isCalm(): boolean {
    const { storm = Infinity, lull = 80 } = this.#plan;
    return this.isSettling || this.#steps % (storm + lull) >= storm;
  }

  /** The drawn speeds. In a quiet period, all speeds are equal. */
  get #pace(): Pace | undefined {
    return this.#isCalm ? undefined : this.#uneven;
  }

  get #mayRecover(): boolean {
    return this.#recoveries < (this.#plan.recoveries ?? Infinity);
  }

  #chance(probability: number): boolean {
    return this.#random.fraction() < probability;
  }

  #pick<T>(items: readonly T[]): T | undefined {
    return items[Math.floor(this.#random.fraction() * items.length)];
  }

  #newFault(volume: SimulatedVolume): Proposal {
    if (this.#trigger && this.#chance(0.8)) return this.#interruption();
    return !this.#isCalm && this.#chance(this.#faultShare) &&
      this.#fault(volume, this.#drawFault());
  }

  #propose(volume: SimulatedVolume): Proposal {
    const { down, cuts } = this.#cluster;
    if (
      down.size + cuts.size > 0 &&
      this.#chance(this.#isCalm ? 1 : (down.size + cuts.size) / this.#plan.outage)
    ) {
      const name = this.#pick([...down, ...cuts])!;
      const step: ClusterStep = cuts.has(name)
        ? { do: "heal", link: name }
        : { do: "restart", place: name };
      if (this.#allows(step)) return step;
    }
    const { inFlight, delayed, name } = volume;
    const lateness = LATENESS * (this.#plan.steps ?? DEFAULT_STEPS);
    if (delayed.length > 0 && this.#chance(this.isSettling ? 1 : delayed.length / lateness)) {
      return { do: "resume", volume: name, message: this.#pick(delayed)!.name };
    }
    if (inFlight.length > MAX_IN_FLIGHT) {
      return { do: "drop", volume: name, message: this.#pick(inFlight)!.name };
    }
    const { haste } = this.#plan;
    if (haste && !this.#isCalm && this.#chance(haste)) {
      return this.#pick(this.#routinesOfTick())!(volume);
    }
    const message = (this.isSettling || this.#chance(DELIVERY_SHARE)) && this.#nextMessage(volume);
    if (message) {
      if (message.event.type === "open") this.#welcome(volume, message.to);
      return !this.#springsAmbush(volume, message) && this.#arrival(volume, message);
    }
    const routine = this.#agenda.get(volume)?.pop();
    return this.#atItsSpeed(
      routine ? routine(volume) : this.#isQuiet(volume) && this.#timer(volume),
    );
  }

  /** Proposes the fault that a message has triggered. Often its sender dies in mid-broadcast. */
  #interruption(): Proposal {
    const { volume, sender } = this.#trigger!;
    this.#trigger = undefined;
    const fault = !this.#isCalm && this.#pick(this.#lastingFaults);
    const isAimed = fault && this.#plan.rates.kill && this.#mayRecover && /^w\d/.test(sender);
    if (isAimed && this.#chance(0.6)) return { do: "kill", volume: volume.name, instance: sender };
    return fault && this.#fault(volume, fault);
  }

  /** Hasty clients have waited for a new writer, and use it at once. */
  #welcome(volume: SimulatedVolume, writer: string): void {
    if (!this.#plan.haste || this.#isCalm) return;
    do this.#strikes.push(() => this.#commit(volume, writer)); while (this.#chance(0.4));
  }

  /** Queues the steps of an ambush, if a message springs one. */
  #springsAmbush(volume: SimulatedVolume, message: Envelope): boolean {
    const isSprung = (ambush: Ambush) =>
      ambush.at === message.event.type && this.#steps >= (this.#restsUntil.get(ambush) ?? 0) &&
      this.#chance(ambush.percent / 100);
    const ambush = !this.#isCalm && this.#plan.ambushes?.find(isSprung);
    if (!ambush) return false;
    this.#restsUntil.set(ambush, this.#steps + this.#pick(AMBUSH_RESTS)!);
    this.#strikes.push(
      ...stepsOfFate(volume, message, ambush).map((step) => () => step),
      () => this.#aimedFault(volume, message, ambush.fault),
    );
    if (ambush.fault !== "kill" && ambush.fault !== "failover") return true;
    // The next recovery may hear all nodes but the one that knows of the message.
    if (this.#chance(0.7)) {
      for (const place of this.#cluster.down) this.#strikes.push(() => ({ do: "restart", place }));
      this.#strikes.push(() => this.#aimedFault(volume, message, "crash"));
    }
    if (ambush.fault === "kill") this.#strikes.push(() => this.#fault(volume, "failover"));
    return true;
  }

  /** Proposes the fault of an ambush, against the sender or the receiver of a message. */
  #aimedFault(volume: SimulatedVolume, { from, to }: Envelope, fault?: Fault): Proposal {
    const ends = [from, to].map(instanceOf);
    const node = ends.find((one) => volume.segments.has(one));
    const instance = ends.find((one) => /^[wr]\d/.test(one));
    if (fault === "partition") {
      const minority = this.#minority(volume, ends[1]!);
      return { do: "cut", link: this.#pick([ends[1]!, ends.join(">"), minority, minority])! };
    }
    if (fault === "crash" && node) return { do: "crash", place: node };
    if (fault === "disk" && node) return this.#lossOf([node]);
    if (fault === "kill" && instance) return { do: "kill", volume: volume.name, instance };
    return fault && this.#fault(volume, fault);
  }

  /** Lets a step through with a probability that is its speed. */
  #atItsSpeed(step: Proposal): Proposal {
    return step && (!this.#pace || this.#chance(this.#pace.speedOfStep(step))) && step;
  }

  /** Picks a message in proportion to its speed. If all messages are slow, often picks none. */
  #nextMessage(volume: SimulatedVolume): Envelope | undefined {
    const open = this.#openMessages(volume);
    const pace = this.#pace;
    if (pace === undefined) return open.length > 0 ? this.#pick(open) : undefined;
    // Rejection sampling, which mostly asks for the speed of only one message.
    for (let tries = Math.min(open.length, MAX_PICKS); tries > 0; tries--) {
      const message = this.#pick(open)!;
      if (this.#chance(pace.speedOf(message))) return message;
    }
    return undefined;
  }

  #arrival(volume: SimulatedVolume, message: Envelope): ClusterStep {
    const { name, event: { type } } = message;
    const { lossy, late } = this.#plan;
    if (late && !this.#isCalm && this.#chance(late / 100)) {
      const isFirst = !volume.delayed.some(({ event }) => event.type === type);
      if (isFirst) return { do: "delay", volume: volume.name, message: name };
    }
    const loss = Math.max((lossy?.[type] ?? 0) / 100, this.#pace?.lossOf(message) ?? 0);
    const isLost = !this.#isCalm && this.#chance(loss);
    if (!isLost && this.#pace?.triggersFault(message)) {
      this.#trigger = { volume, sender: instanceOf(message.from) };
    }
    return { do: isLost ? "drop" : "deliver", volume: volume.name, message: name };
  }

  #drawFault(): Fault {
    let left = this.#random.fraction() * this.#faultShare * 10_000;
    for (const fault of FAULTS) {
      left -= this.#plan.rates[fault] ?? 0;
      if (left < 0) return fault;
    }
    return "loss";
  }

  /** Time mostly passes only after the messages in flight have had a chance to arrive. */
  #isQuiet(volume: SimulatedVolume): boolean {
    const pace = this.#pace;
    const open = this.#openMessages(volume);
    if (open.length < 8 || this.#chance(0.2)) return true;
    return pace !== undefined && open.filter((one) => pace.speedOf(one) === 1).length < 8;
  }

  /** Proposes a timer that is due. If none is, a tick passes, in which clients and operator may act. */
  #timer(volume: SimulatedVolume): Proposal {
    const due = volume.timers.next(this.#isCalm ? 1 : this.#plan.tempo);
    if (due === undefined) {
      this.#agenda.set(volume, this.#routinesOfTick());
      return undefined;
    }
    const { gc, slow = [] } = this.#plan;
    if (due.timer === "compact" && !gc) return false;
    const isSkipped = !this.#isCalm && slow.includes(due.timer) && this.#chance(0.9);
    return !isSkipped && { do: "fire", volume: volume.name, actor: due.actor, timer: due.timer };
  }

  #routinesOfTick(): Routine[] {
    const { load = 0.5, reads, replicas, watched, rates, tempo = 1, haste } = this.#plan;
    const routines: Routine[] = [];
    for (let left = load; this.#chance(left); left--) {
      routines.push((volume) => this.#commit(volume));
    }
    for (let left = reads ? 0.2 * tempo : 0; this.#chance(left); left--) {
      routines.push((volume) => this.#read(volume));
    }
    if (replicas > 0) routines.push((volume) => this.#keepReplicas(volume));
    if (hasMarks(this.#plan) && this.#chance(0.1 * tempo)) {
      routines.push((volume) => this.#keepMarks(volume));
    }
    if (watched && this.#chance(0.2 * tempo)) routines.push((volume) => this.#replaceDead(volume));
    if (rates.backtrack) routines.push((volume) => this.#outdatedRequest(volume));
    if (backupOf(this.#plan) && this.#chance(0.03 * tempo)) {
      routines.push((volume) => ({ do: "audit", ...this.#anyArchiver(volume) }));
    }
    if (haste && backupOf(this.#plan)) routines.push((volume) => this.#hurryBackup(volume));
    if (haste && replicas > 0) routines.push((volume) => this.#hurryReplicas(volume));
    routines.push((volume) => this.#stopOldest(volume));
    return routines;
  }

  /** The newest instance, or with a probability any instance, which may have been replaced. */
  #writer({ instances }: SimulatedVolume, anyShare = 0.7): string | undefined {
    const writers = instances.map(writerAddress);
    return this.#chance(anyShare) ? this.#pick(writers) : writers.at(-1);
  }

  #page(volume: SimulatedVolume): string {
    return this.#pick(pagesOf(this.#plan, this.#pick(volume.groups)!))!;
  }

  /** A replaced writer learns of its successor by a commit, so few commits go to such a writer. */
  #commit(volume: SimulatedVolume, writer = this.#writer(volume, 0.15)): Proposal {
    const { records = Infinity, lal } = this.#plan;
    const left = Math.min(records - this.#cluster.records, lal, 3);
    if (left <= 0 || writer === undefined) return false;
    if (volume.clients.busy.has(writer) && this.#chance(0.9)) return false;
    const length = 1 + Math.floor(this.#random.fraction() ** 2 * left);
    const pages = Array.from({ length }, () => this.#page(volume));
    return { do: "commit", volume: volume.name, instance: writer, pages };
  }

  #read(volume: SimulatedVolume): Proposal {
    const instance = this.#chance(0.85) && this.#pick(volume.replicas) || this.#writer(volume);
    if (instance === undefined) return false;
    const page = this.#page(volume);
    if (volume.replicas.includes(instance) && this.#chance(0.3)) {
      return { do: "evict", volume: volume.name, instance, page };
    }
    const source = this.#pick([undefined, ...volume.clients.membersOf(groupOfPage(page))]);
    return { do: "read", volume: volume.name, instance, page, source };
  }

  #keepReplicas({ name, replicas }: SimulatedVolume): Proposal {
    if (replicas.length < this.#plan.replicas) return { do: "add-replica", volume: name };
    if (this.isSettling || !this.#chance(REPLICA_RESTARTS)) return false;
    return { do: "kill", volume: name, instance: replicas[0]! };
  }

  /** The operator sets a mark, or drops the marks that the window no longer holds. */
  #keepMarks(volume: SimulatedVolume): Proposal {
    const { name, clients: { marks } } = volume;
    const writer = this.#writer(volume);
    // Only an open writer has a timer for compaction.
    if (writer === undefined || !volume.timers.isArmed(writer, "compact")) return false;
    const isFull = marks.length > this.#window && this.#chance(0.7);
    if (!isFull) return this.#chance(0.6) && { do: "mark", volume: name, instance: writer };
    const kept = marks.slice(-this.#window);
    return this.#chance(0.5)
      ? { do: "retain", volume: name, marks: kept }
      : { do: "narrow-window", volume: name, instance: writer, lsn: kept[0]! };
  }

  /** A replica polls early, or the volume's wait for leases goes fast. A short run has no time for either. */
  #hurryReplicas({ name, replicas, timers }: SimulatedVolume): Proposal {
    if (timers.isArmed(VOLUME, "lease")) {
      return { do: "fire", volume: name, actor: VOLUME, timer: "lease" };
    }
    return replicas.length > 0 && this.#chance(0.2) &&
      { do: "fire", volume: name, actor: replicas[0]!, timer: "poll" };
  }

  /** A timer of the archiver fires early, or it gets a mark or a snapshot. A short run has no time for those. */
  #hurryBackup(volume: SimulatedVolume): Proposal {
    if (this.#chance(0.5)) return this.#keepMarks(volume);
    if (this.#chance(0.06)) return this.#snapshot(volume);
    const timer = this.#pick(["poll", "poll", "probe", "timeout"] as const)!;
    return { do: "fire", ...this.#anyArchiver(volume), timer };
  }

  #anyArchiver({ name, actors }: SimulatedVolume) {
    return { volume: name, actor: actors.has(TWIN) && this.#chance(0.5) ? TWIN : ARCHIVER };
  }

  /**
   * A request arrives that the volume must refuse: the last backtrack again, or one that names a mark
   * which is no longer offered. A refusal costs next to nothing, so these requests are frequent.
   */
  #outdatedRequest(volume: SimulatedVolume): Proposal {
    const { name, clients: { marks, undoneMarks, everMarked, epoch } } = volume;
    if (this.#chance(0.2)) return this.#lastBacktracks.get(volume);
    const isOffered = (mark: Lsn) => marks.includes(mark) || undoneMarks.includes(mark);
    const lsn = this.#pick([...everMarked].filter((mark) => !isOffered(mark)).slice(-4));
    const instance = this.#writer(volume);
    if (lsn === undefined || instance === undefined) return false;
    return this.#chance(0.8)
      ? { do: "backtrack", volume: name, lsn, epoch }
      : { do: "narrow-window", volume: name, instance, lsn };
  }

  /** An operator who has seen the newest instance or a disk die asks for its replacement. */
  #replaceDead(volume: SimulatedVolume): Proposal {
    const { name, groups, instances, lastLaunched, clients } = volume;
    // The last request may still be on its way.
    if (volume.inFlight.some(({ event }) => REPLACING.has(event.type))) return false;
    const isDown = instances.at(-1) !== lastLaunched;
    if (isDown) return { do: "fail-over", volume: name };
    const pg = this.#pick(groups);
    const next = pg && clients.statusOf(pg)?.configuration.memberships.at(-1);
    const dead = Object.keys(next || {}).filter((one) => this.#cluster.destroyed.has(one));
    return dead.length > 0 && { do: "replace", volume: name, group: pg!, nodes: dead };
  }

  /** An instance that no rejection has reached would run for ever. */
  #stopOldest({ name, instances }: SimulatedVolume): Proposal {
    const isOver = instances.length > MAX_INSTANCES ||
      instances.length > 1 && this.#chance(1 / this.#plan.outage);
    return isOver && { do: "kill", volume: name, instance: writerAddress(instances[0]!) };
  }

  #fault(volume: SimulatedVolume, fault: Fault): Proposal {
    const { name, inFlight, instances, clients } = volume;
    if (fault === "loss" || fault === "duplicate") {
      const verb = fault === "loss" ? "drop" : fault;
      return inFlight.length > 0 && { do: verb, volume: name, message: this.#pick(inFlight)!.name };
    }
    const pg = this.#pick(volume.groups);
    const status = pg && clients.statusOf(pg);
    if (!status) return false;
    const segment = this.#pick(clients.membersOf(pg))!;
    const instance = writerAddress(this.#pick(instances) ?? 0);
    const { down } = this.#cluster;
    switch (fault) {
      case "crash":
        return ![...down].some((one) => one in azOfNode) && { do: "crash", place: segment };
      case "az":
        return [...down].every((one) => one in azOfNode) &&
          { do: "crash", place: azOfNode[segment]! };
      case "partition":
        return this.#partition(volume, pg, instance, segment);
      case "disk":
        return this.#destruction(volume, pg);
      case "failover":
        return this.#mayRecover && { do: "fail-over", volume: name };
      case "kill":
        return this.#mayRecover && { do: "kill", volume: name, instance };
      case "replacement":
        return this.#change({ volume: name, group: pg }, status, segment);
      case "resize":
        return this.#resize({ volume: name, group: pg }, clients.membersOf(pg));
      case "backtrack":
        return this.#mayRecover && this.#backtrack(volume);
      case "clone":
        return this.#wantsVolume() ? this.#clone(volume) : this.#deletion(volume);
      case "restore":
        if (this.#chance(0.4)) return this.#snapshot(volume);
        return this.#wantsVolume() ? this.#restore(volume) : this.#deletion(volume);
      case "bucket":
        return this.#bucketFault(volume);
      case "clock":
        return this.#clockFault(volume);
      case "twin":
        return this.#twin(volume);
    }
  }

  /** The more volumes there are, the rarer is another. */
  #wantsVolume(): boolean {
    return !this.#chance(((this.#cluster.volumes.size - 1) / (MAX_VOLUMES - 1)) ** 2);
  }

  /** The operator takes a snapshot, or deletes one. */
  #snapshot({ name: volume, clients: { restorable } }: SimulatedVolume): Proposal {
    const snapshot = this.#chance(0.6) && this.#pick(Object.keys(restorable.snapshots));
    return snapshot
      ? { do: "delete-snapshot", volume, snapshot }
      : { do: "snapshot", volume, snapshot: `s${this.#steps}` };
  }

  /** The operator asks for a snapshot, for the latest time, or for a time in the window or near it. */
  #restore({ name: volume, clients: { restorable }, wallClock }: SimulatedVolume): Proposal {
    const offered = restorableTimes(restorable, wallClock.now);
    const period = this.#pick([...offered, ...restorable.clock.slice(-2).map(shownIn)]);
    if (period === undefined) return false;
    const { from, to } = period;
    const inside = from + Math.floor(this.#random.fraction() * (to - from));
    const snapshots = Object.keys(restorable.snapshots);
    const target = this.#pick([inside, inside, inside, from, from - 1, "latest", ...snapshots]);
    return { do: "restore", volume, to: `${target}` };
  }

  /** The bucket is cut off, or only its answers are, or it loses or damages objects. */
  #bucketFault({ name: volume, backup, clients }: SimulatedVolume): Proposal {
    const key = this.#chance(0.5) && this.#pick(Object.values(backup.objects))?.key;
    if (!key) return { do: "cut", link: this.#pick([BUCKET, `${BUCKET}>${ARCHIVER}`])! };
    if (this.#chance(0.15)) return { do: "empty-bucket", volume };
    // Few drawn times need a given object, so a restore often asks for a time of that object's batch.
    const { clock } = clients.restorable;
    if (clock.length > 0 && this.#chance(0.5) && this.#wantsVolume()) {
      const to = `${timeOf(clock, key.uptime) + this.#pick([0, PRECISION])!}`;
      this.#strikes.push(() => ({ do: "restore", volume, to }));
    }
    return {
      do: this.#chance(0.6) ? "lose-object" : "damage-object",
      volume,
      attempt: key.attempt,
    };
  }

  /** The clock steps, mostly back to the true time if it is wrong, or time passes without marks. */
  #clockFault({ name: volume, wallClock }: SimulatedVolume): Proposal {
    const ms = this.#pick(JUMPS)!;
    if (wallClock.offset !== 0 && this.#chance(0.8)) return { do: "set-clock", volume, ms: 0 };
    if (this.#chance(0.4)) return { do: "wait", volume, ms };
    return { do: "set-clock", volume, ms: this.#chance(0.5) ? ms : -ms };
  }

  /** An archiver starts again, its disk is copied, or a twin starts from the last copy, or from a new one. */
  #twin(volume: SimulatedVolume): Proposal {
    const verb = this.#pick(["copy-archiver", "start-twin", "retire-twin", undefined] as const);
    if (verb === undefined) return { do: "restart-archiver", ...this.#anyArchiver(volume) };
    if (verb === "copy-archiver" && this.#chance(0.5)) {
      this.#strikes.push(() => ({ do: "start-twin", volume: volume.name }));
    }
    return { do: verb, volume: volume.name };
  }

  /** One side of a partition: a segment with a writer or a replica, or another actor with a segment. */
  #minority({ segments, instances, replicas }: SimulatedVolume, actor: string): string {
    // The newest instance may be about to take over from the one before.
    const servers = [...instances.slice(-2).map(writerAddress), ...replicas];
    const other = this.#pick(segments.has(actor) ? servers : [...segments.keys()]);
    return other === undefined ? actor : `${actor}+${other}`;
  }

  #partition(volume: SimulatedVolume, pg: PgId, instance: string, segment: SegmentId): Proposal {
    const { clients } = volume;
    if (this.#chance(0.3)) return { do: "cut", link: this.#minority(volume, segment) };
    const service = this.#pick([pg, pg, controlPlaneAddress(pg), VOLUME, FAILOVER_MONITOR]);
    const one = this.#pick([instance, instance, service, this.#pick(clients.membersOf(pg))]);
    const toSegment = `${one}>${segment}`;
    const links = [toSegment, toSegment, `${segment}>${one}`, segment, one, `${one}>${STORAGE}`];
    return { do: "cut", link: this.#pick(links)! };
  }

  /** The operator goes back or forward. */
  #backtrack(volume: SimulatedVolume): Proposal {
    const { name, clients: { marks, undoneMarks, epoch } } = volume;
    const lsn = this.#pick(this.#pick([marks, undoneMarks])!) ?? this.#pick(marks);
    if (lsn === undefined) return false;
    this.#lastBacktracks.set(volume, { do: "backtrack", volume: name, lsn, epoch });
    return this.#lastBacktracks.get(volume);
  }

  /** Proposes to replace a member that may be healthy, or to interfere with a change. */
  #change(
    group: GroupName,
    { configuration: { memberships } }: GroupStatus,
    segment: SegmentId,
  ): Proposal {
    const members = Object.keys(memberships[0]!);
    if (memberships.length === 1) {
      if (this.#chance(0.1)) return { do: "drain", ...group, nodes: [segment] };
      const isRepair = members.length === 6 && this.#chance(0.2);
      return { do: "replace", ...group, nodes: isRepair ? this.#azPlusOne(members) : [segment] };
    }
    if (memberships.length > 2 && this.#chance(0.8)) {
      return { do: "complete", ...group, node: segment };
    }
    // Most changes are left to finish.
    if (this.#chance(0.7)) return false;
    const second: Proposal = memberships.length === 2 &&
      { do: "replace", ...group, nodes: [segment] };
    return this.#pick<Proposal>([
      second,
      second,
      second,
      { do: "reverse", ...group },
      { do: "reseal", ...group },
    ]);
  }

  /** Proposes to give up an AZ, or to take back the AZ that has no member. */
  #resize(group: GroupName, members: readonly SegmentId[]): Proposal {
    const absent = azsOf(this.#plan).find((az) => !members.some((one) => azOfNode[one] === az));
    if (absent) return { do: "take-az-back", ...group, az: absent };
    return { do: "give-up-az", ...group, az: this.#pick(azsOf(this.#plan))! };
  }

  /** The operator asks for a clone of the present state, or of a mark. */
  #clone({ name, clients: { marks } }: SimulatedVolume): Proposal {
    const mark = this.#chance(0.3) ? this.#pick(marks) : undefined;
    if (mark === undefined) return { do: "clone", volume: name };
    return { do: "clone-at", volume: name, lsn: mark };
  }

  /** Proposes deleting a volume, but only if another volume has acknowledged a commit. */
  #deletion(volume: SimulatedVolume): Proposal {
    const volumes = this.#cluster.volumes.values();
    return volumes.some((other) => other !== volume && other.clients.commits > 0) &&
      { do: "delete", volume: volume.name };
  }

  /** Picks the nodes of a random AZ, plus one more node. */
  #azPlusOne(nodes: readonly SegmentId[]): SegmentId[] {
    const az = azOfNode[this.#pick(nodes)!];
    const others = nodes.filter((one) => azOfNode[one] !== az);
    return [...nodes.filter((one) => !others.includes(one)), this.#pick(others)!];
  }

  /**
   * Proposes destroying one disk of a group, the disks of an AZ, or those and one more. Newcomers
   * and former members can be hit too, at any time, within the limit on faults.
   */
  #destruction(volume: SimulatedVolume, pg: PgId): Proposal {
    const { destroyed } = this.#cluster;
    const nodes = [...volume.segments.keys()].filter((one) => !destroyed.has(one));
    const one = this.#pick(nodes.filter((node) => volume.segments.get(node) === pg));
    if (one === undefined) return false;
    const az = this.#pick(azsOf(this.#plan));
    const inAz = nodes.filter((node) => azOfNode[node] === az);
    return this.#lossOf(this.#pick([[one], [one], inAz, [...new Set([...inAz, one])]])!);
  }

  /** Proposes the loss of some disks, within the limit on faults. Their nodes may return empty. */
  #lossOf(nodes: readonly SegmentId[]): Proposal {
    const cluster = this.#cluster;
    const isTolerated = nodes.length > 0 && cluster.hasSpares && survivesLossOf(cluster, nodes);
    return isTolerated && { do: this.#chance(0.5) ? "wipe" : "destroy", nodes };
  }
}
