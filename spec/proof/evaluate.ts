/**
 * Evaluates the formulas of the proof on one step of finite size.
 *
 * @module
 */
import { memoizeByName } from "../../checker/mod.ts";
import { getOrAdd } from "../monitor/collections.ts";
import {
  after,
  type Atom,
  conjunctsOf,
  type Formula,
  freeVariables,
  parseFormula,
  type Sort,
  sortOf,
} from "./formula.ts";
import { DEFINITIONS, signatureOf } from "./vocabulary.ts";

/** A member of a sort. Epochs and LSNs are numbers. */
export type Value = string | number;

/** The values of variables, by their letters. */
export type Binding = Record<string, Value>;

/** The meaning of the relations before and after one step. */
export interface World {
  readonly domains: Readonly<Record<Sort, readonly Value[]>>;
  /** Is a relation true of some values, before the step or after it? */
  isTrue(relation: string, values: readonly Value[], isAfter: boolean): boolean;
  /** The tuples for which a relation is true after the step, but not before. */
  added(relation: string): readonly (readonly Value[])[];
}

/** A compiled formula. An existential search leaves the values that it finds in the binding. */
type Test = (world: World, binding: Binding) => boolean;

const DEFINED = new Map(DEFINITIONS.map((word) => [signatureOf(word).name, word]));

/** Compiles a definition, before or after the step. Results are cached by world and arguments. */
function definitionTest(name: string, isAfter: boolean) {
  const word = DEFINED.get(name)!;
  const { parameters } = signatureOf(word);
  const body = parseFormula(word.formula!, parameters);
  const test = compile(isAfter ? after(body) : body);
  const results = new WeakMap<World, Map<string, boolean>>();
  return (world: World, values: readonly Value[]): boolean => {
    const known = getOrAdd(results, world, () => new Map());
    const binding = () => Object.fromEntries(parameters.map((one, i) => [one, values[i]!]));
    return getOrAdd(known, values.join(), () => test(world, binding()));
  };
}

function atomTest(atom: Atom): Test {
  const { relation, args, time } = atom;
  const [left, right] = args as [string, string];
  if (relation === "<=") return (_, binding) => binding[left]! <= binding[right]!;
  if (relation === "=") return (_, binding) => binding[left] === binding[right];
  if (time === "new") {
    const before = atomTest({ ...atom, time: "before" });
    const then = atomTest({ ...atom, time: "after" });
    return (world, binding) => then(world, binding) && !before(world, binding);
  }
  const isAfter = time === "after";
  const isTrue = DEFINED.has(relation)
    ? definitionTest(relation, isAfter)
    : (world: World, values: readonly Value[]) => world.isTrue(relation, values, isAfter);
  return (world, binding) => isTrue(world, args.map((name) => binding[name]!));
}

/**
 * Searches for values of some variables that meet all conditions. Each condition is tested as soon
 * as its variables are bound, and a `new` atom binds its variables directly.
 */
function search(variables: readonly string[], conditions: readonly Formula[]): Test {
  const isOpen = (name: string) => variables.includes(name);
  const [first, ...others] = conditions;
  if (first === undefined) return () => true;
  const open = freeVariables(first).filter(isOpen);
  if (open.length === 0) {
    const test = compile(first);
    const rest = search(variables, others);
    return (world, binding) => test(world, binding) && rest(world, binding);
  }
  if (first.kind === "atom" && first.time === "new" && open.length === first.args.length) {
    const rest = search(variables.filter((name) => !open.includes(name)), others);
    return (world, binding) =>
      world.added(first.relation).some((values) => {
        open.forEach((name, i) => binding[name] = values[i]!);
        return rest(world, binding);
      });
  }
  const next = open[0]!;
  const sort = sortOf(open[0]!);
  const rest = search(variables.filter((name) => name !== next), conditions);
  return (world, binding) =>
    world.domains[sort].some((value) => {
      binding[next] = value;
      return rest(world, binding);
    });
}

/** Splits a clause into its premises and its conclusion. */
function splitClause(body: Formula): { premises: readonly Formula[]; conclusion: Formula } {
  if (body.kind !== "implies") return { premises: [], conclusion: body };
  return { premises: conjunctsOf(body.premise), conclusion: body.conclusion };
}

function counterexampleSearch(variables: readonly string[], body: Formula): Test {
  const { premises, conclusion } = splitClause(body);
  return search(variables, [...premises, { kind: "not", body: conclusion }]);
}

function compile(formula: Formula): Test {
  switch (formula.kind) {
    case "atom":
      return atomTest(formula);
    case "not": {
      const body = compile(formula.body);
      return (world, binding) => !body(world, binding);
    }
    case "implies": {
      const premise = compile(formula.premise);
      const conclusion = compile(formula.conclusion);
      return (world, binding) => !premise(world, binding) || conclusion(world, binding);
    }
    case "and":
    case "or": {
      const parts = formula.parts.map(compile);
      const method = formula.kind === "and" ? "every" : "some";
      return (world, binding) => parts[method as "some"]((part) => part(world, binding));
    }
    case "exists": {
      const find = search(formula.variables, conjunctsOf(formula.body));
      return (world, binding) => find(world, { ...binding });
    }
    case "forall": {
      const refute = counterexampleSearch(formula.variables, formula.body);
      return (world, binding) => !refute(world, { ...binding });
    }
  }
}

/** The result of evaluating a statement in a world. */
export interface Evaluation {
  /** True if the premises of some clause are met. */
  readonly isTriggered: boolean;
  /** The values for which a clause is false; absent if the statement is true. */
  readonly counterexample?: Binding;
}

/** The evaluator of a statement, given as text. */
export const evaluatorOf: (text: string) => (world: World) => Evaluation = memoizeByName((text) => {
  const clauses = conjunctsOf(parseFormula(text)).map((clause) => {
    const { variables, body } = clause.kind === "forall" ? clause : { variables: [], body: clause };
    const trigger = search(variables, splitClause(body).premises);
    return { trigger, refute: counterexampleSearch(variables, body) };
  });
  return (world) => {
    const triggered = clauses.filter(({ trigger }) => trigger(world, {}));
    for (const { refute } of triggered) {
      const counterexample: Binding = {};
      if (refute(world, counterexample)) return { isTriggered: true, counterexample };
    }
    return { isTriggered: triggered.length > 0 };
  };
});
