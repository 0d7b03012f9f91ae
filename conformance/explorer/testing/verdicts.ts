/**
 * The tests that the page shows the verdicts of the terminal, which `browser.ts` runs.
 *
 * @module
 */
import { gzipSync } from "node:zlib";
import { assertEquals } from "@std/assert";
import type { Page } from "playwright-core";
import { runCli } from "../../cli/testing/commands.ts";
import { click, drop, type Explorer, HISTORY, pathOf, sees, type Tests } from "./chromium.ts";

const sample = (name: string) => pathOf(`conformance/explorer/testdata/${name}`);
const TWO_ZONES = sample("two_zones.trace");
const UNKNOWN = sample("last_read_fails.jsonl");
const PASSING = sample("commit_spans_online_backtrack.jsonl");
const BROKEN = pathOf("docs/examples/first_broken.trace");
const OWN = ["--invariants", pathOf("docs/examples/own_invariants.ts")];

/** Runs a command that ends with the option for its page, and opens that page. */
async function pageOf(
  { folderOf, open }: Explorer,
  code: number,
  ...words: string[]
): Promise<Page> {
  const file = `${folderOf({ "page.html": "" })}/page.html`;
  const ran = await runCli(...words, file);
  assertEquals(ran.code, code, ran.err);
  return await open("", {}, file);
}

export const VERDICTS: Tests = {
  async "the explorer shows a history that `check` cannot decide as unknown, and says why"(page) {
    await drop(page, [UNKNOWN], "last_read_fails");
    await sees(page, ".outcome.is-unknown", /Unknown.*read/);
    await drop(page, [sample("only_invocations.jsonl")], "only_invocations");
    await sees(page, ".outcome.is-unknown", "no read has followed a commit");
  },
  async "the explorer opens several dropped files at the worst verdict"(page) {
    await drop(page, [PASSING, UNKNOWN, BROKEN], "first_broken");
    await sees(page, "option:checked", "first_broken.trace (violated)");
    await sees(page, ".outcome.is-violated", "1 violated, 1 unknown, 1 holds");
    await drop(page, [PASSING, UNKNOWN], "last_read_fails");
    await sees(page, "option:checked", "last_read_fails.jsonl (unknown)");
  },
  async "the explorer shows the violation in a cut-off history, and in cut-off or joined gzip"(
    page,
    { folderOf },
  ) {
    const trace = Deno.readFileSync(BROKEN);
    const files = {
      "cut.edn": `${Deno.readTextFileSync(pathOf(HISTORY))}{:type :inv`,
      "cut.trace.gz": gzipSync(trace).subarray(0, -6),
      "joined.gz": Uint8Array.from([...gzipSync(trace.slice(0, 99)), ...gzipSync(trace.slice(99))]),
    };
    for (const name of Object.keys(files)) {
      await drop(page, [`${folderOf(files)}/${name}`], name);
      await sees(
        page,
        ".outcome.is-violated",
        name.startsWith("cut") ? "could not be read" : "line",
      );
    }
  },
  async "the page of `check` shows the verdict on the user's invariants, and no pass without them"(
    _,
    explorer,
  ) {
    await using page = await pageOf(explorer, 1, "check", TWO_ZONES, ...OWN, "--html");
    await sees(page, ".outcome.is-violated", "--invariants");
    await sees(page, ".lamp.violated .why", "t1");
    await drop(page, [TWO_ZONES], "checked in the page, without --invariants");
    await sees(page, ".outcome.is-unknown", "Unknown");
  },
  async "the page of `check` follows the options of the command, and `explore` has none"(
    _,
    explorer,
  ) {
    const skewed = pathOf("docs/examples/write_skew.jsonl");
    for (
      const [words, code, verdict, text] of [
        [["check", BROKEN, "--only", "L1", "--html"], 0, "holds", "--only L1"],
        [
          ["check", skewed, "--consistency", "snapshot-isolation", "--html"],
          0,
          "holds",
          "snapshot",
        ],
        [["check", UNKNOWN, "--allow-unknown", "--html"], 0, "unknown", "passes this run"],
        [["check", PASSING, UNKNOWN, "--html"], 2, "unknown", "1 unknown, 1 holds"],
        [["explore", UNKNOWN, "--out"], 0, "unknown", "read"],
      ] as const
    ) {
      await using page = await pageOf(explorer, code, ...words);
      await sees(page, `.outcome.is-${verdict}`, text);
    }
  },
  async "the page of `verify` shows the violation of the user's invariant at the end of its path"(
    _,
    explorer,
  ) {
    const words = [
      ...["verify", "tiny", "--mutant", "fire-and-forget", "--only", "commit-leaves-zone-a"],
      ...["--invariants", pathOf("docs/examples/model_invariants.ts")],
      ...["--out", `${explorer.folderOf({ "x": "" })}/path.trace`],
    ];
    await using page = await pageOf(explorer, 1, ...words, "--html");
    await sees(page, ".outcome.is-violated", "commit-leaves-zone-a");
    await sees(page, ".lamp.violated", "only zone A has");
    assertEquals(await page.locator(".lamp").count(), 1);
    await sees(page, ".steps code", /--invariants .* --only commit-leaves-zone-a/);
    await click(page, "Back");
    await click(page, "Invariants");
    await sees(page, ".lamp.unknown", "cannot run your invariants");
  },
  async "the page of `verify` shows a search that was stopped as unknown"(_, explorer) {
    for (const subject of [["small"], [pathOf("docs/examples/early_ack.ts"), "ordered-commit"]]) {
      await using page = await pageOf(
        explorer,
        2,
        "verify",
        ...subject,
        "--max-states",
        "2",
        "--html",
      );
      await sees(page, ".outcome.is-unknown[open]", "Unknown");
    }
  },
};
