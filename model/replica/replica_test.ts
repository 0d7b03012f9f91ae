import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Lsn, RedoRecord } from "../terms.ts";
import { play } from "../testing/machines.ts";
import { readPointOf, replica, type ReplicaEvent } from "./replica.ts";

const record = (lsn: Lsn, page: string, cpl = true): RedoRecord => ({
  lsn,
  pg: "1",
  prev: lsn - 1n,
  cpl,
  page,
});
const attach = (vdl = 0n, groupEnds = {}): ReplicaEvent => ({
  type: "attach",
  vdl,
  groupEnds,
  epoch: 1,
});
const stream = (...records: readonly RedoRecord[]): ReplicaEvent => ({ type: "stream", records });
const learn = (vdl: Lsn): ReplicaEvent => ({ type: "learn", vdl });
const note = (scn: Lsn): ReplicaEvent => ({ type: "note", scn });
const ask = (page: string): ReplicaEvent => ({ type: "fetch", page, pg: "1" });
const get = (page: string, at: Lsn): ReplicaEvent => ({ type: "answer", page, at });
const cached = (page: string): ReplicaEvent[] => [ask(page), get(page, 0n)];
const split = stream(record(1n, "x", false), record(2n, "y"));

const after = (...events: readonly ReplicaEvent[]) => play(replica, attach(), ...events);
const knows = (...events: readonly ReplicaEvent[]) => after(...events).context;

describe("a read replica shows only durable, whole mini-transactions, and updates only cached pages", () => {
  it("a replica applies only whole mini-transactions at or below VDL", () => {
    const both = [...cached("x"), ...cached("y"), split];
    assertEquals(knows(...both).pages, { x: 0n, y: 0n });
    assertEquals(knows(...both, learn(2n)).pages, { x: 1n, y: 2n });
    // A correct VDL is never inside a mini-transaction. Given such a VDL, the replica waits.
    assertEquals(knows(...both, learn(1n)).pages, { x: 0n, y: 0n });
  });

  it("a replica discards log records for pages that are not in its cache", () => {
    const { pages, pending, applied } = knows(...cached("y"), split, learn(2n));
    assertEquals([pages, pending, applied], [{ y: 2n }, [], 2n]);
  });

  it("a replica holds records for a page that it is fetching, and applies them when the page arrives", () => {
    const late = [ask("x"), split, learn(2n)];
    assertEquals(knows(...late).fetching, { x: { at: 0n, needs: 0n, held: [1n] } });
    const { pages, fetching } = knows(...late, get("x", 0n));
    assertEquals([pages, fetching], [{ x: 1n }, {}]);
  });

  it("a replica's page request names the last record of the page's group at the read point", () => {
    const needs = (...events: readonly ReplicaEvent[]) => knows(...events).fetching.x.needs;
    const elsewhere = stream({ ...record(3n, "z"), pg: "2" });
    assertEquals(needs(split, ask("x")), 0n);
    assertEquals(needs(split, elsewhere, learn(3n), ask("x")), 2n);
    assertEquals(needs({ type: "crash" }, attach(3n, { "1": 2n }), ask("x")), 2n);
  });

  it("a replica accepts a page only as of the requested read point, and does not fetch a cached page", () => {
    assertEquals(after(ask("x")).can(get("x", 1n)), false);
    assertEquals(after(ask("x")).can(get("x", 0n)), true);
    assertEquals(after(...cached("x")).can(ask("x")), false);
  });

  it("a replica ignores a repeated log chunk and a VDL that is not higher", () => {
    assertEquals(after(split).can(split), false);
    assertEquals(after(split, learn(2n)).can(learn(2n)), false);
  });

  it("a replica makes a commit visible only after applying the commit's records", () => {
    assertEquals(after(split).can(note(2n)), false);
    assertEquals(knows(split, learn(2n), note(2n)).noted, 2n);
  });

  it("a replica opens read views at VDL, and reports the lowest read point still in use", () => {
    const view: ReplicaEvent = { type: "openView", view: "q1" };
    const read: ReplicaEvent = { type: "read", view: "q1", page: "x" };
    assertEquals(readPointOf(knows(split, learn(2n))), 2n);
    const old = [view, split, learn(2n)];
    assertEquals([knows(...old).views, readPointOf(knows(...old))], [{ q1: 0n }, 0n]);
    assertEquals(readPointOf(knows(ask("x"), split, learn(2n))), 0n);
    assertEquals(after(...old).can(read), false);
    assertEquals(after(...cached("x"), view).can(read), true);
    assertEquals(after(view, { type: "closeView", view: "q1" }).can(view), false);
  });

  it("a crashed replica loses its cache and read views, and reattaches at the writer's VDL", () => {
    const view: ReplicaEvent = { type: "openView", view: "q1" };
    const { pages, views, vdl } = knows(...cached("x"), view, { type: "crash" }, attach(7n));
    assertEquals([pages, views, vdl], [{}, {}, 7n]);
  });
});

const streamOneByOne = (...records: readonly RedoRecord[]) => records.map((one) => stream(one));

/** The cache of a replica that receives `before`, and is then promoted with recovered `records`. */
function cacheOf(records: readonly RedoRecord[], ...before: readonly ReplicaEvent[]) {
  const { value, context } = after(...before, { type: "promote", records });
  assertEquals([value, context.pending, context.views], ["promoted", [], {}]);
  return context.pages;
}

describe("a promoted replica keeps only cached pages that agree with the recovered log", () => {
  const one = record(1n, "x");
  const two = record(2n, "x");

  it("a promoted replica applies received records that the recovery kept, even above its own VDL", () => {
    assertEquals(cacheOf([one], ...cached("x"), ...streamOneByOne(one)), { x: 1n });
  });

  it("a promoted replica does not apply records that the recovery annulled", () => {
    assertEquals(cacheOf([one], ...cached("x"), ...streamOneByOne(one, two)), { x: 1n });
    assertEquals(cacheOf([], ...cached("x"), ...streamOneByOne(one)), { x: 0n });
  });

  it("a promoted replica evicts a cached page that misses a recovered record", () => {
    assertEquals(cacheOf([one, two], ...cached("x"), ...streamOneByOne(one)), {});
    const other = [...cached("x"), ...cached("y")];
    assertEquals(cacheOf([one, two], ...other, ...streamOneByOne(one)), { y: 0n });
  });

  it("a promoted replica abandons a page fetch that is in progress", () => {
    assertEquals(cacheOf([one], ask("x"), ...streamOneByOne(one)), {});
  });
});
