/**
 * How a generated mutant ends.
 *
 * @module
 */

/** What came of running a mutant in every scope that reaches it. */
export type Outcome =
  | {
    readonly kind: "killed";
    /** The code of an invariant, a witness, `error` or `growth`. */
    readonly by: string;
    readonly scope: string;
    readonly path?: readonly string[];
  }
  | { readonly kind: "equivalent" }
  | { readonly kind: "unreached" }
  | { readonly kind: "survived"; readonly scope: string; readonly difference: string };
