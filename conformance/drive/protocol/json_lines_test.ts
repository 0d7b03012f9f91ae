import { assertEquals } from "@std/assert";
import { splitLines, stringifyWithBigints } from "./json_lines.ts";

Deno.test("the lines of an adapter are whole even if each byte arrives alone", () => {
  const lines: string[] = [];
  const take = splitLines((line) => lines.push(line));
  const rests = Array.from(
    new TextEncoder().encode("größe\n\nlast"),
    (byte) => take(Uint8Array.of(byte)),
  );
  assertEquals([lines, rests.at(-1)], [["größe", ""], "last"]);
});

Deno.test("a bigint in the reply of a store is sent as a JSON number", () => {
  assertEquals(stringifyWithBigints({ reads: [[1n, 2, "3"]] }), '{"reads":[[1,2,"3"]]}');
});
