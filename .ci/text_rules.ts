/**
 * Style rules that need only the path and text of a file. Brackets in a pattern, as in `TOD[O]`,
 * keep this file from matching its own rule.
 *
 * @module
 */

/** Returns the problems of a file, with line numbers where they apply. */
export type TextRule = (path: string, text: string) => string[];

/** File names must be in snake_case, except for conventional names such as README.md. */
const isSnakeCase: TextRule = (path) => {
  const name = path.split("/").at(-1) ?? "";
  const given = /^(README\.md|CHANGELOG\.md|CONTRIBUTING\.md|LICENSE|\..*)$/.test(name);
  return given || /^[a-z0-9_]+(\.[a-z0-9_]+)*$/.test(name) ? [] : [`${name} is not snake_case`];
};

/** A to-do marker must say what is left and why. */
const saysWhyItIsLeft: TextRule = forbidPattern(
  /\b(TOD[O]|FIXM[E]|XX[X])\b(?!: \S+ \S+ \S+)/,
  "say what is left and why, or do it",
);

/** Comments must not contain commented-out code. */
const hasNoDeadCode: TextRule = (path, text) =>
  /\.tsx?$/.test(path)
    ? forbidPattern(
      /^\s*\/\/ ?\s*((const|let|var|return|await|throw|import|export|if|for|while)\b.*[;{]|\}.*|.*\);|\w[\w.]* [+-]?= .*;)\s*$/,
      "code in a comment",
    )(path, text)
    : [];

/**
 * Packaged code must run on Node.js 26, and may only suggest commands that its user has.
 * A file that asks which runtime it is on may use both.
 */
const runsInAnyProject: TextRule = (path, text) =>
  /^(model|traces|spec|conformance)\/.*\.ts$/.test(path) &&
    !text.includes('"Deno" in globalThis') &&
    !/\/(testing|exhaustive|reference)\/|(^conformance\/cli\/installation|_test)\.ts$/
      .test(path)
    ? forbidPattern(
      /^(?!\s*(\/?\*|\/\/)).*(\bDeno\.\w|Math\.sumPrecise|deno task)/,
      "only for Deno: use a node: module, or redoubt() for a command",
    )(path, text)
    : [];

/** Files must not contain machine-specific paths. */
const namesNoMachine: TextRule = forbidPattern(
  /(^|[^\w.])(\/home\/|\/Users\/|\/root\/|\/work\/|[A-Z]:\\Users)/,
  "a path of one machine",
);

/** Files must not name the host of a package registry. */
const namesNoRegistry: TextRule = forbidPattern(
  /\b(registry\.[a-z-]+\.(org|com|io|dev)|([a-z-]+\.)?jsr\.io|deno\.land|esm\.sh|unpkg\.com|cdn\.\w+)\b/,
  "the host of a registry",
);

/** Files must not refer to issues or pull requests. */
const namesNoIssue: TextRule = forbidPattern(
  /\b(issues? #?\d+|PR #\d+|pull request #?\d+)\b/i,
  "how the code came to be",
);

/** Code must say LSN, and not a synonym. */
const saysLsn: TextRule = (path, text) =>
  /\.tsx?$/.test(path)
    ? forbidPattern(/\b(seqN(o|um)|sequenceN[u]mber|logP[o]sition)\b/i, "the word is LSN")(
      path,
      text,
    )
    : [];

/** A test file must contain an assertion. */
const asserts: TextRule = (path, text) => {
  const tests = path.endsWith("_test.ts") && /\b(Deno\.test|it)\(/.test(text);
  return tests && !/\bassert\w*\(/.test(text) ? ["asserts nothing"] : [];
};

/** fast-check reports a failure by a promise, so a test that does not await it cannot fail. */
const awaitsProperties: TextRule = forbidPattern(/(?<!await )\bfc\.assert\(/, "await this");

/** The rules, each under a phrase that says what it requires. */
export const textRules: Readonly<Record<string, TextRule>> = {
  "the file name is in snake_case": isSnakeCase,
  "a to-do comment says what is left and why": saysWhyItIsLeft,
  "no code is commented out": hasNoDeadCode,
  "packaged code uses nothing that Node.js 26 lacks": runsInAnyProject,
  "no path is specific to one machine": namesNoMachine,
  "no host of a package registry is named": namesNoRegistry,
  "no issue or pull request is mentioned": namesNoIssue,
  "code says LSN, and not a synonym": saysLsn,
  "tests come with an assertion": asserts,
  "property tests are awaited": awaitsProperties,
};

/** Creates a rule that reports every line that matches the pattern. */
function forbidPattern(pattern: RegExp, why: string): TextRule {
  return (_path, text) =>
    text.split("\n").flatMap((line, at) => {
      const found = pattern.exec(line);
      return found === null ? [] : [`line ${at + 1}: ${why}: ${found[0].trim()}`];
    });
}

// The files and folders that `sourceFiles` skips.

const SKIPPED: ReadonlySet<string> = new Set([
  ".git",
  "node_modules",
  "dist",
  "coverage",
  "recordings",
  "counterexamples",
]);
const NO_SOURCE = /\.(t?gz|xz|png|woff2?|html)$/;

/** The top of the repository. */
export const ROOT: URL = new URL("../", import.meta.url);

/** One file: its path from the top, and its text. */
export interface SourceFile {
  readonly path: string;
  readonly text: string;
}

/** Every text file below `folder`, in the order of its path. */
export function sourceFiles(folder = ""): SourceFile[] {
  const entries = [...Deno.readDirSync(new URL(folder || ".", ROOT))]
    .filter(({ name }) => !SKIPPED.has(name))
    .sort((a, b) => a.name < b.name ? -1 : 1);
  return entries.flatMap(({ name, isDirectory }) => {
    const path = `${folder}${name}`;
    if (isDirectory) return sourceFiles(`${path}/`);
    return NO_SOURCE.test(name) ? [] : [{ path, text: Deno.readTextFileSync(new URL(path, ROOT)) }];
  });
}
