/**
 * The connections of one process: messages without an answer, and calls with one.
 *
 * @module
 */
import type { Endpoint, OpenPort, PeerSocket, Platform } from "../platform/platform.ts";
import { PeerConnection, type Side } from "./connection.ts";

export type { Endpoint };

/** A request that was not carried out and will not be. Any other error leaves that open. */
export class Refusal extends Error {
  override readonly name = "Refusal";
}

/** The functions that a process offers, by name. Each takes one value, and the caller's connection. */
export type Service = Record<string, (request: never, caller: PeerConnection) => unknown>;

type Packet =
  | { readonly call: string; readonly request: unknown; readonly id?: number }
  | {
    readonly id: number;
    readonly result?: unknown;
    readonly error?: string;
    readonly isRefusal?: boolean;
  };

/** How long a call may take, unless the caller says otherwise. Unit: milliseconds. */
const CALL_MS = 2000;

/** Dials other processes on demand, and answers their calls. */
export class PeerNetwork {
  readonly #secret: string;
  readonly #platform: Platform;
  readonly #dialed = new Map<string, PeerConnection>();
  readonly #accepted = new Set<PeerConnection>();
  readonly #calls = new Map<
    number,
    { connection: PeerConnection; settle(packet: Packet | Error): void }
  >();
  #port: OpenPort | undefined;
  #lastCall = 0;

  constructor(secret: string, platform: Platform) {
    this.#secret = secret;
    this.#platform = platform;
  }

  /** Offers a service. Errors of a message without an answer are not caught. */
  async serve(at: Endpoint, service: Service): Promise<Endpoint> {
    this.#port = await this.#platform.listen(at, (socket) => {
      const connection: PeerConnection = this.#open(
        socket,
        "listener",
        (packet) => {
          const { call, request, id } = packet as Extract<Packet, { call: string }>;
          // Decoded bytes get their type here, also the messages of machines. A peer knows the
          // cluster's secret, so its requests are not validated.
          const work = () => service[call]!(request as never, connection);
          if (id === undefined) work();
          else answer(connection, id, work);
        },
      );
      this.#accepted.add(connection);
      connection.closed.then(() => this.#accepted.delete(connection));
    });
    return this.#port.endpoint;
  }

  #open(socket: PeerSocket, side: Side, onValue: (value: unknown) => void): PeerConnection {
    const options = { platform: this.#platform, secret: this.#secret, side };
    return new PeerConnection(socket, options, onValue);
  }

  /** Sends a message, which may be lost. */
  post(to: Endpoint, call: string, request: unknown): void {
    this.#connectionTo(to).send({ call, request });
  }

  /** Calls a function of another process. Rejects with a {@link Refusal} if that function throws one. */
  call<Result>(to: Endpoint, call: string, request: unknown, ms = CALL_MS): Promise<Result> {
    this.#lastCall++;
    const id = this.#lastCall;
    const connection = this.#connectionTo(to);
    return new Promise((resolve, reject) => {
      const giveUp = () => settle(new Error(`no answer in ${ms / 1000} s`));
      const cancelTimer = this.#platform.clock.after(ms, giveUp);
      const settle = (packet: Packet | Error) => {
        cancelTimer();
        this.#calls.delete(id);
        if (packet instanceof Error) return reject(packet);
        const { result, error, isRefusal } = packet as Exclude<Packet, { call: string }>;
        if (error === undefined) resolve(result as Result);
        else reject(isRefusal ? new Refusal(error) : new Error(error));
      };
      this.#calls.set(id, { connection, settle });
      connection.send({ call, request, id });
    });
  }

  close(): void {
    this.#port?.close();
    for (const connection of [...this.#dialed.values(), ...this.#accepted]) connection.close();
  }

  #connectionTo({ host, port }: Endpoint): PeerConnection {
    const name = `${host}:${port}`;
    const known = this.#dialed.get(name);
    if (known?.isOpen) return known;
    const onAnswer = (packet: unknown) =>
      this.#calls.get((packet as Packet).id!)?.settle(packet as Packet);
    const connection = this.#open(this.#platform.connect({ host, port }), "dialer", onAnswer);
    this.#dialed.set(name, connection);
    connection.closed.then((error) => {
      if (this.#dialed.get(name) === connection) this.#dialed.delete(name);
      for (const call of this.#calls.values()) {
        if (call.connection === connection) call.settle(error);
      }
    });
    return connection;
  }
}

async function answer(connection: PeerConnection, id: number, work: () => unknown): Promise<void> {
  try {
    connection.send({ id, result: await work() });
  } catch (error) {
    connection.send({ id, error: (error as Error).message, isRefusal: error instanceof Refusal });
  }
}
