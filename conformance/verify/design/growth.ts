/**
 * Chooses the next scopes in which a design is checked: the cheapest first, and sooner where a
 * replaced rule makes a difference. The choice depends only on the results so far.
 *
 * @module
 */
import {
  type Addition,
  ADDITIONS,
  additionsOf,
  type DefinedDesign,
  nameOfGrown,
  parseGrown,
  scopeNamed,
  whyNotIn,
} from "../../../spec/verification.ts";
import type { ScopeJob, SearchedScope } from "./jobs.ts";

/** A scope that may be searched next. */
export interface Candidate {
  readonly scope: string;
  /** The line of the report that the scope belongs to. */
  readonly mechanism: string;
  /** The work that a complete search is expected to take. */
  readonly estimate: number;
  /** The most work that this attempt may take. */
  readonly grant: number;
  /** How many times less the search is worth than one in which the design differs from Aurora. */
  readonly discount: number;
}

/** The work of one core in a second, roughly. */
export const WORK_PER_SECOND = 1_000_000;

/** The grant of the first attempt at a scope. Each further attempt gets twice as much. */
const FIRST_GRANT = 8 * WORK_PER_SECOND;

/** The discount of a scope that has grown from one in which replaced rules only ran, or did not run. */
const DISCOUNTS = { ran: 8, idle: 64 };

/** The additions that bring nothing new into a scope, and only let its messages take other ways. */
const WIDENINGS: readonly Addition[] = ["spread", "reach"];

/** The work of a beam search for each state of its width, roughly. */
const WORK_PER_WIDTH = 10_000;

/** The work that an attempt is expected to take. */
const costOf = ({ estimate, grant }: Candidate) => Math.min(estimate, grant);

/**
 * The limits of an attempt. One that is not going to finish samples the deeper states with the rest of
 * its grant. That proves nothing, but finds bugs that need many steps.
 */
export function limitsOf({ estimate, grant }: Candidate): NonNullable<ScopeJob["limits"]> {
  const after = grant * (estimate <= grant ? 2 / 3 : 1 / 8);
  return { maxWork: grant, beam: { after, width: (grant - after) / WORK_PER_WIDTH } };
}

/** Can a design behave otherwise than Aurora in a scope, or be checked for more? */
export function mayAffect(design: DefinedDesign, scope: string): boolean {
  if (design.shape !== undefined || design.adds?.length) return true;
  const machines = scopeNamed(scope)!.machines();
  return design.replaces.some((rule) => rule.split(".")[0]! in machines);
}

/** The scopes that have not been searched completely, and may be. */
export class Growth {
  readonly #candidates = new Map<string, Candidate>();
  /** The last attempt at each scope. A required scope has none. */
  readonly #taken = new Map<string, Candidate | undefined>();
  /** The expected work of the attempts of each mechanism. */
  readonly #spent = new Map<string, number>();

  /** @param required The scopes that are searched in any case. */
  constructor(readonly design: DefinedDesign, required: Iterable<string>) {
    for (const scope of required) this.#taken.set(scope, undefined);
  }

  /**
   * Offers a scope that no search has led to, or its next sizes if it has no replaced machine.
   *
   * @param others The searches of the same mechanism, which tell how much the design changes in it.
   */
  offer(mechanism: string, scope: string, others: readonly SearchedScope[]): void {
    const discounts = others.map((one) => this.#discountAfter(one));
    const discount = discounts.length > 0 ? Math.min(...discounts) : 1;
    const one = { scope, mechanism, estimate: FIRST_GRANT / 4, discount };
    if (mayAffect(this.design, scope)) this.#add({ ...one, grant: FIRST_GRANT });
    else this.#grow(one);
  }

  /** Offers the next sizes of a scope, and another attempt if it was cut off. */
  note(mechanism: string, searched: SearchedScope): void {
    const { scope, work, isComplete } = searched;
    const { grant = work, estimate = work } = this.#taken.get(scope) ?? {};
    const one = { scope, mechanism, discount: this.#discountAfter(searched) };
    // Where a rule acts, samples of still larger scopes are worth more than scopes in which it does not.
    if (isComplete || searched.differing.size > 0) {
      this.#grow({ ...one, estimate: isComplete ? work : 2 * work });
    }
    if (isComplete) return;
    this.#taken.delete(scope);
    this.#add({ ...one, estimate: Math.max(estimate, 2 * work), grant: 2 * grant });
  }

  /** Takes at most `count` of the best scopes, as far as they are expected to fit into some work. */
  take(count: number, work: number): Candidate[] {
    const taken: Candidate[] = [];
    while (taken.length < count) {
      const [best] = [...this.#candidates.values()].sort((a, b) =>
        this.#rankOf(a) - this.#rankOf(b)
      );
      if (best === undefined || costOf(best) > work) break;
      work -= costOf(best);
      taken.push(best);
      this.#taken.set(best.scope, best);
      this.#candidates.delete(best.scope);
      this.#spent.set(best.mechanism, (this.#spent.get(best.mechanism) ?? 0) + costOf(best));
    }
    return taken;
  }

  /**
   * A mechanism waits for the others by the work that it has had. A bug seldom needs many additions at
   * once, so a scope with few of them comes before a cheaper one with many.
   */
  #rankOf(one: Candidate): number {
    const { added = [] } = parseGrown(one.scope) ?? {};
    const additions = Math.max(1, added.filter((name) => !WIDENINGS.includes(name)).length);
    return ((this.#spent.get(one.mechanism) ?? 0) + costOf(one) * additions ** 2) * one.discount;
  }

  #discountAfter({ ran, differing }: SearchedScope): number {
    const { shape, adds = [] } = this.design;
    const differs = shape !== undefined || adds.length > 0 || differing.size > 0;
    return differs ? 1 : DISCOUNTS[ran.size > 0 ? "ran" : "idle"];
  }

  #grow({ scope, estimate, ...parent }: Omit<Candidate, "grant">): void {
    const grown = parseGrown(scope);
    for (const addition of grown ? additionsOf(grown.mechanism) : []) {
      const next = nameOfGrown({ ...grown!, added: [...grown!.added, addition] });
      if (whyNotIn(next, this.design) || !mayAffect(this.design, next)) continue;
      // The first steps of a search are the dearest, so a tiny scope says little about a larger one.
      const expected = Math.max(estimate, WORK_PER_SECOND / 4) * ADDITIONS[addition].cost;
      this.#add({ ...parent, scope: next, estimate: expected, grant: FIRST_GRANT });
    }
  }

  /** A scope that grows from several others is at least as large as each of them suggests. */
  #add(one: Candidate): void {
    if (this.#taken.has(one.scope)) return;
    const known = this.#candidates.get(one.scope) ?? one;
    this.#candidates.set(one.scope, {
      ...one,
      estimate: Math.max(known.estimate, one.estimate),
      grant: Math.max(known.grant, one.grant),
      discount: Math.min(known.discount, one.discount),
    });
  }
}
