// Runs each function of reproduce.mjs in a process of its own, and ends that process with SIGKILL.
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import process from "node:process";
import { WrongAnswer } from "./checks.mts";
import { killServer } from "./server.mts";

/** One start of the store on a folder. */
type Start = (dir: string) => Promise<void>;

/** A system call on a file that fails in one process: once, or from then on if it `lasts`. */
interface FailingCall {
  readonly process: number;
  readonly syscall: string;
  readonly file: string;
  readonly error: string;
  readonly lasts: boolean;
}

/** A wrong answer always shows the bug. So does an error with `errorWith`, if no call is made to fail. */
interface Bug {
  readonly errorWith?: string;
  readonly failing?: FailingCall;
}

interface Outcome {
  readonly code: number;
  readonly output: string;
}

/** The exit codes of the script. */
const EXIT = { passed: 0, bug: 1, otherError: 2 };

/** The exit code of a process that has hit the bug. An uncaught error already gives 1. */
const MET_BUG = 10;

/** Runs the starts in turn on a temporary folder, which begins as a copy of "files" if that exists. */
export async function reproduce(script: string, bug: Bug, starts: readonly Start[]): Promise<void> {
  const [index, dir] = process.argv.slice(2);
  if (index !== undefined) {
    const isFaulty = Number(index) === bug.failing?.process;
    await runHere(starts[Number(index)]!, dir!, isFaulty ? undefined : bug.errorWith);
  }
  const { code, output } = bug.failing
    ? runWithFailingCall(script, starts.length, bug.failing)
    : runAll(script, starts.length, () => []);
  process.stderr.write(output);
  if (code === EXIT.passed) console.log("The store has passed: the bug is not there.");
  process.exit(code);
}

/** Runs one start in this process, and ends the process. */
async function runHere(start: Start, dir: string, errorWith: string | undefined): Promise<void> {
  const error: unknown = await start(dir).catch((error) => error);
  await killServer();
  if (error === undefined) process.kill(process.pid, "SIGKILL");
  const isBug = error instanceof WrongAnswer || errorWith && wordsOf(error).includes(errorWith);
  const shown = error instanceof WrongAnswer ? error.message : error;
  console.error(isBug ? "The bug:" : "Another error:", shown);
  process.exit(isBug ? MET_BUG : EXIT.otherError);
}

/** The words of an error and of its causes, without paths and numbers. */
function wordsOf(error: unknown): string {
  const { message = error, cause } = Object(error);
  const words = String(message).replace(/\S*\/\S*/g, "").match(/[a-z]{2,}/gi) ?? [];
  return [...words, ...cause ? [wordsOf(cause)] : []].join(" ");
}

/** Starts the processes in turn, on a new folder. `prefixOf` gives the words before a command. */
function runAll(
  script: string,
  count: number,
  prefixOf: (index: number, dir: string) => string[],
): Outcome {
  const temporary = mkdtempSync(join(tmpdir(), "reproduce-"));
  const dir = join(temporary, "data");
  const files = join(dirname(script), "files");
  if (existsSync(files)) cpSync(files, dir, { recursive: true, verbatimSymlinks: true });
  else mkdirSync(dir);
  const flags = process.versions.deno ? ["run", "-A"] : process.execArgv;
  let code = EXIT.passed;
  let output = "";
  for (let index = 0; code === EXIT.passed && index < count; index++) {
    const command = [process.execPath, ...flags, script, `${index}`, dir];
    const [program, ...args] = [...prefixOf(index, dir), ...command];
    const child = spawnSync(program!, args, { encoding: "utf8", timeout: 60_000 });
    const isMissing = (child.error as { code?: string } | undefined)?.code === "ENOENT";
    output += isMissing ? `${program} is not installed.\n` : child.stderr;
    if (child.signal !== "SIGKILL") code = child.status === MET_BUG ? EXIT.bug : EXIT.otherError;
  }
  rmSync(temporary, { recursive: true, force: true });
  return { code, output };
}

/** strace counts each thread's calls from its start, so each number is tried until no call has it. */
function runWithFailingCall(script: string, count: number, failing: FailingCall): Outcome {
  const { syscall, file, error, lasts } = failing;
  const strace = ["strace", "-f", "-qq", "-Z", "-e", "signal=none", "-e", `trace=${syscall}`];
  for (let when = 1;; when++) {
    const inject = `inject=${syscall}:error=${error}:when=${when}${lasts ? "+" : ""}`;
    const prefixOf = (index: number, dir: string) =>
      index === failing.process ? [...strace, "-e", inject, "-P", join(dir, file), "-P", file] : [];
    const { code, output } = runAll(script, count, prefixOf);
    if (code === EXIT.bug) {
      return { code, output: `With strace -e ${inject} -P ${file}:\n${output}` };
    }
    if (output.includes("(INJECTED)")) continue;
    if (when > 1) return { code, output };
    return { code: EXIT.otherError, output: `${output}strace saw no such call.\n` };
  }
}
