/**
 * What can be walked through and searched: a scope of the model, or a user's machine.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import type { Search } from "../../../checker/mod.ts";
import type { Chart } from "../../chart/mod.ts";
import type { Finding, Frame, SearchStatus } from "../frame.ts";

/** What a frame is to have. */
export interface FrameRequest {
  /** Its beats are the moves after so many. Default: the last move. */
  readonly since?: number;
  /** False: it needs no actors, because no chart is shown. */
  readonly hasActors?: boolean;
}

/** A system, as the page asks about it. Errors have a message for the reader. */
export interface Subject {
  /** The state after a path. */
  frame(path: readonly string[]): Frame;
  /** The chart that a frame names. */
  chart(key: string): Chart;
  startSearch(): SubjectSearch;
  /** A shortest path to a state in which all terms are true; undefined if there is none. */
  pathWhere(terms: readonly Term[]): readonly string[] | undefined;
}

/** A search that can be stopped and looked into. */
export interface SubjectSearch extends Pick<Search, "pathTo" | "neighbours"> {
  /** Goes on for a few milliseconds. */
  advance(): SearchStatus;
  findings(): Finding[];
}

/** A part of a condition, about one actor. */
export interface Term {
  readonly actor: string;
  readonly isTrue: (state: AnyMachineSnapshot) => boolean;
}

/** How many states are searched for one that fulfils a condition. */
export const MAX_STATES = 1_000_000;

/**
 * Reads a condition such as `a1.crashed and writer.vdl >= 2`.
 *
 * @throws {Error} for a term of another form; the term itself throws for a name that is unknown.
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

/** A condition about these actors: a state that one can be in, and a number in a context. */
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
  const [wanted, number] = [text.replace(/^["']|["']$/g, ""), Number(text)];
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

/** The ids of the active states. */
export function activeIn(state: unknown): string[] {
  return (state as AnyMachineSnapshot)._nodes.map(({ id }) => id);
}
