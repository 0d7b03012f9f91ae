/**
 * Chooses the steps of a simulated cluster from a seed: deliveries, timers, clients and faults.
 *
 * @module
 */
import { Random } from "../../checker/mod.ts";
import type { MembershipContext } from "../membership/membership_state.ts";
import { meets } from "../quorum/quorum.ts";
import type { VolumeContext } from "../quorum/volume.ts";
import type { ReplicaContext } from "../replica/replica.ts";
import type { SegmentContext } from "../segment/segment_state.ts";
import type { PgId, SegmentId } from "../terms.ts";
import type { SimulatedCluster } from "./cluster.ts";
import { type Fault, FAULTS, type Plan } from "./plan.ts";
import { takeStep } from "./steps.ts";
import { type Envelope, placement, type SimulatedVolume } from "./volume.ts";

/** The probability that a step is a delivery, if any message can be delivered. */
const DELIVERY_SHARE = 0.8;

/** The length of the quiet period between two fault periods. Unit: steps. */
const LULL = 80;

/** The network drops a message whenever more than this many messages are in flight. */
const MAX_IN_FLIGHT = 300;

/** The number of targets kept in a backtrack window. */
const WINDOW = 6;
/** The maximum number of volumes, clones included. */
const MAX_VOLUMES = 3;
/** The maximum number of instances per volume. */
const MAX_INSTANCES = 5;
/** The maximum number of read views per replica. */
const MAX_VIEWS = 32;

/** A proposed step, or a falsy value if there is nothing to propose. */
type Proposal = string | false | undefined;

/** The members of a group that will never answer again. */
export function lostMembers(volume: SimulatedVolume, pg: PgId): SegmentId[] {
  const isLost = (one: SegmentId) =>
    volume.segments.has(one) ? volume.is(one, "destroyed") : !volume.origin?.waiting.has(one);
  return volume.membersOf(pg).filter(isLost);
}

/**
 * Checks that no member is lost or waiting to be cloned, and that no membership change is pending.
 */
export function isHealthy(volume: SimulatedVolume): boolean {
  return !volume.origin?.waiting.size &&
    volume.groups.every((pg) =>
      volume.is(pg, "stable") && volume.context<MembershipContext>(pg).proposal === null &&
      lostMembers(volume, pg).length === 0
    );
}

