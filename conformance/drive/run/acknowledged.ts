/**
 * What the acknowledged writes to a volume must have left, by the history of a run.
 *
 * @module
 */
import { FIRST_VOLUME, listOf, type Scalar, valueOf } from "../../../spec/history/mod.ts";
import type { Journal } from "./journal.ts";

/** A value that was written or deleted, with the line of the acknowledgement. */
export interface Acknowledged {
  readonly key: Scalar;
  readonly value: Scalar;
  readonly isDeleted: boolean;
  readonly line: number;
}

/** The writes to a volume by key, inherited ones included, but not those that a delete may have followed. */
export function acknowledgedOn(wanted: string, journal: Journal): Map<Scalar, Acknowledged[]> {
  const ofVolume = new Map<string, Acknowledged[]>([[FIRST_VOLUME, []]]);
  const ofMark = new Map<string, readonly Acknowledged[]>();
  const lastDeletes = new Map<Scalar, number>();
  for (const [line, { type, f, volume = "", mark, as, value }] of journal.entries()) {
    const state = () => [...mark && f !== "mark" ? ofMark.get(mark)! : ofVolume.get(volume)!];
    // A mark or a clone must have what was acknowledged before it was requested.
    if (type === "invoke" && f === "mark") ofMark.set(mark!, state());
    if (type === "invoke" && f === "clone") ofVolume.set(as!, state());
    if (type === "ok" && f === "backtrack") ofVolume.set(volume, state());
    for (const step of value ?? []) {
      const [kind, key] = step;
      const isDeleted = kind === "delete";
      if (type === "invoke" && isDeleted) lastDeletes.set(key, line);
      const written = isDeleted ? listOf(step)?.[0] : valueOf(step);
      if (type !== "ok" || written === undefined) continue;
      ofVolume.get(volume)!.push({ key, value: written, isDeleted, line });
    }
  }
  const certain = ofVolume.get(wanted)!.filter(({ key, line }) =>
    line > (lastDeletes.get(key) ?? 0)
  );
  return Map.groupBy(certain, ({ key }) => key);
}
