/**
 * The tests of the charts of the mechanisms, beside the picture and in their own view. `browser.ts` runs them.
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

type Area = Awaited<ReturnType<typeof boxOf>>;

/** Is one area within another, give or take a pixel? */
function isWithin(inner: Area, outer: Area): boolean {
  return inner.x >= outer.x - 1 && inner.x + inner.width <= outer.x + outer.width + 1 &&
    inner.y >= outer.y - 1 && inner.y + inner.height <= outer.y + outer.height + 1;
}

export const CHARTED: Tests = {
  async "on a phone, the chart of each mechanism opens whole within the window, and can be zoomed"(
    page,
  ) {
    for (const size of [SIZES.phone, { width: 390, height: 844 }]) {
      await page.setViewportSize(size);
      for (const name of Object.keys(mechanismCharts())) {
        await visit(page, addressOf({ chart: name }));
        await activeStates(page);
        const chart = await boxOf(page, ".sheet svg");
        assert(isWithin(chart, await boxOf(page, ".sheet")), `${name} is cut off`);
        assert(isWithin(chart, { x: 0, y: 0, ...size }), `${name} needs scrolling`);
      }
    }
    const whole = await boxOf(page, ".sheet svg");
    await click(page, "Zoom in");
    assert((await boxOf(page, ".sheet svg")).width > whole.width);
  },
  async "on a phone, the chart of a story and the chart of a whole machine open whole"(page) {
    await page.setViewportSize(SIZES.phone);
    for (const address of ["story=quorum&3", "postgres/T1.changes.x"]) {
      await visit(page, address);
      await activeStates(page);
      assert(isWithin(await boxOf(page, ".sheet svg"), await boxOf(page, ".sheet")), address);
    }
  },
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
    await sees(page, ".sheet .active[data-state$=sealing]", "sealing");
    await visit(page, `${await addressIn(page)},20`);
    await page.locator(".sheet [role=button]", { hasText: "forward" }).click();
    await sees(page, ".sheet .taken", "forward");
  },
  async "a writer that is cut off from its disks is replaced, and the chart in the explorer says why"(
    page,
  ) {
    await visit(page, "live/20");
    await page.getByRole("button", { name: "w1", exact: true }).click();
    await page.locator(".menu button", { hasText: "is cut off from its disks" }).click();
    await settled(page);
    await sees(page, ".instance.cut-off", "cut off");
    await sees(page, "main", "w1 is cut off from its disks, and cannot commit");
    await visit(page, `${await addressIn(page)},39`);
    await sees(page, ".sheet .taken", "cutOff: it lives");
    await sees(page, ".sheet .active[data-state$=promoting]", "promoting");
    await visit(page, `${await addressIn(page)},20`);
    await sees(page, ".instance.writer", "w2");
    await sees(page, "main", "w2 takes over, because w1 reaches no write quorum");
  },
  async "the explorer lists the mechanisms with their summaries, and each is stepped by clicking"(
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
