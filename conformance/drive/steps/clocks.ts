/**
 * Steps of a node's wall clock. A wrong clock is no outage: the node stays in service, and keeps its clock
 * across other faults and restarts. The store must lose nothing, and may refuse to work meanwhile.
 *
 * @module
 */
import { clockBack, clockForward, crash, type Fault, requestOf } from "../faults/of_nodes.ts";
import type { Nodes } from "../run/nodes.ts";
import type { Operator } from "../run/operator.ts";
import type { OperatorSession } from "../run/session.ts";
import { impossible, type Miss, missOf } from "../schedule/miss.ts";
import { nodeSetText, WRITER } from "../schedule/node_sets.ts";
import { HEAL_ALL, type Step } from "../schedule/step.ts";
import type { Draft, Episode } from "./draft.ts";
import { drawFaulty, drawTargets, proposeOutage, verbOfFault } from "./faults.ts";
import { type Subject, type Verb, verb } from "./subject.ts";
import { commitStep, meanwhile } from "./walk.ts";

/** The range of a drawn step: from two seconds to three days. Unit: seconds. */
const DISTANCES = [2, 3 * 24 * 3600] as const;

/** What a run counts besides its steps: each time that the clocks were set right because the store was stuck. */
const REFUSAL = "refused-clock";

/** A period in which a node's clock had one offset. Unit: milliseconds of true time. */
interface WrongPeriod {
  readonly node: string;
  /** Unit: seconds. */
  readonly offset: number;
  readonly from: number;
  to: number;
}

/** The clocks of one run. */
export class Clocks {
  readonly #session: OperatorSession;
  readonly #nodes: Nodes;
  readonly #periods: WrongPeriod[] = [];

  constructor({ session, nodes }: Operator) {
    this.#session = session;
    this.#nodes = nodes;
  }

  /** True once any clock has been wrong. */
  get haveStepped(): boolean {
    return this.#periods.length > 0;
  }

  /** The nodes whose clocks are wrong now. */
  get wrong(): string[] {
    return this.#periods.filter(({ to }) => to === Infinity).map(({ node }) => node);
  }

  /**
   * Was a clock wrong between two true times, or has a wrong clock shown a time between them? Then no
   * store can know which state those times name. Unit: milliseconds.
   */
  isAmbiguous(earliest: number, latest: number): boolean {
    const now = this.#session.connection.timeOfDay;
    return this.#periods.some(({ offset, from, to }) =>
      [0, 1000 * offset].some((shift) =>
        from + shift <= latest && earliest <= Math.min(to, now) + shift
      )
    );
  }

  /** Sets the clocks of some nodes. `offsetFor` gets the present offset of each. Unit: seconds. */
  async set(nodes: readonly string[], offsetFor: (present: number) => number) {
    const { connection } = this.#session;
    const ending = this.#periods.filter(({ node, to }) => to === Infinity && nodes.includes(node));
    const requests = nodes.map((node) => {
      const present = ending.find((period) => period.node === node)?.offset ?? 0;
      return { node, offset: offsetFor(present) };
    });
    const from = connection.timeOfDay;
    const replies = await this.#session.actAtOnce(
      requests.map((fields) => ({ f: requestOf(clockBack), fields, effect: "none" })),
    );
    for (const period of ending) period.to = connection.timeOfDay;
    const wrong = requests.filter(({ offset }) => offset !== 0);
    this.#periods.push(...wrong.map((request) => ({ ...request, from, to: Infinity })));
    return replies.map(missOf).find(Boolean);
  }

  /** Sets all clocks right, and restarts the servers that have exited meanwhile. */
  async reset(): Promise<void> {
    if (this.wrong.length === 0) return;
    await this.set(this.wrong, () => 0);
    const exits = await this.#session.exits();
    const { outOfService } = this.#session.health;
    const exited = this.#nodes.layout.all.filter((one) => exits.has(one) && !outOfService.has(one));
    if (exited.length === 0) return;
    await this.#nodes.harm(crash, exited);
    await this.#nodes.heal(exited);
  }

  /** Sets all clocks right for a store that is stuck. Returns true if a clock was wrong. */
  async rescue(): Promise<boolean> {
    if (this.wrong.length === 0) return false;
    this.#session.count(REFUSAL);
    await this.reset();
    return true;
  }
}

