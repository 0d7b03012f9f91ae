/**
 * The testbed's end of the TCP connection to one process of an embedded store.
 *
 * @module
 */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { Rejected, type TransactionResult } from "../api/define_store.ts";
import { variantsRead } from "../api/variants_read.ts";
import { announceWay } from "../api/ways.ts";
import { bufferWrites, splitLines } from "../protocol/json_lines.ts";
import type { CallReply, CallRequest, CallResult, ServingPlace, Site } from "../embedded/calls.ts";

/** A connection that ends with its process, so that no call reaches a later process. */
export class ProcessLink {
  /** Resolves when the process has ended. */
  readonly closed: Promise<void>;
  readonly #socket: Socket;
  readonly #write: (text: string) => void;
  readonly #open = new Map<number, PromiseWithResolvers<CallResult>>();
  #ids = 0;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.#write = bufferWrites((text) => socket.write(text));
    socket.on("error", () => socket.destroy());
    socket.on("data", splitLines((line) => this.#settle(JSON.parse(line))));
    this.closed = new Promise((resolve) => socket.on("close", () => resolve()));
    socket.on("close", () => {
      for (const { reject } of this.#open.values()) reject(new Error(ENDED));
    });
  }

  /** Connects to a process. Throws a {@link Rejected} if none listens. */
  static async to({ host, port }: ServingPlace): Promise<ProcessLink> {
    const socket = connect({ host, port, noDelay: true });
    try {
      await once(socket, "connect");
    } catch {
      throw new Rejected("the store is not open");
    }
    return new ProcessLink(socket);
  }

  /** Makes a call on the store at a site. Throws the store's exception. */
  ask(site: Site, call: CallRequest["call"]): Promise<CallResult> {
    if (!this.#socket.writable) return Promise.reject(new Rejected(ENDED));
    this.#ids++;
    const question: CallRequest = { id: this.#ids, site, call };
    const answer = Promise.withResolvers<CallResult>();
    this.#open.set(question.id, answer);
    this.#write(`${JSON.stringify(question)}\n`);
    return answer.promise;
  }

  #settle({ id, result, ways = [], error, variantsRead: names = [] }: CallReply): void {
    for (const name of names) variantsRead.add(name);
    ways.forEach(announceWay);
    const { resolve, reject } = this.#open.get(id)!;
    this.#open.delete(id);
    if (error === undefined) resolve(result ?? []);
    else reject(Object.assign(new Error(), error));
  }
}

const ENDED = "the store's process has ended";

/** The link to the current process at an address. A new process gets a new link. */
export class LinkKeeper {
  readonly #make: () => Promise<ProcessLink>;
  #present: Promise<ProcessLink> | undefined;

  constructor(make: () => Promise<ProcessLink>) {
    this.#make = make;
  }

  /** True while a link is open, or is being made. */
  get hasLink(): boolean {
    return this.#present !== undefined;
  }

  /** Makes a call on the present link, or on a new link if there is none. */
  async ask<Result extends CallResult = TransactionResult>(
    site: Site,
    call: CallRequest["call"],
  ): Promise<Result> {
    if (this.#present === undefined) {
      const forget = () => {
        this.#present = undefined;
      };
      this.#present = this.#make();
      this.#present.then((link) => link.closed).then(forget, forget);
    }
    return await (await this.#present).ask(site, call) as Result;
  }
}
