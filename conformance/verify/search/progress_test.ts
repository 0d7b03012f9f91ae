import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { capturedIo } from "../../cli/terminal.ts";
import { searchProgressText, withProgress } from "./progress.ts";

describe("the model checker shows an estimate of the time left, but only on a terminal", () => {
  const progress = { states: 5000, frontier: 1000, transitions: 9000, depth: 3, bytes: 1_234_567 };

  it("the model checker's progress line estimates the time left once the search stops growing", () => {
    // Levels grew by 8, 4 and 2, so the next are estimated at 2,000, 1,000, 250, 31 and 2 states.
    const levels = [250, 1000, 2000];
    assertEquals(
      searchProgressText("small", { ...progress, levels: [31, 250, 1000, 2000] }, 2),
      "small  5,000 states  1,000 to go  depth 3  2,000 states/s  2 MB  about 1 s left",
    );
    assertEquals(
      searchProgressText("small", { ...progress, levels }, 2),
      "small  5,000 states  1,000 to go  depth 3  2,000 states/s  2 MB",
    );
  });

  it("the model checker's progress line gives a long remaining time in minutes or hours", () => {
    // 3,281 million states are known, and 3,283 million follow: 82,056 s at 80,000 a second.
    const left = (seconds: number) =>
      /about (.*) left/.exec(
        searchProgressText("s", { ...progress, levels: [31.25e6, 250e6, 1000e6, 2000e6] }, seconds),
      )?.[1];
    assertEquals([left(0.05), left(2), left(0.0001)], ["23 h", "912 h", "3 min"]);
  });

  it("the model checker prints no progress line without a terminal", () => {
    const { io, written } = capturedIo();
    withProgress("small", io, (show) => show({ ...progress, levels: [1] }));
    assertEquals(written.err, "");
  });
});
