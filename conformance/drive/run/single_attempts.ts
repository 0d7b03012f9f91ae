/**
 * Requests that are made once, on a given connection, whatever their outcome.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { ListOperation, OnConnection } from "../api/adapter.ts";
import { impossible, type Miss } from "../schedule/miss.ts";
import type { NodeSet } from "../schedule/node_sets.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";
import type { Sending, Volumes } from "./volumes.ts";
import { isOnVolume, type Step } from "../schedule/step.ts";

/** The parts of the operator that make requests. */
export interface RequestSenders {
  readonly session: OperatorSession;
  readonly nodes: Nodes;
  readonly volumes: Volumes;
  /** Performs an operation as a step of its own would, with retries. */
  perform(operation: Step): Promise<Miss | undefined>;
}

const FAILED: Miss = { kind: "failed", reason: "the transaction has failed" };

/** The attempts of one step. Each method returns the reason if its attempt did not succeed. */
export class SingleAttempts {
  /** True once the store has given no answer for its whole time to recover. */
  hasHung = false;

  constructor(readonly senders: RequestSenders, readonly drawWrite: () => ListOperation) {}

  /** Makes one attempt. A restart includes reads, because a store may recover only at its first request. */
  async perform(
    operation: Step,
    { overlaps, ...where }: Sending,
  ): Promise<Miss | undefined> {
    const { volumes } = this.senders;
    if (operation.do === "read") return await this.#readAll(where);
    if (operation.do === "commit") return await this.#transact([this.drawWrite()], where);
    if (isOnVolume(operation)) {
      return await volumes.performOnce(operation, { ...where, ...overlaps && { overlaps } });
    }
    if (operation.do !== "heal") return await this.senders.perform(operation);
    return await this.restart(operation.on!) ?? await this.#readAll(where);
  }

  /** Asks once for the return of some nodes. */
  async restart(set: NodeSet): Promise<Miss | undefined> {
    const { session, nodes } = this.senders;
    const named = await nodes.selectToHeal(set);
    return await nodes.tryToHeal(named.filter((node) => session.health.faulty.has(node)));
  }

  /** Like {@link perform}, but waits for a store that has missed a client's timeout, and may only be slow. */
  async performPatiently(
    operation: Step,
    where: OnConnection,
  ): Promise<Miss | undefined> {
    const { session } = this.senders;
    const { answers } = session.recorder;
    const miss = await this.perform(operation, where);
    if (miss === undefined || !answers.isSilent) return miss;
    const answer = await session.retry(() => session.recovery, async () => {
      const ofReads = await this.#readAll(where);
      return !answers.isSilent && { ofReads };
    });
    this.hasHung ||= answer === undefined;
    const endsWithReads = operation.do === "heal" || operation.do === "read";
    return answer && endsWithReads ? answer.ofReads : miss;
  }

  /** Reads every key of the first volume, until a read fails. */
  async #readAll(where: OnConnection): Promise<Miss | undefined> {
    for (const operations of this.senders.session.clients.workload.readsOfAll(FIRST_VOLUME)) {
      const miss = await this.#transact(operations, where);
      if (miss !== undefined) return miss;
    }
    return undefined;
  }

  async #transact(operations: readonly ListOperation[], where: OnConnection) {
    const { session, session: { clients, recorder } } = this.senders;
    if (!clients.volumes.includes(FIRST_VOLUME)) return impossible(`there is no ${FIRST_VOLUME}`);
    let isOk: boolean | undefined;
    recorder.run({ volume: FIRST_VOLUME, operations, ...where }, (end) => isOk = end !== undefined);
    await session.work(Infinity, () => isOk !== undefined);
    return isOk ? undefined : FAILED;
  }
}
