import { assertEquals } from "@std/assert";
import { stringifyWithBigints } from "./json.ts";

Deno.test("a bigint in the reply of a store is sent as a JSON number", () => {
  assertEquals(stringifyWithBigints({ reads: [[1n, 2, "3"]] }), '{"reads":[[1,2,"3"]]}');
});
