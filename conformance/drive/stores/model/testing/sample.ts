/**
 * A part of the suite, for the tests and the benchmark of `drive model`.
 *
 * @module
 */

/** Ten scenarios of one run each, two for each of the five mechanisms. */
export const TEN_SCENARIOS: readonly string[] = [
  "az-down",
  "disks-wiped",
  "concurrent-commits",
  "replica-reads",
  "writer-crashes",
  "replaced-writer-is-read",
  "backtrack-to-a-mark",
  "backtrack-forward",
  "clone-outlives-source",
  "maintenance-of-a-source",
];
