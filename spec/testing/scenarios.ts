/**
 * Scenarios in shorthand, each judged as several recorders would write it: by `store`, `scl` or `ack`
 * lines, with and without SCNs, and with old records forgotten at once, as in a long trace.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { invariants } from "../invariants.ts";
import { View } from "../view.ts";
import { checkText } from "./verdicts.ts";

/** What each word stands for; `$1` is the word behind it, `$*` all that have the form of a field. */
const SHORTHAND: Readonly<Record<string, string>> = {
  members: "group pg=p members=$1 write=$2 read=$3",
  record: "write lsn=$1 pg=p prev=$2 $* cpl",
  commit: "write lsn=$1 pg=p prev=$2 $* txn=$3 cpl commit",
  hold: "scl seg=$1 lsn=$2 # held",
  acked: "commit-acked txn=$1 scn=$2 $3",
  epoch: "volume-epoch vepoch=$2 seg=$1",
  annul: "truncate seg=$1 vepoch=$2 from=$3 to=$4",
  recover: "volume-epoch vepoch=$2 seg=$1\n" +
    "recovery vepoch=$2 responders=$1 vcl=$3 vdl=$3 from=$3 to=$4",
};

/** The lines of one step; `seg=a,b` and `node=a,b` give a line for each. */
function expand(step: string): string[] {
  const words = step.split(" ");
  const fields = words.filter((word) => word.includes("=")).join(" ");
  const text = SHORTHAND[words[0]!]?.replace("$*", fields).replace(/( by=\S+)(.*)/, "$2$1")
    .replace(/\$(\d)/g, (_, at) => words[at] ?? "") ?? step;
  return text.split("\n").flatMap((line) => {
    const list = /(?<= seg=| node=)\S+/;
    return line.match(list)?.[0].split(",").map((name) => line.replace(list, name)) ?? [line];
  });
}

/** Tells by lines of this kind what segments hold: a record, and all that it links back to. */
function tellHoldersBy(kind: string, lines: readonly string[]): string[] {
  const chains = new Map<string, string[]>();
  return lines.flatMap((line) => {
    const [, written, prev] = line.match(/^write lsn=(\S+) .*prev=(\S+)/) ?? [];
    if (written !== undefined) chains.set(written, [...chains.get(prev!) ?? [], written]);
    const [, seg, lsn] = line.match(/seg=(\S+) lsn=(\S+) # held/) ?? [];
    if (lsn === undefined || kind === "scl") return [line];
    if (kind === "ack") return [`ack seg=${seg} lsn=${lsn} scl=${lsn}`];
    return chains.get(lsn)!.map((each) => `store seg=${seg} lsn=${each}`);
  });
}

/** The trace declares the kinds that occur and those behind `sees`. Default: three copies in three AZs. */
export function traceOf(steps: readonly string[], holdersBy: string): string {
  const hasMembers = steps.some((step) => step.startsWith("members"));
  const withMembers = hasMembers ? steps : ["members a@A,b@B,c@C 2/all 2/all", ...steps];
  const lines = tellHoldersBy(
    holdersBy,
    withMembers.filter((step) => step !== "terms").flatMap(expand),
  );
  const kinds = new Set(
    lines.flatMap((line) => line.replace("sees ", "").split(" ")[0]!.split(",")),
  );
  return [
    `trace version=1 clock=order ${steps.includes("terms") ? "terms" : ""}`,
    `declares kinds=${[...kinds]}`,
    ...lines.filter((line) => !line.startsWith("sees")),
    "",
  ].join("\n");
}

function assertVerdicts(expected: string, trace: string, view?: View): void {
  const verdicts = checkText(trace, invariants, view).finish()
    .map(({ invariant, verdict }) => `${invariant.code} ${verdict}`);
  const actual = expected.split(", ").map((one) =>
    one === "no violation"
      ? verdicts.find((verdict) => verdict.endsWith("violated")) ?? one
      : verdicts.find((verdict) => verdict.split(" ")[0] === one.split(" ")[0])
  );
  assertEquals(actual.join(", "), expected, trace);
}

/**
 * One test for each paragraph. Its first line is `name: verdicts`, with `: kinds` behind it where only
 * some ways to tell the holders apply; steps follow, parted by `;` or by lines.
 */
export function judgeScenarios(table: string): void {
  for (const scenario of table.trim().split(/\n\n\s*/)) {
    const [title, ...steps] = scenario.split(/[;\n]\s*/);
    const [name, expected, kinds = "store scl ack"] = title!.split(": ");
    it(name!, () => {
      for (const trace of new Set(kinds.split(" ").map((kind) => traceOf(steps, kind)))) {
        assertVerdicts(expected!, trace);
        // Only its commit record can tell the SCN of an answer that names none.
        const withoutScns = !trace.includes("\nwrite ")
          ? trace
          : trace.replace(/(?<=commit-acked \S+) scn=\S+/g, "");
        assertVerdicts(expected!, withoutScns, new View(undefined, { recent: 0 }));
      }
    });
  }
}
