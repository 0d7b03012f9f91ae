import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Random } from "./random.ts";

describe("the random number generator gives a reproducible sequence for each valid seed", () => {
  const take = (seed: number, count: number) => {
    const random = new Random(seed);
    return Array.from({ length: count }, () => random.next());
  };

  /** A reference implementation of the random generator, using bigints. */
  function plainly(seed: bigint, count: number): number[] {
    const cut = (n: bigint) => n & 0xffff_ffffn;
    let a = 0n;
    let b = cut(seed);
    let c = seed >> 32n;
    let counter = 1n;
    const all = Array.from({ length: count + 12 }, () => {
      const sum = cut(a + b + counter);
      counter++;
      a = b ^ (b >> 9n);
      b = cut(c + (c << 3n));
      c = cut(cut(c << 21n) + (c >> 11n) + sum);
      return Number(sum);
    });
    return all.slice(12);
  }

  it("the seeded random number generator matches a reference implementation of sfc32", () => {
    for (const seed of [0, 1, 42, 2 ** 31, 2 ** 32 - 1, 2 ** 32, 2 ** 53 - 1]) {
      assertEquals(take(seed, 100), plainly(BigInt(seed), 100));
    }
  });

  it("the random number generator rejects a seed that is negative, fractional or too large", () => {
    for (const seed of [-1, 0.5, NaN, Infinity, 2 ** 53]) {
      assertThrows(() => new Random(seed), RangeError);
    }
  });
});
