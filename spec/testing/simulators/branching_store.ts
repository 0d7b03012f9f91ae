/**
 * Random histories of a store whose log branches: clones, restores, backtracks and recoveries,
 * between writes and reads. The oracle is a plain map of page values, copied at every write.
 *
 * @module
 */
import * as fc from "fast-check";
import { RandomChoices } from "./run.ts";

/** The state of a volume after one write. */
interface State {
  readonly lsn: number;
  readonly term: number;
  readonly parent?: State;
  /** The commit time of the write, which also numbers its transaction. */
  readonly time: number;
  readonly pages: ReadonlyMap<string, Version>;
}

interface Version {
  readonly lsn: number;
  readonly value: string;
}

const PAGES = ["x", "y", "z"];
const UNWRITTEN: Version = { lsn: 0, value: "" };
const EMPTY: State = { lsn: 0, term: 0, time: 0, pages: new Map() };

function versionIn(state: State, page: string): Version {
  return state.pages.get(page) ?? UNWRITTEN;
}

/** The states from `first` to `last`, inclusive; empty unless `last` descends from `first`. */
function path(first: State, last: State): State[] {
  const states = [last];
  while (states[0] !== first && states[0]!.parent) states.unshift(states[0]!.parent);
  return states[0] === first ? states : [];
}

class Volume {
  tip: State;
  /** The latest committed state, which a read on the writer must include. */
  committed: State;
  /** The states that were ever committed in this volume, which are the valid backtrack targets. */
  readonly history: Set<State>;
  /** The uncommitted states that a recovery may continue from. */
  undecided: State[] = [];
  /** The writes of the current writer whose commits are not acknowledged yet. */
  waiting: State[] = [];
  highestLsn: number;
  /** The state that the replica shows, and the earliest state that fits all its reads so far. */
  replica: { shows: State; atLeast: State };

  constructor(readonly name: string, readonly origin: State, public term: number) {
    this.tip = origin;
    this.committed = origin;
    this.history = new Set([origin]);
    this.highestLsn = origin.lsn;
    this.replica = { shows: origin, atLeast: EMPTY };
  }
}

/** A read, with falsified versions of its line that no correct store could have recorded. */
export interface Read {
  /** The index of the read in `lines`. */
  readonly index: number;
  readonly falsified: readonly string[];
}

/** How a store names its records and values. */
export interface Options {
  /** Does a new branch reuse LSNs, under a new term? */
  readonly hasTerms: boolean;
  /** Do different writes store equal values? */
  readonly repeatsValues: boolean;
}

/** A correct store. Each operation appends its lines to the trace. */
export class BranchingStore {
  readonly lines: string[];
  readonly reads: Read[] = [];
  readonly #options: Options;
  readonly #volumes: Volume[] = [];
  readonly #snapshots: { name: string; of: Volume; state: State }[] = [];
  /** Every version that was written, plus a corrupt version that was never written. */
  readonly #versions: Version[] = [UNWRITTEN, { lsn: 999, value: "corrupt" }];
  #counter = 0;

  constructor(options: Options) {
    this.#options = options;
    this.lines = [
      `trace version=2 clock=order${options.hasTerms ? " terms" : ""}`,
      "declares kinds=write,vdl,commit-acked,read,open,recovery,backtrack,clone,snapshot,restore," +
      "start,delete-volume",
      "initial lsn=0 volume=v0",
    ];
    this.#add(new Volume("v0", EMPTY, 1));
  }

  /** The trace, which fast-check prints for a counterexample. */
  toString(): string {
    return `\n${this.lines.join("\n")}\n`;
  }

