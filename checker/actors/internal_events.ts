/**
 * An event that never comes from outside needs a sender. If that is a callback or a promise, which
 * are not run, the search misses all that follows from the event, and has to say so.
 *
 * @module
 */
import { matchesEventType } from "../chart_parts.ts";
import { about } from "./state_space.ts";

/** Which internal events the states so far waited for, and who may have sent them. */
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

  /** Why states are likely to be missing. */
  get doubt(): string | undefined {
    const [actor] = this.silentActors;
    if (actor === undefined) return undefined;
    const [type] = this.#unsent;
    return type && `${actor} is not run, and may send ${type}: list its "sends" in "outcomes"`;
  }

  /** What the results lean on, a sentence each. */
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
