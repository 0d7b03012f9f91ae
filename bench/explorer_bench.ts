/**
 * How the explorer feels in Chromium: the first paint, a step, scrubbing a long trace, and the
 * search of `small` beside that of the command line.
 *
 *     deno run --allow-all bench/explorer_bench.ts
 *
 * @module
 */
import { stories, storyPath } from "../conformance/explorer/stories.ts";
import {
  click,
  drop,
  launchExplorer,
  pathOf,
  settled,
  visit,
} from "../conformance/explorer/testing/chromium.ts";
import { quorumLog } from "../conformance/testing/quorum_log.ts";
import { print } from "../traces/mod.ts";

const ROUNDS = 3;

function report(what: string, milliseconds: number[]): void {
  const sorted = milliseconds.toSorted((one, other) => one - other);
  const [median, high, worst] = [0.5, 0.95, 1].map((part) =>
    Math.round(sorted[Math.ceil(part * sorted.length) - 1]!)
  );
  console.log(`${what}: median ${median} ms, 95% ${high} ms, worst ${worst} ms`);
}

await using explorer = await launchExplorer();
console.log(
  `Chromium ${explorer.version}, Deno ${Deno.version.deno}, ${navigator.hardwareConcurrency} cores`,
);

const starts = [];
for (let round = 0; round < ROUNDS; round++) {
  await using page = await explorer.open();
  starts.push(
    await page.evaluate(() => ({
      paint: performance.getEntriesByName("first-contentful-paint")[0]!.startTime,
      whole: performance.now(),
    })),
  );
}
report("first paint", starts.map(({ paint }) => paint));
report("the whole page, its charts laid out", starts.map(({ whole }) => whole));

/** In the page: from a key until the frame with the longer path is rendered. */
async function timeStep(): Promise<number> {
  const steps = () => document.querySelectorAll(".steps li").length;
  const [before, start] = [steps(), performance.now()];
  document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "j", bubbles: true }));
  while (steps() === before) await new Promise(requestAnimationFrame);
  await new Promise((resolve) => setTimeout(resolve));
  return performance.now() - start;
}

/** In the page: the times between frames, while the slider goes to the end and back. */
async function timeScrubbing(slider: HTMLInputElement): Promise<number[]> {
  const times = [];
  for (let frame = -150; frame <= 150; frame++) {
    const start = performance.now();
    slider.valueAsNumber = Number(slider.max) * (1 - Math.abs(frame) / 150);
    slider.dispatchEvent(new Event("input"));
    await new Promise(requestAnimationFrame);
    times.push(performance.now() - start);
  }
  return times;
}

const page = await explorer.open();
const steps = [];
const openings = [];
for (const story of stories) {
  const start = performance.now();
  await visit(page, `story=${story.id}`);
  // The first was opened with the page.
  if (story !== stories[0]) openings.push(performance.now() - start);
  for (let step = 1; step < story.steps.length; step++) {
    steps.push(await page.evaluate(timeStep));
    await settled(page);
  }
}
report("another story, with all its charts", openings);
report(`a step, of ${steps.length} in all stories`, steps);

// A story has its frames ahead. Outside it, each is computed when its step is taken.
const moves = [];
for (const story of stories) {
  const path = storyPath(story);
  await visit(page, `${story.scope}/${path}`);
  await visit(page, `${story.scope}/`);
  for (const _ of path) {
    moves.push(await page.evaluate(timeStep));
    await settled(page);
  }
}
report(`a step, of their ${moves.length} moves taken alone`, moves);

const text = Array.from(quorumLog({ seed: 1, events: 100_000 }), (event) => `${print(event)}\n`)
  .join("");
const folder = explorer.folderOf({ "long.trace": text });
const dropped = performance.now();
await drop(page, [folder], "long.trace");
console.log(`100,000 events are open after ${Math.round(performance.now() - dropped)} ms`);
report("a frame of scrubbing them", await page.getByRole("slider").evaluate(timeScrubbing));
await click(page, "Whole run");
report("with the whole run in sight", await page.getByRole("slider").evaluate(timeScrubbing));

// Both are timed from the command to the verdict: the start of a process, or of a worker, counts.
const SEARCHES = {
  async "the command line"() {
    const { stdout } = await new Deno.Command(Deno.execPath(), {
      args: ["task", "verify", "small"],
      cwd: pathOf(""),
    }).output();
    return /States\s+([\d,]+)/.exec(new TextDecoder().decode(stdout))![1]!;
  },
  async "the page"() {
    await click(page, "Search every state");
    await page.waitForFunction(
      () => document.querySelector(".counts [role=status]")?.textContent,
      null,
      { polling: 20 },
    );
    return await page.locator(".counts b").innerText();
  },
};
const [rates, counts] = [new Map<string, number>(), new Set<number>()];
for (let round = 0; round < ROUNDS; round++) {
  for (const scope of ["tiny/", "small/"]) await visit(page, scope);
  for (const [where, search] of Object.entries(SEARCHES)) {
    const start = performance.now();
    const states = Number((await search()).replace(/\D/g, ""));
    if (counts.add(states).size > 1) throw new Error(`the counts differ: ${[...counts]}`);
    rates.set(where, Math.max(rates.get(where) ?? 0, 1000 * states / (performance.now() - start)));
  }
}
for (const [where, rate] of rates) {
  console.log(
    `small, by ${where}: ${Math.round(rate)} states per second at best, ratio ${
      (rate / rates.get("the command line")!).toFixed(2)
    }`,
  );
}
