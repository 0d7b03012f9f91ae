/**
 * A register behind servers: clients put a value and get one, and what they see must be
 * linearizable. The servers here keep one copy each; `abd_register.ts` and `paxos.ts` have
 * replicated servers. Messages arrive once, in any order. Source: `RegisterActor` and
 * `examples/single-copy-register.rs` of Stateright.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { Delivery, Event, GlobalState, Machine, Move, System } from "../system/system.ts";

/** A message in flight. Its fields are strings and numbers. */
interface Mail {
  /** The receiving actor. */
  readonly to: string;
  /** The event to deliver. The sender is added as `from`. */
  readonly event: Event;
}

/**
 * An actor's undelivered messages and their counts, by message key. Together, the outboxes form the
 * network.
 */
export type Outbox = Readonly<Record<string, { readonly mail: Mail; readonly copies: number }>>;

/** The context of an actor that has an outbox. */
interface Sender {
  readonly outbox: Outbox;
}

/** Returns the outbox with `mails` added. */
export function post(outbox: Outbox, ...mails: readonly Mail[]): Outbox {
  const after = { ...outbox };
  for (const mail of mails) {
    const { type, ...fields } = mail.event;
    const words = Object.entries(fields).map((field) => field.join(" ")).sort();
    const key = [`${type} to ${mail.to}`, ...words].join(", ");
    after[key] = { mail, copies: (after[key]?.copies ?? 0) + 1 };
  }
  return after;
}

/** The sender's context after one copy of a message is delivered. */
export function forget(outbox: Outbox, key: string): Sender {
  const { [key]: parcel, ...rest } = outbox;
  if (parcel === undefined) throw new Error(`no mail ${key}`);
  const { mail, copies } = parcel;
  return { outbox: copies === 1 ? rest : { ...rest, [key]: { mail, copies: copies - 1 } } };
}

/** The maximum number of messages of one kind in flight from one actor to another. */
const ROOM = 2;

/** The move that delivers a message. `index` selects among messages of the same kind. */
function deliver(from: string, to: string, kind: string, index: number): Move {
  return {
    name: `${from}.${kind}.to.${to}${index === 0 ? "" : `.${index + 1}`}`,
    plan(state) {
      const { outbox }: Sender = state.local(from).context;
      const keys = Object.keys(outbox).filter((key) => {
        const { mail } = outbox[key]!;
        return mail.to === to && mail.event.type === kind;
      });
      if (keys.length > ROOM) throw new Error(`${keys.length} ${kind} on their way to ${to}`);
      const key = keys.sort()[index];
      if (key === undefined) return undefined;
      const event = { ...outbox[key]!.mail.event, from };
      const taken = { to: from, event: { type: "delivered", key } };
      return [taken, { to, event }, ...toHistory(to, event)];
    },
  };
}

/** An operation on a register that began, and may have ended. */
interface Operation {
  /** The value written; null for a read. */
  readonly writes: string | null;
  /** The number of operations that each other client had completed when this operation began. */
  readonly after: Readonly<Record<string, number>>;
  /** The value read, once the operation has ended; null for a write. */
  readonly value?: string | null;
}

interface Operations {
  readonly ended: Readonly<Record<string, readonly Operation[]>>;
  readonly begun: Readonly<Record<string, Operation>>;
}

/**
 * A machine that records the clients' operations. Initially each client has begun to write its
 * entry of `values`. Source: `LinearizabilityTester` of Stateright; Herlihy and Wing,
 * "Linearizability", ACM TOPLAS 1990.
 */
function registerHistory(values: Readonly<Record<string, string>>): AnyStateMachine {
  const puts = Object.entries(values).map(([client, writes]) => [client, { writes, after: {} }]);
  return setup({
    types: {
      context: {} as Operations,
      events: {} as { type: "reads" | "returns"; client: string; value: string | null },
    },
    actions: {
      begin: assign(({ context: { ended, begun }, event: { client } }) => {
        const others = Object.entries(ended).filter(([other]) => other !== client);
        const after = Object.fromEntries(others.map(([other, all]) => [other, all.length]));
        return { begun: { ...begun, [client]: { writes: null, after } } };
      }),
      end: assign(({ context: { ended, begun }, event: { client, value } }) => {
        const { [client]: operation, ...rest } = begun;
        const all = [...ended[client] ?? [], { ...operation!, value }];
        return { ended: { ...ended, [client]: all }, begun: rest };
      }),
    },
  }).createMachine({
    id: "history",
    context: { ended: {}, begun: Object.fromEntries(puts) },
    on: { reads: { actions: "begin" }, returns: { actions: "end" } },
  });
}

/** The history events for a reply to a client. A client starts its get as soon as its put ends. */
function toHistory(client: string, { type, value = null }: Event): Delivery[] {
  const tell = (type: string) => ({ to: "history", event: { type, client, value } });
  if (type === "getOk") return [tell("returns")];
  return type === "putOk" ? [tell("returns"), tell("reads")] : [];
}

/** The initial value of a register. */
export const UNWRITTEN = "";

