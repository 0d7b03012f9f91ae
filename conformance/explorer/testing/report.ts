/**
 * The test of a saved run of `drive`, which `browser.ts` runs.
 *
 * @module
 */
import { assert } from "@std/assert";
import { runCli } from "../../cli/testing/commands.ts";
import { sees, SIZES, type Tests } from "./chromium.ts";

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
};
