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

const volumeIn = (...at: Parameters<typeof frameOf>) => frameOf(...at).scene!.volumes[0]!;
const stripsIn = (...at: Parameters<typeof frameOf>) =>
  volumeIn(...at).groups[0]!.copies.map(({ cells }) => cells.join(" "));

Deno.test("a transaction commits or waits in the picture where a sentence says so", () => {
  const said = stories.flatMap((story) =>
    [undefined, story.weakening.mutant].flatMap((variant) =>
      tellingOf(story, variant).steps.flatMap(([, sentence], i) => {
        const [, txn, verb] = /(T\d) (is committed|commits|still waits)/.exec(sentence) ?? [];
        return txn
          ? [{ id: story.id, isWeakened: !!variant, step: i + 1, txn, verb, sentence }]
          : [];
      })
    )
  );
  assert(said.length > 0);
  for (const { id, txn, verb, sentence, ...at } of said) {
    const { state } = volumeIn(id, at).commits.find((one) => one.txn === txn)!;
    assertEquals(state, verb === "still waits" ? "waits" : "committed", sentence);
  }
});

Deno.test("a hole, gossip and a fence are in the picture", () => {
  assertEquals(stripsIn("gossip", { step: 6 }).at(-1), "hole acked");
  assertEquals(stripsIn("gossip", { step: 7 }).at(-1), "fetched acked");
  assertEquals(stripsIn("fence", { step: 6 }), ["acked", "refused", "refused"]);
});

Deno.test("an annulled record stays on a copy until that hears of the truncation", () => {
  assertEquals(stripsIn("crash", { step: 9 }).at(-1), "other stale");
  assertEquals(stripsIn("crash").at(-1), "other other");
});

Deno.test("a commit shows as lost after a wrong recovery, and as undone after a backtrack", () => {
  assertEquals(volumeIn("fence", { isWeakened: true }).commits, [{ txn: "T1", state: "lost" }]);
  assertEquals([2, 6, 7].map((step) => volumeIn("backtrack", { step }).commits[1]!.state), [
    "committed",
    "undone",
    "undone",
  ]);
});

Deno.test("a read is shown in its own step only, also where the next is of another volume", () => {
  assertEquals([9, 10].map((step) => frameOf("clone", { step }).scene!.volumes[1]!.read), [
    "read: page p1 as of record 1",
    undefined,
  ]);
});

Deno.test("every move of a story is offered as a choice, also a read", () => {
  for (const story of stories) {
    const path = storyPath(story);
    for (const [at, move] of path.entries()) {
      const { choices } = engine.frame({ system: story.scope, path: path.slice(0, at) });
      assert(choices.some((one) => one.move === move), `${story.id}: ${move}`);
    }
  }
});

Deno.test("a false SCL does not fill the hole below it", () => {
  const { cells, scl } = volumeIn("gossip", { isWeakened: true }).groups[0]!.copies.at(-1)!;
  assertEquals([cells, scl], [["hole", "stored"], 1]);
});

Deno.test("of several transitions for one event, the frame names the one that was taken", () => {
  const taken = (step: number) =>
    frameOf("clone", { step }).actors.find(({ name }) => name === "pages")!.taken;
  assertEquals(
    [2, 5, 8].map(taken),
    [0, 1, 2].map((nth) => [{ state: "pages", event: "apply", nth }]),
  );
});