/** True when the operations can be put in one order that their clients could have seen. */
export function isLinearizable(state: GlobalState): boolean {
  const { ended, begun }: Operations = state.local("history").context;
  const clients = [...new Set([...Object.keys(ended), ...Object.keys(begun)])];
  const endedOf = (client: string) => ended[client] ?? [];
  const canGoOn = (taken: Readonly<Record<string, number>>, held: string): boolean => {
    if (clients.every((client) => taken[client]! >= endedOf(client).length)) return true;
    return clients.some((client) => {
      const all = [...endedOf(client), ...begun[client] ? [begun[client]] : []];
      const operation = all[taken[client]!];
      if (operation === undefined) return false;
      const { writes, after, value = held } = operation;
      if (Object.entries(after).some(([other, count]) => taken[other]! < count)) return false;
      if (writes === null && value !== held) return false;
      return canGoOn({ ...taken, [client]: taken[client]! + 1 }, writes ?? held);
    });
  };
  return canGoOn(Object.fromEntries(clients.map((client) => [client, 0])), UNWRITTEN);
}

/** True when a reply to a get, carrying a written value, is in flight. */
export function isValueRead(state: GlobalState, servers: number): boolean {
  return serverNames(servers).some((name) => {
    const { outbox }: Sender = state.local(name).context;
    return Object.values(outbox).some(({ mail: { event } }) =>
      event.type === "getOk" && event["value"] !== UNWRITTEN
    );
  });
}

/** A client that sends `put` to one server at once, and `get` to another when that is done. */
function client(put: Mail, get: Mail): AnyStateMachine {
  return setup({
    types: {
      context: {} as Sender,
      events: {} as { type: "putOk" | "getOk" | "delivered"; key: string },
    },
    actions: {
      get: assign(({ context }) => ({ outbox: post(context.outbox, get) })),
      forget: assign(({ context, event }) => forget(context.outbox, event.key)),
    },
  }).createMachine({
    id: "client",
    context: { outbox: post({}, put) },
    initial: "putting",
    on: { delivered: { actions: "forget" }, putOk: {}, getOk: {} },
    states: {
      putting: { on: { putOk: { target: "getting", actions: "get" } } },
      getting: { on: { getOk: "done" } },
      done: { type: "final" },
    },
  });
}

const serverNames = (count: number) => Array.from({ length: count }, (_, n) => `server${n}`);

/** The name of server `self`, the majority size, and a function to address all its peers. */
export function peersOf(self: number, count: number) {
  const name = `server${self}`;
  const majority = Math.floor(count / 2) + 1;
  const peers = serverNames(count).filter((other) => other !== name);
  return { name, majority, toPeers: (event: Event) => peers.map((to): Mail => ({ to, event })) };
}

/**
 * Servers of a register, which send each other messages of some kinds, and clients that put and
 * get. As in Stateright, actors are numbered consecutively, servers first; client n puts to server
 * n, and gets from server n + 1, modulo the number of servers.
 */
export function registerSystem(
  name: string,
  server: (self: number, count: number) => Machine,
  kinds: readonly string[],
  serverCount: number,
  clientCount: number,
): System {
  const servers = serverNames(serverCount);
  const clients = Array.from({ length: clientCount }, (_, n) => `client${serverCount + n}`);
  const values = Object.fromEntries(clients.map((self, index) => [self, "ABC"[index]!]));
  const clientOf = (self: string, index: number) => {
    const [first, second] = [0, 1].map((more) =>
      servers[(serverCount + index + more) % serverCount]!
    );
    const put = { type: "put", request: `${self}.put`, value: values[self] };
    const get = { type: "get", request: `${self}.get` };
    return client({ to: first!, event: put }, { to: second!, event: get });
  };
  const deliveries = (senders: string[], receivers: string[], kinds: readonly string[]) =>
    senders.flatMap((from) =>
      receivers.filter((to) => to !== from).flatMap((to) =>
        kinds.flatMap((kind) => [deliver(from, to, kind, 0), deliver(from, to, kind, 1)])
      )
    );
  return {
    name: `${name}, ${serverCount} servers, ${clientCount} clients`,
    actors: {
      ...Object.fromEntries(servers.map((name, n) => [name, server(n, serverCount)])),
      ...Object.fromEntries(clients.map((name, index) => [name, clientOf(name, index)])),
      history: registerHistory(values),
    },
    moves: [
      ...deliveries(clients, servers, ["put", "get"]),
      ...deliveries(servers, servers, kinds),
      ...deliveries(servers, clients, ["putOk", "getOk"]),
    ],
  };
}

const singleCopy: AnyStateMachine = setup({
  types: {
    context: {} as Sender & { readonly value: string },
    events: {} as {
      type: "put" | "get" | "delivered";
      from: string;
      request: string;
      value: string;
      key: string;
    },
  },
  actions: {
    put: assign(({ context: { outbox }, event: { from: to, request, value } }) => ({
      value,
      outbox: post(outbox, { to, event: { type: "putOk", request } }),
    })),
    get: assign(({ context: { value, outbox }, event: { from: to, request } }) => ({
      outbox: post(outbox, { to, event: { type: "getOk", request, value } }),
    })),
    forget: assign(({ context, event }) => forget(context.outbox, event.key)),
  },
}).createMachine({
  id: "server",
  context: { value: UNWRITTEN, outbox: {} },
  on: { put: { actions: "put" }, get: { actions: "get" }, delivered: { actions: "forget" } },
});

/** A register on unreplicated servers: linearizable with one server, but not with two. */
export function singleCopyRegister(servers: number, clients: number): System {
  return registerSystem("single-copy register", () => singleCopy, [], servers, clients);
}
