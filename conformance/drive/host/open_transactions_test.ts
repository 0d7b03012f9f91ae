import { assertEquals, assertRejects } from "@std/assert";
import { it } from "@std/testing/bdd";
import { OpenTransactions } from "./open_transactions.ts";

it("replica reads avoid a node with two unanswered reads more than another, until one of them ends", async () => {
  const paused = { name: "n1" };
  const healthy = { name: "n2" };
  const open = new OpenTransactions();
  const first = Promise.withResolvers<void>();
  const second = Promise.withResolvers<void>();
  const answered = open.run(paused, () => first.promise);
  assertEquals(open.leastBusy([paused, healthy]), [paused, healthy]);
  const timedOut = open.run(paused, () => second.promise);
  assertEquals(open.leastBusy([paused, healthy]), [healthy]);
  assertEquals(open.leastBusy([paused]), [paused]);
  second.reject(new Error("no answer"));
  await assertRejects(() => timedOut);
  assertEquals(open.leastBusy([paused, healthy]), [paused, healthy]);
  first.resolve();
  await answered;
});
