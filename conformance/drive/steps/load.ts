/**
 * What the clients do. Every run has these steps.
 *
 * @module
 */
import { fillBystander, sendInBulk } from "./bulk.ts";
import type { Draft } from "./draft.ts";
import { countOf } from "../../cli/terminal.ts";
import { type Subject, type Verb, verb } from "./subject.ts";
import { ALL, isRole, NodeLayout, type NodeSet } from "../schedule/node_sets.ts";
import { awaitCommits, outlast } from "../run/commits.ts";
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { readAll } from "../run/final_reads.ts";
import type { Store } from "../api/adapter.ts";
import { drawFaulty } from "./faults.ts";
import { impossible } from "../schedule/miss.ts";

/** Why no client can choose its node among a set. */
export function whyNoClientOn(set: NodeSet, store: Store): string | undefined {
  if (store.fixedLeader !== undefined) return "the store has a fixed leader";
  const layout = new NodeLayout(store);
  const hasFrontend = isRole(set) || layout.frontendsAmong(layout.select(set)).length > 0;
  return hasFrontend ? undefined : "the store's storage nodes take no transactions";
}

/** The verbs that let the clients work. */
const WAITS: readonly Verb[] = [
  verb({
    name: "commit",
    takes: ["count"],
    example: "commit 10",
    meaning: "waits for ten commits, and replaces a faulty writer",
    inWords: ({ count }) => `Commit ${countOf(count, "transaction")}.`,
    take: ({ count }, { session, nodes }) => awaitCommits(session, nodes, count),
  }),
  verb({
    name: "outlast",
    meaning: "waits for a commit for `recoverySeconds`, even without a quorum",
    take: (_, { session, nodes }) => outlast(session, nodes),
  }),
  verb({
    name: "wait",
    takes: ["count"],
    example: "wait 50",
    meaning: "waits for 50% of `timeoutSeconds`",
    inWords: ({ count }) => `Let the clients work for ${count}% of their timeout.`,
    async take({ count }, { session }) {
      await session.work(count / 100 * session.timeout);
    },
  }),
  verb({
    name: "linger",
    takes: ["count"],
    example: "linger 50",
    meaning: "waits for 50% of the time that the run's first `takeover` took",
    inWords: ({ count }) =>
      `Let the clients work for ${count}% of the time that a change of writer takes.`,
    take: ({ count }, { session }) => session.pause(count / 100 * session.takeover),
  }),
];

/** The verbs that change how the clients work from then on. */
const SETTINGS: readonly Verb[] = [
  verb({
    name: "clients",
    takes: ["count"],
    example: "clients 0",
    meaning: "sets the number of clients",
    inWords: ({ count }) =>
      count === 0
        ? "From now on, no client works in the background."
        : `From now on, ${countOf(count, "client")} work continuously.`,
    take({ count }, { session }) {
      session.clients.changeLoad({ clients: count });
    },
  }),
  verb({
    name: "roam",
    meaning: "from now on, each node has a client, and no client waits for its last transaction",
    whyUnavailable: (store) => whyNoClientOn(ALL, store),
    inWords: () => "From now on, every node gets transactions.",
    take: (_, { session, nodes: { layout } }) =>
      session.clients.roam(layout.frontendsAmong(layout.all)),
  }),
  verb({
    name: "client-on",
    takes: ["on"],
    example: "client-on node2",
    meaning: "one more client sends its transactions to this node",
    // A client that stays with a faulty node uses that node from the moment of its return.
    move: {
      kind: "load",
      draw: (draft) =>
        draft.away.length > 0 && !draft.lastOf("roam") ? { on: drawFaulty(draft) } : undefined,
    },
    whyUnsupported: ({ on }, store) => whyNoClientOn(on, store),
    async take({ on }, { session, nodes }) {
      const [node] = nodes.layout.frontendsAmong(await nodes.select(on));
      if (node !== undefined) session.clients.stayWith(node);
    },
  }),
  verb({
    name: "stay-reading",
    meaning: "from now on, the client that stays with a node only reads",
    inWords: () => "From now on, a client that stays with a former writer only reads.",
    take(_, { session }) {
      session.clients.changeLoad({ isPinnedReadOnly: true });
    },
  }),
  verb({
    name: "cross-reads",
    meaning: "from now on, transactions provoke write skew",
    take(_, { session }) {
      session.clients.changeLoad({ transactions: "crossReads" });
    },
  }),
  verb({
    name: "full-load",
    meaning: "from now on, clients are not held to 100 transactions in each `timeoutSeconds`",
    take(_, { session }) {
      session.clients.changeLoad({ allowance: Infinity });
    },
  }),
];

/** With late messages, a delete has an unknown outcome so often that a key's versions have no order. */
const isCalm = (draft: Draft) => draft.background.length === 0 && draft.isTolerated;

/** The verbs that send transactions of their own. */
const TRANSACTIONS: readonly Verb[] = [
  verb({
    name: "bulk-insert",
    takes: ["count"],
    example: "bulk-insert 64",
    meaning: "writes 64 new keys",
    move: {
      kind: "load",
      draw: (draft) => isCalm(draft) ? { count: draft.between(4, 48) } : undefined,
    },
    inWords: ({ count }) => `Write ${countOf(count, "new key")}.`,
    take({ count }, { session, nodes }) {
      const { workload } = session.clients;
      return sendInBulk(
        session,
        nodes,
        (volume, done) => workload.bulkInsert(volume, count - done),
      );
    },
  }),
  verb({
    name: "bulk-delete",
    meaning: "deletes many keys",
    move: { kind: "load", draw: (draft) => isCalm(draft) ? {} : undefined },
    whyUnavailable: ({ deletes }) => deletes ? undefined : "the store does not declare `deletes`",
    take: (_, { session, nodes }) =>
      sendInBulk(session, nodes, (volume) => session.clients.workload.bulkDelete(volume)),
  }),
  verb({
    name: "fill-bystander",
    meaning: "writes the bystander, which every run then reads at its end",
    whyUnavailable: ({ bystander }) =>
      bystander ? undefined : "the store does not declare `bystander`",
    take(_, operator) {
      if (operator.hasBystander) return impossible("the bystander is already filled");
      operator.hasBystander = true;
      return fillBystander(operator.session);
    },
  }),
  verb({
    name: "read",
    meaning: "reads every key of `v1`",
    inWords: () => "Read every key.",
    async take(_, { session, nodes }) {
      await session.drain();
      const since = session.connection.now;
      await readAll(session, FIRST_VOLUME, session.patience, () => nodes.revive(since));
    },
  }),
];

export const LOAD: Subject = {
  name: "load",
  summary: "the transactions of the clients",
  mechanism: "ordered commit",
  about: [],
  verbs: [...WAITS, ...SETTINGS, ...TRANSACTIONS],
};
