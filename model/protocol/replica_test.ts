import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { ReplicaEvent } from "./messages.ts";
import { LEASE_TERMS, type Lsn, type RedoRecord } from "./terms.ts";
import { answers, play } from "../search/testing/machines.ts";
import { readPointOf, replica } from "./replica.ts";

const record = (lsn: Lsn, page: string, cpl = true): RedoRecord => ({
  lsn,
  pg: "1",
  prev: lsn - 1n,
  cpl,
  page,
});
const attach = (vdl = 0n, groupEnds = {}, more = {}): ReplicaEvent => ({
  type: "attach",
  vdl,
  groupEnds,
  members: {},
  firstMembers: {},
  epoch: 1,
  prev: vdl,
  records: [],
  ...more,
});
const stream = (...records: readonly RedoRecord[]): ReplicaEvent => ({
  type: "stream",
  epoch: 1,
  prev: records[0]!.prev,
  records,
});
const learn = (vdl: Lsn): ReplicaEvent => ({ type: "learn", vdl, epoch: 1 });
const note = (scn: Lsn): ReplicaEvent => ({ type: "note", scn, epoch: 1 });
const ask = (page: string): ReplicaEvent => ({ type: "fetch", page, pg: "1" });
const get = (page: string, at: Lsn, ...block: Lsn[]): ReplicaEvent => ({
  type: "answer",
  page,
  at,
  block,
});
const cached = (page: string): ReplicaEvent[] => [ask(page), get(page, 0n)];
const split = stream(record(1n, "x", false), record(2n, "y"));

const after = (...events: readonly ReplicaEvent[]) => play(replica, attach(), ...events);
const knows = (...events: readonly ReplicaEvent[]) => after(...events).context;

