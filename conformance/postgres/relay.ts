/**
 * The connection of a standby to its primary, led through the recorder: there each report of the
 * standby is seen before the primary can act on it, and the stream can be delayed or held.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { sleep } from "../recording/processes.ts";
import { readStatus, type StandbyStatus } from "./wal.ts";

/** Passes bytes between two unix sockets, unchanged. */
export class Relay {
  /** How long the primary's bytes are delayed. Unit: milliseconds a batch. */
  delay = 0;
  readonly #listener: Deno.Listener;
  readonly #observe: (status: StandbyStatus) => void;
  #target = Promise.withResolvers<string | undefined>();
  #connections = new AbortController();
  #held: PromiseWithResolvers<void> | undefined;

  /** Listens at `path`, and leads nowhere yet. `observe` must not throw. */
  constructor(path: string, observe: (status: StandbyStatus) => void) {
    this.#listener = Deno.listen({ transport: "unix", path });
    Deno.chmodSync(path, 0o777); // PostgreSQL may be another user; the folder keeps all others out
    this.#observe = observe;
    void this.#accept();
  }

  /**
   * Leads connections to the socket at `target`. Until then they wait: a standby that was refused
   * may take 15 seconds to try again.
   */
  leadTo(target: string): void {
    this.#target.resolve(target);
  }

  /** Drops the connections with all that is held, and leads nowhere again. */
  disconnect(): void {
    this.#target.resolve(undefined);
    this.#target = Promise.withResolvers();
    this.#connections.abort();
    this.#connections = new AbortController();
  }

  /** Lets nothing through, in either direction. */
  hold(): void {
    this.#held ??= Promise.withResolvers();
  }

  /** Lets through what was held, and all that follows. */
  release(): void {
    this.#held?.resolve();
    this.#held = undefined;
  }

  /** Drops the connections and stops listening. */
  close(): void {
    this.disconnect();
    this.release();
    this.#listener.close();
  }

  async #accept(): Promise<void> {
    // A standby whose connection breaks makes a new one by itself.
    for await (const standby of this.#listener) this.#serve(standby).catch(() => {});
  }

  async #serve(accepted: Deno.Conn): Promise<void> {
    using standby = accepted;
    const { signal } = this.#connections;
    const path = await this.#target.promise;
    if (path === undefined) return;
    using primary = await Deno.connect({ transport: "unix", path });
    signal.throwIfAborted();
    const statusesIn = statusReader();
    await Promise.race([
      new Promise((resolve) => signal.addEventListener("abort", resolve)),
      this.#pass(standby, primary, signal, (bytes) => statusesIn(bytes).forEach(this.#observe)),
      this.#pass(primary, standby, signal, () => this.delay > 0 ? sleep(this.delay) : undefined),
    ]);
  }

  async #pass(
    from: Deno.Conn,
    to: Deno.Conn,
    dropped: AbortSignal,
    before: (bytes: Uint8Array) => void | Promise<void>,
  ): Promise<void> {
    const writer = to.writable.getWriter();
    for await (const bytes of from.readable) {
      while (this.#held !== undefined) await this.#held.promise;
      if (dropped.aborted) return;
      await before(bytes);
      await writer.write(bytes);
    }
  }
}

const COPY_DATA = 0x64;
const LENGTH_BYTES = 4;

/** A function that takes what a standby sends, cut anywhere, and gives the reports that it completes. */
export function statusReader(): (bytes: Uint8Array) => StandbyStatus[] {
  let unread = Buffer.alloc(0);
  let typeBytes = 0; // the startup message alone has no type before its length
  return (bytes) => {
    const statuses: StandbyStatus[] = [];
    unread = Buffer.concat([unread, bytes]);
    while (unread.length >= typeBytes + LENGTH_BYTES) {
      const end = typeBytes + unread.readUInt32BE(typeBytes);
      if (unread.length < end) break;
      const status = unread[0] === COPY_DATA && readStatus(unread.subarray(1 + LENGTH_BYTES, end));
      if (status) statuses.push(status);
      unread = unread.subarray(end);
      typeBytes = 1;
    }
    return statuses;
  };
}
