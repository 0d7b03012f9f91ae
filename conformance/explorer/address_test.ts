import { assert, assertEquals, assertThrows } from "@std/assert";
import { addressOf, placeOf, storyPlace } from "./address.ts";
import { stories, tellingOf } from "./stories.ts";

Deno.test("each step of a story has a short address that leads back to it", () => {
  for (const story of stories) {
    for (const variant of [undefined, story.weakening?.mutant]) {
      for (const i of tellingOf(story, variant).steps.keys()) {
        const place = storyPlace(story, i + 1, !!variant);
        assert(addressOf(place).length < 36, addressOf(place));
        assertEquals(placeOf(addressOf(place)), place);
      }
    }
  }
});

Deno.test("off the steps of a story, the address has the path", () => {
  const address = "story=quorum&cluster/crash%20a1";
  assertEquals(addressOf(placeOf(address)), address);
});

Deno.test("the name of a scope is an address", () => {
  assertEquals(placeOf("postgres-async"), placeOf("postgres-async/"));
});

Deno.test("a wrong step of a story is called so", () => {
  assertThrows(() => placeOf("story=quorum&last"), URIError, "story quorum has no step last");
});

Deno.test("the address of a live run counts its ticks, up to a limit", () => {
  const trail = { system: "live", path: ["tick", "tick", "crash a1", "tick"] };
  assertEquals(addressOf({ trail }), "live/2,crash%20a1,1");
  assertEquals(placeOf(addressOf({ trail })), { trail });
  assertThrows(() => placeOf("live/99999999999"), URIError, "at most");
});
