import {
  assert,
  assertEquals,
  assertFalse,
  assertGreater,
  assertInstanceOf,
  AssertionError,
  assertLess,
  assertMatch,
  assertNotEquals,
  assertRejects,
  assertStrictEquals,
  assertStringIncludes,
  assertThrows,
  fail,
} from "@std/assert";
import { describe, it } from "@std/testing/bdd";

const boom = () => {
  throw new RangeError("far too far");
};

const cases: Record<string, { passes: () => unknown; fails: () => unknown }> = {
  assert: { passes: () => assert(1), fails: () => assert(0) },
  assertFalse: { passes: () => assertFalse(""), fails: () => assertFalse("x") },
  assertInstanceOf: {
    passes: () => assertInstanceOf(new RangeError(), Error),
    fails: () => assertInstanceOf(new Error(), RangeError),
  },
  assertEquals: {
    passes: () => assertEquals({ lsn: 1n, of: [1] }, { lsn: 1n, of: [1] }),
    fails: () => assertEquals<unknown>({ lsn: 1n }, { lsn: 1 }),
  },
  assertNotEquals: {
    passes: () => assertNotEquals([1], [2]),
    fails: () => assertNotEquals([1], [1]),
  },
  assertStrictEquals: {
    passes: () => assertStrictEquals("a", "a"),
    fails: () => assertStrictEquals([1], [1]),
  },
  assertMatch: { passes: () => assertMatch("vdl", /v.l/), fails: () => assertMatch("vdl", /x/) },
  assertStringIncludes: {
    passes: () => assertStringIncludes("a quorum", "quo"),
    fails: () => assertStringIncludes("a quorum", "QUO"),
  },
  assertGreater: { passes: () => assertGreater(2n, 1n), fails: () => assertGreater(1n, 1n) },
  assertLess: { passes: () => assertLess(0, 1), fails: () => assertLess(1, 1) },
  "assertThrows, any": { passes: () => assertThrows(boom), fails: () => assertThrows(() => 1) },
  "assertThrows, the class": {
    passes: () => assertThrows(boom, RangeError),
    fails: () => assertThrows(boom, TypeError),
  },
  "assertThrows, the text": {
    passes: () => assertThrows(boom, Error, "too far"),
    fails: () => assertThrows(boom, Error, "too near"),
  },
  "assertRejects, any": {
    passes: () => assertRejects(() => Promise.reject(new Error("no"))),
    fails: () => assertRejects(() => Promise.resolve()),
  },
  "assertRejects, the text": {
    passes: () => assertRejects(() => Promise.reject(new Error("no")), Error, "no"),
    fails: () => assertRejects(() => Promise.reject(new Error("no")), Error, "yes"),
  },
  "assertRejects, not a throw": {
    passes: () => assertRejects(async () => await Promise.reject(new Error("no"))),
    fails: () => assertRejects(boom),
  },
  fail: { passes: () => {}, fails: () => fail("here") },
};

describe("the local replacement for @std/assert passes true assertions and throws on false ones", () => {
  for (const [name, { passes, fails }] of Object.entries(cases)) {
    it(`the local replacement for @std/assert's ${name} passes if true and throws if false`, async () => {
      await passes();
      let thrown: unknown;
      try {
        await fails();
      } catch (error) {
        thrown = error;
      }
      if (!(thrown instanceof AssertionError)) throw new Error(`${name} let it pass: ${thrown}`);
    });
  }

  it("the local replacements for assertThrows and assertRejects return the error that they caught", async () => {
    assertEquals(assertThrows(boom, RangeError).message, "far too far");
    const error = await assertRejects(() => Promise.reject(new TypeError("odd")), TypeError);
    assertEquals(error.message, "odd");
  });

  it("in the local replacement for @std/assert, a failure's text starts with the caller's message", () => {
    const error = assertThrows(() => assertEquals(1, 2, "SCL of a1"), AssertionError);
    assertStringIncludes(error.message, "SCL of a1: ");
  });
});
