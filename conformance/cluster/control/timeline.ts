/**
 * The states in a volume's backtrack window, each with its uptime and any name. The metadata service
 * keeps the record of the clock, which turns a time into an uptime.
 *
 * @module
 */
import type { Lsn, Time, Uptime, VolumeId } from "../../../model/protocol/mod.ts";
import type { Database } from "../disk/database.ts";

/** A state of a volume that a backtrack or a clone can go to. */
export interface Moment {
  readonly lsn: Lsn;
  /** When the mark was set, and what the wall clock showed then. The state has no later commit. */
  readonly uptime: Uptime;
  readonly time: Time;
  readonly name?: string;
  /** True for the state that a backtrack has left. */
  readonly isLeft?: true;
}

/** A moment on the present branch, or on the branch that the last backtrack has undone. */
export interface ReachableMoment extends Moment {
  readonly isUndone: boolean;
}

/** The moment that a backtrack has reached. */
export interface Backtracked extends Moment {
  /** The target that leads back to the state that was left. Absent if that state is out of reach. */
  readonly undo?: { readonly time: Time } | { readonly uptime: Uptime };
}

/** The moments of all volumes, oldest first. They are saved with the next turn of the control plane. */
export class Timeline {
  readonly #database: Database;
  readonly #moments = new Map<VolumeId, readonly Moment[]>();

  constructor(database: Database) {
    this.#database = database;
  }

  of(volume: VolumeId): readonly Moment[] {
    const moments = this.#moments.get(volume) ??
      this.#database.load<Moment[]>(`moments of ${volume}`) ?? [];
    this.#moments.set(volume, moments);
    return moments;
  }

  /** Adds a moment. An older moment of the same name keeps only its time. */
  add(volume: VolumeId, moment: Moment): void {
    if (moment.name !== undefined) this.unname(volume, moment.name);
    this.#set(volume, [...this.of(volume), moment].sort((a, b) => a.uptime - b.uptime));
  }

  /** Leaves the moment of a name only its time. */
  unname(volume: VolumeId, name: string): void {
    const moments = this.of(volume).map((one) =>
      one.name === name ? { lsn: one.lsn, uptime: one.uptime, time: one.time } : one
    );
    this.#set(volume, moments);
  }

  /**
   * Forgets the moments before the first that a backtrack can reach. A later moment that is out of reach
   * stays, so that its time is not taken for that of an earlier state.
   */
  keepFromFirstOf(volume: VolumeId, reachable: readonly Lsn[]): void {
    const lsns = new Set(reachable);
    const first = this.of(volume).findIndex(({ lsn }) => lsns.has(lsn));
    if (first !== 0) this.#set(volume, first < 0 ? [] : this.of(volume).slice(first));
  }

  #set(volume: VolumeId, moments: readonly Moment[]): void {
    this.#moments.set(volume, moments);
    if (moments.length === 0) this.#database.remove(`moments of ${volume}`);
    else this.#database.save(`moments of ${volume}`, moments);
  }
}
