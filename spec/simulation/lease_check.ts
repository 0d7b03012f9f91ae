/**
 * Checks that a replica's lease counts from its request. A backtrack starts to wait once it has sent
 * its last answer, so a lease that counted from a late answer could outlast that wait.
 *
 * @module
 */
import { LEASE_TERMS, type ProtocolStep } from "../../model/basics.ts";
import type { ClusterObserver, SimulatedVolume } from "../../model/simulation/mod.ts";
import type { BrokenProperty } from "./properties.ts";

/** Keeps a clock of its own for each replica. Unit: `lease` ticks. */
export class LeaseCheck implements ClusterObserver {
  /** The first replica that has outlived its lease. */
  wrong: BrokenProperty | undefined;
  /** `sent` has the time of each request, by the term that the answer repeats. */
  readonly #clocks = new Map<string, { now: number; granted: number; sent: Map<number, number> }>();

  onEvent(): void {}

  onStep({ name }: SimulatedVolume, { machine, actor, event, after, sent }: ProtocolStep): void {
    if (machine !== "replica") return;
    const clock = this.#clocks.getOrInsertComputed(
      `${name} ${actor}`,
      () => ({ now: 0, granted: 0, sent: new Map() }),
    );
    if (event.type === "lease") clock.now++;
    if (event.type === "located") {
      clock.granted = Math.max(clock.granted, clock.sent.get(event.term) ?? 0);
    }
    for (const one of sent) if (one.type === "locate") clock.sent.set(one.term, clock.now);
    // Few runs are long enough for a lease to end, so one that starts too late is wrong at once.
    const startsLate = after.context.grantedTerm > clock.granted;
    const isOverdue = after.matches("attached") && clock.now >= clock.granted + LEASE_TERMS;
    if (!startsLate && !isOverdue) return;
    const end = clock.granted + LEASE_TERMS;
    const why = `in ${name}, the lease of ${actor} outlasts term ${end}, which its requests allow`;
    this.wrong ??= { property: "lease-counts-from-request", why };
  }
}
