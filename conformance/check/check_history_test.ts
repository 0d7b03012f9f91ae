import { assertEquals, assertStringIncludes } from "@std/assert";
import type { Level } from "../../spec/history/mod.ts";
import { historyOf } from "../../spec/history/testing/histories.ts";
import { PLAIN_PAGE } from "../cli/terminal.ts";
import { fileText } from "./report/text.ts";
import { runCli } from "../cli/testing/commands.ts";
import { checkHistoryBytes } from "./check_history.ts";

function reportOn(history: string, ending = "", consistency?: Level) {
  const lines = historyOf(history).map((event) => `${JSON.stringify(event)}\n`);
  return checkHistoryBytes(new Blob([...lines, ending]).stream(), { consistency });
}

Deno.test("a client history that is cut off reports only the violations that its rest cannot undo", async () => {
  const cases = [
    ["x+1; x+2; x=2", "serializable", "commit-is-never-lost"],
    ["x+1; x=", "strict-serializable", "writer-is-strictly-serializable"],
    ["x+1; crash n1; x=", "serializable", ""],
    ["x=1", "serializable", ""],
    ["x+1; x+1", "serializable", ""],
  ] as const;
  for (const [history, level, rules] of cases) {
    const { verdict, invariants, error } = await reportOn(history, '{"type":"inv', level);
    assertEquals(
      [verdict, invariants.map(({ id }) => id).join(), error?.line],
      [rules ? "violated" : "unreadable", rules, historyOf(history).length + 1],
    );
  }
});

Deno.test("a client history without reads is told to end with a read of every key", async () => {
  assertStringIncludes(
    fileText(await reportOn("x+1"), PLAIN_PAGE),
    "no read has followed a commit",
  );
});

Deno.test("`check` says when an option is meant for the other kind of file", async () => {
  const only = await runCli(
    "check",
    "docs/examples/long_fork.edn",
    "--only=writer-is-serializable",
  );
  assertStringIncludes(only.err, "is a rule of client histories");
  const level = await runCli("check", "docs/examples/first.trace", "--consistency=serializable");
  assertStringIncludes(level.err, "--consistency had no effect");
});
