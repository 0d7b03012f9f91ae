/**
 * `demo`: the main job in four steps: explore the model, check traces, explain a violation, and
 * drive a store.
 *
 * @module
 */
import { verify } from "../../spec/verification.ts";
import { checkTrace } from "../check/check_trace.ts";
import { selectInvariants } from "../check/selection.ts";
import { EXIT, type Options, readArguments, UsageError } from "../cli/command.ts";
import { redoubt, shipped } from "../cli/installation.ts";
import { type Io, type Page, pageFor } from "../cli/terminal.ts";
import { safetyText, safetyVerdict } from "../reports/safety.ts";
import { mutantNamed } from "../searches/names.ts";
import { run as check } from "./check.ts";
import { run as drive } from "./drive.ts";

export const options: Options = {};

const SCOPE = "tiny";
const MUTANT = "own-record-only";
const SCENARIOS = "az-down,all-nodes-crash,old-writer-returns,backtrack-to-a-mark,clone-diverges";

/**
 * Runs the demo. Exits with 0 only if all four steps succeed: the search finds no violation and
 * reaches every witness, the shipped traces pass, the mutant is caught, and `drive model` passes.
 */
export async function run(args: string[], io: Io): Promise<number> {
  const { positionals } = readArguments(args, options);
  if (positionals.length > 0) throw new UsageError(`demo takes no ${positionals[0]}`);
  const page = pageFor(io);
  const title = (text: string) => io.out(`${page.style.strong(`--- ${text}`)}\n\n`);

  title("1. Explore the model: every reachable state within bounds");
  const run = verify(SCOPE);
  io.out(`${safetyText({ ...run, counterexamples: [] }, page)}\n`);

  title("2. Check recorded traces: examples, and a live PostgreSQL on a 4-of-6 quorum");
  const checked = await check(["traces/conforming", "traces/postgresql"].map(shipped), io);
  io.out("\n");

  title("3. Break one rule of the model, and see it caught");
  const caught = await showMutant(io, page);

  title("4. Drive the model as any store is driven: faults from outside, checks by value");
  const driven = await drive(["model", "--only", SCENARIOS], io);
  io.out("\n");

  const next = ["drive model", "verify small", "check FILE", `verify --mutant ${MUTANT}`];
  io.out(`Next  ${next.map(redoubt).join("\n      ")}\n`);
  const green = safetyVerdict(run) === "holds" && caught;
  return green ? checked || driven : EXIT.violated;
}

/** Checks a mutant's counterexample as a trace. Returns true if the check finds the violation. */
async function showMutant(io: Io, page: Page): Promise<boolean> {
  const mutant = mutantNamed(MUTANT);
  const only = [mutant.caughtBy];
  const run = verify(mutant.scope, { mutant, invariants: selectInvariants({ only }) });
  if (run.counterexample === undefined) return false;
  const { files, verdict } = await checkTrace(run.counterexample, {
    file: `${MUTANT}.trace`,
    only,
  });
  if (verdict !== "violated") return false;
  const counterexamples = [{ ...run.exploration.violation!, report: files[0]! }];
  io.out(`${safetyText({ ...run, counterexamples }, page)}\n`);
  return true;
}
