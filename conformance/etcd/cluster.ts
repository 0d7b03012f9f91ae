/**
 * A private etcd cluster on loopback addresses, and what an operator or a fault can do to it.
 *
 * @module
 */
import { rm } from "node:fs/promises";
import { type IncomingMessage, request } from "node:http";
import { json } from "node:stream/consumers";
import { parseLine } from "../../traces/mod.ts";
import { UsageError } from "../command.ts";
import { ChildProcess, isStopped, runToEnd, sleep, type Timeouts } from "../recording/processes.ts";
import { GROUP, type Observer } from "./observer.ts";
import { WalReader } from "./wal.ts";

/** The flags of every member that differ from etcd's defaults: elections take half the time. */
export const FLAGS = { "heartbeat-interval": "50", "election-timeout": "500" };

const [CLIENT_PORT, PEER_PORT] = [23790, 23800];
/** It holds 64 MB, more than the longest recording writes. */
const FIRST_WAL = "0000000000000000-0000000000000000.wal";
const OPERATOR_SECONDS = 10;
const RETRY_MS = 100;

/** The version of a program, such as `3.4.23`. Throws a {@link UsageError} if it is no etcd. */
export async function versionOf(program: string): Promise<string> {
  const { stdout } = await runToEnd(program, ["--version"]);
  const version = /^etcd Version: (\S+)/.exec(stdout)?.[1];
  if (version !== undefined) return version;
  throw new UsageError(
    `found no etcd at "${program}": install it (on Debian: apt-get install etcd-server), ` +
      "or name the program with --etcd",
  );
}

/** Why etcd gave up, without its log and its stack trace. From version 3.5 on it logs JSON. */
function causeIn(stderr: string): string | undefined {
  const json = /"level":"(?:fatal|panic)".*?"msg":"(.*?)"[,}](?:.*?"error":"(.*?)"[,}])?/;
  const text = /^(?:panic:|fatal error:|.* C \| \S+:|(?=flag provided)) ?(.+)/m;
  return (json.exec(stderr) ?? text.exec(stderr))?.slice(1).filter(Boolean).join(": ");
}

/** What the recorder reads of etcd's answers. Keys and values are in Base64. */
interface Answer {
  readonly header: { readonly member_id: string };
  readonly message?: string;
  readonly leader?: string;
  readonly members?: readonly { readonly ID: string; readonly peerURLs: readonly string[] }[];
  readonly kvs?: readonly { readonly key: string; readonly value?: string }[];
}

/** What a cluster needs. */
export interface ClusterContext {
  /** The etcd to run. */
  readonly program: string;
  /** Where the members keep their data. */
  readonly folder: string;
  readonly observer: Observer;
  readonly timeouts: Timeouts;
}

/** The members `m1`, `m2` and so on. Each fault is noted once it has taken effect. */
export class Cluster implements AsyncDisposable {
  readonly #context: ClusterContext;
  /** Private addresses, so that no other process takes the ports of a member that is down. */
  readonly #network = `127.${crypto.getRandomValues(new Uint8Array(2)).join(".")}`;
  readonly #processes = new Map<string, ChildProcess>();
  readonly #frozen = new Set<string>();
  #members: readonly string[] = [];
  #named = 0;

