/**
 * Tracks internal events that nothing sends. Their real sender may be a callback or a promise,
 * which the search does not run, so the report must warn that states may be missing.
 *
 * @module
 */
import { matchesEventType } from "../chart_parts.ts";
import { about } from "./state_space.ts";

/** The internal events that states have waited for, and their possible senders. */
export class InternalEvents {
  /** The types, or patterns of types, for which an active state had a transition. */
  readonly awaited = new Set<string>();
  /** The types of all events that were sent or raised. */
  readonly sent = new Set<string>();
  /** The callbacks and observables of events for which `outcomes` has no `sends`. */
  readonly silentActors = new Set<string>();

  get #unsent(): string[] {
    const sent = [...this.sent];
    return [...this.awaited].filter((pattern) =>
      !sent.some((type) => matchesEventType(pattern, { type }))
    );
  }

  /** The reason why states are probably missing from the search, if there is one. */
  get doubt(): string | undefined {
    const [actor] = this.silentActors;
    if (actor === undefined) return undefined;
    const [type] = this.#unsent;
    return type && `${actor} is not run, and may send ${type}: list its "sends" in "outcomes"`;
  }

  /** The assumptions about internal events, one sentence each. */
  assumptions(): string[] {
    const silent = this.awaited.size > 0 ? this.silentActors : [];
    return [
      ...about(this.#unsent, 'nothing sends these "internal" events: %'),
      ...about(
        silent,
        'these actors send no "internal" event: % (else list their "sends" in "outcomes")',
      ),
    ];
  }
}
