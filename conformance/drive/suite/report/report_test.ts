import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { temporaryFolder } from "../../../cli/file_system.ts";
import { capturedIo, PLAIN_PAGE } from "../../../cli/terminal.ts";
import { diskStore, majorityStore, snapshotStore } from "../../testing/stores.ts";
import { runScenarios } from "../jobs.ts";
import { type Adapter, NEEDS_ROOT } from "../../api/adapter.ts";
import { replayScenario } from "../../scenarios/replay.ts";
import { story, times } from "../../scenarios/scenario.ts";
import { selectScenarios } from "../../scenarios/select.ts";
import { parseSchedule } from "../../steps/mod.ts";
import { openPart } from "../shard.ts";
import { failureLines } from "./failure.ts";
import { driveReport } from "./report.ts";
import { testCaseOf } from "./test_cases.ts";
import { driveReportText } from "./text.ts";

async function reportOn(adapter: Adapter, ...names: string[]) {
  const options = { seed: 1, runs: 1 };
  const scenarios = selectScenarios(names);
  const report = driveReport(
    scenarios,
    await runScenarios(adapter, scenarios, options),
    "drive mine",
  );
  const fault = (title: string) => report.faults.find(({ name }) => name === title);
  return { report, fault, text: driveReportText(report, PLAIN_PAGE) };
}

/** The lines of a text, each joined with the lines into which it was wrapped. */
const unwrapped = (text: string) => text.trimEnd().replaceAll(/\n {14}/g, " ").split("\n");

