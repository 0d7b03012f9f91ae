import { assert, assertEquals, assertRejects } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { Machine } from "../../checker/mod.ts";
import { scopes } from "../../spec/verification.ts";
import { type Chart, chartOf } from "../chart/chart.ts";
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
    assertEquals(await refusal(), "no machine or file is named; the machines are\n    copier");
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

describe("chart FILE", () => {
  async function withFile(exports: string, test: (file: string) => Promise<void>): Promise<void> {
    const folder = await Deno.makeTempDir();
    await Deno.writeTextFile(
      `${folder}/mine.js`,
      `import { createMachine } from "xstate";
      const make = (key, state = {}) => createMachine({ initial: key, states: { [key]: state } });
      ${exports}`,
    );
    await test(`${folder}/mine.js`).finally(() => Deno.remove(folder, { recursive: true }));
  }
  async function outline(...args: string[]): Promise<string[]> {
    const { name, root }: Chart = JSON.parse(await output(...args, "--format=json"));
    return [name, ...root.states.map(({ key }) => key)];
  }

  it("draws all machines and their children, or the one that is named", () =>
    withFile(
      `export const a = make("on"), b = make("off").provide({ actors: { c: make("in") } });`,
      async (file) => {
        assertEquals(await outline(file), ["mine.js", "a", "b", "c"]);
        assertEquals(await outline(file, "--machine=b"), ["b", "off"]);
        assertEquals(await outline(file, "--machine=c"), ["c", "in"]);
        assert((await refusal(file, "--machine=other")).endsWith("a, b, c"));
        assert((await refusal(file, "--format=scxml")).includes("name it with --machine"));
      },
    ));
  it("draws the actors of a system, those that look alike once", () =>
    withFile(
      `export default { name: "s", moves: [], actors: { a: make("x"), b: make("x"), c: make("y") } };`,
      async (file) => assertEquals(await outline(file), ["mine.js", "a, b", "c"]),
    ));
  it("leads what the file logs to standard error", () =>
    withFile(
      `export default make(console.log === console.error ? "stderr" : "stdout");`,
      async (file) => {
        assertEquals(await outline(file), ["mine", "stderr"]);
        assert(console.log !== console.error);
      },
    ));
  it("replaces its own files of every format", () =>
    withFile(`export default make("on");`, async (file) => {
      for (const ending of ["mmd", "svg", "dot", "scxml", "json"]) {
        for (const _ of [1, 2]) await output(file, "--out", `${file}.${ending}`);
      }
    }));
  it("says what is wrong with a machine", () =>
    withFile(
      `export default make("h", { id: "h", type: "history", target: "gone" });`,
      async (file) =>
        assertEquals(
          await refusal(file),
          `cannot draw ${file}: the target "gone" of the history state #h does not exist`,
        ),
    ));
});

Deno.test("every machine of a system can be drawn", () => {
  const systems = Object.values(scopes).map((scope) => scope.machines());
  const all: Record<string, Machine> = Object.assign({}, ...systems);
  const { newWriter: _aWriterToo, ...drawn } = all;
  assertEquals(Object.keys(modelMachines).sort(), Object.keys(drawn).sort());
});
