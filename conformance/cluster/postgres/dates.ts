/**
 * Dates and times as text. SQLite stores them as its own functions write them, `2030-01-31` and
 * `2030-01-31 14:30:05.25`, so that the order of the texts is the order in time.
 *
 * @module
 */

/** A day. Unit: microseconds. */
export const DAY = 86_400_000_000n;

/** The moment from which PostgreSQL's binary format counts. Unit: milliseconds since 1970. */
const ORIGIN = Date.UTC(2000, 0);

const DATE = /(?<date>(?!0000)\d{4}-\d\d-\d\d)/;
const TIME = /[T ](?<time>\d\d:\d\d)(?:(?<seconds>:\d\d)(?<fraction>\.\d+)?)?/;
const ZONE = /Z|(?<sign>[+-])(?<offset>(?:0\d|1[0-5])(?:[0-5]\d|(?::[0-5]\d){0,2}))/;
const MOMENT = new RegExp(`^${DATE.source}(?!-)(?:${TIME.source})? ?(?:${ZONE.source})?$`);

/** A moment as a clock has shown it. Unit: microseconds. */
interface WrittenMoment {
  /** The time on that clock in whole seconds, since 2000. */
  readonly local: bigint;
  /** The fraction of the second, which may be rounded up to a whole second. */
  readonly fraction: bigint;
  /** How far that clock is ahead of UTC. */
  readonly offset: bigint;
}

/** Reads a date, with or without a time and a zone, as in ISO 8601. Absent if the text is none. */
export function parseMoment(text: string): WrittenMoment | undefined {
  const parts = MOMENT.exec(text)?.groups;
  if (parts === undefined) return undefined;
  const { date, time = "00:00", seconds = ":00", fraction = "", sign, offset = "" } = parts;
  const milliseconds = Date.parse(`${date}T${time}${seconds}Z`);
  // JavaScript takes the 31st of a shorter month for a day of the next.
  if (!new Date(milliseconds).toJSON()?.startsWith(date!)) return undefined;
  const [hours = 0, minutes = 0, rest = 0] = offset.match(/\d\d/g)?.map(Number) ?? [];
  const ahead = BigInt(3600 * hours + 60 * minutes + rest) * 1_000_000n;
  return {
    local: BigInt(milliseconds - ORIGIN) * 1000n,
    fraction: BigInt(roundedToEven(Number(fraction) * 1e6)),
    offset: sign === "-" ? -ahead : ahead,
  };
}

/** Rounds as PostgreSQL rounds a float: a half goes to the even integer. */
export function roundedToEven(value: number): number {
  return Math.abs(value % 1) === 0.5 ? 2 * Math.round(value / 2) : Math.round(value);
}

/** Rounds a time down to a multiple of a unit. */
export function roundedDown(time: bigint, unit: bigint): bigint {
  return time - (time % unit + unit) % unit;
}

/** Writes a time in microseconds since 2000. Absent outside the years 1 to 9999. */
export function formatMoment(time: bigint): string | undefined {
  const whole = roundedDown(time, 1_000_000n);
  const text = new Date(Number(whole / 1000n) + ORIGIN).toJSON();
  if (!/^(?!0000)\d{4}-/.test(text)) return undefined;
  const fraction = `.${String(time - whole).padStart(6, "0")}`.replace(/\.?0*$/, "");
  return text.slice(0, 19).replace("T", " ") + fraction;
}
