/**
 * The judge on trial: its verdicts on simulated runs, beside what really happened in them.
 *
 * @module
 */
import { GROUPS_UNSEEN, GUESSED_TERM, MATCHED_BY_ORDER } from "../../assumptions.ts";
import type { Verdict } from "../../trace_checker.ts";
import { verdictsOn } from "../clock_verdicts.ts";
import { auroraRun } from "./aurora_store.ts";
import { AURORA_FAULTS, type AuroraFault, type LogFault } from "./faults.ts";
import { KafkaLog, PostgresLog, ZooKeeperLog } from "./replicated_log.ts";
import {
  type Clock,
  Dice,
  randomRecorder,
  type Recorder,
  type Run,
  showsHolders,
  traceOf,
} from "./run.ts";

/** A simulator, and the faults that can be planted in it. */
export interface Store<Fault extends string = string> {
  readonly faults: readonly Fault[];
  simulate(dice: Dice, steps: number, fault?: Fault): Run;
}

export const STORES: Readonly<Record<string, Store>> = {
  PostgreSQL: {
    faults: ["early-ack", "lagging-leader", "no-fence", "failed-in-doubt"],
    simulate: (dice, steps, fault) => new PostgresLog(dice, fault).play(steps),
  } satisfies Store<LogFault>,
  ZooKeeper: {
    faults: ["early-ack", "lagging-leader", "no-fence", "empty-voter", "members-jump"],
    simulate: (dice, steps, fault) => new ZooKeeperLog(dice, fault).play(steps),
  } satisfies Store<LogFault>,
  Kafka: {
    faults: ["early-ack", "unclean-election", "cut-to-watermark", "cold-join"],
    simulate: (dice, steps, fault) => new KafkaLog(dice, fault).play(steps),
  } satisfies Store<LogFault>,
  Aurora: {
    faults: AURORA_FAULTS,
    simulate: (dice, steps, fault) => auroraRun(dice, 2 * steps, fault),
  } satisfies Store<AuroraFault>,
};

/** All that makes one trace. The seed chooses the steps and the recorder, unless they are given. */
export interface Plan {
  readonly store: Store;
  readonly seed: number;
  readonly clock: Clock;
  readonly fault?: string | undefined;
  readonly steps?: number;
  readonly recorder?: Recorder;
}

/** One run, its trace, and the verdicts on that. */
export class Trial {
  readonly steps: number;
  readonly run: Run;
  readonly recorder: Recorder;
  #verdicts: readonly Verdict[] | undefined;

  constructor(readonly plan: Plan) {
    const dice = new Dice(plan.seed);
    const [steps, recorderDice] = [dice.pick([10, 20, 30, 50, 90]), new Dice(dice.next())];
    this.steps = plan.steps ?? steps;
    this.run = plan.store.simulate(dice, this.steps, plan.fault);
    this.recorder = plan.recorder ?? randomRecorder(this.run, recorderDice, plan.clock);
  }

  get trace(): string {
    return traceOf(this.run, this.recorder);
  }

  get verdicts(): readonly Verdict[] {
    return this.#verdicts ??= verdictsOn(this.trace);
  }

  verdictOn(code: string): Verdict["verdict"] {
    return this.#find(code).verdict;
  }

  #find(code: string): Verdict {
    return this.verdicts.find(({ invariant }) => invariant.code === code)!;
  }

  /** Is it said to hold, without a word of what the trace leaves open about that? */
  #holdsOutright(code: string): boolean {
    const { verdict, leansOn = [] } = this.#find(code);
    return verdict === "holds" &&
      ![MATCHED_BY_ORDER, GUESSED_TERM, GROUPS_UNSEEN].some((it) => leansOn.includes(it));
  }

  /** Where the judge is wrong. A planted fault may break more than the ground truth names. */
  get falseVerdicts(): string[] {
    if (this.plan.fault !== undefined) {
      return [...this.run.broken].filter(([code]) => this.#holdsOutright(code))
        .map(([code, how]) => `${code} holds, but ${how}`);
    }
    return this.verdicts.flatMap(({ invariant, found }) =>
      found ? [`${invariant.code} is violated in line ${found.line}: ${found.violation.why}`] : []
    );
  }

  /**
   * A trial with fewer steps and fewer kinds of events that is misjudged, too. Single lines cannot
   * be left out: the ground truth would no longer be that of the trace.
   */
  shortened(isMisjudged = (trial: Trial) => trial.falseVerdicts.length > 0): Trial {
    let best = new Trial({ ...this.plan, steps: 0 });
    while (!isMisjudged(best)) best = new Trial({ ...this.plan, steps: best.steps + 1 });
    for (const kind of this.run.optional.difference(this.run.needed)) {
      const kinds = best.recorder.kinds.filter((other) => other !== kind);
      if (kinds.length === best.recorder.kinds.length || !showsHolders(kinds)) continue;
      const shorter = new Trial({ ...best.plan, recorder: { ...best.recorder, kinds } });
      if (isMisjudged(shorter)) best = shorter;
    }
    return best;
  }
}
