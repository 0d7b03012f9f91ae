/**
 * The adapter for etcd: three members in three availability zones. The leader is the writer.
 *
 * An append puts the key `KEY/VALUE`, and a read fetches the range `KEY/`, so that a transaction of
 * the workload is one transaction of etcd. The revisions of the keys give the order of a list.
 *
 * @module
 */
import { runToEnd, sleep } from "../../../runtime/processes.ts";
import {
  type Adapter,
  AdapterError,
  type Hello,
  type ListOperation,
  type Reply,
  type Requests,
} from "../../protocol/protocol.ts";
import { Cluster, MEMBERS } from "./cluster.ts";

/** The unsafe settings that `--misconfig` can select. */
export const MISCONFIGURATIONS: Readonly<Record<string, string>> = {
  "force-new-cluster":
    "A failover without a majority uses --force-new-cluster on a member that may lag.",
};

const OK: Reply = { outcome: "ok" };
const START_SECONDS = 20;
const OPERATOR_SECONDS = 3;
const RETRY_MS = 25;

/** The parts of etcd's answers that the adapter reads. Keys and values are in Base64. */
interface Status {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
}
interface MemberList {
  readonly members: readonly { readonly ID: string; readonly peerURLs: readonly string[] }[];
}
interface Range {
  readonly kvs?: readonly Readonly<Record<"key" | "value" | "mod_revision" | "version", string>>[];
}
interface Transaction {
  readonly responses: readonly { readonly response_range?: Range }[];
}

/** Makes the adapter. Throws an {@link AdapterError} if etcd is missing. */
export async function open({ misconfig }: { misconfig?: string }): Promise<Adapter> {
  const version = /^etcd Version: (\S+)/.exec((await runToEnd("etcd", ["--version"])).stdout)?.[1];
  if (version === undefined) {
    throw new AdapterError("found no etcd: install it (on Debian: apt-get install etcd-server)");
  }
  return new Etcd(version, misconfig === "force-new-cluster");
}

class Etcd implements Adapter {
  readonly #version: string;
  readonly #forcesNewCluster: boolean;
  readonly #cluster = new Cluster();
  /** The etcd member ID of each member. A wiped member has no ID until it rejoins. */
  readonly #ids = new Map<string, string>();
  /** The IDs whose data is gone. Such an ID must never vote again. */
  readonly #lostIds = new Set<string>();
  /** The wiped members that have not caught up yet. */
  readonly #wiped = new Set<string>();
  /** The last known leader. If that member has become a follower, it forwards transactions. */
  #writer = MEMBERS[0]!;
  #replicaReads = 0;

  constructor(version: string, forcesNewCluster: boolean) {
    this.#version = version;
    this.#forcesNewCluster = forcesNewCluster;
  }

  hello(): Hello {
    return {
      name: `etcd ${this.#version}`,
      nodes: MEMBERS.map((name, index) => ({ name, az: `az${index + 1}` })),
      tolerates: { down: "az", wiped: "az" },
      replicas: true,
    };
  }

  async reset({ logs }: Requests["reset"]): Promise<Reply> {
    this.#lostIds.clear();
    this.#wiped.clear();
    await this.#cluster.reset(logs);
    const { outcome, error } = await retry(START_SECONDS, async () => {
      for (const member of MEMBERS) this.#ids.set(member, await this.#catchUp(member));
      this.#writer = await this.#leader();
    });
    if (outcome !== "ok") throw new AdapterError(`etcd did not start (${error}): see ${logs}`);
    return OK;
  }

