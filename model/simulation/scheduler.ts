/**
 * Chooses the steps of a simulated cluster from a seed: deliveries, timers, clients and faults.
 *
 * @module
 */
import { Random } from "../../checker/mod.ts";
import type { VolumeContext } from "../protocol/volume_state.ts";
import type { ReplicaContext } from "../protocol/replica.ts";
import type { SegmentContext } from "../protocol/segment_state.ts";
import type { PgId, SegmentId } from "../protocol/terms.ts";
import type { SimulatedCluster } from "./cluster.ts";
import {
  type GroupAt,
  isHealthy,
  lostMembers,
  membershipsOf,
  neededProposal,
  survivesLossOf,
} from "./control_plane.ts";
import { Pace } from "./pace.ts";
import { type Fault, FAULTS, type Plan } from "./plan.ts";
import { newsFor } from "./retries.ts";
import { takeStep } from "./steps.ts";
import { AZS, type Envelope, instanceOf, placement, type SimulatedVolume } from "./volume.ts";

/** The probability that a step is a delivery, if any message can be delivered. */
const DELIVERY_SHARE = 0.8;

/** The most messages that are considered for one delivery. */
const MAX_PICKS = 12;

/** The length of the quiet period between two fault periods. Unit: steps. */
const LULL = 80;

/** The network drops a message whenever more than this many messages are in flight. */
const MAX_IN_FLIGHT = 300;

/** The number of targets kept in a backtrack window, unless the plan says otherwise. */
const WINDOW = 6;
/** The maximum number of volumes, clones included. */
const MAX_VOLUMES = 3;
/** The maximum number of instances per volume. */
const MAX_INSTANCES = 5;
/** The maximum number of read views per replica. */
const MAX_VIEWS = 32;

/** A proposed step, or a falsy value if there is nothing to propose. */
type Proposal = string | false | undefined;

type Routine = (volume: SimulatedVolume) => Proposal;

/** Does a writer still reject the mini-transaction that a client has submitted last? */
function isThrottled(volume: SimulatedVolume, writer: string): boolean {
  const state = volume.actors.local(writer)!;
  return state.context.batch.length > 0 && !state.can({ type: "allocate" });
}

