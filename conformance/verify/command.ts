/**
 * `verify`: explores the model, scope by scope, and checks every invariant on every step.
 *
 * @module
 */
import { invariantsFor } from "../../spec/mod.ts";
import { keptBy, systemOfScope } from "../../spec/verification.ts";
import {
  type CommandModule,
  EXIT,
  type ExitCode,
  type Options,
  type OptionValues,
  readArguments,
  resultsAsJson,
  SHARD_OPTIONS,
  SHARDING,
  UsageError,
} from "../cli/command.ts";
import { redoubt } from "../cli/installation.ts";
import { type Io, pageFor, shellQuoted } from "../cli/terminal.ts";
import { exportPath, tryExports } from "./report/export_formats.ts";
import { ownRows, ownVerdict } from "./report/own_invariants.ts";
import { searchedPage } from "./report/page.ts";
import { replayText, replayToJson } from "./report/replay.ts";
import { reportingBeside, reportWritten, tryOutput } from "../cli/files.ts";
import { parseTrail, playPath } from "./search/counterexamples.ts";
import { writeLedger } from "./search/ledger.ts";
import { livenessSearch } from "./search/liveness.ts";
import { mutantNamed, scopeNames, scopesNamed } from "../cli/model_names.ts";
import { loadOwnInvariants, selectBuiltIn, watchInvariants } from "./search/own_invariants.ts";
import { safetySearch } from "./search/safety.ts";
import { searchScopes } from "./search/scope_search.ts";
import { designAmong, type DesignFile } from "../check/design_file.ts";

const options = {
  mutant: {
    type: "string",
    value: "NAME",
    summary:
      "Checks a mutant: the model with a known bug. Exits with 2 if no invariant catches the bug",
  },
  only: { type: "list", value: "NAME,...", summary: "Checks only these invariants" },
  invariants: {
    type: "string",
    multiple: true,
    value: "FILE",
    summary: "Also checks the invariants that this module exports, without symmetry reduction",
  },
  "max-states": {
    type: "number",
    value: "N",
    summary:
      "Stops each search after N states, with exit code 2. The default for a design is 2,000,000",
  },
  time: {
    type: "string",
    value: "DURATION",
    summary:
      "Lets the bounds of a design grow for this long (90s, 10m, 2h), beyond the default budget",
    besides: ["html", "json", "max-states", "only", "out"],
  },
  all: {
    type: "boolean",
    summary:
      "Lists every invariant, witness and chart, and continues after a violation to find a shortest " +
      "counterexample of every invariant that is violated",
  },
  liveness: {
    type: "boolean",
    summary: "Checks liveness under the listed fairness assumptions. A counterexample " +
      "is a path that ends in a cycle",
    besides: ["json", "max-states", "mutant", "only", ...SHARDING],
  },
  rules: {
    type: "boolean",
    summary: "Checks every step against the rules that `prove` assumes, instead of the invariants",
    besides: ["all", "json", "max-states", "mutant", "replay"],
  },
  replay: {
    type: "string",
    value: "PATH",
    summary: "Replays one path instead, step by step: SCOPE/MOVE,... or SCOPE/MUTANT/MOVE,...",
    besides: ["invariants", "json", "mutant", "only", "out", "rules"],
  },
  out: {
    type: "string",
    value: "FILE",
    multiple: true,
    summary: "Where a counterexample is written: .trace, .jsonl, or .mmd for a sequence diagram; " +
      "may be repeated",
  },
  html: {
    type: "string",
    value: "FILE",
    summary: "Writes the explorer, opened at the counterexample",
  },
  ledger: {
    type: "string",
    value: "FILE",
    summary: "Records the sizes of the explored scopes, and keeps the entries of other scopes",
    besides: ["all", "json", "out"],
  },
  json: { type: "boolean", summary: "Prints the report as JSON" },
  ...SHARD_OPTIONS,
} as const satisfies Options;

