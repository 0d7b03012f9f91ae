/**
 * Shrinks a failed run to the faults and requests that matter.
 *
 * @module
 */
import { DeltaDebugger } from "../../../checker/delta_debugger.ts";
import type { NodeHost } from "../hosts/host.ts";
import { type Decision, isFaultDecision, type RunPlan } from "../run/plan.ts";
import { PlanDirector } from "../run/replay.ts";
import { NodeRun } from "../run/run.ts";
import { Draws } from "./draws.ts";

/** The most steps that shrinking takes. Unless time runs out first, its result is the same everywhere. */
const MAX_STEPS = 1_000_000;

/** The longest time that shrinking takes. Unit: milliseconds. */
const MAX_MS = 7000;

/** How many varied runs in a row may pass before shrinking ends. */
const MAX_VARIATIONS = 400;

/** One fault less is worth more than any number of requests. */
const sizeOf = ({ decisions }: RunPlan) =>
  1e6 * decisions.filter(isFaultDecision).length + decisions.length;

class Shrinker {
  #steps = 0;
  readonly #deadline = performance.now() + MAX_MS;

  constructor(public best: NodeRun, readonly host: NodeHost) {}

  async shrink(): Promise<NodeRun> {
    do {
      await this.#repeat(() => this.#endingEarlier());
      await this.#repeat(() => this.#withoutOneKind());
      await this.#removeSome(isFaultDecision);
      await this.#removeSome((decision) => !isFaultDecision(decision));
      await this.#removeSome(isFaultDecision);
    } while (await this.#keepFirst(this.#variations()));
    return this.best;
  }

  get #hasBudget(): boolean {
    return this.#steps < MAX_STEPS && performance.now() < this.#deadline;
  }

  /** Runs plans until one fails in the same way, and keeps it. */
  async #keepFirst(plans: Iterator<RunPlan>): Promise<boolean> {
    const { best: { store, failure, plan }, host } = this;
    while (this.#hasBudget) {
      // A helper such as `take` would close the iterator, which the caller may go on with.
      const some = Array.from({ length: host.width }, () => plans.next()).filter(({ done }) =>
        !done
      );
      if (some.length === 0) break;
      const runs = await Promise.all(
        some.map(({ value }) => new NodeRun(store, new PlanDirector(value)).play(host)),
      );
      for (const { stepCount } of runs) this.#steps += stepCount;
      const failed = runs.find((run) =>
        run.failure?.rule === failure!.rule && sizeOf(run.plan) <= sizeOf(plan)
      );
      if (failed === undefined) continue;
      this.best = failed;
      return true;
    }
    return false;
  }

  async #repeat(plansOf: () => Iterator<RunPlan>): Promise<void> {
    let size: number;
    do {
      size = sizeOf(this.best.plan);
      await this.#keepFirst(plansOf());
    } while (sizeOf(this.best.plan) < size);
  }

  *#endingEarlier(): Generator<RunPlan> {
    const { plan } = this.best;
    for (const part of [0.25, 0.5, 0.75, 0.9]) {
      yield { ...plan, calmAtMs: Draws.rounded(plan.calmAtMs * part) };
    }
  }

  *#withoutOneKind(): Generator<RunPlan> {
    const { plan } = this.best;
    const kindOf = (one: Decision) => one.do === "request" ? one.request.op : one.do;
    for (const kind of new Set(plan.decisions.map(kindOf))) {
      yield { ...plan, decisions: plan.decisions.filter((one) => kindOf(one) !== kind) };
    }
  }

  async #removeSome(isRemovable: (decision: Decision) => boolean): Promise<void> {
    const search = new DeltaDebugger(this.best.taken.filter(isRemovable));
    const plans = search.candidates().map((candidate) => {
      const { plan } = this.best;
      const kept = new Set(candidate);
      return {
        ...plan,
        decisions: plan.decisions.filter((one) => kept.has(one) || !isRemovable(one)),
      };
    });
    while (await this.#keepFirst(plans)) search.keep(this.best.taken.filter(isRemovable));
  }

  /** A fault often matters only because it shifts the timing. Other random numbers may do without it. */
  *#variations(): Generator<RunPlan> {
    const { plan, store } = this.best;
    const draws = new Draws(plan.seed, store.timeoutMs);
    const faults = plan.decisions.filter(isFaultDecision);
    for (
      let nth = 0;
      faults.length > 0 && nth < Math.min(MAX_VARIATIONS, 40 * faults.length);
      nth++
    ) {
      const removed = [draws.pick(faults), ...draws.some(faults, draws.pick([0, 0.2, 0.5]))];
      const decisions = plan.decisions.filter((one) => !removed.includes(one as never));
      yield { ...plan, seed: draws.next(), decisions };
    }
  }
}

/** Returns a run that breaks the same rule with as few faults and requests as the budget finds. */
export function shrunkRun(failed: NodeRun, host: NodeHost): Promise<NodeRun> {
  return new Shrinker(failed, host).shrink();
}
