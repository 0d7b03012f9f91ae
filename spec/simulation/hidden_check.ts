/**
 * Checks that the members keep the hidden records, and that a new one gets them. Otherwise a truncation
 * or a few replacements would lose what a forward backtrack needs, and nothing would show that until the volume goes forward.
 *
 * @module
 */
import {
  groupOfMembership,
  isHidden,
  isInRuns,
  isMetBy,
  keptRecords,
  type Lsn,
  type MembershipContext,
  NO_LSN,
  type ProtocolStep,
  type SegmentContext,
} from "../../model/basics.ts";
import type { VolumeContext } from "../../model/mod.ts";
import { type ClusterObserver, inspect, type SimulatedVolume } from "../../model/simulation/mod.ts";
import type { PageCheck } from "./page_check.ts";
import type { BrokenProperty } from "./properties.ts";

/** Does a segment have a record, hidden or not? */
function keeps(copy: SegmentContext | undefined, lsn: Lsn): boolean {
  return copy !== undefined &&
    (keptRecords(copy).some((record) => record.lsn === lsn) || isInRuns(copy.coldLog, lsn));
}

/** Compares what the segments keep with the undone branch of the log. */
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

  onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    if (step.after.context === step.before.context) return;
    if (step.machine === "membership") this.#checkNewMember(volume, step);
    if (step.machine === "segment" && step.event.type === "truncate") this.#checkKept(volume, step);
  }

  /** A truncation must not leave a read quorum without a record that a forward backtrack needs. */
  #checkKept(volume: SimulatedVolume, { actor, before, after }: ProtocolStep): void {
    const copy: SegmentContext = after.context;
    const dropped = keptRecords(before.context)
      .filter(({ lsn }) => isHidden(copy.annulled, lsn) && !keeps(copy, lsn));
    if (dropped.length === 0) return;
    const state = inspect(volume);
    const { undoneMarks, keepFrom = NO_LSN } = state.context<VolumeContext>("volume");
    const branch = this.#log.recordsUpTo(volume, undoneMarks.at(-1) ?? NO_LSN);
    const [members] = state.context<MembershipContext>(copy.home.pg).configuration.memberships;
    const group = groupOfMembership(members!, volume.placement);
    const lost = dropped.find(({ lsn }) =>
      lsn > keepFrom && branch.some((record) => record.lsn === lsn) &&
      isMetBy(group.read, group.members, (one) => !keeps(state.local(one)?.context, lsn))
    );
    if (lost === undefined) return;
    const why =
      `in ${volume.name}, a read quorum lacks the undone LSN ${lost.lsn} once ${actor} drops it`;
    this.wrong ??= { property: "members-get-hidden-records", why };
  }

  #checkNewMember(volume: SimulatedVolume, { actor, event, before, after }: ProtocolStep): void {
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
