/**
 * Turns a history into the processes of a script. The script makes one call at a time, and expects what
 * any correct store answers then, so it stays right where the history had calls that overlapped.
 *
 * @module
 */
import {
  FIRST_VOLUME,
  type HistoryEvent,
  isWrite,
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
  /** The written keys of each volume and mark. One whose creation has no known outcome is absent. */
  readonly #states = new Map([[FIRST_VOLUME, new Map<Scalar, Contents>()]]);
  readonly #doubtful = new Set<string>();
  /** The open connections of the present process, if one runs. */
  #connections: Set<string> | undefined;

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** Notes an event that is no part of the script, because the files of a crash state have its effect. */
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
    const { f, volume, value, connection = FIRST_CONNECTION } = event;
    if (f === "restart") return this.#open(FIRST_CONNECTION);
    if (volume === undefined) return this.#end(f === "shut-down");
    if (!this.#isUsable(event)) return;
    this.#open(connection);
    const place = { connection, volume };
    const lines = value === undefined
      ? await this.#calls.operation(place, event)
      : value.some(isWrite)
      ? await this.#calls.transaction(place, this.#onLists(event))
      : value.flatMap(([, key]) => this.#expectation(place, key));
    this.processes.at(-1)!.push(...lines);
    this.#apply(event);
  }

  #isUsable({ volume = FIRST_VOLUME, mark = "", as = "" }: HistoryEvent): boolean {
    return this.#states.has(volume) && !this.#doubtful.has(mark) && !this.#doubtful.has(as);
  }

  #open(connection: string): void {
    if (this.#connections === undefined) this.processes.push([]);
    this.#connections ??= new Set();
    if (this.#connections.has(connection)) return;
    this.#connections.add(connection);
    this.processes.at(-1)!.push(`const ${connection} = await store.open(dir, undefined, variant);`);
  }

  #end(isClean: boolean): void {
    for (const connection of isClean ? this.#connections ?? [] : []) {
      this.processes.at(-1)!.push(`await store.close(${connection});`);
    }
    this.#connections = undefined;
  }

  /** A key that nothing has written shows nothing. */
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
