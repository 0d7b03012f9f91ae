/**
 * A TCP connection between two processes of a cluster. Each side proves that it has the cluster's
 * secret, and then sends values in frames. The connection is not encrypted.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHmac, timingSafeEqual } from "node:crypto";
import { decode, encodeBriefly } from "../encoding.ts";
import type { PeerSocket, Platform } from "../platform/platform.ts";

const GREETING = Buffer.from("redoubt cluster\n");
const NONCE_BYTES = 16;
const PROOF_BYTES = 32;
const LENGTH_BYTES = 4;

/** How often a silent side sends an empty frame. Unit: milliseconds. */
const TICK_MS = 500;

/**
 * The ticks of silence after which each side gives up. After a partition, a new connection works
 * sooner than the old one retransmits, so the side that can dial again gives up early.
 */
const PATIENCE = { dialer: 4, listener: 60 } as const;

/** The side that has dialed, or the side that has accepted. */
export type Side = keyof typeof PATIENCE;

/** Values are dropped while this many bytes wait to be sent. The machines send them again. */
const MAX_BACKLOG = 2 ** 25;

/** The frame of some bytes. */
export function frameOf(body: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(LENGTH_BYTES + body.length);
  frame.writeUInt32BE(body.length);
  frame.set(body, LENGTH_BYTES);
  return frame;
}

/** The bytes in a frame. Absent if the argument is not one whole frame. */
export function bodyOf(frame: Buffer): Buffer | undefined {
  const isFrame = frame.readUInt32BE() === frame.length - LENGTH_BYTES;
  return isFrame ? frame.subarray(LENGTH_BYTES) : undefined;
}

/** What a connection needs of its process. */
interface ConnectionOptions {
  readonly platform: Platform;
  readonly secret: string;
  readonly side: Side;
}

/** One connection. */
export class PeerConnection {
  /** Resolves with the reason once the connection has ended. */
  readonly closed: Promise<Error>;
  isOpen = true;
  readonly #socket: PeerSocket;
  readonly #secret: string;
  readonly #side: Side;
  readonly #onValue: (value: unknown) => void;
  readonly #nonce: Buffer;
  /** The frames that wait for the end of the handshake. Absent afterwards. */
  #held: Buffer[] | undefined = [];
  #received: Buffer[] = [];
  #receivedBytes = 0;
  /** How many bytes come next, and what to do with them. */
  #expected = { bytes: GREETING.length, take: (bytes: Buffer) => this.#takeGreeting(bytes) };
  #silentTicks = 0;
  #hasSent = false;
  #error = new Error("the connection has ended");

  constructor(
    socket: PeerSocket,
    { platform, secret, side }: ConnectionOptions,
    onValue: (value: unknown) => void,
  ) {
    this.#socket = socket;
    this.#secret = secret;
    this.#side = side;
    this.#onValue = onValue;
    this.#nonce = platform.randomBytes(NONCE_BYTES);
    const stopTicks = platform.clock.every(TICK_MS, () => this.#tick());
    this.closed = new Promise((resolve) =>
      socket.on("close", () => {
        this.isOpen = false;
        stopTicks();
        resolve(this.#error);
      })
    );
    socket.on("error", (error) => this.#error = error);
    socket.on("data", (chunk: Buffer) => this.#read(chunk));
    socket.write(Buffer.concat([GREETING, this.#nonce]));
  }

  /** Sends plain data. It may be lost. */
  send(value: unknown): void {
    if (!this.isOpen || this.#socket.writableLength > MAX_BACKLOG) return;
    this.#sendFrame(encodeBriefly(value));
  }

  close(): void {
    this.isOpen = false;
    this.#socket.destroy();
  }

  #sendFrame(body: Uint8Array): void {
    const frame = frameOf(body);
    this.#hasSent = true;
    if (this.#held) this.#held.push(frame);
    else this.#socket.write(frame);
  }

  #tick(): void {
    this.#silentTicks++;
    if (this.#silentTicks > PATIENCE[this.#side]) {
      this.#error = new Error("the other side does not answer");
      return this.close();
    }
    if (!this.#hasSent && !this.#held) this.#sendFrame(new Uint8Array());
    this.#hasSent = false;
  }

  #read(chunk: Buffer): void {
    if (!this.isOpen) return;
    this.#silentTicks = 0;
    this.#received.push(chunk);
    this.#receivedBytes += chunk.length;
    while (this.isOpen && this.#receivedBytes >= this.#expected.bytes) {
      const { bytes, take } = this.#expected;
      const all = this.#received.length === 1 ? this.#received[0]! : Buffer.concat(this.#received);
      this.#received = all.length > bytes ? [all.subarray(bytes)] : [];
      this.#receivedBytes -= bytes;
      take(all.subarray(0, bytes));
    }
  }

  #expect(bytes: number, take: (bytes: Buffer) => void): void {
    this.#expected = { bytes, take };
  }

  #takeGreeting(greeting: Buffer): void {
    if (!greeting.equals(GREETING)) {
      return this.#reject("this port is for a Redoubt cluster's own processes");
    }
    this.#expect(NONCE_BYTES, (nonce) => {
      this.#socket.write(this.#proof(this.#side, nonce, this.#nonce));
      const expected = this.#proof(
        this.#side === "dialer" ? "listener" : "dialer",
        this.#nonce,
        nonce,
      );
      this.#expect(PROOF_BYTES, (proof) => this.#takeProof(timingSafeEqual(proof, expected)));
    });
  }

  /** The side is part of a proof, so that nobody can answer a challenge by reflecting it. */
  #proof(side: Side, challenge: Buffer, own: Buffer): Buffer {
    return createHmac("sha256", this.#secret).update(side).update(challenge).update(own).digest();
  }

  #takeProof(isRight: boolean): void {
    if (!isRight) return this.#reject("the two sides have different secrets");
    for (const frame of this.#held!) this.#socket.write(frame);
    this.#held = undefined;
    this.#expectFrame();
  }

  #expectFrame(): void {
    this.#expect(LENGTH_BYTES, (length) =>
      this.#expect(length.readUInt32BE(), (body) => {
        this.#expectFrame();
        if (body.length > 0) this.#takeFrame(body);
      }));
  }

  #takeFrame(body: Buffer): void {
    let value: unknown;
    try {
      value = decode(body);
    } catch {
      return this.#reject("a frame cannot be read");
    }
    this.#onValue(value);
  }

  #reject(why: string): void {
    this.isOpen = false;
    this.#error = new Error(why);
    this.#socket.end(`\nerror: ${why}\n`, () => this.#socket.destroy());
  }
}
