import { assertEquals, assertMatch } from "@std/assert";
import { runCli } from "../../cli/testing/commands.ts";

Deno.test("`import` converts the logs of a Raft cluster into a checkable event trace, using SQL queries", async () => {
  const { code, out, err } = await runCli(
    "import",
    "docs/examples/raft/mapping.sql",
    "docs/examples/raft",
  );
  assertEquals([code, err], [0, ""]);
  assertMatch(out, /^trace version=2 [^]*\nstore [^]*\ncommit-acked /);
});
