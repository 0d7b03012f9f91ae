/**
 * Checks that a new member gets the hidden records. Otherwise a few replacements would lose what a
 * forward backtrack needs, and nothing would show that until the volume goes forward.
 *
 * @module
 */
import { isHidden, isInRuns, type Lsn, NO_LSN, type ProtocolStep } from "../../model/basics.ts";
import type { VolumeContext } from "../../model/mod.ts";
import { type ClusterObserver, inspect, type SimulatedVolume } from "../../model/simulation/mod.ts";
import type { PageCheck } from "./page_check.ts";
import type { BrokenProperty } from "./properties.ts";

/** Compares the report of each segment that counts as caught up with the undone branch of the log. */
export class HiddenCheck implements ClusterObserver {
  /** The first member that lacks a hidden record. */
  wrong: BrokenProperty | undefined;
  /** The records of the undone branch when the last change of members began, by volume and group. */
  readonly #undone = new Map<string, readonly Lsn[]>();
  readonly #log: Pick<PageCheck, "recordsUpTo">;

  constructor(log: Pick<PageCheck, "recordsUpTo">) {
    this.#log = log;
  }

  onEvent(): void {}

  onStep(volume: SimulatedVolume, { machine, actor, event, before, after }: ProtocolStep): void {
    if (machine !== "membership" || after.context === before.context) return;
    const group = `${volume.name} ${actor}`;
    const { undoneMarks, keepFrom = NO_LSN } = inspect(volume).context<VolumeContext>("volume");
    if (event.type === "propose" && before.context.proposal === null) {
      const branch = this.#log.recordsUpTo(volume, undoneMarks.at(-1) ?? NO_LSN);
      this.#undone.set(group, branch.filter(({ pg }) => pg === actor).map(({ lsn }) => lsn));
    }
    if (event.type !== "reported" || !after.context.caughtUp[event.from!]) return;
    const { annulled, hidden, lsns, cold } = event.report;
    // A forward backtrack writes a record back to the log before it lifts the range that hides it.
    const held = [...hidden, ...lsns];
    const lacked = this.#undone.get(group)!
      .filter((lsn) => lsn > keepFrom && isHidden(annulled, lsn))
      .find((lsn) => !held.includes(lsn) && !isInRuns(cold?.runs ?? [], lsn));
    if (lacked === undefined) return;
    const why =
      `in ${volume.name}, ${event.from} counts as caught up without the hidden LSN ${lacked}`;
    this.wrong ??= { property: "members-get-hidden-records", why };
  }
}
