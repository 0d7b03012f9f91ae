import { assert, assertEquals } from "@std/assert";
import { Engine } from "./engine/engine.ts";
import type { Frame } from "./frame.ts";
import { stories, storyPath, tellingOf } from "./stories.ts";

const engine = new Engine();

/** The frame after so many steps of a story or of its weakened run. Default: at its end. */
function frameOf(id: string, { isWeakened = false, step = Infinity } = {}): Frame {
  const story = stories.find((one) => one.id === id)!;
  const variant = isWeakened ? story.weakening.mutant : undefined;
  const path = storyPath(tellingOf(story, variant), step);
  return engine.frame({ system: story.scope, path, ...variant && { variant } });
}

const violatedIn = ({ lamps }: Frame) =>
  lamps.flatMap(({ code, violation }) => violation ? [code] : []);

for (const { id, weakening: { violates } } of stories) {
  Deno.test(`the story ${id} violates nothing, and ${violates} once it is weakened`, () => {
    assertEquals(violatedIn(frameOf(id)), []);
    const violated = violatedIn(frameOf(id, { isWeakened: true }));
    assert(violated.includes(violates), `it violates only [${violated}]`);
  });
}
