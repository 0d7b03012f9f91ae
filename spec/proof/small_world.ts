/**
 * The rules in a world of three epochs, three LSNs and at most three segments. In this finite world
 * every formula is propositional, so a solver can find whole runs.
 *
 * @module
 */
import { type Binding, evaluatorOf, type Value, type World } from "./evaluate.ts";
import { type Atom, type Formula, parseFormula, type Sort, sortOf } from "./formula.ts";
import { FACTS_STAY, INVARIANTS, isChanging } from "./obligations.ts";
import {
  ASSUMPTIONS,
  MEMBERSHIP_RULES,
  type Proposition,
  QUORUMS_MEET,
  RETURN_RULES,
  RULES,
  START,
  type Statement,
  TAIL_RULES,
} from "./rules.ts";
import { DEFINED, signatureOf } from "./vocabulary.ts";
import { range } from "./volume_history.ts";

/** Relations with fixed values. `undefined` lets the solver choose. */
type Given = Readonly<Record<string, (...values: never[]) => boolean | undefined>>;

/** The values of each sort, and the fixed relations. A set of segments is a string of names. */
export interface SmallWorld {
  /** The segments and their quorums, in words. */
  readonly says: string;
  readonly domains: Readonly<Record<Sort, readonly Value[]>>;
  readonly given: Given;
}

const DOMAINS = { Epoch: [1, 2, 3], Lsn: [0, 1, 2, 3], Group: ["g"] };

/**
 * What is fixed in every small world: one group, single-record mini-transactions, an allocation
 * limit of 1, and a volume that is open in epoch 1. LSN 0 is not a record.
 */
const GIVEN: Given = {
  "<=": (e: number, f: number) => e <= f,
  "=": (e: number, f: number) => e === f,
  in: (n: string, w: string) => w.includes(n),
  inGroup: () => true,
  stores: () => true,
  needs: (x: number, y: number) => y <= x,
  withinLal: (x: number, v: number) => x <= v + 1,
  annuls: (e: number, x: number) => x === 0 || e === 1 ? x === 0 : undefined,
  reserves: (e: number, x: number) => x === 0 || e === 1 ? x === 0 : undefined,
  rewinds: (b: number, x: number) => x === 0 || b === 1 ? false : undefined,
  rejects: (_: string, e: number) => e === 3 ? false : undefined,
  truncated: (_: string, c: number, t: number) => t === 1 ? c === 1 : undefined,
  opened: (e: number) => e === 1 || undefined,
  proposed: (_: string, c: number) => c === 1 || undefined,
  adopted: (_: string, c: number) => c === 1 || undefined,
};

const never = (...relations: string[]): Given =>
  Object.fromEntries(relations.map((relation) => [relation, () => false]));

const NO_TAILS: Given = { full: () => true, ...never("skips", "skippable") };

/** Three segments that stay the members. A write needs two, and a read needs `read`. */
function threeSegments(read: 1 | 2, kinds = NO_TAILS): SmallWorld {
  const Segment = ["a", "b", "c"];
  const Quorum = ["ab", "ac", "bc", ...read === 1 ? Segment : []];
  const hasSize = (size: number) => (_: string, __: number, set: string) => set.length === size;
  return {
    says: `three segments, of which ${
      read === 1 ? "a write needs two, and a read one" : "any two are a quorum"
    }`,
    domains: { ...DOMAINS, Segment, Quorum, Membership: [1] },
    given: {
      ...GIVEN,
      ...kinds,
      ...never("left", "entered", "enteredWithout", "reported", "had", "caughtUp"),
      ...never("released", "discarded"),
      member: () => true,
      writes: hasSize(2),
      oldWrites: hasSize(2),
      reads: hasSize(read),
    },
  };
}

/** Three segments, of which the last is a tail. */
export const ONE_TAIL: SmallWorld = {
  ...threeSegments(2, { full: (n: string) => n !== "c" }),
  says: "the full segments a and b and the tail c, of which any two are a quorum",
};

/**
 * Segments a and b, with the members of three membership epochs. The first of each is the old
 * member. The solver chooses whether a write needs the other member too.
 */
function twoSegments(says: string, epochs: readonly [string, string, string]): SmallWorld {
  const membersIn = (c: number) => epochs[c - 1]!;
  const isOldMember = (_: string, c: number, set: string) => set === membersIn(c)[0];
  return {
    says,
    domains: { ...DOMAINS, Segment: ["a", "b"], Quorum: ["a", "b", "ab"], Membership: [1, 2, 3] },
    given: {
      ...GIVEN,
      ...NO_TAILS,
      left: (_: string, c: number) => c === 3 ? false : undefined,
      member: (_: string, c: number, n: string) => membersIn(c).includes(n),
      writes: (g: string, c: number, w: string) =>
        w === membersIn(c) || (isOldMember(g, c, w) ? undefined : false),
      oldWrites: (_: string, c: number, w: string) => w.includes(membersIn(c)[0]!),
      reads: isOldMember,
    },
  };
}

