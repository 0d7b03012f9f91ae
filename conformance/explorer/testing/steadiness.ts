/**
 * The tests that nothing jumps from one step to the next, which `browser.ts` runs.
 *
 * @module
 */
import { assert, assertEquals } from "@std/assert";
import type { Page } from "playwright-core";
import { addressOf, storyPlace } from "../address.ts";
import { stories, tellingOf } from "../stories.ts";
import {
  click,
  ETCD,
  type Explorer,
  press,
  settled,
  SIZES,
  type Tests,
  visit,
} from "./chromium.ts";

/** Where a move is itself the news. */
const NEWS = [
  // What is taken leaves its line of choices or its wire, and the rest glides into the gap.
  ".moves, .wire",
  // VDL goes on to the next record, and a volume points to another page.
  ".points, .pages p",
  // The events and records of a trace pass through their places.
  ".lines, .recorded .slot",
  // Words that tell the step are written anew.
  ".told, .refusing, .context, .argument, header small, .name small",
  // A tip goes to whatever comes to lie under the pointer.
  ".tip",
].join();

/** By name: where the panels, the buttons, the rows and the lamps are on the page. */
const placesOf = (page: Page) =>
  page.evaluate(() => {
    scrollTo(0, 0);
    const numbered = [".panel", ".controls", ".az", ".writer", ".quorum", "figure", ".steps code"];
    const named = [".choices dt", ".lamp", ".copy b", ".instances b", ".chips b", ".record"];
    return [...numbered, ...named].flatMap((part) =>
      [...document.querySelectorAll(part)].flatMap((one, i) => {
        const { left, top, width } = one.getBoundingClientRect();
        // The records of a trace pass through the picture, as its events do through their list.
        if (width === 0 || part === ".record" && one.closest(".player")) return [];
        const name = part === ".lamp"
          ? one.textContent.split(" ")[1]
          : part === ".record"
          ? `${one.closest(".volume")!.querySelector("b")!.textContent} ${
            one.firstChild!.nodeValue
          }`
          : named.includes(part)
          ? one.textContent
          : i;
        return [[`${part} ${name}`, `${Math.round(left)} ${Math.round(top)}`] as const];
      })
    );
  });

/** From now on, notes all that Chromium sees shifting on the screen, unless it is the news. */
const watchShifts = (page: Page) =>
  page.evaluateHandle((news) => {
    const shifted: string[] = [];
    const observer = new PerformanceObserver((entries) => {
      const sources = entries.getEntries().flatMap((one) => Reflect.get(one, "sources"));
      for (const { node, previousRect: from, currentRect: to } of sources) {
        const element: Element | null = node instanceof Text ? node.parentElement : node;
        if (!element || element.closest(news)) continue;
        shifted.push(`${from.x} ${from.y} to ${to.x} ${to.y}: ${element.outerHTML.slice(0, 100)}`);
      }
    });
    observer.observe({ type: "layout-shift" });
    return { shifted, observer };
  }, NEWS);

const painted = (page: Page) =>
  page.evaluate(() => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))));

type Step = (page: Page, step: number) => Promise<void>;

const next: Step = (page) => press(page, "j");

/** Some choice or other, the same in each run. */
const anyChoice: Step = async (page, step) => {
  await page.locator(".choices button").evaluateAll(
    (all: HTMLElement[], step) => all[step * 7 % all.length]?.click(),
    step,
  );
  await settled(page);
};

/** Parts may come and go, but none may ever stand in another place. */
async function assertSteady(page: Page, address: string, steps: readonly Step[]): Promise<void> {
  await visit(page, address);
  const known = new Map(await placesOf(page));
  await painted(page);
  const watch = await watchShifts(page);
  for (const [i, step] of steps.entries()) {
    await step(page, i);
    for (const [name, place] of await placesOf(page)) {
      assertEquals(place, known.get(name) ?? place, `${address}, step ${i + 2}: ${name}`);
      known.set(name, place);
    }
  }
  await painted(page);
  const shifted = await watch.evaluate(({ shifted, observer }) => (observer.disconnect(), shifted));
  assertEquals(shifted, [], address);
}

