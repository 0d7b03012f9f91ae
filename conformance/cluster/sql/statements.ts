/**
 * Splits SQL text into statements, and names the command of each. SQLite does the real parsing.
 *
 * @module
 */

/** One statement. */
export interface Statement {
  readonly text: string;
  /** What the statement does, in PostgreSQL's words: SELECT, CREATE TABLE, ROLLBACK TO... */
  readonly command: string;
}

const COMMENT = /--[^\n]*|\/\*[^]*?(?:\*\/|$)/;
const STRING = /\b[eE]'[^'\\]*(?:(?:\\[^]|'')[^'\\]*)*'|'[^']*(?:''[^']*)*'?/;
const NAME = /"[^"]*"?|`[^`]*`?|\[[^\]]*\]?|[\w$\x80-\uffff]+/;

/** Matches each comment and each token. An operator is a token for each of its characters. */
export const TOKEN: RegExp = new RegExp(
  `${COMMENT.source}|${STRING.source}|${NAME.source}|\\S`,
  "g",
);

const SYNONYMS: Readonly<Record<string, string>> = {
  END: "COMMIT",
  REPLACE: "INSERT",
  START: "BEGIN",
  VALUES: "SELECT",
};

/** The statements of `sql`, without the empty ones. */
export function splitStatements(sql: string): Statement[] {
  const statements: Statement[] = [];
  /** The tokens of the current statement that are outside all parentheses, in upper case. */
  let words: string[] = [];
  let start = 0;
  let depth = 0;
  for (const { 0: token, index } of sql.matchAll(TOKEN)) {
    if (token.startsWith("--") || token.startsWith("/*")) continue;
    if (token === ";" && !isInsideTrigger(words)) {
      if (words.length > 0) statements.push(statementOf(sql.slice(start, index), words));
      words = [];
      start = index + 1;
      depth = 0;
      continue;
    }
    if (depth === 0) words.push(token.toUpperCase());
    if (token === "(") depth++;
    if (token === ")") depth--;
  }
  if (words.length > 0) statements.push(statementOf(sql.slice(start), words));
  return statements;
}

/** The body of a trigger has semicolons of its own, and ends with `; END`. */
function isInsideTrigger(words: readonly string[]): boolean {
  const isTrigger = /^(EXPLAIN )?CREATE (TEMP\w* )?TRIGGER\b/.test(words.slice(0, 4).join(" "));
  return isTrigger && !(words.at(-2) === ";" && words.at(-1) === "END");
}

function statementOf(text: string, words: readonly string[]): Statement {
  const command = commandOf(words);
  return { text, command: SYNONYMS[command] ?? command };
}

function commandOf(words: readonly string[]): string {
  const first = words[0]!;
  const find = (pattern: RegExp) => words.find((word) => pattern.test(word));
  switch (first) {
    case "WITH":
      return find(/^(SELECT|VALUES|INSERT|REPLACE|UPDATE|DELETE)$/) ?? first;
    case "CREATE":
    case "DROP":
    case "ALTER":
      return `${first} ${find(/^(TABLE|INDEX|VIEW|TRIGGER)$/)}`;
    case "ROLLBACK":
      return words.includes("TO") ? "ROLLBACK TO" : first;
    default:
      return first;
  }
}
