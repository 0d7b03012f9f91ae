/**
 * The building blocks of facts. A part accumulates the events of some kinds in tables, whose
 * answers are three-valued. A part queries another part by its class, so the imports in `facts/`
 * show which facts depend on which.
 *
 * @module
 */
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { sortedNames } from "./collections.ts";
import type { Naming } from "./naming.ts";
import type { Recording } from "./recording.ts";
import { type Clock, Timeline } from "./time.ts";
import { UNKNOWN_START } from "./tree.ts";
import { derive, type Known, Unknown } from "./truth.ts";
import type { Line, Volumes } from "./volumes.ts";

/** The context that a part can access, but an invariant cannot. */
export interface PartContext {
  readonly recording: Recording;
  readonly clock: Clock;
  readonly volumes: Volumes;
  /** The part's volume. A shared part must use the volume of each line instead. */
  readonly volume: Naming;
  /** All parts of the part's volume. */
  readonly parts: Parts;
  /** The segment or instance that the part is about, if its class has `keyOf`. */
  readonly key: string;
}

/** A class of parts. */
export interface PartType<P extends Part = Part> {
  new (context: PartContext): P;
  /** The index of the class in `PARTS`, which is faster to look up than the class or its name. */
  number: number;
  /** The kinds of events that change the part. */
  readonly kinds: readonly EventKind[];
  /** Whether an event of those kinds leaves the part as it is, so that it need not be applied. */
  ignores?(event: TraceEvent): boolean;
  /** Whether a line lets the part forget more, even if the line does not change the part. */
  forgetsAt?(line: Line): boolean;
  /** True if all volumes share one part. */
  readonly isShared?: true;
  /**
   * The key of the part that an event changes, for classes with a part for each segment or
   * instance.
   */
  keyOf?(event: TraceEvent): string | undefined;
}

/**
 * Data about the past that multiplies the states of a search, and that a correct model hardly ever
 * makes a check ask for. A search does without each until a check does.
 */
export type Detail =
  | "acks"
  | "builds"
  | "commit order"
  | "earlier pages"
  | "first stores"
  | "inherited GC points"
  | "late acks"
  | "receipts"
  | "segment crashes"
  | "times of losses";

/** Where parts come from. */
export interface PartSource {
  /** The line that is being checked. */
  readonly line: Line;
  /** The parts of a volume. */
  partsOf(volume: Naming): Parts;
  /** The part of a class that a volume has not used yet. */
  create(type: PartType, volume: Naming, key: string): Part;
  /** Creates a map that does not keep its keys alive, unless a search has to copy it. */
  weakMap<K extends object, V>(): WeakMap<K, V>;
  /** Whether parts may forget a detail. Never true of a trace. */
  forgets(detail: Detail): boolean;
  /** Returns only if a detail was kept. Otherwise the search starts again, and keeps it. */
  recall(detail: Detail): void;
  /** Evaluates a query with the current line already applied. */
  after<T>(ask: () => T): T;
}

/** The parts of one volume. Each part is created on first use. */
export class Parts {
  /** The parts that have a key, indexed by class number and then by key. */
  readonly #keyed: (Map<string, Part> | undefined)[];
  /** The other parts, indexed by class number. */
  readonly #single: (Part | undefined)[];

  constructor(readonly source: PartSource, readonly volume: Naming, classes: number) {
    this.#keyed = new Array(classes);
    this.#single = new Array(classes);
  }

  /** The part of a class. Give `key` if and only if the class has `keyOf`. */
  get<P extends Part>(type: PartType<P>, key?: string): P {
    return this.at(type.number, type, key) as P;
  }

  /** Like {@link get}, for callers that already have the number of the class. */
  at(number: number, type: PartType, key?: string): Part {
    const part = key === undefined ? this.#single[number] : this.#keyed[number]?.get(key);
    return part ?? this.#create(type, key);
  }

  #create(type: PartType, key?: string): Part {
    const part = this.source.create(type, this.volume, key ?? "");
    const { number } = type;
    if (key === undefined) this.#single[number] = part;
    else {
      this.#keyed[number] ??= new Map();
      this.#keyed[number].set(key, part);
    }
    return part;
  }

  /** Lets go of all parts. */
  clear(): void {
    this.#keyed.fill(undefined);
    this.#single.fill(undefined);
  }

  /** The parts that have been used. */
  all(): Part[] {
    const keyed = this.#keyed.flatMap((parts) => [...parts!.values()]);
    return [...keyed, ...this.#single.flat()] as Part[];
  }
}

/**
 * One group of facts. Its public methods answer as of the moment before the current line.
 *
 * A search copies parts by reflection, so they have no `#` members, and no functions in fields.
 */
export abstract class Part {
  /** See {@link PartType.number}. Set by `facts.ts`. */
  static number: number;

  constructor(protected readonly context: PartContext) {}

  /** Applies a line of one of the part's kinds. For the monitor, not for invariants. */
  abstract apply(event: TraceEvent, line: Line): void;

  /** Prunes the data that only checks of lines up to `index` need. Called by the monitor. */
  prune(_index: number): void {}

