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

/** A longer name comes first, because a parsing expression takes the first alternative that fits. */
const FAULT_NAMES = FAULTS.map(({ name }) => `"${name}"`).sort().reverse();

const GRAMMAR = `Schedule {
  Step      = "during" Operation "at" (Moment | CallPoint) Injection -- interrupt
            | "during" (Act | Opening) "at" ("write" | "read") ordinal requestFault Concurrent? -- intercept
            | "during" Calling "at" CallPoint callFault     -- failCall
            | "during" Act "at" (Moment | CallPoint) Act    -- overlap
            | "watch" Calling Place?                        -- watch
            | ("commit" | "wait" | "clients" | "bulk-insert") number -- count
            | ("outlast" | "cross-reads" | "stay-reading" | "full-load" | "bulk-delete"
                | "next-story" | "fill-bystander" | "outgrow-log") -- word
            | Read
            | "client-on" set                               -- client
            | "idle" volume                                 -- idle
            | "use" ("c1" | "c2" | "any")                   -- use
            | Injection
            | Operation
  Injection = (${FAULT_NAMES.join(" | ")}) set
  Concurrent     = "while" Act
  Act       = "commit" "1"                                  -- commit
            | OnVolume
  Opening   = "heal" set
  Place     = "on" set
  Read      = "read"
  Calling   = Act | Opening | Read
  CallPoint = name "(" path ")" ordinal
  Moment    = number "%"
  OnVolume  = ("mark" | "backtrack") volume mark Kind?      -- mark
            | "clone" volume volume mark? Kind?             -- clone
            | "maintain" volume name                        -- maintain
            | "expire" volume mark                          -- expire
            | "delete" volume                               -- delete
  Kind      = "by" name
  Operation = OnVolume
            | "failover" set?                               -- failover
            | ("heal" | "remove-member" | "add-member") set -- nodes

  set (a set of nodes, such as all, writer, node2 or az1)
            = "all-but-" (numbered | writer)                -- inverted
            | numbered
            | writer
            | "all"                                         -- word
  writer    = "writer"
  numbered  = "az" ordinal "+" ordinal                      -- plus
            | ("node" | "az" | "losable" | "revertible") ordinal -- plain

  requestFault = ${REQUEST_FAULTS.map(({ name }) => `"${name}"`).join(" | ")}
  callFault = ${CALL_FAULTS.map(({ name }) => `"${name}"`).join(" | ")}
  path (a path)                 = (~")" any)+
  volume (a volume, such as v1) = "v" digit+
  mark (a mark, such as m1)     = "m" digit+
  name (a name)                 = (lower | digit | "-")+
  number (a number)             = digit+
  ordinal (a number from 1)     = ~"0" number
}`;

const text = (node: Node) => node.sourceString;
const value = (node: Node) => node["value"]();

function createParser() {
  const rules = grammar(GRAMMAR);
  const semantics: Semantics = rules.createSemantics().addOperation("value", {
    Step_interrupt: (_during, operation, _at, at, by) => (
      { do: "interrupt", operation: value(operation), at: value(at), by: value(by) }
    ),
    Step_intercept: (
      _during,
      operation,
      _at,
      _write,
      write,
      fault,
      { children: [concurrent] },
    ) => ({
      do: "intercept",
      operation: value(operation),
      write: value(write),
      fault: requestFaultNamed(text(fault)),
      ...concurrent && { concurrent: value(concurrent) },
    }),
    Step_failCall: (_during, operation, _at, at, fault) => (
      {
        do: "fail-call",
        operation: value(operation),
        at: value(at),
        fault: callFaultNamed(text(fault)),
      }
    ),
    Step_overlap: (_during, operation, _at, at, concurrent) => (
      { do: "overlap", operation: value(operation), at: value(at), concurrent: value(concurrent) }
    ),
    Step_watch: (_, operation, { children: [place] }) => (
      { do: "watch", operation: value(operation), ...place && { on: value(place) } }
    ),
    Place: (_, on) => value(on),
    CallPoint: (name, _open, path, _close, number) => (
      { name: text(name), path: text(path), number: value(number) }
    ),
    Moment: (number, _) => value(number),
    Read: (_) => ({ do: "read" }),
    Concurrent: (_, act) => value(act),
    Act_commit: (_commit, _one) => ({ do: "commit", count: 1 }),
    Opening: (_, on) => ({ do: "heal", on: value(on) }),
    Step_count: (verb, count) => ({ do: text(verb), count: value(count) }),
    Step_word: (verb) => ({ do: text(verb) }),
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
    writer: (_) => ({ kind: "writer" }),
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
