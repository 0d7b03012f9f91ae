/**
 * Writes a picture of every view of the explorer and of every step of its stories,
 * at each size and in each theme, into pictures/.
 *
 *     deno run -A conformance/explorer/testing/pictures.ts [PATTERN]
 *
 * @module
 */
import type { Page } from "playwright-core";
import { addressOf } from "../address.ts";
import { launchExplorer, pathOf, SIZES, visit } from "./chromium.ts";
import { STORY_STEPS, VIEWS } from "./views.ts";

const steps = Object.fromEntries(
  STORY_STEPS.map(({ name, place }) => [name, (page: Page) => visit(page, addressOf(place))]),
);
const wanted = RegExp(Deno.args[0] ?? "");
await using explorer = await launchExplorer();
for (const [size, viewport] of Object.entries(SIZES)) {
  await using page = await explorer.open("trace=none", { viewport });
  for (const [view, show] of Object.entries({ ...steps, ...VIEWS })) {
    const nameOf = (theme: string) => `pictures/${view}_${size}_${theme}.png`;
    const themes = (["light", "dark"] as const).filter((theme) => wanted.test(nameOf(theme)));
    if (themes.length > 0) await show(page);
    for (const colorScheme of themes) {
      await page.emulateMedia({ colorScheme });
      await page.mouse.move(0, 0);
      await page.evaluate(() => scrollTo(0, 0));
      await page.screenshot({ path: pathOf(nameOf(colorScheme)), fullPage: true });
      console.log(nameOf(colorScheme));
    }
  }
}
