/**
 * MinIO on loopback with one bucket, for tests of backups.
 *
 * @module
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import process from "node:process";
import { AwsClient } from "aws4fetch";
import pWaitFor from "p-wait-for";
import { listen } from "../../platform/real.ts";

/** A server. While it exists, the variables of AWS in this process lead to it. */
export class Minio implements AsyncDisposable {
  readonly location = "s3://backups/of/a-test";
  readonly keys = {
    accessKeyId: `key${crypto.randomUUID()}`,
    secretAccessKey: crypto.randomUUID(),
  };
  readonly #dir: string;
  readonly #address: string;
  readonly #variablesBefore = { ...process.env };
  #server: ChildProcess | undefined;

  private constructor(dir: string, port: number) {
    this.#dir = dir;
    this.#address = `127.0.0.1:${port}`;
    Object.assign(process.env, this.#variables);
  }

  static async create(dir: string): Promise<Minio> {
    const probe = createServer();
    const { port } = await listen(probe, { host: "127.0.0.1", port: 0 });
    probe.close();
    const minio = new Minio(dir, port);
    await minio.start();
    return minio;
  }

  get #variables() {
    return {
      AWS_ENDPOINT_URL: `http://${this.#address}`,
      AWS_ACCESS_KEY_ID: this.keys.accessKeyId,
      AWS_SECRET_ACCESS_KEY: this.keys.secretAccessKey,
    };
  }

  /** Starts the server, and waits until it has the bucket. */
  async start(): Promise<void> {
    const env = {
      ...process.env,
      MINIO_ROOT_USER: this.keys.accessKeyId,
      MINIO_ROOT_PASSWORD: this.keys.secretAccessKey,
      MINIO_BROWSER: "off",
      MINIO_UPDATE: "off",
    };
    const args = ["server", "--quiet", "--address", this.#address, this.#dir];
    this.#server = spawn("minio", args, { env, stdio: "ignore" });
    await once(this.#server, "spawn");
    const client = new AwsClient({ ...this.keys, service: "s3", retries: 0 });
    await pWaitFor(async () => {
      const answer = await client.fetch(`http://${this.#address}/backups`, { method: "PUT" })
        .catch(() => undefined);
      await answer?.body?.cancel();
      return answer?.ok || answer?.status === 409;
    }, { interval: 100, timeout: { milliseconds: 60_000, message: "MinIO has not started" } });
  }

  async kill(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    if (server?.kill("SIGKILL")) await once(server, "close");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    for (const name of Object.keys(this.#variables)) delete process.env[name];
    Object.assign(process.env, this.#variablesBefore);
  }
}
