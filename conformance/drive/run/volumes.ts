/**
 * What the operator does to volumes: it marks, backtracks, clones and deletes them.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { Reply, Requests } from "../protocol/protocol.ts";
import type { Claims } from "./claims.ts";
import type { Clients } from "./clients.ts";
import { compareNodes, readAll } from "./final_reads.ts";
import type { Nodes } from "./nodes.ts";
import { type Action, type Miss, missed, missOf, type Session } from "./session.ts";

/** A mark that has been set. */
interface Mark {
  /** The volume on which the mark was set, until that is deleted. */
  volume: string | undefined;
  /** The marks on the way to this one, and the mark itself. */
  readonly past: readonly string[];
}

/** The volumes of one run. Each action returns the reason if it did not happen. */
export class Volumes {
  readonly #session: Session;
  readonly #clients: Clients;
  readonly #nodes: Nodes;
  readonly #claims: Claims;
  /** The marks that were requested. A mark that has failed has only its name. */
  readonly #marks = new Map<string, Mark | undefined>();
  /** For each volume whose name is taken, the marks on the way to its state. */
  readonly #pasts = new Map<string, readonly string[]>([[FIRST_VOLUME, []]]);

  constructor(session: Session, nodes: Nodes, claims: Claims) {
    this.#session = session;
    this.#clients = session.clients;
    this.#nodes = nodes;
    this.#claims = claims;
  }

  /** Requests a volume action. After a failure, replaces a faulty writer, or else the connection. */
  async #attempt<Name extends Action>(f: Name, fields: Requests[Name]): Promise<Reply> {
    const { connections } = this.#clients;
    const reply = await this.#session.act(f, { ...fields, ...connections.next() });
    if (reply.outcome !== "failed") return reply;
    await this.#nodes.replaceFaultyWriter();
    if (this.#nodes.health.faulty.size === 0) connections.renew();
    return reply;
  }

  /** Retries a volume action while it fails. */
  #act<Name extends Action>(f: Name, fields: Requests[Name]): Promise<Reply> {
    return this.#nodes.insist(() => this.#attempt(f, fields));
  }

  /** Runs a maintenance operation. No store claims that it works during a fault. */
  async maintain(volume: string, operation: string): Promise<Miss | undefined> {
    const fields = { volume, operation };
    const isHealthy = this.#nodes.health.outOfService.size === 0;
    return missOf(
      await (isHealthy ? this.#act("maintain", fields) : this.#attempt("maintain", fields)),
    );
  }

  async mark(volume: string, mark: string): Promise<Miss | undefined> {
    if (this.#marks.has(mark)) return missed(`${mark} exists`);
    const reply = await this.#act("mark", { volume, mark });
    const past = [...this.#pasts.get(volume)!, mark];
    this.#marks.set(mark, reply.outcome === "ok" ? { volume, past } : undefined);
    if (reply.outcome === "ok") this.#pasts.set(volume, past);
    return missOf(reply);
  }

  /** Can a volume be restored to a mark: one of its own, or one that it has inherited? */
  #has(volume: string, mark: string): boolean {
    return this.#marks.get(mark)?.volume === volume ||
      this.#session.connection.store.inheritsMarks && this.#pasts.get(volume)!.includes(mark);
  }

  /**
   * Reads those of the named volumes that exist, and then runs `action`. Their clients wait until it
   * has ended, so that no commit falls between the reads and the action.
   */
  async readBefore<T>(named: readonly string[], action: () => Promise<T>): Promise<T> {
    const volumes = this.#clients.volumes.filter((volume) => named.includes(volume));
    const busy = this.#clients.busyVolumes.filter((volume) => named.includes(volume));
    for (const volume of busy) this.#clients.leaveIdle(volume);
    for (const volume of volumes) await this.#read(volume);
    const result = await action();
    for (const volume of busy) this.#clients.connect(volume);
    return result;
  }

  /** Stops the clients of a volume, and reads it. */
  async #quiesce(volume: string): Promise<void> {
    this.#clients.disconnect(volume);
    await this.#read(volume);
  }

  /** Waits for the open transactions of a volume, and reads every key on every node. */
  async #read(volume: string): Promise<void> {
    const session = this.#session;
    await session.drain(volume);
    const { health } = this.#nodes;
    // Under faults that it does not tolerate, a store that may read stale need never catch up.
    if (session.mayReadStale && !health.isTolerated) await compareNodes(session, health, volume);
    else await readAll(session, this.#claims, health, volume, session.timeout);
    await session.drain(volume);
  }

  /** Backtracks a volume. If the outcome is unknown, the volume is not used again. */
  async backtrack(volume: string, mark: string): Promise<Miss | undefined> {
    if (!this.#has(volume, mark)) return missed(`${volume} has no mark ${mark}`);
    await this.#quiesce(volume);
    const reply = await this.#act("backtrack", { volume, mark });
    this.#checkRestored(mark, reply);
    if (reply.outcome === "ok") this.#pasts.set(volume, this.#marks.get(mark)!.past);
    if (reply.outcome !== "unknown") this.#clients.connect(volume);
    return missOf(reply);
  }

  async clone(volume: string, as: string, mark: string | undefined): Promise<Miss | undefined> {
    if (this.#pasts.has(as)) return missed(`the name ${as} is taken`);
    if (mark && !this.#has(volume, mark)) return missed(`${volume} has no mark ${mark}`);
    this.#pasts.set(as, mark ? this.#marks.get(mark)!.past : this.#pasts.get(volume)!);
    const reply = await this.#act("clone", { volume, as, ...mark && { mark } });
    if (mark) this.#checkRestored(mark, reply);
    if (reply.outcome === "ok") this.#clients.connect(as);
    return missOf(reply);
  }

  /** A mark that cannot be restored although every node is in service has been lost. */
  #checkRestored(mark: string, { outcome, error }: Reply): void {
    if (outcome !== "failed" || this.#nodes.health.outOfService.size > 0) return;
    this.#claims.stall(`the mark ${mark} could not be restored`, error);
  }

  async delete(volume: string): Promise<Miss | undefined> {
    if (this.#clients.volumes.length === 1) return missed(`${volume} is the last volume`);
    await this.#quiesce(volume);
    const reply = await this.#act("delete", { volume });
    if (/failed|unsupported/.test(reply.outcome)) this.#clients.connect(volume);
    if (reply.outcome === "ok") this.#forget(volume);
    return missOf(reply);
  }

  #forget(volume: string): void {
    for (const mark of this.#marks.values()) if (mark?.volume === volume) mark.volume = undefined;
    if (this.#session.connection.store.reusesNames) this.#pasts.delete(volume);
  }
}
