/**
 * Requests that are made once, on a given connection, whatever their outcome. The steps that put
 * something inside an operation are made of these.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { ListOperation, OnConnection } from "../api/adapter.ts";
import type { CallingStep, VolumeOperation } from "../schedule/step.ts";
import { isRefusal } from "./miss.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";
import type { Sending, Volumes } from "./volumes.ts";

/** The attempts of one step. Each returns whether it has succeeded. */
export class SingleAttempts {
  /** The operations that the store did not carry out, which an operator would repeat. */
  readonly unfinished: VolumeOperation[] = [];

  constructor(
    readonly session: OperatorSession,
    readonly nodes: Nodes,
    readonly volumes: Volumes,
    readonly drawWrite: () => ListOperation,
  ) {}

  /** The field that names a connection, if the store has several. */
  on(connection: string): OnConnection {
    return this.session.connection.store.connections ? { connection } : {};
  }

  async perform(step: CallingStep, { overlaps, ...where }: Sending): Promise<boolean> {
    if (step.do === "read") return await this.readAll(where);
    if (step.do === "commit") return await this.#transact([this.drawWrite()], where);
    if (step.do === "heal") {
      return await this.nodes.tryToHeal([...this.session.health.faulty.keys()]) === undefined;
    }
    const miss = await this.volumes.performOnce(step, { ...where, ...overlaps && { overlaps } });
    // Nothing is promised of a volume or a mark once its removal has begun.
    if (isRefusal(miss) && step.do !== "delete" && step.do !== "expire") this.unfinished.push(step);
    return miss === undefined;
  }

  /** Reads every key of the first volume, until a read fails. */
  async readAll(where: OnConnection): Promise<boolean> {
    for (const operations of this.session.clients.workload.readsOfAll(FIRST_VOLUME)) {
      if (!await this.#transact(operations, where)) return false;
    }
    return true;
  }

  async #transact(operations: readonly ListOperation[], where: OnConnection): Promise<boolean> {
    const { clients } = this.session;
    if (!clients.volumes.includes(FIRST_VOLUME)) return false;
    let isOk: boolean | undefined;
    clients.run({ volume: FIRST_VOLUME, operations, ...where }, (end) => isOk = end !== undefined);
    await this.session.work(Infinity, () => isOk !== undefined);
    return isOk!;
  }
}
