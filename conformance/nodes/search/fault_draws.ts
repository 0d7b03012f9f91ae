/**
 * Draws the faults of whole nodes and links.
 *
 * @module
 */
import { FIRST_VOLUME, type Tolerance } from "../../../spec/history/mod.ts";
import type { SimulatedStore } from "../api/store.ts";
import { whyNoFault } from "../run/faults.ts";
import type { UntimedDecision } from "../run/plan.ts";
import type { NodeRun } from "../run/run.ts";
import { Draws } from "./draws.ts";

const KINDS = [
  "crash",
  "cut-power",
  "wipe",
  "pause",
  "partition",
  "partition",
  "congest",
  "step-clock",
  "drift",
] as const;

/** Which nodes a fault of one node also hits. */
type Extent = Tolerance | "some" | "most";

const EXTENTS: readonly Extent[] = ["node", "node", "node", "az", "az+1", "some", "most"];

/** The extents of the faults that must stay within a tolerance. */
const WITHIN: Readonly<Record<Tolerance, readonly Extent[]>> = {
  "none": ["none"],
  "node": ["node"],
  "az": ["node", "az"],
  "az+1": ["node", "az", "az+1"],
};

export class FaultDraws {
  readonly #kinds: readonly typeof KINDS[number][];
  readonly #extents: readonly Extent[];
  /** The usual length of a fault. Unit: timeouts. */
  readonly #outage: number;
  readonly #names: readonly string[];

  constructor(readonly store: SimulatedStore, readonly draws: Draws) {
    this.#kinds = draws.some(KINDS.filter((kind) => !whyNoFault(store, kind)));
    this.#extents = ["node", ...draws.some(EXTENTS)];
    this.#outage = draws.spread(0.05, 6);
    this.#names = store.nodes.map(({ name }) => name);
  }

  /** The writer half of the time, and otherwise any node. */
  target({ clients }: NodeRun): string {
    const writer = clients.volumes.get(FIRST_VOLUME)!.writer?.name;
    return writer !== undefined && this.draws.chance(0.5) ? writer : this.draws.pick(this.#names);
  }

  /** A fault of a node, and perhaps of others. */
  draw(node: string): UntimedDecision | undefined {
    return this.#ofKind(this.draws.pick(this.#kinds), node);
  }

  /** Faults of one kind, which take one node out for about as long as others need to notice. */
  recurring(): (node: string) => UntimedDecision | undefined {
    const { draws } = this;
    const kind = draws.pick(
      ["partition", "partition", "crash", "cut-power", "pause", "congest"] as const,
    );
    const outage = draws.spread(0.1, 4);
    return (node) => {
      const [nodes, ms] = [[node], draws.ms(outage / 2, outage * 2)];
      if (kind === "cut-power") return this.powerCut(nodes, ms);
      if (kind === "crash" || kind === "pause") return { do: kind, nodes, ms };
      const peers = this.#names.filter((name) => name !== node);
      return peers.length > 0 ? { do: kind, nodes, peers, direction: "both", ms } : undefined;
    };
  }

  #ofKind(kind: typeof KINDS[number], node: string): UntimedDecision | undefined {
    const { draws } = this;
    const extents = kind === "wipe" ? WITHIN[this.store.claims.tolerates.wiped] : this.#extents;
    const nodes = this.#around(node, draws.pick(extents));
    const ms = draws.ms(this.#outage / 3, this.#outage * 3);
    switch (kind) {
      case "crash":
      case "wipe":
        return { do: kind, nodes, ms: this.#downtime() };
      case "cut-power":
        return this.powerCut(nodes);
      case "pause":
        return { do: kind, nodes, ms };
      case "partition":
      case "congest": {
        const others = this.#names.filter((name) => !nodes.includes(name));
        const peers = draws.chance(0.7) ? others : draws.some(others);
        const direction = draws.pick(["both", "both", "in", "out"] as const);
        return peers.length > 0 ? { do: kind, nodes, peers, direction, ms } : undefined;
      }
      case "step-clock":
        return { do: kind, nodes, ms: draws.ms(0.1, 10) * draws.pick([-1, 1]) };
      case "drift":
        return { do: kind, nodes, rate: Draws.rounded(draws.spread(0.5, 2)) };
    }
  }

  powerCut(nodes: string[], ms = this.#downtime()): UntimedDecision {
    if (!this.store.survivesPowerCuts) return { do: "crash", nodes, ms };
    return {
      do: "cut-power",
      nodes,
      ms,
      tear: this.draws.chance(0.5) ? 0 : this.draws.next() % 1000,
    };
  }

  /** In one run of four, the largest outage under which the store must go on. */
  lastOutage(run: NodeRun): UntimedDecision | undefined {
    if (!this.draws.chance(0.25)) return undefined;
    return {
      do: "stay-down",
      nodes: this.#around(this.target(run), this.store.claims.tolerates.down),
    };
  }

  #downtime(): number {
    return this.draws.ms(this.#outage / 50, this.#outage * 2);
  }

  #around(node: string, extent: Extent): string[] {
    const { draws, store: { nodes } } = this;
    const { az } = nodes.find(({ name }) => name === node)!;
    const extra = extent === "az+1" ? draws.pick(this.#names) : node;
    const isHit = (one: typeof nodes[number]) =>
      extent === "some" || extent === "most"
        ? draws.chance(extent === "some" ? 0.4 : 0.85)
        : one.az === az && (extent === "az" || extent === "az+1");
    return nodes.filter((one) => one.name === node || one.name === extra || isHit(one))
      .map(({ name }) => name);
  }
}
