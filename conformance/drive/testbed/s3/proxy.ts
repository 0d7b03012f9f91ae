/**
 * The proxy between a store's connections and the S3 server. It changes no request, and puts a fault
 * at one request when it is told to.
 *
 * @module
 */
import type { Buffer } from "node:buffer";
import { once } from "node:events";
import {
  Agent,
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request as send,
  type Server,
  type ServerResponse,
} from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import type { BucketRequest } from "../../api/adapter.ts";
import type { RequestClass, RequestFault } from "../../faults/of_requests.ts";
import { patternOf } from "../path_patterns.ts";

/** A write to a bucket, or a read that got a fault. `status` is the server's answer, once it has come. */
export interface LoggedWrite {
  readonly connection: string;
  /** The method, the key and the condition, such as `PUT log/3 if-none-match`. */
  readonly text: string;
  status?: number;
  /** The fault that the write got. */
  fault?: RequestFault;
}

interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer | string;
}

/** How long the repetitions of a failed read fail too, so that the error gets past an SDK's retries. */
const OUTAGE_MS = 1000;

/** A fault, and the number of its request among the requests that the fault applies to. */
interface RequestTarget {
  readonly write: number;
  readonly fault: RequestFault;
}

/** Records the requests of one connection, and waits for the request of a fault if it has one. */
class Trap {
  readonly sprung = Promise.withResolvers<boolean>();
  readonly released = Promise.withResolvers<void>();
  readonly requests: BucketRequest[] = [];

  constructor(readonly connection: string, readonly target?: RequestTarget) {}

  /** Records a request, and returns the fault if the request is to get it. */
  catches(connection: string, request: BucketRequest): RequestFault | undefined {
    if (connection !== this.connection) return undefined;
    this.requests.push(request);
    if (this.target === undefined) return undefined;
    const { write, fault } = this.target;
    const met = this.requests.filter(({ classes }) => classes.includes(fault.meets));
    return met[write - 1] === request ? fault : undefined;
  }
}

/** The endpoints of all connections. */
export class Proxy {
  /** The writes to each bucket that is watched, in the order of their arrival. */
  readonly writes = new Map<string, LoggedWrite[]>();
  readonly #host: string;
  readonly #server: { readonly host: string; readonly port: number };
  readonly #agent = new Agent({ keepAlive: true });
  readonly #listeners = new Map<string, Promise<Server>>();
  #trap: Trap | undefined;
  /** The read that has failed last, and until when it fails again. */
  #outage: { readonly read: string; readonly until: number; readonly answer: Answer } | undefined;

  /** @param host The address at which the nodes reach this process. */
  constructor(host: string, server: { readonly host: string; readonly port: number }) {
    this.#host = host;
    this.#server = server;
  }

  /** The URL of a connection's own endpoint. */
  async endpointOf(connection: string): Promise<string> {
    if (!this.#listeners.has(connection)) {
      const listener = createServer((request, response) =>
        this.#serve(connection, request, response).catch(() => response.destroy())
      );
      const listening = once(listener.listen(0, this.#host), "listening");
      this.#listeners.set(connection, listening.then(() => listener));
    }
    const { port } = (await this.#listeners.get(connection)!).address() as AddressInfo;
    return `http://${this.#host}:${port}`;
  }

  /**
   * Records the requests of a connection, and puts a fault at one of them if a target is given.
   * Resolves with true when that request has come, and with false if {@link release} comes first.
   */
  intercept(connection: string, target?: RequestTarget): Promise<boolean> {
    this.release();
    this.#trap = new Trap(connection, target);
    return this.#trap.sprung.promise;
  }

  /** Lets a held request go on, or withdraws a fault whose request has not come. Returns the recorded requests. */
  release(): BucketRequest[] {
    const trap = this.#trap;
    this.#trap = undefined;
    trap?.sprung.resolve(false);
    trap?.released.resolve();
    return trap?.requests ?? [];
  }

  /** Withdraws any pending fault, and forgets the logged writes of all buckets. */
  reset(): void {
    this.release();
    this.writes.clear();
    this.#outage = undefined;
  }

  async close(): Promise<void> {
    this.release();
    this.#agent.destroy();
    for (const listener of await Promise.all(this.#listeners.values())) {
      listener.close().closeAllConnections();
    }
  }

  async #serve(connection: string, request: IncomingMessage, response: ServerResponse) {
    const body = await buffer(request);
    const answer = await this.#answer(connection, request, () => this.#forward(request, body));
    response.writeHead(answer.status, answer.headers).end(answer.body);
  }

  async #answer(
    connection: string,
    { method, url, headers }: IncomingMessage,
    forward: () => Promise<Answer>,
  ): Promise<Answer> {
    const { bucket = "", key = "" } = /^\/(?<bucket>[^/?]*)\/?(?<key>.*)/.exec(url!)?.groups ?? {};
    const conditions = ["if-match", "if-none-match"].filter((name) => name in headers);
    const logged: LoggedWrite = { connection, text: [method, key, ...conditions].join(" ") };
    const isWrite = method !== "GET" && method !== "HEAD";
    const classes: RequestClass[] = [isWrite ? "write" : "read"];
    if (isWrite && conditions.length > 0) classes.push("conditional write");
    const read = `${connection} ${method} ${url}`;
    const outage = this.#outage;
    if (outage?.read === read && performance.now() < outage.until) return outage.answer;
    const trap = this.#trap;
    const fault = trap?.catches(connection, { method: method!, path: patternOf(key), classes });
    if (isWrite || fault) this.writes.get(bucket)?.push(logged);
    const apply = async () => {
      const answer = await forward();
      logged.status = answer.status;
      return answer;
    };
    if (trap === undefined || fault === undefined) return await apply();
    const { applies, answer } = fault;
    logged.fault = fault;
    if (applies === "before") await apply();
    trap.sprung.resolve(true);
    await trap.released.promise;
    if (answer === undefined) return await apply();
    const body = `<Error><Code>${answer.code}</Code><Message>${answer.code}</Message></Error>`;
    const error = { status: answer.status, headers: { "content-type": "application/xml" }, body };
    if (!isWrite) this.#outage = { read, until: performance.now() + OUTAGE_MS, answer: error };
    return error;
  }

  /** The `Host` header stays that of the endpoint, because the client has signed it. */
  async #forward({ method, url: path, headers }: IncomingMessage, body: Buffer): Promise<Answer> {
    const { host, port } = this.#server;
    const request = send({ host, port, method, path, headers, agent: this.#agent }).end(body);
    const [answer]: IncomingMessage[] = await once(request, "response");
    return { status: answer!.statusCode!, headers: answer!.headers, body: await buffer(answer!) };
  }
}
