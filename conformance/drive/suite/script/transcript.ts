/**
 * Turns a history into the processes of a script. The script makes one call at a time, and expects
 * what any correct store answers then, so it is valid even if calls of the history overlapped.
 *
 * @module
 */
import {
  FIRST_VOLUME,
  type HistoryEvent,
  isWrite,
  REMEDIES,
  type Scalar,
  valueOf,
} from "../../../../spec/history/mod.ts";
import { FIRST_CONNECTION } from "../../embedded/calls.ts";
import type { Calls, Place, StepOnList } from "./calls.ts";

/** What a key must have, and what it may have after writes of unknown outcome. */
interface Contents {
  readonly acknowledged: readonly Scalar[];
  readonly optional: readonly Scalar[];
}

const EMPTY: Contents = { acknowledged: [], optional: [] };

/** The lines of a script, for a history that is added event by event. */
export class Transcript {
  /** The lines of each process. */
  readonly processes: string[][] = [];
  readonly #calls: Calls;
  /** The written keys of each volume and mark. A volume or mark that may not exist has no entry. */
  readonly #states = new Map([[FIRST_VOLUME, new Map<Scalar, Contents>()]]);
  readonly #doubtful = new Set<string>();
  /** The connections that the present process has named, if one runs. */
  #connections: Set<string> | undefined;
  /** The connections that are certainly open, because a call that must succeed has opened them. */
  readonly #opened = new Set<string>();

  /** @param opensLate True if each call tries to open its connection, until the open has succeeded. */
  constructor(calls: Calls, readonly opensLate = false) {
    this.#calls = calls;
  }

  /** Returns the index of the present process, and begins one if none runs. */
  presentProcess(): number {
    if (this.#connections === undefined) this.processes.push([]);
    this.#connections ??= new Set();
    return this.processes.length - 1;
  }

  /** Adds a call that failed in the history, and may fail in the script. Needs `opensLate`. */
  async attempt(event: HistoryEvent): Promise<void> {
    const { volume, connection = FIRST_CONNECTION } = event;
    if (!this.#isUsable(event)) return;
    const lines = [...this.#open(connection), ...volume ? await this.#linesOf(event) : []];
    this.#write(["await mayFail(async () => {", ...lines.map((line) => `  ${line}`), "});"]);
    this.assume(event);
  }

  /** Notes an event that the script omits, because the files of a crash state already have its effect. */
  assume(event: HistoryEvent): void {
    const { type, f, value, mark, as } = event;
    if (type === "ok" && this.#isUsable(event)) this.#apply(event);
    if (type !== "unknown") return;
    if (f === "mark" || f === "clone") this.#doubtful.add(as ?? mark!);
    const lists = this.#states.get(event.volume!);
    for (const step of value?.filter(isWrite) ?? []) {
      const { acknowledged, optional } = lists?.get(step[1]) ?? EMPTY;
      const added = valueOf(step);
      lists?.set(
        step[1],
        added === undefined
          ? { acknowledged: [], optional: [...acknowledged, ...optional] }
          : { acknowledged, optional: [...optional, added] },
      );
    }
  }

  /** Adds the call that an event has ended, as if it had succeeded. */
  async add(event: HistoryEvent): Promise<void> {
    const { f, volume, connection = FIRST_CONNECTION } = event;
    if (REMEDIES.includes(f!)) return this.#write(this.opensLate ? [] : this.#open(connection));
    if (volume === undefined) return this.#end(f === "shut-down");
    if (!this.#isUsable(event)) return;
    this.#write([...this.#open(connection), ...await this.#linesOf(event)]);
    this.#opened.add(connection);
    this.#apply(event);
  }

  async #linesOf(event: HistoryEvent): Promise<string[]> {
    const { volume, value, connection = FIRST_CONNECTION } = event;
    const place = { connection, volume: volume! };
    if (value === undefined) return await this.#calls.operation(place, event);
    if (value.some(isWrite)) return await this.#calls.transaction(place, this.#onLists(event));
    return value.flatMap(([, key]) => this.#expectation(place, key));
  }

  #write(lines: readonly string[]): void {
    this.processes[this.presentProcess()]!.push(...lines);
  }

  #isUsable({ volume = FIRST_VOLUME, mark = "", as = "" }: HistoryEvent): boolean {
    return this.#states.has(volume) && !this.#doubtful.has(mark) && !this.#doubtful.has(as);
  }

  /** The lines that open a connection, unless it is certainly open. */
  #open(connection: string): string[] {
    this.presentProcess();
    const isNew = !this.#connections!.has(connection);
    this.#connections!.add(connection);
    const opening = "await store.open(dir, undefined, variant);";
    if (!this.opensLate) return isNew ? [`const ${connection} = ${opening}`] : [];
    if (isNew) this.#write([`let ${connection};`]);
    return this.#opened.has(connection) ? [] : [`${connection} ??= ${opening}`];
  }

  #end(isClean: boolean): void {
    for (const connection of isClean ? this.#connections ?? [] : []) {
      this.processes.at(-1)!.push(`await store.close(${connection});`);
    }
    this.#connections = undefined;
    this.#opened.clear();
  }

  /** A key that was never written is not worth reading. */
  #expectation(place: Place, key: Scalar): string[] {
    if (!this.#states.values().some((lists) => lists.has(key))) return [];
    const { acknowledged, optional } = this.#states.get(place.volume)!.get(key) ?? EMPTY;
    const lists = [acknowledged, ...optional.length > 0 ? [optional] : []]
      .map((list) => `[${list.join(", ")}]`);
    const read = this.#calls.read(place, key);
    return [`expect("key ${key} of ${place.volume}", ${read}, ${lists.join(", ")});`];
  }

  #onLists({ volume, value }: HistoryEvent): StepOnList[] {
    const lists = new Map(this.#states.get(volume!));
    return value!.map((step) => {
      const { acknowledged, optional } = lists.get(step[1]) ?? EMPTY;
      write(lists, step);
      return [step, [...acknowledged, ...optional]];
    });
  }

  #apply({ f, volume = FIRST_VOLUME, mark, as, value = [] }: HistoryEvent): void {
    const copyOf = (name: string) => new Map(this.#states.get(name));
    if (f === "mark") this.#states.set(mark!, copyOf(volume));
    if (f === "backtrack") this.#states.set(volume, copyOf(mark!));
    if (f === "clone") this.#states.set(as!, copyOf(mark ?? volume));
    for (const step of value) write(this.#states.get(volume)!, step);
  }
}

function write(lists: Map<Scalar, Contents>, step: StepOnList[0]): void {
  if (!isWrite(step)) return;
  const { acknowledged, optional } = lists.get(step[1]) ?? EMPTY;
  const added = valueOf(step);
  lists.set(
    step[1],
    added === undefined ? EMPTY : { acknowledged: [...acknowledged, added], optional },
  );
}
