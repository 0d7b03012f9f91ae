/**
 * Formats which invariant catches each mutant, and after how many steps.
 *
 * @module
 */
import type { Mutant } from "../../../spec/mod.ts";
import { countOf, type Page } from "../../cli/terminal.ts";

/** The result of searching a mutant with the invariant that must catch it. */
export interface MutantSearch {
  readonly mutant: Mutant;
  readonly states: number;
  /**
   * A shortest path to the violation; for liveness, a path into a cycle and once around it.
   * Undefined if the mutant survived.
   */
  readonly path: readonly string[] | undefined;
}

/** The padded columns of the table: each a heading, and the field of a mutant below it. */
const COLUMNS = [
  ["Mutant", "name"],
  ["Rule replaced", "rule"],
  ["Scope", "scope"],
  ["By", "caughtBy"],
] as const;

/** A table whose rows can be printed one by one, as the searches of `mutants` end. */
export function mutantTable(mutants: readonly Mutant[], { style }: Page) {
  const widths = COLUMNS.map(([title, field]) =>
    Math.max(title.length, ...mutants.map((mutant) => mutant[field].length))
  );
  const padded = (cells: readonly string[]) =>
    cells.map((cell, i) => cell.padEnd(widths[i]! + 2)).join("");
  return {
    heading: `${style.strong(`${padded(COLUMNS.map(([title]) => title))}Steps`)}\n`,
    row({ mutant, path }: MutantSearch): string {
      const steps = path ? style.good(`${path.length}`.padStart(5)) : style.bad("MISSED");
      return `${padded(COLUMNS.map(([, field]) => mutant[field]))}${steps}\n`;
    },
    summary(missed: number): string {
      const result = missed === 0 ? style.good("all caught") : style.bad(`${missed} missed`);
      return `\n${countOf(mutants.length, "mutant")}, ${result}\n`;
    },
  };
}

/** Converts the search of one mutant to the `--json` format. */
export function mutantToJson({ mutant, states, path }: MutantSearch): unknown {
  const { name, number, summary, rule, scope, caughtBy } = mutant;
  const found = { caught: path !== undefined, path, states };
  return { name, number, summary, rule, scope, caughtBy, ...found };
}
