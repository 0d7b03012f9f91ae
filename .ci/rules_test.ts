import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import plugin, { resolve } from "./lint_rules.ts";
import { sourceFiles, textRules } from "./text_rules.ts";

/**
 * An example file for a rule: its path, its text, and optionally the expected reason for rejection.
 */
type Example = readonly [path: string, text: string, why?: string];

/**
 * Examples that each rule must reject and accept. A `~` inside a word is removed before use; it
 * keeps this file from violating the rule itself.
 */
const EXAMPLES: Readonly<Record<string, { refuses: Example[]; accepts: Example[] }>> = {
  isSnakeCase: {
    refuses: [["model/twoGroups.ts", ""], ["traces/az-lost.trace", ""], ["Notes.md", ""]],
    accepts: [["model/two_groups_test.ts", ""], ["model/README.md", ""], [".ci/run", ""]],
  },
  saysWhyItIsLeft: {
    refuses: [["model/z.ts", "// TO~DO later"], ["README.md", "FIX~ME"]],
    accepts: [["model/z.ts", "// TO~DO: needs the membership epoch"]],
  },
  hasNoDeadCode: {
    refuses: [
      ["model/z.ts", "// const scl = 3;"],
      ["model/z.ts", "  // advance(view);"],
      ["model/z.ts", "  // if (scl > 3) {"],
      ["model/z.ts", "// scl = 4;"],
      ["model/z.ts", "// }"],
    ],
    accepts: [["model/z.ts", "// if a copy is late, wait; then ask (it may know)."]],
  },
  runsInAnyProject: {
    refuses: [["conformance/z.ts", "Deno.exit(1);"], [
      "conformance/z.ts",
      `out("deno task demo");`,
    ]],
    accepts: [["conformance/z_test.ts", "Deno.test(it);"], [
      "conformance/z.ts",
      "// deno task docs",
    ]],
  },
  namesNoMachine: {
    refuses: [["README.md", "see /ho~me/kim/traces"], ["model/z.ts", `"/Us~ers/kim"`]],
    accepts: [["README.md", "PostgreSQL lives in /usr/lib/postgresql"]],
  },
  namesNoRegistry: {
    refuses: [["deno.lock", "https://regis~try.npmjs.org/x"], ["README.md", "on js~r.io"]],
    accepts: [["deno.json", "jsr:@std/assert"], ["README.md", "the npm registry"]],
  },
  namesNoIssue: {
    refuses: [["model/z.ts", "// see iss~ue #7"], ["README.md", "as iss~ue 12 asks"]],
    accepts: [["README.md", "commits that the writer issues, 12 of them"]],
  },
  saysLsn: {
    refuses: [["model/z.ts", "const seq~No = 1n;"]],
    accepts: [["model/z.ts", "const lsn = 1n;"]],
  },
  asserts: {
    refuses: [["model/z_test.ts", "Deno.test('it', () => {});"]],
    accepts: [["model/z_test.ts", "ass~ertEquals(1, 1);"], ["model/z.ts", "export const x = 1;"]],
  },
  "package-imports": {
    refuses: [
      ["model/z.ts", `import { x } from "../spec/mod.ts";`, "model/ comes before spec/"],
      ["model/z.ts", `import type { X } from "../spec/mod.ts";`, "model/ comes before spec/"],
      ["model/z.ts", `type X = import("../spec/mod.ts").X;`, "model/ comes before spec/"],
      ["model/z.ts", `await import("../spec/mod.ts");`, "model/ comes before spec/"],
      ["model/z.ts", `export { x } from "../traces/mod.ts";`, "model/ comes before traces/"],
      ["traces/z.ts", `export * from "../spec/mod.ts";`, "traces/ comes before spec/"],
      ["checker/z.ts", `import { x } from "../model/mod.ts";`, "checker/ comes before model/"],
      ["spec/reads/z.ts", `import "../../conformance/cli.ts";`, "spec/ comes before conformance/"],
      [
        "model/reads/z.ts",
        `new Worker(new URL("../../spec/w.ts", import.meta.url));`,
        "model/ comes before spec/",
      ],
      ["model/z.ts", "await import(name);", "an import must be written out to be checked"],
      ["model/z.ts", `import { x } from "ohm-js";`, "model/ does without ohm-js"],
      ["model/z.ts", `import { x } from "node:fs";`, "model/ does without node:fs"],
      ["model/z.ts", `import { x } from "fast-check";`, "model/ does without fast-check"],
      ["traces/z_test.ts", `import { x } from "node:fs";`, "traces/ does without node:fs"],
      ["bench/z.ts", `import x from "npm:left-pad@1";`, "name npm:left-pad@1 in deno.json"],
      [
        "model/z.ts",
        `import { x } from "../bench/y.ts";`,
        "model/ imports bench/y.ts, which is in no package",
      ],
      [
        "spec/z.ts",
        `import type { X } from "../traces/events.ts";`,
        "import traces/mod.ts, not traces/events.ts",
      ],
      ["traces/z.ts", `import "./testing/y.ts";`, "traces/testing/y.ts is for tests only"],
      ["spec/z.ts", `import "./exhaustive/y.ts";`, "spec/exhaustive/y.ts is for tests only"],
    ],
    accepts: [
      ["model/z.ts", `import { x } from "xstate"; import { y } from "./terms.ts";`],
      ["model/reads/z.ts", `import { x } from "../../checker/mod.ts";`],
      ["model/z_test.ts", `import { x } from "fast-check"; import "./testing/y.ts";`],
      ["traces/z.ts", `import { x } from "ohm-js"; import g from "./z.ohm" with { type: "text" };`],
      ["spec/z.ts", `import t from "../traces/conforming/a.trace" with { type: "text" };`],
      ["spec/z.ts", `import { x } from "../model/basics.ts"; import "../traces/mod.ts";`],
      ["spec/exhaustive/z.ts", `import { x } from "../testing/y.ts"; import "@std/assert";`],
      [
        "conformance/z.ts",
        `import "../spec/verification.ts"; import y from "pg"; import "node:fs";`,
      ],
      ["conformance/z.ts", `const top = new URL("../", import.meta.url);`],
      ["model/z.ts", `const says = 'import { x } from "../spec/mod.ts"';`],
    ],
  },
  purity: {
    refuses: [
      ["checker/z.ts", "const now = Date.now();"],
      ["model/z.ts", "const at: Date = given;"],
      ["traces/z.ts", "const x = Math.random();"],
      ["spec/z.ts", "setTimeout(() => {}, 1);"],
      ["spec/z.ts", "console.log(1);"],
      ["model/z.ts", "const now = process.hrtime();"],
      ["spec/z.ts", "Deno.readTextFileSync(name);"],
      ["spec/z.ts", "const { now } = performance;"],
      ["spec/z.ts", "const all = { crypto };"],
      ["spec/z_test.ts", "const id = crypto.randomUUID();"],
    ],
    accepts: [
      ["model/z.ts", "// Date and Math.random are for other packages\nconst x = 'Date';"],
      ["model/z.ts", "const x = { fetch: 1 }; const y = x.fetch; const { a } = process;"],
      ["model/z.ts", "interface Clock { readonly performance: number }"],
      ["spec/z_test.ts", "Deno.test('it', () => {});"],
      ["conformance/z.ts", "const now = Date.now();"],
    ],
  },
  "no-other-steps": {
    refuses: [
      ["model/writer.ts", `import { setup, transition } from "xstate";`],
      ["spec/z.ts", `import { initialTransition as first } from "xstate";`],
      ["conformance/z.ts", `import { createActor } from "xstate";`],
      ["checker/simulate.ts", `import * as xstate from "xstate";`],
    ],
    accepts: [
      ["model/writer.ts", `import { and, type AnyStateMachine, assign, setup } from "xstate";`],
      ["model/z.ts", `import type { StateMachine } from "xstate";`],
      ["checker/machine_transitions.ts", `import { initialTransition } from "xstate";`],
      ["checker/replay.ts", `import { initialTransition, transition } from "xstate";`],
      ["model/z_test.ts", `import { transition } from "xstate";`],
      ["bench/z.ts", `import { createActor } from "xstate";`],
    ],
  },
  "no-tricks": {
    refuses: [
      ["model/z.ts", "function f() { return void g(); }"],
      ["model/z.ts", "const f = () => (g(), true);"],
      ["model/z.ts", "const record = { ...{ lsn, pg }, prev };"],
      ["model/z.ts", "const [A, B] = [4, 24];"],
      ["model/z.ts", "while ((next = queue.pop())) visit(next);"],
      ["model/z.ts", "isNew && visit(state);"],
      ["model/z.ts", "const isTaken = takeStep(step) && path.push(step) > 0;"],
    ],
    accepts: [
      ["model/z.ts", "const [lsn, prev] = pair; [a, b] = [b, a];"],
      ["model/z.ts", "const record = { ...isLast && { cpl: true } };"],
      ["model/z.ts", "for (at = 0; at < end; at += 2) count += 1;"],
    ],
  },
  "short-functions": {
    refuses: [
      ["traces/z.ts", `function f() { a(); b();${"\n".repeat(60)}}`],
      ["model/z.ts", `const f = () => { a(); b();${"\n".repeat(60)}};`],
      ["spec/z.ts", `class A { b() { a(); b();${"\n".repeat(60)}} }`],
    ],
    accepts: [
      ["traces/z.ts", `function f() { a(); b();${"\n".repeat(59)}}`],
      ["model/z.ts", `const f = () => setup({${"\n".repeat(99)}});`],
      ["model/z.ts", `const f = () => { a(); return setup({${"\n".repeat(99)}}); };`],
      ["traces/z_test.ts", `describe("a", () => {${"\n".repeat(99)}});`],
    ],
  },
  "chart-first": {
    refuses: [
      ["model/z.ts", "const z = setup({ guards }).createMachine({});"],
      ["model/z.ts", "function rules() {} const z = rules().createMachine({});"],
      ["model/z.ts", "const LIMIT = 3; const z = rules().createMachine({});"],
      ["model/z.ts", "const z = rules().createMachine({ meta, states });"],
      ["model/z.ts", "const y = rules().createMachine({}); const z = rules().createMachine({});"],
    ],
    accepts: [
      ["model/z.ts", "const z = rules().createMachine({ states, meta }); function rules() {}"],
      [
        "model/z.ts",
        `import "xstate"; const ON = {}; const z = rules().createMachine({ on: ON });`,
      ],
    ],
  },
  "named-rules": {
    refuses: [
      ["model/z.ts", "setup({}).createMachine({ on: { A: { guard: () => true } } });"],
      ["model/z.ts", "createMachine({ entry: [() => {}] });"],
      ["model/z.ts", "createMachine({ entry: assign({ scl: 1 }) });"],
      [
        "model/z.ts",
        "createMachine({ states: { a: { on: { A: { actions: function () {} } } } } });",
      ],
      ["model/z.ts", "createMachine({ after: { 1000: 'late' } });"],
    ],
    accepts: [
      ["model/z.ts", "setup({ guards: { isNew: () => true } }).createMachine({});"],
      ["model/z.ts", "createMachine({ entry: { type: 'send', params: ({ event }) => event } });"],
      ["model/z.ts", "createMachine({ context: ({ input }) => ({ scl: input }) });"],
      [
        "model/z.ts",
        "createMachine({ entry: names.map((to) => ({ type: 'send', params: to })) });",
      ],
      ["model/z.ts", "createMachine({ context: { after: 0n } });"],
      ["model/z.ts", "createMachine({ on: { A: { guard: 'isNew', actions: ['keep'] } } });"],
      ["model/z_test.ts", "createMachine({ entry: () => {} });"],
    ],
  },
};

