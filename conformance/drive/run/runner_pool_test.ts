import { assertEquals, assertRejects } from "@std/assert";
import { it } from "@std/testing/bdd";
import { setTimeout as sleep } from "node:timers/promises";
import type { Runner } from "./runner.ts";
import { RunnerPool } from "./runner_pool.ts";

/** A pool that may open `most` further runners, of which the machine admits `room`. */
function poolOf(most: number, room = most) {
  const count = { opened: 0, closed: 0, admitted: 0 };
  const runner = () => ({ [Symbol.asyncDispose]: () => count.closed++ }) as unknown as Runner;
  const pool = new RunnerPool(runner(), {
    most,
    async admit(isOver) {
      count.admitted++;
      if (count.admitted > room) { while (!isOver()) await sleep(1); }
    },
    open() {
      count.opened++;
      return Promise.resolve(runner());
    },
  });
  return { pool, count };
}

/** The most pieces of work that a pool does at once. */
async function widthOf(pool: RunnerPool): Promise<number> {
  const busy = new Set<Runner>();
  const widths = await Promise.all(Array.from({ length: 12 }, () =>
    pool.use(async (runner) => {
      const { size } = busy.add(runner);
      await sleep(5);
      busy.delete(runner);
      return size;
    })));
  return Math.max(...widths);
}

it("a pool works side by side up to its limit, and closes only the runners that it opened", async () => {
  const { pool, count } = poolOf(3);
  assertEquals([await widthOf(pool), await widthOf(pool)], [4, 4]);
  await pool[Symbol.asyncDispose]();
  assertEquals([count.opened, count.closed], [3, 3]);
});

it("a pool opens no runner for which the machine has no room", async () => {
  await using pool = poolOf(5, 1).pool;
  assertEquals(await widthOf(pool), 2);
});

it("a pool that is closed after an error begins no further work", async () => {
  const { pool } = poolOf(0);
  let begun = 0;
  const work = async () => {
    begun++;
    await sleep(1);
    throw new Error("the adapter has died");
  };
  await assertRejects(() => Promise.all([1, 2, 3, 4].map(() => pool.use(work))));
  await pool[Symbol.asyncDispose]();
  assertEquals(begun, 2);
});
