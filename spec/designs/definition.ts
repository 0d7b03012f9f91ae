/**
 * A design as its author writes it.
 *
 * @module
 */
import { and, enqueueActions } from "xstate";
import { type GroupShape, sixCopies, sizeOf } from "../../model/basics.ts";
import type { Invariant } from "../monitor/mod.ts";
import type { Design, Rule } from "./design.ts";

/** What a guard is given: the context of its machine, and the event. */
export interface GuardArguments {
  /** The state of the machine, such as `WriterContext` in `model/protocol/writer_state.ts`. */
  // deno-lint-ignore no-explicit-any
  readonly context: any;
  /** The message or timer that the machine has received. */
  // deno-lint-ignore no-explicit-any
  readonly event: any;
}

/** A variant of the protocol. What it leaves out stays as in Aurora. */
export interface DesignDefinition {
  /** A few lower-case words joined by hyphens, such as `flexible-quorums`. */
  readonly name: string;
  /** The design, in one sentence. */
  readonly summary?: string;
  /** The number of copies in each AZ. Default: `[2, 2, 2]`. At most nine copies in six AZs. */
  readonly copies?: readonly number[];
  /** The size of a write quorum. Default: 4. Required with `copies`. */
  readonly write?: number;
  /** The size of a read quorum, which a recovery needs. Default: 3. Required with `copies`. */
  readonly read?: number;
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
  readonly guards?: Readonly<Record<string, string | ((step: GuardArguments) => boolean)>>;
  /**
   * The actions to replace, by `MACHINE.ACTION`. A replacement is made by XState's `assign`, `emit`
   * or `enqueueActions`, or is the name of another action of the same machine.
   */
  readonly actions?: Readonly<Record<string, unknown>>;
  /** The names or codes of the built-in invariants that the design does not promise. */
  readonly givesUp?: readonly string[];
  /** Further invariants, from `defineInvariant`. */
  readonly adds?: readonly Invariant[];
}

/** Gives a design its type. A design file has the result as its default export. */
export function defineDesign(definition: DesignDefinition): DesignDefinition {
  return definition;
}

/** A design from a definition. */
export interface DefinedDesign extends Design {
  /** The names of the replaced guards and actions. */
  readonly replaces: readonly string[];
  /** The replaced rules that a machine has run. A check says nothing about the others. */
  readonly ran: Set<string>;
}

/** Builds the design of a valid definition. */
export function designOf(definition: DesignDefinition): DefinedDesign {
  const { name, summary = "", guards = {}, actions = {}, givesUp = [], adds = [] } = definition;
  const ran = new Set<string>();
  const rules = [
    ...Object.entries(guards).map(([rule, guard]) => {
      const noting = () => {
        ran.add(rule);
        return true;
      };
      return [rule, and([noting, strict(guard) as never])] as const;
    }),
    ...Object.entries(actions).map(([rule, action]) => {
      const noting = enqueueActions(({ enqueue }) => {
        ran.add(rule);
        enqueue(action as never);
      });
      return [rule, noting] as const;
    }),
  ];
  let chain: Rule | undefined;
  for (const [rule, replacement] of rules) {
    // In a scope, the writer after a recovery is a machine of its own.
    for (const one of new Set([rule, rule.replace(/^writer\./, "newWriter.")])) {
      chain = { rule: one, replacementFor: () => replacement, also: chain };
    }
  }
  const shape = shapeOf(definition);
  const hasCode = Object.values({ ...guards, ...actions }).some((one) => typeof one !== "string");
  return {
    name,
    summary,
    givesUp,
    adds,
    replaces: rules.map(([rule]) => rule),
    ran,
    ...chain,
    ...shape && { shape },
    ...hasCode && { namesCopies: true },
  };
}

/** Makes a guard throw unless it returns a boolean. XState would take a promise for true. */
function strict(guard: string | ((step: GuardArguments) => boolean)) {
  // XState evaluates a combination, such as `and`, by the guards that it is made of.
  if (typeof guard === "string" || "check" in guard) return guard;
  return (step: GuardArguments) => {
    const answer = guard(step);
    if (typeof answer === "boolean") return answer;
    throw new TypeError(`a guard must return true or false, not ${answer}`);
  };
}

function shapeOf(definition: DesignDefinition): GroupShape | undefined {
  const { copies = sixCopies.copies, write = 4, read = 3, survives } = definition;
  if (!(definition.copies ?? definition.write ?? definition.read ?? survives)) return undefined;
  const size = sizeOf({ copies });
  // With three AZs, the monitor's own default applies, which also covers a change of members.
  const losses = survives ?? (copies.length < 3 && { azs: 0, nodes: Math.min(1, size - 1) });
  return {
    summary: `${size} ${size === 1 ? "copy" : "copies"} as ${
      copies.join("+")
    }, write ${write}, read ${read}`,
    copies,
    write: { count: write, of: "all" },
    read: { count: read, of: "all" },
    ...losses && { azloss: losses.azs, nodeloss: losses.nodes },
  };
}
