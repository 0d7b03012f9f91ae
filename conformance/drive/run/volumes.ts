/**
 * What the operator does to volumes: it marks, backtracks, clones, deletes and maintains them.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { canRestore, kindsFor, RESTORES } from "../api/kinds.ts";
import type { Reply, Requests } from "../api/adapter.ts";
import type { VolumeOperation } from "../schedule/step.ts";
import type { Clients } from "./clients.ts";
import { compareNodes, readAll } from "./final_reads.ts";
import { impossible, isRefusal, type Miss, missOf } from "../schedule/miss.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/** A mark that has been set. */
interface Mark {
  /** The volume on which the mark was set, until that is deleted. */
  volume: string | undefined;
  readonly kind: string | undefined;
  /** The earlier marks in this mark's history, and the mark itself. */
  readonly past: readonly string[];
}

/** The numbers in the names that the operator invents are above this number. */
const SPARE_NAMES = 1000;

/** How a request on a volume is sent. */
export type Sending = Omit<Requests["delete"], "volume">;

type Of<Verb> = VolumeOperation & { readonly do: Verb };

/** The volumes of one run. Each operation returns the reason if it did not happen. */
export class Volumes {
  readonly #session: OperatorSession;
  readonly #clients: Clients;
  readonly #nodes: Nodes;
  /** The marks that were requested. A mark that has failed or expired has only its name. */
  readonly #marks = new Map<string, Mark | undefined>();
  /** For each volume whose name is taken, the marks on the way to its state. */
  readonly #pasts = new Map<string, readonly string[]>([[FIRST_VOLUME, []]]);
  /** For each volume, the backtrack that may be half done, unless an attempt at it is under way. */
  readonly #halfDone = new Map<string, VolumeOperation>();
  #spareNames = 0;

  constructor(session: OperatorSession, nodes: Nodes) {
    this.#session = session;
    this.#clients = session.clients;
    this.#nodes = nodes;
  }

  /** Carries out an operation, and retries it while the store rejects it. */
  async perform(operation: VolumeOperation): Promise<Miss | undefined> {
    const reason = this.#whyImpossible(operation);
    if (reason !== undefined) return impossible(reason);
    if (operation.do === "maintain") return await this.#maintain(operation);
    if (operation.do === "backtrack" || operation.do === "delete") {
      this.#clients.suspend(operation.volume);
      await this.#read(operation.volume);
    }
    const reply = await this.#nodes.insist(() => this.#attempt(operation));
    const isUnchanged = reply.outcome === "failed" || reply.outcome === "unsupported";
    if (isUnchanged) this.#clients.resume(operation.volume);
    return await this.#conclude(operation, reply, reply.outcome === "failed");
  }

