/**
 * The conditions that a user can search a scope for, such as `a1.crashed and writer.vdl >= 2`.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";

/** A part of a condition, about one actor. */
export interface Term {
  readonly actor: string;
  readonly isTrue: (state: AnyMachineSnapshot) => boolean;
}

/**
 * Parses a condition such as `a1.crashed and writer.vdl >= 2`.
 *
 * @throws {Error} If a term is malformed. An unknown name throws later, when its term is evaluated.
 */
export function termsOf(condition: string): Term[] {
  return condition.trim().split(/\s+and\s+/i).map((text) => {
    const [, not, actor, name, operator, value] =
      /^(not\s+)?([^.\s]+)\.([^=!<>]+?)(?:\s*(==?|!=|[<>]=?)\s*("[^"]*"|'[^']*'|[^\s=!<>&|"']+))?$/
        .exec(text) ?? [];
    if (!actor || !name) {
      throw new Error(
        `Expected actor.state or actor.field = value, joined by "and", not "${text}"`,
      );
    }
    const test = operator ? fieldTest(actor, name, operator, value!) : stateTest(actor, name);
    return { actor, isTrue: (state) => test(state) === !not };
  });
}

/** Builds an example condition for these actors, from a state name and a numeric context field. */
export function exampleOf(actors: readonly (readonly [name: string, state: unknown])[]): string {
  const terms = actors.map(([name, snapshot]) => {
    const { machine, context } = snapshot as AnyMachineSnapshot;
    const state = Object.keys(machine.root.states).at(-1);
    const field = Object.keys(context).find((one) => isNumber(context[one]));
    return [state && `${name}.${state}`, field && `${name}.${field} >= 1`].filter(Boolean);
  });
  return terms.toSorted((one, other) => other.length - one.length)[0]?.join(" and ") ||
    "actor.field = value";
}

function stateTest(actor: string, path: string): Term["isTrue"] {
  return (state) => {
    const { root } = state.machine;
    if (path.split(".").reduce((node, key) => node?.states?.[key]!, root)?.id) {
      return state.matches(path);
    }
    throw new Error(
      `${actor} has no state ${path}; it has ${Object.keys(root.states).join(", ") || "only one"}`,
    );
  };
}

function fieldTest(actor: string, path: string, operator: string, text: string): Term["isTrue"] {
  const fields = path.split(".");
  const wanted = text.replace(/^["']|["']$/g, "");
  const number = Number(text);
  if (/[<>]/.test(operator) && Number.isNaN(number)) {
    throw new Error(`Expected a number after ${operator}, not ${text}`);
  }
  return ({ context }) => {
    if (!Object.hasOwn(context, fields[0]!)) {
      throw new Error(
        `${actor} has no field ${fields[0]}; it has ${Object.keys(context).join(", ") || "none"}`,
      );
    }
    const value = fields.reduce((part, field) => {
      if (isNumber(part)) throw new Error(`In ${actor}.${path}, a number has no field ${field}`);
      return part?.[field];
    }, context);
    const isObject = Object(value) === value;
    if (isObject && !/^(null|undefined)$/.test(text)) {
      const part = ["length", "size"].find((one) => one in value) ?? Object.keys(value)[0] ??
        "NAME";
      throw new Error(`Expected a single value, such as ${actor}.${path}.${part}`);
    }
    if (!isObject && `${value}` === wanted || isNumber(value) && Number(value) === number) {
      return operator.endsWith("=") && operator !== "!=";
    }
    return operator === "!=" || value !== null &&
        (operator[0] === "<" && value < number || operator[0] === ">" && value > number);
  };
}

function isNumber(value: unknown): boolean {
  return typeof value === "number" || typeof value === "bigint";
}
