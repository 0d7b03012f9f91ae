import { assertEquals, assertRejects, assertStringIncludes, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Invariant, invariants } from "../spec/mod.ts";
import { unbreakable } from "../spec/testing/one_line_changes.ts";
import { parse } from "../traces/mod.ts";
import { checkTrace } from "./judge.ts";
import { conforms, invariantSteps } from "./test_trace.ts";
import { assertFileIsCurrent, isUpdating } from "./testing/commands.ts";

/** `traces/conforming/` tells stories in which every promise is kept. */

const conformingFolder = new URL("../traces/conforming/", import.meta.url);

/** What each story is about: invariants that must not only be unbroken but asked and met. */
const STORIES: Readonly<Record<string, readonly string[]>> = {
  a_copy_is_replaced_while_commits_go_on: ["D1", "L3", "M1", "M2", "M3", "M5", "Q1", "Q3", "Q4"],
  a_newcomer_starts_from_a_baseline: ["D1", "G1", "G2", "G4", "L2", "M3", "M5", "P1", "P3"],
  a_suspect_is_taken_back: ["D1", "L3", "M1", "M2", "M3", "M5", "Q1", "Q3"],
  an_az_is_given_up_and_one_copy_more_is_lost: ["D1", "L3", "M1", "M2", "M3", "Q1", "Q3", "Q5"],
  az_lost_and_commits_go_on: ["C1", "C2", "L3", "L4", "Q5"],
  az_plus_one_lost_nothing_more_is_acked: ["C1", "C2", "L3", "L4", "Q6"],
  back_three_hours_and_forward_one: ["B1", "B2", "B3", "B4", "B5", "C1", "L1", "L7", "P1"],
  backtrack_of_a_source_leaves_its_clone: ["B1", "B4", "B6", "K2"],
  cache_survives_a_restart: ["C1", "D1", "E1", "E4", "R2", "R4", "R5", "R7"],
  clone_shares_pages: ["K1", "K2", "K3", "K4", "K5", "L1", "L5", "L7"],
  cluster_is_stopped_for_a_week: ["E3", "E7", "E8", "E11"],
  cluster_without_instances_keeps_its_data: ["D1", "E7", "E9", "E10", "E11", "T4"],
  commit_waits_for_an_earlier_record: ["C1", "C2", "C3", "L2"],
  custom_endpoints_through_a_failover: ["E1", "E2", "E5", "E6"],
  damaged_block_is_repaired: ["G3", "P1", "P3", "P4", "S1"],
  failover_to_the_first_in_line: ["C1", "D2", "E1", "E2", "R2", "R4", "R5", "R7"],
  figure_3_of_the_2018_paper: ["L2", "L3", "L4", "L5", "L7"],
  first_commit: ["C1", "C2", "L1", "L2", "L3", "L4", "L5", "L6", "L7", "L8"],
  full_and_tail_segments: ["C1", "G1", "G2", "P1", "Q4", "Q6"],
  hole_closed_by_gossip: ["L2", "L3", "L5", "C1"],
  old_writer_is_fenced: ["C1", "C3", "R1", "R3", "R4", "R5"],
  page_fetched_while_records_stream_by: ["V1", "V2", "V3", "V4"],
  page_read_from_one_copy: ["C1", "C2", "G1", "G2", "L4", "L10", "P1", "P2", "P3", "P4"],
  recovery_cuts_an_unfinished_mtr: ["D1", "L6", "L7", "L10", "R1", "R2", "R3", "R5"],
  recovery_keeps_what_one_copy_has: ["D2", "L2", "L7", "Q3", "R1", "R2", "R7"],
  replica_follows_the_writer: ["C1", "G1", "L8", "V1", "V2", "V3", "V4"],
  restore_to_before_a_mistake: ["C1", "G2", "L5", "T1", "T2", "T3"],
  second_crash_during_recovery: ["D1", "D2", "L7", "R2", "R4", "R5", "R6", "R7"],
  snapshot_outlives_the_retention: ["T1", "T2", "T3", "T4"],
  two_groups_ordered_commit: ["C1", "C2", "L4", "L7"],
  undo_after_a_recovery: ["C1", "D2", "R2", "R4", "R9", "U1"],
  volume_grows_until_it_is_full: ["C1", "C2", "L4", "N1", "N2", "N3", "N4", "P1"],
};

describe("traces/conforming", () => {
  it("has exactly the traces that are listed here", async () => {
    const found = await Array.fromAsync(Deno.readDir(conformingFolder), ({ name }) => name);
    assertEquals(found.sort(), Object.keys(STORIES).map((name) => `${name}.trace`));
  });

  for (const [name, codes] of Object.entries(STORIES)) {
    it(`${name} breaks no promise and shows ${codes.join(", ")}`, async () => {
      const text = await Deno.readTextFile(new URL(`${name}.trace`, conformingFolder));
      const { verdict, files: [file] } = await checkTrace(text);
      assertEquals(file!.error?.message, undefined);
      assertEquals(verdict, "holds");
      const held = file!.invariants.filter((invariant) => invariant.checks > 0);
      assertEquals(codes.filter((code) => !held.some((invariant) => invariant.code === code)), []);
    });

    it(`${name} puts to the test what is said to hold: a change of one line breaks it`, async () => {
      const text = await Deno.readTextFile(new URL(`${name}.trace`, conformingFolder));
      assertEquals(unbreakable(parse(text), invariants).map(({ code }) => code), []);
    });
  }
});

