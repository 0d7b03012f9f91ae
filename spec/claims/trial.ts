/**
 * Evaluates claims: each reading is decided by its evidence, and each claim by its readings.
 * Readings about the same scope share one search.
 *
 * @module
 */
import type { Exploration, Properties } from "../../model/checker/mod.ts";
import { encodeTrail, startSearch } from "../../model/checker/mod.ts";
import { type Figures, figuresOf } from "../comparison/compare.ts";
import { contenders } from "../comparison/contenders.ts";
import { allInvariants } from "../invariants/catalogue.ts";
import { type Facts, type Invariant, isFalse, Violation } from "../monitor/mod.ts";
import { mutants } from "../mutants/catalogue.ts";
import type { ObservableSystem } from "../refinement/observable_system.ts";
import { modelProperties } from "../search/properties.ts";
import { systemOfScope } from "../search/scopes.ts";
import { askAfter, verifyPath } from "../search/verify.ts";
import type { Witness } from "../witnesses/witness.ts";
import { refutedClaims, witnesses } from "../witnesses/catalogue.ts";
import { designChoices } from "./choices.ts";
import type { Claim, Condition, Measured, Reading } from "./claim.ts";
import { claimsOfDocuments } from "./documents.ts";
import { type ClaimResult, type Finding, verdictOf } from "./verdict.ts";

export const allClaims: readonly Claim[] = [...claimsOfDocuments, ...designChoices];

/** The maximum number of states in one search. */
export const MAX_STATES = 200_000;

type Question = Extract<Reading, { readonly scope: string }>;

/** Finds the element whose `field` equals `name`. Throws if there is none. */
function named<T>(all: readonly T[], field: keyof T, name: string): T {
  const found = all.find((one) => one[field] === name);
  if (found === undefined) throw new Error(`a claim names ${name}, which the spec does not have`);
  return found;
}

/**
 * The invariants that codes such as `K1 and P1a` name. A code without a suffix, such as `D1`, names
 * its family.
 */
function invariantsNamed(codes: string): Invariant[] {
  return codes.split(" and ").flatMap((code) => {
    const family = allInvariants.filter((one) =>
      one.code === code || one.code.replace(/[a-z]$/, "") === code
    );
    if (family.length === 0) throw new Error(`a claim names ${code}, which the spec does not have`);
    return family;
  });
}

const codesOf = (question: Question) =>
  "code" in question ? invariantsNamed(question.code).map(({ code }) => code) : [];

function isBroken(condition: Condition, facts: Facts): boolean {
  const holds = typeof condition === "string"
    ? named(refutedClaims, "id", condition).holds
    : condition;
  return isFalse(holds(facts));
}

/**
 * The properties to search for. Situations and conditions are named by the index of their question.
 * A `never` question gets a second witness, which shows that its event occurs at all.
 */
function propertiesFor(system: ObservableSystem, questions: readonly Question[]): Properties {
  const asked = new Set(
    questions.flatMap((one) => "code" in one ? invariantsNamed(one.code) : []),
  );
  const sought = questions.flatMap((question, nth): Witness[] => {
    if (!("situation" in question)) return [];
    const { situation: given, kind } = question;
    const { on, seen } = typeof given === "string" ? named(witnesses, "id", given) : given;
    const witness = { id: `${nth}`, summary: "", scopes: [], on, seen };
    return kind === "never"
      ? [witness, { ...witness, id: `${nth} asked`, seen: () => true }]
      : [witness];
  });
  const ofEvents = modelProperties(system, [...asked], sought);
  const conditions = questions.flatMap((one, nth) => {
    if (one.kind !== "always") return [];
    const isBrokenIn = ofEvents.history.question((facts) => isBroken(one.condition, facts));
    return { id: `${nth}`, isBrokenIn };
  });
  return {
    ...ofEvents,
    sometimes: [...ofEvents.sometimes, ...conditions.map(({ id }) => id)],
    onTransition(transition, isSought, isChecked) {
      const results = ofEvents.onTransition(transition, isSought, isChecked);
      const broken = conditions.flatMap(({ isBrokenIn }, nth) =>
        isSought(sought.length + nth) &&
          isBrokenIn(transition.after)
          ? sought.length + nth
          : []
      );
      return broken.length === 0
        ? results
        : { ...results, witnessed: [...results.witnessed, ...broken] };
    },
  };
}

/**
 * Searches until every question has a path, all states are explored, or `MAX_STATES` is reached.
 */
