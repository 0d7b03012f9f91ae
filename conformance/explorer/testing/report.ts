/**
 * The test of the report of `drive`, which `browser.ts` runs.
 *
 * @module
 */
import { assert } from "@std/assert";
import { runCli } from "../../testing/commands.ts";
import { shellStore } from "../../testing/shell_store.ts";
import { sees, SIZES, type Tests } from "./chromium.ts";

export const REPORTED: Tests = {
  async "the report of `drive` fits a phone, and links a stall to its timeline and back"(
    _,
    { folderOf, open },
  ) {
    const out = folderOf({ "page.html": "" });
    const store = shellStore({ recoverySeconds: 1 }, { restart: "state=dead" });
    await runCli(
      "drive",
      "--only",
      "all-nodes-crash",
      "--shrink",
      "0",
      "--out",
      out,
      "--html",
      `${out}/page.html`,
      "--",
      ...store,
    );
    await using page = await open("", { viewport: SIZES.phone }, `${out}/page.html`);
    await sees(page, ".verdicts", /failedordered commit1 failed/);
    assert(await page.locator("html").evaluate((html) => html.scrollWidth <= html.clientWidth));
    await page.locator(".failure").getByRole("link", { name: "Timeline" }).click();
    await sees(page, ".bar.stall", "v1 acknowledged no commit in 1 s");
    await page.getByRole("link", { name: "Report" }).click();
    await sees(page, ".failure", "store-makes-progress");
  },
};
