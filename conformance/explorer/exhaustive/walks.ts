/**
 * Tests that the explorer can show every scope, whichever moves the user chooses.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { scopes } from "../../../spec/verification.ts";
import { LIVE, TICK } from "../address.ts";
import { ExplorerEngine } from "../engine/engine.ts";
import { seededRandom } from "../../cli/random.ts";
import type { ClusterStep } from "../../../model/simulation/mod.ts";

for (const system of Object.keys(scopes)) {
  Deno.test(`random steps in the explorer violate no invariant in the scope ${system}`, () => {
    const engine = new ExplorerEngine();
    const random = seededRandom(1);
    let path: string[] = [];
    for (let step = 0; step < 40; step++) {
      const { lamps, choices, changes, actors } = structuredClone(engine.frame({ system, path }));
      assertEquals(lamps.filter(({ violation }) => violation), [], `${path}`);
      assertEquals(actors.flatMap(({ refusing }) => refusing).filter(({ rule }) => !rule), []);
      assert(!/undefined|\[object/.test(`${changes}`), `${changes}`);
      path = choices.length > 0 ? [...path, choices[random(choices.length)]!.move] : [];
    }
  });
}

const isDestroy = (move: string) => move.startsWith("destroy" satisfies ClusterStep["do"]);

Deno.test("random faults in the explorer's cluster lose no commit if at most three disks are lost", () => {
  for (let seed = 1; seed <= 6; seed++) {
    const engine = new ExplorerEngine();
    const random = seededRandom(seed);
    const path = [] as string[];
    for (let step = 0; step < 150; step++) {
      const { lamps, choices, loss } = engine.frame({ system: LIVE, path });
      assertEquals([loss, ...lamps.filter(({ violation }) => violation)], [undefined], `${path}`);
      const destroyed = path.filter((move) => isDestroy(move)).length;
      const clicks = choices.filter(({ on, move }) => on && (destroyed < 3 || !isDestroy(move)));
      path.push(random(6) === 0 ? clicks[random(clicks.length)]!.move : TICK);
    }
  }
});
