/**
 * The object storage of a testbed: one server, the proxy before it, and a new bucket for each run.
 *
 * @module
 */
import type { BucketReport, Command } from "../../api/adapter.ts";
import type { Testbed } from "../testbed.ts";
import type { Bucket, ServerPlace } from "../../api/define_store.ts";
import { type LoggedWrite, Proxy } from "./proxy.ts";
import { minio, REGION, S3Server } from "./server.ts";

/** How many writes before the first fault of a request, and from it on, a report quotes. */
const QUOTED = { before: 3, from: 12 };

/** A server and its proxy. */
export class ObjectStorage {
  readonly #server: S3Server;
  #buckets = 0;

  private constructor(server: S3Server, readonly proxy: Proxy) {
    this.#server = server;
  }

  /**
   * @param commandOf Returns the command of the server. Default: MinIO.
   * @throws {AdapterError} If the server does not start, or is unfit.
   */
  static async start(
    testbed: Testbed,
    commandOf: (place: ServerPlace) => Command = minio,
  ): Promise<ObjectStorage> {
    const server = await S3Server.start(await testbed.serviceMachine(), commandOf);
    return new ObjectStorage(server, new Proxy(testbed.ownAddress, server.place));
  }

  /**
   * Makes an empty bucket, whose writes are logged from now on.
   *
   * @param isAlone True if the runs of all earlier buckets have ended.
   */
  async newBucket(isAlone: boolean): Promise<RunBucket> {
    if (isAlone) this.proxy.reset();
    this.#buckets++;
    const name = `run-${this.#buckets}`;
    await this.#server.createBucket(name);
    const writes: LoggedWrite[] = [];
    this.proxy.writes.set(name, writes);
    return new RunBucket(name, writes, this.proxy, this.#server);
  }
}

/** The bucket of one run. */
export class RunBucket {
  readonly #name: string;
  readonly #writes: readonly LoggedWrite[];
  readonly #proxy: Proxy;
  readonly #server: S3Server;
  /** The number of writes before the first commit began, once it has. */
  #creation: number | undefined;

  constructor(name: string, writes: readonly LoggedWrite[], proxy: Proxy, server: S3Server) {
    this.#name = name;
    this.#writes = writes;
    this.#proxy = proxy;
    this.#server = server;
  }

  async for(connection: string): Promise<Bucket> {
    const name = this.#name;
    const endpoint = await this.#proxy.endpointOf(connection);
    const variables = {
      AWS_ENDPOINT: endpoint,
      AWS_ENDPOINT_URL: endpoint,
      AWS_ACCESS_KEY_ID: this.#server.place.accessKey,
      AWS_SECRET_ACCESS_KEY: this.#server.place.secretKey,
      AWS_REGION: REGION,
      AWS_BUCKET: name,
      AWS_ALLOW_HTTP: "true",
    };
    return { name, url: `s3://${name}`, endpoint, variables };
  }

  /** The objects of the bucket. `hide` deletes one, and returns the function that puts it back. */
  async objects(): Promise<{ name: string; time: number; hide(): Promise<() => unknown> }[]> {
    const all = await this.#server.list(this.#name);
    return all.map((one) => ({ ...one, hide: () => this.#server.remove(this.#name, one.name) }));
  }

  /** Notes that a commit begins. What a store writes before its first commit is not evidence. */
  noteCommit(): void {
    this.#creation ??= this.#writes.length;
  }

  /** Every write, one in each line. */
  get log(): string {
    return this.#writes.map((write) => `${textOf(write)}\n`).join("");
  }

  report(): BucketReport {
    const serving = this.#writes.slice(this.#creation ?? Infinity);
    const hasWritten = serving.some(({ status }) => status !== undefined && status < 300);
    return { hasWritten, writes: this.#quoted, flaws: this.#server.flaws };
  }

  /** The writes around the first fault of a request, or else the last writes. */
  get #quoted(): string[] {
    const first = this.#writes.findIndex(({ fault }) => fault);
    const from = first < 0 ? -QUOTED.from : Math.max(0, first - QUOTED.before);
    const to = first < 0 ? undefined : first + QUOTED.from;
    return this.#writes.slice(from, to).map(textOf).map(shortened);
  }
}

function textOf({ connection, text, status, fault }: LoggedWrite): string {
  const outcome = `${connection} ${text}: ${status ?? "not applied"}`;
  if (fault === undefined) return outcome;
  if (fault.kills) return `${outcome}, and the client was KILLED`;
  return fault.answer
    ? `${outcome}, but ANSWERED ${fault.answer.status}`
    : `${outcome}, after it was HELD`;
}

/** Leaves out the middle of each long number and random name. */
function shortened(line: string): string {
  return line.replace(
    /[\dA-Z][\da-fA-Z-]{15,}/g,
    (name) => `${name.slice(0, 3)}..${name.slice(-4)}`,
  );
}
