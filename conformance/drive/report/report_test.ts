import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { PLAIN_PAGE } from "../../cli/terminal.ts";
import { diskStore } from "../../testing/stores.ts";
import { snapshotStore } from "../../testing/weak_stores.ts";
import { runScenarios } from "../jobs.ts";
import { type Adapter, NEEDS_ROOT } from "../protocol/protocol.ts";
import { driveReport, driveReportText, failureLines, testCaseOf } from "./report.ts";
import { selectScenarios } from "../schedule/select.ts";

async function reportOn(adapter: Adapter, ...names: string[]) {
  const options = { seed: 1, seconds: 0 };
  const scenarios = selectScenarios(names);
  const report = driveReport(
    scenarios,
    await runScenarios(adapter, scenarios, options),
    "drive mine",
  );
  const fault = (title: string) => report.faults.find(({ name }) => name === title);
  return { report, fault, text: driveReportText(report, PLAIN_PAGE) };
}

describe("the fault-injection report says which faults were injected, and why the others were not", () => {
  it("the fault-injection report counts faults by type, with one-way partitions in either direction as one", async () => {
    const names = ["power-cut-under-load", "writer-cannot-send", "writer-cannot-receive"];
    const { text } = await reportOn(diskStore(), ...names);
    assertMatch(text, /^ {2}Faults +power cut 2, one-way partition 2$/m);
  });

  it("the fault-injection report gives the reason for each type of fault that was not tested", async () => {
    const hello = { survivesPowerCuts: false, unavailable: { isolate: "needs nft" } };
    const { text } = await reportOn(diskStore({}, hello), "node-down", "power-cut-under-load");
    assertEquals(text.slice(text.indexOf("  Faults")).trimEnd().split("\n"), [
      "  Faults    crash 2",
      "  Untested  power cut, failed sync: the store does not claim to survive power cuts",
      "            wiped disk, complete partition, partial partition, one-way partition, full disk, " +
      "change of members, maintenance: in no scenario that ran",
      "            pause: the adapter has no pause",
      "            isolation: needs nft",
      "            damaged file: off unless --damage-files is given",
      "            stale connection: the adapter has no connections",
    ]);
  });

  it("the fault-injection report lists faults that need root on one line, with the command to run them", async () => {
    const unavailable = { "cut-power": NEEDS_ROOT, "fill-disk": NEEDS_ROOT };
    const { "cut-power": _cut, "fill-disk": _fill, ...store } = diskStore({}, { unavailable });
    const { text } = await reportOn(store, "node-down");
    assertEquals(text.split("\n").filter((line) => line.includes("sudo")), [
      '  Untested  power cut, full disk: needs root; run: sudo env "PATH=$PATH" drive mine',
    ]);
  });

  it("a power-cut test is never reported as passed unless the database adapter confirms the power cut", async () => {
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

it("a rule that a database violates without any fault is not blamed on its rewinds or clones", async () => {
  const store = snapshotStore({ consistency: "serializable" });
  const { report, text } = await reportOn(store, "concurrent-commits", "backtrack", "clones");
  const failed = report.mechanisms.filter(({ verdict }) => verdict === "failed");
  assertEquals(failed.map(({ name }) => name), ["ordered commit"]);
  assertMatch(text, /backtrack +passed/);
});

it("a database that no restart brings back is not blamed for its rewinds or clones, and the report names the restart", async () => {
  const store = diskStore();
  let isBroken = false;
  const { report } = await reportOn(
    {
      ...store,
      reset: (request) => {
        isBroken = false;
        return store.reset(request);
      },
      crash: (request) => {
        isBroken = true;
        return store.crash!(request);
      },
      transact: (request) => isBroken ? { outcome: "failed" } : store.transact(request),
    },
    "concurrent-commits",
    "backtrack-to-a-mark",
  );
  const failed = report.mechanisms.filter(({ verdict }) => verdict === "failed");
  assertEquals(failed.map(({ name }) => name), ["ordered commit"]);
  const text = failureLines(report.scenarios[0]!, PLAIN_PAGE).join(" ").replaceAll(/ +/g, " ");
  assertMatch(text, /then the restart that ends every run/);
});

describe("the fault-injection report distinguishes a database's known failures from new ones", () => {
  const knownFailures = [
    {
      scenario: "power-cut-after-mark",
      rule: "store-makes-progress",
      cause: "It does not sync its marks.",
    },
  ];
  const store = () => diskStore({ unsynced: ["mark", "first-commit"] }, { knownFailures });

  it("a fault scenario listed as a known failure is reported as 'expected', with its cause", async () => {
    const { report, text } = await reportOn(store(), "power-cut-after-mark", "node-down");
    assertEquals(report.verdict, "expected");
    assertMatch(
      text,
      /Expected +power-cut-after-mark: store-makes-progress\n +Cause +It does not sync its marks\./,
    );
    assertEquals(report.scenarios.map((one) => testCaseOf(one).outcome), ["passed", "skipped"]);
  });

  it("an unexpected failure fails a fault-injection run even if the database also has known failures", async () => {
    const { report } = await reportOn(
      store(),
      "power-cut-after-mark",
      "power-cut-after-first-commit",
    );
    assertEquals(report.verdict, "failed");
  });

  it("a new failure marks the rules that are known to fail, and suggests a line for the others", async () => {
    const knownFailures = [{ scenario: "concurrent-commits", rule: "writer-is-serializable" }];
    const store = snapshotStore({ consistency: "serializable", knownFailures }, 50);
    const { report } = await reportOn(store, "concurrent-commits");
    const lines = failureLines(report.scenarios[0]!, PLAIN_PAGE);
    assert(lines.includes("  Expected  writer-is-serializable"), lines.join("\n"));
    assertMatch(
      driveReportText(report, PLAIN_PAGE, "known.txt"),
      /to known.txt:\n {2}concurrent-commits commit-is-never-lost\n/,
    );
  });

  it("a known failure that does not happen is reported, and the run still passes", async () => {
    const { report, text } = await reportOn(
      diskStore({}, { knownFailures }),
      "power-cut-after-mark",
    );
    assertEquals(report.verdict, "passed");
    assertMatch(
      text,
      /Expected to fail, but did not.*\n +power-cut-after-mark: store-makes-progress/,
    );
  });

  it("a known loss is shown with the command that explains it, and without its rules that held", async () => {
    const scenario = "power-cut-after-first-commit";
    const rules = ["commit-is-never-lost", "writer-is-strictly-serializable", "values-appear-once"];
    const knownFailures = rules.map((rule) => ({ scenario, rule, cause: "It does not sync." }));
    const store = diskStore({ unsynced: ["first-commit"] }, { knownFailures });
    const { report } = await reportOn(store, scenario);
    const scenarios = report.scenarios.map((one) => ({ ...one, folder: "kept" }));
    const text = driveReportText({ ...report, scenarios }, PLAIN_PAGE);
    assertEquals(report.verdict, "expected");
    assertMatch(text, /It does not sync\.\n +Check +.* check kept\/history\.jsonl\n/);
    assert(!text.includes("values-appear-once"), text);
  });

  it("the JSON fault-injection report lists the injected faults, and the cause of a known failure", async () => {
    const { report } = await reportOn(store(), "power-cut-after-mark");
    const { faults, scenarios: [scenario] } = JSON.parse(JSON.stringify(report));
    assertEquals(faults.slice(0, 2), [
      { name: "crash", count: 0, untested: "in no scenario that ran" },
      { name: "power cut", count: 1 },
    ]);
    assertEquals(scenario.faults, { "cut-power": 1 });
    assertEquals(scenario.expected, [{ ...knownFailures[0], happened: true }]);
  });
});
