/**
 * The two directions of a client's socket, as streams of messages.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { fatal } from "../sql/errors.ts";
import { Fields, violation } from "./messages.ts";

/** How much may wait in memory in each direction, besides one message. Unit: bytes. */
const BUFFER_SIZE = 2 ** 18;

/** A received message. */
export interface PgMessage {
  readonly type: string;
  readonly fields: Fields;
  /** Unit: bytes. */
  readonly size: number;
}

/** Reads the messages of a socket, one at a time. */
export class Reader {
  readonly #socket: Socket;
  #chunks: Buffer[] = [];
  #buffered = 0;
  #failure: Error | undefined;
  #wake: (() => void) | undefined;
  /** Called when the client disconnects, even if no read is pending. */
  onDisconnect: (() => void) | undefined;

  readonly #onData = (chunk: Buffer) => {
    this.#chunks.push(chunk);
    this.#buffered += chunk.length;
    if (!this.#wake && this.#buffered > BUFFER_SIZE) this.#socket.pause();
    this.#wake?.();
  };
  readonly #onEnd = () => {
    this.fail(fatal("08006", "the client has disconnected"));
    this.onDisconnect?.();
  };

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", this.#onData);
    for (const event of ["end", "close", "error"]) socket.on(event, this.#onEnd);
    if (socket.destroyed) this.#onEnd();
  }

  /**
   * Makes every read reject with `error` instead of waiting. Messages that have arrived can still be
   * read, so that the Sync behind a committed statement gets its answer.
   */
  fail(error: Error): void {
    this.#failure ??= error;
    this.#wake?.();
  }

  /** Reads a message of at most `limit` bytes. The type of a startup message takes no byte. */
  async message(limit: number, typeLength = 1): Promise<PgMessage> {
    const next = await this.peekMessage(limit, typeLength);
    this.#buffered -= next.size;
    this.#chunks[0] = this.#chunks[0]!.subarray(next.size);
    if (this.#chunks[0].length === 0) this.#chunks.shift();
    return next;
  }

  /** The next message, which stays unread. */
  async peekMessage(limit: number, typeLength = 1): Promise<PgMessage> {
    const length = (await this.#peek(typeLength + 4)).readInt32BE(typeLength);
    if (length < 4 || length > limit) throw violation(`a message has the length ${length}`);
    const size = typeLength + length;
    const bytes = await this.#peek(size);
    const type = typeLength === 0 ? "" : String.fromCharCode(bytes[0]!);
    return { type, size, fields: new Fields(bytes.subarray(typeLength + 4, size)) };
  }

  /** A buffer that begins with the next `length` bytes. */
  async #peek(length: number): Promise<Buffer> {
    while (this.#buffered < length) {
      if (this.#failure) throw this.#failure;
      this.#socket.resume();
      await new Promise<void>((resolve) => this.#wake = resolve);
      this.#wake = undefined;
    }
    if (this.#chunks[0]!.length < length) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0]!;
  }

  /** Leaves the socket paused, with the unread bytes put back. */
  release(): void {
    this.#socket.pause();
    this.#socket.off("data", this.#onData);
    for (const event of ["end", "close", "error"]) this.#socket.off(event, this.#onEnd);
    const isReadable = this.#socket.readable;
    if (isReadable && this.#buffered > 0) this.#socket.unshift(Buffer.concat(this.#chunks));
  }
}

/** Collects the messages of an answer, so that an ordinary answer takes one write. */
export class Output {
  readonly #socket: Socket;
  #messages: Buffer[] = [];
  #size = 0;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  get isFull(): boolean {
    return this.#size > BUFFER_SIZE;
  }

  add(message: Buffer): void {
    this.#messages.push(message);
    this.#size += message.length;
  }

  /** Writes the messages, and waits if the client is slow to read them. Never rejects. */
  async flush(): Promise<void> {
    const bytes = Buffer.concat(this.#messages);
    this.#messages = [];
    this.#size = 0;
    if (bytes.length === 0 || !this.#socket.writable) return;
    if (this.#socket.write(bytes)) return;
    await new Promise<void>((resolve) => {
      const done = () => {
        this.#socket.off("drain", done).off("close", done);
        resolve();
      };
      this.#socket.on("drain", done).on("close", done);
    });
    // A socket may drain at once, and a large result must not keep the event loop from running.
    await sleep(0);
  }
}
