/**
 * A bucket of S3 as an object store. Its endpoint and its keys come from the usual variables of AWS, and
 * no error quotes a key or an answer's text, which may repeat a key.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { AwsClient } from "aws4fetch";
import type { ObjectStore } from "./object_store.ts";
import { textsAt, xmlRootOf } from "./s3_xml.ts";

/** How long a request may take. Unit: milliseconds. */
const REQUEST_MS = 10_000;

/** The longest pause before each repetition of a read. Unit: milliseconds. */
const PAUSES_MS = [100, 400, 1600];

type Variables = Readonly<Record<string, string | undefined>>;

interface S3Answer {
  readonly status: number;
  readonly body: Uint8Array;
}

/** A failure that may not recur. */
class TransientError extends Error {}

/** The code of an answer that is an error document. */
function codeOf({ body }: S3Answer): string | undefined {
  if (body[0] !== "<".charCodeAt(0)) return undefined;
  return textsAt(xmlRootOf(body, "Error"), "Code").find((code) => /^\w+$/.test(code));
}

const isMissing = (answer: S3Answer) => answer.status === 404 && codeOf(answer) === "NoSuchKey";

/** Why `fetch` has failed: DNS, TLS or the connection. Deno puts the whole URL before the reason. */
function unreachable(host: string, error: Error): TransientError {
  if (error.name === "TimeoutError") return new TransientError(`${host} does not answer`);
  const { message, code } = (error.cause ?? error) as Error & { code?: string };
  const reason = (message || `${code}`).replace(/^error sending request.*?\): /, "").trim();
  return new TransientError(`${host} cannot be reached: ${reason}`);
}

/** Repeats a read after a transient failure, with a random pause, as S3 asks of its clients. */
async function withRetries<T>(read: () => Promise<T>): Promise<T> {
  for (const pause of PAUSES_MS) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof TransientError)) throw error;
      await sleep(pause * (1 + Math.random()) / 2);
    }
  }
  return await read();
}

/** The URL of a bucket. A server with its own endpoint is asked by path, as MinIO expects. */
export function bucketUrl(bucket: string, region: string, variables: Variables): string {
  const endpoint = variables["AWS_ENDPOINT_URL_S3"] || variables["AWS_ENDPOINT_URL"];
  if (!endpoint) {
    if (!/^[a-z0-9-]+$/i.test(region)) throw new RangeError("AWS_REGION must be like eu-west-1");
    const host = `s3.${region}.amazonaws.com`;
    // The certificate of AWS matches only one label before the host.
    return bucket.includes(".") ? `https://${host}/${bucket}` : `https://${bucket}.${host}`;
  }
  if (!/^https?:\/\//.test(endpoint) || !URL.canParse(endpoint)) {
    throw new RangeError("AWS_ENDPOINT_URL must be a URL, such as http://127.0.0.1:9000");
  }
  const { origin, pathname } = new URL(endpoint);
  return `${origin}${pathname.replace(/\/$/, "")}/${bucket}`;
}

/**
 * The store at `s3://BUCKET` or `s3://BUCKET/PREFIX`.
 *
 * @throws {RangeError} If the location is malformed, or a key is not set.
 */
