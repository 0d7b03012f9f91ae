/**
 * The operator of a run: takes the steps of a schedule while the clients work.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { Connection } from "../store/connection.ts";
import { type Hazard, isFault } from "../schedule/faults.ts";
import { Layout } from "../schedule/node_sets.ts";
import { discardedDuring, type Schedule, withLosableSets } from "../schedule/schedule.ts";
import { Claims } from "./claims.ts";
import { Clients } from "./clients.ts";
import type { Seat } from "./crowd.ts";
import { readAll } from "./final_reads.ts";
import { Health } from "./health.ts";
import type { Journal } from "./journal.ts";
import { Members } from "./members.ts";
import { Nodes } from "./nodes.ts";
import type { Plan } from "../schedule/plan.ts";
import { type Miss, missed, missOf, Session, unsupported } from "./session.ts";
import { Volumes } from "./volumes.ts";

const NO_INSTANCE = "no other instance took over, and `instances` in the hello declares none";

/** Drives a store that was just reset. */
export class Operator {
  readonly clients: Clients;
  readonly claims: Claims;
  readonly nodes: Nodes;
  /** How often maintenance ran, the connection in use changed, and the members changed. */
  readonly hazards = new Map<Hazard, number>();
  readonly #session: Session;
  readonly #volumes: Volumes;
  readonly #members: Members;

  constructor(connection: Connection, plan: Plan, history: Journal, seat: Seat) {
    const { store } = connection;
    const health = new Health(new Layout(store.nodes), store.tolerates);
    this.clients = new Clients(connection, history, plan, (one) => this.claims.checkQuorum(one));
    this.claims = new Claims(store, health, history);
    this.#session = new Session(connection, this.clients, seat);
    this.nodes = new Nodes(this.#session, health, this.claims, plan.seed);
    this.#volumes = new Volumes(this.#session, this.nodes, this.claims);
    this.#members = new Members(this.#session, this.nodes, (hazard) => this.#count(hazard));
  }

  /** Numbers the nodes starting with the writer, and connects the clients. */
  async begin(): Promise<void> {
    const { connection, recovery } = this.#session;
    const writer = await this.#session.retry(recovery, () => this.nodes.writer());
    this.nodes.health.layout = new Layout(connection.store.nodes, writer);
    this.clients.connect(FIRST_VOLUME);
  }

  /**
   * Takes a step of the schedule. Returns the reason if the step did not happen.
   *
   * @param later The steps that follow. If they discard commits while this step keeps a node out of
   * service, this is the last chance to see whether that node has those commits.
   */
  async take(step: string, later: Schedule): Promise<Miss | undefined> {
    const { readsOnEveryNode } = this.#session.connection.store;
    const toRead = readsOnEveryNode ? discardedDuring(step, later) : [];
    const excuse = this.#whyMayMiss(step);
    const miss = await this.#volumes.readBefore(toRead, () => this.#take(step));
    if (miss === undefined || miss.isUnsupported || excuse === undefined) return miss;
    return unsupported(`${excuse} (${miss.reason})`);
  }

  /** Why the store's claims do not promise that a step is possible under the present faults. */
  #whyMayMiss(step: string): string | undefined {
    const { faulty, outOfService, removed, isTolerated } = this.nodes.health;
    if (step === "failover" && outOfService.size > 0) {
      return "the store takes no failover during a fault";
    }
    if (step.startsWith("maintain") && outOfService.size > 0) {
      return "the store takes no maintenance during a fault";
    }
    const hasFault = step.startsWith("add-member")
      ? faulty.keys().some((node) => !removed.has(node))
      : step.startsWith("remove-member") && faulty.size > 0;
    if (hasFault) return "the store takes no change of members during a fault";
    if (!step.endsWith(" writer")) return undefined;
    if (!isTolerated) return "the store has no writer without a quorum";
    return this.nodes.hasWriterLeft ? undefined : NO_INSTANCE;
  }

