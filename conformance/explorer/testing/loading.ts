/**
 * Tests that a page which is loading says so. `browser.ts` runs them.
 *
 * @module
 */
import { pathToFileURL } from "node:url";
import { assertEquals } from "@std/assert";
import type { Page } from "playwright-core";
import { settled, SIZES, type Tests } from "./chromium.ts";

/** Waits until a status with this text is shown in the window, and fails after five seconds. */
async function seesStatus(page: Page, hasText: string): Promise<void> {
  const status = await page.getByRole("status").filter({ hasText }).elementHandle({
    timeout: 5000,
  });
  await page.waitForFunction(
    (status) => {
      const { top, bottom } = status!.getBoundingClientRect();
      return status!.checkVisibility({ opacityProperty: true }) && top >= 0 &&
        bottom <= innerHeight;
    },
    status,
    { timeout: 5000 },
  );
}

/** Runs in a page: the workers never get a call of this method. */
function withhold(method: string): void {
  const { postMessage } = Worker.prototype;
  Worker.prototype.postMessage = function (call) {
    if (call[0] !== method) postMessage.call(this, call);
  };
}

/** An address, a call to a worker that its view needs, and what the view says while it waits. */
const WAITS = [
  ["story=", "frame", "Running the model"],
  ["claims", "claims", "Loading the claims"],
  ["chart=clone", "mechanisms", "Loading the charts"],
  ["chart=clone", "toSvg", "Drawing the chart"],
] as const;

export const LOADING: Tests = {
  async "the explorer says that it is loading before its scripts arrive, and not afterwards"(
    page,
    { file },
  ) {
    const html = Deno.readTextFileSync(file);
    await using early = await page.context().browser()!.newPage({ viewport: SIZES.phone });
    await early.setContent(html.slice(0, html.indexOf("<script")));
    await seesStatus(early, "Loading the explorer");
    await settled(page);
    assertEquals(await page.locator(".loading").count(), 0);
  },
  ...Object.fromEntries(WAITS.map(([address, method, text]) => [
    `the explorer's view #${address} says "${text}" while it is loading`,
    async (page, { file }) => {
      await using waiting = await page.context().browser()!.newPage({ viewport: SIZES.phone });
      await waiting.addInitScript(withhold, method);
      await waiting.goto(`${pathToFileURL(file)}#${address}`);
      // The chart is drawn only after the engine has started, which takes a while.
      if (method === "toSvg") await waiting.locator(".sheet").waitFor();
      await seesStatus(waiting, text);
    },
  ])),
};
