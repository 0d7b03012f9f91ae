/**
 * Treats an `enqueueActions` callback as a guard with many answers, one for each list of actions
 * that it enqueues. The callback creates new assignments on every call, so assignments are
 * identified by their source code.
 *
 * @module
 */

/** An `assign` action of the machine. */
export interface Assignment {
  /** A function, or an object of functions and values. If enqueued, the most recent instance. */
  rule: unknown;
  /** How often XState has called the assignment. */
  calls: number;
}

/** A class of action lists that differ only in the values and closures of their assignments. */
interface Choice {
  readonly answer: number;
  readonly code: readonly unknown[];
  /** The assignment at each position of the list; undefined for other actions. */
  readonly assignments: readonly (Assignment | undefined)[];
}

/** The distinct action lists that one `enqueueActions` has produced so far. */
export class Choices {
  readonly #byCode = new Map<string, Choice>();
  /** The most recent choice. It usually repeats, and comparing is much faster than a lookup. */
  #latest: Choice | undefined;

  /** Returns the choice for a list of actions, and updates its assignments from that list. */
  of(actions: readonly unknown[]): Choice {
    const [code, latest] = [codeOf(actions), this.#latest];
    const isLatest = latest?.code.length === code.length &&
      code.every((part, i) => part === latest.code[i]);
    const choice = this.#latest = isLatest ? latest : this.#lookUp(code, actions);
    choice.assignments.forEach((one, i) => one && (one.rule = (actions[i] as Assign).assignment));
    return choice;
  }

  #lookUp(code: readonly unknown[], actions: readonly unknown[]): Choice {
    const text = JSON.stringify(code);
    if (!this.#byCode.has(text)) {
      const assignments = actions.map((one) =>
        isAssign(one) ? { rule: one.assignment, calls: 0 } : undefined
      );
      this.#byCode.set(text, { answer: this.#byCode.size, code, assignments });
    }
    return this.#byCode.get(text)!;
  }
}

type Assign = { readonly assignment: Readonly<Record<string, unknown>> };

function isAssign(action: unknown): action is Assign {
  return typeof action === "function" && "assignment" in action;
}

/**
 * The signature of a list of actions: each name (or null), or an assignment's fields and source.
 */
function codeOf(actions: readonly unknown[]): unknown[] {
  const code: unknown[] = [];
  for (const action of actions) {
    if (!isAssign(action)) {
      code.push(typeof action === "string" ? action : null);
      continue;
    }
    const fields = typeof action.assignment === "function" ? [] : Object.keys(action.assignment);
    code.push(fields.length, sourceOf(action.assignment));
    for (const field of fields) code.push(field, sourceOf(action.assignment[field]));
  }
  return code;
}

/** The source of a function. Avoids `String(rule)`, which would count as a use of `UNKNOWN`. */
function sourceOf(rule: unknown): string {
  return typeof rule === "function" ? Function.prototype.toString.call(rule) : "";
}
