/**
 * `chart`: draws a machine of the model.
 *
 * @module
 */
import { extname } from "node:path";
import type { AnyStateMachine } from "xstate";
import {
  archive,
  branch,
  clock,
  cluster,
  database,
  engine,
  faults,
  geometry,
  instance,
  lifecycle,
  membership,
  node,
  pages,
  reader,
  recovery,
  replica,
  segment,
  store,
  volume,
  writer,
} from "../../model/mod.ts";
import { scopes } from "../../spec/verification.ts";
import { chartToJson } from "../chart/chart.ts";
import { type Chart, chartOf, toDot, toMermaid, toScxml, toSvg } from "../chart/mod.ts";
import {
  EXIT,
  type NamedArguments,
  nameList,
  type Options,
  readArguments,
  unknownName,
  UsageError,
} from "../cli/command.ts";
import { isStandardOutput, reportWritten, writeOutput } from "../runtime/files.ts";
import type { Io } from "../cli/terminal.ts";

const WRITERS = {
  mermaid: toMermaid,
  svg: toSvg,
  dot: toDot,
  scxml: toScxml,
  json: (chart: Chart) => `${chartToJson(chart)}\n`,
};
type Format = keyof typeof WRITERS;
const FORMATS = Object.keys(WRITERS) as Format[];

export const options = {
  format: {
    type: "string",
    value: "FORMAT",
    summary: `${FORMATS.join(", ")}; by the extension of --out, else mermaid`,
  },
  out: {
    type: "string",
    value: "FILE",
    summary: "Writes to this file; .mmd, .svg, .dot, .scxml and .json select the format",
  },
} as const satisfies Options;

/** Every machine of the model. The charts do not depend on the volume, workload or fault budget. */
export const modelMachines: Readonly<Record<string, AnyStateMachine>> = {
  volume,
  segment,
  writer: writer({ groups: {}, workload: [], lal: 0n }),
  reader,
  recovery: recovery({ groups: {}, lal: 0n }),
  cluster: cluster({ instances: {}, writer: "" }),
  replica,
  membership: membership({ pg: "p1", members: [], placement: {} }),
  faults: faults({ azs: 1, copies: 1 }),
  branch,
  pages: pages(15),
  geometry: geometry({ groups: 1, limit: 6400 }),
  engine: engine(1),
  database,
  node,
  archive: archive({ retention: 1 }),
  clock: clock(1),
  lifecycle: lifecycle({ relations: [], protection: false }),
  instance,
  store,
  ...Object.fromEntries(
    Object.values(scopes).filter(({ kind }) => kind.startsWith("neighbour"))
      .flatMap((scope) => Object.values(scope.machines()).map((machine) => [machine.id, machine])),
  ),
};

/** The machines that the help lists. */
export const names: NamedArguments = {
  title: "Machines",
  rows: Object.values(modelMachines)
    .map(({ id, states }) => [id, Object.keys(states).join(", ") || "one state"]),
};

/**
 * Draws one chart and returns the exit code. Throws a {@link UsageError} for an unknown machine or
 * format, and for a file that cannot be written.
 */
export async function run(
  args: string[],
  io: Io,
  machines: Readonly<Record<string, AnyStateMachine>> = modelMachines,
): Promise<number> {
  const { values, positionals } = readArguments(args, options);
  const { out } = values;
  const format = requestedFormat(values.format, isStandardOutput(out) ? undefined : out);
  const [name, ...others] = positionals;
  const known = Object.keys(machines);
  if (name === undefined) {
    throw new UsageError(`no machine is named${nameList("machine", known)}`);
  }
  if (others.length > 0) {
    throw new UsageError(`one machine at a time, not ${positionals.join(" and ")}`);
  }
  if (!Object.hasOwn(machines, name)) throw unknownName("machine", name, known);
  const text = await WRITERS[format](chartOf(machines[name]!));
  if (out === undefined) io.out(text);
  else {
    await writeOutput(out, "state chart", text, io);
    reportWritten([out], io);
  }
  return EXIT.holds;
}

const FORMAT_BY_ENDING: Readonly<Record<string, Format>> = {
  ".svg": "svg",
  ".mmd": "mermaid",
  ".mermaid": "mermaid",
  ".dot": "dot",
  ".gv": "dot",
  ".scxml": "scxml",
  ".json": "json",
};

/** Returns the format given by `--format`, or else by the extension of the output file. */
function requestedFormat(format: string | undefined, out: string | undefined): Format {
  const known = FORMATS.find((one) => one === format);
  if (known) return known;
  if (format !== undefined) {
    throw new UsageError(`there is no format ${format}; the formats are ${FORMATS.join(", ")}`);
  }
  if (out === undefined) return "mermaid";
  const ending = FORMAT_BY_ENDING[extname(out).toLowerCase()];
  if (ending) return ending;
  const endings = Object.keys(FORMAT_BY_ENDING).join(", ");
  throw new UsageError(
    `${out} has no known extension: use one of ${endings}, or pass --format`,
  );
}
