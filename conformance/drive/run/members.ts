/**
 * What the operator does to the members of a store: it removes declared nodes, and adds them again
 * with an empty disk. A replacement is a removal and then an addition.
 *
 * @module
 */
import { impossible, type Miss, missOf, unsupported } from "../schedule/miss.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/** The changes of members in one run. Each method returns the reason if its change did not happen. */
export class Members {
  readonly #session: OperatorSession;
  readonly #nodes: Nodes;

  constructor(session: OperatorSession, nodes: Nodes) {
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
