/**
 * The grammar of a step, which follows from the verbs.
 *
 * @module
 */
import { type ActionDict, grammar, type Node } from "ohm-js";
import { faultNamed } from "../faults/of_nodes.ts";
import { CALL_FAULTS, callFaultNamed } from "../faults/of_calls.ts";
import { REQUEST_FAULTS, requestFaultNamed } from "../faults/of_requests.ts";
import { isCompound, type Step, type StepArguments } from "../schedule/step.ts";
import type { Verb } from "./subject.ts";
import { nodesIn } from "../schedule/node_sets.ts";

/** A longer word comes first, because a parser takes the first alternative that fits. */
function longerFirst<Word extends { readonly name: string }>(words: readonly Word[]): Word[] {
  return words.toSorted((a, b) => b.name.length - a.name.length);
}

function oneOf(words: readonly { readonly name: string }[]): string {
  return longerFirst(words).map(({ name }) => `"${name}"`).join(" | ");
}

/** The rule of each argument. */
const ARGUMENTS: Readonly<Record<keyof StepArguments, string>> = {
  count: "number",
  volume: "volume",
  as: "volume",
  mark: "mark",
  moment: "moment",
  operation: "name",
  connection: '("c1" | "c2" | "any")',
  on: "set",
  without: '"without" number',
  kind: '"by" name',
};

const ruleOf = ({ name }: Verb) => `Verb_${name.replaceAll("-", "_")}`;

const anyOf = (verbs: readonly Verb[]) => longerFirst(verbs).map(ruleOf).join(" | ");

function rulesOf(verbs: readonly Verb[]): string {
  const ofVerbs = verbs.map((one) =>
    [ruleOf(one), "=", `"${one.name}"`, ...(one.takes ?? []).map((name) => `Argument_${name}`)]
      .join(" ")
  );
  const ofArguments = Object.entries(ARGUMENTS).map(([name, rule]) => `Argument_${name} = ${rule}`);
  const operations = verbs.filter(({ isOperation }) => isOperation);
  return `
  ${[...ofVerbs, ...ofArguments].join("\n")}
  Plain     = ${anyOf(verbs)}
  Injection = ${anyOf(verbs.filter(({ name, takes }) => faultNamed(name) && takes?.length === 1))}
  Operation = ${anyOf(operations)}
  OnVolume  = ${anyOf(operations.filter(({ takes }) => takes?.includes("volume")))}`;
}

/** The rules that do not depend on the verbs. */
const RULES = `
  Step      = "during" Outer "at" Action                    -- during
            | "watch" Outer ("on" Place)?                   -- watch
            | Plain
  Place     = "bucket"                                      -- bucket
            | Argument_on
  Action    = Call callError While?                         -- callError
            | Write writeError While?                       -- writeError
            | Reading readError While?                      -- readError
            | (Time | Call | Write) Steps                   -- steps
            | Message Faults                                -- faults
  While     = "while" Steps
  Steps     = NonemptyListOf<Inner, ",">
  Faults    = NonemptyListOf<Injection, ",">
  Outer     = Commit | Verb_read | Operation
  Inner     = Commit | Verb_read | Verb_wait | Injection | OnVolume
  Time      = number "%"
  Call      = name "(" path ")" ordinal ("on" set)?
  Write     = "write" ordinal
  Message   = "message" ordinal
  Reading   = "read" ordinal
  Commit    = "commit" "1"

  set (a set of nodes, such as all, writer, node2 or az1)
            = "all-but-" (numbered | roles)                 -- inverted
            | numbered
            | roles
            | "all"                                         -- word
  roles     = nonemptyListOf<role, "+">
  role      = ("follower" | "faulty") ordinal               -- numbered
            | ("writer" | "former-writer" | "caller" | "callee") -- word
  numbered  = "az" ordinal "+" ordinal                      -- plus
            | ("node" | "az" | "losable" | "revertible") ordinal -- plain

  callError  = ${oneOf(CALL_FAULTS)}
  writeError = (${oneOf(REQUEST_FAULTS.filter(({ meets }) => meets !== "read"))}) ~"-"
  readError  = ${oneOf(REQUEST_FAULTS.filter(({ meets }) => meets === "read"))}
  path (a path)                 = (~")" any)+
  volume (a volume, such as v1) = "v" digit+
  mark (a mark, such as m1)     = "m" digit+
  moment (a moment, such as t1) = "t" digit+
  name (a name)                 = (lower | digit | "-")+
  number (a number)             = digit+
  ordinal (a number from 1)     = ~"0" number`;

