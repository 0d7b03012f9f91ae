/**
 * A place in the picture for all that a scope can come to have: what is not there yet, or not any
 * more, is drawn faintly, so that nothing else moves when it comes or goes.
 *
 * @module
 */
import type { ObservableSystem } from "../../../spec/mod.ts";
import type { CopyScene, GroupScene, Mover, Node, Scene, VolumeScene } from "../frame.ts";
import { wordsOf } from "./words.ts";

/** Where a copy stands. */
interface Location {
  readonly segment: string;
  readonly pg: string;
  readonly az: string | undefined;
}

/** What only a system of the storage knows of itself. */
type Storage = Partial<{
  readonly locations: readonly Location[];
  readonly bounds: {
    readonly workload?: Workload;
    readonly recovery?: { attempts: number; workload: Workload };
    readonly volumes?: object;
  };
}>;

type Workload = readonly (readonly { readonly txn?: string; readonly commits?: string }[])[];

/** Who has at most so many moves in all needs no whole line for its choices. */
const BRIEF = 4;

export class Places {
  readonly movers: readonly Mover[];
  readonly #system: ObservableSystem;
  readonly #locations: readonly Location[];
  /** The instances that have a name of their own, such as `w1` and `r2`. */
  readonly #instances: readonly string[];
  readonly #columns: number;

  /** @param firstScene Asked for where the system does not say which copies it has. */
  constructor(system: ObservableSystem, firstScene: () => Scene | undefined) {
    const { locations, bounds } = system as Storage;
    const words = Map.groupBy(system.moves.map(({ name }) => wordsOf(name)), ({ who }) => who);
    this.movers = [...words].map(([who, { length }]) => ({ who, isBrief: length <= BRIEF }));
    this.#system = system;
    this.#locations = locations ??
      (system.eventKinds.includes("store") ? locationsIn(firstScene()) : []);
    this.#instances = [...words.keys()].sort((one, other) =>
      one.localeCompare(other, "en", { numeric: true })
    ).filter((who) => /^[rw]\d+$/.test(who) && system.eventKinds.includes("open"));
    // The writer after each recovery writes the same workload.
    const { attempts = 0, workload } = bounds?.recovery ?? {};
    this.#columns = recordsIn(bounds?.workload) + attempts * recordsIn(workload);
  }

  /** @param deleted The volumes that were there once. */
  filled({ volumes, pages }: Scene, deleted: readonly string[]): Scene {
    const sharesPages = this.#system.eventKinds.includes("page");
    const names = sharesPages ? Object.keys((this.#system as Storage).bounds!.volumes!) : [""];
    return {
      pages,
      sharesPages,
      volumes: inPlaces(
        names,
        volumes,
        (name) => absentVolume(name, deleted.includes(name) ? "deleted" : "not created yet"),
      ).map((volume) => this.#volume(volume)),
    };
  }

  #volume(volume: VolumeScene): VolumeScene {
    const { writer, others, records, groups } = volume;
    const awaitsRecovery = others.length + this.#instances.length === 0 &&
      this.movers.some(({ who }) => who === "newWriter");
    const pgs = new Set([...this.#locations, ...groups].map(({ pg }) => pg));
    return {
      ...volume,
      columns: this.#columns,
      isBranched: this.#system.eventKinds.includes("backtrack"),
      others: awaitsRecovery ? [absent("newWriter", "not started")] : inPlaces(
        this.#instances,
        others,
        (name) => absent(name, name === writer.name ? "is the writer" : "not attached"),
      ),
      groups: [...pgs].map((pg) =>
        this.#group(pg, groups.find((one) => one.pg === pg), records.length)
      ),
    };
  }

  #group(pg: string, group: GroupScene | undefined, records: number): GroupScene {
    const locations = this.#locations.filter((one) => one.pg === pg);
    const absentCopy = (name: string): CopyScene => ({
      ...absent(name, group ? "not a member" : ""),
      az: locations.find(({ segment }) => segment === name)!.az,
      cells: Array(records).fill("other"),
      scl: -1,
    });
    return {
      ...group ?? { pg, write: "", read: "", needed: undefined },
      mayChange: this.#system.eventKinds.includes("membership-epoch"),
      copies: inPlaces(locations.map(({ segment }) => segment), group?.copies ?? [], absentCopy),
    };
  }
}

/** One for each of the names, in their order, and behind them those that have no place. */
function inPlaces<T extends { readonly name: string }>(
  names: readonly string[],
  present: readonly T[],
  standIn: (name: string) => T,
): T[] {
  return [
    ...names.map((name) => present.find((one) => one.name === name) ?? standIn(name)),
    ...present.filter(({ name }) => !names.includes(name)),
  ];
}

function absent(name: string, absence: string): Node {
  return { name, absence, isDown: false, isCutOff: false, notes: [] };
}

function absentVolume(name: string, absence: string): VolumeScene {
  return {
    ...{ name, writer: absent("writer", absence), read: undefined, isBranched: false },
    ...{ others: [], commits: [], records: [], groups: [] },
  };
}

function locationsIn(scene: Scene | undefined): Location[] {
  return (scene?.volumes[0]?.groups ?? []).flatMap(({ pg, copies }) =>
    copies.map(({ name, az }) => ({ segment: name, pg, az }))
  );
}

/** A change of a transaction may be undone by another record. */
function recordsIn(workload: Workload = []): number {
  return workload.flat().reduce((sum, { txn, commits }) => sum + (txn && !commits ? 2 : 1), 0);
}
