import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { System } from "../../model/checker/mod.ts";
import { storageScopes } from "../../model/basics.ts";
import { storageSystem } from "../../model/mod.ts";
import { neighbourScopes } from "../search/neighbour_scopes.ts";
import { systemOfScope } from "../search/scopes.ts";
import { neighbourMachineLaws } from "../testing/neighbour_laws.ts";
import { messageFlawsIn } from "../testing/traffic.ts";

const SCOPES = "undo-alone failover-narrow replica reads scrub hydration repair pipeline " +
  "recovery-joint backtrack-window backup-retention clone-rewound " +
  "life-stops life-deletion life-instances life-statuses growth backup cold-write " +
  "failover-follow reads-replacement failover-endpoints small undo-reads az-given-up az-plus-one " +
  "backup-faults backup-backtrack";

/**
 * A system that backtracks to the start of the log, since short walks rarely reach later targets.
 */
function earlyBacktrack(): System {
  const { bounds } = storageScopes["backtrack-recovery"]!;
  return storageSystem("early", { ...bounds, recovery: { ...bounds.recovery!, backtrackTo: 0n } });
}

it("in the model, machines send every message, some machine handles it, and nodes share data only by messages", () => {
  const systems = [...SCOPES.split(" ").map((scope) => systemOfScope(scope)), earlyBacktrack()];
  assertEquals(messageFlawsIn(systems), {
    madeUpByAMove: [],
    handledByNobody: [],
    carriedByAMove: [],
  });
});

// `scopes.ts` checks that some scope takes every transition of these machines.
describe("the state machines that model non-Aurora databases obey the project's rules for writing models", () => {
  neighbourMachineLaws(Object.values(neighbourScopes));
});
