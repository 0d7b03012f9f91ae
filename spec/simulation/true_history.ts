/**
 * What has really happened in a simulated volume with backups, and at which true times. The times of a
 * backup are compared with this history of commits, and not with the volume's own marks.
 *
 * @module
 */
import {
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  type MessageOf,
  NO_LSN,
  OVERRULING,
  PRECISION,
  type ProtocolStep,
  type Time,
  type Uptime,
  uptimeOf,
  type VolumeContext,
} from "../../model/protocol/mod.ts";
import type { SimulatedVolume } from "../../model/simulation/mod.ts";

/** The log has ended at an LSN: from when that was submitted until a later commit, or a backtrack. */
interface State {
  readonly lsn: Lsn;
  readonly from: Time;
  until: Time;
}

/** A mark that a volume has accepted, with its true time and what the wall clock showed. */
export interface TrueMark {
  readonly uptime: Uptime;
  readonly lsn: Lsn;
  readonly time: Time;
  readonly shown: Time;
}

const isWrong = ({ time, shown }: TrueMark) => time !== shown;

/** The history of one volume. */
export class TrueHistory {
  readonly marks: TrueMark[] = [];
  readonly #volume: SimulatedVolume;
  readonly #states: State[];
  /** The volume epoch of the last backtrack. */
  #since: Epoch = FIRST_EPOCH;

  constructor(volume: SimulatedVolume) {
    this.#volume = volume;
    this.#states = [{ lsn: volume.origin?.point.at ?? NO_LSN, from: -Infinity, until: Infinity }];
  }

  onStep(step: ProtocolStep): void {
    if (step.machine === "volume") return this.#noteMark(step);
    if (step.machine !== "writer" || step.after.context.start.epoch < this.#since) return;
    const { now } = this.#volume.wallClock;
    for (const message of step.sent) {
      if (message.type === "committed") this.#end(({ lsn }) => lsn < message.scn);
      if (message.type !== "allocated") continue;
      this.#states.push({ lsn: message.records.at(-1)!.lsn, from: now + 1, until: Infinity });
    }
  }

  #end(isOver: (state: State) => boolean): void {
    for (const state of this.#states.filter(isOver)) {
      state.until = Math.min(state.until, this.#volume.wallClock.now);
    }
  }

  #noteMark({ event, before, after }: ProtocolStep): void {
    const [old, now] = [before.context as VolumeContext, after.context as VolumeContext];
    const isBacktrack = now.rewind !== old.rewind;
    const { point: lsn, reading } = event as MessageOf<"mark">;
    const uptime = uptimeOf(now.clock ?? []);
    if (now.lastReading !== old.lastReading) {
      const { serial: time, time: shown } = reading!;
      this.marks.push({ uptime: isBacktrack ? uptime - 1 : uptime, lsn, time, shown });
    }
    if (!isBacktrack) return;
    const { target, epoch } = now.rewind!;
    const last = this.marks.at(-1)!;
    this.#since = epoch;
    this.#end(() => true);
    this.#states.push({ lsn: target, from: reading!.serial, until: Infinity });
    this.marks.push({ uptime, lsn: target, time: last.time + 1, shown: last.shown + 1 });
  }

  /** The last mark up to an uptime. */
  markAt(uptime: Uptime): TrueMark | undefined {
    return this.marks.findLast((mark) => mark.uptime <= uptime);
  }

  /** Has the log ended at an LSN at a true time, or within the precision before it? */
  wasAt(lsn: Lsn, time: Time): boolean {
    return this.#states.some((one) =>
      one.lsn === lsn && one.from <= time && time - PRECISION <= one.until
    );
  }

  /**
   * Does an uptime rest on a wrong clock that the marks up to `known` do not reveal? They reveal a clock
   * that shows the future. If the last mark is right, they also reveal one that has briefly contradicted
   * a right clock.
   */
  isDeceptive(uptime: Uptime, known: Uptime): boolean {
    const marks = this.marks.filter((mark) => mark.uptime <= known);
    const isBrief = !isWrong(marks.at(-1)!) && marks.filter(isWrong).length < OVERRULING;
    const isContradicted = (wrong: TrueMark) =>
      marks.some((right) =>
        !isWrong(right) &&
        Math.sign(right.time - wrong.time) * (wrong.shown - right.shown) > 2 * PRECISION
      );
    const nth = marks.findLastIndex((mark) => mark.uptime <= uptime);
    return marks.slice(nth, nth + 2).filter(isWrong)
      .some((wrong) => !this.#showsFuture(wrong) && !(isBrief && isContradicted(wrong)));
  }

  #showsFuture({ shown }: TrueMark): boolean {
    return shown > this.#volume.wallClock.now + 2 * PRECISION;
  }

  /**
   * A true time between each two marks of some uptimes, if the marks up to `known` show the state of that
   * time. A wrong clock may spoil the times that it has shown, and those whose marks it contradicts, unless
   * it shows the future.
   */
  evidentTimes(since: Uptime, upto: Uptime, known: Uptime): Time[] {
    const wrong = this.marks.filter((mark) => mark.uptime <= known && isWrong(mark));
    const spoils = (time: Time) => (mark: TrueMark) =>
      Math.abs(mark.shown - time) <= 2 * PRECISION ||
      (mark.time > time
        ? mark.shown < mark.time
        : mark.shown > mark.time && !this.#showsFuture(mark));
    const marks = this.marks.filter(({ uptime }) => since <= uptime && uptime <= upto);
    return marks.slice(1).flatMap((next, nth) => {
      const mark = marks[nth]!;
      const isShown = next.time - mark.time <= PRECISION || next.lsn === mark.lsn;
      const time = Math.floor((mark.time + next.time) / 2);
      return isShown && ![mark, next].some(isWrong) && !wrong.some(spoils(time)) ? [time] : [];
    });
  }
}
