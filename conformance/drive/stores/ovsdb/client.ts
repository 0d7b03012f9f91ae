// A client of OVSDB, which speaks JSON-RPC over TCP. Source: RFC 7047.
import { connect } from "node:net";
import type { Node } from "@redoubt/redoubt/drive";

/** The length of the first whole JSON object in a text, if there is one. OVSDB sends no delimiters. */
function lengthOfFirstMessage(text: string): number | undefined {
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*(?:"|\\?$)|[{}]/g)) {
    if (token === "{") depth++;
    if (token === "}") depth--;
    if (depth === 0) return index + 1;
  }
  return undefined;
}

/** Sends one request, and yields its reply and the notifications that follow. */
export async function* request(node: Node, method: string, params: unknown[], signal: AbortSignal) {
  const socket = connect({ host: node.host, port: node.port, signal }).setEncoding("utf8");
  const send = (message: object) => socket.write(JSON.stringify(message));
  send({ id: 0, method, params });
  let text = "";
  for await (const chunk of socket) {
    text += chunk;
    for (let end = lengthOfFirstMessage(text); end; end = lengthOfFirstMessage(text)) {
      const message = JSON.parse(text.slice(0, end));
      text = text.slice(end);
      if (message.error) throw new Error(JSON.stringify(message.error));
      if (message.method === "echo") send({ id: message.id, result: [], error: null });
      else yield message;
    }
  }
}

/** Runs a transaction on a database, and returns the result of each operation. */
export async function transact<Row>(
  node: Node,
  database: string,
  operations: readonly object[],
  signal = AbortSignal.timeout(1000),
): Promise<{ rows?: Row[] }[]> {
  for await (const { result } of request(node, "transact", [database, ...operations], signal)) {
    for (const one of result) if (one?.error) throw new Error(JSON.stringify(one));
    return result;
  }
  throw new Error("the server has closed the connection");
}
