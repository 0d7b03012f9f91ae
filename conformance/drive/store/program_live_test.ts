/** Drives the example adapter in Python on the testbed. Needs redis-server, python3 and root. */
import { assertRejects } from "@std/assert";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { assertCaught, assertPasses, resultsOf } from "../../testing/adapters.ts";
import { AdapterError } from "../protocol/protocol.ts";

const ADAPTER = fileURLToPath(new URL("../../../docs/examples/redis_adapter.py", import.meta.url));
const SCENARIOS = ["power-cut-under-load", "power-cut-after-first-commit"];

Deno.test("Redis with `appendfsync always` survives power cuts when tested through an adapter written in Python", (t) =>
  assertPasses(t, ["python3", ADAPTER], SCENARIOS));

Deno.test("Redis with appendfsync everysec loses commits in a power cut", () =>
  assertCaught(["python3", ADAPTER, "everysec"], SCENARIOS, "commit-is-never-lost"));

/** For each mistake: the Python statement that makes it in `start`, and a part of the error. */
const MISTAKES = {
  "exits": ["import os; os._exit(7)", "python3 ended with exit code 7"],
  "prints a log line": ['print("starting", flush=True)', "python3 wrote a line that is not JSON"],
  "answers start without a command": ["return {}", 'wrong reply to start: "command" is missing'],
} as const;

for (const [mistake, [statement, message]] of Object.entries(MISTAKES)) {
  Deno.test(`the fault injector's error names the cause when a user's database adapter ${mistake}`, async () => {
    const source = readFileSync(ADAPTER, "utf8").replace(/^def start.*\n/m, `$&    ${statement}\n`);
    const run = () => resultsOf(["python3", "-c", source], SCENARIOS.slice(0, 1));
    await assertRejects(run, AdapterError, message);
  });
}
