/**
 * The survivors that somebody has examined and that may stay.
 *
 * @module
 */

export interface Allowance {
  readonly reason: string;
  /** Matched against `FILE:FUNCTION:NTH ORIGINAL → REPLACEMENT`. It must match a survivor. */
  readonly pattern: RegExp;
}

/** At most 20. */
export const ALLOWED: readonly Allowance[] = [];
