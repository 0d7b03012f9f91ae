/**
 * Two models of Paxos: the abstract voting algorithm, and the protocol behind a register.
 *
 * @module
 */
import { type AnyStateMachine, assign, setup } from "xstate";
import type { GlobalState, Move, System } from "../system/system.ts";
import { eachOf, neighbourSwaps, numberedNames, set, variables } from "./building_blocks.ts";
import { forget, type Outbox, peersOf, post, registerSystem } from "./register.ts";

interface Acceptor {
  /** The acceptor no longer votes in ballots below this number. Initially -1. */
  readonly ballot: number;
  /** The value that the acceptor voted for in each ballot. */
  readonly votes: Readonly<Record<number, string>>;
}

const acceptorIn = (state: GlobalState, name: string): Acceptor => state.local(name).context;

const ACCEPTORS = numberedNames("acceptor", 3);
const VALUES = numberedNames("value", 2);
const BALLOTS = [0, 1];
const MAJORITIES = ACCEPTORS.map((out) => ACCEPTORS.filter((name) => name !== out));

/** True when at most one value has a majority in any ballot. */
export function isAgreed(state: GlobalState): boolean {
  const votes = ACCEPTORS.map((name) => acceptorIn(state, name).votes);
  const isChosen = (value: string) =>
    BALLOTS.some((ballot) => votes.filter((cast) => cast[ballot] === value).length >= 2);
  return VALUES.filter(isChosen).length <= 1;
}

/**
 * Three acceptors vote in ballots. Once a majority votes for a value, later ballots can only vote
 * for that value. Values are modelled as idle actors, so that symmetry can rename them. Source:
 * Lamport, the TLA+ module Voting.
 */
export function voting(): System {
  return {
    name: "voting",
    actors: {
      ...eachOf(ACCEPTORS, variables({ ballot: -1, votes: {} })),
      ...eachOf(VALUES, variables()),
    },
    moves: ACCEPTORS.flatMap((self) =>
      BALLOTS.flatMap((ballot): Move[] => [
        {
          name: `${self}.joins.${ballot}`,
          plan: (state) =>
            ballot > acceptorIn(state, self).ballot ? [set(self, { ballot })] : undefined,
        },
        ...VALUES.flatMap((value) =>
          MAJORITIES.flatMap((majority) =>
            witnesses(ballot, majority).map((witness) =>
              vote(self, ballot, value, majority, witness)
            )
          )
        ),
      ])
    ),
    symmetry: [...neighbourSwaps(ACCEPTORS), ...neighbourSwaps(VALUES)],
  };
}

/** The member of a majority that voted for a value, and its ballot; undefined if none voted. */
type Witness = { readonly name: string; readonly ballot: number } | undefined;

function witnesses(ballot: number, majority: readonly string[]): Witness[] {
  const before = BALLOTS.filter((earlier) => earlier < ballot);
  return [undefined, ...before.flatMap((b) => majority.map((name) => ({ name, ballot: b })))];
}

/** A vote with its justification. Each justification is a move, as TLC expands `\E`. */
function vote(
  self: string,
  ballot: number,
  value: string,
  majority: readonly string[],
  witness: Witness,
): Move {
  const since = witness === undefined ? [] : ["as", witness.name, "did.in", witness.ballot];
  const between = BALLOTS.filter((b) => b > (witness?.ballot ?? -1) && b < ballot);
  return {
    name: [self, "votes.for", value, "in", ballot, "safe.by", ...majority, ...since].join("."),
    plan(state) {
      const votesOf = (name: string) => acceptorIn(state, name).votes;
      const own = acceptorIn(state, self);
      const isSafe = ballot >= own.ballot && !(ballot in own.votes) &&
        ACCEPTORS.every((name) => (votesOf(name)[ballot] ?? value) === value) &&
        majority.every((name) => acceptorIn(state, name).ballot >= ballot) &&
        (witness === undefined || votesOf(witness.name)[witness.ballot] === value) &&
        majority.every((name) => between.every((b) => !(b in votesOf(name))));
      return isSafe ? [set(self, { ballot, votes: { ...own.votes, [ballot]: value } })] : undefined;
    },
  };
}

/** A proposed value, and the put request that it came from. */
interface Proposal {
  readonly request: string;
  readonly client: string;
  readonly value: string;
}

/** A proposal that a server accepted, with its ballot (0 if nothing was accepted). */
type Accepted = Proposal & { readonly acceptedIn: number };

interface Server {
  /** The latest ballot joined: round times server count, plus the leader's number. */
  readonly ballot: number;
  readonly proposal: Proposal | null;
  readonly prepared: Readonly<Record<string, Accepted>>;
  readonly acceptedBy: Readonly<Record<string, true>>;
  readonly accepted: Accepted;
  readonly outbox: Outbox;
}

/** An event for a server. Each event type uses some of these fields. */
interface ToServer extends Accepted {
  readonly type:
    | "put"
    | "get"
    | "prepare"
    | "prepared"
    | "accept"
    | "accepted"
    | "decided"
    | "delivered";
  readonly from: string;
  readonly ballot: number;
  readonly key: string;
}

const NOTHING: Accepted = { request: "", client: "", value: "", acceptedIn: 0 };

