/**
 * Parses the text of a schedule.
 *
 * @module
 */
import { grammar, type Node, type Semantics } from "ohm-js";
import { faultNamed, FAULTS } from "../faults/of_nodes.ts";
import { CALL_FAULTS, callFaultNamed } from "../faults/of_calls.ts";
import { REQUEST_FAULTS, requestFaultNamed } from "../faults/of_requests.ts";
import type { Schedule, Step } from "./step.ts";

/** A choice of words. A longer word comes first, because a parser takes the first alternative that fits. */
function oneOf(faults: readonly { readonly name: string }[]): string {
  return faults.map(({ name }) => `"${name}"`).sort().reverse().join(" | ");
}

const GRAMMAR = `Schedule {
  Step      = "during" Outer "at" Action                    -- during
            | "watch" Outer ("on" (bucket | set))?          -- watch
            | ("commit" | "wait" | "linger" | "clients" | "bulk-insert") number -- count
            | ("outlast" | "cross-reads" | "stay-reading" | "full-load" | "bulk-delete"
                | "fill-bystander" | "outgrow-log" | "roam" | "start-readers" | "stop-readers"
                | "stop-archiver" | "start-archiver") -- word
            | ("begin-moment" | "moment") moment            -- moment
            | "restore" moment ("without" number)?          -- restore
            | ("begin" | "prepare" | "read-held" | "commit-held" | "roll-back-held") -- held
            | "resume-readers" set?                         -- readers
            | Read
            | "client-on" set                               -- client
            | "idle" volume                                 -- idle
            | "use" ("c1" | "c2" | "any")                   -- use
            | Injection
            | Operation
  Action    = Call callError While?                         -- callError
            | Write writeError While?                       -- writeError
            | Reading readError While?                      -- readError
            | (Time | Call | Write) Steps                   -- steps
            | Message Faults                                -- faults
  While     = "while" Steps
  Steps     = NonemptyListOf<Inner, ",">
  Faults    = NonemptyListOf<Injection, ",">
  Outer     = Commit | Read | Operation
  Inner     = Commit | Read | Wait | Injection | OnVolume
  Time      = number "%"
  Call      = name "(" path ")" ordinal ("on" set)?
  Write     = "write" ordinal
  Message   = "message" ordinal
  Reading   = "read" ordinal
  Injection = (${oneOf(FAULTS)}) set
  Commit    = "commit" "1"
  Wait      = "wait" number
  Read      = "read"
  OnVolume  = ("mark" | "backtrack") volume mark Kind?      -- mark
            | "clone" volume volume mark? Kind?             -- clone
            | "maintain" volume name                        -- maintain
            | "expire" volume mark                          -- expire
            | "delete" volume                               -- delete
  Kind      = "by" name
  Operation = OnVolume
            | "failover" set?                               -- failover
            | "takeover"                                    -- takeover
            | ("heal" | "remove-member" | "add-member") set -- nodes

  set (a set of nodes, such as all, writer, node2 or az1)
            = "all-but-" (numbered | role)                  -- inverted
            | numbered
            | role
            | "all"                                         -- word
  role      = "writer" | "caller" | "callee"
  numbered  = "az" ordinal "+" ordinal                      -- plus
            | ("node" | "az" | "losable" | "revertible") ordinal -- plain

  callError  = ${oneOf(CALL_FAULTS)}
  writeError = (${oneOf(REQUEST_FAULTS.filter(({ meets }) => meets !== "read"))}) ~"-"
  readError  = ${oneOf(REQUEST_FAULTS.filter(({ meets }) => meets === "read"))}
  bucket     = "bucket"
  path (a path)                 = (~")" any)+
  volume (a volume, such as v1) = "v" digit+
  mark (a mark, such as m1)     = "m" digit+
  moment (a moment, such as t1) = "t" digit+
  name (a name)                 = (lower | digit | "-")+
  number (a number)             = digit+
  ordinal (a number from 1)     = ~"0" number
}`;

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

