import { assertEquals, assertRejects } from "@std/assert";
import { valuesUpTo } from "./subject.ts";

/** Two appends, the empty message that a read has published, and a later append. */
const MESSAGES = [[2, [32]], [5, [63]], [7, []], [9, [70]]] as const;
const END = 7;

/** A subject that loses its messages before `keptFrom`, once it has answered some requests. */
function purgedAfter(answers: number, keptFrom: number) {
  return (from: number) => {
    const first = answers-- > 0 ? from : Math.max(from, keptFrom);
    const [seq, values] = MESSAGES.find(([seq]) => seq >= first)!;
    return Promise.resolve({ seq, data: btoa(JSON.stringify(values)) });
  };
}

Deno.test("a read from NATS returns the values before its own message", async () => {
  assertEquals(await valuesUpTo(END, purgedAfter(Infinity, END)), [32, 63]);
  assertEquals(await valuesUpTo(END, purgedAfter(0, END)), []);
});

Deno.test("a read from NATS fails if a purge comes between two of its requests", async () => {
  for (const keptFrom of [END, END + 1]) {
    const read = () => valuesUpTo(END, purgedAfter(1, keptFrom));
    await assertRejects(read, Error, "deleted during the read");
  }
});

Deno.test("a read from NATS fails if a purge has removed its own message", async () => {
  const read = () => valuesUpTo(END, purgedAfter(0, END + 1));
  await assertRejects(read, Error, "deleted during the read");
});
