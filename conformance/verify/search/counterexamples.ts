/**
 * Paths through the model: replays a path, and writes counterexamples to files.
 *
 * @module
 */
import {
  type Counterexample,
  decodePath,
  decodeTrail,
  type ImpossibleStep,
  type Trail,
} from "../../../model/checker/mod.ts";
import {
  type PathVerdict,
  systemOfScope,
  traceOfPath,
  verifyPath,
} from "../../../spec/verification.ts";
import { print } from "../../../traces/mod.ts";
import { checkTrace } from "../../check/check_trace.ts";
import { suggestion, UsageError } from "../../cli/command.ts";
import { type Io, textOf } from "../../cli/terminal.ts";
import { type ExportedPath, exportPath, isDiagram } from "../report/export_formats.ts";
import type { ReplayRequest } from "../report/replay.ts";
import type { CheckedCounterexample } from "../report/safety.ts";
import { addedIn, type ScopeVariant, variantName } from "../report/scopes.ts";
import { isStandardOutput, reportWritten } from "../../cli/files.ts";
import { mutantNamed, scopesNamed } from "../../cli/model_names.ts";
import { assertIsScopeOf, blamingDesign, type DesignFile } from "../../check/design_file.ts";

/**
 * Parses the value of `--replay`: a trail (scope, optional mutant and path), or only a path. The
 * scope and the mutant may also be named by other arguments.
 */
export function parseTrail(
  text: string,
  scopes: readonly string[],
  { mutant: mutantName, design }: { mutant?: string | undefined; design?: DesignFile | undefined },
): ScopeVariant & Pick<Trail, "path"> {
  const { system, variant, path } = decodedTrail(text);
  const scope = onlyName("scope", [system, ...scopes]);
  const name = onlyName(design ? "design" : "mutant", [variant, design?.name ?? mutantName]);
  if (scope === undefined && (design || name === undefined)) {
    throw new UsageError("--replay needs a scope: SCOPE/PATH, or verify SCOPE --replay PATH");
  }
  if (design) return { scope: assertIsScopeOf(design, scope!), design, path };
  const mutant = name === undefined ? undefined : mutantNamed(name);
  return { scope: scopesNamed(scope === undefined ? [] : [scope], mutant)[0]!, mutant, path };
}

function decodedTrail(text: string): Partial<Trail> & Pick<Trail, "path"> {
  try {
    return /[/#]/.test(text) ? decodeTrail(text) : { path: decodePath(text) };
  } catch (error) {
    if (!(error instanceof URIError)) throw error;
    throw new UsageError(`--replay cannot be read: ${error.message}`);
  }
}

/** Returns the one name that is given, if any. Throws if the names differ. */
function onlyName(what: string, names: readonly (string | undefined)[]): string | undefined {
  const [name, other] = new Set(names.filter((name) => name !== undefined));
  if (other === undefined) return name;
  throw new UsageError(`--replay leads through one ${what}, not through ${name} and ${other}`);
}

/** The result of replaying a path. */
interface PlayedPath {
  /** The events and violations of each step. */
  readonly verdict: PathVerdict;
  /** The path in exportable form, with the first violated invariant. */
  readonly shown: ExportedPath;
}

/** Replays a path. Throws a {@link UsageError} if a step is not enabled. */
export function playPath(request: ReplayRequest): PlayedPath {
  const { scope, mutant, design, path, invariants } = request;
  const system = systemOfScope(scope, design ?? mutant);
  const verdict = blamingDesign(design, () => verifyPath(system, path, invariants));
  const { replay } = verdict;
  if (replay.impossible) throw impossibleStepError(replay.impossible, replay.possible());
  const [first] = verdict.violations;
  const shown: ExportedPath = {
    system,
    title: `scope ${variantName(request)}`,
    path,
    inTerminalState: verdict.steps.length > path.length,
    ...first && { ending: { property: first.invariant.code, why: first.violation.why } },
  };
  return { verdict, shown };
}

/** The maximum number of enabled moves to suggest when a step is not enabled. */
const MAX_MOVES_OFFERED = 8;

/** The error for a step of a path that is not enabled. */
export function impossibleStepError(
  impossible: ImpossibleStep,
  possible: readonly string[],
): UsageError {
  const near = suggestion(impossible.name, possible);
  const others = possible.length - MAX_MOVES_OFFERED;
  const offer = possible.slice(0, MAX_MOVES_OFFERED).join(", ") || "nothing";
  return new UsageError(
    `step ${impossible.step} of the path, ${impossible.name}, cannot happen there: ${impossible.why}${near}; ` +
      `possible there: ${offer}${others > 0 ? ` and ${others} more` : ""}`,
  );
}

// Writing counterexamples to files, and checking their traces.

/** Where counterexamples are written. */
export interface CounterexampleOptions {
  /** The requested output files. A trace is always written, even if none is requested. */
  readonly out?: readonly string[];
  /**
   * If true, writes one counterexample per invariant, with the invariant's code in the file name.
   */
  readonly all?: boolean;
}

/** Writes a counterexample, and checks its trace with the same invariant. */
export async function writeCounterexample(
  variant: ScopeVariant,
  violation: Counterexample,
  { out = [], all = false }: CounterexampleOptions,
  io: Io,
): Promise<CheckedCounterexample> {
  const { property: code, path, inTerminalState } = violation;
  const { scope } = variant;
  const design = variant.design ?? variant.mutant;
  const traces = out.filter((file) => !isDiagram(file));
  if (traces.length === 0) traces.push(`counterexamples/${design?.name ?? scope}.trace`);
  const files = [...traces, ...out.filter(isDiagram)].map((file) =>
    all && !isStandardOutput(file) ? file.replace(/(\.[^./]*)?(\.gz)?$/, `.${code}$&`) : file
  );
  const system = systemOfScope(scope, design);
  const title = `scope ${variantName(variant)}`;
  for (const file of files) {
    await exportPath(file, { system, title, path, inTerminalState, ending: violation }, io);
  }
  reportWritten(files, io);
  const file = files[0]!;
  const text = textOf(traceOfPath(system, path, inTerminalState).map((event) => print(event)));
  const report = await checkTrace(text, { file, only: [code], invariants: addedIn(variant) });
  return { ...violation, report: report.files[0]! };
}
