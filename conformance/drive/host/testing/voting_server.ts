/**
 * One server of `voting.ts`. The servers elect a leader as in Raft, and the leader sends its whole state in
 * place of a log. Arguments: a bug or `correct`, the data folder, a host, a port, and each peer's `HOST:PORT`.
 *
 * @module
 */
import { createSocket } from "node:dgram";
import type { ListOperation } from "../../api/adapter.ts";

/** The lists after `index` writes, of which the last was made in `term`. */
interface Version {
  readonly term: number;
  readonly index: number;
}

type Lists = Record<number, number[]>;

type Body =
  | { readonly kind: "ask"; readonly version: Version }
  | { readonly kind: "vote" }
  | { readonly kind: "lead"; readonly round: number; version: Version; lists?: Lists | undefined }
  | { readonly kind: "ack"; readonly round: number; readonly version: Version };

const HEARTBEAT_MS = 40;
const ELECTION_MS = 160;
const ANSWER_MS = 1500;

const [bug, dir, host, port, ...peers] = Deno.args as [string, string, string, string];
const self = `${host}:${port}`;
const saved = load();
const socket = createSocket("udp4").on("error", () => {});

let role: "follower" | "candidate" | "leader" = "follower";
let leader: string | undefined;
let deadline = nextDeadline();
let round = 0;
const versionOfPeer = new Map<string, Version>();
/** The transactions that wait for an acknowledgement of their round. */
let waiting: { readonly round: number; readonly onQuorum: () => void }[] = [];
/** The lists of this leader's last transaction that has reached a quorum. */
let committed: Lists | undefined;

function load(): { term: number; votedFor?: string | undefined; version: Version; lists: Lists } {
  try {
    return JSON.parse(Deno.readTextFileSync(`${dir}/state`));
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound) && bug !== "forgets-unreadable-state") throw error;
    return { term: 0, version: { term: 0, index: 0 }, lists: {} };
  }
}

/** Saves the state or exits, because the next message would be answered from the unsaved state. */
function save(): void {
  try {
    replaceStateFile();
  } catch (error) {
    console.error(`${error}`);
    Deno.exit(1);
  }
}

function replaceStateFile(): void {
  Deno.writeTextFileSync(`${dir}/draft`, JSON.stringify(saved));
  using draft = Deno.openSync(`${dir}/draft`);
  draft.syncSync();
  Deno.renameSync(`${dir}/draft`, `${dir}/state`);
  using folder = Deno.openSync(dir);
  folder.syncSync();
}

function nextDeadline(): number {
  return performance.now() + ELECTION_MS * (1 + Math.random());
}

function isAhead(one: Version, other: Version): boolean {
  return one.term === other.term ? one.index > other.index : one.term > other.term;
}

function send(peer: string, body: Body): Promise<unknown> {
  const [address, number] = peer.split(":");
  const text = JSON.stringify({ ...body, from: self, term: saved.term });
  return new Promise((resolve) => socket.send(text, Number(number), address, resolve));
}

function beginRound(): void {
  round++;
  const { version, lists } = saved;
  for (const peer of peers) {
    const known = versionOfPeer.get(peer);
    const isBehind = known === undefined || isAhead(version, known);
    send(peer, { kind: "lead", round, version, lists: isBehind ? lists : undefined });
  }
}

function beginVersion(): void {
  saved.version = { term: saved.term, index: saved.version.index + 1 };
  save();
}

function enterTerm(term: number): void {
  saved.term = term;
  saved.votedFor = undefined;
  role = "follower";
  leader = undefined;
  waiting = [];
  committed = undefined;
  versionOfPeer.clear();
}

function onTick(): void {
  if (role === "leader") return beginRound();
  if (performance.now() < deadline) return;
  enterTerm(saved.term + 1);
  saved.votedFor = self;
  save();
  role = "candidate";
  deadline = nextDeadline();
  for (const peer of peers) send(peer, { kind: "ask", version: saved.version });
}

function onAsk(from: string, version: Version): void {
  const isBehind = bug === "votes-by-length"
    ? saved.version.index > version.index
    : isAhead(saved.version, version);
  if (isBehind || saved.votedFor !== undefined) return;
  saved.votedFor = from;
  save();
  deadline = nextDeadline();
  send(from, { kind: "vote" });
}

async function onLead(from: string, { round, version, lists }: Body & { kind: "lead" }) {
  role = "follower";
  leader = from;
  deadline = nextDeadline();
  if (lists !== undefined && isAhead(version, saved.version)) {
    Object.assign(saved, { version, lists });
    if (bug === "acknowledges-early") await send(from, { kind: "ack", round, version });
    save();
  }
  if (!isAhead(version, saved.version)) send(from, { kind: "ack", round, version: saved.version });
}

function onMessage({ from, term, ...body }: Body & { from: string; term: number }): void {
  if (term < saved.term) return;
  if (term > saved.term) {
    enterTerm(term);
    save();
  }
  if (body.kind === "ask") onAsk(from, body.version);
  else if (body.kind === "lead") onLead(from, body);
  else if (body.kind === "vote" && role === "candidate") {
    role = "leader";
    leader = self;
    console.log(`leads term ${term}`);
    beginVersion();
    beginRound();
  } else if (body.kind === "ack") {
    versionOfPeer.set(from, body.version);
    for (const one of waiting) if (one.round <= body.round) one.onQuorum();
    waiting = waiting.filter((one) => one.round > body.round);
  }
}

/** Runs some operations on some lists, and returns the reads. */
function apply(operations: readonly ListOperation[], lists: Lists): number[][] {
  const reads: number[][] = [];
  for (const [kind, key, value] of operations) {
    if (kind === "read") reads.push(lists[key] ?? []);
    else lists[key] = [...lists[key] ?? [], value!];
  }
  return reads;
}

function transact(operations: readonly ListOperation[]): Response | Promise<Response> {
  if (role !== "leader") return new Response("not the leader", { status: 409 });
  const isWrite = operations.some(([kind]) => kind !== "read");
  if (bug === "reads-alone" && !isWrite && committed) {
    return Response.json(apply(operations, committed));
  }
  const lists = { ...saved.lists };
  const reads = apply(operations, lists);
  saved.lists = lists;
  if (isWrite) beginVersion();
  beginRound();
  return new Promise((resolve) => {
    const onQuorum = () => {
      committed = lists;
      resolve(Response.json(reads));
    };
    waiting.push({ round, onQuorum });
    setTimeout(() => resolve(new Response("no quorum", { status: 504 })), ANSWER_MS);
  });
}

// The last process may have ended between its rename and the sync of the folder.
save();
socket.on("message", (bytes) => onMessage(JSON.parse(bytes.toString()))).bind(Number(port), host);
setInterval(onTick, HEARTBEAT_MS);
Deno.serve(
  { hostname: host, port: Number(port), onListen() {} },
  async (request) =>
    request.method === "GET" ? new Response(leader) : transact(await request.json()),
);
