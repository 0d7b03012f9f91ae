/**
 * Checks that a segment has stored every chunk of a baseline before it counts on that baseline. A
 * simulated disk has every page that its segment names, so no read would show a missing chunk.
 *
 * @module
 */
import type { ProtocolStep } from "../../model/basics.ts";
import type { ClusterObserver, SimulatedVolume } from "../../model/simulation/mod.ts";
import type { BrokenProperty } from "./properties.ts";

/** Follows the chunks that all segments store. */
export class BaselineCheck implements ClusterObserver {
  /** The first baseline with a hole. */
  wrong: BrokenProperty | undefined;
  /** Up to which page a baseline is stored without a hole, by its disk, its segment and its LSN. */
  readonly #stored = new Map<string, number>();

  onEvent(): void {}

  onStep(volume: SimulatedVolume, { actor, event, before, after }: ProtocolStep): void {
    if (event.type !== "hydrate" || event.chunk === undefined) return;
    if (after.context === before.context) return;
    const { upto, chunk: { first, end = Infinity } } = event;
    const name = `${after.context.disk} ${volume.name} ${actor} ${upto}`;
    const known = this.#stored.get(name) ?? 0;
    const stored = first <= known ? Math.max(known, end) : known;
    this.#stored.set(name, stored);
    if (after.context.collected === before.context.collected || stored === Infinity) return;
    const why =
      `in ${volume.name}, ${actor} takes the baseline at LSN ${upto} without page ${stored}`;
    this.wrong ??= { property: "whole-baselines", why };
  }
}
