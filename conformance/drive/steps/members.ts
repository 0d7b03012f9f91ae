/**
 * What the operator does to the members of a store: it removes declared nodes, and adds them again
 * with an empty disk. A replacement is a removal and then an addition.
 *
 * @module
 */
import { impossible, type Miss, missOf, unsupported } from "../schedule/miss.ts";
import type { Nodes } from "../run/nodes.ts";
import type { OperatorSession } from "../run/session.ts";
import type { Episode } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import type { Operator } from "../run/operator.ts";
import { drawTargets, whyNoTarget } from "./faults.ts";
import { wipe } from "../faults/of_nodes.ts";
import { whyNoRequest } from "../schedule/support.ts";
import type { Step } from "../schedule/step.ts";
import { proposeOperation, repairAll, walk } from "./walk.ts";
import { ALL } from "../schedule/node_sets.ts";

/** The changes of members in one run. Each method returns the reason if its change did not happen. */
class Members {
  readonly #session: OperatorSession;
  readonly #nodes: Nodes;

  constructor({ session, nodes }: Operator) {
    this.#session = session;
    this.#nodes = nodes;
  }

  /** Removes the named storage nodes, one after another. A wiped node is left to its repair. */
  async remove(named: readonly string[]): Promise<Miss | undefined> {
    const { health, health: { erased, removed } } = this.#session;
    const nodes = named.filter((node) =>
      this.#nodes.layout.storage.includes(node) && !erased.has(node) && removed.get(node) !== "ok"
    );
    if (nodes.length === 0) return impossible("no such node is a member");
    if (!health.canLose(nodes, "erasure")) {
      return unsupported("the store does not declare that it survives this fault");
    }
    for (const node of nodes) {
      const miss = await this.#remove(node);
      if (miss === undefined) continue;
      const isPromised = health.hasQuorum || health.faulty.size > 0;
      return isPromised
        ? miss
        : unsupported(`the store need not work without that many members (${miss.reason})`);
    }
    this.#session.count("remove-member");
    return undefined;
  }

  async #remove(node: string): Promise<Miss | undefined> {
    const attempt = async () => {
      const reply = await this.#session.act("remove-member", { node });
      await this.#nodes.replaceFaultyWriter();
      return reply;
    };
    return missOf(await this.#nodes.insist(attempt, ["failed", "unknown"]));
  }

  /** Repeats the uncertain removals, if wiping their nodes would leave no quorum for a later repeat. */
  async #confirmRemovals(nodes: readonly string[]): Promise<Miss | undefined> {
    const { hasQuorum, removed } = this.#session.health;
    const uncertain = nodes.filter((node) => removed.get(node) === "unknown");
    if (hasQuorum || uncertain.length === 0) return undefined;
    return await this.remove(uncertain);
  }

  /** Wipes the named nodes that may have been removed, and adds them to the members. */
  async add(named: readonly string[]): Promise<Miss | undefined> {
    const session = this.#session;
    const { removed } = session.health;
    const nodes = named.filter((node) => removed.has(node));
    if (nodes.length === 0) return undefined;
    let miss = await this.#confirmRemovals(nodes);
    if (miss !== undefined) return miss;
    await session.retry(() => session.patience, async () => {
      miss = await this.#nodes.wipe(nodes);
      return miss === undefined;
    });
    miss ??= await this.#nodes.heal(nodes);
    if (miss !== undefined) return miss;
    if (nodes.some((node) => removed.has(node))) {
      return impossible("the node did not join while other nodes had faults");
    }
    session.count("add-member");
    return undefined;
  }
}

const CHANGE = {
  title: "change of members",
  mechanism: "quorum writes",
  isOperation: true,
} as const;

const verbs = [
  verb({
    ...CHANGE,
    name: "remove-member",
    takes: ["on"],
    example: "remove-member node2",
    meaning: "a set leaves the members",
    request: "remove-member",
    move: { kind: "operation", weight: 2, draw: (draft) => ({ on: drawTargets(draft, wipe) }) },
    // A removed node is wiped before it is added again.
    whyUnavailable: (store) => whyNoRequest("remove-member", store) ?? whyNoRequest("wipe", store),
    whyUnsupported: ({ on }, store) => whyNoTarget(on, wipe, store),
    inWords: (_, nodes) => `Remove ${nodes} from the members.`,
    take: async ({ on }, operator) =>
      await operator.stateOf(Members).remove(await operator.nodes.select(on)),
  }),
  verb({
    ...CHANGE,
    name: "add-member",
    takes: ["on"],
    example: "add-member all",
    meaning: "the removed nodes of a set join again",
    request: "add-member",
    move: {
      kind: "repair",
      draw: ({ health, isSilent }) =>
        health.removed.size > 0 && !isSilent ? { on: ALL } : undefined,
    },
    inWords: () => "Add the removed nodes to the members again, with empty disks.",
    take: async ({ on }, operator) =>
      await operator.stateOf(Members).add(await operator.nodes.select(on)),
  }),
];

const REPLACED_MEMBER: Episode = {
  name: "replaced-member",
  summary:
    "A member is removed and added again, and anything may happen before, between and after.",
  weight: 2,
  draw(draft) {
    walk(draft, draft.upTo(2) - 1);
    if (draft.isSilent) repairAll(draft);
    draft.add(proposeOperation(draft, "remove-member"));
    walk(draft, draft.upTo(4) - 1);
    draft.add(draft.propose("repair", ({ name }) => name === "add-member"));
    walk(draft, draft.upTo(3) - 1);
  },
};

function whyMayReject(step: Step, { session }: Operator): string | undefined {
  const { faulty, removed } = session.health;
  const hasFault = step.do === "add-member"
    ? faulty.keys().some((node) => !removed.has(node))
    : step.do === "remove-member" && faulty.size > 0;
  return hasFault ? "the store rejects a change of members during a fault" : undefined;
}

export const MEMBERS: Subject = {
  name: "members",
  summary: "members that are removed and added",
  mechanism: "quorum writes",
  about: ["remove-member"],
  verbs,
  episodes: [REPLACED_MEMBER],
  whyMayReject,
  async finish(operator) {
    if (operator.session.hasStalled) return;
    await operator.stateOf(Members).add(operator.nodes.layout.storage);
  },
};
