/**
 * Asserts that a search gives each step of a path the findings that `check` gives the printed trace.
 *
 * @module
 */
import { assertEquals } from "@std/assert";
import { Random, randomWalk, type Transition, withHistory } from "../../model/checker/mod.ts";
import { print } from "../../traces/mod.ts";
import { invariantsFor } from "../invariants/catalogue.ts";
import { defineInvariant, type Invariant, isFalse, onEach, Unknown } from "../monitor/mod.ts";
import type { Design } from "../designs/design.ts";
import { headerOf, type ObservableSystem } from "../refinement/observable_system.ts";
import { follow } from "../search/facts/fact_history.ts";
import { type ModelProperties, modelProperties } from "../search/properties.ts";
import { systemOfScope } from "../search/scopes.ts";
import { witnessesOf } from "../witnesses/catalogue.ts";
import { monitorAfter } from "./verdicts.ts";

/** The invariants of a scope, and its witnesses as invariants that hold where they are seen. */
export function comparedIn(system: ObservableSystem): Invariant[] {
  const witnesses = witnessesOf(system.name).map(({ id, on, seen }) =>
    defineInvariant(
      { id, statement: id },
      onEach([on], (facts, event) => seen(facts, event) === true || undefined),
    )
  );
  return [...invariantsFor(system), ...witnesses];
}

/** The findings on each line of a trace, such as `D1a holds`. */
function findingsOfCheck(invariants: readonly Invariant[], lines: readonly string[]): string[][] {
  const findings = lines.map((): string[] => []);
  const monitor = monitorAfter(`${lines.join("\n")}\n`, invariants, {
    onFinding({ code }, finding, { line }) {
      if (finding instanceof Unknown && finding.isUndeclared) return;
      const name = finding === true ? "holds" : isFalse(finding) ? "violated" : "unknown";
      findings[line - 1]!.push(`${code} ${name}`);
    },
  });
  for (const { code, pending } of invariants) {
    if (pending && monitor.inspect(pending)) findings.at(-1)!.push(`${code} unknown`);
  }
  return findings;
}

/** The same findings, from the facts that a search keeps in its states. */
function findingsOfSearch(properties: ModelProperties, path: readonly Transition[]): string[][] {
  const { history, always } = properties;
  try {
    const steps = withHistory(history, path);
    const results = [
      ...history.ofHeader,
      ...steps.flatMap((step) =>
        follow(history.linesOf(step), history.readerOf(step.before)).results
      ),
      ...follow([history.lineOf({ kind: "end" })], history.readerOf(steps.at(-1)!.after)).results,
    ];
    return results.map(({ passed, violations, unknowns }) => [
      ...passed.map((property) => `${always[property]} holds`),
      ...violations.map(({ property }) => `${always[property]} violated`),
      ...unknowns.map(({ property }) => `${always[property]} unknown`),
    ]);
  } catch (error) {
    if (!history.refine()) throw error;
    return findingsOfSearch(properties, path);
  }
}

/**
 * Asserts that each line of a path has the same findings in a search and in a check, also after a
 * violation.
 *
 * @returns The findings that are violations or unknown. The `end` line is left out, because a path
 * may stop anywhere.
 */
export function agreedAlarms(
  system: ObservableSystem,
  properties: ModelProperties,
  path: readonly Transition[],
  invariants = comparedIn(system),
): string[] {
  const events = [...headerOf(system), ...path.flatMap((step) => system.eventsOf(step))];
  const lines = [...events.map((event) => print(event)), "end"];
  const findings = findingsOfCheck(invariants, lines);
  const ofSearch = findingsOfSearch(properties, path);
  const names = path.map(({ move }) => move.name).join();
  assertEquals(ofSearch.length, findings.length, names);
  for (const [at, own] of ofSearch.entries()) {
    assertEquals(own.sort(), findings[at]!.sort(), `"${lines[at]}" on the path ${names}`);
  }
  return findings.slice(0, -1).flat().filter((finding) => !finding.endsWith("holds"));
}

/** Runs {@link agreedAlarms} on random walks. They share their memoized facts, as in a search. */
export function agreedAlarmsOnWalks(
  scope: string,
  design: Design | undefined,
  walks: number,
  seed = 20171,
): string[] {
  const system = systemOfScope(scope, design);
  const properties = modelProperties(system, comparedIn(system));
  const random = new Random(seed);
  return Array.from({ length: walks }, () => randomWalk(system, random.take(60)))
    .flatMap((path) => agreedAlarms(system, properties, path));
}
