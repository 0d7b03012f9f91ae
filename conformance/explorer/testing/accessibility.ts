/**
 * Checks every view, and every page that a command writes, with axe-core.
 *
 * @module
 */
import { gzipSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import axe from "axe-core";
import type { Page } from "playwright-core";
import { runCli } from "../../cli/testing/commands.ts";
import { stories } from "../stories.ts";
import {
  type Explorer,
  LIT,
  pathOf,
  POSTGRESQL,
  PROMOTION,
  sees,
  SIZES,
  type Tests,
} from "./chromium.ts";
import { VIEWS } from "./views.ts";

/** For each command that writes a page: a selector in that page, and its expected text. */
const WRITTEN = {
  "explore 1-7 --out": [".at-stake", "This is the end of the counterexample"],
  "explore compare --out": [".figures", "MySQL, mirrored"],
  "explore claims --out": [".claims", "Writes go on when an AZ"],
  "explore --out": [".narration", stories[0]!.steps[0]![1]],
  [`check ${POSTGRESQL} --html`]: [LIT, `✕ ${PROMOTION}`],
  [`explore ${POSTGRESQL} --out`]: [LIT, `✕ ${PROMOTION}`],
  "verify small --mutant ack-at-three --html": [".lamp.violated", "✕"],
} as const;

/** Tests of the pages that commands write. */
export const COMMANDS: Tests = Object.fromEntries(
  Object.entries(WRITTEN).map(([command, [part, text]]) => [
    `\`${command}\` writes a working, accessible HTML page of at most 1.2 MB gzipped`,
    async (_: Page, { folderOf, open }: Explorer) => {
      const folder = folderOf({ "page.html": "" });
      const file = `${folder}/page.html`;
      const words = command.split(" ").map((word) => word.includes("/") ? pathOf(word) : word);
      const { err } = await runCli(
        ...words,
        file,
        ...words[0] === "drive" ? ["--out", folder] : [],
      );
      assert(Deno.statSync(file).size > 0, err);
      const { length } = gzipSync(Deno.readFileSync(file));
      assert(length <= 1.2e6, `${length} bytes`);
      await using page = await open("", {}, file);
      await sees(page, part, text);
      await page.evaluate(axe.source);
      assertEquals(await findingsOf(page), []);
    },
  ]),
);

/** Returns axe-core's findings for all rules, or only for `runOnly`. */
async function findingsOf(page: Page, runOnly?: string[]): Promise<string[]> {
  return await page.evaluate(async (runOnly) => {
    scrollTo(0, 0);
    const { run }: typeof axe = Reflect.get(globalThis, "axe");
    const { violations } = await run({ resultTypes: ["violations"], ...runOnly && { runOnly } });
    return violations.map(({ id, nodes: [node] }) =>
      `${id}: ${node!.html} ${node!.failureSummary}`
    );
  }, runOnly);
}

/** Accessibility tests of every view, in both colour schemes. */
export const LOOKS: Tests = Object.fromEntries(
  Object.entries(VIEWS).map(([name, show]) => [
    `the web explorer's view "${name}" is accessible on a laptop, and on a phone in dark mode`,
    async (page: Page) => {
      await show(page);
      const found = await findingsOf(page);
      await page.emulateMedia({ colorScheme: "dark" });
      await page.setViewportSize(SIZES.phone);
      found.push(...await findingsOf(page, ["color-contrast", "scrollable-region-focusable"]));
      assertEquals(found, []);
      const { excess, ground } = await page.locator("html").evaluate((html) => ({
        excess: html.scrollWidth - html.getBoundingClientRect().width,
        ground: getComputedStyle(document.body).backgroundColor,
      }));
      assert(excess <= 0, `it scrolls sideways by ${excess} pixels`);
      assert(ground.match(/\d+/g)!.every((part) => Number(part) < 64), `${ground} is not dark`);
    },
  ]),
);
