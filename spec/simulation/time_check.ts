/**
 * Checks the times of simulated backups: each time that is offered or restored has its true state, and
 * each time for which the marks are evidence is offered.
 *
 * @module
 */
import {
  ARCHIVER,
  type ArchiverContext,
  isIn,
  type Lsn,
  PRECISION,
  type ProtocolStep,
  type Restorable,
  restorableTimes,
  type RestoreContext,
  type Time,
  type Uptime,
  uptimeAt,
  uptimeOf,
} from "../../model/protocol/mod.ts";
import type { ClusterObserver, SimulatedVolume } from "../../model/simulation/mod.ts";
import type { BrokenProperty, SimulatedProperty } from "./properties.ts";
import { TrueHistory } from "./true_history.ts";

/** Follows the marks, the manifests and the restores of all volumes. */
export class TimeCheck implements ClusterObserver {
  /** The first broken promise. */
  wrong: BrokenProperty | undefined;
  readonly #histories = new WeakMap<SimulatedVolume, TrueHistory>();
  /** For each volume, the uptime since which its archiver has given up no mark. */
  readonly #archivedSince = new WeakMap<SimulatedVolume, Uptime>();
  /** For each volume, the uptime from which its archivers need the log. */
  readonly #heldSince = new WeakMap<SimulatedVolume, Uptime>();

  #historyOf(volume: SimulatedVolume): TrueHistory {
    return this.#histories.getOrInsertComputed(volume, () => new TrueHistory(volume));
  }

  #fail({ name }: SimulatedVolume, property: SimulatedProperty, why: string): void {
    this.wrong ??= { property, why: `in ${name}, ${why}` };
  }

  onEvent(): void {}

  onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    if (volume.options.backup === undefined) return;
    if (step.machine === "restore") return this.#checkRestore(volume.restoredFrom!, step);
    if (volume.groups.length === 0) return;
    this.#historyOf(volume).onStep(step);
    if (step.event.type === "collect" && step.machine === "segment") this.#checkGc(volume, step);
    if (step.actor === ARCHIVER) this.#followArchiver(volume, step);
  }

  #checkGc(volume: SimulatedVolume, { actor, after }: ProtocolStep): void {
    const history = this.#historyOf(volume);
    const since = history.markAt(this.#heldSince.get(volume) ?? 0)?.uptime ?? 0;
    const passed = history.marks
      .find(({ uptime, lsn }) => uptime >= since && lsn < after.context.collected);
    if (passed === undefined) return;
    const why = `${actor} collects the log above LSN ${passed.lsn}, which is not archived`;
    this.#fail(volume, "gc-waits-for-backup", why);
  }

  #followArchiver(volume: SimulatedVolume, { event, before, after }: ProtocolStep): void {
    const [old, now] = [before.context as ArchiverContext, after.context as ArchiverContext];
    const { heldSince, published } = now;
    const released = Math.max(heldSince, this.#heldSince.get(volume) ?? 0);
    this.#heldSince.set(volume, released);
    // A late request of the archiver before this one may still release what that one has archived.
    const isGivenUp = event.type === "backlog" && heldSince > old.heldSince;
    if (isGivenUp || published && !old.published) this.#archivedSince.set(volume, released);
    if (published === undefined || published === old.published) return;
    const restorable = { ...published, lost: [] };
    this.#checkOffered(volume, restorable, published.latest.uptime);
    this.#checkNoneMissing(volume, restorable, published.latest.uptime);
  }

  #checkOffered(volume: SimulatedVolume, restorable: Restorable, latest: Uptime): void {
    const history = this.#historyOf(volume);
    const { now } = volume.wallClock;
    const offered = restorableTimes(restorable, now);
    const nearMarks = history.marks.flatMap((
      { shown },
    ) => [shown - 1, shown, shown + PRECISION + 1])
      .filter((time) => offered.some((period) => isIn(period, time)));
    for (const time of [...offered.flatMap(({ from, to }) => [from, to]), ...nearMarks]) {
      const uptime = uptimeAt(restorable.clock, time, now);
      if (uptime === undefined || !restorable.periods.some((period) => isIn(period, uptime))) {
        this.#fail(volume, "announced-is-whole", `time ${time} is offered, and is not archived`);
      } else if (uptime < latest - volume.options.backup!.retention) {
        this.#fail(volume, "exact-restore", `time ${time} is offered, which is past the retention`);
      } else {
        this.#checkState(volume, history.markAt(uptime)!.lsn, { time, uptime }, restorable);
      }
    }
  }

  #checkState(
    volume: SimulatedVolume,
    lsn: Lsn,
    { time, uptime }: { readonly time: Time; readonly uptime: Uptime },
    { clock }: Restorable,
  ): void {
    const history = this.#historyOf(volume);
    if (history.wasAt(lsn, time) || history.isDeceptive(uptime, uptimeOf(clock))) return;
    const why = `time ${time} stands for LSN ${lsn}, at which the log did not end then`;
    this.#fail(volume, "time-is-evidence", why);
  }

  #checkNoneMissing(volume: SimulatedVolume, restorable: Restorable, latest: Uptime): void {
    const history = this.#historyOf(volume);
    const offered = restorableTimes(restorable, volume.wallClock.now);
    // A step of the clock may add up to the precision to the uptime.
    const slack = history.marks.some(({ time, shown }) => time !== shown) ? 2 * PRECISION : 0;
    const earliest = history.markAt(latest)!.time - volume.options.backup!.retention + slack;
    const missing = history
      .evidentTimes(this.#archivedSince.get(volume)!, latest, uptimeOf(restorable.clock))
      .find((time) => time > earliest && !offered.some((one) => isIn(one, time)));
    if (missing === undefined) return;
    const why = `time ${missing} is within the retention and has its marks, and is not offered`;
    this.#fail(volume, "evident-times-restore", why);
  }

  #checkRestore(source: SimulatedVolume, { after, sent }: ProtocolStep): void {
    const provision = sent.find((one) => one.type === "provision");
    const { order: { to }, restorable, goal }: RestoreContext = after.context;
    if (provision === undefined || goal === undefined) return;
    const { at } = provision.point;
    const { lsn } = this.#historyOf(source).markAt(goal.uptime)!;
    if (at !== lsn) {
      const why = `uptime ${goal.uptime} is restored up to LSN ${at}, and not up to ${lsn}`;
      this.#fail(source, "exact-restore", why);
    } else if (!restorable!.periods.some((period) => isIn(period, goal.uptime))) {
      this.#fail(source, "exact-restore", `uptime ${goal.uptime} is restored, and was not offered`);
    } else if (to.time !== undefined) {
      this.#checkState(source, at, { time: to.time, uptime: goal.uptime }, restorable!);
    }
  }
}