function search(system: ObservableSystem, questions: readonly Question[]): Exploration {
  const properties = propertiesFor(system, questions);
  const open = new Set(questions.keys());
  const codes = questions.map(codesOf);
  const running = startSearch(system, {
    allViolations: true,
    maxStates: MAX_STATES,
    properties: {
      ...properties,
      onTransition(...args) {
        const results = properties.onTransition(...args);
        for (const witness of results.witnessed) open.delete(Number(properties.sometimes[witness]));
        const violated = results.violation && properties.always[results.violation.property];
        if (!violated) return results;
        for (const [nth, family] of codes.entries()) {
          if (family.includes(violated)) open.delete(nth);
        }
        return results;
      },
    },
  });
  let goesOn = true;
  while (goesOn && open.size > 0) goesOn = running.advance(32);
  return running.result();
}

/** Explains why the last state or step of a path refutes a reading, if an explanation exists. */
function argumentAt(system: ObservableSystem, question: Question, path: readonly string[]) {
  if (question.refutation) return { why: question.refutation, given: [], so: [] };
  const found = "code" in question
    ? verifyPath(system, path, invariantsNamed(question.code)).violations[0]?.violation
    : question.kind === "always" && typeof question.condition !== "string" &&
      askAfter(system, path, question.condition);
  if (!(found instanceof Violation)) return undefined;
  const { why, given, so } = found.printed(false);
  return { why, given, so };
}

/** The answer to the n-th question, from the search of its scope. */
function findingOf(
  system: ObservableSystem,
  question: Question,
  nth: number,
  run: Exploration,
): Finding {
  const { witnesses: paths, violations, complete, states, checks } = run;
  const { says, kind, scope } = question;
  const { code, mutant: variant } = "code" in question ? question : {};
  const isSought = kind === "sometimes" || kind === "breaks";
  const codes = codesOf(question);
  const path = code
    ? violations.find(({ property }) => codes.includes(property))?.path
    : paths[nth];
  if (path !== undefined) {
    const trail = encodeTrail({ system: scope, ...variant && { variant }, path });
    const found = `${path.length} step${path.length === 1 ? "" : "s"} in scope ${scope}` +
      (variant ? `, where mutant ${variant} violates ${code}` : "");
    const evidence = isSought ? "witness" : "counterexample";
    const argument = isSought ? undefined : argumentAt(system, question, path);
    return { says, isTrue: isSought, evidence, found, trail, ...argument && { argument } };
  }
  const isVacuous = code
    ? codes.every((one) => checks[one] === 0)
    : kind === "never" && !paths[`${nth} asked`];
  if (!complete || isVacuous) throw new Error(`scope ${scope} does not decide: ${says}`);
  const what = code
    ? `${code} ${code.includes(" ") ? "hold" : "holds"} in all`
    : kind === "always"
    ? "true in all"
    : "in none of the";
  const where = `${states.toLocaleString("en")} states of scope ${scope}`;
  return { says, isTrue: !isSought, evidence: "invariant", found: `${what} ${where}` };
}

const mutantOf = (question: Question) =>
  "code" in question && question.mutant ? named(mutants, "name", question.mutant) : undefined;

/**
 * Decides every reading of these claims.
 *
 * @throws {Error} if a reading is never triggered in its scope, or the search does not finish.
 */
export function trial(
  claims: readonly Claim[],
  onProgress?: (doing: string) => void,
): ClaimResult[] {
  const readings = [...new Set(claims.flatMap((claim) => claim.readings))];
  const findings = new Map<Reading, Finding>();
  const questions = readings.filter((reading) => "scope" in reading);
  const searches = Map.groupBy(questions, (one) => `${one.scope} ${mutantOf(one)?.name}`);
  for (const [nth, same] of [...searches.values()].entries()) {
    onProgress?.(`search ${nth + 1} of ${searches.size}: ${same[0]!.scope}`);
    const system = systemOfScope(same[0]!.scope, mutantOf(same[0]!));
    const run = search(system, same);
    same.forEach((question, at) => findings.set(question, findingOf(system, question, at, run)));
  }
  const figures = new Map<string, Figures>();
  const measured: Measured = (name) => {
    onProgress?.(`measuring ${name}`);
    if (!figures.has(name)) figures.set(name, figuresOf(named(contenders, "name", name)));
    return figures.get(name) as Required<Figures>;
  };
  for (const reading of readings.filter((reading) => "count" in reading)) {
    const [isTrue, found] = reading.count(measured);
    findings.set(reading, { says: reading.says, isTrue, evidence: reading.kind, found });
  }
  return claims.map(({ readings, ...claim }) => {
    const found = readings.map((reading) => findings.get(reading)!);
    return { ...claim, verdict: verdictOf(claim.id, found), findings: found };
  });
}
