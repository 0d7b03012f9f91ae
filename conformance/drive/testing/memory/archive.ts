/**
 * The continuous backup of the store in memory. It archives each commit as late as the store declares.
 *
 * @module
 */
import type { Hello, Reply, Requests } from "../../api/adapter.ts";
import { type MemoryCluster, NO_QUORUM, OK_REPLY, rejection } from "./cluster.ts";
import { EMPTY_VOLUME, extended, type VolumeState, withState } from "./files.ts";

/** An archived object: a state of the volume, and the time at which the volume had it. */
interface Archived {
  readonly time: number;
  readonly state: VolumeState;
}

/** The archive of one volume in one run. All times are in milliseconds. */
export class MemoryArchive {
  readonly #cluster: MemoryCluster;
  readonly #volume: string;
  readonly #lag: number;
  readonly #objects: Archived[] = [{ time: -Infinity, state: EMPTY_VOLUME }];
  /** The times at which the archiver was stopped and started. */
  readonly #stops: { readonly from: number; to: number }[] = [];
  #hidden: Archived | undefined;

  constructor(cluster: MemoryCluster, volume: string, { archive }: Hello) {
    this.#cluster = cluster;
    this.#volume = volume;
    this.#lag = 1000 * (archive?.lagSeconds ?? 0);
  }

  get #state(): VolumeState | undefined {
    return this.#cluster.quorum()?.[0].files.volumes.get(this.#volume);
  }

  /** Archives the state that the volume has at a time, if it is new. */
  follow(time: number): void {
    const state = this.#state;
    const isStopped = this.#stops.at(-1)?.to === Infinity;
    if (state === undefined || isStopped || state === this.#objects.at(-1)!.state) return;
    const isEarly = this.#cluster.has("archive-stamps-early");
    this.#objects.push({ time: isEarly ? this.#objects.at(-1)!.time + 1 : time, state });
  }

  archiver({ runs }: Requests["archiver"], now: number): Reply {
    if (runs) this.#stops.at(-1)!.to = now;
    else this.#stops.push({ from: now, to: Infinity });
    return OK_REPLY;
  }

  hide({ number }: Requests["hide-object"]): Reply {
    this.#hidden = number === undefined
      ? undefined
      : this.#objects.at(-1 - number % this.#objects.length);
    return OK_REPLY;
  }

  restore({ as, time }: Requests["restore"]): Reply {
    const cluster = this.#cluster;
    const quorum = cluster.quorum();
    if (quorum === undefined) return NO_QUORUM;
    const lag = cluster.has("archive-lags-more") ? this.#lag + 500 : this.#lag;
    const needed = this.#objects.filter((one) => one.time <= time - lag);
    const gap = needed.indexOf(this.#hidden!);
    const isInStop = this.#stops.some(({ from, to }) => from <= time && time - lag <= to);
    if ((gap >= 0 || isInStop) && !cluster.has("restore-stops-at-a-gap")) {
      return rejection("the archive has a gap");
    }
    const { state } = needed.at(gap > 0 ? gap - 1 : -1)!;
    cluster.term++;
    const restored = cluster.has("archiver-skips-its-stop") ? this.#withoutStops(state) : state;
    return cluster.commit(quorum, "restore", (files) => withState(files, "volumes", as, restored));
  }

  #withoutStops({ log }: VolumeState): VolumeState {
    const isSeen = (time: number) => !this.#stops.some(({ from, to }) => from < time && time < to);
    return extended(EMPTY_VOLUME, log.filter(({ time }) => isSeen(time)));
  }
}
