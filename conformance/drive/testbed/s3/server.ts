/**
 * The real S3 server behind the proxy, and where it differs from S3. No server is exact, and a server
 * that ignores a condition would make a correct store fail.
 *
 * @module
 */
import { once } from "node:events";
import { existsSync } from "node:fs";
import { text } from "node:stream/consumers";
import { AwsClient } from "aws4fetch";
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

  private constructor(readonly place: ServerPlace) {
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

  async #request(method: string, path: string, headers = {}, body?: string | ArrayBuffer) {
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

  /** The first thousand objects of a bucket. Unit of `time`: milliseconds since 1970. */
  async list(bucket: string): Promise<{ name: string; time: number }[]> {
    const listing = await (await this.#client.fetch(this.#urlOf(`${bucket}?list-type=2`))).text();
    const entries = listing.matchAll(/<Key>([^<&]+)<\/Key>.*?<LastModified>([^<]+)/gs);
    return [...entries].map(([, name, time]) => ({ name: name!, time: Date.parse(time!) }));
  }

  /** Deletes an object, and returns the function that writes it again, with its metadata. */
  async remove(bucket: string, key: string): Promise<() => Promise<unknown>> {
    const path = `${bucket}/${key.split("/").map(encodeURIComponent).join("/")}`;
    const response = await this.#client.fetch(this.#urlOf(path));
    const body = await response.arrayBuffer();
    const metadata = [...response.headers].filter(([name]) => name.startsWith("x-amz-meta-"));
    await this.#request("DELETE", path);
    return () => this.#request("PUT", path, Object.fromEntries(metadata), body);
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