function createParser() {
  const rules = grammar(GRAMMAR);
  const semantics: Semantics = rules.createSemantics().addOperation<unknown>("value", {
    Step_during: (_during, operation, _at, action) => (
      { do: "during", operation: value(operation), ...value(action) }
    ),
    Step_watch: (_watch, operation, _on, { children: [place] }) => (
      { do: "watch", operation: value(operation), ...place && { on: value(place) } }
    ),
    Action_callError: errorAt,
    Action_writeError: errorAt,
    Action_readError: errorAt,
    Action_steps: (at, steps) => ({ at: value(at), meanwhile: value(steps) }),
    Action_faults: (at, faults) => ({ at: value(at), meanwhile: value(faults) }),
    Faults: (list) => list.asIteration().children.map(value),
    Message: (_, number) => ({ kind: "message", number: value(number) }),
    Operation_takeover: (verb) => ({ do: text(verb) }),
    While: (_, steps) => value(steps),
    Steps: (list) => list.asIteration().children.map(value),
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
    Wait: (_, count) => ({ do: "wait", count: value(count) }),
    Read: (_) => ({ do: "read" }),
    bucket: text,
    Step_count: (verb, count) => ({ do: text(verb), count: value(count) }),
    Step_word: (verb) => ({ do: text(verb) }),
    Step_held: (verb) => ({ do: text(verb) }),
    Step_moment: (verb, moment) => ({ do: text(verb), moment: text(moment) }),
    Step_restore: (_, moment, _without, { children: [number] }) => (
      { do: "restore", moment: text(moment), ...number && { without: value(number) } }
    ),
    Step_readers: (verb, { children: [on] }) => ({ do: text(verb), ...on && { on: value(on) } }),
    Step_idle: (_, volume) => ({ do: "idle", volume: text(volume) }),
    Step_use: (_, connection) => ({ do: "use", connection: text(connection) }),
    Injection: (fault, on) => ({ do: "inject", fault: faultNamed(text(fault)), on: value(on) }),
    Step_client: (_, on) => ({ do: "client-on", on: value(on) }),
    Kind: (_, name) => ({ kind: text(name) }),
    OnVolume_mark: (verb, volume, mark, { children: [kind] }) => (
      { do: text(verb), volume: text(volume), mark: text(mark), ...kind && value(kind) }
    ),
    OnVolume_clone: (_, volume, as, { children: [mark] }, { children: [kind] }) => ({
      do: "clone",
      volume: text(volume),
      as: text(as),
      ...mark && { mark: text(mark) },
      ...kind && value(kind),
    }),
    OnVolume_expire: (_, volume, mark) => (
      { do: "expire", volume: text(volume), mark: text(mark) }
    ),
    OnVolume_delete: (_, volume) => ({ do: "delete", volume: text(volume) }),
    OnVolume_maintain: (_, volume, name) => (
      { do: "maintain", volume: text(volume), operation: text(name) }
    ),
    Operation_failover: (_, { children: [to] }) => ({ do: "failover", ...to && { to: value(to) } }),
    Operation_nodes: (verb, on) => ({ do: text(verb), on: value(on) }),
    set_inverted: (_, set) => ({ ...value(set), isInverted: true }),
    role: (kind) => ({ kind: text(kind) }),
    set_word: (kind) => ({ kind: text(kind) }),
    numbered_plus: (_az, number, _plus, plus) => (
      { kind: "az", number: value(number), plus: value(plus) }
    ),
    numbered_plain: (kind, number) => ({ kind: text(kind), number: value(number) }),
    number: (digits) => Number(text(digits)),
  });
  return { rules, semantics };
}

let parser: ReturnType<typeof createParser> | undefined;

/** Scenarios repeat a few hundred different steps, and parsing one takes a millisecond. */
const parsed = new Map<string, Step>();

/**
 * Parses one step.
 *
 * @throws {SyntaxError} If the text is no step. The message says what was expected where.
 */
export function parseStep(source: string): Step {
  const known = parsed.get(source);
  if (known !== undefined) return known;
  parser ??= createParser();
  const match = parser.rules.match(source);
  if (match.failed()) throw new SyntaxError(match.shortMessage.replace("Line 1, col", "at column"));
  const step = parser.semantics(match)["value"]();
  parsed.set(source, step);
  return step;
}

/** Parses steps that are separated by semicolons. Empty steps are left out. */
export function parseSchedule(source: string): Schedule {
  return source.split(";").map((step) => step.trim()).filter(Boolean).map(parseStep);
}
