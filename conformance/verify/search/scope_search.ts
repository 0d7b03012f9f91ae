/**
 * Runs one kind of search in several scopes, prints the results, and combines their verdicts.
 *
 * @module
 */
import {
  EXIT,
  type ExitCode,
  type OptionValues,
  resultsAsJson,
  SHARD_OPTIONS,
  UsageError,
} from "../../cli/command.ts";
import { type Io, type Page, pageFor, PLAIN_PAGE } from "../../cli/terminal.ts";
import { type JobResult, type JobVerdict, openShard, verdictOfJobs } from "../../cli/shards.ts";

/** One kind of search: for invariants, for liveness, or for the rules of the proof. */
export interface ScopeSearch<Run> {
  /** The scopes to search. */
  readonly scopes: readonly string[];
  /** Yields the run of each scope, in their order. */
  search(scopes: readonly string[]): Iterable<Run> | AsyncIterable<Run>;
  verdict(run: Run): JobVerdict;
  text(run: Run, page: Page): string;
  json(run: Run): unknown;
  /** Formats the text that follows the results of all scopes. */
  summary?(runs: readonly Run[], page: Page): string;
  /** Explains that no scope triggered a check, and names scopes that would. */
  nothingTriggered?(runs: readonly Run[]): string | undefined;
}

/**
 * Searches the scopes, or the part of them that `--shard` selects. Throws a {@link UsageError} if
 * no scope triggers a check, because such a search proves nothing.
 *
 * @param line The command with its arguments.
 */
export async function searchScopes<Run>(
  kind: ScopeSearch<Run>,
  line: readonly string[],
  values: OptionValues<typeof SHARD_OPTIONS> & { readonly json?: boolean },
  io: Io,
): Promise<{ readonly runs: readonly Run[]; readonly code: ExitCode }> {
  const shard = await openShard(line, values, kind.scopes, String);
  const runs: Run[] = [];
  const results: JobResult[] = [];
  const jobs = shard?.jobs ?? kind.scopes;
  for await (const run of kind.search(jobs)) {
    const job = jobs[runs.length]!;
    runs.push(run);
    const text = kind.text(run, PLAIN_PAGE);
    results.push({ job, verdict: kind.verdict(run), text, report: kind.json(run) });
    if (!values.json) io.out(kind.text(run, pageFor(io)));
  }
  if (values.json) io.out(resultsAsJson(results.map(({ report }) => report)));
  else if (kind.summary) io.out(kind.summary(runs, pageFor(io)));
  await shard?.save(results, io);
  const isSkipped = results.every(({ verdict }) => verdict === "skipped");
  const complaint = isSkipped ? kind.nothingTriggered?.(runs) : undefined;
  if (complaint !== undefined) throw new UsageError(complaint);
  return { runs, code: EXIT[verdictOfJobs(results)] };
}