  async transact({ operations, node, replica }: Requests["transact"]): Promise<Reply> {
    const member = node ?? (replica ? this.#nextFollower() : this.#writer);
    if (!this.#cluster.isRunning(member)) return { outcome: "failed", error: `${member} is down` };
    const success = operations.map((operation, index) => toRequest(operation, index, replica));
    try {
      const { responses } = await this.#cluster.call<Transaction>(member, "kv/txn", { success });
      const ranges = responses.flatMap(({ response_range }) => response_range ?? []);
      return { outcome: "ok", reads: ranges.map(toList) };
    } catch (error) {
      return { outcome: "unknown", error: `${member}: ${(error as Error).message}` };
    }
  }

  async writer(): Promise<Reply> {
    this.#writer = await this.#leader().catch(() => this.#writer);
    return { outcome: "ok", node: this.#writer };
  }

  /** Waits for etcd to elect another leader. A healthy leader is asked to hand over. */
  async failover(): Promise<Reply> {
    const { healthy } = this.#cluster;
    const candidates = healthy.filter((member) => !this.#wiped.has(member));
    if (candidates.length <= MEMBERS.length / 2) {
      if (this.#forcesNewCluster && candidates[0]) return await this.#force(candidates[0]);
      return { outcome: "failed", error: "no majority is in service" };
    }
    const successor = candidates.find((member) => member !== this.#writer)!;
    return await retry(OPERATOR_SECONDS, async () => {
      const leader = await this.#leader();
      if (leader === this.#writer) {
        const targetID = this.#ids.get(successor);
        await this.#cluster.call(leader, "maintenance/transfer-leadership", { targetID });
      }
      this.#writer = leader === this.#writer ? successor : leader;
    });
  }

  crash({ node }: Requests["crash"]): Promise<Reply> {
    return this.#cluster.crash(node).then(() => OK);
  }

  async wipe({ node }: Requests["wipe"]): Promise<Reply> {
    await this.#cluster.wipe(node);
    const id = this.#ids.get(node);
    if (id !== undefined) this.#lostIds.add(id);
    this.#ids.delete(node);
    this.#wiped.add(node);
    return OK;
  }

  async restart({ node }: Requests["restart"]): Promise<Reply> {
    if (!this.#wiped.has(node)) {
      this.#cluster.start(node);
      return OK;
    }
    return await retry(OPERATOR_SECONDS, async () => {
      if (!this.#cluster.isRunning(node)) await this.#rejoin(node);
      await this.#catchUp(node);
      this.#wiped.delete(node);
    });
  }

  pause({ node }: Requests["pause"]): Promise<Reply> {
    return this.#cluster.pause(node).then(() => OK);
  }

  isolate({ node }: Requests["isolate"]): Reply {
    this.#cluster.isolate(node);
    return OK;
  }

  heal({ node }: Requests["heal"]): Reply {
    this.#cluster.heal(node);
    return OK;
  }

  close(): Promise<void> {
    return this.#cluster.close();
  }

  /** Returns the first healthy member that reports being the leader. */
  #leader(): Promise<string> {
    const claims = this.#cluster.healthy.map(async (member) => {
      const { leader, header } = await this.#cluster.call<Status>(member, "maintenance/status");
      return leader === header.member_id ? member : Promise.reject();
    });
    return Promise.any(claims).catch(() => Promise.reject(new Error("there is no leader")));
  }

  #nextFollower(): string {
    const followers = MEMBERS.filter((member) => member !== this.#writer);
    const follower = followers[this.#replicaReads % followers.length]!;
    this.#replicaReads++;
    return follower;
  }

  /** Waits until a member has all commits, by a linearizable read. Returns the ID of the member. */
  async #catchUp(member: string): Promise<string> {
    const { header } = await this.#cluster.call<Status>(member, "kv/range", { key: btoa("any") });
    return header.member_id;
  }

  /** Replaces the old ID of a wiped member by a new one, and starts the member. Safe to repeat. */
  async #rejoin(member: string): Promise<void> {
    const leader = await this.#leader();
    const call = (verb: string, body = {}) =>
      this.#cluster.call<MemberList>(leader, `cluster/member/${verb}`, body);
    const idIn = ({ members }: MemberList, name: string) =>
      members.find(({ peerURLs }) => peerURLs.includes(this.#cluster.peerUrl(name)))?.ID;
    let list = await call("list");
    const ID = idIn(list, member);
    if (ID !== undefined && this.#lostIds.has(ID)) list = await call("remove", { ID });
    if (idIn(list, member) === undefined) {
      list = await call("add", { peerURLs: [this.#cluster.peerUrl(member)] });
    }
    this.#ids.set(member, idIn(list, member)!);
    const peers = MEMBERS.filter((name) => idIn(list, name) !== undefined);
    this.#cluster.start(member, peers, "--initial-cluster-state=existing");
  }

  /**
   * Restarts a member as a one-member cluster. The other members lose their data and rejoin later.
   */
  async #force(survivor: string): Promise<Reply> {
    for (const node of MEMBERS) {
      await (node === survivor ? this.crash({ node }) : this.wipe({ node }));
    }
    this.#cluster.start(survivor, [survivor], "--force-new-cluster");
    this.#writer = survivor;
    return await retry(START_SECONDS, () => this.#catchUp(survivor));
  }
}

/**
 * Converts an operation to a request. Appends store their index, to order those of one revision.
 */
function toRequest([kind, key, value]: ListOperation, index: number, serializable = false): object {
  return kind === "append"
    ? { request_put: { key: btoa(`${key}/${value}`), value: btoa(`${index}`) } }
    : { request_range: { key: btoa(`${key}/`), range_end: btoa(`${key}/~`), serializable } };
}

/** Converts a range to a list, in commit order. A key that was put twice appears twice. */
function toList({ kvs = [] }: Range): number[] {
  return kvs
    .toSorted((a, b) => +a.mod_revision - +b.mod_revision || +atob(a.value) - +atob(b.value))
    .flatMap(({ key, version }) => Array(+version).fill(Number(atob(key).split("/")[1])));
}

/** Repeats an attempt until it succeeds. When the time is up, the reply has the last error. */
async function retry(seconds: number, attempt: () => Promise<unknown>): Promise<Reply> {
  const end = performance.now() + seconds * 1000;
  for (;;) {
    const error = await attempt().then(() => undefined, ({ message }: Error) => String(message));
    if (error === undefined) return OK;
    if (performance.now() > end) return { outcome: "failed", error };
    await sleep(RETRY_MS);
  }
}