function problems(name: string, path: string, text: string): string[] {
  const textRule = textRules[name];
  if (textRule !== undefined) return textRule(path, text);
  const rules = { [name]: plugin.rules[name]! };
  return Deno.lint.runPlugin({ name: "one", rules }, path, text).map(({ message }) => message);
}

const repository = sourceFiles();
const plain = (text: string) => text.replace(/(?<=\w)~(?=\w)/g, "");

describe("each rule rejects what it must refuse, and accepts what it must accept", () => {
  for (const [name, { refuses, accepts }] of Object.entries(EXAMPLES)) {
    it(name, () => {
      for (const [path, text, why] of refuses) {
        const found = problems(name, path, plain(text));
        if (why === undefined) assertNotEquals(found, [], `${path}: ${text}`);
        else assertEquals(found, [why], `${path}: ${text}`);
      }
      for (const [path, text] of accepts) {
        assertEquals(problems(name, path, plain(text)), [], `${path}: ${text}`);
      }
    });
  }

  it("without exception", () => {
    const rules = [...Object.keys(textRules), ...Object.keys(plugin.rules)];
    assertEquals(Object.keys(EXAMPLES).sort(), rules.sort());
  });
});

// Apply the text rules to every file. `deno lint` applies the rules of the lint plugin.
describe("every file of the repository", () => {
  for (const [name, rule] of Object.entries(textRules)) {
    it(name, () => {
      const wrong = repository.flatMap(({ path, text }) =>
        rule(path, text).map((why) => `${path}: ${why}`)
      );
      assertEquals(wrong, []);
    });
  }
});

