import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Machine } from "../../checker/mod.ts";
import { scopes } from "../../spec/verification.ts";
import { chartOf } from "../chart/chart.ts";
import { toMermaid } from "../chart/mermaid.ts";
import { UsageError } from "../cli/command.ts";
import { capturedIo } from "../cli/terminal.ts";
import { copier } from "../testing/machines.ts";
import { modelMachines, run } from "./chart.ts";

const machines = { copier };

async function output(...args: string[]): Promise<string> {
  const { io, written } = capturedIo();
  assertEquals(await run(args, io, machines), 0);
  return written.out;
}

async function refusal(...args: string[]): Promise<string> {
  const { message } = await assertRejects(
    () => run(args, capturedIo().io, machines),
    UsageError,
  );
  return message;
}

describe("chart", () => {
  it("draws Mermaid text unless told otherwise", async () => {
    assertEquals(await output("copier"), toMermaid(chartOf(copier)));
    assertEquals(await output("copier", "--format", "mermaid"), toMermaid(chartOf(copier)));
  });
  it("draws SVG and JSON", async () => {
    assert((await output("copier", "--format", "svg")).startsWith("<svg "));
    assertEquals(
      JSON.parse(await output("copier", "--format=json")),
      structuredClone(chartOf(copier)),
    );
  });
  it("names the machines when it does not know one, and the nearest", async () => {
    assertEquals(
      await refusal("copir"),
      "there is no machine copir; did you mean copier?",
    );
    assertEquals(await refusal("xyz"), "there is no machine xyz; the machines are\n    copier");
    assertEquals(
      await refusal("toString"),
      "there is no machine toString; the machines are\n    copier",
    );
    assertEquals(await refusal(), "no machine is named; the machines are\n    copier");
    assertEquals(await refusal("copier", "copier"), "one machine at a time, not copier and copier");
  });
  it("names the formats when it does not know one", async () => {
    assertEquals(
      await refusal("copier", "--format", "png"),
      "there is no format png; the formats are mermaid, svg, dot, scxml, json",
    );
  });
  it("writes to a file in the format that its name asks for", async () => {
    const folder = await Deno.makeTempDir();
    const file = `${folder}/copier.svg`;
    assertEquals(await output("copier", "--out", file), "");
    assertEquals(await Deno.readTextFile(file), await output("copier", "--format", "svg"));
    await Deno.remove(folder, { recursive: true });
  });
  it("`chart --out` overwrites a chart that it wrote earlier, in every format", async () => {
    const folder = await Deno.makeTempDir();
    for (const ending of ["mmd", "svg", "dot", "scxml", "json"]) {
      for (const _ of [1, 2]) await output("copier", "--out", `${folder}/copier.${ending}`);
    }
    await Deno.remove(folder, { recursive: true });
  });
  it("rejects a file that does not tell its format", async () => {
    assertEquals(
      await refusal("copier", "--out", "copier.png"),
      "copier.png has no known extension: use one of .svg, .mmd, .mermaid, .dot, .gv, .scxml, .json, " +
        "or pass --format",
    );
    assert((await refusal("copier", "--out", "a.svg/copier")).startsWith("a.svg/copier has no"));
    const folder = await Deno.makeTempDir();
    assertEquals(await output("copier", "--format", "svg", "--out", `${folder}/copier.txt`), "");
    assert((await Deno.readTextFile(`${folder}/copier.txt`)).startsWith("<svg "));
    assertEquals(await output("copier", "--out", `${folder}/copier.mmd`), "");
    assertEquals(await Deno.readTextFile(`${folder}/copier.mmd`), await output("copier"));
    await Deno.remove(folder, { recursive: true });
  });
  it("says which file it cannot write", async () => {
    const refused = await refusal("copier", "--out", "/dev/null/copier.svg");
    assert(refused.startsWith("cannot write /dev/null/copier.svg"), refused);
  });
});

Deno.test("every machine of a system can be drawn", () => {
  const systems = Object.values(scopes).map((scope) => scope.machines());
  const all: Record<string, Machine> = Object.assign({}, ...systems);
  const { newWriter: _aWriterToo, ...drawn } = all;
  assertEquals(Object.keys(modelMachines).sort(), Object.keys(drawn).sort());
});
