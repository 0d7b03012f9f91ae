/**
 * The volumes and marks that the steps of a draft have made.
 *
 * @module
 */
import type { Operator } from "../run/operator.ts";
import { isOnVolume, partsOf, type Step, type VolumeOperation } from "../schedule/step.ts";
import type { Miss } from "../schedule/miss.ts";
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { Draft } from "./draft.ts";
import type { Store } from "../api/adapter.ts";

/** A volume, if every step so far succeeds. */
interface DrawnVolume {
  readonly name: string;
  /** The marks that the volume can go back to. */
  readonly marks: readonly string[];
}

/** Follows the steps of one draft. */
export class DrawnVolumes {
  readonly #draft: Draft;
  readonly #volumes = new Map<string, readonly string[]>([[FIRST_VOLUME, []]]);
  /** For each mark, and each volume's present state, the marks on the way to it. */
  readonly #pasts = new Map<string, readonly string[]>([[FIRST_VOLUME, []]]);
  /** The names of deleted volumes that the store can use again. */
  readonly #free: string[] = [];
  #marks = 0;
  #clones = 0;
  /** How many steps of the draft are accounted for. */
  #followed = 0;

  constructor(draft: Draft) {
    this.#draft = draft;
  }

  /** The volumes after the steps so far. */
  static of(draft: Draft): DrawnVolumes {
    const volumes = draft.stateOf(DrawnVolumes);
    for (const step of draft.steps.slice(volumes.#followed).flatMap(partsOf)) {
      if (isOnVolume(step)) volumes.#follow(step);
    }
    volumes.#followed = draft.steps.length;
    return volumes;
  }

  get all(): DrawnVolume[] {
    return [...this.#volumes].map(([name, marks]) => ({ name, marks }));
  }

  /** Draws a volume. */
  pick(): DrawnVolume {
    return this.#draft.pick(this.all)!;
  }

  /** Draws a volume and one of its marks, if that volume has any. */
  pickMark(): { volume: string; mark: string } | undefined {
    const { name, marks } = this.pick();
    const mark = this.#draft.pick(marks);
    return mark === undefined ? undefined : { volume: name, mark };
  }

  /** A name for the next mark. */
  get newMark(): string {
    return `m${this.#marks + 1}`;
  }

  /** A name for the next clone. */
  get newVolume(): string {
    return this.#free.at(-1) ?? `v${this.#clones + 2}`;
  }

  #follow(step: VolumeOperation): void {
    const { volume } = step;
    const { inheritsMarks, reusesNames } = this.#draft.store;
    if (step.do === "mark") {
      const past = [...this.#pasts.get(volume)!, step.mark];
      this.#marks++;
      this.#volumes.set(volume, [...this.#volumes.get(volume)!, step.mark]);
      this.#pasts.set(volume, past).set(step.mark, past);
    } else if (step.do === "backtrack") this.#pasts.set(volume, this.#pasts.get(step.mark)!);
    else if (step.do === "clone") {
      if (step.as === this.#free.at(-1)) this.#free.pop();
      else this.#clones++;
      const inherited = this.#pasts.get(step.mark ?? volume)!;
      this.#pasts.set(step.as, inherited);
      this.#volumes.set(step.as, inheritsMarks ? inherited : []);
    } else if (step.do === "expire") {
      this.#pasts.delete(step.mark);
      for (const all of [this.#volumes, this.#pasts]) {
        for (const [name, marks] of all) all.set(name, marks.filter((one) => one !== step.mark));
      }
    } else if (step.do === "delete") {
      this.#volumes.delete(volume);
      this.#pasts.delete(volume);
      if (reusesNames) this.#free.push(volume);
    }
  }
}

/** Can a volume's last commits be confirmed before a step discards them? A stale read may never catch up. */
export function mayDiscard({ store, health }: Draft): boolean {
  return store.consistency === "strict-serializable" || health.isTolerated;
}

/** Why a store does not have the kind that a step names. */
export function whyNoKind({ do: verb, kind }: Step, { kinds }: Store): string | undefined {
  if (kind === undefined || kinds[verb as keyof typeof kinds]?.includes(kind)) return undefined;
  return `the store has no ${verb} by ${kind}`;
}

/** What the verbs of operations on a volume share. */
export const ON_A_VOLUME = {
  isOperation: true,
  take(step: Step, operator: Operator): Promise<Miss | undefined> {
    if (step.do === "backtrack" || step.do === "delete") operator.forgetInterruptedOn(step.volume!);
    return operator.volumes.perform(step as VolumeOperation);
  },
};
