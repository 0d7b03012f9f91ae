/**
 * Turns a store's function `changes` into answers to the request `changes`, which never waits.
 *
 * @module
 */
import type { FeedChange, Requests } from "./adapter.ts";
import type { Changes, Cluster, FeedOptions, Node } from "./define_store.ts";

/** The most changes that wait for a request. A reader that stops asking then holds its feed up. */
const BUFFERED = 64;

/** Starts the store's function `changes`. */
type Open = (options: FeedOptions) => Changes;

/** Marks the function of a store that passes the request `changes` on to another process. */
export const ASKS_FOR_CHANGES: unique symbol = Symbol("changes");

/** A store whose feeds are open in another process: an embedded store, or an adapter program. */
export interface RemoteFeeds<State = unknown> {
  [ASKS_FOR_CHANGES]?(
    node: Node,
    cluster: Cluster<State>,
    request: Requests["changes"],
  ): Promise<readonly FeedChange[]>;
}

/** One call of a store's function `changes`. */
class Stream {
  readonly #controller = new AbortController();
  #arrived: FeedChange[] = [];
  /** Present once the function has thrown or returned. */
  #end: { readonly error: unknown } | undefined;
  #onRoom: (() => void) | undefined;

  constructor(readonly number: number, options: Omit<FeedOptions, "signal">, open: Open) {
    this.#pull(() => open({ ...options, signal: this.#controller.signal }));
  }

  async #pull(open: () => Changes): Promise<void> {
    try {
      for await (const change of open()) {
        this.#arrived.push(change);
        if (this.#arrived.length >= BUFFERED && !this.#controller.signal.aborted) {
          await new Promise<void>((resolve) => this.#onRoom = resolve);
        }
        if (this.#controller.signal.aborted) break;
      }
      this.#end = { error: new Error("the feed has ended") };
    } catch (error) {
      this.#end = { error };
    }
  }

  /** Returns the changes that have arrived. Throws the function's error once all before it are taken. */
  take(): FeedChange[] {
    const changes = this.#arrived;
    if (changes.length === 0 && this.#end !== undefined) throw this.#end.error;
    this.#arrived = [];
    this.#onRoom?.();
    return changes;
  }

  close(): void {
    this.#controller.abort();
    this.#onRoom?.();
  }
}

/** The open feeds of the readers of one run. */
export class OpenFeeds {
  readonly #streams = new Map<string, Stream>();

  /** Answers a request with the changes that have arrived, or throws the error that has ended the feed. */
  take({ reader, stream: number, volume, from }: Requests["changes"], open: Open): FeedChange[] {
    if (this.#streams.get(reader)?.number !== number) {
      this.#streams.get(reader)?.close();
      this.#streams.set(reader, new Stream(number, { reader, volume, from }, open));
    }
    return this.#streams.get(reader)!.take();
  }

  close(): void {
    for (const stream of this.#streams.values()) stream.close();
  }
}