/** Drives a cluster at random. The same seed and plan give the same steps. */
export class Scheduler {
  /** When true, no new faults begin, and ongoing faults end. */
  isSettling = false;
  readonly #cluster: SimulatedCluster;
  readonly #plan: Plan;
  readonly #random: Random;
  readonly #faultShare: number;
  readonly #allows: (step: string) => boolean;
  #steps = 0;
  #recoveries = 0;
  #isTriggered = false;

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
    this.#faultShare = FAULTS.reduce((sum, fault) => sum + (plan.rates[fault] ?? 0), 0) / 10_000;
  }

  /**
   * Takes one step and returns the step. Returns `undefined` if no step is found within `tries`
   * attempts.
   */
  step(tries = 2000): string | undefined {
    for (; tries > 0; tries--) {
      const step = this.#propose(this.#pick([...this.#cluster.volumes.values()])!);
      if (!step || !this.#allows(step) || !takeStep(this.#cluster, step)) continue;
      if (/^(fail-over|backtrack)/.test(step)) this.#recoveries++;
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

  #chance(probability: number): boolean {
    return this.#random.fraction() < probability;
  }

  #pick<T>(items: readonly T[]): T | undefined {
    return items[Math.floor(this.#random.fraction() * items.length)];
  }

  #propose(volume: SimulatedVolume): Proposal {
    const { down, cuts } = this.#cluster;
    const faultShare = this.#isTriggered && this.#faultShare > 0 ? 0.5 : this.#faultShare;
    this.#isTriggered = false;
    if (!this.#isCalm && this.#chance(faultShare)) return this.#fault(volume, this.#drawFault());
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
    if (this.#chance(DELIVERY_SHARE)) {
      const open = this.#openMessages(volume);
      if (open.length > 0) return this.#arrival(volume, this.#pick(open)!);
    }
    const routine = this.#pick(this.#routines)!(volume);
    const isSlow = routine && !this.#isCalm && this.#plan.slow?.includes(routine.split(" ")[0]!);
    return (!isSlow || this.#chance(0.1)) && routine;
  }

  #arrival(volume: SimulatedVolume, { name, event: { type } }: Envelope): string {
    const { lossy, trigger } = this.#plan;
    const isLost = !this.#isCalm && this.#chance((lossy?.[type] ?? 0) / 100);
    this.#isTriggered = !isLost && type === trigger;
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
  readonly #routines: readonly ((volume: SimulatedVolume) => Proposal)[] = [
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
    return this.#chance(inFlight.length < 8 ? 0.7 : 0.15);
  }

  #onWriter(volume: SimulatedVolume, verb: string, rest = ""): Proposal {
    const writer = this.#chance(0.75) ? volume.writers.at(-1) : this.#pick(volume.writers);
    return writer && `${verb} ${volume.name} ${writer}${rest && ` ${rest}`}`;
  }

  #page(volume: SimulatedVolume): string {
    return `${this.#pick(volume.groups)}.${Math.floor(this.#random.fraction() * 4)}`;
  }

  #commit(volume: SimulatedVolume): Proposal {
    const { records = Infinity, lal } = this.#plan;
    const left = this.isSettling ? 1 : Math.min(records - this.#cluster.records, lal, 3);
    if (left <= 0) return false;
    const length = 1 + Math.floor(this.#random.fraction() ** 2 * left);
    return this.#onWriter(
      volume,
      "commit",
      Array.from({ length }, () => this.#page(volume)).join(),
    );
  }

  #read(volume: SimulatedVolume): Proposal {
    const instance = this.#plan.reads && this.#pick([...volume.writers, ...volume.replicas]);
    if (!instance) return false;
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
    const chosen = this.#chance(0.5) ? epoch : this.#pick(instances)!;
    const isOver = instances.length > MAX_INSTANCES ||
      this.#chance(4 / this.#plan.outage);
    if (chosen < epoch && isOver) return `kill ${name} w${chosen}`;
    return this.#isQuiet(volume) && `recover ${name} recovery${chosen}`;
  }

  #askMembers(volume: SimulatedVolume): Proposal {
    const actor = volume.activeActor(this.#pick(volume.instances) ?? 0);
    return `ask-members ${volume.name} ${actor} ${this.#pick(volume.groups)}`;
  }

  /** Half of the gossip goes to the member that lags most, so that a newcomer catches up. */
  #gossip(volume: SimulatedVolume): Proposal {
    const members = volume.membersOf(this.#pick(volume.groups)!).filter((one) =>
      volume.is(one, "online")
    );
    const sclOf = (one: SegmentId) => volume.context<SegmentContext>(one).scl;
    const from = this.#pick(members);
    const other = this.#pick(members);
    if (other === undefined) return false;
    const last = members.reduce((a, b) => sclOf(b) < sclOf(a) ? b : a, other);
    return `gossip ${volume.name} ${from} ${this.#chance(0.5) ? last : other}`;
  }

  #background(volume: SimulatedVolume): Proposal {
    if (!this.#plan.gc) return false;
    if (this.#chance(0.05)) return this.#onWriter(volume, "collect");
    if (this.#chance(0.1)) return this.#onWriter(volume, "narrow-window", `${WINDOW}`);
    return `coalesce ${volume.name} ${this.#pick([...volume.segments.keys()])}`;
  }

  /** The control plane replaces lost members, completes changes, and discards replaced segments. */
  #repairGroup(volume: SimulatedVolume, pg: PgId): Proposal {
    const { name } = volume;
    const { proposal, configuration } = volume.context<MembershipContext>(pg);
    if (proposal !== null || configuration.memberships.length > 1 || this.#chance(0.5)) {
      return (proposal !== null || this.#chance(0.3)) && this.#isQuiet(volume) &&
        `reconfigure ${name} ${pg}`;
    }
    const members = volume.membersOf(pg);
    const lost = lostMembers(volume, pg);
    if (lost.length === 0) {
      const left = [...volume.segments].find(([one, of]) => of === pg && !members.includes(one));
      return left && this.#chance(0.1) && `discard ${name} ${left[0]}`;
    }
    if (volume.origin?.waiting.size) return false;
    const alive = members.filter((one) => !lost.includes(one));
    const hasQuorum = (rule: "read" | "write") =>
      meets(volume.options.groups[pg]![rule], alive, members.map((one) => placement[one]!));
    // Only a clone can lack a read quorum here, when too few source segments had the fork point.
    if (!hasQuorum("read")) return `delete ${name}`;
    return `replace ${name} ${pg} ${hasQuorum("write") ? lost[0] : lost}`;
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
    const mayRecover = this.#recoveries < (this.#plan.recoveries ?? Infinity);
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
        return this.#destruction(segment);
      case "failover":
        return mayRecover && `fail-over ${name}`;
      case "kill":
        return mayRecover && `kill ${name} ${instance}`;
      case "replacement":
        if (lostMembers(volume, pg).length > 0 || volume.origin?.waiting.size) return false;
        if (volume.is(pg, "joint")) return this.#chance(0.02) && `reverse ${name} ${pg}`;
        return `replace ${name} ${pg} ${
          members.length === 6 && this.#chance(0.2) ? this.#azPlusOne(members) : segment
        }`;
      case "backtrack":
        return mayRecover && volume.marks.length > 0 &&
          `backtrack ${name} ${this.#pick(volume.marks.slice(-WINDOW))}`;
      case "clone":
        return volumes.size < MAX_VOLUMES
          ? this.#onWriter(volume, "clone")
          : this.#deletion(volume);
    }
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
   * Proposes destroying one disk, or an AZ plus one disk. Requires spare nodes and healthy volumes,
   * because an additional loss could destroy a read quorum.
   */
  #destruction(segment: SegmentId): Proposal {
    const volumes = [...this.#cluster.volumes.values()];
    if (!this.#cluster.hasSpares || !volumes.every(isHealthy)) return false;
    const nodes = [...new Set(volumes.flatMap(({ segments }) => [...segments.keys()]))];
    return `destroy ${
      this.#plan.copies === 6 && this.#chance(0.6) ? this.#azPlusOne(nodes) : segment
    }`;
  }
}