  /**
   * Forgets what no later line can ask in a trace with one clock. A search calls this between lines,
   * so that it need not tell apart states that differ only in such data. A part may also
   * drop a {@link Detail} that the search {@link forgets}, if it calls {@link recall} wherever the
   * detail could change an answer.
   */
  forget(): void {}

  /** See {@link PartSource.forgets}. */
  protected forgets(detail: Detail): boolean {
    return this.context.parts.source.forgets(detail);
  }

  /** See {@link PartSource.recall}. */
  protected recall(detail: Detail): void {
    this.context.parts.source.recall(detail);
  }

  /** Creates a map from objects that may be pruned. */
  protected weakMap<K extends object, V>(): WeakMap<K, V> {
    return this.context.parts.source.weakMap();
  }

  /** Another part of the same volume. */
  protected part<P extends Part>(type: PartType<P> & { keyOf?: undefined }): P;
  /** The part of the same volume that is about one segment or instance. */
  protected part<P extends Part>(type: PartType<P> & { keyOf: unknown }, key: string): P;
  protected part<P extends Part>(type: PartType<P>, key?: string): P {
    return this.context.parts.get(type, key);
  }

  /** The parts of another volume. */
  protected partsOf(volume: Naming): Parts {
    return this.context.parts.source.partsOf(volume);
  }

  /** The line that is being checked or applied. */
  protected get line(): Line {
    return this.context.parts.source.line;
  }

  /** Creates a value with a history of changes. */
  protected timeline<T>(initial: T): Timeline<T> {
    return new Timeline(this.context.clock, initial);
  }

  /**
   * Creates a table that only lines of these kinds change. `empty` is the value in a new volume.
   */
  protected table<T>(kinds: readonly EventKind[], empty: T): Table<T> {
    return new Table(this.context, kinds, empty);
  }

  /** Returns an `Unknown` if events of either kind may be unrecorded; otherwise `undefined`. */
  protected gap(kind: EventKind, other?: EventKind): Unknown<never> | undefined {
    const { recording } = this.context;
    return recording.gap(kind) ?? (other && recording.gap(other));
  }

  /** An `Unknown` if the state before the first line is not known; otherwise `undefined`. */
  protected get unknownStart(): Unknown<never> | undefined {
    return unknownStartOf(this.context);
  }
}

/** The segment that an event is about. Fault events name the segment in `node`. */
export function segmentOf(event: TraceEvent): string | undefined {
  return (event as { seg?: string }).seg ?? (event as { node?: string }).node;
}

function unknownStartOf({ volume, volumes }: PartContext): Unknown<never> | undefined {
  const hasNoLog = volume.highest === 0n && volume.name === "";
  return volume.start !== undefined || hasNoLog && volumes.hasKnownStart
    ? undefined
    : UNKNOWN_START;
}

const UNSET: unique symbol = Symbol("unset");

/** Values by name, each with its history. */
export class Table<T> {
  /** Created on first use, because most tables of most volumes stay empty. */
  private timelines: Map<string, Timeline<T | typeof UNSET>> | undefined;

  constructor(
    private readonly context: PartContext,
    private readonly kinds: readonly EventKind[],
    private readonly empty: T,
  ) {}

  /** Changes a value, as of the current line. */
  set(key: string, value: T): void {
    this.timelines ??= new Map();
    let timeline = this.timelines.get(key);
    if (timeline === undefined) {
      timeline = new Timeline<T | typeof UNSET>(this.context.clock, UNSET);
      this.timelines.set(key, timeline);
    }
    timeline.set(value);
  }

  /** The value of a key. Unknown if a change may be unrecorded, or may precede the trace. */
  get(key: string): Known<T> {
    const { recording } = this.context;
    for (const kind of this.kinds) if (!recording.isComplete(kind)) return recording.gap(kind)!;
    const orStart = (value: T | typeof UNSET) =>
      value === UNSET ? unknownStartOf(this.context) ?? this.empty : value;
    return derive(this.raw(key), orStart);
  }

  /** The last recorded value of a key, or `empty`, ignoring possible unrecorded changes. */
  recorded(key: string): Known<T> {
    const raw = this.raw(key);
    if (!(raw instanceof Unknown)) return raw === UNSET ? this.empty : raw;
    return derive(raw, (value) => value === UNSET ? this.empty : value);
  }

  private raw(key: string): Known<T | typeof UNSET> {
    const timeline = this.timelines?.get(key);
    return timeline === undefined ? UNSET : timeline.get();
  }

  /** The value in processing order, including the current line. Updates start from this value. */
  latest(key: string): T {
    const timeline = this.timelines?.get(key);
    const value = timeline === undefined ? UNSET : timeline.latest;
    return value === UNSET ? this.empty : value;
  }

  /** Has any processed line set this key? */
  has(key: string): boolean {
    return this.timelines?.has(key) ?? false;
  }

  /** The keys that any processed line has set, in order. */
  keys(): string[] {
    return sortedNames(this.timelines?.keys() ?? []);
  }

  /** Deletes the keys whose latest value passes a test, together with their history. */
  deleteWhere(isOld: (latest: T, key: string) => boolean): void {
    for (const key of this.timelines?.keys() ?? []) {
      if (isOld(this.latest(key), key)) this.timelines!.delete(key);
    }
    if (this.timelines?.size === 0) this.timelines = undefined;
  }
}
