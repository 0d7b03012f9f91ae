/**
 * The two kinds of time of a volume with backups. Its *uptime* advances only while marks are set, and
 * never goes back, so it orders marks and measures the retention. The *wall clock* of its writers may be
 * wrong, and serves only to turn the time that an operator names into an uptime. The volume records how
 * the two have run, and a time counts only if that record supports it. This is a choice of the model.
 *
 * @module
 */

/** A time by a wall clock. Unit: milliseconds since 1970. */
export type Time = number;

/** For how long a volume has been seen running. Unit: milliseconds. */
export type Uptime = number;

/** The numbers from `from` to `to`, inclusive: times, uptimes or attempts. */
export interface Period {
  readonly from: number;
  readonly to: number;
}

/** Some uptimes in which marks were set regularly, and the wall clock did not step. */
export interface Stretch extends Period {
  /** The time minus the uptime. Downtime raises the offset, and only a wrong clock lowers it. */
  readonly offset: number;
  /** True if the volume has not changed since the stretch before this one. */
  readonly isAfterIdle?: true;
}

/** The record of a volume's wall clock, oldest stretch first. */
export type ClockRecord = readonly Stretch[];

/** Some times at which the state of a volume is known, from the marks of a stretch. */
export interface KnownTimes extends Period {
  readonly stretch: Stretch;
}

/** How often a host sets a mark. Unit: milliseconds. */
export const MARK_INTERVAL = 1000;

/**
 * For how long a mark stands for the state of its volume. A restore lacks at most the commits of this
 * long before its time, and a smaller step of the clock may pass unnoticed. Unit: milliseconds.
 */
export const PRECISION = 2 * MARK_INTERVAL;

/** Marks within one millisecond get consecutive uptimes, which may run this far ahead of the clock. */
const CROWDING = 100;

/** The most stretches that a volume remembers. Each restart, failover and clock step may begin one. */
export const MOST_STRETCHES = 256;

/** One clock overrules another that contradicts it if it has run this many times as long. */
export const OVERRULING = 10;

/** Does a number lie in a period? */
export const isIn = ({ from, to }: Period, number: number): boolean =>
  from <= number && number <= to;

/** Do two periods have a number in common? */
export const overlap = (a: Period, b: Period): boolean => a.from <= b.to && b.from <= a.to;

/** The numbers of some periods, in order and in as few periods as possible. */
export function unionOf(periods: readonly Period[]): Period[] {
  const union: Period[] = [];
  for (const { from, to } of periods.toSorted((a, b) => a.from - b.from)) {
    const last = from <= (union.at(-1)?.to ?? -Infinity) + 1 ? union.pop()! : { from, to };
    union.push({ from: last.from, to: Math.max(last.to, to) });
  }
  return union;
}

/** The parts of a period that lie outside some others. */
export function without<Kept extends Period>(period: Kept, others: readonly Period[]): Kept[] {
  const outside = (other: Period) => (part: Kept) =>
    [
      { ...part, to: Math.min(part.to, other.from - 1) },
      { ...part, from: Math.max(part.from, other.to + 1) },
    ].filter(({ from, to }) => from <= to);
  return others.reduce((parts, other) => parts.flatMap(outside(other)), [period]);
}

/** The uptime of the last mark. */
export const uptimeOf = (clock: ClockRecord): Uptime => clock.at(-1)?.to ?? 0;

/** What the wall clock showed at an uptime that the record has. */
export const timeOf = (clock: ClockRecord, uptime: Uptime): Time =>
  uptime + (clock.find(({ to }) => uptime <= to) ?? clock.at(-1)!).offset;

/** The record after a mark at a time. `isIdle`: the mark has the state of the mark before it. */
export function withMarkAt(clock: ClockRecord, time: Time, isIdle: boolean): ClockRecord {
  const last = clock.at(-1);
  const next = uptimeOf(clock) + 1;
  if (last && isIn({ from: next - CROWDING, to: last.to + PRECISION }, time - last.offset)) {
    return clock.with(-1, { ...last, to: Math.max(next, time - last.offset) });
  }
  const idle = isIdle && { isAfterIdle: true } as const;
  return [...clock, { from: next, to: next, offset: time - next, ...idle }].slice(-MOST_STRETCHES);
}

/** The times that the clock has shown in a stretch. */
export const shownIn = ({ from, to, offset }: Stretch): Period => (
  { from: from + offset, to: to + offset }
);

/** Must one of two stretches have had a wrong clock? */
const contradicts = (a: Stretch, b: Stretch): boolean =>
  (a.from < b.from ? a.offset - b.offset : b.offset - a.offset) > PRECISION;

/**
 * The stretches whose clock counts as right. The last stretch that does not reach into the future has the
 * present clock, which overrules all that were ahead of it. It cannot decide between two others if a
 * later downtime would explain either, so neither counts unless it has run much longer.
 */
function credibleIn(clock: ClockRecord, now: Time): Stretch[] {
  const present = clock.findLast(({ offset }) => uptimeOf(clock) + offset <= now + PRECISION);
  const possible = clock.filter(({ offset }) => present && offset <= present.offset + PRECISION);
  const rivalsOf = (one: Stretch) => possible.filter((other) => contradicts(one, other));
  const lengthOf = (all: readonly Stretch[]) =>
    all.reduce((sum, { from, to }) => sum + to - from + PRECISION, 0);
  const against = new Map(possible.map((one) => [one, lengthOf(rivalsOf(one))]));
  return possible.filter((one) =>
    rivalsOf(one).every((rival) => against.get(rival)! >= OVERRULING * against.get(one)!)
  );
}

/**
 * The times at which a record shows the state of its volume. A time that the clock has shown twice is
 * not among them, nor is a time without marks, unless the volume has not changed meanwhile.
 *
 * @param now The time by the clock of whoever asks.
 */
export function knownTimes(clock: ClockRecord, now: Time): KnownTimes[] {
  const credible = credibleIn(clock, now);
  return credible.flatMap((stretch) => {
    const { from, to } = shownIn(stretch);
    const next = clock[clock.indexOf(stretch) + 1];
    const gap = next ? Math.max(0, shownIn(next).from - to - 1) : 0;
    const isCertain = next?.isAfterIdle && credible.includes(next);
    const known = { from, to: to + (isCertain ? gap : Math.min(gap, PRECISION)), stretch };
    return without(known, clock.filter((other) => other !== stretch).map(shownIn));
  });
}

/** The uptime of a volume at a time, if its record shows that. `now` is as for {@link knownTimes}. */
export function uptimeAt(clock: ClockRecord, time: Time, now: Time): Uptime | undefined {
  const stretch = knownTimes(clock, now).find((known) => isIn(known, time))?.stretch;
  return stretch && Math.min(time - stretch.offset, stretch.to);
}