  /** Starts so many members. */
  constructor(size: number, context: ClusterContext) {
    this.#context = context;
    this.#setMembers(Array.from({ length: size }, () => this.#newMember()));
    for (const member of this.#members) this.#start(member);
  }

  /** The members that are neither killed nor frozen. */
  get running(): string[] {
    return this.#members.filter((name) => this.#processes.has(name) && !this.#frozen.has(name));
  }

  /** Asks a member through etcd's JSON gateway. Rejects unless it succeeds within the time. */
  async call(member: string, path: string, body = {}, seconds = OPERATOR_SECONDS): Promise<Answer> {
    const url = `${this.#url(member, CLIENT_PORT)}/v3/${path}`;
    const signal = AbortSignal.timeout(seconds * 1000);
    // `fetch` would go through the user's HTTP proxy. No agent: on a connection that was kept, Deno
    // sends a request again when it is aborted, and etcd puts the key twice.
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url, { method: "POST", agent: false, signal }, resolve)
        .on("error", () => reject(new Error(signal.aborted ? "time-out" : "no connection")))
        .end(JSON.stringify(body));
    });
    const answer = await json(response) as Answer;
    if (response.statusCode !== 200) throw new Error(answer.message);
    return answer;
  }

  /** Waits for a member that takes itself for the leader. */
  leader(): Promise<string> {
    return this.#retry("a leader", async (member) => {
      const { leader, header } = await this.call(member, "maintenance/status");
      return leader === header.member_id ? member : undefined;
    });
  }

  /** All keys with their values, by a linearizable read. */
  async values(): Promise<Map<string, string>> {
    const all = { key: btoa("\0"), range_end: btoa("\0") };
    const { kvs = [] } = await this.#retry("a read", (via) => this.call(via, "kv/range", all));
    return new Map(kvs.map(({ key, value = "" }) => [atob(key), atob(value)]));
  }

  /** Ends a member with SIGKILL. */
  async kill(node: string): Promise<void> {
    await this.#processes.get(node)!.end();
    this.#processes.delete(node);
    this.#context.observer.note({ kind: "crash", node });
  }

  /** Starts a killed member with the data that it has. */
  restart(node: string, ...flags: string[]): void {
    this.#context.observer.note({ kind: "restart", node });
    this.#start(node, ...flags);
  }

  /** Stops a member with SIGSTOP. */
  async freeze(node: string): Promise<void> {
    const process = this.#processes.get(node)!;
    process.signal("SIGSTOP");
    await this.#context.timeouts.until(`${node} to freeze`, () => isStopped(process.pid));
    this.#frozen.add(node);
    this.#context.observer.note({ kind: "freeze", node });
  }

  /** Lets a frozen member go on. */
  thaw(node: string): void {
    this.#context.observer.note({ kind: "thaw", node });
    this.#frozen.delete(node);
    this.#processes.get(node)!.signal("SIGCONT");
  }

  /** Kills a member, deletes its data, and removes it from the cluster. */
  async wipe(node: string): Promise<void> {
    await this.kill(node);
    await rm(`${this.#context.folder}/${node}`, { recursive: true });
    this.#context.observer.note({ kind: "disk-loss", node });
    await this.#retry(`${node} to be removed`, async (via) => {
      const ID = await this.#idOf(node, via);
      return ID === undefined || await this.call(via, "cluster/member/remove", { ID });
    });
    this.#setMembers(this.#members.filter((member) => member !== node));
  }

  /** Adds an empty member. etcd rejects that until the others have been connected for 5 s. */
  async add(): Promise<void> {
    const member = this.#newMember();
    const peerURLs = [this.#url(member, PEER_PORT)];
    await this.#retry(
      `${member} to be added`,
      async (via) =>
        await this.#idOf(member, via) ?? await this.call(via, "cluster/member/add", { peerURLs }),
    );
    // A newcomer gives up if the member that it asks first has not heard of it.
    for (const other of this.running) {
      await this.#retry(`${other} to know ${member}`, () => this.#idOf(member, other));
    }
    this.#setMembers([...this.#members, member]);
    this.#start(member, "--initial-cluster-state=existing");
  }

  /** Starts a killed member as a cluster of its own. */
  forceNewCluster(member: string): void {
    this.#setMembers([member]);
    this.restart(member, "--force-new-cluster");
  }

  /** Kills all members. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#processes.values().map((process) => process.end()));
  }

  #newMember(): string {
    const { observer, folder } = this.#context;
    const name = `m${++this.#named}`;
    observer.watch(name, new WalReader(`${folder}/${name}/wal/${FIRST_WAL}`));
    return name;
  }

  #setMembers(members: readonly string[]): void {
    this.#members = members;
    const majority = `${Math.floor(members.length / 2) + 1}/all`;
    const line = `group pg=${GROUP} members=${members} write=${majority} read=${majority}`;
    this.#context.observer.note(parseLine(line, "recorder", 1)!);
  }

  #start(name: string, ...more: string[]): void {
    const { program, folder, timeouts } = this.#context;
    const flags = {
      ...FLAGS,
      name,
      "data-dir": `${folder}/${name}`,
      "wal-dir": `${folder}/${name}/wal`,
      "listen-client-urls": this.#url(name, CLIENT_PORT),
      "advertise-client-urls": this.#url(name, CLIENT_PORT),
      "listen-peer-urls": this.#url(name, PEER_PORT),
      "initial-advertise-peer-urls": this.#url(name, PEER_PORT),
      "initial-cluster": this.#members.map((each) => `${each}=${this.#url(each, PEER_PORT)}`),
    };
    const args = [...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`), ...more];
    this.#processes.set(name, new ChildProcess(program, { name, args, timeouts, causeIn }));
  }

  #url(member: string, port: number): string {
    return `http://${this.#network}.${member.slice(1)}:${port}`;
  }

  async #idOf(member: string, via: string): Promise<string | undefined> {
    const { members = [] } = await this.call(via, "cluster/member/list");
    return members.find(({ peerURLs }) => peerURLs.includes(this.#url(member, PEER_PORT)))?.ID;
  }

  /** Tries one running member after the other until there is a result. */
  async #retry<T>(what: string, attempt: (via: string) => Promise<T | undefined>): Promise<T> {
    let result: T | undefined;
    await this.#context.timeouts.until(what, async () => {
      for (const via of this.running) result ??= await attempt(via).catch(() => undefined);
      if (result === undefined) await sleep(RETRY_MS);
      return result !== undefined;
    });
    return result!;
  }
}