  async #take(step: string): Promise<Miss | undefined> {
    const { nodes } = this;
    const { store } = this.#session.connection;
    const [verb = "", word = "", name = "", mark] = withLosableSets(step, store).split(" ");
    if (verb === "commit") return await this.#commit(Number(word));
    if (["clients", "cross-reads", "full-load", "wait"].includes(verb)) {
      await this.#takeWorkloadStep(verb, Number(word));
      return undefined;
    }
    if (verb === "use") return this.#use(word);
    if (verb === "heal") return await nodes.heal(await nodes.select(word));
    if (verb === "remove-member") return await this.#members.remove(await nodes.select(word));
    if (verb === "add-member") return await this.#members.add(await nodes.select(word));
    if (isFault(verb)) return await nodes.harm(verb, await nodes.select(word));
    const volume = word || FIRST_VOLUME;
    if (!this.clients.volumes.includes(volume)) return missed(`there is no volume ${volume}`);
    if (verb === "idle") {
      this.clients.leaveIdle(volume);
      return undefined;
    }
    if (verb === "failover") {
      // During an election nobody may answer, and a second failover does no harm.
      return missOf(await nodes.insist(() => nodes.failOver(), ["failed", "unknown"]));
    }
    if (verb === "maintain") return await this.#maintain(volume, name);
    if (verb === "mark") return await this.#volumes.mark(volume, name);
    if (verb === "backtrack") return await this.#volumes.backtrack(volume, name);
    if (verb === "clone") return await this.#volumes.clone(volume, name, mark);
    return await this.#volumes.delete(volume);
  }

  #use(connection: string): undefined {
    const { connections } = this.clients;
    if (connection !== connections.inUse) this.#count("use");
    connections.inUse = connection;
  }

  async #maintain(volume: string, operation: string): Promise<Miss | undefined> {
    const miss = await this.#volumes.maintain(volume, operation);
    if (miss === undefined) this.#count("maintain");
    return miss;
  }

  #count(hazard: Hazard): void {
    this.hazards.set(hazard, (this.hazards.get(hazard) ?? 0) + 1);
  }

  async #takeWorkloadStep(verb: string, count: number): Promise<void> {
    if (verb === "clients") this.clients.active = count;
    else if (verb === "cross-reads") this.clients.hasCrossReads = true;
    else if (verb === "full-load") this.#session.isFullLoad = true;
    else await this.#session.work(count / 100 * this.#session.timeout);
  }

  /** Heals and adds every node, commits on every volume, and reads everything. */
  async finish(): Promise<void> {
    const { clients, claims, nodes } = this;
    const session = this.#session;
    await nodes.heal([...nodes.health.faulty.keys()]);
    if (!claims.hasStalled) await this.#members.add(nodes.health.layout.all);
    if (!claims.hasStalled) await this.#commit(1);
    clients.active = 0;
    // On a slow store, the reads would time out behind the transactions that are still open.
    await session.drain();
    await this.#readEverything();
  }

  /** Restarts every node and reads everything again, because a cache can hide what a disk has lost. */
  async readAfterRestart(): Promise<void> {
    if (this.claims.hasStalled || !this.#session.connection.can("crash")) return;
    const all = await this.nodes.select("all");
    const miss = await this.nodes.harm("crash", all);
    if (all.length > 0 && miss?.isUnsupported === false) {
      this.claims.doubt ??= `the closing restart did not happen: ${miss.reason}`;
    }
    await this.finish();
  }

  async #readEverything(): Promise<void> {
    const { clients, claims, nodes } = this;
    const session = this.#session;
    if (clients.volumes.includes(FIRST_VOLUME)) await nodes.writer();
    for (const volume of clients.volumes) {
      const patience = claims.hasStalled ? session.timeout : session.recovery;
      const since = session.connection.now;
      const isRead = await readAll(session, claims, nodes.health, volume, patience);
      if (isRead) continue;
      // A store may still commit after a disk fault, and give up a moment later.
      if (!claims.hasStalled && await nodes.revive(since)) return await this.finish();
      const error = clients.answers.errorOf("read");
      claims.stall(`${volume} answered no read`, error, { volume, kind: "read" });
    }
    await session.drain();
  }

  /**
   * Waits for `count` commits on each volume that is not idle, or only on the first volume during
   * faults. If commits stop, reports a stall, unless the faults exceed the store's tolerance.
   * Without a quorum it gives up after one timeout.
   */
  async #commit(count: number): Promise<Miss | undefined> {
    const { clients, nodes: { health } } = this;
    const { active, commits } = clients;
    const volumes = clients.busyVolumes.filter((one) =>
      health.outOfService.size === 0 || one === FIRST_VOLUME
    );
    const before = new Map(commits);
    const made = (volume: string) => (commits.get(volume) ?? 0) - (before.get(volume) ?? 0);
    const total = () => volumes.reduce((sum, one) => sum + Math.min(count, made(one)), 0);
    clients.active ||= 1;
    this.#session.renewAllowance();
    await this.nodes.replaceFaultyWriter();
    let isLive = true;
    while (isLive && total() < count * volumes.length) {
      const old = total();
      isLive = await this.#awaitProgress(() => total() > old);
    }
    clients.active = active;
    if (isLive || !health.isTolerated) return undefined;
    if (!this.nodes.hasWriterLeft) return unsupported(NO_INSTANCE);
    const volume = volumes.find((one) => made(one) < count)!;
    const error = clients.answers.errorOf("append");
    this.claims.stall(`${volume} acknowledged no commit`, error, { volume, kind: "append" });
    return undefined;
  }

  /** Waits for `hasProgressed`, and helps the store meanwhile. Returns false if it gives up. */
  async #awaitProgress(hasProgressed: () => boolean): Promise<boolean> {
    const session = this.#session;
    let since = session.connection.now;
    for (;;) {
      if (await session.work(session.timeout / 2, hasProgressed)) {
        session.renewAllowance();
        return true;
      }
      if (await this.nodes.revive(since)) since = session.connection.now;
      else if (session.isOverdue(since, this.nodes.patience)) return false;
      await this.nodes.replaceFaultyWriter();
      if (this.nodes.health.faulty.size === 0) this.clients.connections.renew();
    }
  }
}
