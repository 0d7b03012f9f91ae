/**
 * What a volume must contain, according to the acknowledged writes in the history of a run.
 *
 * @module
 */
import {
  type HistoryEvent,
  INITIAL_VOLUMES,
  listOf,
  type Scalar,
  valueOf,
} from "../../../spec/history/mod.ts";
import type { Journal } from "./journal.ts";

/** A value that was written or deleted, with the line of the acknowledgement. */
export interface Acknowledged {
  readonly key: Scalar;
  readonly value: Scalar;
  readonly isDeleted: boolean;
  readonly line: number;
}

/** A delete that has been sent. Unless it fails, the earlier values of its key may be gone. */
interface SentDelete {
  readonly key: Scalar;
  hasFailed: boolean;
}

/** The writes that a volume or a mark has had, in order. */
type Writes = (Acknowledged | SentDelete)[];

/** Follows the writes of a history through its marks, backtracks and clones. */
class Ledger {
  readonly volumes = new Map<string, Writes>(INITIAL_VOLUMES.map((volume) => [volume, []]));
  readonly #marks = new Map<string, Writes>();
  /** The marks and clones that have not succeeded yet. They may get the deletes of their source. */
  readonly #unfinished = new Map<string, { readonly source: string; readonly writes: Writes }>();
  /** The deletes of the last transaction of each process. */
  readonly #deletes = new Map<unknown, SentDelete[]>();

  addAction({ type, f, volume = "", mark, as }: HistoryEvent): void {
    const isRestore = mark !== undefined && f !== "mark";
    const copy = () => [...isRestore ? this.#marks.get(mark)! : this.volumes.get(volume)!];
    if (type === "ok" && f === "backtrack") this.volumes.set(volume, copy());
    if (f !== "mark" && f !== "clone") return;
    const name = as ?? mark!;
    if (type === "ok") this.#unfinished.delete(name);
    if (type !== "invoke") return;
    // A mark or a clone must have what was acknowledged before it was requested.
    const writes = copy();
    (f === "mark" ? this.#marks : this.volumes).set(name, writes);
    if (!isRestore) this.#unfinished.set(name, { source: volume, writes });
  }

  addTransaction({ type, process, volume = "", value = [] }: HistoryEvent, line: number): void {
    const own = this.volumes.get(volume)!;
    if (type === "invoke") {
      const deletes = value.filter(([kind]) => kind === "delete")
        .map(([, key]) => ({ key, hasFailed: false }));
      this.#deletes.set(process, deletes);
      own.push(...deletes);
      for (const { source, writes } of this.#unfinished.values()) {
        if (source === volume) writes.push(...deletes);
      }
    }
    for (const sent of this.#deletes.get(process) ?? []) sent.hasFailed = type === "failed";
    for (const step of type === "ok" ? value : []) {
      const isDeleted = step[0] === "delete";
      const written = isDeleted ? listOf(step)?.[0] : valueOf(step);
      if (written !== undefined) own.push({ key: step[1], value: written, isDeleted, line });
    }
  }
}

/** The acknowledged writes to one key, including inherited writes. */
export interface KeyWrites {
  /** The writes that no later delete can have removed. */
  readonly certain: Acknowledged[];
  /** For each delete that may have taken effect, the values before it. They are kept or removed together. */
  readonly deletable: Scalar[][];
}

/** The writes to a volume by key. */
export function acknowledgedOn(volume: string, journal: Journal): Map<Scalar, KeyWrites> {
  const ledger = new Ledger();
  for (const [line, event] of journal.entries()) {
    if (event.value === undefined) ledger.addAction(event);
    else ledger.addTransaction(event, line);
  }
  const keys = new Map<Scalar, KeyWrites>();
  for (const write of ledger.volumes.get(volume)!) {
    const { certain, deletable } = keys.get(write.key) ?? { certain: [], deletable: [] };
    if ("value" in write) keys.set(write.key, { certain: [...certain, write], deletable });
    else if (!write.hasFailed) {
      const values = certain.filter(({ isDeleted }) => !isDeleted).map(({ value }) => value);
      const deletes = certain.filter(({ isDeleted }) => isDeleted);
      keys.set(write.key, { certain: deletes, deletable: [...deletable, values] });
    }
  }
  return keys;
}

/** Is a list that was read behind the acknowledged writes to its key, whatever became of its deletes? */
export function isBehind(list: readonly Scalar[], { certain, deletable }: KeyWrites): boolean {
  const has = (value: Scalar) => list.includes(value);
  return certain.some(({ value, isDeleted }) => has(value) === isDeleted) ||
    deletable.some((values) => values.some(has) && !values.every(has));
}
