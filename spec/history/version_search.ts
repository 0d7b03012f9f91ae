/**
 * Searches for an order of the versions of each key in which a history has no anomaly. It begins with
 * the order that real time suggests, and changes only the choices that an anomaly depends on. A history
 * without deletes has no choices, and is checked once.
 *
 * @module
 */
import type { Scalar } from "./event.ts";
import type { History } from "./history.ts";
import type { Level } from "./levels.ts";
import { type Choice, type Decisions, Versions } from "./versions.ts";

/** An anomaly that another order of versions might not have. */
export interface Conjecture {
  /** The keys whose lists show the anomaly. */
  readonly keys: readonly Scalar[];
  readonly choices: readonly Choice[];
  /** True if the anomaly proves nothing even if every option of its choices has one. */
  readonly isOpen: boolean;
}

/** The check of a history in one order of versions. */
export interface Attempt {
  /** True if it has found an anomaly that every order has. */
  readonly isRefuted: boolean;
  readonly conjectures: readonly Conjecture[];
}

/** Some order has no anomaly; every order has one; or the search has shown neither. */
export type SearchOutcome = "explained" | "refuted" | "undecided";

/** The search checks about this many steps in all, within some limits on its attempts. */
const STEPS = 500_000;
const ATTEMPTS = { least: 30, most: 5000 };

/**
 * Returns the attempt that explains a history at a level, or else the first.
 *
 * @throws What `check` throws.
 */
export function searchVersions<Result extends Attempt>(
  history: History,
  level: Level,
  check: (versions: Versions) => Result,
): { readonly attempt: Result; readonly outcome: SearchOutcome } {
  const attemptWith = (decisions: Decisions) =>
    check(new Versions(history, decisions, level === "strict-serializable"));
  const first = attemptWith(new Map());
  let explanation = first;
  const affordable = STEPS / history.operations.steps.size;
  let attemptsLeft = Math.min(ATTEMPTS.most, Math.max(ATTEMPTS.least, affordable));
  const explore = (decisions: Decisions, attempt: Result): SearchOutcome => {
    if (attempt.isRefuted) return "refuted";
    if (attempt.conjectures.length === 0) {
      explanation = attempt;
      return "explained";
    }
    const { choices: [choice], isOpen } = narrowest(attempt.conjectures, decisions);
    if (choice === undefined) return isOpen ? "undecided" : "refuted";
    let outcome: SearchOutcome = "refuted";
    for (let option = 0; option < choice.options; option++) {
      if (option > 0 && attemptsLeft < 1) return "undecided";
      if (option > 0) attemptsLeft--;
      const more = new Map(decisions).set(choice.step, option);
      const found = explore(more, option === 0 ? attempt : attemptWith(more));
      if (found === "explained") return found;
      if (found === "undecided") outcome = found;
    }
    return outcome;
  };
  const outcome = explore(new Map(), first);
  return { attempt: explanation, outcome };
}

/**
 * The conjecture with the fewest ways out, and only its undecided choices. Those of empty reads come
 * last, and so are changed first: real time is a poor guide to the place of a read that may lag.
 */
function narrowest(conjectures: readonly Conjecture[], decisions: Decisions): Conjecture {
  const isRead = ({ reader }: Choice) => Number(reader !== undefined);
  const remaining = conjectures.map((one) => {
    const choices = one.choices.filter(({ step }) => !decisions.has(step));
    const ways = choices.reduce((product, { options }) => product * options, 1);
    return { ...one, choices: choices.sort((a, b) => isRead(a) - isRead(b)), ways };
  });
  return remaining.sort((a, b) => Number(a.isOpen) - Number(b.isOpen) || a.ways - b.ways)[0]!;
}
