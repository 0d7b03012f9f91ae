/**
 * What the operator knows about the faults of each node, and whether the store must tolerate them.
 *
 * @module
 */
import type { Hello } from "../protocol/protocol.ts";
import { type Fault, FAULTS, kills } from "../schedule/faults.ts";
import type { Layout } from "../schedule/node_sets.ts";

/** The health of the nodes of one run. */
export class Health {
  /** The nodes that are out of service. */
  readonly faulty = new Map<string, Fault>();
  /** The nodes that are certainly dead, each with the history line at which it died. */
  readonly dead = new Map<string, number>();
  /** The nodes with a damaged file. A node stays damaged until it is wiped, even if it runs. */
  readonly damaged = new Set<string>();
  /** The nodes that have had a disk fault since their last start, and may have given up. */
  readonly shaken = new Set<string>();
  /**
   * The nodes that were removed from the members (`ok`), or may have been. Until it is added again,
   * such a node counts as both down and wiped, whatever other fault it has.
   */
  readonly removed = new Map<string, "ok" | "unknown">();

  /** @param layout The storage nodes. They are numbered again once the first writer is known. */
  constructor(public layout: Layout, readonly tolerates: Hello["tolerates"]) {}

  /**
   * Can a node get this fault now? A node has one fault at a time, but a power cut may follow any
   * fault that keeps the data, a crash may follow a disk fault, and a dead node may lose its data.
   */
  admits(node: string, fault: Fault): boolean {
    const present = this.faulty.get(node);
    if (present === undefined) return true;
    const { effect } = FAULTS[present];
    if (present === fault) return false;
    if (fault === "cut-power") return effect !== "data";
    if (fault === "crash") return effect === "disk";
    return fault === "wipe" ? kills(present) : fault === "damage" && effect === "process";
  }

  /** Does the store claim to survive if these nodes lose their data too? */
  canLose(nodes: readonly string[]): boolean {
    const wiped = this.faulty.keys().filter((node) => this.faulty.get(node) === "wipe");
    const lost = [...nodes, ...wiped, ...this.damaged, ...this.removed.keys()];
    return this.layout.isWithin(lost, this.tolerates.wiped);
  }

  /** The nodes that have a fault, or may be no members. */
  get outOfService(): ReadonlySet<string> {
    return new Set([...this.faulty.keys(), ...this.removed.keys()]);
  }

  /** The storage nodes that have no fault, and are members. */
  get inService(): string[] {
    return this.layout.all.filter((node) => !this.outOfService.has(node));
  }

  /** Are the faults of the storage nodes within the tolerance, so that the store has a quorum? */
  get hasQuorum(): boolean {
    const effects = [...this.faulty.values()].map((fault) => FAULTS[fault].effect);
    if (effects.includes("network") || effects.includes("disk")) return false;
    // Without any tolerance, the writer is the store, even if it is not a storage node.
    if (this.tolerates.down === "none") return this.outOfService.size === 0;
    return this.layout.isWithin(this.#impaired, this.tolerates.down);
  }

  /** Must the store commit under the present faults, those of instances without data included? */
  get isTolerated(): boolean {
    return this.hasQuorum &&
      this.layout.isWithin(this.#impaired, this.tolerates.down, this.faultyInstances);
  }

  /** How many instances without data are out of service. */
  get faultyInstances(): number {
    return [...this.faulty.keys()].filter((node) => !this.layout.all.includes(node)).length;
  }

  get #impaired(): string[] {
    return [...this.outOfService, ...this.damaged];
  }

  /** Records a fault that has happened, or may have. */
  harm(node: string, fault: Fault): void {
    this.faulty.set(node, fault);
    if (fault === "damage") this.damaged.add(node);
    if (fault === "wipe") this.damaged.delete(node);
    if (FAULTS[fault].effect === "disk") this.shaken.add(node);
    // `restart` ends a disk fault before it starts the new process.
    if (kills(fault)) this.shaken.delete(node);
  }

  /** The next request that a faulty node needs. A node is added only after a certain removal. */
  remedyOf(node: string): "heal" | "restart" | "remove-member" | "add-member" {
    const fault = this.faulty.get(node)!;
    if (fault !== "wipe" || !this.removed.has(node)) return kills(fault) ? "restart" : "heal";
    return this.removed.get(node) === "ok" ? "add-member" : "remove-member";
  }

  /** Records that the request of {@link remedyOf} has taken effect. */
  recover(node: string): void {
    const remedy = this.remedyOf(node);
    if (remedy === "remove-member") this.removed.set(node, "ok");
    else this.faulty.delete(node);
    if (remedy === "add-member") this.removed.delete(node);
  }
}
