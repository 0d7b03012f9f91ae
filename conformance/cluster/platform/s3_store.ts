/**
 * A bucket of S3 as an object store. Its endpoint and its keys come from the usual variables of AWS, and
 * no error quotes a key or an answer's text, which may repeat a key.
 *
 * @module
 */
import { AwsClient } from "aws4fetch";
import type { ObjectStore } from "./object_store.ts";

/** How long a request may take. Unit: milliseconds. */
const REQUEST_MS = 10_000;

type Variables = Readonly<Record<string, string | undefined>>;

/** The texts of the XML elements that a pattern matches. The names that a backup uses need no escapes. */
const textsIn = (xml: string, pattern: RegExp) =>
  Array.from(xml.matchAll(pattern), ([, text]) => text!);

/** The URL of a bucket. A server with its own endpoint is asked by path, as MinIO expects. */
function urlOf(bucket: string, region: string, variables: Variables): string {
  const endpoint = variables["AWS_ENDPOINT_URL_S3"] || variables["AWS_ENDPOINT_URL"];
  if (!endpoint) return `https://${bucket}.s3.${region}.amazonaws.com`;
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
  const url = urlOf(bucket, region, variables);
  const keyOf = (name: string) => `${path}/${name}`.slice(1);

  /** The body of the answer. Undefined if there is no such object. */
  async function send(target: string, init: RequestInit = {}): Promise<Uint8Array | undefined> {
    const signal = AbortSignal.timeout(REQUEST_MS);
    const silent = () => Promise.reject(new Error(`${new URL(url).host} does not answer`));
    const response = await client.fetch(`${url}/${target}`, { ...init, signal }).catch(silent);
    const body = new Uint8Array(await response.arrayBuffer().catch(silent));
    if (response.ok) return body;
    const [code = ""] = textsIn(new TextDecoder().decode(body), /<Code>(\w+)</g);
    if (code === "NoSuchKey" && init.method !== "PUT") return undefined;
    throw new Error(`${new URL(url).host} answers ${response.status} ${code}`.trim());
  }

  return {
    async put(name, bytes) {
      await send(keyOf(name), { method: "PUT", body: bytes as Uint8Array<ArrayBuffer> });
    },
    get: (name) => send(keyOf(name)),
    async *list(folder, after = "") {
      const prefix = keyOf(folder && `${folder}/`);
      let position: Record<string, string> | undefined = { "start-after": prefix + after };
      while (position !== undefined) {
        const query = new URLSearchParams({
          "list-type": "2",
          delimiter: "/",
          prefix,
          ...position,
        });
        const xml = new TextDecoder().decode(await send(`?${query}`));
        const names = textsIn(xml, /<(?:Key|CommonPrefixes>\s*<Prefix)>([^<]*?)\/?</g);
        yield* names.map((name) => name.slice(prefix.length)).sort();
        const [token] = textsIn(xml, /<NextContinuationToken>([^<]+)</g);
        position = token === undefined ? undefined : { "continuation-token": token };
      }
    },
    async delete(name) {
      await send(keyOf(name), { method: "DELETE" });
    },
  };
}
