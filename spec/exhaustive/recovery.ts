import { assertEquals, assertGreater } from "@std/assert";
import { explore } from "../../checker/mod.ts";
import { storageScopes } from "../../model/basics.ts";
import { recovery, storageMachines, storageSystem, writerConfig } from "../../model/mod.ts";
import { observableStorage } from "../projection.ts";
import { checkableInvariants, modelProperties } from "../properties.ts";

Deno.test("that a write quorum is fenced before anybody is asked is more than the invariants need", () => {
  const { bounds } = storageScopes["recovery"]!;
  const hasty = recovery(writerConfig(bounds)).provide({
    guards: { isFenced: ({ context }) => Object.keys(context.fenced).length > 0 },
  });
  const machines = { ...storageMachines(bounds), recovery: hasty };
  const system = observableStorage(storageSystem("hasty", bounds, machines));
  const found = explore(system, { properties: modelProperties(system, checkableInvariants) });
  assertEquals([found.violation, found.complete], [undefined, true]);
  assertGreater(found.checks["D1"]!, 0);
  assertGreater(found.states, 20_000);
});
