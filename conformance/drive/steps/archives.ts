/**
 * What the operator does with a continuous backup: it notes moments, and later restores to their times.
 *
 * The store hears of a moment only when it is restored. The history has a moment as a mark that lasts from
 * the declared lag before its time until that time, and a restore as a clone of that mark.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { Reply, Store } from "../api/adapter.ts";
import { KIND_OF_MOMENTS, REFUSED_RESTORE } from "../run/mechanisms.ts";
import { impossible, isRefusal, type Miss, missOf, REJECTED_BESIDE } from "../schedule/miss.ts";
import { readAll } from "../run/final_reads.ts";
import type { Nodes } from "../run/nodes.ts";
import type { OperatorSession } from "../run/session.ts";
import { Clocks } from "./clocks.ts";
import type { Draft, Episode, Move } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import { commitStep, meanwhile } from "./walk.ts";
import type { Operator } from "../run/operator.ts";
import { whyNoRequest } from "../schedule/support.ts";
import { HEAL_ALL, type Schedule, type Step, type StepArguments } from "../schedule/step.ts";

/** A time is a whole number of milliseconds, so a moment keeps this distance from its two ends. */
const ROUNDING_MS = 2;

/** The numbers in the names of restored volumes are above this number. */
const RESTORED_NAMES = 2000;

const ON_FIRST = { volume: FIRST_VOLUME };

/** The fields of a moment in the history. */
const markOf = (moment: string) => ({ ...ON_FIRST, mark: moment, kind: KIND_OF_MOMENTS });

/** The archive of the first volume, in one run. Each step returns the reason if it did not happen. */
class Archive {
  /** True while the archiver is stopped. */
  isStopped = false;
  readonly #session: OperatorSession;
  readonly #nodes: Nodes;
  readonly #clocks: Clocks;
  /** The time of each moment. Unit: milliseconds. */
  readonly #times = new Map<string, number>();
  /** The moments that have begun and not ended. */
  readonly #begun = new Set<string>();
  /** The moments that the schedule has restored from a whole archive. */
  readonly #restored = new Set<string>();
  #restores = 0;
  /** True once the archiver has been stopped, or an object could not be put back. */
  #mayHaveGap = false;

  constructor(operator: Operator) {
    this.#session = operator.session;
    this.#nodes = operator.nodes;
    this.#clocks = operator.stateOf(Clocks);
  }

