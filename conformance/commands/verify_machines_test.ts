import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { createActor, createMachine } from "xstate";
import { importFile } from "../machines/user_module.ts";
import { inTempFolder, runCli } from "../testing/commands.ts";

/**
 * Verifies a module with this source. The argument `LOG` is replaced by a file containing `log`.
 */
async function verify(source: string, args: readonly string[] = [], log = "") {
  let result = { code: -1, out: "", err: "" };
  await inTempFolder(async (folder) => {
    await Deno.writeTextFile(
      `${folder}/m.js`,
      `import { createMachine } from "xstate";\n${source}`,
    );
    await Deno.writeTextFile(`${folder}/log`, log);
    result = await runCli(
      "verify",
      `${folder}/m.js`,
      ...args.map((arg) => arg.replace("LOG", `${folder}/log`)),
    );
  });
  return result;
}

const DOOR =
  'export const door = createMachine({ initial: "a", states: { a: { on: { go: "b" } }, b: {} } });';
const NEEDY = "export const needy = createMachine({ context: ({ input }) => ({ n: input.n }) });";

describe("verify FILE", () => {
  it("fails for a dead end only with --strict", async () => {
    assertEquals([(await verify(DOOR)).code, (await verify(DOOR, ["--strict"])).code], [0, 1]);
  });

  it("goes on after a machine that is refused, and takes its input", async () => {
    const verdicts = async (...args: string[]) => {
      const { code, out } = await verify(NEEDY + DOOR, ["--json", ...args]);
      return [code, ...JSON.parse(out).map(({ verdict }: { verdict: string }) => verdict)];
    };
    assertEquals(await verdicts(), [3, "holds", "refused"]);
    assertEquals(await verdicts("--input", '{"n":1}'), [0, "holds", "holds"]);
  });

  it("rejects a rare draw and a clock that are imported by name", async () => {
    for (const [name, from] of [["randomInt", "crypto"], ["hrtime", "process"]]) {
      const { code, out, err } = await verify(`import { ${name} } from "node:${from}";
        const guard = () => ${name}(${from === "crypto" ? 1e9 : ""}) === 0;
        export const m = createMachine({ on: { go: { guard } } });`);
      assertEquals(code, 3);
      assertStringIncludes(out + err, `${from}.${name}`);
    }
  });

  it("says what a file got from the clock or by chance while it was loaded", async () => {
    const { out } = await verify(
      `setTimeout(() => {}); new Date(0);
      export const m = createMachine({ context: { id: Math.random() } });`,
      ["--json"],
    );
    assertEquals(JSON.parse(out)[0].assumptions, [
      "it does not matter that m.js:3 draws at random (Math.random) while it is loaded",
    ]);
  });

  it("rejects a first state that does not exist, also in a system", async () => {
    const lost = 'createMachine({ initial: "z", states: { a: {} } })';
    for (const subject of [lost, `{ name: "s", actors: { one: ${lost} }, moves: [] }`]) {
      const { code, err } = await verify(`export const m = ${subject};`);
      assertEquals(code, 3);
      assertStringIncludes(err, 'Initial state node "z"');
    }
  });

  it("tells of a missing import without Deno's colours", async () => {
    const { err } = await verify('import "./missing.js";');
    assertEquals([err.includes("missing.js"), err.includes("[0m")], [true, false]);
  });

  it("explores a child as part of its parent only", async () => {
    const { out } = await verify(
      `${DOOR} export default createMachine({ invoke: { src: door } });`,
      ["--json"],
    );
    assertEquals(JSON.parse(out).map(({ machine }: { machine: string }) => machine), ["m"]);
  });

  it("rejects a misspelled state, as --replay and explore do", async () => {
    await inTempFolder(async (folder) => {
      const file = `${folder}/m.js`;
      const always = 'export const always = { safe: (state) => !state.matches("c") };';
      await Deno.writeTextFile(file, `import { createMachine } from "xstate"; ${DOOR} ${always}`);
      const explore = ["explore", "--out", `${folder}/page.html`];
      for (const args of [["verify"], ["verify", "--replay", "door/go"], explore]) {
        assertStringIncludes((await runCli(...args, file)).err, "has no state c");
      }
    });
  });

  it("takes properties beside a machine", async () => {
    const { code, out } = await verify(
      `${DOOR} export const shut = { machine: door, always: { shut: (s) => s.matches("a") } };`,
    );
    assertEquals(code, 1);
    assertStringIncludes(out, 'VIOLATED  always "shut"');
  });

  it("rejects properties under a name that nothing reads", async () => {
    const shut = '{ shut: (s) => s.matches("a") }';
    const codes = [];
    for (
      const exports of [
        `allways = ${shut}, sometimes = ${shut}`,
        `invariants = ${shut}`,
        `invariants = ${shut}, always = { ...invariants }`,
        `Always = ${shut}, always = Always`,
        `guards = ${shut}, properties = { width: 1 }`,
      ]
    ) codes.push((await verify(`${DOOR} export const ${exports};`)).code);
    assertEquals(codes, [3, 3, 1, 1, 0]);
  });

  it("says that a log is no single JSON document", async () => {
    for (const log of ['[{"type":"go"},\n{"type":"go"}]', '{\n  "type": "go"\n}']) {
      assertStringIncludes((await verify(DOOR, ["--log", "LOG"], log)).err, "an event a line");
    }
  });

  it("replays one path, and rejects a move that cannot happen", async () => {
    const source = `${DOOR} export const always = { shut: (s) => s.matches("a") };`;
    const codes = [];
    for (const path of ["door/", "door/go", "go,go"]) {
      codes.push((await verify(source, ["--replay", path])).code);
    }
    assertEquals(codes, [0, 1, 3]);
  });

  it("offers the event that a log probably meant", async () => {
    assertStringIncludes(
      (await verify(DOOR, ["--log", "LOG"], '\n{"type":"GO"}')).out,
      "did you mean go?",
    );
  });

  it("reads all that XState's inspect tells", async () => {
    const lines: string[] = [];
    createActor(createMachine({}), { inspect: (one) => lines.push(JSON.stringify(one)) })
      .start().send({ type: "go" });
    const { code, out } = await verify(DOOR, ["--log", "LOG", "--json"], lines.join("\n"));
    assertEquals([code, JSON.parse(out).state[0].state], [0, "b"]);
  });

  it("keeps its report and exit code apart from what the file prints and throws", () =>
    inTempFolder(async (folder) => {
      await Deno.writeTextFile(
        `${folder}/m.js`,
        `import { createMachine } from "xstate"; ${DOOR}
        console.table(["hello"]); process.stdout.write("hello");
        setInterval(() => { throw new Error("late"); }, 1); Promise.reject(new Error("lost"));
        await new Promise((resolve) => setTimeout(resolve, 5));`,
      );
      const cli = new URL("../cli.ts", import.meta.url).pathname;
      const args = ["run", "--allow-read", cli, "verify", `${folder}/m.js`, "--json"];
      const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
      assertEquals([code, (await new Response(stdout).json())[0].verdict], [0, "holds"]);
      assertStringIncludes(await new Response(stderr).text(), "has failed: late");
    }));

  it("fails if the file exits the process, while loading or in a rule", () =>
    inTempFolder(async (folder) => {
      const cli = new URL("../cli.ts", import.meta.url).pathname;
      for (
        const source of ["Deno.exit(0)", `${DOOR} export const within = () => process.exit(0)`]
      ) {
        const file = `${folder}/m.js`;
        await Deno.writeTextFile(file, `import { createMachine } from "xstate"; ${source}`);
        const args = ["run", "--allow-read", cli, "verify", file];
        assertEquals((await new Deno.Command(Deno.execPath(), { args }).output()).code, 3);
      }
    }));

  it("gives up on a file whose top-level await never settles", () =>
    inTempFolder(async (folder) => {
      await Deno.writeTextFile(`${folder}/m.js`, "");
      const loading = importFile(`${folder}/m.js`, () => new Promise(() => {}), 0.01);
      assertStringIncludes(await loading.then(String, String), "still loading");
    }));

  it("points to check for a trace", async () => {
    assertStringIncludes((await runCli("verify", "run.trace")).err, "check run.trace");
  });

  it("reports a rule that throws in a search, on a path and in a log", async () => {
    const source = "export const m = createMachine({ on: { go: { guard: () => null.a } } });";
    for (const args of [[], ["--replay", "m/go"], ["--log", "LOG"]]) {
      const { code, out } = await verify(source, args, '{"type":"go"}');
      assertEquals([code, out.includes("throws")], [1, true]);
    }
  });

  const errors: readonly (readonly [string, ...Parameters<typeof verify>])[] = [
    ["machine = doorMachine(...)", "export function doorMachine() {}"],
    ["exports no machine, only a", "export const a = 1;"],
    ["XState 6; version 5", "export const m = { provide() {}, sources: {}, root: {} };"],
    ["cannot read the exports", `${DOOR} export const a = { get b() { throw 1; } };`],
    ['getter in "events"', `${DOOR} export const events = [{ get type() { throw 1; } }];`],
    ["cannot import", "throw new Error('no');"],
    ["name one with --machine", `${DOOR}${NEEDY} export const always = {};`],
    ["did you mean door?", DOOR, ["--machine", "dor"]],
    ["--mutant is for scopes", DOOR, ["--mutant", "x"]],
    ["log:2 is no JSON", DOOR, ["--log", "LOG"], '{"type":"go"}\n{'],
    ["log:1 is no event", DOOR, ["--log", "LOG"], "null"],
    ["must look like", DOOR, ["--log", "LOG"], '{"event":"go","state":{"a":null}}'],
    ["has no events", DOOR, ["--log", "LOG"], '{"type":"xstate.init"}'],
  ];
  for (const [text, ...args] of errors) {
    it(`says: ${text}`, async () => {
      const { code, err } = await verify(...args);
      assertEquals(code, 3);
      assertStringIncludes(err, text);
    });
  }
});
