/**
 * The rules in a world of three segments, three epochs and three LSNs. There every formula is
 * propositional, so a solver can find examples: a counterexample to induction, or a whole run.
 *
 * @module
 */
import { type Binding, evaluatorOf, type Value, type World } from "./evaluate.ts";
import { type Atom, type Formula, parseFormula, type Sort, sortOf } from "./formula.ts";
import type { Proposition } from "./invariant.ts";
import { FACTS_STAY, INVARIANTS, isChanging } from "./obligations.ts";
import { ASSUMPTIONS, QUORUMS_MEET, RULES, START, type Statement } from "./rules.ts";
import { THEOREMS } from "./theorems.ts";
import { DEFINITIONS, signatureOf } from "./vocabulary.ts";

const PAIRS = ["ab", "ac", "bc"];

/** Two of three segments are a quorum. Without the quorum axiom, a read needs only one. */
function domainsWithout(dropped: string | undefined): Record<Sort, readonly Value[]> {
  const segments = ["a", "b", "c"];
  const ReadQuorum = dropped === QUORUMS_MEET.name ? segments : PAIRS;
  return { Segment: segments, Epoch: [1, 2, 3], Lsn: [0, 1, 2, 3], WriteQuorum: PAIRS, ReadQuorum };
}

/**
 * One group, mini-transactions of one record, an allocation limit of 1, and a volume that is open in
 * epoch 1. LSN 0 is no record. `undefined` leaves a value to the solver.
 */
const GIVEN: Readonly<Record<string, (...values: never[]) => boolean | undefined>> = {
  "<=": (e: number, f: number) => e <= f,
  "=": (e: number, f: number) => e === f,
  inWriteQuorum: (n: string, w: string) => w.includes(n),
  inReadQuorum: (n: string, r: string) => r.includes(n),
  stores: () => true,
  needs: (x: number, y: number) => y <= x,
  withinLal: (x: number, v: number) => x <= v + 1,
  annuls: (e: number, x: number) => x === 0 || e === 1 ? x === 0 : undefined,
  reserves: (e: number, x: number) => x === 0 || e === 1 ? x === 0 : undefined,
  rewinds: (b: number, x: number) => x === 0 || b === 1 ? false : undefined,
  rejects: (_: string, e: number) => e === 3 ? false : undefined,
  truncated: (_: string, t: number) => t === 1 || undefined,
  opened: (e: number) => e === 1 || undefined,
};

/** True of every state of the machines. The proof does without it, but it keeps examples natural. */
const NATURAL = `
  reserves(e, x) and needs(x, y) -> reserves(e, y);
  rewinds(b, y) and needs(x, y) -> rewinds(b, x);
  rejects(n, e) and f <= e -> rejects(n, f);
  knowsAtMost(n, t) and t <= u -> knowsAtMost(n, u);
  rejects(n, t) or knowsAtMost(n, t);
  lacked(n, f, t, x) -> answered(n, f, t)`;

/** The name of the Boolean that stands for a relation of some values, after so many steps. */
function constantOf(relation: string, values: readonly Value[], step: number): string {
  return [relation, ...values, ...isChanging(relation) ? [`@${step}`] : []].join("_");
}

function connected(connective: "and" | "or", parts: readonly string[]): string {
  const [neutral, decisive] = connective === "and" ? ["true", "false"] : ["false", "true"];
  if (parts.includes(decisive)) return decisive;
  const open = parts.filter((part) => part !== neutral);
  return open.length > 1 ? `(${connective} ${open.join(" ")})` : open[0] ?? neutral;
}

const negated = (term: string) => ({ true: "false", false: "true" })[term] ?? `(not ${term})`;

/** An SMT-LIB script in which each quantifier is written out for all its values. */
class GroundScript {
  readonly lines: string[] = [];
  /** The declared Booleans. */
  readonly constants = new Set<string>();
  readonly #defined = new Set<string>();
  readonly #domains: Record<Sort, readonly Value[]>;

  constructor(dropped: string | undefined) {
    this.#domains = domainsWithout(dropped);
  }

  assert(term: string): void {
    this.lines.push(`(assert ${term})`);
  }

