/**
 * Sets of nodes: how a schedule names them for any store, and which of them a store tolerates.
 *
 * @module
 */
import type { StorageNode, Tolerance } from "../protocol/protocol.ts";

/** The tolerances, from weakest to strongest. */
export const TOLERANCES: readonly Tolerance[] = ["none", "node", "az", "az+1"];

/** The syntax of a node set, except `writer` and `losable`. See {@link Layout.select}. */
export const NODE_SET = /^(all-but-)?(?:all|node([1-9]\d*)|az([1-9]\d*)(\+1)?)$/;

/** The storage nodes of a store, numbered starting with the first writer. */
export class Layout {
  /** The nodes of each availability zone (AZ). */
  readonly #zones: readonly (readonly string[])[];
  readonly all: readonly string[];

  constructor(nodes: readonly StorageNode[], writer?: string) {
    const first = nodes.filter(({ name }) => name === writer);
    const zones = Map.groupBy(new Set([...first, ...nodes]), ({ az }) => az);
    this.#zones = [...zones.values()].map((zone) => zone.map(({ name }) => name));
    this.all = this.#zones.flat();
  }

  /**
   * Resolves a node set: `all`, `node3`, `az2`, `az2+1` (an AZ plus the first node of the next AZ),
   * or any of these prefixed with `all-but-`. Numbers wrap around.
   */
  select(set: string): readonly string[] {
    const [, isInverted, node, az, plusOne] = NODE_SET.exec(set)!;
    const nth = <T>(items: readonly T[], number: number) => items[(number - 1) % items.length];
    const named = node
      ? [nth(this.all, Number(node))]
      : az
      ? [...nth(this.#zones, Number(az)) ?? [], plusOne && nth(this.#zones, Number(az) + 1)?.[0]]
      : this.all;
    return this.all.filter((name) => named.includes(name) !== Boolean(isInverted));
  }

  /**
   * Does `tolerance` cover the loss of these nodes? Names that are not storage nodes are ignored.
   *
   * @param instances How many instances without data are lost too. Each counts as a node. Their AZs
   * are not declared, so one is taken to be in the AZ that has lost most, and the others outside it.
   */
  isWithin(names: Iterable<string>, tolerance: Tolerance, instances = 0): boolean {
    const set = new Set(names);
    const counts = this.#zones.map((zone) => zone.filter((name) => set.has(name)).length);
    const total = counts.reduce((sum, count) => sum + count, instances);
    const outsideOneAz = total - Math.max(0, ...counts) - Math.min(1, instances);
    if (tolerance === "none" || tolerance === "node") return total <= TOLERANCES.indexOf(tolerance);
    return outsideOneAz <= (tolerance === "az" ? 0 : 1);
  }
}
