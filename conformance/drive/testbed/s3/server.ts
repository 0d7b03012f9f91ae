/**
 * The real S3 server behind the proxy, and where it differs from S3. No server is exact, and a server
 * that ignores a condition would make a correct store fail.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { get, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { AwsClient } from "aws4fetch";
import { textsAt, xmlRootOf } from "../../../cluster/platform/s3_xml.ts";
import { AdapterError, type Command } from "../../api/adapter.ts";
import type { Machine } from "../machine.ts";
import { backOff, PATH } from "../system.ts";
import type { ServerPlace } from "../../api/define_store.ts";

/** The region that every S3 server takes by default. */
export const REGION = "us-east-1";

/** SeaweedFS takes 15 s for its first volume. Unit: milliseconds. */
const START_MS = 60_000;
const POLL_MS = 50;

/** How many clients race for one new key in the probe. */
const RACERS = 8;

const PRECONDITION_FAILED = 412;

/** The headers that S3 stores with an object. */
const STORED_HEADER =
  /^(x-amz-meta-.*|content-(type|encoding|language|disposition)|cache-control|expires)$/;

/**
 * The command of MinIO, which is the default server.
 *
 * @throws {AdapterError} If MinIO is not installed.
 */
export function minio({ host, port, dir }: ServerPlace): Command {
  if (!PATH.split(":").some((folder) => existsSync(`${folder}/minio`))) {
    throw new AdapterError(
      "a bucket needs minio: run `micromamba create -p DIR -c conda-forge minio-server`, and put " +
        "DIR/bin on the PATH",
    );
  }
  return ["minio", "server", "--quiet", "--address", `${host}:${port}`, dir];
}

/** A running server. It ends with the processes of its machine. */
export class S3Server {
  /** Where the server differs from S3. Each text completes "the server ...". */
  flaws: readonly string[] = [];
  readonly #client: AwsClient;

  constructor(readonly place: ServerPlace) {
    const { accessKey: accessKeyId, secretKey: secretAccessKey } = place;
    const scope = { service: "s3", region: REGION };
    this.#client = new AwsClient({ accessKeyId, secretAccessKey, ...scope, retries: 0 });
  }

  /**
   * Starts a server, and probes its conditional writes.
   *
   * @throws {AdapterError} If it does not start, or cannot keep two writers apart.
   */
  static async start(
    machine: Machine,
    commandOf: (place: ServerPlace) => Command,
  ): Promise<S3Server> {
    const { host, port, disk: { dir } } = machine;
    const keys = { accessKey: "redoubt", secretKey: crypto.randomUUID() };
    const server = new S3Server({ host, port, dir, ...keys });
    const login = { MINIO_ROOT_USER: keys.accessKey, MINIO_ROOT_PASSWORD: keys.secretKey };
    machine.variables = { ...login, MINIO_BROWSER: "off", MINIO_UPDATE: "off" };
    const child = machine.spawn(commandOf(server.place).map(String), "pipe");
    let lastWords: string | undefined;
    Promise.all([text(child.stdout!), text(child.stderr!), once(child, "close")])
      .then(([output, errors]) => lastWords = (errors || output).trim().split("\n").at(-1));
    const began = performance.now();
    while (!await server.#takesWrite().catch(() => false)) {
      if (lastWords !== undefined || performance.now() > began + START_MS) {
        throw new AdapterError(
          `the S3 server did not start: ${lastWords ?? `no answer in ${START_MS / 1000} s`}`,
        );
      }
      await backOff(began, POLL_MS);
    }
    await server.#probe();
    return server;
  }

