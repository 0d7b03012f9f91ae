/**
 * `verify DESIGN.ts`, and the search with which `explore DESIGN.ts` begins.
 *
 * @module
 */
import type { DesignFile } from "../../check/design_file.ts";
import { durationOption, EXIT, type ExitCode, resultsAsJson } from "../../cli/command.ts";
import { type Io, pageFor, PLAIN_PAGE, textOf } from "../../cli/terminal.ts";
import { onlyOption } from "../report/page.ts";
import {
  type CounterexampleOptions,
  parseTrail,
  writeCounterexample,
} from "../search/counterexamples.ts";
import { designHeading, designText, designToJson, mechanismLines } from "./report.ts";
import { searchDesignFile } from "./search.ts";

/** The options of `verify` that go with a design. */
interface DesignValues extends CounterexampleOptions {
  readonly only?: readonly string[];
  readonly "max-states"?: number;
  readonly time?: string;
  readonly html?: string;
  readonly json?: boolean;
}

/** Checks a user's design, and prints a line for each mechanism. */
export async function verifyDesignFile(
  design: DesignFile,
  mechanisms: readonly string[],
  values: DesignValues,
  io: Io,
): Promise<ExitCode> {
  const { only, json, html, time } = values;
  const page = pageFor(io);
  const seconds = time === undefined ? undefined : durationOption("time", time);
  // A page that cannot be made is reported before the search, which takes minutes.
  if (html !== undefined) await (await import("../../explorer/write.ts")).designScript(design);
  if (!json) io.out(designHeading(design, page));
  const how = { mechanisms, only, seconds, maxStates: values["max-states"] };
  const result = await searchDesignFile(design, how, io);
  const { violation } = result;
  const counterexample = violation &&
    await writeCounterexample({ scope: violation.scope, design }, violation, values, io);
  if (json) io.out(resultsAsJson(designToJson(design, result)));
  else io.out(designText(design, result, counterexample, page));
  if (html !== undefined) {
    const { designPage, writePage } = await import("../../explorer/write.ts");
    const text = designText(design, result, counterexample, PLAIN_PAGE);
    const searches = [{
      variant: design.name,
      verdict: result.verdict,
      headline: violation?.property,
      text,
      options: onlyOption(only),
      only,
      own: [],
    }];
    await writePage(html, { ...designPage(design, violation), searches }, io);
  }
  return EXIT[result.verdict];
}

/** The path at which the explorer opens: the one that is given, or a counterexample of some mechanisms. */
export async function counterexampleToExplore(
  design: DesignFile,
  mechanisms: readonly string[],
  io: Io,
): Promise<{ readonly scope: string; readonly path: readonly string[] } | undefined> {
  const [first = "", ...others] = mechanisms;
  if (first.includes("/")) return parseTrail(first, others, { design });
  const result = await searchDesignFile(design, { mechanisms }, io);
  io.err(textOf(mechanismLines(result, design, PLAIN_PAGE)));
  return result.violation;
}
