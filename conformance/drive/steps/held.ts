/**
 * The transaction that stays open, or prepared, while other steps are taken. It appends to keys that no
 * client uses. The history has it from the request that ends it, because it must have no effect before.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { ListOperation, Reply } from "../api/adapter.ts";
import { impossible, type Miss, missOf, REJECTED_BESIDE } from "../schedule/miss.ts";
import { faultOf, HEAL_ALL, isInjection, type Schedule, type Step } from "../schedule/step.ts";
import { awaitCommits } from "../run/commits.ts";
import type { Nodes } from "../run/nodes.ts";
import type { OperatorSession } from "../run/session.ts";
import type { Episode } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import { whyNoRequest } from "../schedule/support.ts";
import type { OpenWork, Operator } from "../run/operator.ts";
import { meanwhile, repairAll } from "./walk.ts";

/** A store may put its writes into a transaction, a released savepoint and an open one. */
const WRITES = 3;

/** The first read after a restart often meets a broken connection. */
const READ_TRIES = 3;

/** How long a step may wait for the locks of the held transaction. Unit: the store's time to recover. */
const LONGEST_WAIT = 0.25;

/**
 * Can the held transaction block a step? A failover and a clean close wait only for open sessions, and a
 * prepared transaction has none.
 */
function mayWait(step: Step, isPrepared: boolean): boolean {
  if (step.do === "failover" || faultOf(step)?.isClean) return !isPrepared;
  return !isInjection(step) && !["heal", "wait", "moment", "read-held"].includes(step.do);
}

/** Does the held transaction commit, by the steps that are still to come? */
function commitsIn(later: Schedule): boolean {
  return later.find((step) => /^(commit|roll-back)-held$/.test(step.do))?.do !== "roll-back-held";
}

/** The steps before which the transaction ends, because they may end its volume or its branch. */
const ENDING: readonly string[] = ["backtrack", "delete", "during", "watch"];

/** The held transaction of one run, on the first volume. */
class HeldTransaction implements OpenWork {
  readonly #operator: Operator;
  readonly #session: OperatorSession;
  readonly #nodes: Nodes;
  #held: { readonly operations: ListOperation[]; readonly isPrepared: boolean } | undefined;

  constructor(operator: Operator) {
    this.#operator = operator;
    this.#session = operator.session;
    this.#nodes = operator.nodes;
  }

  get isHeld(): boolean {
    return this.#held !== undefined;
  }

