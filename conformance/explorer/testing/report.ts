/**
 * The tests of a saved run of `drive`, which `browser.ts` runs.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { runCli } from "../../cli/testing/commands.ts";
import { button, sees, SIZES, type Tests } from "./chromium.ts";

const STALLING = "drive model --mutant annulled-lsns-reused --values-only --only writer-crashes " +
  "--shrink 0";

export const REPORTED: Tests = {
  async "the timeline of a saved run fits a phone, and shows its stall"(
    _,
    { folderOf, open },
  ) {
    const folder = folderOf({ "page.html": "" });
    const file = `${folder}/page.html`;
    const { out } = await runCli(...STALLING.split(" "), "--out", folder, "--json");
    await runCli("explore", JSON.parse(out).scenarios[0].folder, "--out", file);
    await using page = await open("", { viewport: SIZES.phone }, file);
    await sees(page, ".bar.stall", "v1 acknowledged no commit in 20 s");
    assert(await page.locator("html").evaluate((html) => html.scrollWidth <= html.clientWidth));
  },

  async "the timeline page of a failure zooms, and opens the events at a click"(
    _,
    { folderOf, open },
  ) {
    const out = folderOf({ "page.html": "" });
    const { out: report } = await runCli(...STALLING.split(" "), "--out", out, "--json");
    await using page = await open(
      "",
      {},
      `${JSON.parse(report).scenarios[0].folder}/timeline.html`,
    );
    await sees(page, ".lane .bar.fault", "crash");
    await sees(page, ".lane .bar.writer", "writer");
    await sees(page, "li[aria-current]", "store-makes-progress is violated");
    const widthAfter = async (name: string) => {
      await button(page, name).click();
      return (await page.locator("#lanes").boundingBox())!.width;
    };
    const whole = await widthAfter("The whole run");
    assertEquals(Math.round(await widthAfter("Zoom in") / whole), 2);
    assertEquals(await widthAfter("Zoom out"), whole);
    await page.locator(".lane .bar.fault").first().click({ position: { x: 2, y: 8 } });
    await sees(page, "li[aria-current]", /crash|is seen to be the writer/);
  },
};
