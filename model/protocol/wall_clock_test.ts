import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { type ClockRecord, knownTimes, withMarkAt } from "./wall_clock.ts";

/**
 * The known times of a volume that had a mark each second in some periods. `10-20` is one period, and
 * `~10-20` one before which the volume has not changed. Unit: seconds.
 */
function knownAfter(periods: string, now = 1000): string {
  let clock: ClockRecord = [];
  for (const period of periods.split(" ")) {
    const [from, to] = period.replace("~", "").split("-").map(Number) as [number, number];
    for (let second = from; second <= to; second++) {
      clock = withMarkAt(clock, 1000 * second, period.startsWith("~"));
    }
  }
  const seconds = (time: number) => Math.round(time / 1000);
  return knownTimes(clock, 1000 * now).map(({ from, to }) => `${seconds(from)}-${seconds(to)}`)
    .join(" ");
}

it("a time without marks is known within the precision, or if the volume has not changed", () => {
  assertEquals(knownAfter("10-20 50-60"), "10-22 50-60");
  assertEquals(knownAfter("10-20 ~50-60"), "10-50 50-60");
});

it("a clock that was ahead costs only the times that it has shown", () => {
  assertEquals(knownAfter("10-20 ~500-505 30-40"), "10-22 30-40");
  assertEquals(knownAfter("10-20 ~50-55 30-60"), "10-22 30-50 55-60");
});

it("a clock that shows the future does not count, although no later mark contradicts it", () => {
  assertEquals(knownAfter("10-20 ~500-505", 100), "10-22");
});

it("of two clocks that contradict each other, only one that has run much longer counts", () => {
  assertEquals(knownAfter("100-110 10-20 130-140"), "130-140");
  assertEquals(knownAfter("100-200 10-13 210-220"), "100-200 210-220");
  assertEquals(knownAfter("500-503 100-200 700-710"), "100-202 700-710");
});
