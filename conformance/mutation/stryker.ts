/**
 * Instruments the files on the command line in place, and prints their mutants as JSON. This
 * program has a separate lock file, so that no other task downloads Stryker and Babel.
 *
 * @module
 */
import { readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import type { GeneratedMutant } from "./instrument.ts";

const INSTRUMENTER = "npm:@stryker-mutator/instrumenter@10.1.1";

const EXCLUDED_MUTATORS = [
  "ArrayDeclaration",
  "ArrowFunction",
  "BlockStatement",
  "ObjectLiteral",
  "OptionalChaining",
  "Regex",
  "StringLiteral",
];

type Position = { line: number; column: number };
type Location = { start: Position; end: Position };
type StrykerMutant = { id: string; location: Location; replacement: string; status?: string };

/** The parts of Babel's `NodePath` that this program uses. */
interface NodePath {
  node: {
    loc: Location;
    start: number;
    end: number;
    id?: { name?: string };
    key?: { name?: string; value?: string };
  };
  getAncestry(): NodePath[];
  getFunctionParent(): NodePath | null;
}

const nameOf = ({ node: { id, key } }: NodePath) => id?.name ?? key?.name ?? key?.value;
const oneLine = (code: string) => code.replace(/\/\/ .*/g, "").replace(/\s+/g, " ").trim();

/** A lookup key for a source location. Stryker counts lines from 0, Babel from 1. */
const keyOf = ({ start, end }: Location, firstLine: number) =>
  [start.line - firstLine, start.column, end.line - firstLine, end.column].join();

/** Names a node by its top-level declaration and its innermost named function or rule. */
function enclosingName(path: NodePath): string {
  const names = path.getFunctionParent()!.getAncestry().flatMap((at) => nameOf(at) ?? []);
  return [...new Set([names.at(-1), names[0]])].join(".");
}

/** Replaces Stryker's calls, which look up strings, by a comparison of numbers. */
function withSwitches(file: string, code: string, numbers: ReadonlyMap<string, number>): string {
  const from = `${"../".repeat(file.split("/").length - 1)}conformance/mutation/switches.ts`;
  const renumber = (ids: string) => ids.match(/\d+/g)!.flatMap((id) => numbers.get(id) ?? []);
  return `import { hit as $hit, reach as $reach, switches as $switches } from "${from}";\n` +
    `import { Cache as WeakMap } from "${from}";\n` +
    code.replace(/stry(MutAct|Cov)_9fa48\((.*?)\)/g, (_, call, ids) => {
      const mutants = renumber(ids);
      if (mutants.length === 0) return "false";
      return call === "Cov"
        ? `($switches.reached && $reach(${mutants}))`
        : `($switches.active === ${mutants} && $hit())`;
    });
}

async function instrumentFile(file: string, first: number): Promise<GeneratedMutant[]> {
  const content = readFileSync(file, "utf8");
  const places = new Map<string, { within: string; original: string }>();
  const shouldIgnore = (path: NodePath) => {
    const { loc, start, end, id } = path.node;
    if (id?.name?.endsWith("Scopes")) return "a table of scopes";
    // Code outside functions runs before any mutant is activated, so such code is not mutated.
    if (!loc || path.getFunctionParent() === null) return;
    places.set(keyOf(loc, 1), { within: enclosingName(path), original: content.slice(start, end) });
  };
  const { Instrumenter } = await import(INSTRUMENTER);
  const silent = { debug() {}, info() {}, isDebugEnabled: () => false };
  const result = await new Instrumenter(silent).instrument(
    [{ name: file, content, mutate: true }],
    {
      excludedMutations: EXCLUDED_MUTATORS,
      ignorers: [{ shouldIgnore }],
      noHeader: true,
    },
  );
  const [numbers, counts] = [new Map<string, number>(), new Map<string, number>()];
  const mutants = (result.mutants as StrykerMutant[]).flatMap((mutant) => {
    const place = places.get(keyOf(mutant.location, 0));
    if (place === undefined || mutant.status === "Ignored") return [];
    numbers.set(mutant.id, first + numbers.size);
    counts.set(place.within, (counts.get(place.within) ?? 0) + 1);
    return {
      number: numbers.get(mutant.id)!,
      name: `${file}:${place.within}:${counts.get(place.within)}`,
      file,
      line: mutant.location.start.line + 1,
      original: oneLine(place.original),
      replacement: oneLine(mutant.replacement),
    };
  });
  writeFileSync(file, withSwitches(file, result.files[0].content, numbers));
  return mutants;
}

const mutants: GeneratedMutant[] = [];
for (const file of process.argv.slice(2)) {
  mutants.push(...await instrumentFile(file, mutants.length));
}
console.log(JSON.stringify(mutants));