  /** Applies an operation to a random volume. */
  apply(operation: Operation, random: RandomChoices): void {
    this[operation](random.pick(this.#volumes), random);
  }

  write(volume: Volume, random: RandomChoices): void {
    const { hasTerms, repeatsValues } = this.#options;
    const { tip: parent, term } = volume;
    const page = random.pick(PAGES);
    const time = this.#nextNumber();
    if (!hasTerms) volume.highestLsn++;
    const lsn = hasTerms ? parent.lsn + 1 : volume.highestLsn;
    const version = { lsn, value: `a${repeatsValues ? random.below(3) : time}` };
    volume.tip = { lsn, term, parent, time, pages: new Map(parent.pages).set(page, version) };
    volume.undecided.push(volume.tip);
    volume.waiting.push(volume.tip);
    this.#versions.push(version);
    const pterm = hasTerms && parent !== EMPTY && parent.term !== term
      ? ` pterm=${parent.term}`
      : "";
    const fields =
      `page=${page} txn=t${time} cpl commit time=${time}${pterm} value=${version.value}`;
    this.#record(volume, `write lsn=${lsn} pg=g prev=${parent.lsn} ${fields}`, volume.tip);
    if (random.chance(0.7)) this.#commit(volume);
  }

  /** A number that no time or name has used yet. */
  #nextNumber(): number {
    this.#counter++;
    return this.#counter;
  }

  #commit(volume: Volume): void {
    const { tip } = volume;
    this.#record(volume, `vdl lsn=${tip.lsn}`, tip);
    for (const state of volume.waiting.splice(0)) {
      this.#record(volume, `commit-acked txn=t${state.time} scn=${state.lsn}`, state);
    }
    for (const state of path(volume.committed, tip)) volume.history.add(state);
    volume.committed = tip;
    volume.undecided = [];
  }

