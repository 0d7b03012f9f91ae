/**
 * The explorer can show every scope, wherever a reader clicks.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { scopes } from "../../spec/verification.ts";
import { Engine } from "../explorer/engine/engine.ts";
import { seededRandom } from "../random.ts";

for (const system of Object.keys(scopes)) {
  Deno.test(`random walks through ${system} give frames without a violation`, () => {
    const [engine, random] = [new Engine(), seededRandom(1)];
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
