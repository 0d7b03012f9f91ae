/**
 * The tests that nothing jumps from one step to the next, which `browser.ts` runs.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Page } from "playwright-core";
import { addressOf, storyPlace } from "../address.ts";
import { stories, tellingOf } from "../stories.ts";
import { click, ETCD, press, SIZES, type Tests, visit } from "./chromium.ts";

/** By name: where the panels, the buttons, the rows and the lamps are on the page. */
const placesOf = (page: Page) =>
  page.evaluate(() => {
    scrollTo(0, 0);
    const parts = [".panel", ".controls", ".az", ".writer", ".pages", ".choices dt", ".lamp"];
    return parts.flatMap((part) =>
      [...document.querySelectorAll(part)].map((one, i) => {
        const { left, top } = one.getBoundingClientRect();
        const name = part === ".choices dt"
          ? one.textContent
          : part === ".lamp"
          ? one.textContent.split(" ")[1]
          : i;
        return [`${part} ${name}`, `${Math.round(left)} ${Math.round(top)}`] as const;
      })
    );
  });

/** Parts may come and go, but none may ever stand in another place. */
async function assertSteady(page: Page, address: string, steps: number): Promise<void> {
  await visit(page, address);
  const known = new Map(await placesOf(page));
  for (let step = 2; step <= steps; step++) {
    await press(page, "j");
    for (const [name, place] of await placesOf(page)) {
      assertEquals(place, known.get(name) ?? place, `${address}, step ${step}: ${name}`);
      known.set(name, place);
    }
  }
}

export const STEADY: Tests = {
  ...Object.fromEntries((["laptop", "phone"] as const).map((size) => [
    `nothing moves on a ${size}: in any story, weakened or not, or along a trace`,
    async (page: Page) => {
      // The first story is opened at another width, and weakened runs in a font that no style expects.
      await visit(page, "story=");
      await page.setViewportSize(SIZES[size]);
      await page.evaluate(() => new Promise(requestAnimationFrame));
      for (const story of stories) {
        for (const variant of [undefined, story.weakening.mutant]) {
          const { length } = tellingOf(story, variant).steps;
          await assertSteady(page, addressOf(storyPlace(story, 1, !!variant)), length);
          await page.evaluate(
            (font) => document.body.style.fontFamily = font,
            variant ? "" : "monospace",
          );
        }
      }
      await assertSteady(page, addressOf({ trace: ETCD, at: 100 }), 20);
    },
  ])),
  async "an actor that has nothing left to do keeps its row"(page) {
    await visit(page, "small/volume.creates");
    const rows = await page.locator(".choices dt").allTextContents();
    await click(page, "AZ A goes down");
    assertEquals(await page.locator(".choices dt").allTextContents(), rows);
  },
  async "on a phone the question of the first story does not cover the copy that is left"(page) {
    await page.setViewportSize(SIZES.phone);
    for (const isWeakened of [false, true]) {
      await visit(page, addressOf(storyPlace(stories[0]!, Infinity, isWeakened)));
      await page.evaluate(() => scrollTo(0, 0));
      const copy = (await page.locator(".copy", { hasText: /^[^a-z]*c1/ }).boundingBox())!;
      const question = (await page.locator(".question").boundingBox())!;
      assert(copy.y + copy.height <= question.y, `${copy.y + copy.height} > ${question.y}`);
    }
  },
  async "another width keeps the zoom of a trace"(page) {
    await visit(page, addressOf({ trace: ETCD, at: 100 }));
    await click(page, "Whole run");
    await page.setViewportSize(SIZES.tablet);
    await page.locator("canvas").click();
    const at = Number(await page.getByRole("slider").inputValue());
    assert(Math.abs(at - 703) < 5, `the middle of the diagram is event ${at}`);
  },
};
