/**
 * Rules of style that need only the path and the text of a file. A pattern in brackets keeps this
 * file from breaking its own rule.
 *
 * @module
 */

/** What is wrong with a file, each with its line where it has one. */
export type TextRule = (path: string, text: string) => string[];

/** A file holds one idea: that takes up to 600 lines. */
const isOneIdea: TextRule = (path, text) => {
  const lines = text.trimEnd().split("\n").length;
  const isLong = /\.tsx?$/.test(path) && lines > 600;
  return isLong ? [`${lines} lines: more than one idea`] : [];
};

/** A file is named in snake_case; some names are not ours to choose. */
const isSnakeCase: TextRule = (path) => {
  const name = path.split("/").at(-1) ?? "";
  const given = /^(README\.md|CHANGELOG\.md|LICENSE|\..*)$/.test(name);
  return given || /^[a-z0-9_]+(\.[a-z0-9_]+)*$/.test(name) ? [] : [`${name} is not snake_case`];
};

/** What is left to do says why it is left. */
const saysWhyItIsLeft: TextRule = forbidPattern(
  /\b(TOD[O]|FIXM[E]|XX[X])\b(?!: \S+ \S+ \S+)/,
  "say what is left and why, or do it",
);

/** A comment is prose: code that is not run is deleted. */
const hasNoDeadCode: TextRule = (path, text) =>
  /\.tsx?$/.test(path)
    ? forbidPattern(
      /^\s*\/\/ ?\s*((const|let|var|return|await|throw|import|export|if|for|while)\b.*[;{]|\}.*|.*\);|\w[\w.]* [+-]?= .*;)\s*$/,
      "code in a comment",
    )(path, text)
    : [];

/** What is packed runs on Node.js 22, too, and advises commands that its user has. */
const runsInAnyProject: TextRule = (path, text) =>
  /^(checker|model|traces|spec|conformance)\/.*\.ts$/.test(path) &&
    !/\/(testing|exhaustive)\/|(^conformance\/(reference|installation)|_test)\.ts$/.test(path)
    ? forbidPattern(
      /^(?!\s*(\/?\*|\/\/)).*(\bDeno\.\w|DisposableStack|\.(to|from)(Hex|Base64)\(|\.getOrInsert|RegExp\.escape|Promise\.try|Error\.isError|Math\.sumPrecise|Iterator\.concat|Float16Array|deno task)/,
      "only for Deno: use a node: module, or redoubt() for a command",
    )(path, text)
    : [];

/** A file works on every machine. */
const namesNoMachine: TextRule = forbidPattern(
  /(^|[^\w.])(\/home\/|\/Users\/|\/root\/|\/work\/|[A-Z]:\\Users)/,
  "a path of one machine",
);

/** A dependency is named, not the host it comes from. */
const namesNoRegistry: TextRule = forbidPattern(
  /\b(registry\.[a-z-]+\.(org|com|io|dev)|([a-z-]+\.)?jsr\.io|deno\.land|esm\.sh|unpkg\.com|cdn\.\w+)\b/,
  "the host of a registry",
);

/** The repository speaks of the storage, not of how it was written. */
const namesNoIssue: TextRule = forbidPattern(
  /\b(issues? #?\d+|PR #\d+|pull request #?\d+)\b/i,
  "how the code came to be",
);

/** One word for one thing. */
const saysLsn: TextRule = (path, text) =>
  /\.tsx?$/.test(path)
    ? forbidPattern(/\b(seqN(o|um)|sequenceN[u]mber|logP[o]sition)\b/i, "the word is LSN")(
      path,
      text,
    )
    : [];

/** A file of tests asserts something. */
const asserts: TextRule = (path, text) => {
  const tests = path.endsWith("_test.ts") && /\b(Deno\.test|it)\(/.test(text);
  return tests && !/\bassert\w*\(/.test(text) ? ["asserts nothing"] : [];
};

export const textRules: Readonly<Record<string, TextRule>> = {
  isOneIdea,
  isSnakeCase,
  saysWhyItIsLeft,
  hasNoDeadCode,
  runsInAnyProject,
  namesNoMachine,
  namesNoRegistry,
  namesNoIssue,
  saysLsn,
  asserts,
};

/** No line matches the pattern. */
function forbidPattern(pattern: RegExp, why: string): TextRule {
  return (_path, text) =>
    text.split("\n").flatMap((line, at) => {
      const found = pattern.exec(line);
      return found === null ? [] : [`line ${at + 1}: ${why}: ${found[0].trim()}`];
    });
}

// Every text file of the repository, for the tests of these rules.

const SKIPPED: ReadonlySet<string> = new Set([
  ".git",
  "node_modules",
  "coverage",
  "recordings",
  "counterexamples",
]);
const NO_SOURCE = /\.(t?gz|png|woff2?|html)$/;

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
