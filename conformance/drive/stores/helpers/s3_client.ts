// The client of the object stores. A list is one object in the bucket `lists`.
import { AwsClient } from "aws4fetch";
import type { ListOperation, Node, TransactionOptions } from "@redoubt/redoubt/drive";

/** The access key and the secret key. They have the form that Garage requires. */
export const KEYS = [`GK${"1".repeat(24)}`, "2".repeat(64)] as const;

const [accessKeyId, secretAccessKey] = KEYS;
const scope = { service: "s3", region: "us-east-1" };
const client = new AwsClient({ accessKeyId, secretAccessKey, ...scope, retries: 0 });

/** Sends a request, and returns the body. Returns nothing for the `expected` error code. */
export async function send(node: Node, path: string, init: RequestInit, expected?: string) {
  const response = await client.fetch(`http://${node.host}:${node.port}/lists${path}`, init);
  const body = await response.text();
  if (response.ok) return body;
  const code = body.match(/<Code>(\w+)/)?.[1] ?? body;
  if (code !== expected) throw new Error(`${response.status} ${code}`);
}

/** The declarations and the transactions of a store with one object for each key. */
export const OBJECTS = {
  transactionSize: 1,
  overwrites: true,
  deletes: true,
  async transact(node: Node, operations: readonly ListOperation[], { signal }: TransactionOptions) {
    const [kind, key, , list] = operations[0]!;
    const path = `/${key}`;
    if (kind === "read") {
      return [JSON.parse(await send(node, path, { signal }, "NoSuchKey") ?? "[]")];
    }
    if (kind === "delete") await send(node, path, { method: "DELETE", signal });
    else await send(node, path, { method: "PUT", body: list!, signal });
    return [];
  },
};
