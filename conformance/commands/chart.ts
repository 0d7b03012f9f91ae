/**
 * `chart`: draws a machine of the model, or the machines of a user's file.
 *
 * @module
 */
import { basename, extname } from "node:path";
import type { AnyStateMachine } from "xstate";
import { isMachine, isSystem } from "../../checker/mod.ts";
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
import { chartOfAll, chartToJson } from "../chart/chart.ts";
import { type Chart, chartOf, toDot, toMermaid, toScxml, toSvg } from "../chart/mod.ts";
import {
  EXIT,
  isFileName,
  type NamedArguments,
  nameList,
  type Options,
  readArguments,
  unknownName,
  UsageError,
} from "../cli/command.ts";
import { isStandardOutput, reportWritten, writeOutput } from "../runtime/files.ts";
import { actorsOf, type ExportedMachine, loadMachines } from "../machines/machine_file.ts";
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
  machine: {
    type: "string",
    value: "NAME",
    summary: "With a FILE: uses only this export or actor",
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
 * format, and for a file that cannot be imported or written.
 */
export async function run(
  args: string[],
  io: Io,
  machines: Readonly<Record<string, AnyStateMachine>> = modelMachines,
): Promise<number> {
  const { values, positionals } = readArguments(args, options);
  const { out, machine: only } = values;
  const format = requestedFormat(values.format, isStandardOutput(out) ? undefined : out);
  const [name, ...others] = positionals;
  const known = Object.keys(machines);
  if (name === undefined) {
    throw new UsageError(`no machine or file is named${nameList("machine", known)}`);
  }
  if (others.length > 0) {
    throw new UsageError(`one machine at a time, not ${positionals.join(" and ")}`);
  }
  if (!isFileName(name)) {
    if (!Object.hasOwn(machines, name)) throw unknownName("machine", name, known);
    if (only !== undefined) throw new UsageError(`--machine needs a file, and ${name} is none`);
  }
  const text = isFileName(name)
    ? await drawFile(name, only, format)
    : await WRITERS[format](chartOf(machines[name]!));
  if (out === undefined) io.out(text);
  else {
    await writeOutput(out, "state chart", text, io);
    reportWritten([out], io);
  }
  return EXIT.holds;
}

type NamedMachine = readonly [name: string, machine: AnyStateMachine];

async function drawFile(path: string, only: string | undefined, format: Format): Promise<string> {
  const exported = (await loadMachines(path)).machines.flatMap(machinesOf);
  const all = withChildren(exported);
  const drawn = only !== undefined
    ? await machinesNamed(only, path, all)
    : format === "scxml"
    ? exported
    : all;
  if (format === "scxml" && drawn.length > 1) {
    const names = nameList("machine", drawn.map(([name]) => name));
    throw new UsageError(`an SCXML document is one machine: name it with --machine${names}`);
  }
  try {
    if (drawn.length !== 1) return await WRITERS[format](chartOfAll(only ?? basename(path), drawn));
    const [name, machine] = drawn[0]!;
    return await WRITERS[format](chartOf(machine, machine.config.id ?? name));
  } catch (error) {
    throw new UsageError(`cannot draw ${path}: ${(error as Error).message}`);
  }
}

function machinesOf({ name, machine }: ExportedMachine): NamedMachine[] {
  return Object.entries(isSystem(machine) ? machine.actors : { [name]: machine }) as [
    string,
    AnyStateMachine,
  ][];
}

/** Returns the machines, followed by every machine that they can invoke or spawn. */
function withChildren(machines: readonly NamedMachine[]): NamedMachine[] {
  const all = [...machines];
  for (const [name, parent] of all) {
    const { actors } = parent.implementations;
    for (const child of actorsOf(parent).filter(isMachine) as AnyStateMachine[]) {
      if (all.some(([, known]) => known === child)) continue;
      const src = Object.keys(actors).find((src) => actors[src] === child);
      all.push([src ?? child.config.id ?? `actor of ${name}`, child]);
    }
  }
  return all;
}

/** Finds the export with this name or, failing that, the actor with this name. */
async function machinesNamed(
  only: string,
  path: string,
  all: readonly NamedMachine[],
): Promise<NamedMachine[]> {
  try {
    return (await loadMachines(path, only)).machines.flatMap(machinesOf);
  } catch {
    const actor = all.find(([name]) => name === only) ?? all.find(([, { id }]) => id === only);
    if (actor === undefined) throw unknownName("machine", only, all.map(([name]) => name));
    return [actor];
  }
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
