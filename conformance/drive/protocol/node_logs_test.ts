import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { reasonOfExitIn } from "./node_logs.ts";

const repeated = (line: string) => Array.from({ length: 10 }, () => line);

it("an error that a server has outlived is not the reason of its exit", () => {
  assertEquals(reasonOfExitIn(["failed to raise a limit", "listening", "serving"]), undefined);
  assertEquals(reasonOfExitIn(["WARN failed to dial n2", "error: bad log"]), "error: bad log");
  assertEquals(reasonOfExitIn(["failed to dial n2", "fatal: bad log"]), "fatal: bad log");
});

it("the reason of an exit is found above a long stack trace", () => {
  assertEquals(reasonOfExitIn(["panic: bad log", ...repeated("main.run()")]), "panic: bad log");
  assertEquals(reasonOfExitIn(["IOException: log", ...repeated("\tat run")]), "IOException: log");
});
