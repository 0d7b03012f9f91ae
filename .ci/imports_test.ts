import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { isTest, resolve } from "./lint_rules.ts";
import { type SourceFile, sourceFiles } from "./text_rules.ts";

/** One import, of values or of types, as paths from the top of the repository. */
type Import = readonly [from: string, to: string];

function importsOf({ path, text }: SourceFile): Import[] {
  const found: Import[] = [];
  const add = (source: Deno.lint.Node | null) => {
    if (source?.type !== "Literal" || !String(source.value).startsWith(".")) return;
    found.push([path, resolve(String(source.value), path)]);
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
  return found;
}

/** Shortens both paths of an import to the two sibling entries, folders or files, that hold them. */
function betweenSiblings([from, to]: Import): Import {
  const fromParts = from.split("/");
  const toParts = to.split("/");
  const depth = fromParts.findIndex((part, i) => part !== toParts[i]) + 1;
  return [fromParts.slice(0, depth).join("/"), toParts.slice(0, depth).join("/")];
}

/** Returns an import cycle, or undefined if there is none. */
function findCycle(imports: readonly Import[]): string[] | undefined {
  const graph = Map.groupBy(imports, ([from]) => from);
  const done = new Set<string>();
  const visit = (path: string, way: readonly string[]): string[] | undefined => {
    if (way.includes(path)) return [...way.slice(way.indexOf(path)), path];
    if (done.has(path)) return undefined;
    for (const [, next] of graph.get(path) ?? []) {
      const cycle = visit(next, [...way, path]);
      if (cycle !== undefined) return cycle;
    }
    done.add(path);
    return undefined;
  };
  return graph.keys().map((path) => visit(path, [])).find((cycle) => cycle !== undefined);
}

describe("the import cycle detector finds cycles among files and among folders", () => {
  it("the import cycle detector finds a cycle even if it depends on a type-only import", () => {
    const imports = [
      { path: "model/a.ts", text: `export * from "./b.ts"; import "./d.ts";` },
      { path: "model/b.ts", text: `type C = import("./c.ts").C;` },
      { path: "model/c.ts", text: `import type { A } from "./a.ts";` },
    ].flatMap(importsOf);
    assertEquals(findCycle(imports), ["model/a.ts", "model/b.ts", "model/c.ts", "model/a.ts"]);
    assertEquals(findCycle(imports.slice(0, -1)), undefined);
  });

  it("the import cycle detector finds two folders that import each other, even if no files do", () => {
    const imports: Import[] = [["m/x/a.ts", "m/y/deep/b.ts"], ["m/y/c.ts", "m/x/d.ts"]];
    assertEquals(findCycle(imports), undefined);
    assertEquals(findCycle(imports.map(betweenSiblings)), ["m/x", "m/y", "m/x"]);
  });
});

describe("the repository has no import cycles, and its list of invariants imports every invariant", () => {
  const files = sourceFiles().filter(({ path }) => /\.tsx?$/.test(path));
  const imports = files.flatMap(importsOf);

  it("no files of the repository form an import cycle, through values or types", () => {
    assert(imports.length > files.length);
    assertEquals(findCycle(imports), undefined);
  });

  // Tests and their support stand beside their subject, and the lint rules keep the product from
  // importing them. So they are no part of their folder.
  it("no folders of the repository form an import cycle, at any depth", () => {
    const ofModules = imports.filter(([from]) => !isTest(from));
    assertEquals(findCycle(ofModules.map(betweenSiblings)), undefined);
  });

  it("the catalogue of invariants imports every file that defines an invariant", () => {
    const listed = imports.filter(([from]) => from === "spec/invariants/catalogue.ts");
    const defining = files.filter(({ path, text }) =>
      path.startsWith("spec/invariants/") && text.includes("= defineInvariant(")
    );
    assert(defining.length > 0);
    const missing = defining.filter(({ path }) => !listed.some(([, to]) => to === path));
    assertEquals(missing.map(({ path }) => path), []);
  });
});

it("of the simulator's files, only the limit on faults reads the state of a machine", () => {
  const readers = sourceFiles().filter(({ path, text }) =>
    path.startsWith("model/simulation/") && /(?<!function )\binspect\(/.test(text)
  );
  assertEquals(readers.map(({ path }) => path), ["model/simulation/tolerance.ts"]);
});
