/**
 * Names a kind of file or object by the parts of its path that are the same in every run.
 *
 * @module
 */

/** The parts of a path that change from run to run, and the characters that a step cannot have. */
const VARYING = [
  /[\da-f-]{16,}|(?<=tmp|temp)\w{6,}/gi,
  // A long word with a letter after a digit is usually a random name.
  /(?<![a-z\d])(?=[a-z\d]{6})[a-z]*\d+[a-z][a-z\d]*/gi,
  /\d+|[^\w./@+=,-]+/g,
];

/** A path with `*` for its numbers and its random names. */
export function patternOf(path: string): string {
  return VARYING.reduce((text, part) => text.replace(part, "*"), path).replace(/\*+/g, "*");
}