function proposalOf({ request, client, value }: Proposal): Proposal {
  return { request, client, value };
}

/** The machine of server number `self`, out of `count` servers. */
function server(self: number, count: number): AnyStateMachine {
  const { name, majority, toPeers } = peersOf(self, count);
  const isMajorityWith = (from: string, others: object) =>
    Object.keys({ ...others, [from]: true }).length === majority;
  return setup({
    types: { context: {} as Server, events: {} as ToServer },
    guards: {
      isFree: ({ context }) => context.proposal === null,
      isLater: ({ context, event }) => event.ballot > context.ballot,
      isNotEarlier: ({ context, event }) => event.ballot >= context.ballot,
      isOwn: ({ context, event }) => event.ballot === context.ballot,
      isOwnMajority: ({ context, event }) =>
        event.ballot === context.ballot && isMajorityWith(event.from, context.prepared),
      isOwnDecision: ({ context, event }) =>
        event.ballot === context.ballot && isMajorityWith(event.from, context.acceptedBy),
    },
    actions: {
      open: assign(({ context, event }) => {
        const ballot = (Math.floor(context.ballot / count) + 1) * count + self;
        return {
          ballot,
          proposal: proposalOf({ ...event, client: event.from }),
          prepared: { [name]: context.accepted },
          acceptedBy: {},
          outbox: post(context.outbox, ...toPeers({ type: "prepare", ballot })),
        };
      }),
      join: assign(({ context: { accepted, outbox }, event: { from: to, ballot } }) => ({
        ballot,
        outbox: post(outbox, { to, event: { type: "prepared", ballot, ...accepted } }),
      })),
      notePrepared: assign(({ context: { prepared }, event }) => {
        const accepted = { ...proposalOf(event), acceptedIn: event.acceptedIn };
        return { prepared: { ...prepared, [event.from]: accepted } };
      }),
      propose: assign(({ context }) => {
        const { ballot, outbox } = context;
        const last = Object.values(context.prepared)
          .reduce((one, other) => other.acceptedIn > one.acceptedIn ? other : one);
        const proposal = last.acceptedIn > 0 ? proposalOf(last) : context.proposal!;
        return {
          proposal,
          accepted: { ...proposal, acceptedIn: ballot },
          acceptedBy: { ...context.acceptedBy, [name]: true as const },
          outbox: post(outbox, ...toPeers({ type: "accept", ballot, ...proposal })),
        };
      }),
      accept: assign(({ context: { outbox }, event }) => ({
        ballot: event.ballot,
        accepted: { ...proposalOf(event), acceptedIn: event.ballot },
        outbox: post(outbox, {
          to: event.from,
          event: { type: "accepted", ballot: event.ballot },
        }),
      })),
      noteAccepted: assign(({ context: { acceptedBy }, event }) => ({
        acceptedBy: { ...acceptedBy, [event.from]: true as const },
      })),
      decide: assign(({ context: { ballot, proposal, outbox } }) => {
        const { request, client: to } = proposal!;
        const decided = toPeers({ type: "decided", ballot, ...proposal });
        return { outbox: post(outbox, ...decided, { to, event: { type: "putOk", request } }) };
      }),
      learn: assign(({ event }) => ({
        ballot: event.ballot,
        accepted: { ...proposalOf(event), acceptedIn: event.ballot },
      })),
      get: assign(({ context: { accepted: { value }, outbox }, event: { from: to, request } }) => ({
        outbox: post(outbox, { to, event: { type: "getOk", request, value } }),
      })),
      forget: assign(({ context, event }) => forget(context.outbox, event.key)),
    },
  }).createMachine({
    id: name,
    context: {
      ballot: 0,
      proposal: null,
      prepared: {},
      acceptedBy: {},
      accepted: NOTHING,
      outbox: {},
    },
    initial: "undecided",
    on: {
      put: {},
      get: {},
      prepare: {},
      prepared: {},
      accept: {},
      accepted: {},
      decided: {},
      delivered: { actions: "forget" },
    },
    states: {
      undecided: {
        on: {
          put: { guard: "isFree", actions: "open" },
          prepare: { guard: "isLater", actions: "join" },
          prepared: [
            { guard: "isOwnMajority", actions: ["notePrepared", "propose"] },
            { guard: "isOwn", actions: "notePrepared" },
          ],
          accept: { guard: "isNotEarlier", actions: "accept" },
          accepted: [
            { guard: "isOwnDecision", target: "decided", actions: ["noteAccepted", "decide"] },
            { guard: "isOwn", actions: "noteAccepted" },
          ],
          decided: { target: "decided", actions: "learn" },
        },
      },
      decided: { on: { get: { actions: "get" } } },
    },
  });
}

/**
 * Single-decree Paxos: servers decide on one value, clients each put one and get what was decided.
 * Each put opens a ballot of its own; a leader that is overtaken does not try again. Source:
 * Lamport, "Paxos made simple", 2001; `examples/paxos.rs` of Stateright.
 */
export function paxos(servers: number, clients: number): System {
  const kinds = ["prepare", "prepared", "accept", "accepted", "decided"];
  return registerSystem("Paxos", server, kinds, servers, clients);
}
