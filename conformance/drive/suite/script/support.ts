/**
 * The text of the module that a script imports, and that a store's file imports in place of Redoubt.
 *
 * @module
 */
import { SMALL_CACHE } from "../../api/sql/session.ts";

/** The part for every store. */
export const SUPPORT =
  `// What reproduce.mjs and the store's file need besides the store's own packages.
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";

class Rejected extends Error {}
class Unsupported extends Error {}
export { defineStore, Rejected, Unsupported, wayFor };

const wayFor = (value, ways) => ways[(Math.imul(value, 0x9e3779b1) >>> 16) % ways.length];

/** Finds a store among the exports of its file. */
export async function storeIn(path, name) {
  const file = await import(path).catch((error) => {
    console.error("The store does not load. Are its packages installed?", error.message);
    process.exit(2);
  });
  const all = Object.values(file);
  return file[name] ?? all.find((group) => group?.[name])?.[name] ?? all.find((one) => one?.open);
}

/** A number with random letters after it, as a text of some size. */
export function padded(number, size) {
  let text = number + ":";
  for (let state = number; text.length < size; text += (state % 36).toString(36)) {
    state = state * 48271 % 2147483647;
  }
  return text;
}

class WrongAnswer extends Error {}

/** Throws unless a list has each acknowledged number once, and at most the optional ones besides. */
export function expect(place, list, acknowledged, optional = []) {
  const seen = list.map((value) => Number.parseInt(value));
  const sorted = (numbers) => numbers.toSorted((a, b) => a - b).join();
  if (sorted(seen.filter((one) => !optional.includes(one))) === sorted(acknowledged)) return;
  throw new WrongAnswer(place + " should have [" + acknowledged + "], but has [" + seen + "]");
}

/** The exit code of a process that has met the bug. An uncaught error gives 1. */
const BUG = 10;

/** The words of an error and of its causes, without paths and numbers. */
function wordsOf(error) {
  const words = String(error?.message ?? error).replace(/\\S*\\/\\S*/g, "").match(/[a-z]{2,}/gi) ?? [];
  return [...words, ...error?.cause ? [wordsOf(error.cause)] : []].join(" ");
}

/** Makes a call that the store may refuse, because one of its system calls fails. */
export async function mayFail(call) {
  await call().catch((error) => {
    if (error instanceof WrongAnswer) throw error;
  });
}

/** Runs one function in this process, and ends the process. */
async function runOne(work, folder, errorWith) {
  const error = await work(folder).catch((error) => error);
  await killServer();
  if (error !== undefined) {
    const isBug = error instanceof WrongAnswer || errorWith && wordsOf(error).includes(errorWith);
    console.error(isBug ? "The bug:" : "Another error:", error instanceof WrongAnswer ? error.message : error);
    process.exit(isBug ? BUG : 2);
  }
  process.kill(process.pid, "SIGKILL");
}

/** Starts a process for each function, on a new folder. prefixOf gives the words before its command. */
function runAll(script, count, prefixOf) {
  const temporary = mkdtempSync(join(tmpdir(), "reproduce-"));
  const dir = join(temporary, "data");
  const files = join(dirname(script), "files");
  if (existsSync(files)) cpSync(files, dir, { recursive: true, verbatimSymlinks: true });
  else mkdirSync(dir);
  const flags = process.versions.deno ? ["run", "-A"] : process.execArgv;
  let [code, output] = [0, ""];
  for (let next = 0; code === 0 && next < count; next++) {
    const [program, ...args] = [...prefixOf(next, dir), process.execPath, ...flags, script, "" + next, dir];
    const { status, signal, stderr, error } = spawnSync(program, args, { encoding: "utf8", timeout: 60_000 });
    output += error?.code === "ENOENT" ? program + " is not installed.\\n" : stderr;
    if (signal !== "SIGKILL") code = status === BUG ? 1 : 2;
  }
  rmSync(temporary, { recursive: true, force: true });
  return { code, output };
}

/** strace counts the calls of each thread from its start, so each number is tried until none is met. */
function runWithFailingCall(script, count, { process: faulty, syscall, file, error, lasts }) {
  for (let when = 1; ; when++) {
    const inject = "inject=" + syscall + ":error=" + error + ":when=" + when + (lasts ? "+" : "");
    const options = ["-f", "-qq", "-Z", "-e", "signal=none", "-e", "trace=" + syscall, "-e", inject];
    const result = runAll(script, count, (next, dir) => next === faulty ? ["strace", ...options, "-P", join(dir, file), "-P", file] : []);
    if (result.code === 1) return { code: 1, output: "With strace -e " + inject + " -P " + file + ":\\n" + result.output };
    if (result.output.includes("(INJECTED)")) continue;
    return when > 1 ? result : { code: 2, output: result.output + "strace has met no such call.\\n" };
  }
}

/**
 * Runs each function in a process of its own, on one temporary folder, and ends each process with
 * SIGKILL. The folder begins as a copy of "files", if that exists. Exits with 1 for the bug, with 0
 * without it, and with 2 for any other error. The bug is a wrong answer, or an error that has the
 * words "errorWith". In the process of "failing", one system call fails, and no error is the bug.
 */
export async function reproduce(script, { errorWith, failing }, processes) {
  const [index, folder] = process.argv.slice(2);
  if (index !== undefined) await runOne(processes[index], folder, Number(index) !== failing?.process && errorWith);
  const { code, output } = failing
    ? runWithFailingCall(script, processes.length, failing)
    : runAll(script, processes.length, () => []);
  process.stderr.write(output);
  if (code === 0) console.log("The store has passed: the bug is not there.");
  process.exit(code);
}
`;

