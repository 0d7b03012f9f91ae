/**
 * One fault that a run repeats at the same moment of each change. Several elections in a row can then
 * stop halfway, which independent faults would hardly ever achieve.
 *
 * @module
 */
import type { UntimedDecision } from "../run/plan.ts";
import { fractionOf, type RunPoint, seedFor } from "../run/points.ts";
import type { FaultDraws } from "./fault_draws.ts";

export class NodeAmbush {
  /** Selects the types of message at which the ambush lies. */
  readonly #types: number;
  readonly #probability: number;
  /** The sender of the message, or its recipient. */
  readonly #side: number;
  readonly #fault: (node: string) => UntimedDecision | undefined;
  #sprungAt = -Infinity;

  constructor(readonly faults: FaultDraws) {
    const { draws } = faults;
    this.#types = draws.next();
    this.#probability = draws.pick([0.4, 0.7, 0.9]);
    this.#side = draws.pick([0, 0, 1]);
    this.#fault = faults.recurring();
  }

  /** Does the ambush spring at a point that marks a change? It does so once in each change. */
  springsAt({ type }: RunPoint, now: number): boolean {
    const { draws } = this.faults;
    const isChosen = fractionOf(seedFor(this.#types, type), 0) < 0.35;
    if (!isChosen || now - this.#sprungAt < draws.timeoutMs / 2) return false;
    this.#sprungAt = now;
    return draws.chance(this.#probability);
  }

  faultAt({ nodes }: RunPoint): UntimedDecision | undefined {
    return this.#fault(nodes[this.#side]!);
  }
}