/** `traces/violating/` holds the breaking trace of every invariant, each in a file of its own. */

const violatingFolder = new URL("../traces/violating/", import.meta.url);

function fileNameOf({ code, id }: Invariant): string {
  return `${code.toLowerCase()}_${id.replaceAll("-", "_")}.trace`;
}

function fileTextOf({ code, statement, violatingTrace }: Invariant): string {
  return `# Breaks ${code} on its last line: ${statement}\n${violatingTrace}`;
}

async function names(): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(violatingFolder))).map(({ name }) => name).sort();
}

Deno.test("traces/violating holds one trace for every invariant, and no other file", async () => {
  for (const name of isUpdating ? await names() : []) {
    await Deno.remove(new URL(name, violatingFolder));
  }
  for (const invariant of invariants) {
    const file = new URL(fileNameOf(invariant), violatingFolder);
    await assertFileIsCurrent(file, fileTextOf(invariant), "conformance/recorded_traces_test.ts");
  }
  assertEquals(await names(), invariants.map(fileNameOf).sort());
});

for (const invariant of invariants) {
  Deno.test(`${fileNameOf(invariant)} breaks ${invariant.code} on its last line`, async () => {
    const text = await Deno.readTextFile(new URL(fileNameOf(invariant), violatingFolder));
    const { files: [file] } = await checkTrace(text, { only: [invariant.code] });
    assertEquals(file!.verdict, "violated");
    assertEquals(file!.invariants[0]!.violation!.line, text.trimEnd().split("\n").length);
  });
}

const tracesFolder = new URL("../traces/", import.meta.url);

Deno.test("conforms fails for a violation, for what is named and unjudged, and for a missing file", async () => {
  const good = "traces/conforming/first_commit.trace";
  await conforms(good);
  await assertRejects(() => conforms("docs/examples/first_broken.trace"), Error, "VIOLATED  D1");
  await assertRejects(() => conforms(good, { only: ["L5", "G1"] }), Error, "is unjudged");
  await assertRejects(() => conforms("no.trace"), Error, "there is no file no.trace");
});

Deno.test("conforms judges a folder as the logs of one run, and no other folder or list", async () => {
  await assertRejects(() => conforms("docs/examples/nodes"), Error, "t2 is acknowledged");
  await assertRejects(() => conforms("traces/conforming"), Error, "traces of several runs");
  await assertRejects(() => conforms(["a.trace"] as never), TypeError, "not a list of names");
});

Deno.test("conforms refuses an option that is misspelled, which would check less", async () => {
  const asked = () => conforms("docs/examples/first.trace", { stict: true } as never);
  await assertRejects(asked, TypeError, 'no option "stict"');
});

describe("a violated step", () => {
  const broken = new URL("violating/c2_ack_leaves_no_lower_record_behind.trace", tracesFolder);
  const argument = async (source: string | URL) => {
    const [step] = await invariantSteps(source, { only: ["C2"] });
    return assertThrows(step!.fn, Error, "VIOLATED  C2").message;
  };

  it("names the file, so that it can be judged again", async () => {
    const again = `Again     deno task check ${broken.pathname} --only C2`;
    assertStringIncludes(await argument(broken), again);
  });

  it("offers no command for a trace that is a text", async () => {
    const message = await argument(await Deno.readTextFile(broken));
    assertEquals(message.includes("deno task check"), false);
  });
});

describe("invariantSteps", () => {
  const steps = (name: string, options = {}) =>
    invariantSteps(new URL(name, tracesFolder), options);

  it("gives each invariant a step that says how often it was checked", async () => {
    const [step] = await steps("conforming/first_commit.trace", { only: ["L5"] });
    assertEquals(step!.name, "L5 vdl-is-a-cpl-at-or-below-vcl: 2 checks");
    step!.fn();
  });

  it("has one last step for all that the trace cannot show", async () => {
    const found = await steps("conforming/first_commit.trace", { except: ["Q1"] });
    const left = invariants.length - found.length;
    assertStringIncludes(found.at(-1)!.name, `${left} invariants could not be judged`);
    found.at(-1)!.fn();
  });

  it("fails what the trace cannot show if it was named, or if asked to be strict", async () => {
    const [, named] = await steps("conforming/first_commit.trace", { only: ["L5", "G1"] });
    assertThrows(named!.fn, Error, "unjudged: the trace does not show collect");
    const all = await steps("conforming/first_commit.trace", { strict: true });
    assertEquals(all.length, invariants.length);
  });

  it("refuses a trace that cannot be read and one that shows nothing", async () => {
    await assertRejects(() => invariantSteps("heal\n"), Error, "trace:1:1");
    const empty = "trace version=1 clock=order\n";
    await assertRejects(() => invariantSteps(empty), Error, "nothing in trace can be judged");
  });
});
