/** Drives NATS through the example adapter. Only `deno task test:live` runs it. */
import { fileURLToPath } from "node:url";
import { assertCaught, assertPasses } from "../../testing/adapters.ts";

const ADAPTER = fileURLToPath(new URL("../../../docs/examples/nats_adapter.py", import.meta.url));

/**
 * A NATS election takes several seconds, so only a few scenarios run. They use every request of the
 * adapter. None is random, because some random schedules hit a bug of NATS 2.9.10: see findings/.
 */
const SCENARIOS = ["concurrent-commits", "power-loss", "writer-crashes", "slow-nodes"];

Deno.test("a NATS stream with file storage passes four fault scenarios, including power loss", (t) =>
  assertPasses(t, () => ["python3", ADAPTER], SCENARIOS));

Deno.test("a NATS stream with memory storage loses commits when all servers crash", () =>
  assertCaught(() => ["python3", ADAPTER, "--memory"], "power-loss", "commit-is-never-lost"));
