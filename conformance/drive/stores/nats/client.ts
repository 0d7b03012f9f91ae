/**
 * A client of one JetStream stream. Each key is a subject, and each message is a JSON list of the
 * values that it appends. A delete is a *rollup*: a message that removes the earlier ones of its subject.
 * NATS has no transactions, so a transaction is one operation.
 *
 * @module
 */
import { connect, headers, type MsgHdrs, type NatsConnection } from "@nats-io/transport-node";
import { sleep } from "../../../cli/processes.ts";
import type { FeedChange, ListOperation } from "../../api/adapter.ts";
import { type FeedOptions, Gone, type Node, type Reads } from "../../api/define_store.ts";
import { type StoredMessage, valuesUpTo } from "./subject.ts";

/** The parts of JetStream's answers that the client reads. */
interface Answers {
  readonly publish: { readonly seq: number };
  readonly get: { readonly message: StoredMessage };
  readonly info: {
    readonly cluster?: { readonly leader?: string };
    readonly state: { readonly last_seq: number };
  };
}

const STREAM = "lists";

/** NATS drops most requests that arrive during an election, so a client must not wait long. */
const REQUEST_MS = 1000;

/**
 * A message is padded to the size of a disk block. After a failed sync of a smaller one, the next
 * message would write the same block again, and hide the damage.
 */
const MESSAGE_BYTES = 4096;

/** How long a reader waits for the next message before it asks again. */
const POLL_MS = 100;

function unlessMissing(error: Error): undefined {
  if (error.message !== "no message found") throw error;
}

function changeOf({ seq: position, subject, data, hdrs = "" }: StoredMessage): FeedChange {
  const key = Number(subject!.split(".")[1]);
  if (atob(hdrs).includes("Nats-Rollup")) return { position, writes: [["delete", key]] };
  const values: (number | string)[] = JSON.parse(atob(data));
  return { position, writes: values.map((value) => ["append", key, value]) };
}

/** The client of one run, with a connection to each server. */
export class Client {
  readonly #connections = new Map<Node, Promise<NatsConnection>>();

  /** Returns the connection to a server. It never moves to another server, and resends nothing. */
  #connectionTo(node: Node): Promise<NatsConnection> {
    const open = this.#connections.get(node);
    if (open !== undefined) return open;
    const servers = `${node.host}:${node.port}`;
    const opening = connect({
      servers,
      reconnect: false,
      timeout: REQUEST_MS,
      noAsyncTraces: true,
    });
    const forget = () => this.#connections.delete(node);
    opening.then((connection) => connection.closed()).then(forget, forget);
    this.#connections.set(node, opening);
    return opening;
  }

  /** Sends a message through a server, and returns JetStream's answer. Rejects if that is an error. */
  async #ask<Answer>(node: Node, subject: string, body = "{}", head?: MsgHdrs): Promise<Answer> {
    const connection = await this.#connectionTo(node);
    const reply = await connection.request(subject, body, {
      timeout: REQUEST_MS,
      ...head && { headers: head },
    });
    const answer = reply.json<Answer & { error?: { description: string } }>();
    if (answer.error !== undefined) throw new Error(answer.error.description);
    return answer;
  }

  /** Creates the stream with three replicas. Safe to repeat. */
  async createStream(node: Node, storage: "file" | "memory"): Promise<void> {
    const stream = {
      name: STREAM,
      subjects: ["list.*"],
      num_replicas: 3,
      storage,
      allow_rollup_hdrs: true,
    };
    await this.#ask(node, `$JS.API.STREAM.CREATE.${STREAM}`, JSON.stringify(stream));
  }

  /** Returns the name of the stream's leader, if it has one. */
  async leaderOf(node: Node): Promise<string | undefined> {
    return (await this.#ask<Answers["info"]>(node, `$JS.API.STREAM.INFO.${STREAM}`)).cluster
      ?.leader;
  }

  /** Asks the stream's leader to hand over to another server. */
  async stepDown(node: Node, successor?: Node): Promise<void> {
    if (successor !== undefined && await this.leaderOf(node) === successor.name) return;
    const request = successor && JSON.stringify({ placement: { preferred: successor.name } });
    await this.#ask(node, `$JS.API.STREAM.LEADER.STEPDOWN.${STREAM}`, request);
  }

  /** Runs one operation. */
  async transact(node: Node, operation: ListOperation): Promise<Reads> {
    const [kind, key, value, padded] = operation;
    const subject = `list.${key}`;
    if (kind === "delete") {
      const rollup = headers();
      rollup.set("Nats-Rollup", "sub");
      await this.#ask(node, subject, "[]".padEnd(MESSAGE_BYTES), rollup);
      return [];
    }
    // A deposed leader would answer a plain read with stale data. So a read first publishes an empty
    // list, and then reads up to that message.
    const values = JSON.stringify(kind === "append" ? [padded ?? value] : []).padEnd(MESSAGE_BYTES);
    const { seq: end } = await this.#ask<Answers["publish"]>(node, subject, values);
    if (kind === "append") return [];
    return [await valuesUpTo(end, (seq) => this.#firstFrom(node, subject, seq))];
  }

  /** Yields the messages of the stream as they come, one request for each. A position is a sequence number. */
  async *changes(node: Node, { from, signal }: FeedOptions) {
    const info = () => this.#ask<Answers["info"]>(node, `$JS.API.STREAM.INFO.${STREAM}`);
    let position = Number(from ?? (await info()).state.last_seq);
    yield { position };
    while (!signal.aborted) {
      const message = await this.#firstFrom(node, "list.*", position + 1).catch(unlessMissing);
      if (message === undefined) {
        await sleep(POLL_MS);
        continue;
      }
      if (message.seq > position + 1) throw new Gone(`message ${position + 1} has been removed`);
      position = message.seq;
      yield changeOf(message);
    }
  }

  /** Returns the first message of a subject at or after a sequence number. */
  async #firstFrom(node: Node, subject: string, seq: number): Promise<StoredMessage> {
    const query = JSON.stringify({ seq, next_by_subj: subject });
    const request = `$JS.API.STREAM.MSG.GET.${STREAM}`;
    return (await this.#ask<Answers["get"]>(node, request, query)).message;
  }
}
