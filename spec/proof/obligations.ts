/**
 * The proof obligations, each an SMT-LIB script. A script asserts some hypotheses and the negation
 * of a goal, so the answer `unsat` means that the goal follows.
 *
 * @module
 */
import { after, atomsOf, type Formula, parseFormula, sortOf, SORTS } from "./formula.ts";
import { INVARIANT } from "./invariant.ts";
import { quorumObligations } from "./real_quorums.ts";
import {
  ARITHMETIC,
  ASSUMPTIONS,
  type Proposition,
  QUORUMS_MEET,
  RULES,
  START,
  type Statement,
} from "./rules.ts";
import { THEOREMS } from "./theorems.ts";
import { DECISIONS, DEFINITIONS, FIXED, MESSAGES, signatureOf, STATE } from "./vocabulary.ts";

/** One proof obligation: a query for an SMT solver. */
export interface Obligation {
  readonly name: string;
  /** An invariant has two obligations: `start` for the first state, and `step` for any step. */
  readonly kind: "quorums" | "start" | "step" | "lemma" | "theorem";
  /** What follows if the solver answers `unsat`. */
  readonly says: string;
  /** A complete SMT-LIB 2 script. */
  readonly script: string;
}

const PROPOSITIONS: readonly Proposition[] = [...INVARIANT, ...THEOREMS];

/** The parts of the inductive invariant. */
export const INVARIANTS: readonly Proposition[] = INVARIANT.filter(({ kind }) =>
  kind === "invariant"
);

/** The frame axiom for messages and decisions: no step retracts them. */
export const FACTS_STAY: Pick<Statement, "name" | "formula"> = {
  name: "facts-stay-true",
  formula: [...MESSAGES, ...DECISIONS].map(({ head }) => `${head} -> ${head.replace("(", "'(")}`)
    .join(";"),
};

/** The relations and the definitions that a step may change. */
const CHANGING = new Set(
  [...STATE, ...MESSAGES, ...DECISIONS].map((word) => signatureOf(word).name),
);
for (const word of DEFINITIONS) {
  if (word.formula!.match(/\w+/g)!.some((name) => CHANGING.has(name))) {
    CHANGING.add(signatureOf(word).name);
  }
}

/** May a step change a relation or a definition? */
export const isChanging = (name: string): boolean => CHANGING.has(name);

const symbolAfter = (name: string) => isChanging(name) ? `|${name}'|` : name;

const bindingsOf = (variables: readonly string[]) =>
  `(${variables.map((name) => `(${name} ${sortOf(name)})`).join(" ")})`;

function smtOf(formula: Formula): string {
  switch (formula.kind) {
    case "atom": {
      const name = formula.relation === "<="
        ? `atMost${sortOf(formula.args[0]!)}`
        : formula.relation;
      const [before, then] = [name, symbolAfter(name)].map((symbol) =>
        `(${symbol} ${formula.args.join(" ")})`
      );
      return { before, after: then, new: `(and ${then} (not ${before}))` }[formula.time]!;
    }
    case "not":
      return `(not ${smtOf(formula.body)})`;
    case "implies":
      return `(=> ${smtOf(formula.premise)} ${smtOf(formula.conclusion)})`;
    case "and":
    case "or":
      return `(${formula.kind} ${formula.parts.map(smtOf).join(" ")})`;
    default:
      return `(${formula.kind} ${bindingsOf(formula.variables)} ${smtOf(formula.body)})`;
  }
}

/**
 * The SMT declarations of sorts and relations. Opaque definitions are uninterpreted unless
 * revealed.
 */