/** A replacement. */
export const REPLACEMENT: SmallWorld = twoSegments(
  "segment a, which b joins in membership epoch 2, and replaces in membership epoch 3",
  ["a", "ab", "b"],
);

/** A segment that the group may release, and then takes in. */
const RETURN = twoSegments(
  "segment a, which b joins in membership epoch 3, and not before",
  ["a", "a", "ab"],
);

/** The worlds in which runs are searched. */
export const WORLDS: readonly SmallWorld[] = [threeSegments(2), ONE_TAIL, REPLACEMENT, RETURN];

/** The world in which to look for a run without a rule. */
export function worldWithout(dropped: string | undefined): SmallWorld {
  const isAmong = (rules: readonly Statement[]) => rules.some(({ name }) => name === dropped);
  if (isAmong(TAIL_RULES)) return ONE_TAIL;
  if (isAmong(MEMBERSHIP_RULES)) return REPLACEMENT;
  if (isAmong(RETURN_RULES)) return RETURN;
  return threeSegments(dropped === QUORUMS_MEET.name ? 1 : 2);
}

/** Constraints that hold in every state of the machines. They only keep examples realistic. */
const NATURAL = `
  reserves(e, x) and needs(x, y) -> reserves(e, y);
  rewinds(b, y) and needs(x, y) -> rewinds(b, x);
  skips(n, x) -> covers(n, x);
  rejects(n, e) and f <= e -> rejects(n, f);
  knowsAtMost(n, t) and t <= u -> knowsAtMost(n, u);
  rejects(n, t) or knowsAtMost(n, t);
  left(n, d) and c <= d -> left(n, c);
  lacked(n, c, f, t, x) -> answered(n, c, f, t)`;

/** The initial state of a small run. */
const NEW_VOLUME = `
  not durable(e, x) and not covers(n, x) and not rejects(n, e) and not lost(n) and not buildsOn(f, t)`;

/** Soft constraints that steer the solver towards runs that the machines could produce. */
const PLAUSIBLE = [
  "covers(n, x) or durable(e, x) or acked(e, x) -> exists f: wrote(f, x)",
  "acked(e, x) -> wrote(e, x)",
  "wrote(e, x) and needs(x, y) and not annuls(e, y) -> exists f: f <= e and wrote(f, y)",
  "annuls(e, x) -> reserves(e, x)",
  "knowsAtMost(n, t) or exists u: t < u and decided(u)",
  "not rewinds(b, x)",
  "not inherits(e, x)",
  "not lost(n)",
  "not released(n, c)",
  "writes(g, c, w) and follows(c, d) and follows(k, c) -> oldWrites(g, d, w)",
];

