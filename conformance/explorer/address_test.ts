import { assert, assertEquals, assertThrows } from "@std/assert";
import { addressOf, placeOf, storyPlace } from "./address.ts";
import { stories, tellingOf } from "./stories.ts";

Deno.test("each step of a story has a short address that leads back to it", () => {
  for (const story of stories) {
    for (const variant of [undefined, story.weakening.mutant]) {
      for (const i of tellingOf(story, variant).steps.keys()) {
        const place = storyPlace(story, i + 1, !!variant);
        assert(addressOf(place).length < 32, addressOf(place));
        assertEquals(placeOf(addressOf(place)), place);
      }
    }
  }
});

Deno.test("off the steps of a story, the address has the path", () => {
  const address = "story=quorum&small/volume.creates,a1.crashes";
  assertEquals(addressOf(placeOf(address)), address);
});

Deno.test("the name of a scope is an address", () => {
  assertEquals(placeOf("postgres-async"), placeOf("postgres-async/"));
});

Deno.test("a wrong step of a story is called so", () => {
  assertThrows(() => placeOf("story=quorum&last"), URIError, "story quorum has no step last");
});
