/**
 * The page of `verify --html`, which has the command's verdicts.
 *
 * @module
 */
import { encodeTrail } from "../../../model/checker/mod.ts";
import { PLAIN_PAGE, shellQuoted } from "../../cli/terminal.ts";
import type { CommandSearch } from "../../explorer/frame.ts";
import type { PageContent } from "../../explorer/write.ts";
import { invariantsOptions, ownRows } from "./own_invariants.ts";
import { type SafetyRun, safetyText, safetyVerdict } from "./safety.ts";

/** The content of a page that opens at the worst scope, and at its counterexample if it has one. */
export function searchedPage(runs: readonly SafetyRun[], only?: readonly string[]): PageContent {
  const worst = ["violated", "unknown", "holds", "skipped"]
    .flatMap((verdict) => runs.filter((run) => safetyVerdict(run) === verdict))[0];
  if (worst === undefined) return {};
  const { scope, mutant, exploration: { violation } } = worst;
  const trail = {
    system: scope,
    ...mutant && { variant: mutant.name },
    path: violation?.path ?? [],
  };
  const searches = runs.map((run): CommandSearch => {
    const verdict = safetyVerdict(run);
    return {
      system: run.scope,
      variant: run.mutant?.name,
      verdict: verdict === "holds" || verdict === "violated" ? verdict : "unknown",
      headline: run.exploration.violation?.property,
      text: safetyText(run, PLAIN_PAGE),
      options: invariantsOptions(run.own) + onlyOption(only),
      only,
      own: ownLampsOf(run),
    };
  });
  return { start: encodeTrail(trail), searches };
}

/** The option `--only` with a space before it, if the command has that option. */
export function onlyOption(only: readonly string[] | undefined): string {
  return only ? ` --only ${shellQuoted(only.join())}` : "";
}

function ownLampsOf(run: SafetyRun): CommandSearch["own"] {
  const { own, exploration, counterexamples, undecided = new Map() } = run;
  const invariants = own?.invariants ?? [];
  return ownRows(invariants, exploration.checks, undecided).map((row, i) => {
    const { id, code, checks, verdict } = row;
    const lamp = { id, code, checks, statement: invariants[i]!.statement, own: true } as const;
    const found = counterexamples.find(({ property }) => property === code);
    if (found) {
      const { why, path, report } = found;
      const { given = [], so = [] } = report?.invariants[0]?.violation ?? {};
      return { ...lamp, verdict: "violated", violation: { at: path.length, why, given, so }, path };
    }
    if (exploration.violation || !exploration.complete) {
      const note = "The page cannot run your invariants, and `verify` did not search every state.";
      return { ...lamp, verdict: "unknown", note };
    }
    return { ...lamp, verdict, note: row.undecided?.reason ?? "From the search of `verify`." };
  });
}