  #urlOf(path: string): string {
    return `http://${this.place.host}:${this.place.port}/${path}`;
  }

  async #request(method: string, path: string, headers = {}, body?: string | Buffer<ArrayBuffer>) {
    const url = this.#urlOf(path);
    const response = await this.#client.fetch(url, { method, headers, ...body && { body } });
    await response.arrayBuffer();
    return response;
  }

  async #takesWrite(): Promise<boolean> {
    await this.#request("PUT", "probe");
    return (await this.#request("PUT", "probe/old", {}, "old")).ok;
  }

  async #probe(): Promise<void> {
    const takes = async (method: string, key: string, headers: object) =>
      (await this.#request(method, `probe/${key}`, headers, method === "PUT" ? key : undefined)).ok;
    const ifNew = { "if-none-match": "*" };
    const ifOther = { "if-match": `"${"0".repeat(32)}"` };
    const race = await Promise.all(
      Array.from({ length: RACERS }, () => takes("PUT", "new", ifNew)),
    );
    const winners = race.filter(Boolean).length;
    const fatal = namesOfTrue({
      "ignores If-None-Match": await takes("PUT", "old", ifNew),
      "ignores If-Match": await takes("PUT", "old", ifOther),
      [`lets ${winners} of ${RACERS} clients create one key`]: winners !== 1,
    });
    if (fatal.length > 0) {
      throw new AdapterError(
        `the S3 server ${fatal.join(" and ")}, so no store could be correct on it`,
      );
    }
    this.flaws = namesOfTrue({
      "accepts If-Match on a missing key": await takes("PUT", "missing", ifOther),
      "ignores If-Match on DELETE": await takes("DELETE", "old", ifOther),
    });
  }

  /** Reads a path. Unlike `fetch`, this leaves a body with a `Content-Encoding` as it is stored. */
  async #read(path: string): Promise<{ headers: IncomingHttpHeaders; body: Buffer<ArrayBuffer> }> {
    const { url, headers } = await this.#client.sign(this.#urlOf(path));
    const request = get(url, { headers: Object.fromEntries(headers) });
    const [response] = await once(request, "response") as [IncomingMessage];
    const body = Buffer.concat(await response.toArray());
    if (response.statusCode !== 200) throw refusal("GET", path, response.statusCode);
    return { headers: response.headers, body };
  }

  /** All objects of a bucket. Unit of `time`: milliseconds since 1970. */
  async list(bucket: string): Promise<{ name: string; time: number }[]> {
    const objects = [];
    let token: string | undefined;
    do {
      const from = token ? `&continuation-token=${encodeURIComponent(token)}` : "";
      const { body } = await this.#read(`${bucket}?list-type=2${from}`);
      const page = xmlRootOf(body, "ListBucketResult");
      if (page === undefined) throw new Error(`the S3 server's listing of ${bucket} is broken`);
      const times = textsAt(page, "Contents", "LastModified");
      for (const [i, name] of textsAt(page, "Contents", "Key").entries()) {
        objects.push({ name, time: Date.parse(times[i]!) });
      }
      [token] = textsAt(page, "NextContinuationToken");
    } while (token);
    return objects;
  }

  /** Deletes an object, and returns the function that writes it again, unless its key has a newer object. */
  async remove(bucket: string, key: string): Promise<() => Promise<void>> {
    const path = `${bucket}/${key.split("/").map(encodeURIComponent).join("/")}`;
    const { headers, body } = await this.#read(path);
    const metadata = Object.entries(headers).filter(([name]) => STORED_HEADER.test(name));
    const removal = await this.#request("DELETE", path);
    if (!removal.ok) throw refusal("DELETE", path, removal.status);
    return async () => {
      const ifMissing = { ...Object.fromEntries(metadata), "if-none-match": "*" };
      const { ok, status } = await this.#request("PUT", path, ifMissing, body);
      if (!ok && status !== PRECONDITION_FAILED) throw refusal("PUT", path, status);
    };
  }

  /** @throws {AdapterError} If the server refuses. */
  async createBucket(name: string): Promise<void> {
    const { ok, status } = await this.#request("PUT", name).catch(({ message }: Error) => ({
      ok: false,
      status: message,
    }));
    if (!ok) throw new AdapterError(`the S3 server did not create a bucket: ${status}`);
  }
}

function namesOfTrue(facts: Readonly<Record<string, boolean>>): string[] {
  return Object.keys(facts).filter((name) => facts[name]);
}

function refusal(method: string, path: string, status: number | undefined): Error {
  return new Error(`the S3 server answered ${status} to ${method} ${path}`);
}