/** The scopes that the help lists. */
const names = scopeNames;

type VerifyValues = OptionValues<typeof options>;

/** The command `verify`. */
export const verifyCommand: CommandModule = { options, names, run };

/** Explores the named scopes, or all but the large scopes, and returns the exit code. */
async function run(args: string[], terminal: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const { design, others: names } = await designAmong(positionals);
  if (design) assertSuitsDesign(values);
  else if (values.time) throw new UsageError("--time needs the file of a design");
  const { out = [], ledger, html, replay } = values;
  const io = reportingBeside([...out, ledger, html], terminal);
  await tryExports(out);
  if (replay !== undefined) return await replayTrail(replay, names, design, values, io);
  if (html !== undefined) await tryOutput(html, "page of the explorer");
  if (ledger !== undefined) await tryOutput(ledger, "ledger of scopes");
  // The check of a design loads the simulator and the proof.
  if (design) {
    return await (await import("./design/command.ts")).verifyDesignFile(design, names, values, io);
  }

  const mutant = values.mutant === undefined ? undefined : mutantNamed(values.mutant);
  const how = { ...values, mutant, maxStates: values["max-states"] };
  const line = ["verify", ...args];
  if (values.liveness) {
    return (await searchScopes(livenessSearch(names, how, io), line, values, io)).code;
  }
  if (values.rules) {
    const { rulesSearch } = await import("./search/rules.ts");
    return (await searchScopes(rulesSearch(names, how, io), line, values, io)).code;
  }
  const next = values.all ? undefined : redoubt([...line, "--all"].map(shellQuoted).join(" "));
  const own = await loadOwnInvariants(values.invariants, values.only);
  const search = safetySearch(scopesNamed(names, mutant), { ...how, own, next }, io);
  const { runs, code } = await searchScopes(search, line, values, io);
  if (html !== undefined) {
    const { writePage } = await import("../explorer/write.ts");
    await writePage(html, searchedPage(runs, values.only), io);
  }
  if (ledger !== undefined && code === EXIT.holds) await writeLedger(ledger, runs, io);
  return code;
}

/** The options that go with a design. */
const OF_DESIGNS = ["only", "max-states", "time", "replay", "out", "html", "json"];

function assertSuitsDesign(values: VerifyValues): void {
  const other = Object.keys(values).find((name) => !OF_DESIGNS.includes(name));
  if (other === undefined) return;
  throw new UsageError(
    `--${other} does not go with a design; these do: --${OF_DESIGNS.join(", --")}`,
  );
}

async function replayTrail(
  text: string,
  names: readonly string[],
  design: DesignFile | undefined,
  values: VerifyValues,
  io: Io,
): Promise<ExitCode> {
  const { out = [], json } = values;
  const trail = parseTrail(text, names, { mutant: values.mutant, design });
  if (values.rules) {
    const { rulesOnPath } = await import("./search/rules.ts");
    return (await searchScopes(rulesOnPath(trail, io), ["verify"], values, io)).code;
  }
  const { invariants: own } = await loadOwnInvariants(values.invariants, values.only, design);
  const builtIn = selectBuiltIn(own, values.only) ??
    keptBy(design, invariantsFor(systemOfScope(trail.scope)));
  const { invariants, undecided } = watchInvariants(own);
  const request = { ...trail, invariants: [...builtIn, ...invariants] };
  const { verdict, shown } = playPath(request);
  for (const file of out) await exportPath(file, shown, io);
  const rows = shown.ending ? [] : ownRows(own, verdict.checksByCode, undecided);
  if (json) io.out(resultsAsJson(replayToJson(request, verdict, rows)));
  else io.out(replayText(request, verdict, pageFor(io), rows));
  reportWritten(out, io);
  if (shown.ending) return EXIT.violated;
  return ownVerdict(rows) === "holds" && verdict.unknown.length === 0 ? EXIT.holds : EXIT.unknown;
}
