/**
 * Crashed, frozen and partitioned nodes, and lost AZs.
 *
 * @module
 */
import type { AzId, SegmentId } from "../../model/basics.ts";

export interface FaultFacts {
  /** Nodes that crashed on their own: they stay down when their AZ is back. */
  readonly crashed: readonly string[];
  /** Nodes that do not answer. */
  readonly frozen: readonly string[];
  /** Nodes that are cut off. */
  readonly partitioned: readonly string[];
  /** Lost availability zones. */
  readonly azs: readonly AzId[];
}

export const NO_FAULTS: FaultFacts = { crashed: [], frozen: [], partitioned: [], azs: [] };

export class Faults {
  readonly crashed: Set<string>;
  readonly frozen: Set<string>;
  readonly partitioned: Set<string>;
  /** Instances that crashed and have not opened the volume since. Traces only. */
  readonly starting: Set<string> = new Set();
  readonly azs: Set<AzId>;

  constructor({ crashed, frozen, partitioned, azs }: FaultFacts = NO_FAULTS) {
    this.crashed = new Set(crashed);
    this.frozen = new Set(frozen);
    this.partitioned = new Set(partitioned);
    this.azs = new Set(azs);
  }

  /** Is the node out of reach, for itself or with its AZ? */
  isDown(node: SegmentId, az?: AzId): boolean {
    return this.crashed.has(node) || this.frozen.has(node) || this.partitioned.has(node) ||
      az !== undefined && this.azs.has(az);
  }

  /** Every node that crashed, does not answer or is cut off. */
  nodes(): string[] {
    return [...this.crashed, ...this.frozen, ...this.partitioned];
  }

  facts(): FaultFacts {
    const [crashed, frozen, cut, azs] = [this.crashed, this.frozen, this.partitioned, this.azs]
      .map((names) => [...names].sort()) as [string[], string[], string[], string[]];
    return { crashed, frozen, partitioned: cut, azs };
  }
}
