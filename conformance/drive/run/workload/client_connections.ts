/**
 * Chooses the client connection of each request. An adapter keeps a named connection open, so a
 * connection that sits idle while another acts becomes stale.
 *
 * @module
 */
import type { Random } from "../../../../model/checker/mod.ts";
import type { OnConnection } from "../../api/adapter.ts";

/** The connections that a schedule can name. */
const NAMED = ["c1", "c2"];

/** The client connections of one run. */
export class ClientConnections {
  /** The connection of the next requests: `c1`, `c2`, or `any` for either. */
  inUse = "c1";
  readonly #isSupported: boolean;
  readonly #random: Random;
  /** The connection that stands for each name of the schedule. */
  readonly #current = new Map(NAMED.map((name) => [name, name]));
  #opened = NAMED.length;

  /** @param isSupported False if the store has no named connections, so that no request names one. */
  constructor(isSupported: boolean, random: Random) {
    this.#isSupported = isSupported;
    this.#random = random;
  }

  /** The connection of the next request. */
  next(): OnConnection {
    if (!this.#isSupported) return {};
    const name = this.inUse === "any"
      ? NAMED[Math.floor(this.#random.fraction() * NAMED.length)]!
      : this.inUse;
    return { connection: this.#current.get(name)! };
  }

  /** The connection in use, which is `c1` for `any`, and the other connection. */
  both(): [OnConnection, OnConnection] {
    if (!this.#isSupported) return [{}, {}];
    const [first, second] = NAMED.map((name) => ({ connection: this.#current.get(name)! }));
    return this.inUse === NAMED[1] ? [second!, first!] : [first!, second!];
  }

  /** A connection that no request has named yet. */
  fresh(): OnConnection {
    return this.#isSupported ? { connection: this.#newName() } : {};
  }

  /** Replaces the connections in use by new ones, because a store may reject a stale connection. */
  renew(): void {
    for (const name of this.inUse === "any" ? NAMED : [this.inUse]) {
      this.#current.set(name, this.#newName());
    }
  }

  #newName(): string {
    this.#opened++;
    return `c${this.#opened}`;
  }
}