  /**
   * Recovers a volume, keeping some uncommitted writes. With terms, writes that an earlier election
   * dropped may return.
   */
  recover(volume: Volume, random: RandomChoices): void {
    const from = random.pick([volume.committed, ...volume.undecided]);
    if (!this.#options.hasTerms) volume.undecided = path(volume.committed, from).slice(1);
    volume.tip = from;
    volume.waiting = [];
    volume.term++;
    this.#record(volume, "start op=recovery");
    this.#record(volume, `recovery vepoch=${volume.term} from=${from.lsn}`, from);
    this.#openWriter(volume);
  }

  /** Backtracks a volume to an earlier state, a later state, or an abandoned branch. */
  backtrack(volume: Volume, random: RandomChoices): void {
    const state = random.pick([...volume.history]);
    volume.tip = state;
    volume.committed = state;
    volume.undecided = [];
    volume.waiting = [];
    volume.replica = { shows: state, atLeast: EMPTY };
    if (this.#options.hasTerms) volume.term++;
    this.#record(volume, "start op=backtrack");
    this.#record(volume, `backtrack target=${state.lsn} actual=${state.lsn}`, state);
  }

  clone(source: Volume, random: RandomChoices): void {
    const name = `v${this.#nextNumber()}`;
    const state = this.#somePoint(source, random);
    this.lines.push(`clone of=${source.name} as=${name} at=${state.lsn}${this.#termOf(state)}`);
    this.#add(new Volume(name, state, source.term + random.below(2)));
  }

  snapshot(volume: Volume, random: RandomChoices): void {
    const name = `s${this.#nextNumber()}`;
    const state = this.#somePoint(volume, random);
    this.#snapshots.push({ name, of: volume, state });
    this.#record(volume, `snapshot name=${name} at=${state.lsn}`, state);
  }

  /** Restores a snapshot, whose volume may have been deleted, or restores `volume` to a time. */
  restore(volume: Volume, random: RandomChoices): void {
    const snapshot = random.chance(0.7) ? random.pick(this.#snapshots) : undefined;
    const { of, state } = snapshot ?? { of: volume, state: this.#somePoint(volume, random) };
    if (!snapshot && state === volume.origin) return;
    const name = `v${this.#nextNumber()}`;
    const fields = snapshot ? `snapshot=${snapshot.name}` : `time=${state.time}`;
    this.lines.push(
      `restore of=${of.name} as=${name} at=${state.lsn} ${fields}${this.#termOf(state)}`,
    );
    this.#add(new Volume(name, state, of.term + 1));
  }

  /** Deletes a snapshot or a volume, but never the only remaining volume. */
  delete(volume: Volume, random: RandomChoices): void {
    const [deleted] = this.#volumes.length > 1 && random.chance(0.7)
      ? this.#volumes.splice(this.#volumes.indexOf(volume), 1)
      : this.#snapshots.splice(random.below(this.#snapshots.length), 1);
    if (deleted) this.lines.push(`delete-volume name=${deleted.name}`);
  }

  readOnWriter(volume: Volume, random: RandomChoices): void {
    const { committed, tip, name } = volume;
    const instance = random.chance(0.5) ? ` instance=${name}-writer` : "";
    this.#read(volume, random, instance, committed, path(committed, tip));
  }

  readOnReplica(volume: Volume, random: RandomChoices): void {
    const { replica, committed, tip, name } = volume;
    replica.shows = random.pick(path(replica.shows, committed));
    const possible = path(replica.atLeast, tip);
    replica.atLeast = this.#read(
      volume,
      random,
      ` instance=${name}-replica`,
      replica.shows,
      possible,
    );
  }

  /**
   * Records a read of `state`. Without a read point, a checker only knows that the read saw one of
   * the `possible` states. Returns the earliest possible state that fits the recorded line.
   */
  #read(
    volume: Volume,
    random: RandomChoices,
    instance: string,
    state: State,
    possible: State[],
  ): State {
    const page = random.pick(PAGES);
    const hasPoint = random.chance(0.3);
    const form = random.pick<(keyof Version)[]>([["value"], ["value"], ["lsn"], ["lsn", "value"]]);
    const start = `read page=${page}${hasPoint ? ` at=${state.lsn}` : ""}${instance}`;
    const lineOf = (version: Version) => {
      const found = form.map((field) => `${field}=${JSON.stringify(version[field])}`).join(" ");
      return `${start} ${found}${this.#termOf(state)} volume=${volume.name}`;
    };
    const candidates = hasPoint ? [state] : possible;
    const allowed = candidates.map((candidate) => lineOf(versionIn(candidate, page)));
    const falsified = [...new Set(this.#versions.map(lineOf)).difference(new Set(allowed))];
    const line = lineOf(versionIn(state, page));
    this.reads.push({ index: this.lines.length, falsified });
    this.lines.push(line);
    // A read point may lie anywhere, so it says nothing about the latest state of its reader.
    return possible[allowed.indexOf(line)]!;
  }

  /** The committed state of a volume, or an earlier one on its current branch. */
  #somePoint({ origin, committed }: Volume, random: RandomChoices): State {
    return random.chance(0.5) ? committed : random.pick(path(origin, committed));
  }

  #add(volume: Volume): void {
    this.#volumes.push(volume);
    this.#openWriter(volume);
    this.#record(volume, `open instance=${volume.name}-replica role=replica`);
  }

  #openWriter(volume: Volume): void {
    this.#record(volume, `open instance=${volume.name}-writer role=writer vepoch=${volume.term}`);
  }

  /** Appends a line about `volume`, whose LSNs lie on the branch that ends at `state`. */
  #record(volume: Volume, line: string, state = EMPTY): void {
    this.lines.push(`${line}${this.#termOf(state)} volume=${volume.name}`);
  }

  #termOf(state: State): string {
    return this.#options.hasTerms && state !== EMPTY ? ` term=${state.term}` : "";
  }
}

const WEIGHTS = {
  write: 10,
  readOnWriter: 5,
  readOnReplica: 5,
  backtrack: 3,
  recover: 2,
  clone: 1,
  snapshot: 1,
  restore: 1,
  delete: 1,
};

type Operation = keyof typeof WEIGHTS;

const operations = fc.oneof(
  ...Object.entries(WEIGHTS).map(([name, weight]) => ({
    arbitrary: fc.constant(name as Operation),
    weight,
  })),
);

/** Correct histories. A counterexample shrinks by dropping operations. */
export const histories: fc.Arbitrary<BranchingStore> = fc.tuple(
  fc.record({ hasTerms: fc.boolean(), repeatsValues: fc.boolean() }),
  fc.array(fc.tuple(operations, fc.noShrink(fc.noBias(fc.nat()))), { maxLength: 80, size: "max" }),
).map(([options, steps]) => {
  const store = new BranchingStore(options);
  for (const [operation, seed] of steps) store.apply(operation, new RandomChoices(seed));
  return store;
});
