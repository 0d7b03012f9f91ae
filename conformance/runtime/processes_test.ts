import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  allStopped,
  ChildProcess,
  Interrupted,
  ProcessError,
  runToEnd,
  Timeouts,
} from "./processes.ts";

const shell = (script: string, timeouts = new Timeouts()) =>
  new ChildProcess("sh", { args: ["-c", script], name: "the shell", timeouts });

Deno.test("a child process that ignores the first stop signal is sent the signal again", async () => {
  const child = shell("trap '' QUIT; sleep 0.3; trap 'exit 0' QUIT; while :; do sleep 0.1; done");
  const began = performance.now();
  await child.end("SIGQUIT");
  assert(performance.now() - began < 5000, "it had to be killed");
});

Deno.test("a child process that is frozen with SIGSTOP is killed when it must end", async () => {
  const child = shell("exec sleep 60");
  child.signal("SIGSTOP");
  await child.end();
  assertThrows(() => Deno.kill(child.pid, "SIGCONT"), Deno.errors.NotFound);
});

Deno.test("an unexpected exit of a child process is an error that quotes its standard error", async () => {
  const timeouts = new Timeouts();
  const child = shell("echo 'disk full' >&2; exit 3", timeouts);
  await child.ended;
  await assertRejects(
    () => timeouts.until("nothing", () => false),
    ProcessError,
    "the shell ended with 3: disk full",
  );
});

Deno.test("a child process that dies of SIGTERM counts as an interrupt by the user", async () => {
  const timeouts = new Timeouts();
  const child = shell("exec sleep 60", timeouts);
  child.signal("SIGTERM");
  await child.ended;
  await assertRejects(() => timeouts.until("nothing", () => false), Interrupted);
});

Deno.test("a child process that was asked to end is not reported as a failure", async () => {
  const timeouts = new Timeouts();
  await shell("exec sleep 60", timeouts).end();
  timeouts.check();
});

Deno.test("running a program that cannot be started returns a failure, and does not throw", async () => {
  for (const program of ["", "no-such-program", "deno.json/x"]) {
    assertEquals((await runToEnd(program, [])).success, false);
  }
});

Deno.test("waiting for a condition polls until the condition is true", async () => {
  let asked = 0;
  await new Timeouts().until("the third question", () => {
    asked++;
    return asked === 3;
  });
  assertEquals(asked, 3);
});

Deno.test("waiting for a condition fails on timeout with an error that names the condition", async () => {
  const wait = new Timeouts().until("nothing", () => false, 0.01);
  await assertRejects(() => wait, ProcessError, "waited 0.01 s for nothing");
});

Deno.test("waiting for a condition is aborted with the first reported failure of a child process", async () => {
  const timeouts = new Timeouts();
  const wait = timeouts.until("nothing", () => false);
  timeouts.fail(new ProcessError("node a1 ended"));
  timeouts.fail(new ProcessError("PostgreSQL ended"));
  await assertRejects(() => wait, ProcessError, "node a1 ended");
});

Deno.test("waiting for a condition is aborted when the user interrupts the command", async () => {
  const stop = new AbortController();
  const wait = new Timeouts(stop.signal).until("nothing", () => false);
  stop.abort();
  await assertRejects(() => wait, Interrupted);
});

Deno.test("if a server exits just after its connection is lost, the error reports the exit", async () => {
  const timeouts = new Timeouts();
  const explained = timeouts.explain(new Error("connection lost"));
  timeouts.fail(new ProcessError("PostgreSQL ended"));
  await assertRejects(() => explained, ProcessError, "PostgreSQL ended");
});

Deno.test("the supervisor of child processes rethrows an error unchanged if no child has failed", async () => {
  await assertRejects(() => new Timeouts().explain(new Error("a mistake")), Error, "a mistake");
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