/** The part for an embedded store. */
export const LIBRARY_SUPPORT = `
const defineStore = (store) => store;
const killServer = () => {};

/** Opens the databases of a SQL library. */
const sqlOpener = ({ connect }) => (dir, _, variant) => (
  { dir, variant, connect: (name) => connect(dir + "/" + name, variant) }
);
`;

/**
 * The part for a store of `defineSqlStore`.
 *
 * @param schema The statements that create the table, as templates that may use the variable `text`.
 */
export function sqlSupport(schema: readonly string[]): string {
  return `
export { attempt, defineSqlStore, list, sql };

/** Makes a store of a function that connects to a database. */
function defineSqlStore({ maintenance = {}, ...store }) {
  const text = store.dialect?.text ?? "TEXT";
  const schema = [${schema.map((sql) => `\n    \`${sql}\`,`).join("")}
  ];
  async function open(...place) {
    const target = await sqlOpener(store)(...place);
    const sessions = new Map();
    async function on(name) {
      if (sessions.has(name) && sessions.get(name).isOpen?.() !== false) return sessions.get(name);
      sessions.set(name, await target.connect(name));
      if (target.variant.cache === "small") await attempt({ on }, name, [store.dialect?.smallCache ?? "${SMALL_CACHE}"]);
      for (const statement of schema) await sessions.get(name).query(statement);
      return sessions.get(name);
    }
    async function close(name) {
      await sessions.get(name)?.close();
      sessions.delete(name);
    }
    await on("v1");
    return { ...target, on, close, sessions };
  }
  async function close(databases) {
    for (const name of databases.sessions.keys()) await databases.close(name);
    await databases.shutDown?.();
  }
  const own = Object.entries(maintenance).map(([name, one]) => [
    name,
    typeof one === "string" ? (databases, { volume }) => sql(databases, volume, [one]) : one,
  ]);
  return { ...store, open, close, maintenance: Object.fromEntries(own) };
}

/** Runs statements on a database. */
async function sql({ on }, name, statements) {
  for (const statement of statements) await (await on(name)).query(statement);
}

/** Runs statements, of which some are meant to fail. */
async function attempt(databases, name, statements) {
  for (const statement of statements) await sql(databases, name, [statement]).catch(() => {});
}

/** The values in the rows of a query. */
async function list({ on }, name, query) {
  const rows = await (await on(name)).query(query);
  return rows.flatMap(({ v }) => String(v).replaceAll('"', "").split(","));
}
`;
}
