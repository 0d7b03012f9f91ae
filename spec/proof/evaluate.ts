/**
 * Evaluates the formulas of the proof on one step of finite size.
 *
 * @module
 */
import { memoizeByName } from "../../model/checker/mod.ts";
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
import { DEFINED, signatureOf } from "./vocabulary.ts";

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

/** The values of variables during a search. A variable's slot is its letter's place in the alphabet. */
type Slots = Value[];

/** A compiled formula. An existential search leaves the values that it finds in the slots. */
type Test = (world: World, slots: Slots) => boolean;

const slotOf = (variable: string): number => variable.charCodeAt(0) - "a".charCodeAt(0);

const NO_VALUES: Slots = Array(26).fill("");

/** Puts values into the slots of some variables. */
function bind(slots: Slots, places: readonly number[], values: readonly Value[]): Slots {
  for (let nth = 0; nth < places.length; nth++) slots[places[nth]!] = values[nth]!;
  return slots;
}

function valuesAt(slots: Slots, places: readonly number[]): Value[] {
  const values: Value[] = [];
  for (const place of places) values.push(slots[place]!);
  return values;
}

/** The results of a definition, as a tree with one level for each argument. */
interface Results {
  result?: boolean;
  children?: Map<Value, Results>;
}

function childOf(node: Results, value: Value): Results {
  node.children ??= new Map();
  const known = node.children.get(value);
  if (known) return known;
  const child = {};
  node.children.set(value, child);
  return child;
}

/** Compiles a definition, before or after the step. Results are cached for the latest world. */
function definitionTest(name: string, isAfter: boolean) {
  const word = DEFINED.get(name)!;
  const { parameters } = signatureOf(word);
  const places = parameters.map(slotOf);
  const body = parseFormula(word.formula!, parameters);
  const test = compile(isAfter ? after(body) : body);
  let cache: Results & { readonly world: World } | undefined;
  return (world: World, values: readonly Value[]): boolean => {
    if (cache?.world !== world) cache = { world };
    let node: Results = cache;
    for (const value of values) node = childOf(node, value);
    node.result ??= test(world, bind(NO_VALUES.slice(), places, values));
    return node.result;
  };
}

function atomTest(atom: Atom): Test {
  const { relation, args, time } = atom;
  const places = args.map(slotOf);
  const [left, right] = places as [number, number];
  if (relation === "<=") return (_, slots) => slots[left]! <= slots[right]!;
  if (relation === "=") return (_, slots) => slots[left] === slots[right];
  if (time === "new") {
    const before = atomTest({ ...atom, time: "before" });
    const then = atomTest({ ...atom, time: "after" });
    return (world, slots) => then(world, slots) && !before(world, slots);
  }
  const isAfter = time === "after";
  if (!DEFINED.has(relation)) {
    return (world, slots) => world.isTrue(relation, valuesAt(slots, places), isAfter);
  }
  const isTrue = definitionTest(relation, isAfter);
  return (world, slots) => isTrue(world, valuesAt(slots, places));
}

/**
 * Searches for values of some variables that meet all conditions. Each condition is tested as soon
 * as its variables are bound, and a `new` atom binds its variables directly.
 */
function search(variables: readonly string[], conditions: readonly Formula[]): Test {
  const openIn = (formula: Formula) =>
    freeVariables(formula).filter((name) => variables.includes(name));
  const [first, ...others] = conditions;
  if (first === undefined) return () => true;
  const closed = conditions.find((condition) => openIn(condition).length === 0);
  if (closed) {
    const test = compile(closed);
    const rest = search(variables, conditions.filter((condition) => condition !== closed));
    return (world, slots) => test(world, slots) && rest(world, slots);
  }
  const open = openIn(first);
  if (first.kind === "atom" && first.time === "new" && open.length === first.args.length) {
    const places = open.map(slotOf);
    const rest = search(variables.filter((name) => !open.includes(name)), others);
    return (world, slots) =>
      world.added(first.relation).some((values) => rest(world, bind(slots, places, values)));
  }
  const next = open[0]!;
  const place = slotOf(next);
  const sort = sortOf(next);
  const rest = search(variables.filter((name) => name !== next), conditions);
  return (world, slots) => {
    for (const value of world.domains[sort]) {
      slots[place] = value;
      if (rest(world, slots)) return true;
    }
    return false;
  };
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
      return (world, slots) => !body(world, slots);
    }
    case "implies": {
      const premise = compile(formula.premise);
      const conclusion = compile(formula.conclusion);
      return (world, slots) => !premise(world, slots) || conclusion(world, slots);
    }
    case "and":
    case "or": {
      const parts = formula.parts.map(compile);
      const method = formula.kind === "and" ? "every" : "some";
      return (world, slots) => parts[method as "some"]((part) => part(world, slots));
    }
    case "exists": {
      const find = search(formula.variables, conjunctsOf(formula.body));
      return (world, slots) => find(world, slots.slice());
    }
    case "forall": {
      const refute = counterexampleSearch(formula.variables, formula.body);
      return (world, slots) => !refute(world, slots.slice());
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
    return { variables, trigger, refute: counterexampleSearch(variables, body) };
  });
  const slots = NO_VALUES.slice();
  return (world) => {
    let isTriggered = false;
    for (const { variables, trigger, refute } of clauses) {
      if (!trigger(world, slots)) continue;
      isTriggered = true;
      if (!refute(world, slots)) continue;
      const values = variables.map((name) => [name, slots[slotOf(name)]!]);
      return { isTriggered, counterexample: Object.fromEntries(values) };
    }
    return { isTriggered };
  };
});
