import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { PLAIN_PAGE } from "../cli/terminal.ts";
import { diskStore } from "../testing/stores.ts";
import { runScenarios } from "./jobs.ts";
import { type Adapter, NEEDS_ROOT } from "./protocol/protocol.ts";
import { driveReport, driveReportText, testCaseOf, withExpectation } from "./report.ts";
import { selectScenarios } from "./scenarios/select.ts";

async function reportOn(adapter: Adapter, ...names: string[]) {
  const options = { seed: 1, seconds: 0 };
  const { store, results } = await runScenarios(adapter, selectScenarios(names), options);
  const report = driveReport(results.map((one) => withExpectation(one, [])), store, "drive mine");
  const fault = (title: string) => report.faults.find(({ name }) => name === title);
  return { report, fault, text: driveReportText(report, [], () => "", PLAIN_PAGE) };
}

describe("the report of `drive` says which faults happened, and why the others did not", () => {
  it("the report counts each fault, and both directions of a one-way partition together", async () => {
    const names = ["power-cut-under-load", "writer-cannot-send", "writer-cannot-receive"];
    const { text } = await reportOn(diskStore(), ...names);
    assertMatch(text, /^ {2}Faults +power cut 2, one-way partition 2$/m);
  });

  it("the report gives the reason for each fault that was not tested", async () => {
    const hello = { survivesPowerCuts: false, unavailable: { isolate: "needs nft" } };
    const { text } = await reportOn(diskStore({}, hello), "node-down", "power-cut-under-load");
    assertEquals(text.slice(text.indexOf("  Faults")).trimEnd().split("\n"), [
      "  Faults    crash 2",
      "  Untested  power cut: the store does not claim to survive power cuts",
      "            wiped disk, complete partition, partial partition, one-way partition, full disk, " +
      "failed sync: in no scenario that ran",
      "            pause: the adapter has no pause",
      "            isolation: needs nft",
      "            damaged file: off unless --damage-files is given",
    ]);
  });

  it("the faults that need root share one line, with the command that would run them", async () => {
    const unavailable = { "cut-power": NEEDS_ROOT, "fill-disk": NEEDS_ROOT };
    const { "cut-power": _cut, "fill-disk": _fill, ...store } = diskStore({}, { unavailable });
    const { text } = await reportOn(store, "node-down");
    assertEquals(text.split("\n").filter((line) => line.includes("sudo")), [
      '  Untested  power cut, full disk: needs root; run: sudo env "PATH=$PATH" drive mine',
    ]);
  });

  it("a power cut that the adapter does not confirm is never shown as passed", async () => {
    const cases = [
      ["unsupported", "power-cut-after-creation"],
      ["unknown", "power-cut-after-creation"],
      ["failed", "random-power-cuts"],
    ] as const;
    for (const [outcome, scenario] of cases) {
      const store = { ...diskStore(), "cut-power": () => ({ outcome }) };
      const { report, fault, text } = await reportOn(store, scenario);
      assertEquals([report.verdict, fault("power cut")!.count], ["unknown", 0]);
      assert(!text.includes("passed"), text);
    }
  });
});

describe("the report of `drive` tells a failure that the store announces from a new one", () => {
  const knownFailures = { "power-cut-after-mark": "It does not sync its marks." };
  const store = () => diskStore({ unsynced: ["mark", "first-commit"] }, { knownFailures });

  it("a known failure is shown with its cause, and neither passes nor fails the run", async () => {
    const { report, text } = await reportOn(store(), "power-cut-after-mark", "node-down");
    assertEquals(report.verdict, "expected");
    assertMatch(text, /Expected +power-cut-after-mark\n +Cause +It does not sync its marks\./);
    assertEquals(report.scenarios.map((one) => testCaseOf(one).outcome), ["passed", "skipped"]);
  });

  it("another failure of the same store fails the run, and is shown with its schedule", async () => {
    const { report, text } = await reportOn(
      store(),
      "power-cut-after-mark",
      "power-cut-after-first-commit",
    );
    assertEquals(report.verdict, "failed");
    assertStringIncludes(text, "clients 0; commit 1; cut-power all");
  });

  it("the JSON report has the faults that happened, and the cause of a known failure", async () => {
    const { report } = await reportOn(store(), "power-cut-after-mark");
    const { faults, scenarios: [scenario] } = JSON.parse(JSON.stringify(report));
    assertEquals(faults.slice(0, 2), [
      { name: "crash", count: 0, untested: "in no scenario that ran" },
      { name: "power cut", count: 1 },
    ]);
    assertEquals(scenario.faults, { "cut-power": 1 });
    assertEquals(scenario.knownCause, knownFailures["power-cut-after-mark"]);
  });
});
