/**
 * Holds the parts of all volumes, and applies lines to them.
 *
 * @module
 */
import type { TraceEvent } from "../../traces/mod.ts";
import { Facts, type FactSource, PART_NAMES, type PartName, PARTS } from "./facts.ts";
import type { Naming } from "./naming.ts";
import type { Part } from "./part.ts";
import type { Line, Volumes } from "./volumes.ts";

const typesByKind = Map.groupBy(
  PART_NAMES.map((name) => PARTS[name]).flatMap(({ kinds, keyOf, isShared }, number) =>
    kinds.map((kind) => ({ kind: kind as string, number, keyOf, isShared }))
  ),
  ({ kind }) => kind,
);

/** Without `volume`, these kinds concern every volume: a node may serve several. */
const KINDS_OF_ALL_VOLUMES: ReadonlySet<string> = new Set(["crash", "restart", "disk-loss", "end"]);

/** Does an event concern every volume? */
export function concernsAllVolumes({ kind, volume }: TraceEvent): boolean {
  return volume === undefined && KINDS_OF_ALL_VOLUMES.has(kind);
}

/** The facts of a trace: each part is the fold of the lines of its kinds. */
export class FactStore implements FactSource {
  line!: Line;
  readonly #facts = new WeakMap<Naming, Facts>();
  readonly #shared = new Map<PartName, Map<string, Part>>();

  constructor(readonly volumes: Volumes) {}

  /** The facts about a volume. */
  factsOf(volume: Naming): Facts {
    return this.#facts.get(volume) ?? this.#facts.set(volume, new Facts(this, volume)).get(volume)!;
  }

  partsOf(name: PartName): Map<string, Part> {
    if (!PARTS[name].isShared) return new Map();
    return this.#shared.get(name) ?? this.#shared.set(name, new Map()).get(name)!;
  }

  create(name: PartName, volume: Naming, key: string, parts: Map<string, Part>): Part {
    const type = PARTS[name];
    const { volumes, volumes: { recording, clock } } = this;
    const owner = type.isShared ? volumes.named("") : volume;
    const factsOf = (other: Naming) => this.factsOf(other);
    const facts = factsOf(owner);
    const part = new type({ recording, clock, volumes, volume: owner, facts, key, factsOf });
    parts.set(key, part);
    this.initialise(part, name, volume, key);
    return part;
  }

  /** Called once for each new part. */
  protected initialise(_part: Part, _name: PartName, _volume: Naming, _key: string): void {}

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

  /** Makes a line the current one. */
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

  /** Lets every part drop what only the lines up to `index` could be asked about. */
  prune(index: number): void {
    const all = this.volumes.all().flatMap((volume) => Facts.parts(this.factsOf(volume)));
    for (const part of new Set(all)) part.prune(index);
  }
}
