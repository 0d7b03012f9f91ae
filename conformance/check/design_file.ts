/**
 * Reads and validates a user's design.
 *
 * @module
 */
import {
  AZS,
  groupOf,
  isMetBy,
  layoutOf,
  protocolMachines,
  sixCopies,
  sizeOf,
} from "../../model/mod.ts";
import { allInvariants } from "../../spec/mod.ts";
import { namedIn, selectInvariants } from "./selection.ts";
import { importFile } from "./user_module.ts";
import { nameList, suggestion, unknownName, UsageError } from "../cli/command.ts";
import { allMutants } from "../cli/model_names.ts";
import {
  additionsOf,
  type DefinedDesign,
  type DesignDefinition,
  designOf,
  MECHANISM_SCOPES,
  parseGrown,
  quorumRuleOf,
  scopes,
  whyNotIn,
} from "../../spec/verification.ts";

/** A design, with the path of its file as the command line gives it. */
export interface DesignFile extends DefinedDesign {
  readonly file: string;
}

/** Does an argument name a design's file? The name of a scope or a chart has no extension. */
export const isDesignFile = (argument: string): boolean => /\.m?[jt]s$/.test(argument);

/**
 * Loads the design among the arguments of a command, if there is one, and returns the other arguments.
 *
 * @throws {UsageError} If there are several files, or the file has no valid design.
 */
export async function designAmong(
  args: readonly string[],
): Promise<{ readonly design: DesignFile | undefined; readonly others: string[] }> {
  const [file, second] = args.filter(isDesignFile);
  if (second !== undefined) throw new UsageError(`one design at a time, not ${file} and ${second}`);
  const others = args.filter((one) => one !== file);
  if (file === undefined) return { design: undefined, others };
  const { default: definition } = await importFile(file);
  if (definition === undefined) {
    throw new UsageError(`${file} has no design; expected: export default defineDesign({ ... })`);
  }
  return { design: { ...validDesign(definition, file), file }, others };
}

/** The most copies in a group. The checks of quorums try every subset of them. */
const MAX_COPIES = 9;

const isCount = (value: unknown, from: number, to = Infinity) =>
  Number.isInteger(value) && value as number >= from && value as number <= to;

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

function expect(isValid: boolean, expected: string): void {
  if (!isValid) throw new UsageError(`expected ${expected}`);
}

function checkQuorum(size: unknown, { copies }: DesignDefinition): void {
  if (size === undefined && copies === undefined) return;
  const shape = { ...sixCopies, ...copies && { copies }, hasTails: true } as const;
  const most = sizeOf(shape);
  const expected = `a number of copies from 1 to ${most}, or a rule such as "4/all|3/full"`;
  if (typeof size !== "string") return expect(isCount(size, 1, most), expected);
  // A rule that lists segments would not apply to those that replace them.
  expect(/^([()&|]|[1-9]\/(all|full|tail))+$/.test(size) && isRule(size), expected);
  expect(
    shape.copies.length > 1 || !/full|tail/.test(size),
    "two or more AZs, each with a full segment",
  );
  const { members } = groupOf(layoutOf(shape, 0));
  expect(isMetBy(quorumRuleOf(size), members), `a rule that all copies together meet, not ${size}`);
}

function isRule(text: string): boolean {
  try {
    return Boolean(quorumRuleOf(text));
  } catch {
    return false;
  }
}

/** Returns the name of a scope. Throws a {@link UsageError} unless a design can run in that scope. */
export function assertIsScopeOf(design: DefinedDesign, name: string): string {
  const [first, ...added] = name.split("+") as [string, ...string[]];
  const smallest = parseGrown(first);
  const taken: string[] = smallest ? additionsOf(smallest.mechanism) : [];
  const other = smallest && added.find((one) => !taken.includes(one));
  if (other !== undefined) throw unknownName("addition", other, taken);
  if (!smallest && !Object.hasOwn(scopes, name)) {
    throw unknownName("mechanism", name, [...Object.keys(MECHANISM_SCOPES), "swarm"]);
  }
  const why = whyNotIn(name, design);
  if (why) throw new UsageError(`${design.name} cannot be checked in scope ${name}: ${why}`);
  return name;
}

/** The check of each field, in order. A check may rely on the fields before it. */
const FIELDS: Readonly<
  Record<keyof DesignDefinition, (value: unknown, definition: DesignDefinition) => void>