  /** Tries maintenance under load, and with the clients paused if the store rejects it. */
  async #maintain(operation: VolumeOperation): Promise<Miss | undefined> {
    // No store promises that maintenance works during a fault.
    const isTriedOnce = this.#session.health.outOfService.size > 0;
    const reply = await this.#attempt(operation);
    if (isTriedOnce || reply.outcome !== "failed") {
      return await this.#conclude(operation, reply, false);
    }
    return await this.#maintainAlone(operation);
  }

  /**
   * Retries maintenance while the clients of its volume wait, because it may lose every conflict with
   * their transactions.
   *
   * @param patience How long to retry. Unit: milliseconds.
   */
  #maintainAlone(operation: VolumeOperation, patience?: () => number): Promise<Miss | undefined> {
    return this.#withoutClients([operation.volume], async () => {
      await this.#session.drain(operation.volume);
      const reply = await this.#nodes.insist(() => this.#attempt(operation), ["failed"], patience);
      return await this.#conclude(operation, reply, false);
    });
  }

  /**
   * The operations that restore every mark that should still exist, the newest first, by each of its
   * kinds: backtracks, or else clones. Pass each operation to {@link restore} before taking the next.
   */
  *restores(): Iterable<Of<"backtrack" | "clone">> {
    const { store } = this.#session.connection;
    for (const [mark, made] of [...this.#marks].reverse()) {
      const verb = RESTORES.find((one) => canRestore(one, made?.kind, store));
      if (verb === undefined) continue;
      const kinds = kindsFor(verb, made?.kind, store);
      for (const kind of kinds.length > 0 ? kinds : [undefined]) {
        const volume = this.#clients.volumes.find((one) => this.#has(one, mark));
        if (volume === undefined) break;
        const fields = { volume, mark, ...kind && { kind } };
        yield verb === "clone"
          ? { do: verb, as: `v${this.#newNumber()}`, ...fields }
          : { do: verb, ...fields };
      }
    }
  }

  /** Carries out one of the {@link restores}. No transaction may be open. */
  async restore(operation: Of<"backtrack" | "clone">): Promise<Miss | undefined> {
    if (operation.do === "clone") {
      const reply = await this.#nodes.insist(() => this.#attempt(operation), ["failed", "unknown"]);
      return await this.#conclude(operation, reply, true);
    }
    this.#clients.suspend(operation.volume);
    const miss = await this.repeat(operation);
    if (miss?.kind === "unsupported") this.#clients.resume(operation.volume);
    return miss;
  }

  #newNumber(): number {
    this.#spareNames++;
    return SPARE_NAMES + this.#spareNames;
  }

  /** Makes one attempt at an operation on a connection, even while transactions are open. */
  async performOnce(operation: VolumeOperation, where: Sending): Promise<Miss | undefined> {
    const reason = this.#whyImpossible(operation);
    if (reason !== undefined) return impossible(reason);
    const { do: f, ...fields } = operation;
    if (f === "delete") this.#clients.suspend(operation.volume);
    const reply = await this.#session.act(f, { ...fields, ...where } as never);
    const isUnchanged = reply.outcome === "failed" || reply.outcome === "unsupported";
    if (f === "delete" && isUnchanged) this.#clients.resume(operation.volume);
    if (f === "backtrack" && reply.outcome === "unknown") {
      this.#clients.suspend(operation.volume);
      this.#halfDone.set(operation.volume, operation);
    }
    return await this.#conclude(operation, reply, false);
  }

  /**
   * Carries out an operation again that a fault has interrupted. A backtrack must succeed in the
   * store's time to recover, because its volume is of no use until then. Any other operation is
   * repeated on a store that has committed again, so it gets only one timeout.
   */
  async repeat(operation: VolumeOperation): Promise<Miss | undefined> {
    const session = this.#session;
    if (operation.do === "maintain") {
      return await this.#maintainAlone(operation, () => session.timeout);
    }
    const attempt = () => this.#attempt(operation);
    if (operation.do !== "backtrack") {
      const reply = await this.#nodes.insist(attempt, ["failed"], () => session.timeout);
      const miss = await this.#conclude(operation, reply, false);
      const isNamed = operation.do === "mark" || operation.do === "clone";
      if (!isNamed || !isRefusal(miss)) return miss;
      // A store may reject the name that the interrupted attempt has taken, but must accept a new name.
      return await this.#performUnderNewName(operation) ??
        impossible(`it could not be repeated: ${miss!.reason}`);
    }
    const reply = await this.#nodes.insist(attempt, ["failed", "unknown"]);
    return await this.#conclude(operation, reply, true);
  }

  /**
   * Makes one more attempt at each backtrack that may be half done. Returns true if any succeeded.
   * Each volume stays out of use until {@link repeat} has ended its backtrack.
   */
  async finishBacktracks(): Promise<boolean> {
    const outcomes = [];
    for (const operation of [...this.#halfDone.values()]) {
      outcomes.push((await this.#attempt(operation)).outcome);
    }
    return outcomes.includes("ok");
  }

  /** Makes a mark or a clone under a name that no step has. The clone is only read. */
  async #performUnderNewName(operation: VolumeOperation): Promise<Miss | undefined> {
    const number = this.#newNumber();
    if (operation.do !== "clone") {
      return await this.perform({ ...operation, mark: `m${number}` } as Of<"mark">);
    }
    const miss = await this.perform({ ...operation, as: `v${number}` });
    if (miss === undefined) this.#clients.leaveIdle(`v${number}`);
    return miss;
  }

  #whyImpossible(operation: VolumeOperation): string | undefined {
    const { volume } = operation;
    if (!this.#clients.volumes.includes(volume)) return `there is no volume ${volume}`;
    if (operation.do === "maintain") return undefined;
    if (operation.do === "delete") {
      return this.#clients.volumes.length === 1 ? `${volume} is the last volume` : undefined;
    }
    const { mark } = operation;
    if (operation.do === "mark") return this.#marks.has(mark!) ? `${mark} exists` : undefined;
    if (operation.do === "clone" && this.#pasts.has(operation.as)) {
      return `the name ${operation.as} is taken`;
    }
    if (mark === undefined) return undefined;
    if (!this.#has(volume, mark)) return `${volume} has no mark ${mark}`;
    const { kind } = this.#marks.get(mark)!;
    const { store } = this.#session.connection;
    if (operation.do === "expire" || canRestore(operation.do, kind, store)) return undefined;
    return `no ${operation.do} restores a mark of the kind ${kind}`;
  }

  /** Can a volume be restored to a mark, which it has either set or inherited? */
  #has(volume: string, mark: string): boolean {
    if (this.#marks.get(mark) === undefined) return false;
    return this.#marks.get(mark)!.volume === volume ||
      this.#session.connection.store.inheritsMarks && this.#pasts.get(volume)!.includes(mark);
  }

  /** Sends one request. After a failure, replaces a faulty writer, or else the connection. */
  async #attempt(operation: VolumeOperation): Promise<Reply> {
    const { do: f, ...fields } = operation;
    const { connections } = this.#clients;
    const wasHalfDone = f === "backtrack" && this.#halfDone.delete(fields.volume);
    const reply = await this.#session.act(f, { ...fields, ...connections.next() });
    if (reply.outcome === "ok" || reply.outcome === "unsupported") return reply;
    if (wasHalfDone || f === "backtrack" && reply.outcome === "unknown") {
      this.#halfDone.set(fields.volume, operation);
    }
    await this.#nodes.replaceFaultyWriter();
    if (this.#session.health.faulty.size === 0) connections.renew();
    return reply;
  }

  /** @param isExhausted True if the store has had its whole time to carry out the operation. */
  async #conclude(operation: VolumeOperation, reply: Reply, isExhausted: boolean) {
    const miss = missOf(reply);
    if (operation.do === "mark") this.#endMark(operation as Of<"mark">, reply);
    if (operation.do === "clone") this.#endClone(operation, reply);
    const mayHaveHappened = reply.outcome === "ok" || reply.outcome === "unknown";
    if (operation.do === "expire" && mayHaveHappened) this.#marks.set(operation.mark, undefined);
    if (miss === undefined) {
      this.#session.count(operation.do);
      const isUnderLoad = operation.do === "maintain" && this.#clients.load.clients > 0;
      if (isUnderLoad && this.#clients.loadWatch.hasOverlapped) this.#session.count("overlap");
      if (operation.do === "backtrack") this.#endBacktrack(operation as Of<"backtrack">);
      if (operation.do === "delete") this.#forget(operation.volume);
    }
    const mark = operation.do === "backtrack" || operation.do === "clone"
      ? operation.mark
      : undefined;
    const isHealthy = this.#session.health.outOfService.size === 0;
    if (mark && isRefusal(miss) && isExhausted && isHealthy) {
      await this.#session.giveUp({ awaited: "restore", mark, error: reply.error });
    }
    return miss;
  }

  #endMark({ volume, mark, kind }: Of<"mark">, { outcome }: Reply): void {
    const past = [...this.#pasts.get(volume)!, mark];
    this.#marks.set(mark, outcome === "ok" ? { volume, kind, past } : undefined);
    if (outcome === "ok") this.#pasts.set(volume, past);
  }

  #endBacktrack({ volume, mark }: Of<"backtrack">): void {
    this.#pasts.set(volume, this.#marks.get(mark)!.past);
    this.#clients.connect(volume);
  }

  #endClone({ volume, as, mark }: Of<"clone">, { outcome }: Reply): void {
    this.#pasts.set(as, mark ? this.#marks.get(mark)!.past : this.#pasts.get(volume)!);
    if (outcome === "ok") this.#clients.connect(as);
  }

  #forget(volume: string): void {
    this.#clients.disconnect(volume);
    for (const mark of this.#marks.values()) if (mark?.volume === volume) mark.volume = undefined;
    if (this.#session.connection.store.reusesNames) this.#pasts.delete(volume);
  }

  /**
   * Reads the named volumes that exist, and then runs `action`. Their clients wait until it has ended,
   * so that no commit falls between the reads and the action.
   */
  readBefore<T>(named: readonly string[], action: () => Promise<T>): Promise<T> {
    const volumes = this.#clients.volumes.filter((volume) => named.includes(volume));
    return this.#withoutClients(volumes, async () => {
      for (const volume of volumes) await this.#read(volume);
      return await action();
    });
  }

  /** Runs `action` while the clients of the named volumes begin no transaction. */
  async #withoutClients<T>(named: readonly string[], action: () => Promise<T>): Promise<T> {
    const busy = this.#clients.busyVolumes.filter((volume) => named.includes(volume));
    for (const volume of busy) this.#clients.leaveIdle(volume);
    const result = await action();
    for (const volume of busy) this.#clients.connect(volume);
    return result;
  }

  /** Waits for the open transactions of a volume, and reads every key on every node. */
  async #read(volume: string): Promise<void> {
    const session = this.#session;
    await session.drain(volume);
    // Under faults that it does not tolerate, a store that may read stale need never catch up.
    if (session.mayReadStale && !session.health.isTolerated) await compareNodes(session, volume);
    else await readAll(session, volume, session.timeout);
    await session.drain(volume);
  }
}
