/**
 * The test of the report of `drive`, which `browser.ts` runs.
 *
 * @module
 */
import { assert } from "@std/assert";
import { runCli } from "../../cli/testing/commands.ts";
import { sees, SIZES, type Tests } from "./chromium.ts";

const STALLING = "drive model --mutant annulled-lsns-reused --values-only --only writer-crashes " +
  "--shrink 0";

export const REPORTED: Tests = {
  async "the report of `drive` fits a phone, and links a stall to its timeline and back"(
    _,
    { folderOf, open },
  ) {
    const folder = folderOf({ "page.html": "" });
    const file = `${folder}/page.html`;
    await runCli(...STALLING.split(" "), "--out", folder, "--html", file);
    await using page = await open("", { viewport: SIZES.phone }, file);
    await sees(page, ".verdicts", /failedfailoverstore-makes-progress in 1 of 1/);
    assert(await page.locator("html").evaluate((html) => html.scrollWidth <= html.clientWidth));
    await page.locator(".failure").getByRole("link", { name: "Timeline" }).click();
    await sees(page, ".bar.stall", "v1 acknowledged no commit in 20 s");
    await page.getByRole("link", { name: "Report" }).click();
    await sees(page, ".failure", "store-makes-progress");
  },
};
