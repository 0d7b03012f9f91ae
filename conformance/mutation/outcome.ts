/**
 * The possible outcomes of a generated mutant.
 *
 * @module
 */

/** The result of running a mutant in every scope that reaches the mutated code. */
export type Outcome =
  | {
    readonly kind: "killed";
    /** What killed the mutant: the code of an invariant, a witness, `error` or `growth`. */
    readonly by: string;
    readonly scope: string;
    readonly path?: readonly string[];
  }
  | { readonly kind: "equivalent" }
  | { readonly kind: "unreached" }
  | { readonly kind: "survived"; readonly scope: string; readonly difference: string };
