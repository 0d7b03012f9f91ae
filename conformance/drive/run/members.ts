/**
 * What the operator does to the members of a store: it removes declared nodes, and adds them again
 * with an empty disk. A replacement is a removal and then an addition.
 *
 * @module
 */
import type { Hazard } from "../schedule/faults.ts";
import type { Nodes } from "./nodes.ts";
import { type Miss, missed, missOf, type Session, unsupported } from "./session.ts";

/** The changes of members of one run. Each returns the reason if it did not happen. */
export class Members {
  readonly #session: Session;
  readonly #nodes: Nodes;
  readonly #onChange: (hazard: Hazard) => void;

  /** @param onChange Called for each step that has changed the members. */
  constructor(session: Session, nodes: Nodes, onChange: (hazard: Hazard) => void) {
    this.#session = session;
    this.#nodes = nodes;
    this.#onChange = onChange;
  }

  /** Removes the named storage nodes, one after another. A wiped node is left to its repair. */
  async remove(named: readonly string[]): Promise<Miss | undefined> {
    const { health, health: { layout, faulty, removed } } = this.#nodes;
    const nodes = named.filter((node) =>
      layout.all.includes(node) && faulty.get(node) !== "wipe" && removed.get(node) !== "ok"
    );
    if (nodes.length === 0) return missed("no such node is a member");
    if (!health.canLose(nodes)) return unsupported("the store does not claim to survive that");
    for (const node of nodes) {
      const miss = await this.#remove(node);
      if (miss !== undefined) return miss;
    }
    this.#onChange("remove-member");
    return undefined;
  }

  async #remove(node: string): Promise<Miss | undefined> {
    const { removed } = this.#nodes.health;
    let mayBeRemoved = removed.has(node);
    const attempt = async () => {
      removed.set(node, "unknown");
      const reply = await this.#session.act("remove-member", { node });
      mayBeRemoved ||= reply.outcome === "unknown";
      if (reply.outcome === "ok") removed.set(node, "ok");
      else if (!mayBeRemoved) removed.delete(node);
      await this.#nodes.replaceFaultyWriter();
      return reply;
    };
    return missOf(await this.#nodes.insist(attempt, ["failed", "unknown"]));
  }

  /** Wipes those of the named nodes that may have been removed, and adds them to the members. */
  async add(named: readonly string[]): Promise<Miss | undefined> {
    const nodes = named.filter((node) => this.#nodes.health.removed.has(node));
    if (nodes.length === 0) return undefined;
    let miss: Miss | undefined;
    await this.#session.retry(this.#nodes.patience, async () => {
      miss = await this.#nodes.wipe(nodes);
      return miss === undefined;
    });
    miss ??= await this.#nodes.heal(nodes);
    if (miss !== undefined) return miss;
    const isAdded = nodes.every((node) => !this.#nodes.health.removed.has(node));
    if (!isAdded) return missed("the node did not join while other nodes had faults");
    this.#onChange("add-member");
    return undefined;
  }
}
