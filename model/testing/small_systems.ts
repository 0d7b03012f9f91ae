/**
 * Bounds that are small enough to count by hand, for tests.
 *
 * @module
 */
import type { Bounds } from "../bounds.ts";
import { storageSystem } from "../system.ts";

/** A workload of so many transactions, each of one record. */
export const commits = (count: number) =>
  Array.from({ length: count }, (_, i) => [{ pg: "1", commits: `T${i + 1}` }]);

/** Two commits on three copies, without faults. */
export const three: Bounds = {
  volume: { groups: { "1": "threeCopies" } },
  workload: commits(2),
  lal: 10n,
  faults: { azs: 0, copies: 0 },
  steps: "merged",
  background: false,
};

/** The same on six copies. */
export const six: Bounds = { ...three, volume: { groups: { "1": "sixCopies" } } };

/** The system with every copy told from every other. */
export function withoutSymmetry(name: string, bounds: Bounds) {
  const { symmetry: _, ...system } = storageSystem(name, bounds);
  return system;
}
