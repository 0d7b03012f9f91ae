/**
 * A private etcd cluster on loopback addresses: its processes, and the network between them.
 *
 * @module
 */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type IncomingMessage, request } from "node:http";
import { connect, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { json } from "node:stream/consumers";
import { ChildProcess, isStopped, Timeouts } from "../../../runtime/processes.ts";

/** The names of the members. Each ends in the last number of its address. */
export const MEMBERS: readonly string[] = ["m1", "m2", "m3"];

/** The flags that differ from etcd's defaults. They shorten waits, and do not affect safety. */
const FLAGS = {
  "heartbeat-interval": 30,
  "election-timeout": 300,
  "pre-vote": true,
  // etcd's strict check rejects a membership change until all members have been connected for 5 s.
  "strict-reconfig-check": false,
};

const CLIENT_PORT = 23790;
/** A member listens for peers on `PEER_PORT`, but advertises `PROXY_PORT`. */
const PEER_PORT = 23800;
const PROXY_PORT = 23801;
const CALL_MS = 1000;

/** The member processes of an etcd cluster, with fault injection. */
export class Cluster {
  /**
   * A random loopback subnet, so that no other process takes the ports of a member that is down.
   */
  readonly #network = `127.${crypto.getRandomValues(new Uint8Array(2)).join(".")}`;
  readonly #processes = new Map<string, ChildProcess>();
  readonly #paused = new Set<string>();
  readonly #isolated = new Set<string>();
  readonly #proxies: Server[] = [];
  /** Each open connection to a proxy, with the members at its ends as far as they are known. */
  readonly #links = new Map<Socket, Set<string>>();
  #folder: string | undefined;
  #logs = "";

  /** The members that run, and are neither paused nor isolated. */
  get healthy(): string[] {
    return MEMBERS.filter((name) =>
      this.isRunning(name) && !this.#paused.has(name) && !this.#isolated.has(name)
    );
  }

  isRunning(member: string): boolean {
    return this.#processes.has(member);
  }

  /** Returns the URL at which peers reach a member. */
  peerUrl(member: string): string {
    return this.#url(member, PROXY_PORT);
  }

  /** Replaces all members by empty ones. */
  async reset(logs: string): Promise<void> {
    await this.close();
    this.#logs = logs;
    this.#folder = await mkdtemp(`${tmpdir()}/redoubt-etcd-`);
    for (const member of MEMBERS) {
      const proxy = createServer({ noDelay: true }, (socket) => this.#relay(socket, member));
      this.#proxies.push(proxy);
      await once(proxy.listen(PROXY_PORT, this.#host(member)), "listening");
    }
    for (const member of MEMBERS) this.start(member);
  }

  /** Starts a member unless it is running. `peers` matters only to a member without data. */
  start(member: string, peers = MEMBERS, ...more: string[]): void {
    if (this.isRunning(member)) return;
    const flags = {
      ...FLAGS,
      name: member,
      logger: "zap",
      "log-outputs": `${this.#logs}/${member}.log`,
      "data-dir": `${this.#folder}/${member}`,
      "listen-client-urls": this.#url(member, CLIENT_PORT),
      "advertise-client-urls": this.#url(member, CLIENT_PORT),
      "listen-peer-urls": this.#url(member, PEER_PORT),
      "initial-advertise-peer-urls": this.peerUrl(member),
      "initial-cluster": peers.map((peer) => `${peer}=${this.peerUrl(peer)}`),
    };
    const args = [...Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`), ...more];
    const process = new ChildProcess("etcd", { name: member, args, timeouts: new Timeouts() });
    this.#processes.set(member, process);
    process.ended.then(() => this.#processes.delete(member));
  }

  /** Asks a member through etcd's JSON gateway. Rejects unless the call succeeds in time. */
  async call<Answer>(member: string, path: string, body = {}): Promise<Answer> {
    const url = `${this.#url(member, CLIENT_PORT)}/v3/${path}`;
    const signal = AbortSignal.timeout(CALL_MS);
    // Avoid `fetch`, which would use the user's HTTP proxy. Avoid keep-alive too: Deno resends an
    // aborted request on a reused connection, and etcd would put the key twice.
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url, { method: "POST", agent: false, signal }, resolve)
        .on("error", () => reject(new Error(signal.aborted ? "time-out" : "no connection")))
        .end(JSON.stringify(body));
    });
    const answer = await json(response);
    if (response.statusCode !== 200) throw new Error((answer as Error).message);
    return answer as Answer;
  }

  async crash(member: string): Promise<void> {
    await this.#processes.get(member)?.end();
    this.#paused.delete(member);
  }

  async wipe(member: string): Promise<void> {
    await this.crash(member);
    await rm(`${this.#folder}/${member}`, { recursive: true, force: true });
  }

  async pause(member: string): Promise<void> {
    const process = this.#processes.get(member);
    if (process === undefined) return;
    this.#paused.add(member);
    process.signal("SIGSTOP");
    await new Timeouts().until(`${member} to pause`, () => isStopped(process.pid));
  }

  isolate(member: string): void {
    this.#isolated.add(member);
    for (const [socket, ends] of this.#links) if (ends.has(member)) socket.destroy();
  }

  heal(member: string): void {
    this.#isolated.delete(member);
    if (this.#paused.delete(member)) this.#processes.get(member)?.signal("SIGCONT");
  }

  /** Kills all members, and removes their data. */
  async close(): Promise<void> {
    await Promise.all(MEMBERS.map((member) => this.crash(member)));
    this.#isolated.clear();
    for (const socket of this.#links.keys()) socket.destroy();
    await Promise.all(this.#proxies.splice(0).map((proxy) => once(proxy.close(), "close")));
    if (this.#folder !== undefined) await rm(this.#folder, { recursive: true, force: true });
  }

  /** Forwards a peer's connection to a member, unless either end is isolated. */
  #relay(socket: Socket, member: string): void {
    const ends = new Set([member]);
    const onward = connect({ host: this.#host(member), port: PEER_PORT, noDelay: true });
    this.#links.set(socket, ends);
    socket.on("data", (data) => {
      // All connections come from 127.0.0.1, but a Raft request names its sender in a header.
      const sender = /^X-PeerURLs: .*\.(\d):\d+\r$/im.exec(data.toString("latin1"))?.[1];
      if (sender !== undefined) ends.add(`m${sender}`);
      if (ends.isDisjointFrom(this.#isolated)) onward.write(data);
      else socket.destroy();
    });
    socket.on("error", () => socket.destroy()).on("close", () => {
      this.#links.delete(socket);
      onward.destroy();
    });
    onward.on("error", () => socket.destroy()).pipe(socket);
  }

  #host(member: string): string {
    return `${this.#network}.${member.slice(1)}`;
  }

  #url(member: string, port: number): string {
    return `http://${this.#host(member)}:${port}`;
  }
}