  /** The conjunction of some formulas, each read after so many steps. */
  all(formulas: readonly string[], step: number): string {
    return connected("and", formulas.map((text) => this.#term(parseFormula(text), {}, step)));
  }

  #term(formula: Formula, binding: Binding, step: number): string {
    const term = (part: Formula) => this.#term(part, binding, step);
    switch (formula.kind) {
      case "atom":
        return this.#atom(formula, binding, step);
      case "not":
        return negated(term(formula.body));
      case "implies":
        return connected("or", [negated(term(formula.premise)), term(formula.conclusion)]);
      case "and":
      case "or":
        return connected(formula.kind, formula.parts.map(term));
      default: {
        const bindings = formula.variables.reduce(
          (all, name) =>
            all.flatMap((one) =>
              this.#domains[sortOf(name)].map((value) => ({ ...one, [name]: value }))
            ),
          [binding],
        );
        const instances = bindings.map((one) => this.#term(formula.body, one, step));
        return connected(formula.kind === "forall" ? "and" : "or", instances);
      }
    }
  }

  #atom({ relation, args, time }: Atom, binding: Binding, step: number): string {
    const values = args.map((name) => binding[name]!);
    const given = GIVEN[relation]?.(...values as never[]);
    const at = (when: number) => `${given ?? this.#constant(relation, values, when)}`;
    if (time === "new") return connected("and", [at(step + 1), negated(at(step))]);
    return at(time === "after" ? step + 1 : step);
  }

  #constant(relation: string, values: readonly Value[], step: number): string {
    const name = constantOf(relation, values, step);
    if (this.constants.has(name) || this.#defined.has(name)) return name;
    const word = DEFINITIONS.find((one) => signatureOf(one).name === relation);
    (word ? this.#defined : this.constants).add(name);
    if (word === undefined) {
      this.lines.push(`(declare-const ${name} Bool)`);
      return name;
    }
    const { parameters } = signatureOf(word);
    const binding = Object.fromEntries(parameters.map((one, i) => [one, values[i]!]));
    const body = this.#term(parseFormula(word.formula!, parameters), binding, step);
    this.lines.push(`(define-fun ${name} () Bool ${body})`);
    return name;
  }
}

const formulasOf = (statements: readonly Pick<Statement, "name" | "formula">[], dropped?: string) =>
  statements.filter(({ name }) => name !== dropped).map(({ formula }) => formula);

/** A script for so many steps that obey the assumptions and the rules, but for one. */
function stepsWithout(dropped: string | undefined, steps: number): GroundScript {
  const script = new GroundScript(dropped);
  script.assert(script.all(formulasOf(ASSUMPTIONS, dropped), 0));
  for (let step = 0; step <= steps; step++) {
    script.assert(script.all([NATURAL], step));
    if (step < steps) script.assert(script.all(formulasOf([FACTS_STAY, ...RULES], dropped), step));
  }
  return script;
}

/**
 * Asks for a counterexample to induction: a step from a state with every invariant to a state without
 * some. Z3's soft constraints prefer a step that breaks a theorem, above all the first theorem, and
 * then one that has and changes as little as possible.
 */
export function inductionScript(dropped: string | undefined): string {
  const script = stepsWithout(dropped, 1);
  script.assert(script.all(formulasOf(INVARIANTS), 0));
  script.assert(negated(script.all(formulasOf(INVARIANTS), 1)));
  const harms = [THEOREMS, THEOREMS.slice(0, 1)]
    .map((some) => `(assert-soft ${negated(script.all(formulasOf(some), 1))} :id harm)`);
  const little = [...script.constants].map((name) =>
    `(assert-soft ${name.startsWith("knowsAtMost") ? name : negated(name)} :id size)`
  );
  const unchanged = [...script.constants].filter((name) => name.endsWith("@1"))
    .map((name) => `(assert-soft (= ${name} ${name.replace("@1", "@0")}) :id size :weight 3)`);
  return [...script.lines, ...harms, ...little, ...unchanged].join("\n");
}

/** Asks for a run of so many steps from a new volume, at the end of which a formula is false. */
export function runScript(formula: string, steps: number, dropped?: string): string {
  const script = stepsWithout(dropped, steps);
  script.assert(script.all([START.formula, "not durable(e, x) and not holds(n, x)"], 0));
  script.assert(negated(script.all([formula], steps)));
  return `(set-logic QF_UF)\n${script.lines.join("\n")}\n(check-sat)\n`;
}

function worldOfModel(truths: ReadonlySet<string>, dropped: string | undefined): World {
  const isTrue = (relation: string, values: readonly Value[], isAfter: boolean) =>
    GIVEN[relation]?.(...values as never[]) ?? truths.has(constantOf(relation, values, +isAfter));
  const added = (relation: string) =>
    [...truths].filter((name) => name.startsWith(`${relation}_`) && name.endsWith("@1"))
      .map((name) => name.split("_").slice(1, -1).map((value) => Number(value) || value))
      .filter((values) => !isTrue(relation, values, false));
  return { domains: domainsWithout(dropped), isTrue, added };
}

/** A step from a state in which every invariant holds, to one in which some invariant does not. */
export interface InductionCounterexample {
  readonly world: World;
  /** The first theorem that is false after the step, or else the first invariant. */
  readonly broken: Proposition;
  /** The values for which it is false. */
  readonly values: Binding;
}

/**
 * Reads the model that a solver has found for {@link inductionScript}.
 *
 * @param truths The names of the Booleans that are true in the model.
 * @throws {Error} If the evaluator finds every invariant true, so that it contradicts the solver.
 */
export function counterexampleIn(
  truths: ReadonlySet<string>,
  dropped: string | undefined,
): InductionCounterexample {
  const world = worldOfModel(truths, dropped);
  const afterStep: World = { ...world, isTrue: (name, values) => world.isTrue(name, values, true) };
  for (const broken of [...THEOREMS, ...INVARIANTS]) {
    const { counterexample: values } = evaluatorOf(broken.formula)(afterStep);
    if (values) return { world, broken, values };
  }
  throw new Error("the solver's counterexample to induction breaks no invariant");
}
