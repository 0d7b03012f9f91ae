/**
 * What the operator does with a continuous backup: it notes moments, and later restores to their times.
 *
 * The store hears of a moment only when it is restored. The history has a moment as a mark that lasts from
 * the declared lag before its time until that time, and a restore as a clone of that mark.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { Reply } from "../api/adapter.ts";
import { REFUSED_RESTORE } from "../schedule/actions.ts";
import { impossible, isRefusal, type Miss, missOf } from "../schedule/miss.ts";
import type { ArchiveStep } from "../schedule/step.ts";
import { readAll } from "./final_reads.ts";
import type { Nodes } from "./nodes.ts";
import type { OperatorSession } from "./session.ts";

/** A time is a whole number of milliseconds, so a moment keeps this distance from its two ends. */
const ROUNDING_MS = 2;

/** The numbers in the names of restored volumes are above this number. */
const RESTORED_NAMES = 2000;

const ON_FIRST = { volume: FIRST_VOLUME };

/** The kind that a moment and its restores have in the history. */
export const KIND_OF_MOMENTS = "time";

/** The fields of a moment in the history. */
const markOf = (moment: string) => ({ ...ON_FIRST, mark: moment, kind: KIND_OF_MOMENTS });

/** The archive of the first volume, in one run. Each step returns the reason if it did not happen. */
export class Archive {
  /** True while the archiver is stopped. */
  isStopped = false;
  readonly #session: OperatorSession;
  readonly #nodes: Nodes;
  /** The time of each moment. Unit: milliseconds. */
  readonly #times = new Map<string, number>();
  /** The moments that have begun and not ended. */
  readonly #begun = new Set<string>();
  /** The moments that the schedule has restored from a whole archive. */
  readonly #restored = new Set<string>();
  #restores = 0;
  /** True once the archiver has been stopped, or an object could not be put back. */
  #mayHaveGap = false;

  constructor(session: OperatorSession, nodes: Nodes) {
    this.#session = session;
    this.#nodes = nodes;
  }

  async take(step: ArchiveStep): Promise<Miss | undefined> {
    if (!this.#session.clients.volumes.includes(FIRST_VOLUME)) {
      return impossible(`there is no ${FIRST_VOLUME}`);
    }
    switch (step.do) {
      case "begin-moment":
      case "moment":
        if (this.#times.has(step.moment)) return impossible(`${step.moment} exists`);
        if (!this.#begun.has(step.moment)) await this.#begin(step.moment);
        if (step.do === "moment") await this.#end(step.moment);
        return undefined;
      case "restore":
        return await this.#restore(step.moment, step.without);
      default:
        return await this.#switchArchiver(step.do);
    }
  }

  /** The steps that end a run: the archiver starts again, and each moment is restored that has not been. */
  get closingSteps(): ArchiveStep[] {
    const open = [...this.#times.keys()].filter((moment) => !this.#restored.has(moment));
    const restores = open.map((moment): ArchiveStep => ({ do: "restore", moment }));
    return this.isStopped ? [{ do: "start-archiver" }, ...restores] : restores;
  }

  async #begin(moment: string): Promise<void> {
    const { clients, connection: { store: { archive: { lagSeconds = 0 } } } } = this.#session;
    this.#begun.add(moment);
    clients.record({ type: "invoke", process: moment, f: "mark", ...markOf(moment) });
    await this.#session.pause(1000 * lagSeconds + ROUNDING_MS);
  }

  async #end(moment: string): Promise<void> {
    const { clients, connection } = this.#session;
    this.#times.set(moment, connection.timeOfDay);
    await this.#session.pause(ROUNDING_MS);
    clients.record({ type: "ok", process: moment, f: "mark", ...markOf(moment) });
  }

  async #switchArchiver(verb: "stop-archiver" | "start-archiver"): Promise<Miss | undefined> {
    const stops = verb === "stop-archiver";
    if (stops === this.isStopped) return undefined;
    this.#mayHaveGap = true;
    const ask = () =>
      this.#session.actAs(verb, ON_FIRST, "archiver", { ...ON_FIRST, runs: !stops });
    const miss = missOf(await this.#nodes.insist(ask));
    if (miss !== undefined) return miss;
    this.isStopped = stops;
    this.#session.count(verb);
    return undefined;
  }

  /** @param without The number of an archived object that is missing during the restore. */
  async #restore(moment: string, without: number | undefined): Promise<Miss | undefined> {
    const session = this.#session;
    if (!this.#times.has(moment)) return impossible(`there is no moment ${moment}`);
    if (without === undefined) this.#restored.add(moment);
    this.#restores++;
    const retried = this.#mayHaveGap ? [] : ["failed", "unknown"] as const;
    const reply = without === undefined
      ? await this.#nodes.insist(() => this.#attempt(moment), retried)
      : await this.#attemptWithout(moment, without);
    const miss = missOf(reply);
    if (!isRefusal(miss)) return miss;
    // An archive with a gap is exact, or refuses.
    if (without !== undefined || this.#mayHaveGap) {
      session.count(REFUSED_RESTORE);
      return undefined;
    }
    await session.giveUp({ awaited: "restore", mark: moment, error: reply.error });
    return miss;
  }

  async #attemptWithout(moment: string, number: number): Promise<Reply> {
    const session = this.#session;
    const hidden = await session.act("hide-object", { ...ON_FIRST, number });
    if (hidden.outcome !== "ok") return { ...hidden, outcome: "unsupported" };
    session.count("hide-object");
    const reply = await this.#attempt(moment);
    const returned = await session.actAs("return-object", ON_FIRST, "hide-object", ON_FIRST);
    this.#mayHaveGap ||= returned.outcome !== "ok";
    return reply;
  }

  /** Requests the present restore. A restored volume is read at once, and is not used again. */
  async #attempt(moment: string): Promise<Reply> {
    const session = this.#session;
    const as = `v${RESTORED_NAMES + this.#restores}`;
    const request = { ...ON_FIRST, as, time: this.#times.get(moment)! };
    const reply = await session.actAs("clone", { ...markOf(moment), as }, "restore", request);
    if (reply.outcome !== "ok") return reply;
    session.count("restore");
    if (!await readAll(session, as, session.recovery)) {
      const error = session.clients.answers.errorOf("read");
      await session.giveUp({ awaited: "read", volume: as, error });
    }
    return reply;
  }
}
