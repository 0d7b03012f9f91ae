/**
 * The tests of the five charts, beside the picture and in their own view. `browser.ts` runs them.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Page } from "playwright-core";
import { mechanismCharts } from "../chart/mechanisms.ts";
import { addressOf, storyPlace } from "../address.ts";
import { stories } from "../stories.ts";
import { addressIn, click, press, sees, settled, SIZES, type Tests, visit } from "./chromium.ts";

/** The names of the highlighted innermost states, each followed by its badge. */
async function activeStates(page: Page): Promise<string[]> {
  await page.locator(".sheet[aria-busy=false] svg").waitFor();
  return await page.locator(".sheet .active:has(> .box)").evaluateAll((states: SVGElement[]) =>
    states.map((state) => {
      const badge = document.querySelector(`.occupants[data-of="${state.dataset.state}"]`);
      return `${state.querySelector(".name")!.textContent} ${badge?.textContent ?? ""}`.trim();
    })
  );
}

const boxOf = async (page: Page, selector: string) => (await page.locator(selector).boundingBox())!;

export const CHARTED: Tests = {
  async "every story of the explorer shows its whole chart beside the picture, in legible text"(
    page,
  ) {
    for (const story of stories) {
      await visit(page, addressOf(storyPlace(story, 3)));
      assert((await activeStates(page)).length > 0, story.id);
      assertEquals(await page.getByLabel("Chart", { exact: true }).inputValue(), story.mechanism);
      const stage = await boxOf(page, ".stage");
      const sheet = await boxOf(page, ".sheet");
      const chart = await boxOf(page, ".sheet svg");
      const scale = chart.width / Number(await page.locator(".sheet svg").getAttribute("width"));
      assert(
        stage.x + stage.width <= sheet.x && sheet.y + sheet.height <= SIZES.laptop.height,
        story.id,
      );
      assert(chart.width <= sheet.width + 1 && chart.height <= sheet.height + 1, story.id);
      assert(scale >= 0.85, `${story.id} is drawn at ${scale} of its size`);
    }
  },
  async "the active states of the chart in the explorer follow the story, forwards and back"(
    page,
  ) {
    await visit(page, "story=order&2");
    assertEquals(await activeStates(page), ["lackingQuorum oldest: T1"]);
    await visit(page, "story=order&4");
    await press(page, "j");
    assertEquals(await activeStates(page), ["idle w1"]);
    await sees(page, ".sheet .taken", "client");
    await press(page, "j");
    assertEquals(await activeStates(page), ["behindEarlier oldest: T4"]);
    await press(page, "k", "k");
    assertEquals(await activeStates(page), ["lackingQuorum oldest: T1"]);
  },
  async "the chart in the explorer names the fenced segments, and can be switched"(page) {
    await visit(page, "story=fence&2");
    assert((await activeStates(page)).includes("fenced b1, b2, c1, c2"));
    await page.getByLabel("Chart", { exact: true }).selectOption("failover");
    await settled(page);
    await sees(page, ".sheet .active[data-state$=collecting]", "collecting");
  },
  async "the chart beside the explorer's live cluster follows a backtrack"(page) {
    await visit(page, "live/30");
    await click(page, "Backtrack");
    await sees(page, ".sheet .active[data-state$=closing]", "closing");
    await visit(page, `${await addressIn(page)},16`);
    await page.locator(".sheet [role=button]", { hasText: "forward" }).click();
    await sees(page, ".sheet .taken", "forward");
  },
  async "the explorer lists the five charts with their summaries, and each is stepped by clicking"(
    page,
  ) {
    for (const { name, root } of Object.values(mechanismCharts())) {
      await visit(page, addressOf({ chart: name }));
      await sees(page, ".mechanisms .chosen", root.description!);
      const start = await activeStates(page);
      await page.locator(".sheet [data-tip^='Go to']").first().click();
      assert(`${await activeStates(page)}` !== `${start}`, name);
      await click(page, "Back");
      assertEquals(await activeStates(page), start);
    }
  },
};