function declarations(revealed: readonly string[]): string[] {
  const words = [...FIXED, ...STATE, ...MESSAGES, ...DECISIONS, ...DEFINITIONS].flatMap((word) => {
    const { name, parameters } = signatureOf(word);
    const symbols = [...new Set([name, symbolAfter(name)])];
    if (word.formula === undefined || word.isOpaque && !revealed.includes(name)) {
      return symbols.map((one) =>
        `(declare-fun ${one} (${parameters.map(sortOf).join(" ")}) Bool)`
      );
    }
    const body = parseFormula(word.formula, parameters);
    return symbols.map((one) =>
      `(define-fun ${one} ${bindingsOf(parameters)} Bool ${
        smtOf(one === name ? body : after(body))
      })`
    );
  });
  const sorts = Object.keys(SORTS).map((sort) => `(declare-sort ${sort} 0)`);
  const orders = ["Epoch", "Membership"].map((sort) =>
    `(declare-fun atMost${sort} (${sort} ${sort}) Bool)`
  );
  return [...sorts, ...orders, ...words];
}

/** The SMT assertion of the statement that a name in `uses` refers to; none for a definition. */
function hypothesisOf(use: string): string[] {
  const name = use.replace("'", "");
  if (DEFINITIONS.some((word) => signatureOf(word).name === name)) return [];
  const statement = [FACTS_STAY, START, ...ASSUMPTIONS, ...RULES, ...PROPOSITIONS]
    .find((one) => one.name === name);
  if (statement === undefined) throw new ReferenceError(`the proof has no statement named ${name}`);
  const formula = parseFormula(statement.formula);
  return [`; ${use}`, `(assert ${smtOf(use === name ? formula : after(formula))})`];
}

function scriptOf(title: string, uses: readonly string[], goal: Formula): string {
  return [
    `; ${title}`,
    "(set-logic UF)",
    ...declarations(uses),
    ...[ARITHMETIC.name, ...uses].flatMap(hypothesisOf),
    "; the goal, negated",
    `(assert (not ${smtOf(goal)}))`,
    "(check-sat)\n",
  ].join("\n");
}

/** The given names, plus everything that the lemmas among them use. */
function withBasis(names: readonly string[], all: readonly Proposition[]): Set<string> {
  const basis = new Set(names);
  for (const name of basis) {
    const lemma = all.find((one) => one.name === name && one.kind !== "invariant");
    for (const use of lemma?.uses ?? []) basis.add(use);
  }
  return basis;
}

/**
 * Rejects circular proofs. Induction may assume every invariant before a step. A lemma must be
 * proved before it is used. Only the inductive step of an invariant may assume a statement after
 * the step, and only one that is already proved.
 *
 * @throws {RangeError} If the proof of a proposition is circular.
 */
export function assertNotCircular(proposition: Proposition, all = PROPOSITIONS): void {
  const { name, kind, uses } = proposition;
  const primed = uses.filter((use) => use.endsWith("'")).map((use) => use.slice(0, -1));
  const afterStep = withBasis(primed, all);
  const early = all.slice(all.indexOf(proposition))
    .find((one) => afterStep.has(one.name) || one.kind !== "invariant" && uses.includes(one.name));
  const wrong = early?.name ?? (kind === "invariant" ? undefined : primed[0]);
  if (uses.includes(START.name)) throw new RangeError(`${name} assumes the first state`);
  if (wrong) throw new RangeError(`${name} uses ${wrong} before that is proved`);
}

/** The opaque definitions that the first state says something about. */
const REVEALED_AT_START = ["undone", "spoke", "described", "denied", "vouched"];

function obligationsOf(proposition: Proposition): Obligation[] {
  assertNotCircular(proposition);
  const { name, kind, says, uses } = proposition;
  const goal = parseFormula(proposition.formula);
  const ask = (kind: Obligation["kind"], given: readonly string[], goal: Formula) => {
    return { name, kind, says, script: scriptOf(`${kind} ${name}: ${says}`, given, goal) };
  };
  if (kind === "invariant") {
    return [
      ask("start", [START.name, QUORUMS_MEET.name, ...REVEALED_AT_START], goal),
      ask("step", [FACTS_STAY.name, name, ...uses], after(goal)),
    ];
  }
  const isOfStep = atomsOf(goal).some(({ time }) => time !== "before");
  return [ask(kind, isOfStep ? [FACTS_STAY.name, ...uses] : uses, goal)];
}

/** The obligations, in the order of the proof. */
export function obligations(): Obligation[] {
  return [...quorumObligations(), ...PROPOSITIONS.flatMap(obligationsOf)];
}
