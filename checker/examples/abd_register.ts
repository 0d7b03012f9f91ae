/**
 * A register that is read and written through a majority of copies. Each operation first asks a
 * majority for the latest value, then stores a value at a majority: a read stores the value it
 * found, and a write its new value with a higher sequence number. Source: Attiya, Bar-Noy and
 * Dolev, "Sharing memory robustly in message-passing systems", JACM 1995;
 * `examples/linearizable-register.rs` of Stateright.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { System } from "../system/system.ts";
import { forget, type Outbox, peersOf, post, registerSystem, UNWRITTEN } from "./register.ts";

/** A value with its sequence number: write count times server count, plus the writer. */
interface Dated {
  readonly sequence: number;
  readonly value: string;
}

/** The operation in progress. Unknown or unused fields are null. */
interface Operation {
  readonly request: string | null;
  readonly client: string | null;
  readonly writes: string | null;
  readonly answers: Readonly<Record<string, Dated>>;
  readonly reads: string | null;
  readonly recorded: Readonly<Record<string, true>>;
}

interface Copy extends Dated, Operation {
  readonly outbox: Outbox;
}

/** An event for a server. Each event type uses some of these fields. */
interface ToServer extends Dated {
  readonly type: "put" | "get" | "query" | "ackQuery" | "record" | "ackRecord" | "delivered";
  readonly from: string;
  readonly request: string;
  readonly key: string;
}

const NONE: Operation = {
  request: null,
  client: null,
  writes: null,
  answers: {},
  reads: null,
  recorded: {},
};

const dated = ({ sequence, value }: Dated): Dated => ({ sequence, value });
const laterOf = (one: Dated, other: Dated) => other.sequence > one.sequence ? other : one;

/** The machine of server number `self`, out of `count` servers. */
function server(self: number, count: number): AnyStateMachine {
  const { name, majority, toPeers } = peersOf(self, count);
  const isAwaited = ({ context, event }: { context: Copy; event: ToServer }) =>
    event.request === context.request && !(event.from in context.recorded);
  return setup({
    types: { context: {} as Copy, events: {} as ToServer },
    guards: {
      isAwaited,
      isLastAnswer: ({ context, event }) =>
        event.request === context.request &&
        Object.keys({ ...context.answers, [event.from]: true }).length === majority,
      isLastRecord: ({ context, event }) =>
        isAwaited({ context, event }) && Object.keys(context.recorded).length + 1 === majority,
    },
    actions: {
      ask: assign(({ context, event: { type, request, from: client, value } }) => ({
        request,
        client,
        writes: type === "put" ? value : null,
        answers: { [name]: dated(context) },
        outbox: post(context.outbox, ...toPeers({ type: "query", request })),
      })),
      answer: assign(({ context, event: { from: to, request } }) => {
        const answer = { type: "ackQuery", request, ...dated(context) };
        return { outbox: post(context.outbox, { to, event: answer }) };
      }),
      noteAnswer: assign(({ context: { answers }, event }) => ({
        answers: { ...answers, [event.from]: dated(event) },
      })),
      record: assign(({ context }) => {
        const { request, writes, outbox } = context;
        const latest = Object.values(context.answers).reduce(laterOf);
        const next = (Math.floor(latest.sequence / count) + 1) * count + self;
        const chosen = writes === null ? latest : { sequence: next, value: writes };
        return {
          ...dated(laterOf(context, chosen)),
          writes: null,
          answers: {},
          reads: writes === null ? chosen.value : null,
          recorded: { [name]: true as const },
          outbox: post(outbox, ...toPeers({ type: "record", request, ...chosen })),
        };
      }),
      take: assign(({ context, event }) => {
        const { from: to, request } = event;
        const ack = { to, event: { type: "ackRecord", request } };
        return { ...dated(laterOf(context, event)), outbox: post(context.outbox, ack) };
      }),
      noteRecord: assign(({ context: { recorded }, event }) => ({
        recorded: { ...recorded, [event.from]: true as const },
      })),
      tell: assign(({ context: { request, client, reads: value, outbox } }) => ({
        ...NONE,
        outbox: post(outbox, {
          to: client!,
          event: value === null ? { type: "putOk", request } : { type: "getOk", request, value },
        }),
      })),
      forget: assign(({ context, event }) => forget(context.outbox, event.key)),
    },
  }).createMachine({
    id: name,
    context: { sequence: self, value: UNWRITTEN, ...NONE, outbox: {} },
    initial: "idle",
    on: {
      put: {},
      get: {},
      query: { actions: "answer" },
      ackQuery: {},
      record: { actions: "take" },
      ackRecord: {},
      delivered: { actions: "forget" },
    },
    states: {
      idle: {
        on: {
          put: { target: "querying", actions: "ask" },
          get: { target: "querying", actions: "ask" },
        },
      },
      querying: {
        on: {
          ackQuery: [
            { guard: "isLastAnswer", target: "recording", actions: ["noteAnswer", "record"] },
            { guard: "isAwaited", actions: "noteAnswer" },
          ],
        },
      },
      recording: {
        on: {
          ackRecord: [
            { guard: "isLastRecord", target: "idle", actions: ["noteRecord", "tell"] },
            { guard: "isAwaited", actions: "noteRecord" },
          ],
        },
      },
    },
  });
}

/** Servers that form majorities, and clients that each put a value and get one. */
export function abdRegister(servers: number, clients: number): System {
  const kinds = ["query", "ackQuery", "record", "ackRecord"];
  return registerSystem("ABD register", server, kinds, servers, clients);
}
