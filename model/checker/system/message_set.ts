/**
 * The messages sent so far, as sets that are interned as small numbers.
 *
 * @module
 */
import type { VariablePart } from "./memoized_rule.ts";
import { ModelError } from "./model_error.ts";
import { deepFreeze, keyOf } from "./plain_values.ts";
import type { Event, Message } from "./system.ts";

/** Sets of messages, numbered in order of discovery. Set 0 is empty. */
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

  /** The messages of a set, grouped by the name of the receiving actor. */
  byReceiver(set: number): Map<string, number[]> {
    return Map.groupBy(this.#sets[set]!, (message) => this.#messages[message]!.to);
  }

  /** A projection of message sets: 1 if the set contains `message`, otherwise 0. */
  part(message: number): VariablePart {
    return { of: (set) => this.#sets[set]!.has(message) ? 1 : 0 };
  }

  /** The id of `set` with `message` added. */
  with(set: number, message: number): number {
    const grown = this.#grown[set]!;
    grown[message] ??= this.#intern([...this.#sets[set]!, message]);
    return grown[message];
  }

  /** The id of `set` with all `messages` added. */
  withAll(set: number, messages: readonly number[]): number {
    let all = set;
    for (const message of messages) all = this.with(all, message);
    return all;
  }

  /** The id of `set` after applying `rename` to each message. */
  renamed(set: number, rename: (message: unknown) => unknown): number {
    return this.#intern(
      [...this.#sets[set]!].map((id) => this.id(rename(this.#messages[id]!))),
    );
  }

  /** The messages of a set as one string: equal sets, equal strings. */
  keyOf(set: number): string {
    this.#keys[set] ??= [...this.#sets[set]!].map((id) => keyOf(this.#messages[id])).sort().join();
    return this.#keys[set];
  }

  /**
   * The number of a message.
   *
   * @throws {ModelError} if the value is not a valid message.
   */
  id(message: unknown): number {
    assertMessage(message);
    const key = keyOf(message);
    const known = this.#messageIds.get(key);
    if (known !== undefined) return known;
    const id = this.#messages.length;
    this.#onNew(id, deepFreeze(message), messageName(message));
    // Store the message last, so that if `onNew` throws, it is rejected again next time.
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
    this.#sets.push(set);
    return this.#sets.length - 1;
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
 * `tm.prepared.rm.rm1`. Where that is ambiguous, the event is written like JSON:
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

/** Returns `text` if it is an identifier that cannot be mistaken for a literal. */
function unambiguousName(text: string): string | undefined {
  return /^[a-z_][\w-]*$/i.test(text) && !LITERALS.includes(text) ? text : undefined;
}

/** The short form of a value in a message name, or undefined if that would be ambiguous. */
function unambiguousValue(value: unknown): string | undefined {
  if (typeof value === "string") return unambiguousName(value);
  const word = typeof value === "object" && value !== null ? "" : keyOf(value);
  return /^-?\d+n?$/.test(word) || LITERALS.includes(word) ? word : undefined;
}

const LITERALS = ["true", "false", "null", "undefined", "NaN", "Infinity"];
