/**
 * Runs mutants in the instrumented copy, and appends each outcome to a journal so that an
 * interrupted run can resume. The journal's name is a hash of all sources that affect outcomes.
 *
 * @module
 */
import { appendFileSync, mkdirSync, readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { ROOT } from "../cli/installation.ts";
import { hashOf } from "../runtime/revision.ts";
import { formatCount, type Io, statusLine } from "../cli/terminal.ts";
import { type GeneratedMutant, type InstrumentedCopy, sourcesLike } from "./instrument.ts";
import type { Outcome } from "./outcome.ts";

/** Yields the outcome of each mutant, in any order. */
export type MutantRunner = (
  mutants: readonly number[],
  onProgress: (text: string) => void,
) => AsyncIterable<[number, Outcome]>;

/** Runs mutants with the code of the copy, which is loaded on first use. */
export function runnerIn(copy: InstrumentedCopy): MutantRunner {
  const files = copy.mutants.map(({ file }) => file);
  return async function* (mutants, onProgress) {
    const url = pathToFileURL(`${copy.path}/conformance/mutation/model_mutants.ts`);
    const { runModelMutants } = await import(url.href);
    yield* runModelMutants(mutants, onProgress, undefined, files);
  };
}

/** Returns the location of the journal for the current sources. */
export async function currentJournal(): Promise<URL> {
  const files = sourcesLike(
    "{checker,model,traces,spec,conformance/mutation}/**/*.{ts,json,ohm,lock}",
    "deno.lock",
  ).filter((file) => !/(\/allowed|_test)\.ts$/.test(file));
  const hash = await hashOf(files.map((file) => readFileSync(new URL(file, ROOT), "utf8")));
  return new URL(`coverage/mutants/${hash}.jsonl`, ROOT);
}

function readJournal(journal: URL): Map<string, Outcome> {
  mkdirSync(new URL(".", journal), { recursive: true });
  appendFileSync(journal, "");
  return new Map(
    readFileSync(journal, "utf8").split("\n").flatMap((line) => {
      try {
        return [JSON.parse(line)];
      } catch {
        return []; // An interrupted run left a partial line, so the mutant runs again.
      }
    }),
  );
}

/** Returns the mutants' outcomes in order. Runs only the mutants that are not in the journal. */
export async function outcomesOf(
  mutants: readonly GeneratedMutant[],
  { runner, journal }: { runner: MutantRunner; journal: URL },
  io: Io,
): Promise<Outcome[]> {
  const known = readJournal(journal);
  const left = new Map(
    mutants.flatMap(({ number, name }) => known.has(name) ? [] : [[number, name]]),
  );
  const done = () => `${formatCount(mutants.length - left.size)} of ${formatCount(mutants.length)}`;
  if (left.size < mutants.length) io.err(`${done()} outcomes are kept from an earlier run\n`);
  const line = statusLine(io);
  let logged = performance.now();
  const show = (text = "") => {
    const status = `${done()} mutants  ${text}`.trim();
    line.show(() => status);
    if (io.terminal || performance.now() - logged < 30_000) return;
    logged = performance.now();
    io.err(`${status}\n`);
  };
  for await (const [number, outcome] of left.size > 0 ? runner([...left.keys()], show) : []) {
    known.set(left.get(number)!, outcome);
    appendFileSync(journal, `\n${JSON.stringify([left.get(number), outcome])}`);
    left.delete(number);
    show();
  }
  line.done();
  return mutants.map(({ name }) => known.get(name)!);
}
