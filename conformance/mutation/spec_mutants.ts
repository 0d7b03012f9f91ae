/**
 * Judges mutants of the invariants by the traces that people wrote or recorded: the tests of `spec/`
 * with their own assertions, and the files of `traces/`. To be imported from an instrumented copy.
 *
 * @module
 */
import { deepStrictEqual } from "node:assert";
import { readFileSync } from "node:fs";
import { invariants, TraceChecker } from "../../spec/mod.ts";
import { locate } from "../../traces/mod.ts";
import { UsageError } from "../command.ts";
import { ROOT } from "../installation.ts";
import { sourcesLike } from "./instrument.ts";
import type { Outcome } from "./outcome.ts";
import { switches } from "./switches.ts";

interface Test {
  readonly file: string;
  readonly name: string;
  readonly body: () => unknown;
}

/** A test that takes more events is left out: the longest ones would take most of the time. */
const MAX_EVENTS = 2_000;

const declared: Omit<Test, "file">[] = [];

/** Stands in for the test runner, which cannot run a test again. */
export const describe = (_name: string, body: () => void): void => body();
export const it = (name: string, body: () => unknown): void => void declared.push({ name, body });

/** The tests of a file, without searches of the model and without random traces. */
async function testsIn(file: string): Promise<Test[]> {
  const text = readFileSync(new URL(file, ROOT), "utf8");
  if (/\/(scopes|verify)\.ts"/.test(text)) return [];
  await import(new URL(file, ROOT).href);
  return declared.splice(0).filter(({ name, body }) =>
    !/\(property\)|\bfc\.|\bunbreakable\(/.test(`${name} ${body}`)
  )
    .map((test) => ({ file, ...test }));
}

/** A trace must violate the same invariants on the same lines as without a mutant. */
function testOfTrace(file: string): Test {
  const lines = locate(readFileSync(new URL(file, ROOT), "utf8"));
  let expected: unknown;
  const body = () => {
    const checker = new TraceChecker(invariants);
    for (const { event, line } of lines) checker.take(event, line);
    const found = checker.violations.map(({ invariant, line }) => [invariant.code, line]);
    deepStrictEqual(found, expected ??= found);
  };
  return { file, name: "its violations", body };
}

/** Runs a test without a mutant. Its cost is counted in events, which is the same everywhere. */
async function withCoverage(test: Test) {
  const covered = { ...test, reached: new Set<number>(), cost: 0 };
  const { take } = TraceChecker.prototype;
  TraceChecker.prototype.take = function (...args) {
    if (++covered.cost > MAX_EVENTS) throw new Error("too long");
    take.apply(this, args);
  };
  switches.reached = (mutant) => covered.reached.add(mutant);
  const failure = await failureOf(test, -1);
  switches.reached = undefined;
  TraceChecker.prototype.take = take;
  if (covered.cost > MAX_EVENTS) covered.reached.clear();
  else if (failure) throw new UsageError(`${test.file}: "${test.name}" fails without any mutant`);
  return covered;
}

async function failureOf({ body }: Test, active: number): Promise<string | undefined> {
  Object.assign(switches, { active, hits: 0 });
  try {
    await body();
  } catch (error) {
    return (error as Error).name === "AssertionError" ? "test" : "error";
  } finally {
    switches.active = -1;
  }
}

async function judge(mutant: number, tests: readonly Test[]): Promise<Outcome> {
  if (tests.length === 0) return { kind: "unreached" };
  for (const test of tests) {
    const by = await failureOf(test, mutant);
    if (by !== undefined) return { kind: "killed", by, scope: test.file, path: [test.name] };
  }
  return { kind: "survived", scope: "traces", difference: "no test fails" };
}

/** Runs each mutant on the tests that reach it, the cheapest first, until one fails. */
export async function* judgeSpecMutants(
  mutants: readonly number[],
): AsyncGenerator<[number, Outcome]> {
  const tests = await Array.fromAsync([
    ...(await Array.fromAsync(sourcesLike("spec/**/*_test.ts"), testsIn)).flat(),
    ...sourcesLike("traces/**/*.trace").map(testOfTrace),
  ], withCoverage);
  tests.sort((a, b) => a.cost - b.cost);
  for (const mutant of mutants) {
    yield [mutant, await judge(mutant, tests.filter(({ reached }) => reached.has(mutant)))];
  }
}