/** The files that each file imports, types included. */
type ImportGraph = ReadonlyMap<string, readonly string[]>;

function importGraph(files: readonly (readonly [path: string, text: string])[]): ImportGraph {
  return new Map(files.map(([path, text]) => {
    const found: string[] = [];
    const add = (source: Deno.lint.Node | null) => {
      if (source?.type !== "Literal" || !String(source.value).startsWith(".")) return;
      found.push(resolve(String(source.value), path));
    };
    const create = (): Deno.lint.LintVisitor => ({
      ImportDeclaration: ({ source }) => add(source),
      ExportAllDeclaration: ({ source }) => add(source),
      ExportNamedDeclaration: ({ source }) => add(source),
      ImportExpression: ({ source }) => add(source),
      TSImportType: ({ argument }) =>
        add(argument.type === "TSLiteralType" ? argument.literal : argument),
    });
    Deno.lint.runPlugin({ name: "graph", rules: { imports: { create } } }, path, text);
    return [path, found];
  }));
}

/** Returns an import cycle, or undefined if there is none. */
function findCircle(graph: ImportGraph): string[] | undefined {
  const done = new Set<string>();
  const visit = (file: string, way: readonly string[]): string[] | undefined => {
    if (way.includes(file)) return [...way.slice(way.indexOf(file)), file];
    if (done.has(file)) return undefined;
    for (const next of graph.get(file) ?? []) {
      const circle = visit(next, [...way, file]);
      if (circle !== undefined) return circle;
    }
    done.add(file);
    return undefined;
  };
  for (const file of graph.keys()) {
    const circle = visit(file, []);
    if (circle !== undefined) return circle;
  }
  return undefined;
}