  /** Begins the transaction. Returns the reason if that did not happen. */
  async hold(verb: "begin" | "prepare"): Promise<Miss | undefined> {
    const { clients, connection } = this.#session;
    if (this.isHeld) return impossible("a transaction is held already");
    if (!clients.volumes.includes(FIRST_VOLUME)) return impossible(`there is no ${FIRST_VOLUME}`);
    // An ordinary commit comes first, so that the adapter knows the present writer.
    await awaitCommits(this.#session, this.#nodes, 1);
    const length = Math.min(WRITES, connection.store.transactionSize);
    const operations = Array.from({ length }, () => clients.workload.writeTo(FIRST_VOLUME));
    const ask = () =>
      this.#session.actAs(verb, this.#fields, verb, { ...this.#fields, operations });
    const miss = missOf(await this.#nodes.insist(ask));
    // A transaction that may be prepared must be rolled back, to free its locks.
    if (miss?.kind !== "failed") {
      this.#held = { operations, isPrepared: verb === "prepare" };
      this.#operator.openWork = this;
    }
    if (miss === undefined) this.#session.count(verb);
    else await this.finish(false);
    return miss;
  }

  /** Reads the held keys on the writer and on each node. A store may reject that, or let it wait. */
  async read(): Promise<undefined> {
    const session = this.#session;
    const { clients, recorder, health, connection: { store } } = session;
    const operations = this.#held?.operations.map(([, key]) => ["read", key] as const);
    if (operations === undefined) return;
    const nodes = store.readsOnEveryNode ? health.inService : [];
    const places = [{}, ...nodes.map((node) => ({ node, replica: true }) as const)];
    let open = places.length;
    const send = (place: object, triesLeft: number) => {
      const request = { volume: FIRST_VOLUME, operations, ...place, ...clients.connections.next() };
      recorder.run(request, (read) => {
        if (read === undefined && triesLeft > 1 && this.isHeld) send(place, triesLeft - 1);
        else open--;
      });
    };
    for (const place of places) send(place, READ_TRIES);
    await session.work(session.timeout, () => open === 0);
  }

  get #fields() {
    const { connections } = this.#session.connection.store;
    return { volume: FIRST_VOLUME, ...connections && { connection: "held" } };
  }

  /** Takes another step. If that seems to wait for the held transaction, the transaction ends early. */
  async beside(
    step: Step,
    later: Schedule,
    take: () => Promise<Miss | undefined>,
  ): Promise<Miss | undefined> {
    const session = this.#session;
    // Without a quorum the transaction may fail to end, and a prepared one would then keep its locks.
    const mayEnd = () => session.health.hasQuorum || !this.#held?.isPrepared;
    if (ENDING.includes(step.do)) {
      if (!mayEnd()) return impossible("the prepared transaction cannot end without a quorum");
      await this.finish(commitsIn(later));
    }
    if (this.#held === undefined || !mayWait(step, this.#held.isPrepared)) return await take();
    let isDone = false;
    const giveWay = async () => {
      if (await session.work(LONGEST_WAIT * session.recovery, () => isDone)) return;
      if (mayEnd()) await this.finish(commitsIn(later));
    };
    const [miss] = await Promise.all([take().finally(() => isDone = true), giveWay()]);
    return miss;
  }

  end(): Promise<Miss | undefined> {
    return this.finish(true);
  }

  /** Commits the transaction or rolls it back, if one is held. Only a prepared one must outlast a fault. */
  async finish(commits: boolean): Promise<Miss | undefined> {
    if (this.#held === undefined) return undefined;
    const session = this.#session;
    const { operations, isPrepared } = this.#held;
    this.#held = undefined;
    this.#operator.openWork = undefined;
    const end = session.recorder.recordInvocation({ volume: FIRST_VOLUME, operations });
    const reply = isPrepared ? await this.#finishPrepared(commits) : await this.#ask(commits);
    end(commits ? reply : { outcome: "failed", error: "rolled back" });
    if (reply.outcome === "ok") session.count("finish");
    if (isPrepared && commits && reply.outcome === "failed") {
      await session.giveUp({ awaited: "prepared", error: reply.error });
    }
    return undefined;
  }

  /**
   * Retries the commit or rollback of a prepared transaction. A rejection after an unknown outcome leaves
   * the outcome unknown, because the earlier attempt may have ended the transaction.
   */
  async #finishPrepared(commits: boolean): Promise<Reply> {
    const first = await this.#nodes.insist(() => this.#ask(commits));
    if (first.outcome !== "unknown") return first;
    const last = await this.#nodes.insist(() => this.#ask(commits), ["unknown"]);
    return last.outcome === "ok" ? last : first;
  }

  #ask(commits: boolean): Promise<Reply> {
    const verb = commits ? "commit-held" : "roll-back-held";
    const request = { ...this.#fields, commits, overlaps: true } as const;
    return this.#session.actAs(verb, this.#fields, "finish", request);
  }
}

const heldIn = (operator: Operator) => operator.stateOf(HeldTransaction);

const verbs = [
  verb({
    name: "begin",
    meaning: "holds a transaction open; it ends early if a later step seems to wait for it",
    title: "open transaction",
    request: "begin",
    take: (_, operator) => heldIn(operator).hold("begin"),
  }),
  verb({
    name: "prepare",
    meaning: "like `begin`, and prepares the transaction",
    title: "prepared transaction",
    request: "prepare",
    whyUnavailable: (store) => whyNoRequest("begin", store),
    take: (_, operator) => heldIn(operator).hold("prepare"),
  }),
  verb({
    name: "read-held",
    meaning: "reads the keys of the held transaction once on each node",
    request: "begin",
    take: (_, operator) => heldIn(operator).read(),
  }),
  verb({
    name: "commit-held",
    meaning: "commits the held transaction, unless an earlier step has ended it",
    request: "begin",
    take: (_, operator) => heldIn(operator).finish(true),
  }),
  verb({
    name: "roll-back-held",
    meaning: "rolls the held transaction back",
    request: "begin",
    take: (_, operator) => heldIn(operator).finish(false),
  }),
];

const HELD_ACROSS_MOVES: Episode = {
  name: "held-transaction",
  summary:
    "A transaction stays open or prepared during some moves, and then commits or rolls back.",
  weight: 3,
  draw(draft) {
    draft.add(HEAL_ALL);
    const isHeld = draft.chance(0.6) && draft.add({ do: "prepare" }) || draft.add({ do: "begin" });
    if (!isHeld) return;
    meanwhile(draft);
    repairAll(draft);
    draft.add({ do: "read-held" }, { do: draft.chance(0.5) ? "commit-held" : "roll-back-held" });
    // The next write to a key could hide what a node has made of the transaction.
    draft.withoutClients(() => draft.add({ do: "read" }));
  },
};

export const HELD_TRANSACTIONS: Subject = {
  name: "held-transactions",
  summary: "a transaction that stays open or prepared",
  mechanism: "ordered commit",
  about: ["begin", "prepare"],
  verbs,
  episodes: [HELD_ACROSS_MOVES],
  whyMayReject: (step, { openWork }) =>
    openWork && step.volume !== undefined ? `${REJECTED_BESIDE} an open transaction` : undefined,
};
