import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import * as fc from "fast-check";
import { applyRedo, redoBetween } from "./redo.ts";
import { PAGE_SIZE } from "./sql/storage.ts";

const edits = fc.array(fc.tuple(fc.nat(PAGE_SIZE - 1), fc.nat(300), fc.nat(255)), { maxLength: 8 });

it("redo turns one version of a page into the next, and redo without a base fits any version", async () => {
  await fc.assert(fc.property(edits, edits, fc.boolean(), (earlier, later, hasBase) => {
    const before = new Uint8Array(PAGE_SIZE);
    for (const [at, length, byte] of earlier) before.fill(byte, at, at + length);
    const after = before.slice();
    for (const [at, length, byte] of later) after.fill(byte, at, at + length);
    const page = hasBase ? before.slice() : new Uint8Array(PAGE_SIZE).fill(7);
    applyRedo(page, redoBetween(hasBase ? before : undefined, after));
    assertEquals(page, after);
  }));
});

it("the redo of a small change is small", () => {
  const before = new Uint8Array(PAGE_SIZE);
  assert(redoBetween(before, before.slice().fill(1, 100, 120)).length < 30);
});
