/**
 * The messages sent so far, as sets that are interned as small numbers.
 *
 * @module
 */
import type { VariablePart } from "./memoized_rule.ts";
import { ModelError } from "./model_error.ts";
import { deepFreeze, keyOf } from "./plain_values.ts";
import type { Event, Message } from "./system.ts";

/** Sets of messages, numbered in the order in which they are met. Set 0 is empty. */
export class MessageSets {
  readonly #messages: Message[] = [];
  readonly #messageIds = new Map<string, number>();
  readonly #sets: ReadonlySet<number>[] = [new Set()];
  readonly #keys: (string | undefined)[] = [];
  readonly #setIds = new Map<string, number>([["", 0]]);
  readonly #grown: number[][] = [[]];
  readonly #onNew: (id: number, message: Message, name: string) => void;

  /** @param onNew Called with the name of each new message. */
  constructor(onNew: (id: number, message: Message, name: string) => void) {
    this.#onNew = onNew;
  }

  /** The messages of a set, by the name of the actor that they are for. */
  byReceiver(set: number): Map<string, number[]> {
    return Map.groupBy(this.#sets[set]!, (message) => this.#messages[message]!.to);
  }

  /** Whether a message is in a set, as something that can be read of it. */
  part(message: number): VariablePart {
    return { of: (set) => this.#sets[set]!.has(message) ? 1 : 0 };
  }

  /** The set with one more message: a set that has it stays the same. */
  with(set: number, message: number): number {
    return this.#grown[set]![message] ??= this.#intern([...this.#sets[set]!, message]);
  }

  /** The set with more messages. */
  withAll(set: number, messages: readonly number[]): number {
    let all = set;
    for (const message of messages) all = this.with(all, message);
    return all;
  }

  /** The set in which all messages have other names. */
  renamed(set: number, rename: (message: unknown) => unknown): number {
    return this.#intern(
      [...this.#sets[set]!].map((id) => this.id(rename(this.#messages[id]!))),
    );
  }

  /** The messages of a set as one string: equal sets, equal strings. */
  keyOf(set: number): string {
    return this.#keys[set] ??= [...this.#sets[set]!].map((id) => keyOf(this.#messages[id])).sort()
      .join();
  }

  /**
   * The number of a message.
   *
   * @throws {ModelError} for what is no message.
   */
  id(message: unknown): number {
    assertMessage(message);
    const key = keyOf(message);
    const known = this.#messageIds.get(key);
    if (known !== undefined) return known;
    const id = this.#messages.length;
    this.#onNew(id, deepFreeze(message), messageName(message));
    // Stored last: if `onNew` throws, the message is refused again next time.
    this.#messages.push(message);
    this.#messageIds.set(key, id);
    return id;
  }

  #intern(messages: readonly number[]): number {
    const set = new Set([...messages].sort((a, b) => a - b));
    const key = [...set].join();
    const known = this.#setIds.get(key);
    if (known !== undefined) return known;
    this.#setIds.set(key, this.#sets.length);
    this.#grown.push([]);
    return this.#sets.push(set) - 1;
  }
}

function assertMessage(params: unknown): asserts params is Message {
  const { to, event } = (params ?? {}) as { to?: unknown; event?: Partial<Event> };
  if (typeof to === "string" && typeof event?.type === "string") return;
  throw new ModelError(
    `The params of "send" are { to: actor, event: { type, ... } }, not ${keyOf(params)}`,
  );
}

// Names of messages: they appear in paths, so they depend on the message alone.

/**
 * The unique name of a message: receiver, type, and each field with its value, such as
 * `tm.prepared.rm.rm1`. Where that is ambiguous, the event stands as JSON:
 * `tm.{"rm":"rm.1","type":"prepared"}`.
 */
export function messageName({ to, event }: Message): string {
  const { type, ...fields } = event;
  const words = Object.keys(fields).sort().flatMap((
    key,
  ) => [unambiguousName(key), unambiguousValue(fields[key])]);
  const all = [unambiguousName(to), unambiguousName(type), ...words];
  return all.includes(undefined) ? `${to}.${keyOf(event)}` : all.join(".");
}

/** A name as it stands, if it cannot be taken for anything else. */
function unambiguousName(text: string): string | undefined {
  return /^[a-z_][\w-]*$/i.test(text) && !LITERALS.includes(text) ? text : undefined;
}

/** A value that has a short form: no text looks like a number, nor like true. */
function unambiguousValue(value: unknown): string | undefined {
  if (typeof value === "string") return unambiguousName(value);
  const word = typeof value === "object" && value !== null ? "" : keyOf(value);
  return /^-?\d+n?$/.test(word) || LITERALS.includes(word) ? word : undefined;
}

const LITERALS = ["true", "false", "null", "undefined", "NaN", "Infinity"];
