/**
 * The times that an operator writes. `Date.parse` would guess where a time does not
 * exist or is ambiguous.
 *
 * @module
 */
import type { Time } from "../../model/protocol/mod.ts";
import { secondsIn, UsageError } from "../cli/command.ts";

const MINUTE = 60_000;
const DAY = 86_400_000;

/** A time of day, with an optional date before it and an optional zone after it. */
const WRITTEN_TIME =
  /^(?:(\d{4}-\d\d-\d\d)[T ])?(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? ?(Z|UTC|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?$/;

/**
 * Reads an age or a time. A time without a date is today's, and a time without a zone is local.
 *
 * @throws {UsageError} If a time does not exist, is ambiguous, or is in the future.
 */
export function timeIn(text: string, now: Date): Time {
  const age = secondsIn(text);
  if (age !== undefined) return Math.max(0, Math.floor(now.getTime() - 1000 * age));
  const times = candidatesOf(text, now);
  if (times.length === 0) throw new UsageError(`${text} does not exist in the local time zone`);
  if (times.length > 1) {
    const both = times.map((time) => new Date(time).toISOString()).join(" or ");
    throw new UsageError(`${text} occurs twice in the local time zone: write ${both}`);
  }
  if (times[0]! > now.getTime()) throw new UsageError(`${text} is in the future`);
  return times[0]!;
}

/** The times that a text names. Around a change of daylight saving time, there are none or two. */
function candidatesOf(text: string, now: Date): Time[] {
  const [, date, hour = "", minute, second = "00", fraction = "", zone] = WRITTEN_TIME.exec(text) ??
    [];
  const offsetAt = (time: Time) =>
    zone === undefined ? -MINUTE * new Date(time).getTimezoneOffset() : offsetOfZone(zone);
  const today = new Date(now.getTime() + offsetAt(now.getTime())).toISOString().slice(0, 10);
  const milliseconds = fraction.padEnd(3, "0").slice(0, 3);
  const inUtc = `${date ?? today}T${hour.padStart(2, "0")}:${minute}:${second}.${milliseconds}Z`;
  // `toJSON` gives null for an invalid date, and another text for a day that the month lacks.
  if (new Date(inUtc).toJSON() !== inUtc) {
    throw new UsageError(`${text} is no time: write 90s, 5m, 14:30:05 or ${now.toISOString()}`);
  }
  const written = Date.parse(inUtc);
  return [...new Set([written - DAY, written + DAY].map(offsetAt))]
    .filter((offset) => offsetAt(written - offset) === offset).map((offset) => written - offset);
}

/** How far a zone such as `Z` or `+05:30` is ahead of UTC. Unit: milliseconds. */
function offsetOfZone(zone: string): number {
  const [, sign, hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  return (sign === "-" ? -MINUTE : MINUTE) * (60 * Number(hours) + Number(minutes));
}
