import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { openCall, recordingOf, write } from "./testing/recordings.ts";
import type { CrashTester } from "./tester.ts";
import type { CrashState } from "./recording.ts";
import { Search } from "./search.ts";

/** The number of harmless writes between the write that must not be lost and the acknowledgement. */
const DISTANCE = 50;

const RECORDING = recordingOf([
  openCall("messages", 3),
  openCall("log", 4),
  write("messages", 3, "a"),
  write("log", 4, "b"),
  ...Array.from({ length: DISTANCE }, () => write("messages", 3, "c")),
  "ACK",
]);

/** Searches a few states of a store that fails without the write to its log. */
async function searched() {
  const folders = new Set<CrashState>();
  const check = (state: CrashState) => {
    folders.add(state);
    const { act } = state.damage;
    const isLost = act?.kind === "write" && act.paths.includes("log");
    return { state, rules: isLost ? ["commit-is-never-lost"] : [], alone: {} };
  };
  const tester = {
    folders,
    check,
    checkAlone: check,
    isOpened: (state: CrashState) => folders.has(state),
    expectedFor: () => ({ hasCommitted: true }),
  } as unknown as CrashTester;
  const progress = new Set<string>();
  const search = new Search(tester, {
    folders: 20,
    recoveries: 0,
    survivesPowerCuts: true,
    mostFailures: 4,
    isExpected: () => false,
    onProgress: (text) => progress.add(text),
  });
  await search.run(RECORDING);
  return { failures: search.failures, opened: folders.size, shown: progress.size };
}

describe("the search of crash states follows a failure back to the call that causes it", () => {
  it("the way back to the cause of a failing crash state opens under three folders for each call", async () => {
    const { failures, opened } = await searched();
    assertEquals(failures.map(({ state }) => state.point.acts), [4]);
    assert(opened > DISTANCE && opened < 3 * DISTANCE, `${opened} folders`);
  });

  it("the search of crash states shows progress for each folder, also on the way back to a cause", async () => {
    const { opened, shown } = await searched();
    assert(shown >= opened, `${shown} lines for ${opened} folders`);
  });
});