/** The name of the Boolean that represents a relation of some values after `step` steps. */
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
  readonly #world: SmallWorld;

  constructor(world: SmallWorld) {
    this.#world = world;
  }

  assert(term: string): void {
    this.lines.push(`(assert ${term})`);
  }

  /** The conjunction of some formulas, each evaluated after `step` steps. */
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
      case "implies": {
        const premise = term(formula.premise);
        if (premise === "false") return "true";
        return connected("or", [negated(premise), term(formula.conclusion)]);
      }
      case "and":
      case "or":
        return connected(formula.kind, formula.parts.map(term));
      default: {
        const bindings = formula.variables.reduce(
          (all, name) =>
            all.flatMap((one) =>
              this.#world.domains[sortOf(name)].map((value) => ({ ...one, [name]: value }))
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
    const given = this.#world.given[relation]?.(...values as never[]);
    const at = (when: number) => `${given ?? this.#constant(relation, values, when)}`;
    if (time === "new") return connected("and", [at(step + 1), negated(at(step))]);
    return at(time === "after" ? step + 1 : step);
  }

  #constant(relation: string, values: readonly Value[], step: number): string {
    const name = constantOf(relation, values, step);
    if (this.constants.has(name) || this.#defined.has(name)) return name;
    const word = DEFINED.get(relation);
    if (word === undefined) {
      this.constants.add(name);
      this.lines.push(`(declare-const ${name} Bool)`);
      return name;
    }
    this.#defined.add(name);
    const { parameters } = signatureOf(word);
    const binding = Object.fromEntries(parameters.map((one, i) => [one, values[i]!]));
    const body = this.#term(parseFormula(word.formula!, parameters), binding, step);
    this.lines.push(`(define-fun ${name} () Bool ${body})`);
    return name;
  }
}

const formulasOf = (statements: readonly Pick<Statement, "name" | "formula">[], dropped?: string) =>
  statements.filter(({ name }) => name !== dropped).map(({ formula }) => formula);

/** A script for `steps` steps that obey all assumptions and rules except `dropped`. */
function stepsWithout(dropped: string | undefined, steps: number, world: SmallWorld): GroundScript {
  const script = new GroundScript(world);
  script.assert(script.all(formulasOf(ASSUMPTIONS, dropped), 0));
  for (let step = 0; step <= steps; step++) {
    script.assert(script.all([NATURAL], step));
    if (step < steps) script.assert(script.all(formulasOf([FACTS_STAY, ...RULES], dropped), step));
  }
  return script;
}

/** A script for a run from a new volume, at the end of which a formula is false. */
function runUntilFalse(
  formula: string,
  steps: number,
  dropped: string | undefined,
  world = worldWithout(dropped),
): GroundScript {
  const script = stepsWithout(dropped, steps, world);
  script.assert(script.all([START.formula, NEW_VOLUME], 0));
  script.assert(negated(script.all([formula], steps)));
  return script;
}

/** A solver query for a run of `steps` steps from a new volume that makes a formula false. */
export function runScript(
  formula: string,
  steps: number,
  dropped?: string,
  world?: SmallWorld,
): string {
  return runUntilFalse(formula, steps, dropped, world).lines.join("\n");
}

/**
 * Like {@link runScript}, but with Z3 soft constraints that prefer a plausible run, and then a run
 * in which as little as possible happens.
 */
export function simplestRunScript(formula: string, steps: number, dropped: string): string {
  const script = runUntilFalse(formula, steps, dropped);
  const plausible = PLAUSIBLE.map((wish) => {
    const always = range(0, steps).map((step) => script.all([wish], step));
    return `(assert-soft ${connected("and", always)} :id plausible)`;
  });
  const quiet = [...script.constants].flatMap((name) => {
    const [fact, step] = name.split("@");
    if (step === undefined) return [negated(name)];
    return step === "0" ? [] : [`(= ${name} ${fact}@${Number(step) - 1})`];
  });
  return [...script.lines, ...plausible, ...quiet.map((term) => `(assert-soft ${term} :id quiet)`)]
    .join("\n");
}

/** One step of a run, given the names of the Booleans that are true in the solver's model. */
function worldOfStep(truths: ReadonlySet<string>, step: number, dropped: string): World {
  const { domains, given } = worldWithout(dropped);
  const isTrue = (relation: string, values: readonly Value[], isAfter: boolean) =>
    given[relation]?.(...values as never[]) ??
      truths.has(constantOf(relation, values, step + Number(isAfter)));
  const added = (relation: string) =>
    [...truths].filter((name) => name.startsWith(`${relation}_`) && name.endsWith(`@${step + 1}`))
      .map((name) =>
        name.split("_").slice(1, -1).map((part) => /\d/.test(part) ? Number(part) : part)
      )
      .filter((values) => !isTrue(relation, values, false));
  return { domains, isTrue, added };
}

/** A statement that is false after a step of a run. */
export interface Breach extends Pick<Proposition, "name" | "says"> {
  /** The number of the step, from 1. */
  readonly step: number;
  /** The values for which the statement is false. */
  readonly values: Binding;
}

/** A run from a new volume that breaks a theorem. */
export interface SmallRun {
  readonly steps: readonly World[];
  /** The first invariant to become false. Its step is a counterexample to induction. */
  readonly invariant: Breach | undefined;
  readonly theorem: Breach;
}

function firstBreach(all: readonly Proposition[], steps: readonly World[]): Breach | undefined {
  for (const [nth, world] of steps.entries()) {
    const after: World = { ...world, isTrue: (name, values) => world.isTrue(name, values, true) };
    for (const { name, says, formula } of all) {
      const { counterexample: values } = evaluatorOf(formula)(after);
      if (values) return { name, says, step: nth + 1, values };
    }
  }
  return undefined;
}

/**
 * Decodes the model that a solver found for {@link simplestRunScript}.
 *
 * @param truths The names of the Booleans that are true in the model.
 * @throws {Error} If the evaluator contradicts the solver by finding the theorem true.
 */
export function runIn(
  truths: ReadonlySet<string>,
  length: number,
  dropped: string,
  broken: Proposition,
): SmallRun {
  const steps = range(0, length - 1).map((step) => worldOfStep(truths, step, dropped));
  const theorem = firstBreach([broken], steps);
  if (theorem === undefined) throw new Error("the solver's run does not break the theorem");
  return { steps, invariant: firstBreach(INVARIANTS, steps), theorem };
}
