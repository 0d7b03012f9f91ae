/**
 * What can be restored, and why a restore is refused, in words.
 *
 * @module
 */
import type {
  MessageOf,
  Period,
  Restorable,
  RestoreOrder,
  Time,
} from "../../../model/protocol/mod.ts";
import type { BackupPlace } from "../directory.ts";
import { nameOfObject } from "./bucket.ts";

/** A time in ISO 8601. */
export const timeText = (time: Time): string => new Date(time).toISOString();

/** The restorable times. */
export function periodsText(periods: readonly Period[]): string {
  return periods.map(({ from, to }) => `from ${timeText(from)} to ${timeText(to)}`).join(", and ");
}

/** The backups of one volume. They offer nothing if their last manifest is absent or damaged. */
export interface BackupOffer {
  readonly name: string;
  readonly restorable: Restorable | undefined;
}

/** The restorable times and the snapshots of some volumes. */
export function offerLines(offers: readonly BackupOffer[]): string[] {
  return offers.flatMap(({ name, restorable }) => [
    `${name}  ${restorable ? periodsText(restorable.periods) : "has no readable backup"}`,
    ...Object.entries(restorable?.snapshots ?? {})
      .map(([snapshot, { time }]) => `  snapshot ${snapshot} at ${timeText(time)}`),
  ]);
}

/** The request that was refused. `error` says why the bucket has failed last. */
interface Asked {
  readonly from: BackupPlace;
  readonly to: RestoreOrder["to"];
  readonly error?: string | undefined;
}

/** The reason for a refusal, in one sentence. */
export function refusalText(refusal: MessageOf<"refused">, { from, to, error }: Asked): string {
  const { reason, restorable, object } = refusal;
  if (reason === "name") return "there is already a volume of that name";
  if (reason === "silence") return error ?? "no write quorum of the new storage nodes answers";
  if (object !== undefined) {
    return `${from.bucket}/${nameOfObject(from.name, object.key)} is ${object.flaw}`;
  }
  if (reason === "gap") return `${from.bucket}/${from.name} lacks the manifest of that time`;
  if (restorable === undefined) return `${from.name} has no whole backup yet`;
  if (to.snapshot !== undefined) {
    const names = Object.keys(restorable.snapshots);
    const others = names.length > 0 ? `; its snapshots are ${names.join(", ")}` : "";
    return `${from.name} has no snapshot ${to.snapshot}${others}`;
  }
  const isLate = to.time! > restorable.periods.at(-1)!.to;
  return `${timeText(to.time!)} is not restorable: ${from.name} is backed up ${
    periodsText(restorable.periods)
  }${isLate ? "; --to latest goes to the end of that" : ""}`;
}