const times = (count: number, step: Step): Step[] => Array(count).fill(step);

/** One of each kind of picture, and a rule that is violated on the way. */
const WALKED = [
  "small/",
  "recovery-joint/",
  "failover/",
  "reads-two-groups/",
  "backtrack-recovery/",
  "clone/",
  "life-instances/",
  "postgres/",
  "small/write-quorum-of-half/",
];

export const STEADY: Tests = {
  ...Object.fromEntries((["laptop", "phone"] as const).flatMap((size) => [[
    `nothing moves on a ${size} in any story, weakened or not`,
    async (page: Page) => {
      // The first story is opened at another width, and weakened runs in a font that no style expects.
      await visit(page, "story=");
      await page.setViewportSize(SIZES[size]);
      await painted(page);
      for (const story of stories) {
        for (const variant of [undefined, story.weakening.mutant]) {
          const { length } = tellingOf(story, variant).steps;
          const start = addressOf(storyPlace(story, 1, !!variant));
          // In the end the reader goes on alone.
          await assertSteady(page, start, [...times(length - 1, next), anyChoice]);
          await page.evaluate(
            (font) => document.body.style.fontFamily = font,
            variant ? "" : "monospace",
          );
        }
      }
    },
  ], [
    `nothing moves on a ${size} along a trace`,
    async (page: Page) => {
      await page.setViewportSize(SIZES[size]);
      await assertSteady(page, addressOf({ trace: ETCD, at: 100 }), times(19, next));
    },
  ], [
    `nothing moves on a ${size} in a free walk, forth or back`,
    async (page: Page, { open, ownFile }: Explorer) => {
      const walk = [...times(12, anyChoice), ...times(2, (page) => press(page, "k"))];
      await page.setViewportSize(SIZES[size]);
      for (const address of WALKED) await assertSteady(page, address, walk);
      await using own = await open("", { viewport: SIZES[size] }, ownFile);
      await assertSteady(own, "checkout/", walk.slice(-6));
    },
  ]])),
  async "on a phone the question of the first story does not cover the copy that is left"(page) {
    await page.setViewportSize(SIZES.phone);
    for (const isWeakened of [false, true]) {
      await visit(page, addressOf(storyPlace(stories[0]!, Infinity, isWeakened)));
      await page.evaluate(() => scrollTo(0, 0));
      const copy = (await page.locator(".copy", { hasText: /^[^a-z]*c1/ }).boundingBox())!;
      const question = (await page.locator(".question").boundingBox())!;
      assert(copy.y + copy.height <= question.y, `${copy.y + copy.height} > ${question.y}`);
    }
  },
  async "choices and messages glide to their new places"(_, { open }) {
    const address = "small/volume.creates,writer.allocates,writer.allocates";
    await using page = await open(address, { reducedMotion: "no-preference" });
    const lefts = (time: "start" | "end") =>
      page.locator("[aria-label$='a1 stores LSN 2']").evaluateAll((all, time) =>
        all.map((one) => {
          for (const animation of one.getAnimations()) {
            if (time === "end") animation.finish();
            else animation.currentTime = 0;
          }
          return Math.round(one.getBoundingClientRect().left);
        }), time);
    const before = await lefts("end");
    const session = await page.context().newCDPSession(page);
    await session.send("Animation.setPlaybackRate", { playbackRate: 0 });
    await page.getByLabel("1: a1 stores LSN 1").dispatchEvent("click");
    await settled(page);
    assertEquals(await lefts("start"), before);
    assertEquals((await lefts("end")).map((left, i) => left === before[i]), [false, false]);
  },
  async "another width keeps the zoom of a trace"(page) {
    await visit(page, addressOf({ trace: ETCD, at: 100 }));
    await click(page, "Whole run");
    await page.setViewportSize(SIZES.tablet);
    await page.locator("canvas").click();
    const slider = page.getByRole("slider");
    const [at, last] = [
      Number(await slider.inputValue()),
      Number(await slider.getAttribute("max")),
    ];
    assert(Math.abs(at - last / 2) < 5, `the middle of the diagram is event ${at}`);
  },
};
