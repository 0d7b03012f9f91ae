import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import type { Machine } from "../../../model/checker/mod.ts";
import { scopes } from "../../../spec/verification.ts";
import { chartOf } from "./chart.ts";
import { toJson } from "./json.ts";
import { mechanismCharts } from "./mechanisms.ts";
import { toMermaid } from "./mermaid.ts";
import { inTempFolder, runCli } from "../../cli/testing/commands.ts";
import { modelMachines } from "./command.ts";

const chart = chartOf(modelMachines["segment"]!);

Deno.test("`chart` prints the state chart of a machine as Mermaid text by default", async () => {
  assertEquals(await runCli("chart", "segment"), { code: 0, out: toMermaid(chart), err: "" });
});

Deno.test("`chart` draws the mechanism of a name, and `chart --machine` the whole machine", async () => {
  assertEquals((await runCli("chart", "clone")).out, toMermaid(mechanismCharts().clone));
  const { out } = await runCli("chart", "clone", "--machine");
  assertEquals(out, toMermaid(chartOf(modelMachines["clone"]!)));
});

Deno.test("`chart --out` picks the format by the file extension, and overwrites its own files", () =>
  inTempFolder(async (folder) => {
    for (const extension of ["mmd", "svg", "json"]) {
      const file = `${folder}/segment.${extension}`;
      const expected = { code: 0, out: "", err: `Wrote ${file}\n` };
      assertEquals(await runCli("chart", "segment", "--out", file), expected);
      assertEquals(await runCli("chart", "segment", "--out", file), expected);
    }
    const read = (extension: string) => Deno.readTextFileSync(`${folder}/segment.${extension}`);
    assertEquals(read("mmd"), toMermaid(chart));
    assertMatch(read("svg"), /^<svg /);
    assertEquals(read("json"), toJson(chart));
  }));

Deno.test("`chart` exits with 3 for an unknown name, an unknown format or an unwritable file", async () => {
  for (
    const [line, message] of [
      [
        "chart",
        "no chart is named; the charts are\n    quorum-write, ordered-commit, failover, backtrack, clone, backup,",
      ],
      ["chart backtrack --machine", "there is no machine backtrack"],
      ["chart segment --out a.dot", "a.dot has no known extension"],
      ["chart segmant", "there is no chart segmant; did you mean segment?"],
      ["chart toString", "there is no chart toString; the charts are"],
      ["chart segment writer", "one chart at a time, not segment and writer"],
      ["chart segment --out a.png", "a.png has no known extension: use one of .mmd, .svg"],
      ["chart segment --out a.svg/segment", "a.svg/segment has no known extension"],
      ["chart segment --out /dev/null/a.mmd", "cannot write /dev/null/a.mmd"],
    ] as const
  ) {
    const { code, err } = await runCli(...line.split(" "));
    assertStringIncludes(err, message);
    assertEquals(code, 3);
  }
});

Deno.test("`chart` can draw every state machine that the model uses", () => {
  const systems = Object.values(scopes).map((scope) => scope.machines());
  const all: Record<string, Machine> = Object.assign({}, ...systems);
  const simulatedOnly = ["clone", "controlPlane"];
  const { newWriter: _aWriterToo, bucket: _noPartOfTheProtocol, ...drawn } = all;
  assertEquals(
    Object.keys(modelMachines).sort(),
    [...new Set([...Object.keys(drawn), ...simulatedOnly])].sort(),
  );
});