Deno.test("every file of invariants is imported by the list of them", () => {
  const list = repository.filter(({ path }) => path === "spec/invariants/catalogue.ts");
  const imported = importGraph(list.map(({ path, text }) => [path, text])).get(list[0]!.path)!;
  const files = repository.filter(({ path, text }) =>
    path.startsWith("spec/invariants/") && text.includes("= defineInvariant(")
  ).map(({ path }) => path);
  assert(files.length > 0);
  assertEquals(files.filter((path) => !imported.includes(path)), []);
});

describe("a circle of imports", () => {
  const a = ["model/a.ts", `export * from "./b.ts"; import "./d.ts";`] as const;
  const b = ["model/b.ts", `type C = import("./reads/c.ts").C;`] as const;

  it("is found, though types alone close it", () => {
    const c = ["model/reads/c.ts", `import type { A } from "../a.ts";`] as const;
    assertEquals(findCircle(importGraph([a, b, c])), [a[0], b[0], c[0], a[0]]);
    assertEquals(findCircle(importGraph([a, b, [c[0], `import "../d.ts";`]])), undefined);
  });

  it("is nowhere in the repository, except among the types of the facts", () => {
    const files = repository.filter(({ path }) => /\.tsx?$/.test(path));
    const graph = importGraph(files.map(({ path, text }) => [path, text]));
    assert([...graph.values()].flat().length > files.length);
    // // Allow one cycle: each part of the monitor's facts imports the type of all facts.
    const part = "spec/monitor/part.ts";
    const facts = "spec/monitor/facts.ts";
    const rest = new Map(graph).set(part, graph.get(part)!.filter((file) => file !== facts));
    assertEquals(findCircle(rest), undefined);
  });
});
