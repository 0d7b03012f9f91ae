/**
 * What a fault is. Each fault has a file in this folder, and an entry in the list in `mod.ts`. The
 * scenarios, the adapter protocol, the testbed and the reference take the faults from that list.
 *
 * @module
 */
import type * as Zod from "zod";
import type { Effect } from "../../../spec/history/effects.ts";
import type { Store } from "../protocol/protocol.ts";

/** The circumstances of one injection. */
export interface Occasion {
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
  /** The word that selects the fault's scenarios. Each group has a random scenario. */
  readonly group: string;
  readonly effect: Effect;
  /** The request that injects the fault into one node. Default: `name`. */
  readonly request?: string;
  /** The effects under which a node can get this fault too. Default: only a healthy node can. */
  readonly follows?: readonly Effect[];
  /** The fault that the same nodes must have had some commits earlier. */
  readonly precededBy?: Fault;
  /** How many nodes the fault must spare. Default: 0. */
  readonly spares?: number;
  /** True if the fault tests only a store that keeps its data on the node's disk. */
  readonly isOnDisk?: boolean;
  /** Why a store does not claim to survive the fault, if it does not. */
  whyUnclaimed?(store: Store): string | undefined;
  /** The schema of each field of the request. The library is passed in, because it loads slowly. */
  fields?(z: typeof Zod): { readonly [Name in keyof Fields]: Zod.ZodType<Fields[Name]> };
  /** The fields of the request. */
  fieldsFor?(occasion: Occasion): Fields;
}