/** @param sign 1 for a step forward, and -1 for a step back. */
function verbOfStep(fault: Fault, sign: number): Verb {
  const { takes: _, ...general } = verbOfFault(fault);
  const direction = sign > 0 ? "forward" : "back";
  return verb({
    ...general,
    takes: ["count", "on"],
    example: `${fault.name} 30 writer`,
    meaning: `the wall clock of a set goes ${direction} by 30 seconds, until \`reset-clocks\``,
    move: {
      kind: "operation",
      weight: sign > 0 ? 1 : 2,
      draw: (draft) => ({ count: draft.between(...DISTANCES), on: drawTargets(draft, fault) }),
    },
    whyUnavailable: ({ needsSynchronizedClocks }) =>
      needsSynchronizedClocks ? "the store declares `needsSynchronizedClocks`" : undefined,
    asCause: ({ on }) => `a clock step ${direction} on ${nodeSetText(on)}`,
    inWords: ({ count }, nodes) => `Step the wall clock of ${nodes} ${direction} by ${count} s.`,
    async take({ count, on }, operator): Promise<Miss | undefined> {
      const nodes = await operator.nodes.select(on);
      if (nodes.length === 0) return impossible("there is no such node");
      const miss = await operator.stateOf(Clocks).set(nodes, (present) => present + sign * count);
      if (miss === undefined) operator.session.count(fault.name);
      return miss;
    },
  });
}

const STEPS_OF_CLOCKS = [clockBack.name, clockForward.name];

const reset = verb({
  name: "reset-clocks",
  meaning: "every wall clock steps to the right time",
  request: requestOf(clockBack),
  move: {
    kind: "repair",
    draw(draft) {
      const last = draft.lastOf(...STEPS_OF_CLOCKS, "reset-clocks");
      return STEPS_OF_CLOCKS.includes(last?.do ?? "") ? {} : undefined;
    },
  },
  inWords: () => "Step every wall clock to the right time.",
  take: (_, operator) => operator.stateOf(Clocks).reset(),
});

function proposeClockStep(draft: Draft): Step | undefined {
  return draft.propose("operation", ({ name }) => STEPS_OF_CLOCKS.includes(name));
}

const WORK_UNDER_A_WRONG_CLOCK: Episode = {
  name: "work-under-a-wrong-clock",
  summary: "A clock steps, and later returns. Commits and other moves come after each of the two.",
  weight: 2,
  draw(draft) {
    if (!draft.add(proposeClockStep(draft))) return;
    draft.pause();
    meanwhile(draft);
    draft.add(HEAL_ALL, { do: reset.name }, commitStep(draft.upTo(5)));
  },
};

/** Adds an outage, and a clock step that mostly hits a node which is away. Both then end. */
function stepInOutage(draft: Draft, outage: Step | undefined): void {
  const step = proposeClockStep(draft);
  if (step === undefined || !draft.add(outage)) return;
  draft.add(draft.chance(0.7) ? { ...step, on: drawFaulty(draft) } : step);
  // A requested failover would tell the writer that it is replaced, so the store gets time to elect.
  draft.linger(150, 300);
  draft.add(HEAL_ALL);
  draft.pause();
  draft.add({ do: reset.name });
}

const CLOCK_STEPS_IN_OUTAGES: Episode = {
  name: "clock-steps-in-outages",
  summary:
    "A clock steps while the writer is paused, while it is isolated, and in any other outage. A lease must still end in time.",
  weight: 3,
  draw(draft) {
    for (const fault of ["pause", "isolate"]) stepInOutage(draft, { do: fault, on: WRITER });
    stepInOutage(draft, proposeOutage(draft));
  },
};

export const CLOCKS: Subject = {
  name: "clocks",
  summary: "steps of the wall clock",
  mechanism: "ordered commit",
  about: STEPS_OF_CLOCKS,
  verbs: [verbOfStep(clockBack, -1), verbOfStep(clockForward, 1), reset],
  actions: [{
    name: REFUSAL,
    title: "refused clock",
    request: requestOf(clockBack),
    isCause: false,
  }],
  episodes: [WORK_UNDER_A_WRONG_CLOCK, CLOCK_STEPS_IN_OUTAGES],
  whyMayReject: (_, operator) =>
    operator.stateOf(Clocks).wrong.length > 0
      ? "the store rejects this while a clock is wrong"
      : undefined,
  rescue: (operator) => operator.stateOf(Clocks).rescue(),
  finish: (operator) => operator.stateOf(Clocks).reset(),
};
