/**
 * A random run of a simulated store: its events, the invariants that it really violated, and the
 * subset of its events that a recorder writes.
 *
 * @module
 */
import { Random } from "../../../model/checker/search/random.ts";

/** A seeded source of random choices. */
export class RandomChoices extends Random {
  below(limit: number): number {
    return Math.floor(this.fraction() * limit);
  }

  chance(probability: number): boolean {
    return this.fraction() < probability;
  }

  pick<T>(things: readonly T[]): T {
    return things[this.below(things.length)]!;
  }

  shuffled<T>(things: readonly T[]): T[] {
    const left = [...things];
    return things.map(() => left.splice(this.below(left.length), 1)[0]!);
  }

  /** Runs one of the steps, chosen with the given probabilities in percent. */
  takeOne(...steps: readonly (readonly [percent: number, step: () => void])[]): void {
    let left = this.below(100);
    for (const [percent, step] of steps) {
      if (left < percent) return step();
      left -= percent;
    }
    throw new RangeError("the probabilities add up to less than 100");
  }
}

/** An optional behaviour that some correct runs have. */
export type Trait =
  | "zombies" // A replaced writer keeps running until it learns of its successor.
  | "lost-disks"
  | "changes" // The members change.
  | "snapshots"
  | "async-commits";

/** The base class of the simulators, which collects their events and the ground truth. */
export class Run {
  /** Does a new leader reuse LSNs, and does the trace say so? */
  hasTerms = false;
  /** Whether the run is quiescent, so that the trace may close with `end`. */
  hasEnded = false;
  readonly header: string[] = [];
  events: { readonly by: string; readonly line: string }[] = [];
  readonly traits = new Set<Trait>();
  /** The kinds of events that every recorder sees. */
  readonly needed = new Set(["commit-acked"]);
  /** The kinds that a recorder may miss; `crash,restart` are seen together or not at all. */
  readonly optional = new Set([
    ...["store", "scl", "ack", "vdl", "open", "volume-epoch", "membership-epoch", "truncate"],
    ...["crash,restart", "commit-requested,commit-unknown"],
  ]);
  /** The ground truth: the code of each invariant that the run violated, with the reason. */
  readonly broken = new Map<string, string>();

  constructor(readonly random: RandomChoices) {}

  has(trait: Trait): boolean {
    return this.traits.has(trait);
  }

  protected maySee(...kinds: readonly string[]): void {
    for (const kind of kinds) this.optional.add(kind);
  }

  /** Gives the run a trait with some probability. Every recorder of such a run records `kind`. */
  protected mayHave(trait: Trait, probability: number, kind?: string): void {
    if (!this.random.chance(probability)) return;
    this.traits.add(trait);
    if (kind !== undefined) this.needed.add(kind);
  }
}

/** A server, an instance or a client. */
export class Process {
  isUp = true;

  constructor(readonly run: Run, readonly name: string) {}

  say(line: string): void {
    this.run.events.push({ by: this.name, line });
  }

  crash(): void {
    if (this.isUp) this.say(`crash node=${this.name}`);
    this.isUp = false;
  }

  restart(): void {
    if (!this.isUp) this.say(`restart node=${this.name}`);
    this.isUp = true;
  }

  toString(): string {
    return this.name;
  }
}

/** `order` if one recorder sees all events in order; `wall` if each process has its own clock. */
export type Clock = "order" | "wall";

/** The options that determine which events of a run are recorded, and how. */
export interface Recorder {
  readonly kinds: readonly string[];
  /** Whether each line names its process in a `by` field. */
  readonly names: boolean;
  /** Does a line name its term even where the monitor can derive it? */
  readonly repeatsTerms: boolean;
  readonly clock: Clock;
  /** The seed for the offset of each wall clock. */
  readonly seed: number;
}

/** Whether these kinds show which nodes hold a record. Every recorder must record that. */
export function showsHolders(kinds: readonly string[]): boolean {
  return ["store", "scl", "ack"].some((kind) => kinds.includes(kind));
}

/** A recorder that records a random subset of the event kinds. */
export function randomRecorder(run: Run, random: RandomChoices, clock: Clock): Recorder {
  const share = random.pick([0.3, 0.6, 0.9]);
  const kinds = new Set([...run.needed, ...[...run.optional].filter(() => random.chance(share))]);
  if (random.chance(0.85)) kinds.add("write");
  if (!showsHolders([...kinds])) kinds.add(random.pick(["scl", "ack"]));
  // Names are required to distinguish two clocks, or two concurrent writers.
  const names = random.chance(0.8) || clock === "wall" || run.has("zombies");
  const seed = random.next();
  const repeatsTerms = random.chance(0.3);
  if (random.chance(0.5)) kinds.add("start");
  return { kinds: [...kinds], names, clock, seed, repeatsTerms };
}

/** Drops the fields that name a term where the trace format does not require them. */
function withoutRedundantTerms(line: string, run: Run, kinds: ReadonlySet<string>): string {
  if (!run.hasTerms) return line.replace(/^(write .*) vepoch=\d+/, "$1");
  // A request's `vepoch` names its leader's log, provided that the elections are recorded.
  if (!kinds.has("recovery")) return line;
  return line.replace(/^((?:store|ack|baseline) .*) term=\d+/, "$1");
}

/** The time between two events, in microseconds. */
const TICK = 100;
/** The bound on clock offsets, in microseconds. */
const CLOCK_ERROR = 300;

/** The trace that a recorder writes of a run. */
export function traceOf(run: Run, { kinds, names, repeatsTerms, clock, seed }: Recorder): string {
  const random = new RandomChoices(seed);
  const skews = new Map<string, number>();
  const seen = new Set(["group", ...kinds.join().split(",")]);
  const isWall = clock === "wall";
  const lines = run.events.flatMap(({ by, line }, i) => {
    if (!skews.has(by)) skews.set(by, isWall ? random.below(CLOCK_ERROR) : 0);
    const time = (i + 1) * TICK + skews.get(by)!;
    const fields = repeatsTerms ? line : withoutRedundantTerms(line, run, seen);
    const text = `${fields}${names ? ` by=${by}` : ""}${isWall ? ` t=${time}` : ""}`;
    return seen.has(line.split(" ", 1)[0]!) ? [{ time, text }] : [];
  });
  const error = isWall ? ` error=${CLOCK_ERROR}` : "";
  return [
    `trace version=2 clock=${clock}${error}${run.hasTerms ? " terms" : ""}`,
    `declares kinds=${kinds}`,
    ...run.header,
    ...lines.sort((one, other) => one.time - other.time).map(({ text }) => text),
    run.hasEnded ? "end\n" : "",
  ].join("\n");
}
