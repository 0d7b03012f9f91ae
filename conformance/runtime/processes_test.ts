import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import {
  allStopped,
  ChildProcess,
  Interrupted,
  isStopped,
  ProcessError,
  runToEnd,
  sleep,
  Timeouts,
} from "./processes.ts";

const shell = (script: string, timeouts = new Timeouts()) =>
  new ChildProcess("sh", { args: ["-c", script], name: "the shell", timeouts });

Deno.test("a child that ignores the signal at first is sent it again", async () => {
  const child = shell("trap '' QUIT; sleep 0.3; trap 'exit 0' QUIT; while :; do sleep 0.1; done");
  const began = performance.now();
  await child.end("SIGQUIT");
  assert(performance.now() - began < 5000, "it had to be killed");
});

Deno.test("a frozen child is ended by force", async () => {
  const child = shell("exec sleep 60");
  child.signal("SIGSTOP");
  await child.end();
  assertThrows(() => Deno.kill(child.pid, "SIGCONT"), Deno.errors.NotFound);
});

Deno.test("a child that ends by itself is a failure, with its standard error", async () => {
  const timeouts = new Timeouts();
  const child = shell("echo 'disk full' >&2; exit 3", timeouts);
  await child.ended;
  await assertRejects(
    () => timeouts.until("nothing", () => false),
    ProcessError,
    "the shell ended with 3: disk full",
  );
});

Deno.test("a child that was interrupted counts as an interrupt by the user", async () => {
  const timeouts = new Timeouts();
  const child = shell("exec sleep 60", timeouts);
  child.signal("SIGTERM");
  await child.ended;
  await assertRejects(() => timeouts.until("nothing", () => false), Interrupted);
});

Deno.test("a child that was asked to end is no failure", async () => {
  const timeouts = new Timeouts();
  await shell("exec sleep 60", timeouts).end();
  timeouts.check();
});

Deno.test("a program that cannot be started has no success", async () => {
  for (const program of ["", "no-such-program", "deno.json/x"]) {
    assertEquals((await runToEnd(program, [])).success, false);
  }
});

Deno.test("a wait ends when what it waits for has come true", async () => {
  let asked = 0;
  await new Timeouts().until("the third question", () => {
    asked++;
    return asked === 3;
  });
  assertEquals(asked, 3);
});

Deno.test("a wait that takes too long says for what", async () => {
  const wait = new Timeouts().until("nothing", () => false, 0.01);
  await assertRejects(() => wait, ProcessError, "waited 0.01 s for nothing");
});

Deno.test("a failure elsewhere ends a wait, and the first failure is the one told", async () => {
  const timeouts = new Timeouts();
  const wait = timeouts.until("nothing", () => false);
  timeouts.fail(new ProcessError("node a1 ended"));
  timeouts.fail(new ProcessError("PostgreSQL ended"));
  await assertRejects(() => wait, ProcessError, "node a1 ended");
});

Deno.test("a wait ends when the user interrupts it", async () => {
  const stop = new AbortController();
  const wait = new Timeouts(stop.signal).until("nothing", () => false);
  stop.abort();
  await assertRejects(() => wait, Interrupted);
});

Deno.test("an error is explained by what went wrong elsewhere, even if that is told a moment later", async () => {
  const timeouts = new Timeouts();
  const explained = timeouts.explain(new Error("connection lost"));
  timeouts.fail(new ProcessError("PostgreSQL ended"));
  await assertRejects(() => explained, ProcessError, "PostgreSQL ended");
});

Deno.test("an error that nothing else explains stays what it is", async () => {
  await assertRejects(() => new Timeouts().explain(new Error("a mistake")), Error, "a mistake");
});

Deno.test("a process is stopped when every thread of it is", () => {
  assertEquals(allStopped("7 (deno) T 1 7\n8 (V8 Worker) T 1 7\n"), true);
  assertEquals(allStopped("7 (deno) T 1 7\n8 (V8 Worker) S 1 7\n"), false);
});

Deno.test("a process that is gone is not stopped", () => {
  assertEquals(allStopped(""), false);
});

Deno.test("the name of a program cannot pass for its state", () => {
  assertEquals(allStopped("7 (a) T b) S 1 7\n"), false);
});

Deno.test("a live process is seen to stop", async () => {
  const child = new Deno.Command("sleep", { args: ["60"] }).spawn();
  try {
    assertEquals(await isStopped(child.pid), false);
    child.kill("SIGSTOP");
    while (!await isStopped(child.pid)) await sleep(1);
  } finally {
    child.kill("SIGKILL");
    await child.status;
  }
});
