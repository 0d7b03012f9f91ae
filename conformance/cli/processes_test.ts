import { assertEquals } from "@std/assert";
import { allStopped, runToEnd } from "./processes.ts";

Deno.test("running a program that cannot be started returns a failure, and does not throw", async () => {
  for (const program of ["", "no-such-program", "deno.json/x"]) {
    assertEquals((await runToEnd(program, [])).success, false);
  }
});

Deno.test("a process counts as paused by SIGSTOP only when all its threads are stopped", () => {
  assertEquals(allStopped("7 (deno) T 1 7\n8 (V8 Worker) T 1 7\n"), true);
  assertEquals(allStopped("7 (deno) T 1 7\n8 (V8 Worker) S 1 7\n"), false);
});

Deno.test("a process that has exited does not count as paused by SIGSTOP", () => {
  assertEquals(allStopped(""), false);
});

Deno.test("a program name with parentheses is not mistaken for the state in /proc/PID/stat", () => {
  assertEquals(allStopped("7 (a) T b) S 1 7\n"), false);
});
