/**
 * Bounds that are small enough to count by hand, for tests.
 *
 * @module
 */
import type { Bounds } from "../bounds.ts";
import { storageSystem } from "../system.ts";
import { sixCopies, threeCopies } from "../../protocol/layout.ts";

/** A workload of `count` transactions, each with one record. */
export const commits = (count: number) =>
  Array.from({ length: count }, (_, i) => [{ pg: "1", commits: `T${i + 1}` }]);

/** Two commits on three segments, without faults. */
export const three: Bounds = {
  volume: { groups: { "1": threeCopies } },
  workload: commits(2),
  lal: 10n,
  faults: { azs: 0, copies: 0 },
  steps: "merged",
  background: false,
};

/** Two commits on six segments, without faults. */
export const six: Bounds = { ...three, volume: { groups: { "1": sixCopies } } };

/** Builds a system without symmetry reduction. */
export function withoutSymmetry(name: string, bounds: Bounds) {
  const { symmetry: _, ...system } = storageSystem(name, bounds);
  return system;
}
