/**
 * Measures the explorer in Chromium: the frame rate of the live cluster against an empty animated
 * page, and the time until the first story is ready against an older revision.
 *
 * deno run --allow-all bench/explorer_bench.ts [REVISION]
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { click, launchExplorer, pathOf } from "../conformance/explorer/testing/chromium.ts";

const [REVISION = "7b83566"] = Deno.args;
const ROUNDS = 7;
const SECONDS = 8;
const MOVING = { reducedMotion: "no-preference" } as const;

const EMPTY = `<body data-questions="0"><p>●</p><script>
  document.querySelector("p").animate({ translate: ["0px", "500px"] }, { duration: 700, iterations: 1e6 })
</script>`;

const median = (all: number[]) => all.toSorted((one, other) => one - other)[all.length >> 1]!;

await using explorer = await launchExplorer();
console.log(`Chromium ${explorer.version}, ${navigator.hardwareConcurrency} cores`);

/** Builds the explorer page of `REVISION` with that revision's CLI, and returns its path. */
function olderPage(): string {
  const cwd = explorer.folderOf({ "page.html": "" });
  const input = execFileSync("git", ["archive", REVISION], { cwd: pathOf(""), maxBuffer: 1e9 });
  execFileSync("tar", ["-x"], { cwd, input });
  execFileSync(Deno.execPath(), [
    "run",
    "-A",
    "conformance/cli.ts",
    "explore",
    "--out",
    "page.html",
  ], { cwd });
  return join(cwd, "page.html");
}

/** Measures the time from navigation until the page has no pending requests. Unit: milliseconds. */
async function timeToReady(file: string): Promise<number> {
  await using page = await explorer.open("", MOVING, file);
  return await page.evaluate(() => performance.now());
}

const older = olderPage();
const starts = { now: [] as number[], older: [] as number[] };
for (let round = 0; round < ROUNDS; round++) {
  starts.older.push(await timeToReady(older));
  starts.now.push(await timeToReady(explorer.file));
}
const now = median(starts.now);
const before = median(starts.older);
console.log(
  `ready: ${now.toFixed()} ms, ${REVISION} ${before.toFixed()} ms, ratio ${
    (now / before).toFixed(2)
  }`,
);

function frameRateOf(page: Page): Promise<number> {
  return page.evaluate(async (seconds) => {
    let frames = 0;
    for (const end = performance.now() + 1000 * seconds; performance.now() < end; frames++) {
      await new Promise(requestAnimationFrame);
    }
    return frames / seconds;
  }, SECONDS);
}

async function emptyRate(): Promise<number> {
  await using page = await explorer.open(
    "",
    MOVING,
    `${explorer.folderOf({ "x.html": EMPTY })}/x.html`,
  );
  return await frameRateOf(page);
}

/**
 * Measures the live cluster's frame rate with a clone (24 segments) and the invariant list open.
 */
async function liveRate(): Promise<number> {
  await using page = await explorer.open("live/20,clone%20v1%20w1,40", MOVING);
  await click(page, "Invariants");
  await click(page, "Play");
  const rate = await frameRateOf(page);
  console.log(`  live: ${await page.locator(".position").innerText()}, from 61`);
  return rate;
}

const rates = { empty: [] as number[], live: [] as number[] };
for (let round = 0; round < 3; round++) {
  rates.empty.push(await emptyRate());
  rates.live.push(await liveRate());
}
const live = median(rates.live);
const empty = median(rates.empty);
console.log(
  `frames a second: live ${live.toFixed(1)}, empty ${empty.toFixed(1)}, ratio ${
    (live / empty).toFixed(2)
  }`,
);
