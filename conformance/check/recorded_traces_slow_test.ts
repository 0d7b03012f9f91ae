import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { unbreakable } from "../../spec/testing/one_line_changes.ts";
import { parse } from "../../traces/mod.ts";
import { checkTrace } from "./check_trace.ts";
import { selectInvariants } from "./selection.ts";
import { conforms, invariantSteps } from "./conforms.ts";

/** `traces/conforming/` has runs that violate no invariant. */

const conformingFolder = new URL("../../traces/conforming/", import.meta.url);

/** The invariants that each conforming trace must trigger. `D1` means any of D1a, D1b and so on. */
const STORIES: Readonly<Record<string, readonly string[]>> = {
  a_copy_is_replaced_while_commits_go_on: ["D1", "L3", "M1", "M2", "M3", "M5", "Q1", "Q4"],
  a_newcomer_starts_from_a_baseline: ["D1", "G1", "G2", "G4", "L2", "M3", "M5", "P1", "P3"],
  a_suspect_is_taken_back: ["D1", "L3", "M1", "M2", "M3", "M5", "Q1"],
  an_az_is_given_up_and_one_copy_more_is_lost: ["D1", "L3", "M1", "M2", "M3", "Q1", "Q5"],
  az_lost_and_commits_go_on: ["C1", "C2", "L3", "L4", "Q5"],
  az_plus_one_lost_nothing_more_is_acked: ["C1", "C2", "L3", "L4", "Q6"],
  back_three_hours_and_forward_one: ["B1", "B2", "B3", "C1", "L1", "L7", "P1"],
  backtrack_of_a_source_leaves_its_clone: ["B6", "K2", "P1"],
  cache_survives_a_restart: ["C1", "D1", "E1", "E4", "R2", "R4", "R5", "R7"],
  clone_shares_pages: ["K1", "K2", "K3", "K5", "L1", "L5", "L7", "P1"],
  cluster_is_stopped_for_a_week: ["E3", "E7", "E8", "E11"],
  cluster_without_instances_keeps_its_data: ["D1", "E7", "E9", "E10", "E11"],
  commit_waits_for_an_earlier_record: ["C1", "C2", "C3", "L2"],
  custom_endpoints_through_a_failover: ["E1", "E2", "E5", "E6"],
  damaged_block_is_repaired: ["G3", "P1", "P3", "P4", "S1"],
  failover_to_the_first_in_line: ["C1", "D2", "E1", "E2", "R2", "R4", "R5", "R7"],
  figure_3_of_the_2018_paper: ["L2", "L3", "L4", "L5", "L7"],
  first_commit: ["C1", "C2", "L1", "L2", "L3", "L4", "L5", "L6", "L7"],
  full_and_tail_segments: ["C1", "G1", "G2", "P1", "Q4", "Q6"],
  hole_closed_by_gossip: ["L2", "L3", "L5", "C1"],
  old_writer_is_fenced: ["C1", "C3", "R1", "R3", "R4", "R5"],
  page_fetched_while_records_stream_by: ["V1", "V2", "V3", "V4"],
  page_read_from_one_copy: ["C1", "C2", "G1", "G2", "L4", "L10", "P1", "P2", "P3", "P4"],
  recovery_cuts_an_unfinished_mtr: ["D1", "L6", "L7", "L10", "R1", "R2", "R3", "R5"],
  recovery_keeps_what_one_copy_has: ["D2", "L2", "L7", "Q3", "R1", "R2", "R7"],
  replica_follows_the_writer: ["C1", "G1", "L8", "V1", "V2", "V3", "V4"],
  restore_to_before_a_mistake: ["C1", "G2", "L5", "T1", "T2", "T3"],
  second_crash_during_recovery: ["D1", "D2", "L7", "R1", "R2", "R4", "R5", "R7"],
  snapshot_outlives_the_retention: ["T1", "T2", "T3", "T4"],
  two_groups_ordered_commit: ["C1", "C2", "L4", "L7"],
  undo_after_a_recovery: ["C1", "D2", "R2", "R4", "R9", "U1"],
  volume_grows_until_it_is_full: ["C1", "C2", "L4", "N1", "N2", "N3", "N4", "P1"],
};

describe("every example trace of a correct run passes, and triggers the invariants it illustrates", () => {
  it("every example trace of a correct run has a list of the invariants that it must trigger", async () => {
    const found = await Array.fromAsync(Deno.readDir(conformingFolder), ({ name }) => name);
    assertEquals(found.sort(), Object.keys(STORIES).map((name) => `${name}.trace`));
  });

  for (const [name, families] of Object.entries(STORIES)) {
    const text = Deno.readTextFileSync(new URL(`${name}.trace`, conformingFolder));

    it(`the example trace ${name} passes, and a one-line edit breaks each invariant it illustrates`, async () => {
      const { verdict, files: [file] } = await checkTrace(text);
      assertEquals([verdict, file!.error?.message], ["holds", undefined]);
      const held = file!.invariants.filter(({ verdict }) => verdict === "holds");
      const isTested = (family: string) =>
        selectInvariants({ only: [family] }).some((one) =>
          held.some(({ id }) => id === one.id) && unbreakable(parse(text), [one]).length === 0
        );
      assertEquals(families.filter((family) => !isTested(family)), []);
    });
  }
});

/** `traces/cases/` has runs of real systems and of their bug reports, each with its verdict. */

const casesFolder = new URL("../../traces/cases/", import.meta.url);

describe("checking each trace of a real system or bug report gives the verdict written in the trace file", () => {
  for (const { name } of Deno.readDirSync(casesFolder)) {
    const text = Deno.readTextFileSync(new URL(name, casesFolder));
    const [, expected] = /^# Verdict: (\w+)$/m.exec(text)!;
    it(`the monitor's verdict on the real-world case traces/cases/${name} is "${expected}"`, async () => {
      const { verdict } = await checkTrace(text);
      assertEquals(verdict, expected === "rejected" ? "unreadable" : expected);
    });
  }
});

const tracesFolder = new URL("../../traces/", import.meta.url);

Deno.test("the test assertion `conforms(trace)` reports the earliest violation first, and names a missing file", async () => {
  const { message } = await assertRejects(
    () => conforms("docs/examples/first_broken.trace"),
    Error,
  );
  assertMatch(message, /^VIOLATED {2}ack-leaves-no-lower-record-behind/);
  await assertRejects(() => conforms("no.trace"), Error, "there is no file no.trace");
});

Deno.test("the `conforms` trace assertion merges a folder of one run's logs, and rejects unrelated traces", async () => {
  await assertRejects(() => conforms("docs/examples/nodes"), Error, "t2 is acknowledged");
  await assertRejects(() => conforms("traces/conforming"), Error, "traces of several runs");
  await assertRejects(() => conforms(["a.trace"] as never), TypeError, "not a list of names");
});

Deno.test("the `conforms` trace assertion rejects a misspelled option", async () => {
  const asked = () => conforms("docs/examples/first.trace", { stict: true } as never);
  await assertRejects(asked, TypeError, 'no option "stict"');
});

Deno.test("`invariantSteps` makes a test step for each invariant, named with how often the trace triggered it", async () => {
  const file = new URL("conforming/first_commit.trace", tracesFolder);
  assertEquals((await invariantSteps(file, { only: ["C1", "D1c"] })).map(({ name }) => name), [
    "ack-waits-for-vdl (C1): 1 check",
    "acked-commit-stays-stored (D1c): not triggered",
  ]);
});