/** Drives a cluster at random. The same seed and plan give the same steps. */
export class Scheduler {
  /** When true, no new faults begin, and ongoing faults end. */
  isSettling = false;
  readonly #cluster: SimulatedCluster;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #faultShare: number;
  /** The faults that the arrival of a message can trigger. */
  readonly #lastingFaults: readonly Fault[];
  readonly #allows: (step: string) => boolean;
  readonly #uneven: Pace | undefined;
  /** The routines to pick from. With drawn speeds, some are busy and are listed several times. */
  readonly #mix: readonly Routine[];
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
    allows: (step: string) => boolean = () => true,
  ) {
    this.#allows = allows;
    this.#cluster = cluster;
    this.#plan = plan;
    this.#random = new Random(seed);
    this.#uneven = plan.pace && new Pace(plan.pace, this.#random);
    this.#mix = this.#routines.flatMap((routine) =>
      Array<Routine>(plan.pace && this.#chance(0.3) ? 5 : 1).fill(routine)
    );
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
  step(tries = 2000): string | undefined {
    for (; tries > 0; tries--) {
      this.#uneven?.tick(this.#cluster.phases);
      const step = this.#propose(this.#pick([...this.#cluster.volumes.values()])!);
      if (!step || !this.#allows(step) || !takeStep(this.#cluster, step)) continue;
      if (/^(fail-over|backtrack|forward)/.test(step)) this.#recoveries++;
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
    return open.length > backlog &&
      takeStep(this.#cluster, this.#arrival(volume, this.#pick(open)!));
  }

  #openMessages({ inFlight }: SimulatedVolume): readonly Envelope[] {
    const cluster = this.#cluster;
    return cluster.cuts.size === 0 ? inFlight : inFlight.filter((one) => cluster.isOpen(one));
  }

  /** True while no new faults begin, so that interrupted operations can finish. */
  get #isCalm(): boolean {
    const { storm = Infinity } = this.#plan;
    return this.isSettling || this.#steps % (storm + LULL) >= storm;
  }

  /** The drawn speeds. While the cluster settles, all speeds are equal. */
  get #pace(): Pace | undefined {
    return this.isSettling ? undefined : this.#uneven;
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

  #propose(volume: SimulatedVolume): Proposal {
    const { down, cuts } = this.#cluster;
    const interruption = this.#trigger && this.#chance(0.8) &&
      this.#interruption();
    if (interruption) return interruption;
    if (!this.#isCalm && this.#chance(this.#faultShare)) {
      return this.#fault(volume, this.#drawFault());
    }
    if (
      down.size + cuts.size > 0 &&
      this.#chance(this.#isCalm ? 1 : (down.size + cuts.size) / this.#plan.outage)
    ) {
      const name = this.#pick([...down, ...cuts])!;
      const step = `${cuts.has(name) ? "heal" : "restart"} ${name}`;
      if (this.#allows(step)) return step;
    }
    const { inFlight, name } = volume;
    if (inFlight.length > MAX_IN_FLIGHT) return `drop ${name} ${this.#pick(inFlight)!.name}`;
    const message = this.#chance(DELIVERY_SHARE) && this.#nextMessage(volume);
    if (message) return this.#arrival(volume, message);
    const routine = this.#pick(this.#mix)!(volume);
    const isSlow = routine && !this.#isCalm && this.#plan.slow?.includes(routine.split(" ")[0]!);
    return (!isSlow || this.#chance(0.1)) && this.#atItsSpeed(routine);
  }

  /** Proposes the fault that a message has triggered. Often its sender dies in mid-broadcast. */
  #interruption(): Proposal {
    const { volume, sender } = this.#trigger!;
    this.#trigger = undefined;
    const fault = !this.#isCalm && this.#pick(this.#lastingFaults);
    const isAimed = fault && this.#plan.rates.kill && this.#mayRecover && sender.startsWith("w");
    if (isAimed && this.#chance(0.6)) return `kill ${volume.name} ${sender}`;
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

  #arrival(volume: SimulatedVolume, message: Envelope): string {
    const { name, event: { type } } = message;
    const { lossy, trigger } = this.#plan;
    const loss = Math.max((lossy?.[type] ?? 0) / 100, this.#pace?.lossOf(message) ?? 0);
    const isLost = !this.#isCalm && this.#chance(loss);
    if (!isLost && (type === trigger || this.#pace?.triggersFault(message))) {
      this.#trigger = { volume, sender: instanceOf(message.from) };
    }
    return `${isLost ? "drop" : "deliver"} ${volume.name} ${name}`;
  }

  #drawFault(): Fault {
    let left = this.#random.fraction() * this.#faultShare * 10_000;
    for (const fault of FAULTS) {
      left -= this.#plan.rates[fault] ?? 0;
      if (left < 0) return fault;
    }
    return "loss";
  }

  /**
   * The actions of clients, timers and the control plane. An entry listed twice is twice as likely.
   */
  readonly #routines: readonly Routine[] = [
    (volume) => this.#commit(volume),
    (volume) => this.#commit(volume),
    (volume) => this.#chance(0.5) && this.#read(volume),
    (volume) => this.#isQuiet(volume) && this.#onWriter(volume, "resend"),
    (volume) => this.#recover(volume),
    (volume) => this.#askMembers(volume),
    (volume) => this.#gossip(volume),
    (volume) => this.#gossip(volume),
    (volume) => this.#background(volume),
    (volume) => this.#background(volume),
    (volume) => this.#repairGroup(volume, this.#pick(volume.groups)!),
    (volume) => this.#follow(volume),
    (volume) => this.#finishClone(volume),
  ];

  /** Timeouts usually fire only after the in-flight messages have had time to arrive. */
  #isQuiet({ inFlight }: SimulatedVolume): boolean {
    const pace = this.#pace;
    const moving = pace ? inFlight.filter((one) => pace.speedOf(one) === 1) : inFlight;
    return this.#chance(moving.length < 8 ? 0.7 : 0.15);
  }

  #writer({ writers }: SimulatedVolume): string | undefined {
    return this.#chance(0.75) ? writers.at(-1) : this.#pick(writers);
  }

  #onWriter(volume: SimulatedVolume, verb: string, rest = ""): Proposal {
    const writer = this.#writer(volume);
    return writer && `${verb} ${volume.name} ${writer}${rest && ` ${rest}`}`;
  }

  #page(volume: SimulatedVolume): string {
    const { pages = 4 } = this.#plan;
    return `${this.#pick(volume.groups)}.${Math.floor(this.#random.fraction() * pages)}`;
  }

  #commit(volume: SimulatedVolume): Proposal {
    const { records = Infinity, lal } = this.#plan;
    const left = this.isSettling ? 1 : Math.min(records - this.#cluster.records, lal, 3);
    // Changes of members finish in fewer steps under a light load.
    const isLight = this.isSettling && !this.#cluster.volumes.values().every(isHealthy);
    if (left <= 0 || isLight && this.#chance(0.9)) return false;
    const length = 1 + Math.floor(this.#random.fraction() ** 2 * left);
    const writer = this.#writer(volume);
    if (writer === undefined || isThrottled(volume, writer)) return false;
    const pages = Array.from({ length }, () => this.#page(volume));
    return `commit ${volume.name} ${writer} ${pages}`;
  }

  #read(volume: SimulatedVolume): Proposal {
    const instance = this.#plan.reads && this.#pick([...volume.writers, ...volume.replicas]);
    if (!instance) return false;
    const isReplica = volume.replicas.includes(instance);
    if (isReplica && this.#chance(0.3)) {
      return `evict ${volume.name} ${instance} ${this.#page(volume)}`;
    }
    const [awaited] = Object.keys(volume.context<Partial<ReplicaContext>>(instance).fetching ?? {});
    const page = awaited ?? this.#page(volume);
    const segment = this.#pick(volume.membersOf(page.split(".")[0]!));
    return `read ${volume.name} ${instance} ${page} ${segment}`;
  }

  /**
   * Advances a recovery, starts a recovery if no instance has the latest epoch, or stops an old
   * instance.
   */
  #recover(volume: SimulatedVolume): Proposal {
    const { name, instances } = volume;
    const { epoch } = volume.context<VolumeContext>("volume");
    if (!instances.includes(epoch)) return `fail-over ${name}`;
    const chosen = this.#chance(0.7) ? epoch : this.#pick(instances)!;
    const isOver = instances.length > MAX_INSTANCES ||
      this.#chance(4 / this.#plan.outage);
    if (chosen < epoch && isOver) return `kill ${name} w${chosen}`;
    return this.#isQuiet(volume) && `recover ${name} recovery${chosen}`;
  }

  #askMembers(volume: SimulatedVolume): Proposal {
    const actor = volume.activeActor(this.#pick(volume.instances) ?? 0);
    return `ask-members ${volume.name} ${actor} ${this.#pick(volume.groups)}`;
  }

  /**
   * Half of the gossip goes to the member that lags most, so that a newcomer catches up. While the
   * cluster settles, a member asks a peer that has news, or a repair could take very long.
   */
  #gossip(volume: SimulatedVolume): Proposal {
    const members = volume.membersOf(this.#pick(volume.groups)!).filter((one) =>
      volume.is(one, "online")
    );
    const sclOf = (one: SegmentId) => volume.context<SegmentContext>(one).scl;
    const from = this.#pick(members);
    const other = this.#pick(members);
    if (other === undefined) return false;
    if (this.isSettling) {
      const source = this.#pick(members.filter((one) => newsFor(volume, one, other).length > 0));
      return `gossip ${volume.name} ${source ?? from} ${other}`;
    }
    const last = members.reduce((a, b) => sclOf(b) < sclOf(a) ? b : a, other);
    return `gossip ${volume.name} ${from} ${this.#chance(0.5) ? last : other}`;
  }

  #background(volume: SimulatedVolume): Proposal {
    if (!this.#plan.gc) return false;
    if (this.#chance(this.#plan.pace ? 0.25 : 0.05)) return this.#onWriter(volume, "collect");
    if (this.#chance(0.1)) return this.#onWriter(volume, "narrow-window", `${this.#window}`);
    return `coalesce ${volume.name} ${this.#pick([...volume.segments.keys()])}`;
  }

  /** The control plane replaces lost members, completes changes, and discards replaced segments. */
  #repairGroup(volume: SimulatedVolume, pg: PgId): Proposal {
    const { name } = volume;
    const needed = neededProposal({ cluster: this.#cluster, volume, pg });
    if (needed) return needed;
    if (!volume.is(pg, "stable") || this.#chance(0.5)) {
      // Without drawn speeds, the joint phase is stretched, so that faults can hit it.
      const isPrompt = volume.is(pg, "sealing") || this.isSettling || this.#pace !== undefined;
      return (isPrompt || this.#chance(0.3)) && this.#isQuiet(volume) &&
        `reconfigure ${name} ${pg}`;
    }
    const members = volume.membersOf(pg);
    const left = [...volume.segments].find(([one, of]) => of === pg && !members.includes(one));
    return left && this.#chance(0.1) && `discard ${name} ${left[0]}`;
  }

  /** A replica follows its writer, or restarts after the writer is replaced. */
  #follow(volume: SimulatedVolume): Proposal {
    const replica = this.#pick(volume.replicas);
    const writer = volume.writers.at(-1);
    if (volume.replicas.length < this.#plan.replicas) {
      return writer && `add-replica ${volume.name} ${writer}`;
    }
    if (replica === undefined) return false;
    const { epoch, closed } = volume.context<ReplicaContext>(replica);
    const isOld = `w${epoch}` !== writer && this.#chance(0.2) || closed.length > MAX_VIEWS;
    return `${isOld ? "kill" : "stream"} ${volume.name} ${replica}`;
  }

  #finishClone(volume: SimulatedVolume): Proposal {
    const segment = this.#pick([...volume.origin?.waiting ?? []]);
    return segment && `fork ${volume.name} ${segment}`;
  }

  #fault(volume: SimulatedVolume, fault: Fault): Proposal {
    const { name, inFlight, instances } = volume;
    const pg = this.#pick(volume.groups)!;
    const members = volume.membersOf(pg);
    const segment = this.#pick(members)!;
    const instance = `w${this.#pick(instances) ?? 0}`;
    const mayRecover = this.#mayRecover;
    const { down, volumes } = this.#cluster;
    switch (fault) {
      case "loss":
        return inFlight.length > 0 && `drop ${name} ${this.#pick(inFlight)!.name}`;
      case "duplicate":
        return inFlight.length > 0 && `duplicate ${name} ${this.#pick(inFlight)!.name}`;
      case "crash":
        return ![...down].some((one) => one in placement) && `crash ${segment}`;
      case "az":
        return [...down].every((one) => one in placement) && `crash ${placement[segment]!.az}`;
      case "partition": {
        const one = this.#pick([instance, instance, pg, this.#pick(members)]);
        const toSegment = `${one}>${segment}`;
        return `cut ${this.#pick([toSegment, toSegment, `${segment}>${one}`, segment, one])}`;
      }
      case "disk":
        return this.#destruction(volume, pg);
      case "failover":
        return mayRecover && `fail-over ${name}`;
      case "kill":
        return mayRecover && `kill ${name} ${instance}`;
      case "replacement":
        return this.#change({ cluster: this.#cluster, volume, pg }, segment);
      case "resize":
        if (volume.origin?.waiting.size) return false;
        return members.length === 4
          ? `take-az-back ${name} ${pg}`
          : `give-up-az ${name} ${pg} ${this.#pick(AZS)}`;
      case "backtrack":
        return mayRecover && this.#backtrack(volume);
      case "clone":
        return volumes.size < MAX_VOLUMES
          ? this.#onWriter(volume, "clone")
          : this.#deletion(volume);
    }
  }

  /** Proposes a backtrack. Where a backtrack can go forward, most do. */
  #backtrack({ name, marks, undoneMarks }: SimulatedVolume): Proposal {
    const forward = undoneMarks.length > 0 && this.#chance(0.7) &&
      `forward ${name} ${this.#pick(undoneMarks)}`;
    if (forward && this.#allows(forward)) return forward;
    return marks.length > 0 && `backtrack ${name} ${this.#pick(marks.slice(-this.#window))}`;
  }

  /** Proposes to replace a member that may be healthy, or to interfere with a change. */
  #change(group: GroupAt, segment: SegmentId): Proposal {
    const { volume, pg } = group;
    if (volume.origin?.waiting.size || neededProposal(group)) return false;
    const where = `${volume.name} ${pg}`;
    const members = volume.membersOf(pg);
    const lost = lostMembers(volume, pg);
    const replace = (suspects: SegmentId[]) =>
      `replace ${where} ${[...new Set([...lost, ...suspects])]}`;
    const { length } = membershipsOf(group);
    if (length === 1) {
      const isRepair = members.length === 6 && this.#chance(0.2);
      return replace(isRepair ? this.#azPlusOne(members) : [segment]);
    }
    if (length > 2 && this.#chance(0.8)) return `complete ${where} ${segment}`;
    // Most changes are left to finish.
    if (this.#chance(0.7)) return false;
    const second = length === 2 && replace([segment]);
    return this.#pick([second, second, second, `reverse ${where}`, `reseal ${where}`]);
  }

  /** Proposes deleting a volume, but only if another volume is healthy. */
  #deletion(volume: SimulatedVolume): Proposal {
    const others = [...this.#cluster.volumes.values()].filter((other) => other !== volume);
    return others.some(isHealthy) && `delete ${volume.name}`;
  }

  /** Picks the nodes of a random AZ, plus one more node. */
  #azPlusOne(nodes: readonly SegmentId[]): SegmentId[] {
    const az = placement[this.#pick(nodes)!]!.az;
    const others = nodes.filter((one) => placement[one]!.az !== az);
    return [...nodes.filter((one) => !others.includes(one)), this.#pick(others)!];
  }

  /**
   * Proposes destroying one disk of a group, the disks of an AZ, or those and one more. Newcomers
   * and former members can be hit too, at any time, as long as every volume keeps a read quorum.
   */
  #destruction(volume: SimulatedVolume, pg: PgId): Proposal {
    const { hasSpares, destroyed } = this.#cluster;
    const nodes = [...volume.segments.keys()].filter((one) => !destroyed.has(one));
    const one = this.#pick(nodes.filter((node) => volume.segments.get(node) === pg));
    if (!hasSpares || one === undefined) return false;
    const az = this.#pick(AZS);
    const inAz = nodes.filter((node) => placement[node]!.az === az);
    const lost = this.#pick([[one], [one], inAz, [...new Set([...inAz, one])]])!;
    return lost.length > 0 && survivesLossOf(this.#cluster, lost) && `destroy ${lost}`;
  }
}
