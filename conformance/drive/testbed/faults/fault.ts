/**
 * What a fault is. Each fault has a file in this folder, and an entry in the list in `mod.ts`. The
 * scenarios, the adapter protocol, the testbed and the reference take the faults from that list.
 *
 * @module
 */
import type * as Zod from "zod";
import type { Effect } from "../../../../spec/history/effects.ts";
import type { Store } from "../../api/adapter.ts";
import type { Feature, Machine } from "../machine.ts";

/** A node of the testbed, as a fault sees it. */
export interface FaultTarget {
  readonly machine: Machine;
  /** The address of each other node, by name. */
  readonly peers: ReadonlyMap<string, string>;
  /** The timeout of a client. Unit: milliseconds. */
  readonly timeout: number;
  /** Kills the node's processes. Its server starts again when its faults have ended. */
  kill(): Promise<void>;
  /** Starts the node's servers. Throws if one exits. */
  start(): Promise<void>;
  /** Shuts the store down cleanly on the node. Throws if the shutdown fails. */
  close(): Promise<void>;
  /** Adds a line to the node's log. */
  note(line: string): void;
}

/** The circumstances of one injection. */
export interface InjectionContext {
  /** The nodes that the step spares. */
  readonly others: readonly string[];
  /** A number for random choices. A replay has the same. */
  readonly seed: number;
}

/** A kind of fault. `Fields` are those of its request, besides the node. */
export interface Fault<Fields extends object = object> {
  /** The verb of the fault's step. */
  readonly name: string;
  /** The name of the fault in reports, as a noun. */
  readonly title: string;
  /** What happens to each node, in one sentence. */
  readonly summary: string;
  /** The word that selects the fault's scenarios. A group of `DRAWN_FAULTS` has a random scenario. */
  readonly group: string;
  readonly effect: Effect;
  /** The effect on a node that may be the writer, if that is another. */
  readonly effectOnWriter?: Effect;
  /** True if the store closes by itself before the kill, and so finishes what it is doing. */
  readonly isClean?: boolean;
  /** The request that injects the fault into one node. Default: `name`. */
  readonly request?: string;
  /** The effects under which a node can get this fault too. Default: only a healthy node can. */
  readonly follows?: readonly Effect[];
  /** The fault that the same nodes must have had some commits earlier. */
  readonly precededBy?: Fault;
  /** The fault that the end of this one may bring with it, and that it therefore counts as too. */
  readonly mayEndIn?: Fault;
  /** How many nodes the fault must spare. Default: 0. */
  readonly spares?: number;
  /** True if the fault tests only a store that keeps its data on the node's disk. */
  readonly isOnDisk?: boolean;
  /** Why a store does not claim to survive the fault, if it does not. */
  whyUnclaimed?(store: Store): string | undefined;
  /** The schema of each field of the request. The library is passed in, because it loads slowly. */
  fields?(z: typeof Zod): { readonly [Name in keyof Fields]: Zod.ZodType<Fields[Name]> };
  /** The fields of the request. */
  fieldsFor?(context: InjectionContext): Fields;
  /** What the testbed needs for the fault, beyond processes and a folder. */
  readonly needs?: Feature;
  /** True if the spare nodes get the fault too, once all other nodes have it. */
  readonly reachesSpares?: boolean;
  /** Called for each node at the end of a `reset` that announces the fault. */
  prepare?(target: FaultTarget): unknown;
  /**
   * Begins the fault on the testbed. If the effect kills, the node's processes have just been killed.
   * An exception means that the fault has not begun.
   */
  inject(target: FaultTarget, fields: Fields): unknown;
  /** Undoes what outlasts `inject`. The node may have had other faults since. */
  heal?(target: FaultTarget): unknown;
}
