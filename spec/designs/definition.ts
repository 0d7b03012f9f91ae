/**
 * A design as its author writes it.
 *
 * @module
 */
import { type GroupShape, type QuorumRule, sixCopies, sizeOf } from "../../model/basics.ts";
import { type EventOf, parseLine } from "../../traces/mod.ts";
import type { Invariant } from "../monitor/mod.ts";
import type { Design, Rule } from "./design.ts";
import type { ActionReplacements, GuardReplacements } from "./rule_types.ts";
import { ReplacedRules } from "./replaced_rules.ts";

/** A variant of the protocol. What it leaves out stays as in Aurora. */
export interface DesignDefinition {
  /** A few lower-case words joined by hyphens, such as `flexible-quorums`. */
  readonly name: string;
  /** The design, in one sentence. */
  readonly summary?: string;
  /** The number of copies in each AZ. Default: `[2, 2, 2]`. At most nine copies in six AZs. */
  readonly copies?: readonly number[];
  /**
   * The write quorum: a number of copies, or a rule as a trace has it, such as `4/all|3/full`. If a
   * rule counts `full` or `tail` segments, the first copy of each AZ is full, and the others are
   * tails. Default: 4. Required with `copies`.
   */
  readonly write?: number | string;
  /** The read quorum, which a recovery needs, in the same form. Default: 3. Required with `copies`. */
  readonly read?: number | string;
  /**
   * The losses that an acknowledged commit must survive at once: whole AZs, and nodes besides.
   * A read quorum must remain after them too.
   * Default: an AZ and one node for `[2, 2, 2]`, an AZ for fewer copies in three or more AZs, and
   * otherwise one node.
   */
  readonly survives?: { readonly azs: number; readonly nodes: number };
  /**
   * The guards to replace, by `MACHINE.GUARD`. A replacement is a pure function, or the name of
   * another guard of the same machine.
   */
  readonly guards?: GuardReplacements;
  /**
   * The actions to replace, by `MACHINE.ACTION`. A replacement is made by XState's `assign`, `emit`
   * or `enqueueActions`, or is a function that enqueues actions, or the name of another action of the
   * same machine.
   */
  readonly actions?: ActionReplacements;
  /** The names or codes of the built-in invariants that the design does not promise. */
  readonly givesUp?: readonly string[];
  /** Further invariants, from `defineInvariant`. */
  readonly adds?: readonly Invariant[];
  /** Scopes that must be searched completely too, such as `min-failover+commit+recovery`. */
  readonly bounds?: readonly string[];
}

/** Gives a design its type. A design file has the result as its default export. */
export function defineDesign(definition: DesignDefinition): DesignDefinition {
  return definition;
}

/** A design from a definition. */
export interface DefinedDesign extends Design {
  /** The names of the replaced guards and actions. */
  readonly replaces: readonly string[];
  /** Tells which of them make a difference. */
  readonly rules: ReplacedRules;
  /** The scopes that the design asks for. */
  readonly bounds: readonly string[];
}

/** Builds the design of a valid definition. */
export function designOf(definition: DesignDefinition): DefinedDesign {
  const { name, summary = "", givesUp = [], adds = [], bounds = [] } = definition;
  const rules = new ReplacedRules(definition.guards ?? {}, definition.actions ?? {});
  let chain: Rule | undefined;
  for (const [rule, replacement] of rules.replacements) {
    // In a scope, the writer after a recovery is a machine of its own.
    for (const one of new Set([rule, rule.replace(/^writer\./, "newWriter.")])) {
      chain = { rule: one, replacement, also: chain };
    }
  }
  const shape = shapeOf(definition);
  const replaces = [...rules.replacements.keys()];
  const namesCopies = replaces.length + adds.length > 0;
  const fields = { name, summary, givesUp, adds, bounds, replaces, rules, namesCopies };
  return { ...fields, ...chain, ...shape && { shape } };
}

/**
 * The rule of a quorum.
 *
 * @throws {TraceError} If a text is no rule.
 */
export function quorumRuleOf(quorum: number | string): QuorumRule {
  if (typeof quorum === "number") return { count: quorum, of: "all" };
  return (parseLine(`group pg=p members=s@A read=1/all write=${quorum}`) as EventOf<"group">).write;
}

function shapeOf(definition: DesignDefinition): GroupShape | undefined {
  const { copies = sixCopies.copies, write = 4, read = 3, survives } = definition;
  if (!(definition.copies ?? definition.write ?? definition.read ?? survives)) return undefined;
  const size = sizeOf({ copies });
  // With three AZs, the monitor's own default applies, which also covers a change of members.
  const losses = survives ?? (copies.length < 3 && { azs: 0, nodes: Math.min(1, size - 1) });
  const hasTails = /full|tail/.test(`${write} ${read}`);
  const layout = `${size} ${size === 1 ? "copy" : "copies"} as ${copies.join("+")}`;
  return {
    summary: `${layout}${hasTails ? ", one full in each AZ" : ""}, write ${write}, read ${read}`,
    copies,
    write: quorumRuleOf(write),
    read: quorumRuleOf(read),
    ...hasTails && { hasTails },
    ...losses && { azloss: losses.azs, nodeloss: losses.nodes },
  };
}
