/**
 * `verify FILE`: explores the XState machines that a file exports, or replays a log on one.
 *
 * @module
 */
import { readFile } from "node:fs/promises";
import {
  type MachineReport,
  MachineWalker,
  ModelError,
  replayLog,
  verifyMachine,
} from "../../checker/mod.ts";
import { EXIT, type ExitCode, reasonOf, resultsAsJson, UsageError } from "../cli/command.ts";
import { failingOnExit } from "../machines/user_module.ts";
import { STDIN } from "../runtime/files.ts";
import { type ExportedMachine, loadMachines } from "../machines/machine_file.ts";
import { loggedInput, parsedJson, parseLog } from "../machines/machine_log.ts";
import { hasFindings, logText, machineText, walkText } from "../reports/machine.ts";
import { countOf, type Io, pageFor, printable, statusLine, wrap } from "../cli/terminal.ts";
import { parseTrail } from "./replay.ts";

/** The exit code for each verdict of the model checker. */
const EXIT_CODES = { holds: EXIT.holds, violated: EXIT.violated, unknown: EXIT.unknown } as const;

/** The options of `verify` that apply to a file of machines. */
export interface MachineValues {
  readonly machine?: string;
  readonly input?: string;
  readonly log?: string;
  readonly replay?: string;
  readonly strict?: boolean;
  readonly all?: boolean;
  readonly json?: boolean;
  readonly "max-states"?: number;
}

/** Verifies each machine in the files, and returns the worst exit code. */
export async function verifyFiles(
  paths: readonly string[],
  values: MachineValues,
  io: Io,
): Promise<ExitCode> {
  return await failingOnExit(() => verifyModules(paths, values, io));
}

async function verifyModules(
  paths: readonly string[],
  values: MachineValues,
  io: Io,
): Promise<ExitCode> {
  const machines: ExportedMachine[] = [];
  if (values.replay !== undefined) return await replayOnMachine(paths, values.replay, values, io);
  for (const path of paths) machines.push(...await specifiedMachines(path, values));
  if (values.log !== undefined) return await verifyLog(machines, values.log, values, io);
  const results: unknown[] = [];
  const codes = machines.map((one, i) => {
    const page = { ...pageFor(io), all: values.all };
    if (i > 0 && !values.json) io.out("\n");
    try {
      const report = explored(one, values, io);
      results.push({ export: one.name, ...report });
      if (!values.json) {
        io.out(machineText(
          one.name === report.machine || machines.length === 1
            ? report
            : { ...report, machine: one.name },
          page,
        ));
      }
      return values.strict && hasFindings(report) ? EXIT.violated : EXIT_CODES[report.verdict];
    } catch (error) {
      if (!(error instanceof ModelError)) throw error;
      results.push({
        export: one.name,
        verdict: "refused",
        error: error.message,
        path: error.path,
      });
      const lines = wrap(printable(error.message), page.width - 2);
      io.err(`error: ${printable(one.name)} cannot be explored\n  ${lines.join("\n  ")}\n`);
      return EXIT.unreadable;
    }
  });
  if (values.json) io.out(resultsAsJson(results));
  return [EXIT.violated, EXIT.unreadable, EXIT.unknown].find((code) => codes.includes(code)) ??
    EXIT.holds;
}

/** Loads the machines of a file, each with its specification from the file and the options. */
export async function specifiedMachines(
  path: string,
  values: MachineValues,
): Promise<ExportedMachine[]> {
  const { machines, specification, misnamed } = await loadMachines(path, values.machine);
  if (misnamed !== undefined) {
    throw new UsageError(
      `${path} exports "${misnamed}", which would not be checked; properties are exported as ` +
        "always, sometimes or eventually",
    );
  }
  const [shared] = Object.keys(specification);
  if (shared !== undefined && machines.filter((one) => !one.specification).length > 1) {
    throw new UsageError(
      `${path} exports "${shared}" and several machines (${
        machines.map(({ name }) => name).join(", ")
      }); ` +
        `name one with --machine, or export { machine, ${shared} } for each`,
    );
  }
  const input = values.input === undefined ? {} : { input: parsedJson(values.input, "--input") };
  return machines.map((one) => ({
    ...one,
    specification: { ...specification, ...one.specification, ...input },
  }));
}

function explored(
  { name, machine, specification, assumptions }: ExportedMachine,
  values: MachineValues,
  io: Io,
): MachineReport {
  const status = statusLine(io);
  try {
    const report = verifyMachine(machine, {
      ...specification,
      name,
      ...values["max-states"] && { maxStates: values["max-states"] },
      onProgress: ({ states, frontier }) =>
        status.show(() =>
          `${name}: ${countOf(states, "state")}, ${countOf(frontier, "state")} to go`
        ),
    });
    return { ...report, assumptions: [...assumptions, ...report.assumptions] };
  } finally {
    status.done();
  }
}

async function replayOnMachine(
  paths: readonly string[],
  trail: string,
  values: MachineValues,
  io: Io,
): Promise<ExitCode> {
  const { system, path } = parseTrail(trail);
  const [one, other] = await specifiedMachines(paths[0]!, {
    ...values,
    ...system && { machine: system },
  });
  if (other || paths.length > 1) {
    throw new UsageError("a path is of one machine: write MACHINE/MOVE,...");
  }
  const walk = new MachineWalker(one!.machine, one!.specification!, one!.name).walk(path);
  io.out(
    values.json ? resultsAsJson(walk) : walkText(walk, pageFor(io)),
  );
  const isViolated = walk.error || walk.properties.some(({ verdict }) => verdict === "violated");
  return isViolated ? EXIT.violated : EXIT.holds;
}

async function verifyLog(
  machines: readonly ExportedMachine[],
  path: string,
  values: MachineValues,
  io: Io,
): Promise<ExitCode> {
  if (machines.length > 1) {
    throw new UsageError(
      `a log is of one machine; name it with --machine: ${
        machines.map(({ name }) => name).join(", ")
      }`,
    );
  }
  const { name, machine, specification } = machines[0]!;
  const file = path === "-" ? STDIN : path;
  const lines = parseLog(await readLog(path, io), file);
  const logged = values.input === undefined && loggedInput(lines);
  const report = replayLog(machine, lines, { ...specification, ...logged, name });
  if (values.json) {
    const hidden = report.hidden.map((one) => ({ ...one, line: lines[one.before]!.line }));
    const refused = report.refused && { ...report.refused, line: lines[report.events]!.line };
    io.out(resultsAsJson({ ...report, hidden, refused }));
  } else io.out(logText(report, file, lines, { ...pageFor(io), all: values.all }));
  return EXIT_CODES[report.verdict];
}

async function readLog(path: string, io: Io): Promise<string> {
  const reading = path === "-" ? new Response(io.stdin()).text() : readFile(path, "utf8");
  return await reading.catch((error) => {
    throw new UsageError(`cannot read ${path}: ${reasonOf(error)}`);
  });
}
