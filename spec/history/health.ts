/**
 * The faults that each node has at some point of a history, and whether the store claims to
 * tolerate them.
 *
 * @module
 */
import { type Claims, covers, nodesWithoutData, type Placement } from "./claims.ts";
import { type Effect, kills } from "./effects.ts";
import { type HistoryEvent, type Outcome, REMEDIES } from "./event.ts";

/** The fault that keeps a node out of service. */
export interface PresentFault {
  readonly name: string;
  readonly effect: Effect;
}

/** A fault or a remedy that has been invoked on a node, and has not completed. */
interface OpenRequest {
  readonly node: string;
  readonly isRemedy: boolean;
  /** True if a request of the other kind was open on the node too, so that their order is unknown. */
  isContested: boolean;
}

/** The health of the nodes. Pass each fault, remedy and removal of a member to {@link begin}. */
export class Health {
  /** The nodes that have a fault, in the order in which their last faults began. */
  readonly faulty: Map<string, PresentFault> = new Map();
  /** The nodes that are certainly dead, each with the history line at which it died. */
  readonly dead: Map<string, number> = new Map();
  /** The nodes whose disk was emptied, until they are repaired. */
  readonly erased: Set<string> = new Set();
  /** The nodes with damaged or older data. They stay so until they are wiped, even if they run. */
  readonly impaired: Map<string, Effect> = new Map();
  /** The nodes that have had a disk fault since their last start, and may have given up. */
  readonly shaken: Set<string> = new Set();
  /**
   * The nodes that were removed from the members (`ok`), or may have been. Until it is added again,
   * such a node counts as both down and wiped, whatever other fault it has.
   */
  readonly removed: Map<string, "ok" | "unknown"> = new Map();
  readonly #open = new Set<OpenRequest>();
  /** The storage nodes, the named instances and the arbiters. */
  readonly #placed: readonly Placement[];

  constructor(readonly claims: Claims) {
    this.#placed = [...claims.nodes, ...nodesWithoutData(claims)];
  }

  /** Notes the invocation of a request, and returns the function that notes its completion. */
  begin({ f = "", node, effect }: HistoryEvent): (outcome: Outcome, line: number) => void {
    if (node !== undefined && f === "remove-member") return this.#beginRemoval(node);
    const isRemedy = REMEDIES.includes(f);
    if (node === undefined || !isRemedy && (effect ?? "none") === "none") return () => {};
    const rivals = [...this.#open].filter((one) => one.node === node && one.isRemedy !== isRemedy);
    const request = { node, isRemedy, isContested: rivals.length > 0 };
    for (const rival of rivals) rival.isContested = true;
    this.#open.add(request);
    if (isRemedy) this.dead.delete(node);
    return (outcome, line) => {
      this.#open.delete(request);
      const isCertain = outcome === "ok" && !request.isContested;
      if (isRemedy && isCertain) this.#recover(node, f);
      if (isRemedy || outcome === "failed") return;
      this.#harm(node, { name: f, effect: effect! });
      if (isCertain && kills(effect!) && !this.dead.has(node)) this.dead.set(node, line);
    };
  }

  #beginRemoval(node: string): (outcome: Outcome) => void {
    const mayBeRemoved = this.removed.has(node);
    this.removed.set(node, "unknown");
    return (outcome) => {
      if (outcome === "ok") this.removed.set(node, "ok");
      if (outcome === "failed" && !mayBeRemoved) this.removed.delete(node);
    };
  }

  #harm(node: string, fault: PresentFault): void {
    const { effect } = fault;
    this.faulty.delete(node);
    this.faulty.set(node, fault);
    if (effect === "damage" || effect === "rollback") this.impaired.set(node, effect);
    if (effect === "disk") this.shaken.add(node);
    // A restart ends a disk fault before it starts the new process.
    if (kills(effect)) this.shaken.delete(node);
    if (effect !== "erasure") return;
    this.erased.add(node);
    this.impaired.delete(node);
  }

  #recover(node: string, remedy: string): void {
    this.faulty.delete(node);
    this.erased.delete(node);
    if (remedy === "add-member") this.removed.delete(node);
  }

  /** Is a fault or a remedy under way on a node? */
  isBusy(node: string): boolean {
    return this.#open.values().some((one) => one.node === node);
  }

  /** Does the store claim to survive if these nodes get an effect that loses data, too? */
  canLose(nodes: readonly string[], effect: Effect): boolean {
    const { tolerates: { wiped, reverted = "none" }, nodes: placed } = this.claims;
    const losses = new Map([...this.impaired, ...nodes.map((node) => [node, effect] as const)]);
    for (const node of [...this.erased, ...this.removed.keys()]) losses.set(node, "erasure");
    // Losses of both kinds together must be within both claims.
    const needed = [...losses.values()].map((one) => one === "rollback" ? reverted : wiped);
    return needed.every((tolerance) => covers(tolerance, placed, losses.keys()));
  }

  /** The nodes that have a fault, or may be no members. */
  get outOfService(): ReadonlySet<string> {
    return new Set([...this.faulty.keys(), ...this.removed.keys()]);
  }

  /** The storage nodes that have no fault, and are members. */
  get inService(): string[] {
    const { outOfService } = this;
    return this.claims.nodes.map(({ name }) => name).filter((node) => !outOfService.has(node));
  }

  /** Is every storage node certainly dead, so that nothing can answer? */
  get areAllDead(): boolean {
    const { nodes } = this.claims;
    return nodes.length > 0 && nodes.every(({ name }) => this.dead.has(name));
  }

  /** Are the faults of the storage nodes within the tolerance, so that the store has a quorum? */
  get hasQuorum(): boolean {
    const { tolerates: { down }, nodes, fixedLeader } = this.claims;
    const effects = [...this.faulty.values()].map(({ effect }) => effect);
    if (effects.includes("network") || effects.includes("disk")) return false;
    if (fixedLeader !== undefined && this.#unreliable.includes(fixedLeader)) return false;
    // Without any tolerance, the writer is the store, even if it is not a storage node.
    if (down === "none") return this.outOfService.size === 0;
    return covers(down, nodes, this.#unreliable);
  }

  /** Is an instance left that could be the writer? Always true if writers are storage nodes. */
  get hasWriterLeft(): boolean {
    const { instances, nodes, arbiters = [] } = this.claims;
    const others = [...nodes, ...arbiters];
    const faulty = [...this.faulty.keys()].filter((node) => !others.some(isNamed(node)));
    const count = typeof instances === "number" ? instances : instances.length;
    return faulty.length < Math.max(1, count);
  }

  /** Must the store commit under the present faults, those of instances without data included? */
  get isTolerated(): boolean {
    const unplaced = [...this.faulty.keys()].filter((node) => !this.#placed.some(isNamed(node)));
    return this.hasQuorum && this.hasWriterLeft &&
      covers(this.claims.tolerates.down, this.#placed, this.#unreliable, unplaced.length);
  }

  /** Do the claims promise what the operator has waited for in vain, so that the store has stalled? */
  isStall({ awaited, nodes = [] }: HistoryEvent): boolean {
    if (awaited === "commit" || awaited === "read") return this.isTolerated;
    if (["restore", "repeat", "prepared"].includes(awaited!)) return this.outOfService.size === 0;
    return awaited === "return" && this.faulty.keys().every((node) => nodes.includes(node));
  }

  /** Bad data counts as down only beside another fault, because a store must commit after all faults. */
  get #unreliable(): string[] {
    const { outOfService } = this;
    return outOfService.size === 0 ? [] : [...outOfService, ...this.impaired.keys()];
  }
}

const isNamed = (node: string) => ({ name }: Placement) => name === node;
