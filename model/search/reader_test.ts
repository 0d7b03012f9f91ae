import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { RedoRecord } from "../protocol/terms.ts";
import { play } from "./testing/machines.ts";
import { reader, type ReaderContext, type ReaderEvent } from "./reader.ts";

const ofX = (lsn: bigint): RedoRecord => ({ lsn, prev: lsn - 1n, pg: "1", cpl: true, page: "x" });

const open: ReaderEvent = { type: "open", cache: { x: [] } };
const apply = (lsn: bigint): ReaderEvent => ({ type: "apply", records: [ofX(lsn)] });
const evict = (vdl: bigint): ReaderEvent => ({ type: "evict", page: "x", vdl });
const ask = (vdl: bigint): ReaderEvent => ({ type: "ask", page: "x", vdl, needs: vdl });
const answer = (at: bigint, ...block: bigint[]): ReaderEvent => ({
  type: "answer",
  page: "x",
  at,
  block,
});
const openView = (vdl: bigint): ReaderEvent => ({ type: "openView", vdl, pages: ["x"] });
const look = (vdl: bigint): ReaderEvent => ({ type: "look", page: "x", vdl });

/** The context of a reader that opens and then receives these events. */
function after(...events: readonly ReaderEvent[]): ReaderContext {
  return play(reader, open, ...events).context as ReaderContext;
}

describe("the writer's page cache serves the right page versions through evictions, fetches and crashes", () => {
  it("the writer's cache evicts a page only when the page's latest change is durable", () => {
    assertEquals(after(apply(1n), evict(0n)).cache, { x: [1n] });
    assertEquals(after(apply(1n), evict(1n)).cache, {});
    assertEquals(after(apply(1n), apply(2n), evict(1n)).cache, { x: [1n, 2n] });
  });

  it("the writer's cache requests a missing page once, as of VDL, and never requests a cached page", () => {
    assertEquals(after(ask(1n)).request, null);
    const asked = after(evict(0n), ask(0n), ask(1n)).request;
    assertEquals(asked, { page: "x", at: 0n, needs: 0n, later: [], isAnswered: false });
  });

  it("the writer's cache accepts only the first answer that matches its page request", () => {
    const answered = [evict(0n), ask(0n), answer(0n)];
    assertEquals(after(evict(0n), ask(1n), answer(0n)).cache, {});
    assertEquals(after(...answered, apply(1n), answer(0n)).cache, { x: [1n] });
  });

  it("the writer's cache applies records that were written while a page was being fetched", () => {
    const asked = [evict(0n), ask(0n), apply(1n)];
    assertEquals(after(...asked).cache, {});
    assertEquals(after(...asked, answer(0n)).cache, { x: [1n] });
  });

  it("the writer's cache ignores a record for a page that is neither cached nor requested", () => {
    assertEquals(after(evict(0n), apply(1n)).cache, {});
  });

  it("a read view on the writer does not see changes made after the view was opened", () => {
    const { view } = after(apply(1n), openView(1n), apply(2n), look(2n));
    assertEquals(view, { at: 1n, left: [], seen: { x: { at: 1n, block: [1n] } } });
  });

  it("a read view on the writer closes only after all of its pages are read", () => {
    assertEquals(after(openView(0n), { type: "closeView" }).view?.left, ["x"]);
    assertEquals(after(openView(0n), look(0n), { type: "closeView" }).view, null);
  });

  it("the writer's lowest read point never passes a pending page fetch, and never falls", () => {
    const announce = (vdl: bigint): ReaderEvent => ({ type: "announce", vdl });
    assertEquals(after(announce(2n)).lowest, 2n);
    assertEquals(after(evict(0n), ask(1n), announce(2n)).lowest, 1n);
    assertEquals(after(evict(0n), ask(1n), answer(1n), announce(2n)).lowest, 2n);
    assertEquals(after(announce(2n), announce(1n)).lowest, 2n);
  });

  it("after a crash, the writer's cache drops pages with changes that recovery annulled, and keeps the rest", () => {
    const crashed = [apply(1n), { type: "close" }] as const;
    assertEquals(after(...crashed, { type: "reopen", vdl: 1n }).cache, { x: [1n] });
    assertEquals(after(...crashed, { type: "reopen", vdl: 0n }).cache, {});
  });
});
