import { assert, assertEquals, assertThrows } from "@std/assert";
import { addressOf, parseAddress, storyPlace } from "./address.ts";
import { stories, tellingOf } from "./stories.ts";

Deno.test("each step of a story of the explorer has a short URL that parses back to that step", () => {
  for (const story of stories) {
    for (const variant of [undefined, story.weakening?.mutant]) {
      for (const i of tellingOf(story, variant).steps.keys()) {
        const place = storyPlace(story, i + 1, !!variant);
        assert(addressOf(place).length < 36, addressOf(place));
        assertEquals(parseAddress(addressOf(place)), place);
      }
    }
  }
});

Deno.test("an explorer URL lists the steps taken once the user departs from a story's script", () => {
  const address = "story=quorum&cluster/crash%20a1";
  assertEquals(addressOf(parseAddress(address)), address);
});

Deno.test("an explorer URL may name a scope with or without a trailing slash", () => {
  assertEquals(parseAddress("postgres-async"), parseAddress("postgres-async/"));
});

Deno.test("an explorer URL with a nonexistent story step is rejected, and the error names it", () => {
  assertThrows(() => parseAddress("story=quorum&last"), URIError, "story quorum has no step last");
});

Deno.test("an explorer URL encodes consecutive simulation ticks as a count, up to a limit", () => {
  const trail = { system: "live", path: ["tick", "tick", "crash a1", "tick"] };
  assertEquals(addressOf({ trail }), "live/2,crash%20a1,1");
  assertEquals(parseAddress(addressOf({ trail })), { trail });
  assertThrows(() => parseAddress("live/99999999999"), URIError, "at most");
});
