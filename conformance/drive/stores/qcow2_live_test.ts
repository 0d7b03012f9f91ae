/** Drives qcow2 images. Needs the programs of QEMU, so only `deno task test:live` runs it. */
import { assertCaught, assertPasses } from "../testing/adapters.ts";
import { MISCONFIGURATIONS, open } from "./qcow2.ts";

Deno.test("qcow2 disk images pass every applicable scenario when they are operated safely", (t) =>
  assertPasses(t, () => open({})));

/** For each misconfiguration, a scenario that catches it and the rule that it violates there. */
const CAUGHT_BY: Readonly<Record<string, readonly [scenario: string, ...rules: string[]]>> = {
  // Which rule is violated depends on whether the first leaked commit overlapped the cloning.
  "write-to-backing-file": [
    "clone-outlives-source",
    "clones-are-isolated",
    "clone-keeps-fork-state",
  ],
  "commit-into-shared-base": ["source-outlives-clone", "clones-are-isolated"],
  "delete-backing-file": ["clone-outlives-source", "store-makes-progress"],
  "rebase-with-snapshots": ["clone-backtracks", "backtrack-restores-mark"],
};

for (const misconfig of Object.keys(MISCONFIGURATIONS)) {
  const [scenario, ...rules] = CAUGHT_BY[misconfig]!;
  Deno.test(`qcow2 images with the operator mistake ${misconfig} fail the scenario ${scenario}`, () =>
    assertCaught(() => open({ misconfig }), scenario, ...rules));
}