describe("a replica shows only whole, durable mini-transactions, and updates only the pages in its cache", () => {
  it("a replica applies a mini-transaction only when the whole of it is durable", () => {
    const both = [...cached("x"), ...cached("y"), split];
    assertEquals(knows(...both).pages, { x: [], y: [] });
    assertEquals(knows(...both, learn(2n)).pages, { x: [1n], y: [2n] });
    // A correct VDL is never inside a mini-transaction. Given such a VDL, the replica waits.
    assertEquals(knows(...both, learn(1n)).pages, { x: [], y: [] });
  });

  it("a replica discards log records for pages that are not in its cache", () => {
    const { pages, pending, applied } = knows(...cached("y"), split, learn(2n));
    assertEquals([pages, pending, applied], [{ y: [2n] }, [], 2n]);
  });

  it("a replica holds records for a page that it is fetching, and applies them when the page arrives", () => {
    const late = [ask("x"), split, learn(2n)];
    assertEquals(knows(...late).fetching, { x: { pg: "1", at: 0n, needs: 0n, held: [1n] } });
    const { pages, fetching } = knows(...late, get("x", 0n));
    assertEquals([pages, fetching], [{ x: [1n] }, {}]);
  });

  it("a replica's page request names the last log record that storage must have in order to serve it", () => {
    const needs = (...events: readonly ReplicaEvent[]) => knows(...events).fetching.x.needs;
    const elsewhere = stream({ ...record(3n, "z"), pg: "2" });
    assertEquals(needs(split, ask("x")), 0n);
    assertEquals(needs(split, elsewhere, learn(3n), ask("x")), 2n);
    assertEquals(needs({ type: "crash" }, attach(3n, { "1": 2n }), ask("x")), 2n);
  });

  it("a replica accepts a fetched page only at the LSN it asked for, and does not fetch a cached page", () => {
    assertEquals(after(ask("x")).can(get("x", 1n)), false);
    assertEquals(after(ask("x")).can(get("x", 0n)), true);
    assertEquals(after(...cached("x")).can(ask("x")), false);
  });

  it("a replica ignores a repeated log chunk, and a VDL that is not higher than the last", () => {
    assertEquals(after(split).can(split), false);
    assertEquals(after(split, learn(2n)).can(learn(2n)), false);
  });

  it("a replica makes a commit visible only after applying the commit's records", () => {
    assertEquals(after(split).can(note(2n)), false);
    assertEquals(knows(split, learn(2n), note(2n)).noted, 2n);
  });

  it("a replica opens read views at VDL, and reports its lowest read point", () => {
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

  it("a replica answers from the block that storage sent, as of the read view", () => {
    const openView = (view: string): ReplicaEvent => ({ type: "openView", view });
    const events = [
      ...[attach(2n), ask("x"), get("x", 2n, 1n), openView("q1")],
      ...[stream(record(3n, "x")), learn(3n), openView("q2")],
    ];
    const read = (view: string) => answers(replica, events, { type: "read", view, page: "x" });
    assertEquals(read("q1"), [{ type: "page", page: "x", at: 2n, lsn: 1n, block: [1n] }]);
    assertEquals(read("q2"), [{ type: "page", page: "x", at: 3n, lsn: 3n, block: [1n, 3n] }]);
  });

  it("a crashed replica loses its cache and read views, and reattaches at the writer's VDL", () => {
    const view: ReplicaEvent = { type: "openView", view: "q1" };
    const { pages, views, vdl } = knows(...cached("x"), view, { type: "crash" }, attach(7n));
    assertEquals([pages, views, vdl], [{}, {}, 7n]);
  });
});

describe("a replica follows the new writer after a failover", () => {
  const follow = (prev: Lsn) => attach(2n, {}, { epoch: 2, prev, records: [record(2n, "x")] });
  const before = [...cached("x"), stream(record(1n, "y")), learn(1n), stream(record(2n, "x"))];

  it("a replica that follows a new writer updates its cache, and drops the old writer's other records", () => {
    const { pages, pending } = knows(...before, stream(record(3n, "x")), follow(1n));
    assertEquals([pages, pending], [{ x: [2n] }, []]);
  });

  it("a replica empties its cache if the new writer's records do not continue its own log", () => {
    assertEquals(knows(...cached("x"), follow(1n)).pages, {});
  });

  it("a replica that follows a new writer ends its read views and its page fetch", () => {
    const { value, context } = after({ type: "openView", view: "q1" }, ask("x"), follow(0n));
    assertEquals([value, context.views, context.fetching], [{ attached: "serving" }, {}, {}]);
  });

  it("a replica that follows a new writer takes neither records nor an admission from the old writer", () => {
    const following = after(...before, follow(1n));
    assertEquals([stream(record(3n, "x")), attach(2n)].filter((old) => following.can(old)), []);
  });
});

const streamOneByOne = (...records: readonly RedoRecord[]) => records.map((one) => stream(one));

function promote(records: readonly RedoRecord[], collected = {}): ReplicaEvent {
  return { type: "promote", vdl: records.at(-1)?.lsn ?? 0n, records, collected };
}

/** The cache of a replica that receives `before`, and is then promoted with recovered `records`. */
function cacheOf(records: readonly RedoRecord[], ...before: readonly ReplicaEvent[]) {
  const { value, context } = after(...before, promote(records));
  assertEquals([value, context.pending, context.views], ["promoted", [], {}]);
  return context.pages;
}

describe("a promoted replica keeps only cached pages that agree with the recovered log", () => {
  const one = record(1n, "x");
  const two = record(2n, "x");

  it("a promoted replica applies received records that recovery kept, even if it never heard they were durable", () => {
    assertEquals(cacheOf([one], ...cached("x"), ...streamOneByOne(one)), { x: [1n] });
  });

  it("a promoted replica does not apply log records that a recovery annulled", () => {
    assertEquals(cacheOf([one], ...cached("x"), ...streamOneByOne(one, two)), { x: [1n] });
    assertEquals(cacheOf([], ...cached("x"), ...streamOneByOne(one)), { x: [] });
  });

  it("a promoted replica evicts a cached page that misses a recovered record", () => {
    assertEquals(cacheOf([one, two], ...cached("x"), ...streamOneByOne(one)), {});
    const other = [...cached("x"), ...cached("y")];
    assertEquals(cacheOf([one, two], ...other, ...streamOneByOne(one)), { y: [] });
  });

  it("a promoted replica that lags behind the GC point drops its whole cache", () => {
    const recovered = promote([record(3n, "y")], { "1": 2n });
    assertEquals(after(...cached("x"), recovered).context.pages, {});
  });

  it("a promoted replica abandons a page fetch that is in progress", () => {
    assertEquals(cacheOf([one], ask("x"), ...streamOneByOne(one)), {});
  });
});

it("a replica stops a whole lease after it sent the last request that was answered, however late the answer", () => {
  const ticks = (count: number): ReplicaEvent[] => Array(count).fill({ type: "lease" });
  const stateAfter = (term: number) =>
    after(...ticks(LEASE_TERMS - 1), { type: "located", epoch: 1, term }, ...ticks(1)).value;
  assertEquals([stateAfter(0), stateAfter(1)], ["crashed", { attached: "serving" }]);
});
