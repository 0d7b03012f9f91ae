/**
 * The tests of the comparison and of the claims, which `browser.ts` runs.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import { recordedClaims } from "../../../spec/trial.ts";
import { addressIn, press, sees, settled, SIZES, type Tests, visit } from "./chromium.ts";

export const TRIAL: Tests = {
  async "the explorer links a refuted claim about Aurora to its counterexample, and back"(
    page,
  ) {
    const follow = (name: string) => page.getByRole("link", { name }).click();
    await page.setViewportSize(SIZES.phone);
    await visit(page, "claims");
    await sees(page, "[aria-label=Conclusion]", /\d+ true.*Writes go on when an AZ/);
    await page.getByLabel("Verdict").selectOption("false");
    await settled(page);
    assertEquals(
      await page.locator(".claims .id").allTextContents(),
      recordedClaims.filter(({ verdict }) => verdict === "false").map(({ id }) => id),
    );
    await page.locator("#claim-1-7 summary").click();
    await follow("Open the counterexample");
    await sees(page, ".at-stake", /refutes: “With an AZ and one more copy down.*This is the end/);
    await settled(page);
    assertEquals(await page.locator(".disk.down .name").allTextContents(), ["a1", "b1", "b2"]);
    await press(page, "k");
    assertEquals(await addressIn(page), "claim=1-7&1&one-commit/volume.creates,a1.crashes");
    await follow("To the end of the counterexample");
    await sees(page, ".position", "After 3 steps");
    await follow("Back to claim 1-7");
    await sees(page, "details[open]:has(:focus)", "Writes go on when an AZ");
  },
  async "the explorer's comparison of designs fits a phone, and links each design to its model"(
    page,
  ) {
    await page.setViewportSize(SIZES.phone);
    await visit(page, "compare");
    await sees(page, "[aria-label=Conclusion]", "11 times fewer bytes");
    const width = await page.locator(".comparison img").evaluate((image: HTMLImageElement) =>
      image.decode().then(() => image.naturalWidth)
    );
    assert(width < SIZES.phone.width, `the chart is ${width} pixels wide`);
    assert(await page.locator("nav").evaluate((nav) => nav.scrollWidth <= nav.clientWidth));
    await page.getByRole("link", { name: "PostgreSQL" }).click();
    await sees(page, ".charts h2", "The state chart of server");
  },
};
