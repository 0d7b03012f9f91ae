import { assertEquals, assertThrows } from "@std/assert";
import { setImmediate as turn } from "node:timers/promises";
import { type FeedOptions, Gone } from "./define_store.ts";
import { OpenFeeds } from "./feeds.ts";

const REQUEST = { reader: "r1", stream: 1, volume: "v1" };

Deno.test("a feed's changes are passed on before the error that ends it", async () => {
  const feeds = new OpenFeeds();
  const take = () =>
    feeds.take(REQUEST, function* () {
      yield { position: 1 };
      throw new Gone("compacted");
    });
  assertEquals(take(), []);
  await turn();
  assertEquals(take(), [{ position: 1 }]);
  assertThrows(take, Gone, "compacted");
});

Deno.test("a feed waits for a reader that does not ask, and ends when the reader resumes", async () => {
  const feeds = new OpenFeeds();
  const ended: unknown[] = [];
  let position = 0;
  function* changes({ from, signal }: FeedOptions) {
    try {
      while (position < 1000) {
        position++;
        yield { position };
      }
    } finally {
      ended.push([from, signal.aborted]);
    }
  }
  feeds.take(REQUEST, changes);
  await turn();
  assertEquals(position, 64);
  feeds.take({ ...REQUEST, stream: 2, from: 7 }, changes);
  feeds.close();
  await turn();
  assertEquals(ended, [[undefined, true], [7, true]]);
});
