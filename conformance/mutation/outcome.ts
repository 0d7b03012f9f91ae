/**
 * The possible outcomes of a generated mutant.
 *
 * @module
 */

/**
 * The result of running a mutant in every scope that reaches the mutated code.
 *
 * - `killed`: a search detected the mutant.
 * - `equivalent`: the mutated code ran, and the observable behaviour did not change.
 * - `unreached`: no scope ran the mutated code.
 * - `survived`: the observable behaviour changed, but no search failed.
 */
export type Outcome =
  | {
    readonly kind: "killed";
    /**
     * An invariant's code, a witness that is no longer reached, `error`, or `growth` (too many
     * states).
     */
    readonly by: string;
    readonly scope: string;
    readonly path?: readonly string[];
  }
  | { readonly kind: "equivalent" }
  | { readonly kind: "unreached" }
  | { readonly kind: "survived"; readonly scope: string; readonly difference: string };
