/**
 * What a generator of schedules knows: the store's declarations, and the steps so far. It assumes
 * that every step succeeds, and never learns an outcome.
 *
 * @module
 */
import { FIRST_VOLUME, Health, losesData } from "../../../spec/history/mod.ts";
import { type Fault, faultNamed } from "../faults/of_nodes.ts";
import type { Store } from "../api/adapter.ts";
import { isRole, NodeLayout, type NodeSet } from "./node_sets.ts";
import { type Injection, partsOf, type Step, type VolumeOperation } from "./step.ts";
import { whyUnsupported } from "./support.ts";

/** The maximum number of simultaneous volumes. */
const MAX_VOLUMES = 3;

/** Can a node get a fault now? It has one fault at a time, unless the new fault `follows` the old. */
export function admits({ faulty }: Health, node: string, { name, follows = [] }: Fault): boolean {
  const present = faulty.get(node);
  if (present === undefined) return true;
  const isMild = faultNamed(present.name)?.isMild ?? false;
  return present.name !== name && (isMild || follows.includes(present.effect));
}

/** The volumes, marks and faults that the steps so far have made. */
export class ScheduleState {
  readonly steps: Step[] = [];
  readonly layout: NodeLayout;
  /** The volumes, each with the marks that it can go back to. */
  readonly volumes = new Map<string, readonly string[]>([[FIRST_VOLUME, []]]);
  readonly #health: Health;
  /** For each mark, and each volume's present state, the marks on the way to it. */
  readonly #pasts = new Map<string, readonly string[]>([[FIRST_VOLUME, []]]);
  /** The names of deleted volumes that the store can use again. */
  readonly #free: string[] = [];
  #marks = 0;
  #clones = 0;

  constructor(readonly store: Store) {
    this.layout = new NodeLayout(store);
    this.#health = new Health(store);
  }

  /** A name for the next mark. */
  get newMark(): string {
    return `m${this.#marks + 1}`;
  }

  /** A name for the next clone. */
  get newVolume(): string {
    return this.#free.at(-1) ?? `v${this.#clones + 2}`;
  }

  /** Adds a step to the schedule, if the store can carry it out now. Returns whether it can. */
  offer(step: Step): boolean {
    if (whyUnsupported([step], this.store) !== undefined || !this.#allows(step)) return false;
    this.steps.push(step);
    for (const part of partsOf(step)) this.#take(part);
    return true;
  }

  #allows(step: Step): boolean {
    const health = this.#health;
    switch (step.do) {
      case "during":
        return this.#allows(step.operation) &&
          (step.operation.do === "heal" || step.meanwhile.every((inner) => this.#allows(inner)));
      case "inject":
        return this.#allowsFault(step);
      case "heal":
        return this.#nodesOf(step.on).some((node) => health.faulty.has(node));
      case "remove-member": {
        const nodes = this.#nodesOf(step.on);
        const isMember = (node: string) => !health.removed.has(node) && !health.erased.has(node);
        return this.#isServing && nodes.some(isMember) && health.canLose(nodes, "erasure");
      }
      case "add-member":
        return this.#isServing && health.removed.size > 0;
      case "failover":
        return this.volumes.has(FIRST_VOLUME) && !health.areAllDead;
      case "commit":
        return !health.areAllDead;
      default:
        return !("volume" in step) || step.do === "idle" || this.#allowsOnVolume(step);
    }
  }

  /** May the store carry out an operation? It may even during a disk or network fault. */
  get #isServing(): boolean {
    const { hasQuorum, faulty } = this.#health;
    return hasQuorum || faulty.values().every(({ effect }) => ["disk", "network"].includes(effect));
  }

  #allowsFault({ fault, on }: Injection): boolean {
    if (on.kind === "writer" && !(this.volumes.has(FIRST_VOLUME) && this.#isServing)) return false;
    const nodes = this.#nodesOf(on).filter((node) => admits(this.#health, node, fault));
    if (nodes.length === 0) return false;
    return !losesData(fault.effect) || this.#health.canLose(nodes, fault.effect);
  }

  #allowsOnVolume(step: VolumeOperation): boolean {
    const marks = this.volumes.get(step.volume);
    if (marks === undefined || !this.#isServing) return false;
    if (step.do === "delete") return this.volumes.size > 1;
    if (step.do === "mark") return !this.#pasts.has(step.mark);
    if (step.do === "maintain") return true;
    if (step.mark !== undefined && !marks.includes(step.mark)) return false;
    return step.do !== "clone" || this.volumes.size < MAX_VOLUMES && !this.#pasts.has(step.as);
  }

  /** The writer is not known in advance, so the first node without a fault represents it. */
  #nodesOf(set: NodeSet): readonly string[] {
    if (!isRole(set)) return this.layout.select(set);
    const { storage, all } = this.layout;
    const hasInstances = all.length > storage.length;
    const candidates = hasInstances ? all.slice(storage.length) : storage;
    const healthy = candidates.find((node) => !this.#health.faulty.has(node));
    const writer = healthy ?? candidates[0];
    if (set.isInverted) return storage.filter((node) => node !== writer);
    return writer === undefined ? [] : [writer];
  }

  #take(step: Step): void {
    const health = this.#health;
    const succeed = (f: string, nodes: Iterable<string>, fields = {}) => {
      for (const node of [...nodes]) health.begin({ type: "invoke", f, node, ...fields })("ok", 0);
    };
    if (step.do === "inject") {
      const { fault, on } = step;
      const nodes = this.#nodesOf(on).filter((node) => admits(health, node, fault));
      succeed(fault.name, nodes, { effect: fault.effect });
    } else if (step.do === "heal") {
      succeed("heal", step.on.kind === "writer" ? health.faulty.keys() : this.#nodesOf(step.on));
    } else if (step.do === "remove-member") succeed(step.do, this.#nodesOf(step.on));
    else if (step.do === "add-member") succeed(step.do, health.removed.keys());
    else if ("volume" in step && step.do !== "idle") this.#takeOnVolume(step);
  }

  #takeOnVolume(step: VolumeOperation): void {
    const { volume } = step;
    const past = this.#pasts.get(volume)!;
    if (step.do === "mark") {
      this.#marks++;
      this.volumes.set(volume, [...this.volumes.get(volume)!, step.mark]);
      this.#pasts.set(volume, [...past, step.mark]).set(step.mark, [...past, step.mark]);
    } else if (step.do === "backtrack") this.#pasts.set(volume, this.#pasts.get(step.mark)!);
    else if (step.do === "clone") {
      if (step.as === this.#free.at(-1)) this.#free.pop();
      else this.#clones++;
      const inherited = this.#pasts.get(step.mark ?? volume)!;
      this.#pasts.set(step.as, inherited);
      this.volumes.set(step.as, this.store.inheritsMarks ? inherited : []);
    } else if (step.do === "expire") {
      const kept = (marks: readonly string[]) => marks.filter((mark) => mark !== step.mark);
      for (const [name, marks] of this.volumes) this.volumes.set(name, kept(marks));
      for (const [name, marks] of this.#pasts) this.#pasts.set(name, kept(marks));
    } else if (step.do === "delete") {
      this.volumes.delete(volume);
      if (!this.store.reusesNames) return;
      this.#pasts.delete(volume);
      this.#free.push(volume);
    }
  }
}