  /** Begins a moment unless it has begun, and notes its time if `ends`. */
  async note(moment: string, ends: boolean): Promise<Miss | undefined> {
    if (this.#times.has(moment)) return impossible(`${moment} exists`);
    if (!this.#begun.has(moment)) await this.#begin(moment);
    if (ends) await this.#end(moment);
    return undefined;
  }

  /** The steps that end a run: the archiver starts again, and each moment is restored that has not been. */
  get closingSteps(): Schedule {
    const open = [...this.#times.keys()].filter((moment) => !this.#restored.has(moment));
    const restores = open.map((moment) => ({ do: "restore", moment }));
    return this.isStopped ? [{ do: "start-archiver" }, ...restores] : restores;
  }

  async #begin(moment: string): Promise<void> {
    const { recorder, connection: { store: { archive: { lagSeconds = 0 } } } } = this.#session;
    this.#begun.add(moment);
    recorder.record({ type: "invoke", process: moment, f: "mark", ...markOf(moment) });
    await this.#session.pause(1000 * lagSeconds + ROUNDING_MS);
  }

  async #end(moment: string): Promise<void> {
    const { recorder, connection } = this.#session;
    this.#times.set(moment, connection.timeOfDay);
    await this.#session.pause(ROUNDING_MS);
    recorder.record({ type: "ok", process: moment, f: "mark", ...markOf(moment) });
  }

  async switchArchiver(verb: string): Promise<Miss | undefined> {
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
  async restore(moment: string, without: number | undefined): Promise<Miss | undefined> {
    const session = this.#session;
    if (!this.#times.has(moment)) return impossible(`there is no moment ${moment}`);
    if (this.#isAmbiguous(moment)) return impossible(`a clock step has made ${moment} ambiguous`);
    if (!session.health.isTolerated) return impossible("no restored volume could be read now");
    if (without === undefined) this.#restored.add(moment);
    this.#restores++;
    // An archive with a gap, or with times from a wrong clock, is exact or refuses.
    const mayRefuse = () => without !== undefined || this.#mayHaveGap || this.#clocks.haveStepped;
    const retried = mayRefuse() ? [] : ["failed", "unknown"] as const;
    const reply = without === undefined
      ? await this.#nodes.insist(() => this.#attempt(moment), retried)
      : await this.#attemptWithout(moment, without);
    const miss = missOf(reply);
    if (!isRefusal(miss)) return miss;
    if (mayRefuse()) {
      session.count(REFUSED_RESTORE);
      return undefined;
    }
    await session.giveUp({ awaited: "restore", mark: moment, error: reply.error });
    return miss;
  }

  #isAmbiguous(moment: string): boolean {
    const { lagSeconds = 0 } = this.#session.connection.store.archive;
    const time = this.#times.get(moment)!;
    return this.#clocks.isAmbiguous(time - 1000 * lagSeconds, time + 1000 * lagSeconds);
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
      const error = session.recorder.answers.errorOf("read");
      await session.giveUp({ awaited: "read", volume: as, error });
    }
    return reply;
  }
}

/** Takes a step on the archive, unless the first volume is gone. */
function onArchive<Own extends Step>(
  take: (archive: Archive, step: Own) => Promise<Miss | undefined>,
) {
  return (step: Own, operator: Operator) =>
    operator.session.clients.volumes.includes(FIRST_VOLUME)
      ? take(operator.stateOf(Archive), step)
      : impossible(`there is no ${FIRST_VOLUME}`);
}

/** The most moments of a drawn run. Each costs the store's lag, and a restore. */
const MOST_MOMENTS = 6;

/** How many moments a draft has. They are numbered from 1. */
const momentsIn = (draft: Draft) => Number(draft.lastOf("moment")?.moment?.slice(1) ?? 0);

const isStoppedIn = (draft: Draft) =>
  draft.lastOf("stop-archiver", "start-archiver")?.do === "stop-archiver";

/** A store declares the lag of its archive only for a time in which it commits without faults. */
function drawMoment(draft: Draft): StepArguments | undefined {
  const isCommitting = draft.health.outOfService.size === 0 &&
    ["commit", "begin", "prepare"].includes(draft.steps.at(-1)?.do ?? "");
  const number = momentsIn(draft) + 1;
  return isCommitting && number <= MOST_MOMENTS ? { moment: `t${number}` } : undefined;
}

function drawRestore(draft: Draft): StepArguments | undefined {
  if (momentsIn(draft) === 0 || !draft.health.isTolerated) return undefined;
  const moment = `t${draft.upTo(momentsIn(draft))}`;
  return draft.chance(0.5) ? { moment } : { moment, without: draft.between(1, 50) };
}

const whyNoRestore = (store: Store) => whyNoRequest("restore", store);

const OF_ARCHIVER = {
  request: "archiver",
  whyUnavailable: whyNoRestore,
  take: onArchive((archive, step) => archive.switchArchiver(step.do)),
};

const verbs = [
  verb({
    name: "begin-moment",
    takes: ["moment"],
    example: "begin-moment t1",
    meaning: "waits for the archive's lag; the commits after that may be missing from the moment",
    request: "restore",
    take: onArchive((archive, { moment }) => archive.note(moment, false)),
  }),
  verb({
    name: "moment",
    takes: ["moment"],
    example: "moment t1",
    meaning: "waits for the archive's lag, unless the moment has begun, and notes the time",
    request: "restore",
    move: { kind: "operation", draw: drawMoment },
    // Every run restores its moments at its end.
    actionOf: () => "restore",
    inWords: ({ moment }) => `Note the time as ${moment}.`,
    take: onArchive((archive, { moment }) => archive.note(moment, true)),
  }),
  verb({
    name: "restore",
    takes: ["moment", "without?"],
    example: "restore t1 without 3",
    meaning:
      "restores `v1` to a moment, optionally while the fourth newest archived object is missing, and reads it",
    title: "restore to a time",
    request: "restore",
    isAnnounced: true,
    move: { kind: "operation", draw: drawRestore },
    actionOf: ({ without }) => without === undefined ? "restore" : "hide-object",
    take: onArchive((archive, { moment, without }) => archive.restore(moment, without)),
  }),
  verb({
    ...OF_ARCHIVER,
    name: "stop-archiver",
    meaning: "stops the continuous backup alone",
    title: "stopped archiver",
    isLikeFault: true,
    move: { kind: "operation", weight: 0.5, draw: (draft) => isStoppedIn(draft) ? undefined : {} },
  }),
  verb({
    ...OF_ARCHIVER,
    name: "start-archiver",
    meaning: "starts the continuous backup again",
    move: {
      kind: "repair",
      draw: (draft) => isStoppedIn(draft) && !draft.isSilent ? {} : undefined,
    },
  }),
];

const NOTED_TIME: Episode = {
  name: "noted-time",
  summary:
    "A time is noted between commits or around an operation, and must be restorable after some moves.",
  weight: 3,
  draw(draft) {
    draft.add(HEAL_ALL, commitStep(3));
    const moment = drawMoment(draft);
    if (moment === undefined) return;
    if (draft.chance(0.3)) {
      // The history has a moment as a mark, and no mark may overlap a backtrack.
      const isOfStore = ({ name }: Move) =>
        name !== "backtrack" && verbs.every((own) => own.name !== name);
      draft.add({ do: "begin-moment", ...moment }, draft.propose("operation", isOfStore));
    }
    draft.add({ do: "moment", ...moment }, commitStep(2));
    meanwhile(draft);
  },
};

export const ARCHIVES: Subject = {
  name: "archives",
  summary: "point-in-time restores",
  mechanism: "backtrack",
  about: ["restore"],
  verbs,
  actions: [
    {
      name: "hide-object",
      title: "missing object",
      isLikeFault: true,
      request: "hide-object",
      whyUnavailable: whyNoRestore,
    },
  ],
  episodes: [NOTED_TIME],
  whyMayReject: (step, operator) =>
    operator.stateOf(Archive).isStopped && step.volume !== undefined
      ? `${REJECTED_BESIDE} a stopped archiver`
      : undefined,
  closingSteps: (operator) => operator.stateOf(Archive).closingSteps,
};
