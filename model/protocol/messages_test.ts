import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { emit } from "./chart.ts";
import { CLIENT, hasField, type MessageOf, SELF, toSelf } from "./messages.ts";

// `deno check` fails if a line below `@ts-expect-error` has no type error.

it("the type check rejects a read of a field that a message does not declare", () => {
  const message: MessageOf<"committed"> = { type: "committed", txn: "T1", scn: 1n };
  // @ts-expect-error: the field is `scn`
  assertEquals(message["lsn"], undefined);
  // @ts-expect-error: a test for a field is checked like a read
  assertEquals(hasField(message, "lsn"), false);
});

it("the type check rejects a message with an unknown type, or a missing or undeclared field", () => {
  assertEquals(toSelf({ type: "tellMark", at: 1n }), { type: "tellMark", at: 1n, address: [SELF] });
  // @ts-expect-error: the type is `tellMark`
  toSelf({ type: "tellPoint" });
  const misspelled = { point: 1n };
  // @ts-expect-error: the optional field is `at`
  toSelf({ type: "tellMark", ...misspelled });
  // @ts-expect-error: `scn` is missing
  emit(() => ({ type: "committed", txn: "T1", address: [CLIENT] }));
  // @ts-expect-error: `lsn` is not declared
  emit(() => ({ type: "committed", txn: "T1", scn: 1n, lsn: 1n, address: [CLIENT] }));
});
