/**
 * The tests that words are whole and in sight, which `browser.ts` runs.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Page } from "playwright-core";
import { addressOf } from "../address.ts";
import { click, POSTGRESQL, sees, SIZES, type Tests, textOf, visit } from "./chromium.ts";

/** The texts of these parts that are cut off, or broken into lines. */
const maimed = (page: Page, selector: string) =>
  page.locator(selector).evaluateAll((all) =>
    all.filter((one) =>
      one.scrollWidth > one.clientWidth || [...one.childNodes].some((node) => {
        const range = new Range();
        range.selectNodeContents(node);
        return new Set([...range.getClientRects()].map(({ top }) => top)).size > 1;
      })
    ).map((one) => one.textContent)
  );

const boxOf = async (page: Page, selector: string) =>
  (await page.locator(selector).first().boundingBox())!;

export const LEGIBLE: Tests = {
  async "names, and the fates of commits, are neither cut off nor broken"(page) {
    const found = [];
    for (const size of [SIZES.laptop, SIZES.phone]) {
      await page.setViewportSize(size);
      for (const address of ["small/volume.creates", addressOf({ trace: POSTGRESQL })]) {
        await visit(page, address);
        found.push(...await maimed(page, ".choices dt, .chip, .name > b"));
      }
    }
    assertEquals(found, []);
  },
  async "on a phone the words below three records do not run into each other"(page) {
    await page.setViewportSize(SIZES.phone);
    const first = "writer.allocates,a1.stores.1,a1.stores.2,b1.stores.1,b1.stores.2";
    const acks = "a1.acks.1,a1.acks.2,b1.acks.1,b1.acks.2";
    await visit(page, `mtr/volume.creates,${first},${acks},writer.allocates,c1.stores.3`);
    const spilling = await page.locator(".quorum .slot, .copy .cell").evaluateAll((all) =>
      all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.textContent)
    );
    assertEquals(spilling, []);
  },
  async "a violation is set apart from the changes behind it, and code from its sentence"(page) {
    await visit(page, "small/three-copies-in-one-az/volume.creates");
    assert((await textOf(page, ".changes")).includes("Q5. the copies"));
    await visit(page, addressOf({ trace: POSTGRESQL }));
    await click(page, /not applicable/);
    await page.locator(".lamp", { hasText: "C1" }).click();
    await sees(page, ".argument .note code", /^vdl$/);
  },
  async "the sign of a finding stands below the lanes, clear of their labels"(page) {
    await visit(page, addressOf({ trace: POSTGRESQL }));
    const top = await page.locator(".finding").first().evaluate((sign) => {
      const range = new Range();
      range.selectNodeContents(sign);
      return range.getBoundingClientRect().top;
    });
    assert(top > (await boxOf(page, ".diagram li:last-child")).y);
  },
  async "on a phone the name of a design stays in sight beside its last figure"(page) {
    await page.setViewportSize(SIZES.phone);
    await visit(page, "compare");
    await page.locator(".figures td").last().scrollIntoViewIfNeeded();
    const { x, width } = await boxOf(page, ".figures [scope=row]");
    assert(x >= 0 && width < SIZES.phone.width / 2, `${width} pixels from ${x}`);
  },
  async "on a phone the choices of a neighbour are on the first screen"(page) {
    await page.setViewportSize(SIZES.phone);
    await visit(page, "dsql/");
    await page.evaluate(() => scrollTo(0, 0));
    const { y, height } = await boxOf(page, ".choices");
    assert(y + height < (await boxOf(page, ".controls")).y, `they end at ${y + height}`);
  },
};
