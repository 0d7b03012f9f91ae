/**
 * Parses the log of a user's machine: JSON Lines with one event per line.
 *
 * @module
 */
import type { LoggedEvent } from "../../checker/mod.ts";
import { UsageError } from "../cli/command.ts";

/** A line of a log file that has an event. */
export interface LogLine extends LoggedEvent {
  /** The line number, from 1. */
  readonly line: number;
  readonly text: string;
}

const EXAMPLE = '{"type":"go"} or {"event":{"type":"go"},"actor":"child","state":"busy"}';

/**
 * Parses the text of a log. `path` names the log in error messages.
 *
 * @throws {UsageError} If a line is not an event, or if the log has no events.
 */
export function parseLog(whole: string, path: string): LogLine[] {
  if (/^\s*(\[\s*\{|\{\s*\n)/.test(whole)) {
    throw new UsageError(
      `${path} is one JSON document; expected an event a line, such as ${EXAMPLE}`,
    );
  }
  const lines = whole.split("\n").map((text) => text.trim()).flatMap((text, index) => {
    if (text === "") return [];
    const where = `${path}:${index + 1}`;
    const value = Object(parsedJson(text, where));
    // Skip all records of XState's `inspect` except events.
    if (/^@xstate\.(?!event$)/.test(value.type)) return [];
    const isEvent = "type" in value && value.type !== "@xstate.event";
    const { event: named, actorRef, actor = actorRef?.id, state } = isEvent
      ? { event: value } as typeof value
      : value;
    const event = typeof named === "string" ? { type: named } : named;
    const isState = state === undefined || typeof state === "string" || Object(state) === state;
    if (typeof event?.type !== "string" || typeof (actor ?? "") !== "string" || !isState) {
      throw new UsageError(`${where} is no event; expected ${EXAMPLE}`);
    }
    return [{ line: index + 1, text, event, ...actor && { actor }, ...state && { state } }];
  });
  if (lines.length > 0) return lines;
  throw new UsageError(`${path} has no events; expected lines such as ${EXAMPLE}`);
}

/** Returns the machine's `input`, if the log records it. */
export function loggedInput(lines: readonly LogLine[]): { input?: unknown } {
  const { type, input } = lines[0]!.event;
  return type === "xstate.init" && input !== undefined ? { input } : {};
}

/** Parses JSON. Throws a {@link UsageError} that names `where` as the source of invalid text. */
export function parsedJson(text: string, where: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new UsageError(`${where} is no JSON: ${(error as Error).message}`);
  }
}