const text = (node: Node) => node.sourceString;
const value = (node: Node) => node["value"]();

const errorAt = (at: Node, error: Node, { children: [steps] }: Node) => ({
  at: value(at),
  error: callFaultNamed(text(error)) ?? requestFaultNamed(text(error)),
  meanwhile: steps ? value(steps) : [],
});

const requestPoint = (access: Node, number: Node) => (
  { kind: "request", access: text(access), number: value(number) }
);

/** The step of a verb, or one of its arguments. Any other rule without an action passes its part on. */
function valueOfRule(this: Node, ...children: Node[]): unknown {
  const [, kind, name = ""] = /^(Verb|Argument)_(\w+)/.exec(this.ctorName) ?? [];
  if (kind === "Argument") return { [name]: value(children.at(-1)!) };
  if (kind === undefined) return value(children[0]!);
  const [verb, ...parts] = children;
  const given = parts.flatMap((part) => part.isIteration() ? part.children : [part]);
  return Object.assign({ do: text(verb!) }, ...given.map(value));
}

const valuesIn = (list: Node) => list.asIteration().children.map(value);

const ACTIONS_OF_RULES: ActionDict<unknown> = {
  _nonterminal: valueOfRule,
  _terminal() {
    return this.sourceString;
  },
  Step_during: (_during, outer, _at, action) => (
    { do: "during", outer: value(outer), ...value(action) }
  ),
  Step_watch: (_watch, outer, _on, { children: [place] }) => (
    { do: "watch", outer: value(outer), ...place && value(place) }
  ),
  Place_bucket: (_) => ({ isOnBucket: true }),
  Action_callError: errorAt,
  Action_writeError: errorAt,
  Action_readError: errorAt,
  Action_steps: (at, steps) => ({ at: value(at), meanwhile: value(steps) }),
  Action_faults: (at, faults) => ({ at: value(at), meanwhile: value(faults) }),
  Faults: valuesIn,
  Steps: valuesIn,
  While: (_, steps) => value(steps),
  Message: (_, number) => ({ kind: "message", number: value(number) }),
  Time: (number, _) => ({ kind: "time", percent: value(number) }),
  Call: (name, _open, path, _close, number, _on, { children: [set] }) => ({
    kind: "call",
    name: text(name),
    path: text(path),
    number: value(number),
    ...set && { on: value(set) },
  }),
  Write: requestPoint,
  Reading: requestPoint,
  Commit: (_commit, _one) => ({ do: "commit", count: 1 }),
  set_inverted: (_, set) => ({ ...value(set), isInverted: true }),
  set_word: (kind) => ({ kind: text(kind) }),
  roles: (list) => nodesIn(...valuesIn(list)),
  role_numbered: (kind, number) => ({ kind: text(kind), number: value(number) }),
  role_word: (kind) => ({ kind: text(kind) }),
  numbered_plus: (_az, number, _plus, plus) => (
    { kind: "az", number: value(number), plus: value(plus) }
  ),
  numbered_plain: (kind, number) => ({ kind: text(kind), number: value(number) }),
  volume: (_, digits) => `v${text(digits)}`,
  mark: (_, digits) => `m${text(digits)}`,
  moment: (_, digits) => `t${text(digits)}`,
  name: text,
  number: (digits) => Number(text(digits)),
};

function createParser(verbs: readonly Verb[]) {
  const plain = verbs.filter(({ name }) => !isCompound({ do: name }));
  const rules = grammar(`Schedule { ${RULES} ${rulesOf(plain)} }`);
  return { rules, semantics: rules.createSemantics().addOperation("value", ACTIONS_OF_RULES) };
}

/**
 * Returns the function that parses one step of some verbs. That function throws a `SyntaxError` if the
 * text is no step, with a message that says what was expected where.
 */
export function parserOf(verbs: readonly Verb[]): (source: string) => Step {
  let parser: ReturnType<typeof createParser> | undefined;
  // Scenarios repeat a few hundred different steps, and parsing one takes a millisecond.
  const parsed = new Map<string, Step>();
  return (source) => {
    if (parsed.has(source)) return parsed.get(source)!;
    parser ??= createParser(verbs);
    const match = parser.rules.match(source);
    if (match.failed()) {
      throw new SyntaxError(match.shortMessage.replace("Line 1, col", "at column"));
    }
    parsed.set(source, parser.semantics(match)["value"]());
    return parsed.get(source)!;
  };
}
