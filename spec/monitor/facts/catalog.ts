/**
 * Facts about the volumes and snapshots that exist, and about which volumes share pages.
 *
 * @module
 */
import type { EventOf } from "../../../traces/mod.ts";
import type { Naming } from "../naming.ts";
import { Part } from "../part.ts";
import { countWhile } from "../collections.ts";
import type { Moment, Timeline } from "../time.ts";
import type { Position } from "../tree.ts";
import { and, derive, type Known, not, some, type Truth, Unknown } from "../truth.ts";
import type { Line } from "../volumes.ts";

const UNKNOWN_PAST = new Unknown<never>(
  "the snapshots, clones and pages from before the trace are not known: record from an empty volume on",
);

/** The kinds of events that show that a volume exists. */
const NAMING_KINDS = ["initial", "write", "page", "clone", "restore", "snapshot"] as const;

interface Entry {
  readonly name: string;
  /** When the entry was created; `undefined` for a volume that the trace starts with. */
  readonly created: Moment | undefined;
  deleted?: Moment;
}

/** A volume, with its clones and snapshots. */
export interface Volume extends Entry {
  readonly naming: Naming;
  /** The source of this clone, unless the clone is a full copy. */
  readonly parent: Volume | undefined;
  readonly family: Family;
  /** The clones that share this volume's pages, oldest first. */
  clones: Volume[];
  /** The snapshots of this volume, sorted by LSN. */
  snapshots: Snapshot[];
}

/** A snapshot: a named position of a volume. */
export interface Snapshot extends Entry {
  readonly of: Volume;
  readonly position: Position;
}

/** A volume and all clones that share pages with it, directly or not. */
export interface Family {
  readonly root: Naming;
  /** The number of clones in the family that currently exist. */
  readonly clones: Timeline<number>;
}

/** The volumes and snapshots of a trace. Source: User Guide (Cloning a volume; Snapshots). */
export class Catalog extends Part {
  static readonly kinds = [...NAMING_KINDS, "clone-limit", "delete-volume"] as const;
  static readonly isShared = true;
  /** Several volumes may each have a snapshot of one name. */
  private readonly byName = this.table<readonly (Volume | Snapshot)[]>([], []);
  private readonly volumes = this.weakMap<Naming, Volume>();
  private readonly families = new Map<string, Family>();
  /** The maximum number of clones of a family that may share pages, if the trace states a limit. */
  cloneLimit: number | undefined;

  apply(event: EventOf<typeof Catalog.kinds[number]>, line: Line): void {
    if (event.kind === "clone-limit") {
      this.cloneLimit = event.clones;
      return;
    }
    if (event.kind === "delete-volume") return this.delete(event);
    const volume = this.entryOf(line.volume);
    const name = "of" in event ? event.of : event.volume;
    if (name !== undefined && !volume.deleted && this.byName.latest(name).length === 0) {
      this.byName.set(name, [volume]);
    }
    if (event.kind === "snapshot") return this.addSnapshot(event.name, volume, line);
    if (line.created === undefined) return;
    const parent = event.kind === "clone" && !event.full ? volume : undefined;
    const created = this.register(line.created, line.at, parent);
    this.byName.set(created.name, [created]);
    parent?.clones.push(created);
    parent?.family.clones.set(parent.family.clones.latest + 1);
  }

  private register(naming: Naming, created?: Moment, parent?: Volume): Volume {
    const family = parent?.family ?? { root: naming, clones: this.timeline(0) };
    const { name } = naming;
    const volume = { name, created, naming, parent, family, clones: [], snapshots: [] };
    this.volumes.set(naming, volume);
    this.families.set(name, family);
    return volume;
  }

  private addSnapshot(name: string, of: Volume, line: Line): void {
    const position = line.position!;
    const snapshot = { name, created: line.at, of, position };
    position.branch.pin(position.lsn);
    const place = countWhile(of.snapshots, (other) => other.position.lsn <= position.lsn);
    of.snapshots.splice(place, 0, snapshot);
    this.remove(name, (entry) => "of" in entry && entry.of === of);
    this.byName.set(name, [...this.byName.latest(name), snapshot]);
  }

  private delete({ name, volume }: EventOf<"delete-volume">): void {
    const owner = volume === undefined ? undefined : this.context.volumes.find(volume);
    this.remove(name, (entry) => !owner || !("of" in entry) || entry.of.naming === owner);
  }

  private remove(name: string, isMeant: (entry: Volume | Snapshot) => boolean): void {
    const entries = this.byName.latest(name);
    this.byName.set(name, entries.filter((entry) => !isMeant(entry)));
    for (const entry of entries.filter(isMeant)) {
      entry.deleted = this.context.clock.now;
      if ("of" in entry) entry.of.snapshots = entry.of.snapshots.filter(this.matters, this);
      else if (entry.parent) {
        entry.family.clones.set(entry.family.clones.latest - 1);
        entry.parent.clones = entry.parent.clones.filter(this.matters, this);
      }
    }
  }

  /**
   * Whether a check can still query an entry. Other entries are unlinked, to keep searches short.
   */
  private matters(entry: Volume | Snapshot): boolean {
    const hasHeirs = "clones" in entry && entry.clones.length + entry.snapshots.length > 0;
    return hasHeirs || entry.deleted === undefined || this.context.clock.isRecent(entry.deleted);
  }

  override forget(): void {
    this.byName.deleteWhere((entries) => entries.length === 0);
  }

  /** The catalog entry of a volume. For use by other parts, not by invariants. */
  entryOf(naming: Naming): Volume {
    return this.volumes.get(naming) ?? this.register(naming);
  }

  /** The volume that the current line is about; for a clone or a restore, its source. */
  get current(): Volume {
    return this.entryOf(this.line.volume);
  }

  /** Has a volume or a snapshot been created, and not been deleted? */
  exists({ created, deleted }: Volume | Snapshot): Truth {
    const { clock } = this.context;
    return and(!created || clock.hasHappened(created), !deleted || not(clock.hasHappened(deleted)));
  }

  /** The volume with this name, if a line has named it and none has deleted it. */
  volumeNamed(name: string): Known<Volume | undefined> {
    return derive(this.byName.recorded(name), (all) => all.find((entry) => "naming" in entry));
  }

  /** The family of the volume that has, or last had, this name. */
  familyNamed(name: string): Family {
    const { current } = this;
    return current.name === name ? current.family : this.families.get(name) ?? current.family;
  }

  /** The current volume's snapshot with this name; `undefined` if there is none. */
  snapshotNamed(name: string): Known<Snapshot | undefined> {
    const { current } = this;
    const isOwn = (entry: Volume | Snapshot): entry is Snapshot =>
      "of" in entry && entry.of === current;
    const unrecorded = () => this.gap("snapshot") ?? this.unknownPastOf(current.naming);
    return derive(this.byName.recorded(name), (all) => all.find(isOwn) ?? unrecorded());
  }

  /** Does a snapshot of the current volume keep a position? */
  hasSnapshotAt({ branch, lsn }: Position): Truth {
    const { snapshots } = this.current;
    const countUpTo = (upto: bigint) => countWhile(snapshots, (one) => one.position.lsn <= upto);
    const atLsn = snapshots.slice(countUpTo(lsn - 1n), countUpTo(lsn));
    return some(atLsn, (one) => one.position.branch === branch && this.exists(one));
  }

  /** Unknown if a volume may have had snapshots, clones or pages before the trace began. */
  unknownPastOf({ start, origin }: Naming): Unknown<never> | undefined {
    return origin !== undefined || start?.lsn === 0n ? undefined : UNKNOWN_PAST;
  }
}