describe("the report of `drive` says which faults were injected, and why the others were not", () => {
  it("the report of `drive` counts faults by kind, with one-way partitions in either direction as one", async () => {
    const names = [
      "power-cut-under-load",
      "writer-under-block-in",
      "writer-under-block-out",
    ];
    const { text } = await reportOn(diskStore(), ...names);
    assertMatch(text, /^ {2}Faults +one-way partition 2, power cut 2$/m);
  });

  it("the report of `drive` gives the reason for each kind of fault that was not tested", async () => {
    const hello = { survivesPowerCuts: false, unavailable: { isolate: "needs nft" } };
    const { text } = await reportOn(diskStore({}, hello), "node-down", "power-cut-under-load");
    assertEquals(unwrapped(text.slice(text.indexOf("  Faults"))), [
      "  Faults    crash 3",
      "  Left out  maintenance, wiped disk, complete partition, partial partition, one-way partition, " +
      "full disk, change of members, overlap, interrupted operation: not in any scenario that ran",
      "            clean close: the store has no shut-down",
      "            pause: the store has no pause",
      "            isolation: needs nft",
      "            partition from storage: the store has no role without data",
      "            late messages: the store has no delay-traffic",
      "            held messages: the store has no hold-traffic",
      "            fault at a message, crash state, fault of a request, failed call: the store is not on the testbed",
      "            power cut, failed sync: the store does not declare that it survives power cuts",
      "            restart on a faulty disk: the store has no relaunch",
      "            damaged file: off unless --damage-files is given",
      "            disk snapshot, older disk: the store does not declare that it survives a disk with older contents",
      "            slow disk: the store has no slow-sync",
      "            stale connection: the store does not declare `connections`",
      "            outgrown log: the store does not declare `trimsLogAfter`",
      "            resumed reader: the store has no changes",
      "            restore to a time, stopped archiver, missing object: the store has no restore",
      "            open transaction, prepared transaction: the store has no begin",
      "            clock step, refused clock: the store has no step-clock",
      "            upgrade, downgrade, refused version: the store has no set-version",
      "            forced recovery: the store has no force-recovery",
    ]);
  });

  it("the report of `drive` lists faults that need root on one line, with the command to run them", async () => {
    const store = diskStore(
      {},
      { untestable: { "cut-power": NEEDS_ROOT, "fill-disk": NEEDS_ROOT } },
    );
    const { report, text } = await reportOn(
      store,
      "node-down",
      "power-cut-under-load",
      "disk-full",
    );
    assertEquals(report.verdict, "unknown");
    assertEquals(text.split("\n").filter((line) => line.includes("sudo")), [
      '  Untested  power cut, full disk: needs root; run: sudo env "PATH=$PATH" drive mine',
    ]);
    assertMatch(text, /add --allow-unknown or --skip\s+power-cuts,disk-faults$/m);
  });

  it("the report sums up skipped scenarios in one line for each reason", async () => {
    const { text } = await reportOn(majorityStore(), "clones", "replica-reads");
    const lines = text.split("\n").filter((line) => line.startsWith("  skipped"));
    const reasons = lines.map((line) => line.split(/ {2,}/).at(-1));
    assertEquals(reasons, [...new Set(reasons)]);
    assertMatch(lines[0]!, /^ {2}skipped +\d+ scenarios +the store has no clone$/);
    assertMatch(text, /^ {2}skipped +replica-reads +the store has no replicas$/m);
  });

  it("a power-cut test is never reported as passed unless the adapter confirms the power cut", async () => {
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

describe("the summary of `drive` has one line for each mechanism", () => {
  it("a mechanism's line says what was tested, and why nothing was", async () => {
    const { text } = await reportOn(majorityStore(), "node-down", "backtrack-to-a-mark");
    assertMatch(text, /^ {2}quorum writes +passed +\d+ commits in 1 run; faults .*: crash$/m);
    assertMatch(text, /^ {2}ordered commit +passed +\d+ commits in 1 run/m);
    assertMatch(text, /^ {2}failover +partial +no run exercised it$/m);
    assertMatch(text, /^ {2}backtrack +skipped +the \w+ has no `?mark`?$/m);
  });

  it("quorum writes are skipped for a fixed leader whose replicas may lag", async () => {
    const tolerates = { down: "node", wiped: "none" } as const;
    const { text } = await reportOn(majorityStore({ fixedLeader: "a", tolerates }), "node-down");
    assertMatch(text, /^ {2}quorum writes +skipped /m);
  });

  it("failover passes only after three changes of writer", async () => {
    const verdictAfter = async (steps: string) => {
      const scenarios = [story("own", ["failover"], "", steps)];
      const findings = await runScenarios(diskStore(), scenarios, { seed: 1 });
      const { mechanisms } = driveReport(scenarios, findings, "");
      return mechanisms.find(({ name }) => name === "failover")!.verdict;
    };
    assertEquals(await verdictAfter(times(2, "commit 1; failover")), "partial");
    assertEquals(await verdictAfter(times(3, "commit 1; failover")), "passed");
  });

  it("a mechanism that the suite has not reached is partial, and not skipped", async () => {
    const scenarios = selectScenarios(["power-cut-under-load", "backtrack-to-a-mark"]);
    const options = { seed: 1, failFast: true, jobs: 1 };
    const findings = await runScenarios(diskStore({ drops: 1 }), scenarios, options);
    const text = driveReportText(driveReport(scenarios, findings, ""), PLAIN_PAGE);
    assertMatch(text, /^ {2}backtrack +partial +the suite ended before its scenarios did$/m);
  });
});

it("a rule that a store violates without any fault is not blamed on its backtracks or clones", async () => {
  const store = snapshotStore({ consistency: "serializable" });
  const { report, text } = await reportOn(store, "concurrent-commits", "backtrack", "clones");
  const failed = report.mechanisms.filter(({ verdict }) => verdict === "failed");
  assertEquals(failed.map(({ name }) => name), ["ordered commit"]);
  assertMatch(text, /backtrack +passed/);
});

it("a store that no restart brings back is not blamed for its backtracks or clones, and the report names the restart", async () => {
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
  assertMatch(text, /then the restart and the restores that end every run/);
});

describe("the report of `drive` distinguishes a store's known failures from new ones", () => {
  const knownFailures = [
    { kind: "stall", after: ["mark", "cut-power"], cause: "It does not sync its marks." },
  ] as const;
  const store = () => diskStore({ unsynced: ["mark", "first-commit"] }, { knownFailures });

  it("a known failure is reported as 'expected', with its steps, its scenarios and its cause", async () => {
    const { report, text } = await reportOn(store(), "power-cut-after-mark", "node-down");
    assertEquals(report.verdict, "expected");
    assertMatch(
      text,
      /Expected +stall after mark cut-power, in power-cut-after-mark\n +Cause +It does not sync its marks\./,
    );
    assertEquals(report.scenarios.map((one) => testCaseOf(one).outcome), ["passed", "skipped"]);
  });

  it("the summary shows the size of a known loss, and the size that the store declares", async () => {
    const loss = { kind: "loss", after: ["cut-power"], atMost: 9, cause: "No sync." } as const;
    const losing = diskStore({ unsynced: ["first-commit"] }, { knownFailures: [loss] });
    const { text } = await reportOn(losing, "power-cut-after-first-commit");
    assertMatch(text, /Size +1 of \d+ acknowledged commits in the worst run; declared: at most 9/);
  });

  it("a scenario with only a known failure holds, also for the merge of shards", async () => {
    const { report } = await reportOn(store(), "power-cut-after-mark");
    const part = await openPart([], {}, selectScenarios(["power-cut-after-mark"]));
    const jobs = await part.finish(report, String, capturedIo().io);
    assertEquals(jobs.map(({ verdict }) => verdict), ["holds"]);
  });

  it("an unexpected failure fails a run of `drive` even if the store also has known failures", async () => {
    const names = ["power-cut-after-mark", "power-cut-after-first-commit"];
    assertEquals((await reportOn(store(), ...names)).report.verdict, "failed");
  });

  it("the report of a shrunk failure has the declaration that would make it known", async () => {
    await using out = await temporaryFolder();
    const scenarios = selectScenarios(["power-cut-after-first-commit"]);
    const options = { seed: 1, shrinkSeconds: 60, out: out.path };
    const report = driveReport(scenarios, await runScenarios(store(), scenarios, options), "");
    assertMatch(
      driveReportText(report, PLAIN_PAGE, { replayOf: String }),
      /Declare +knownFailures: \[\{ kind: "loss", after: \["cut-power"\], atMost: 1, cause: "..." \}\]/,
    );
  });

  it("a known failure that does not happen is reported, and the run still passes", async () => {
    const fixed = diskStore({}, { knownFailures });
    const { report, text } = await reportOn(fixed, "power-cut-after-mark");
    assertEquals(report.verdict, "passed");
    assertMatch(text, /Note +the known stall after mark cut-power was not seen/);
  });

  it("a known failure is shown with the command that explains it", async () => {
    const { report } = await reportOn(store(), "power-cut-after-mark");
    const scenarios = report.scenarios.map((one) => ({ ...one, folder: "kept" }));
    const text = driveReportText({ ...report, scenarios }, PLAIN_PAGE);
    assertMatch(text, /its marks\.\n +Check +.* check kept\n/);
  });

  it("the JSON report of `drive` lists the injected faults, and the cause of a known failure", async () => {
    const { report, fault } = await reportOn(store(), "power-cut-after-mark");
    const { scenarios: [scenario] } = JSON.parse(JSON.stringify(report));
    assertEquals(
      [fault("crash"), fault("power cut")],
      [
        { name: "crash", count: 0, untested: "not in any scenario that ran" },
        { name: "power cut", count: 1 },
      ],
    );
    assertEquals(scenario.faults, { mark: 1, "cut-power": 1 });
    assertEquals(scenario.expected, [{ ...knownFailures[0], happened: true }]);
  });
});

it("a variant counts as unread only once each of the store's operations has run without reading it", async () => {
  const { mark: _m, backtrack: _b, clone: _c, ...store } = diskStore(
    {},
    { variants: { level: ["1", "2"] } },
  );
  const adapter: Adapter = { ...store, inspect: () => ({ outcome: "ok", variantsRead: [] }) };
  const unreadIn = async (name: string) => (await reportOn(adapter, name)).report.unreadVariants;
  assertEquals(await unreadIn("all-nodes-crash"), []);
  assertEquals(await unreadIn("power-cut-after-maintenance"), ["level"]);
});

it("a bucket counts as unused only once each of the store's maintenance operations has run", async () => {
  const archive = { bucket: true, commitsTo: "disks", maintenance: ["compact", "upload"] } as const;
  const { mark: _m, backtrack: _b, clone: _c, ...store } = diskStore({}, archive);
  const declining: Adapter = {
    ...store,
    maintain: ({ operation }) => ({ outcome: operation === "upload" ? "unsupported" : "ok" }),
  };
  const isUnusedAfter = async (maintenance: string, adapter: Adapter = store) => {
    const scenarios = [
      ...selectScenarios(["all-nodes-crash"]),
      replayScenario({ seed: 1, steps: parseSchedule(`commit 1; ${maintenance}`) }),
    ];
    const findings = await runScenarios(adapter, scenarios, { seed: 1, runs: 1 });
    return driveReport(scenarios, findings, "drive").isBucketUnused;
  };
  assertEquals(await isUnusedAfter("maintain v1 compact"), undefined);
  assertEquals(await isUnusedAfter("maintain v1 all"), true);
  assertEquals(await isUnusedAfter("maintain v1 all", declining), true);
});

it("a mechanism whose only scenario was stopped is partial, because the suite has ended", async () => {
  const scenarios = selectScenarios(["node-down"]);
  const { store, results: [result] } = await runScenarios(diskStore(), scenarios, { seed: 1 });
  const results = [{ ...result!, verdict: "partial" as const, mechanisms: [], runs: 0 }];
  const [quorumWrites] = driveReport(scenarios, { store, results }, "drive mine").mechanisms;
  assertEquals(quorumWrites!.summary, "the suite ended before its scenarios did");
});