> = {
  name(name) {
    const isPlain = typeof name === "string" && /^[a-z\d]+(-[a-z\d]+)*$/.test(name);
    expect(isPlain, 'lower-case words joined by hyphens, such as "flexible-quorums"');
    expect(!allMutants.some((one) => one.name === name), "a name that no built-in mutant has");
  },
  summary: (summary = "") => expect(typeof summary === "string", "a sentence"),
  copies(copies = [1]) {
    const isList = Array.isArray(copies) && copies.every((count) => isCount(count, 1));
    expect(
      isList && isCount(copies.length, 1, AZS.length) && sizeOf({ copies }) <= MAX_COPIES,
      `the number of copies in each AZ, such as [2, 2, 2]; at most ${MAX_COPIES} in ${AZS.length} AZs`,
    );
  },
  write: checkQuorum,
  read: checkQuorum,
  survives(losses = { azs: 0, nodes: 0 }) {
    const { azs, nodes, ...others } = Object(losses);
    const isValid = isCount(azs, 0) && isCount(nodes, 0) && Object.keys(others).length === 0;
    expect(isValid, "two numbers, such as { azs: 1, nodes: 1 }");
  },
  guards: (guards = {}) => checkRules(guards, "guards"),
  actions: (actions = {}) => checkRules(actions, "actions"),
  givesUp: (names = []) => namedIn(allInvariants, names as string[]),
  adds(invariants = []) {
    expect(Array.isArray(invariants), "a list of invariants");
    selectInvariants({ invariants: invariants as [] });
  },
  bounds(names = [], definition) {
    const isGrown = (name: unknown) => typeof name === "string" && parseGrown(name.split("+")[0]!);
    const example = '["min-failover+commit+recovery"]';
    expect(Array.isArray(names) && names.every(isGrown), `a list of scopes such as ${example}`);
    for (const name of names as string[]) assertIsScopeOf(designOf(definition), name);
  },
};

/**
 * Validates a definition, and builds its design.
 *
 * @param place Names the definition in an error.
 * @throws {UsageError} With the name of the first wrong field.
 */
export function validDesign(definition: unknown, place = "the design"): DefinedDesign {
  if (!isRecord(definition)) throw new UsageError(`${place} is not the result of defineDesign`);
  const known = Object.keys(FIELDS);
  const unknown = Object.keys(definition).find((field) => !known.includes(field));
  if (unknown !== undefined) {
    throw new UsageError(`${place}: ${unknownName("field", unknown, known).message}`);
  }
  const typed = definition as unknown as DesignDefinition;
  for (const [field, check] of Object.entries(FIELDS)) {
    try {
      check(definition[field], typed);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      throw new UsageError(`${place}, field "${field}": ${error.message}`);
    }
  }
  return designOf(typed);
}

/** The names of all guards or all actions, as `MACHINE.RULE`. */
function rulesOfKind(kind: "guards" | "actions"): string[] {
  return Object.entries(protocolMachines()).flatMap(([name, { implementations }]) =>
    Object.keys(implementations[kind]).map((rule) => `${name}.${rule}`)
  );
}

function checkRules(rules: unknown, kind: "guards" | "actions"): void {
  expect(isRecord(rules), 'an object with keys such as "writer.isAtOrBelowVdl"');
  for (const [rule, replacement] of Object.entries(rules as object)) {
    checkRuleName(rule, kind);
    if (typeof replacement === "string") {
      expect(!replacement.includes("."), `a name without its machine in place of ${replacement}`);
      const other = `${rule.split(".")[0]}.${replacement}`;
      checkRuleName(other, kind);
      expect(
        !(other in (rules as object)),
        `that ${other}, which stands in for ${rule}, is not replaced`,
      );
    } else {
      expect(
        typeof replacement === "function",
        `a function or the name of a rule for ${rule}`,
      );
    }
  }
}

function checkRuleName(rule: string, kind: "guards" | "actions"): void {
  const known = rulesOfKind(kind);
  if (known.includes(rule)) return;
  const otherKind = kind === "guards" ? "actions" : "guards";
  if (rulesOfKind(otherKind).includes(rule)) {
    throw new UsageError(`${rule} belongs in "${otherKind}"`);
  }
  const what = kind.slice(0, -1);
  const machine = `${rule.split(".")[0]}.`;
  const ofMachine = known.filter((one) => one.startsWith(machine));
  const sameName = known.find((one) => one.endsWith(`.${rule.split(".").at(-1)}`));
  const hint = suggestion(sameName ?? rule, known) ||
    (ofMachine.length > 0
      ? nameList(what, ofMachine)
      : nameList("machine", Object.keys(protocolMachines())));
  throw new UsageError(`there is no ${what} ${rule}${hint}`);
}

/**
 * Runs the model with a design. An error in the machines is then the fault of a replaced rule.
 *
 * @throws {UsageError} For such an error.
 */
export function blamingDesign<Result>(
  design: DefinedDesign | undefined,
  run: () => Result,
): Result {
  try {
    return run();
  } catch (cause) {
    if (cause instanceof UsageError || !design?.replaces.length) throw cause;
    throw new UsageError(blameOf(design, cause), { cause });
  }
}

/** Says that the machines have thrown an error with the rules of a design. */
export function blameOf({ name, replaces }: DefinedDesign, error: unknown): string {
  const [reason] = `${error instanceof Error ? error.message : error}`.split(/\. |\n/);
  return `the machines fail once ${name} replaces ${replaces.join(", ")}: ${reason}`;
}
