/**
 * The language of the proof: first-order logic over relations, in a notation close to Ivy's.
 *
 * @module
 */
import { grammar, type Node } from "ohm-js";
import { memoizeByName } from "../../model/checker/mod.ts";

/** The sorts, each with the letters that name its variables. */
export const SORTS = {
  Segment: "nm",
  Epoch: "eftub",
  Lsn: "xyv",
  Group: "g",
  Membership: "cdk",
  Quorum: "wrz",
} as const;

/** The name of a sort. */
export type Sort = keyof typeof SORTS;

/** A relation of some variables: `holds(n, x)`. The comparisons `<=` and `=` are relations, too. */
export interface Atom {
  readonly kind: "atom";
  readonly relation: string;
  readonly args: readonly string[];
  /** `a(x)` is true before a step, `a'(x)` after it, and `new a(x)` after it but not before. */
  readonly time: "before" | "after" | "new";
}

/** A formula. `e < f` is short for `not f <= e`. */
export type Formula =
  | Atom
  | { readonly kind: "not"; readonly body: Formula }
  | { readonly kind: "and" | "or"; readonly parts: readonly Formula[] }
  | { readonly kind: "implies"; readonly premise: Formula; readonly conclusion: Formula }
  | {
    readonly kind: "forall" | "exists";
    readonly variables: readonly string[];
    readonly body: Formula;
  };

const LOGIC = String.raw`Logic {
  Clauses = NonemptyListOf<Formula, ";">
  Formula = Or "->" Formula                       -- implies
          | Or
  Or      = NonemptyListOf<And, kw<"or">>
  And     = NonemptyListOf<Unary, kw<"and">>
  Unary   = quantifier Variables ":" Formula      -- quantified
          | kw<"not"> Unary                       -- not
          | kw<"new"> Atom                        -- new
          | "(" Formula ")"                       -- parenthesized
          | variable ("<=" | "<" | "=") variable  -- comparison
          | Atom
  Atom    = name "'"? "(" Variables ")"
  Variables  = NonemptyListOf<variable, ",">
  quantifier = kw<"forall"> | kw<"exists">
  kw<word>   = word ~letter
  variable   = lower ~letter
  name       = letter+
}`;

const atom = (relation: string, ...args: string[]): Atom => ({
  kind: "atom",
  relation,
  args,
  time: "before",
});

const treeOf = (node: Node): Formula => node["tree"]();

const textsOf = (list: Node): string[] =>
  list.child(0).asIteration().children.map(({ sourceString }) => sourceString);

const joined = (kind: "and" | "or", parts: readonly Formula[]): Formula =>
  parts.length === 1 ? parts[0]! : { kind, parts };

function parser(): (text: string) => Formula[] {
  const logic = grammar(LOGIC);
  const semantics = logic.createSemantics().addOperation<Formula | Formula[]>("tree", {
    Clauses: (list) => list.asIteration().children.map(treeOf),
    Formula_implies: (premise, _, conclusion) => ({
      kind: "implies",
      premise: treeOf(premise),
      conclusion: treeOf(conclusion),
    }),
    Or: (list) => joined("or", list.asIteration().children.map(treeOf)),
    And: (list) => joined("and", list.asIteration().children.map(treeOf)),
    Unary_quantified: (quantifier, variables, _, body) => ({
      kind: quantifier.sourceString as "forall" | "exists",
      variables: textsOf(variables),
      body: treeOf(body),
    }),
    Unary_not: (_, body) => ({ kind: "not", body: treeOf(body) }),
    Unary_new: (_, fact) => ({ ...treeOf(fact) as Atom, time: "new" }),
    Unary_parenthesized: (_open, body, _close) => treeOf(body),
    Unary_comparison: ({ sourceString: left }, { sourceString: sign }, { sourceString: right }) =>
      sign === "<" ? { kind: "not", body: atom("<=", right, left) } : atom(sign, left, right),
    Atom: (name, prime, _open, args, _close) => ({
      ...atom(name.sourceString, ...textsOf(args)),
      time: prime.numChildren > 0 ? "after" : "before",
    }),
  });
  return memoizeByName((text) => {
    const match = logic.match(text);
    if (match.failed()) throw new SyntaxError(match.message);
    return semantics(match)["tree"]();
  });
}

let parse: ((text: string) => Formula[]) | undefined;

/**
 * Parses clauses separated by `;`, and returns their conjunction. In each clause, the free
 * variables other than the parameters are universally quantified. A quantifier extends as far to
 * the right as possible.
 *
 * @throws {SyntaxError} With the position, if the text is not a formula.
 */
export function parseFormula(text: string, parameters: readonly string[] = []): Formula {
  parse ??= parser();
  const clauses = parse(text).map((body): Formula => {
    const variables = freeVariables(body).filter((name) => !parameters.includes(name));
    return variables.length === 0 ? body : { kind: "forall", variables, body };
  });
  return joined("and", clauses);
}

/**
 * The sort of a variable, by its letter.
 *
 * @throws {SyntaxError} If no sort has that letter.
 */
export function sortOf(variable: string): Sort {
  const [sort] = Object.entries(SORTS).find(([, letters]) => letters.includes(variable)) ?? [];
  if (sort === undefined) throw new SyntaxError(`no sort has a variable named ${variable}`);
  return sort as Sort;
}

function partsOf(formula: Formula): readonly Formula[] {
  if (formula.kind === "atom") return [];
  if (formula.kind === "implies") return [formula.premise, formula.conclusion];
  return "parts" in formula ? formula.parts : [formula.body];
}

/** The variables that no quantifier binds, in the order of their first use. */
export function freeVariables(formula: Formula): string[] {
  const used = formula.kind === "atom" ? formula.args : partsOf(formula).flatMap(freeVariables);
  const bound = "variables" in formula ? formula.variables : [];
  return [...new Set(used)].filter((name) => !bound.includes(name));
}

/** All atoms of a formula. */
export function atomsOf(formula: Formula): Atom[] {
  return formula.kind === "atom" ? [formula] : partsOf(formula).flatMap(atomsOf);
}

/** The parts of a conjunction, or else the formula itself. */
export function conjunctsOf(formula: Formula): readonly Formula[] {
  return formula.kind === "and" ? formula.parts : [formula];
}

/**
 * Rewrites a formula about the state before a step to refer to the state after the step.
 *
 * @throws {RangeError} If the formula already refers to the state after the step.
 */
export function after(formula: Formula): Formula {
  if (formula.kind === "atom") {
    if (formula.time === "before") return { ...formula, time: "after" };
    throw new RangeError(`${formula.relation} is read after the step already`);
  }
  if (formula.kind === "implies") {
    return { ...formula, premise: after(formula.premise), conclusion: after(formula.conclusion) };
  }
  return "parts" in formula
    ? { ...formula, parts: formula.parts.map(after) }
    : { ...formula, body: after(formula.body) };
}