export function s3Store(location: string, variables: Variables): ObjectStore {
  const [, bucket, path] = /^s3:\/\/([a-z0-9.-]+)((?:\/[\w-][\w.-]*)*)\/?$/.exec(location) ?? [];
  if (bucket === undefined) {
    throw new RangeError(
      `${location} is no s3://BUCKET/PREFIX of letters, digits, ".", "-" and "_"`,
    );
  }
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = variables;
  if (!accessKeyId || !secretAccessKey) {
    throw new RangeError(`${location} needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY`);
  }
  const region = variables["AWS_REGION"] || variables["AWS_DEFAULT_REGION"] || "us-east-1";
  const sessionToken = variables["AWS_SESSION_TOKEN"];
  const keys = { accessKeyId, secretAccessKey, ...sessionToken && { sessionToken } };
  // A repeated write could destroy the object that its first attempt has made.
  const client = new AwsClient({ ...keys, region, service: "s3", retries: 0 });
  const url = bucketUrl(bucket, region, variables);
  const keyOf = (name: string) => `${path}/${name}`.slice(1);

  const { host } = new URL(url);

  async function send(target: string, init: RequestInit = {}): Promise<S3Answer> {
    // A fetch would follow a redirect of a PUT with a GET, whose success means nothing.
    const options = {
      ...init,
      redirect: "manual",
      signal: AbortSignal.timeout(REQUEST_MS),
    } as const;
    // The errors of a malformed header quote its value.
    const request = await client.sign(`${url}/${target}`, options).catch(() => {
      throw new Error("the keys of AWS have characters that a request cannot carry");
    });
    try {
      const response = await fetch(request);
      return { status: response.status, body: await response.bytes() };
    } catch (error) {
      throw unreachable(host, error as Error);
    }
  }

  /** The error for an answer that is not the one expected. Most 3xx and 4xx are permanent. */
  function failure(answer: S3Answer, otherwise = ""): Error {
    const { status } = answer;
    const code = codeOf(answer) ?? otherwise;
    const lasts = status >= 300 && status < 500 && status !== 408 && status !== 429 &&
      code !== "RequestTimeout";
    return new (lasts ? Error : TransientError)(`${host} answers ${status} ${code}`.trim());
  }

  /** Sends a write. Its success has no body, and an error may come with the status 200. */
  async function write(name: string, init: RequestInit): Promise<void> {
    const answer = await send(keyOf(name), init);
    if (init.method === "DELETE" && isMissing(answer)) return;
    if (answer.status >= 300 || answer.body.length > 0) throw failure(answer);
  }

  /** One page of a listing, and the token of the next. S3 may answer 200 with invalid XML. */
  async function page(query: URLSearchParams): Promise<{ keys: string[]; token?: string }> {
    const answer = await send(`?${query}`);
    if (answer.status !== 200) throw failure(answer);
    const root = xmlRootOf(answer.body, "ListBucketResult");
    const keys = [
      ...textsAt(root, "Contents", "Key"),
      ...textsAt(root, "CommonPrefixes", "Prefix"),
    ];
    const [isTruncated] = textsAt(root, "IsTruncated");
    const [token] = textsAt(root, "NextContinuationToken");
    if (isTruncated === "false") return { keys };
    if (isTruncated && token && token !== query.get("continuation-token")) return { keys, token };
    throw failure(answer, "with a broken listing");
  }

  return {
    put(name, bytes) {
      // A bucket with Object Lock rejects a PUT without a checksum.
      const headers = { "content-md5": createHash("md5").update(bytes).digest("base64") };
      return write(name, { method: "PUT", headers, body: bytes as Uint8Array<ArrayBuffer> });
    },
    get: (name) =>
      withRetries(async () => {
        const answer = await send(keyOf(name));
        if (answer.status === 200 && codeOf(answer) === undefined) return answer.body;
        if (!isMissing(answer)) throw failure(answer);
      }),
    async *list(folder, after = "") {
      const prefix = keyOf(folder && `${folder}/`);
      let position: Record<string, string> | undefined = { "start-after": prefix + after };
      while (position !== undefined) {
        const query: URLSearchParams = new URLSearchParams({
          "list-type": "2",
          delimiter: "/",
          prefix,
          ...position,
        });
        const { keys, token } = await withRetries(() => page(query));
        yield* keys.map((key) => key.slice(prefix.length).replace(/\/$/, "")).sort();
        position = token === undefined ? undefined : { "continuation-token": token };
      }
    },
    // Without a version, a DELETE succeeds also under Object Lock: it only adds a delete marker.
    delete: (name) => write(name, { method: "DELETE" }),
  };
}
