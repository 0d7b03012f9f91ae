/**
 * The acknowledged appends that a volume must have, by the history of a run.
 *
 * @module
 */
import { FIRST_VOLUME, type Scalar } from "../../../spec/history/mod.ts";
import type { Journal } from "./journal.ts";

/** An acknowledged append, with the line of its acknowledgement. */
export interface Acknowledged {
  readonly key: Scalar;
  readonly value: Scalar;
  readonly line: number;
}

/** The appends of a volume by key, inherited ones included. */
export function acknowledgedOn(wanted: string, journal: Journal): Map<Scalar, Acknowledged[]> {
  const ofVolume = new Map<string, Acknowledged[]>([[FIRST_VOLUME, []]]);
  const ofMark = new Map<string, readonly Acknowledged[]>();
  for (const [line, { type, f, volume = "", mark, as, value }] of journal.entries()) {
    const state = () => [...mark && f !== "mark" ? ofMark.get(mark)! : ofVolume.get(volume)!];
    // A mark or a clone must have what was acknowledged before it was requested.
    if (type === "invoke" && f === "mark") ofMark.set(mark!, state());
    if (type === "invoke" && f === "clone") ofVolume.set(as!, state());
    if (type === "ok" && f === "backtrack") ofVolume.set(volume, state());
    if (type !== "ok" || f !== "txn") continue;
    for (const step of value!) {
      if (step[0] === "append") ofVolume.get(volume)!.push({ key: step[1], value: step[2], line });
    }
  }
  return Map.groupBy(ofVolume.get(wanted)!, ({ key }) => key);
}
