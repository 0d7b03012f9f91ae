/**
 * Stores the facts of all volumes, divided into parts by subject, and applies lines to them.
 *
 * @module
 */
import type { TraceEvent } from "../../traces/mod.ts";
import { Facts, type FactSource, PART_NAMES, type PartName, PARTS } from "./facts.ts";
import type { Naming } from "./naming.ts";
import type { Part, PartType } from "./part.ts";
import type { Line, Volumes } from "./volumes.ts";

const TYPES: readonly PartType[] = Object.values(PARTS);

const typesByKind = Map.groupBy(
  TYPES.flatMap(({ kinds, keyOf, isShared }, number) =>
    kinds.map((kind) => ({ kind: kind as string, number, keyOf, isShared }))
  ),
  ({ kind }) => kind,
);

/** Event kinds that affect every volume unless they name one, since a node may serve several. */
const KINDS_OF_ALL_VOLUMES: ReadonlySet<string> = new Set(["crash", "restart", "disk-loss", "end"]);

/** Does an event concern every volume? */
export function concernsAllVolumes({ kind, volume }: TraceEvent): boolean {
  return volume === undefined && KINDS_OF_ALL_VOLUMES.has(kind);
}

/** The facts of a trace: each part is the fold of the lines of its kinds. */
export class FactStore implements FactSource {
  line!: Line;
  readonly #facts = new Map<Naming, Facts>();
  /** The `delete-volume` lines of the volumes whose facts are to be dropped. */
  readonly #deletions: Line[] = [];
  readonly #shared: Part[] = [];

  constructor(readonly volumes: Volumes) {}

  /** The facts about a volume. */
  readonly factsOf = (volume: Naming): Facts =>
    this.#facts.get(volume) ?? this.#facts.set(volume, new Facts(this, volume)).get(volume)!;

  create(number: number, volume: Naming, key: string, keep: (part: Part) => void): Part {
    const type = TYPES[number]!;
    const { factsOf, volumes, volumes: { recording, clock } } = this;
    const shared = this.#shared[number];
    const owner = type.isShared && !shared ? volumes.named("") : volume;
    const facts = factsOf(owner);
    const part = shared ??
      new type({ recording, clock, volumes, volume: owner, facts, key, factsOf });
    if (type.isShared) this.#shared[number] = part;
    keep(part);
    if (!shared) this.initialise(part, PART_NAMES[number]!, volume, key);
    return part;
  }

  /** Called once for each new part. */
  protected initialise(_part: Part, _name: PartName, _volume: Naming, _key: string): void {}

  /**
   * Called after a line is checked. Drops the facts of deleted volumes that no check can still
   * query.
   */
  release(line: Line): void {
    const { volumes, volumes: { clock: { horizon, error } } } = this;
    if (line.event.kind === "delete-volume") this.#deletions.push(line);
    while (this.#deletions.length > 0 && this.#deletions[0]!.at.reached + error < horizon) {
      const { volume } = this.#deletions.shift()!;
      if (!volume.hasHeirs && volumes.find(volume.name) !== volume) this.#facts.delete(volume);
    }
  }

  after<T>(ask: () => T): T {
    const { clock } = this.volumes;
    const { includesNow } = clock;
    clock.includesNow = true;
    try {
      return ask();
    } finally {
      clock.includesNow = includesNow;
    }
  }

  /** Sets the current line. */
  moveTo(line: Line): void {
    this.line = line;
    this.volumes.clock.now = line.at;
  }

  /** The volumes that a line concerns. */
  volumesOf({ event, volume }: Line): readonly Naming[] {
    return concernsAllVolumes(event) ? this.volumes.all() : [volume];
  }

  /** Applies a line to the parts that its kind changes. */
  apply(line: Line): void {
    const { event } = line;
    this.moveTo(line);
    const types = typesByKind.get(event.kind) ?? [];
    const volumes = this.volumesOf(line);
    for (const volume of volumes) {
      const facts = this.factsOf(volume);
      for (const { number, keyOf, isShared } of types) {
        const key = keyOf?.(event);
        if (keyOf && key === undefined || isShared && volume !== volumes[0]) continue;
        Facts.part(facts, number, key).apply(event, line);
      }
    }
  }

  /** Prunes from every part the data that only checks of lines up to `index` need. */
  prune(index: number): void {
    const all = this.volumes.all().flatMap((volume) => Facts.parts(this.factsOf(volume)));
    for (const part of new Set(all)) part.prune(index);
  }
}
