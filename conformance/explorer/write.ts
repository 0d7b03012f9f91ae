/**
 * Writes the explorer to a file, opened at what a command has found.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { inflated } from "../../traces/mod.ts";
import { UsageError } from "../cli/command.ts";
import { reportWritten, tryOutput, writeOutput } from "../cli/files.ts";
import type { TracePage } from "../check/command.ts";
import { checkInput } from "../check/check_trace.ts";
import { withExpected } from "../check/expected.ts";
import { areLogsOfOneRun, mergedTrace } from "../check/merge.ts";
import { findTraces, type InputTrace } from "../check/inputs.ts";
import { redoubt, ROOT } from "../cli/installation.ts";
import { type Report, reportOf } from "../check/report/report.ts";
import { type Io, shellQuoted } from "../cli/terminal.ts";
import { addressOf } from "./address.ts";
import { COMMAND_GLOBAL, type Opening, type RunFile, type RunLogs } from "./frame.ts";
import { explorerHtml, type Parts } from "./html.ts";
import { withResults } from "./runs.ts";
import { type DesignFile } from "../check/design_file.ts";

/** The content of a page in addition to the model and the examples. */
export interface PageContent extends Partial<Omit<Opening, "design">> {
  readonly design?: DesignFile;
  /** The scope of the design that the page opens at. */
  readonly scope?: string;
}

/** The content of a page that runs a design, and opens at its counterexample if it has one. */
export function designPage(
  design: DesignFile,
  { scope, path }: { scope: string; path: readonly string[] } = {
    scope: "min-quorum-write",
    path: [],
  },
): PageContent {
  return {
    design,
    scope,
    start: addressOf({ trail: { system: scope, variant: design.name, path } }),
  };
}

const EXAMPLES = {
  "PostgreSQL: a lagging standby is promoted": "docs/examples/postgresql/lagging_promoted.trace",
  "PostgreSQL: the furthest standby is promoted": "traces/postgresql/furthest_promoted.trace",
  "etcd: five members, killed, frozen and wiped": "traces/etcd/five_members.trace",
  "etcd: a new cluster is forced": "traces/etcd/forced_new_cluster.trace",
};

/** Writes the explorer. Throws a {@link UsageError} if the file cannot be written. */
export async function writePage(path: string, content: PageContent, io: Io): Promise<void> {
  const { traces = [], design, scope, ...opening } = content;
  const read = (file: string) => readFile(new URL(file, ROOT), "utf8");
  const examples = Object.entries(EXAMPLES).map(async ([name, file]) => ({
    name,
    files: [{ name: file, data: await read(file) }],
  }));
  const parts = await pageParts();
  const ofDesign = design ? await (await import("./bundle.ts")).bundledDesign(design.file) : "";
  const ofCommand = `var ${COMMAND_GLOBAL}=${
    JSON.stringify({ searches: opening.searches, scope })
  };`;
  const html = explorerHtml({ ...parts, engine: ofCommand + ofDesign + parts.engine }, {
    replay: redoubt("verify --replay"),
    ...design && {
      design: { name: design.name, replay: redoubt(`verify ${shellQuoted(design.file)} --replay`) },
    },
    ...opening,
    traces: [...traces, ...await Promise.all(examples)],
  });
  await writeOutput(path, "page of the explorer", html, io);
  reportWritten([path], io);
}

let sharedParts: Promise<Parts> | undefined;

/** The scripts and the style of a page, with ELK. They take seconds to bundle, so all pages share them. */
export function pageParts(): Promise<Parts> {
  return sharedParts ??= loadParts();
}

async function loadParts(): Promise<Parts> {
  // The npm package ships prebuilt bundles instead of the sources.
  const parts: Parts = import.meta.url.endsWith(".js")
    ? JSON.parse(`${brotliDecompressSync(await readFile(new URL("dist/explorer.json.br", ROOT)))}`)
    : await (await import("./bundle.ts")).bundledParts();
  // Deno downloads a package when it is first imported.
  await import("elkjs/lib/elk-api.js");
  const elk = await readFile(new URL(import.meta.resolve("elkjs/lib/elk.bundled.js")), "utf8");
  return { ...parts, layout: `${elk};${parts.layout}` };
}

/** The maximum size of the traces in a page that a browser can reliably load. Unit: bytes. */
const MAX_TEXT = 100_000_000;

/**
 * Prepares the page of `check`. Throws a {@link UsageError} for an unwritable file or oversized
 * traces.
 */
export async function tracePage(
  path: string,
  inputs: readonly InputTrace[],
): Promise<TracePage> {
  await tryOutput(path, "page of the explorer");
  const logs = await inMemory(inputs);
  const write = (report: Report, options: string, io: Io) => {
    const files = logs.map(({ file }) => file);
    const runs = report.files.map(({ file: name }) => {
      const single = files.find((file) => file.name === name);
      return { name, files: single ? [single] : files };
    });
    return writePage(path, { ...openAtFirst(withResults(runs, report, { options })), options }, io);
  };
  return { traces: logs.map(({ trace }) => trace), write };
}

function openAtFirst(traces: readonly RunLogs[]): PageContent {
  return { start: addressOf({ trace: traces[0]?.name ?? "" }), traces };
}

/** The files of a `drive` run that a page shows. The trace needs adapter support. */
const RUN_FILES = [
  { file: "history.jsonl", whose: "Clients" },
  { file: "events.trace", whose: "Protocol" },
];

export const isRun = (path: string): boolean => existsSync(join(path, "history.jsonl"));

/** The files of a run of `drive`, or else the path itself, each with its name in the page. */
function inputsAt(path: string): { path: string; name: string }[] {
  if (!isRun(path)) return [{ path, name: path }];
  return RUN_FILES.map(({ file, whose }) => ({
    path: join(path, file),
    name: `${whose} of ${basename(path)}`,
  })).filter((one) => existsSync(one.path));
}

/**
 * Builds the content of a page from traces, histories and runs of `drive`. The page opens at the
 * worst verdict.
 *
 * @throws {UsageError} If an input cannot be read or is too large for a page.
 */
export async function recordings(paths: readonly string[], io: Io): Promise<PageContent> {
  const inputs = paths.flatMap(inputsAt);
  const logs = await inMemory(await findTraces(inputs.map(({ path }) => path), io));
  const traces = logs.map(({ trace }) => trace);
  const files = logs.map(({ file }) => file);
  // A folder that the merge rejects is still worth opening, one file at a time.
  const isOneRun = traces.length > 1 && await areLogsOfOneRun(traces).catch(() => undefined);
  if (isOneRun) {
    const report = await checkInput(mergedTrace(traces, () => {}));
    return openAtFirst(withResults([{ name: paths[0]!, files }], reportOf([report])));
  }
  const reports = await Array.fromAsync(traces, (one) => checkInput(one).then(withExpected));
  const runs = files.map((file) => ({
    name: inputs.find(({ path }) => path === file.name)?.name ?? file.name,
    files: [file],
  }));
  const options = isOneRun === undefined ? "--separate" : "";
  return openAtFirst(withResults(runs, reportOf(reports), { options }));
}

/** Reads each trace once: as an input that can be opened again, and as the text for the page. */
async function inMemory(
  traces: readonly InputTrace[],
): Promise<{ trace: InputTrace; file: RunFile }[]> {
  const all = [];
  let length = 0;
  for (const trace of traces) {
    const chunks: Uint8Array<ArrayBuffer>[] = [];
    const stored = await new Response(await trace.open()).blob();
    for await (const chunk of readablePart(stored)) {
      length += chunk.length;
      if (length > MAX_TEXT) {
        throw new UsageError("a page holds 100 MB of traces at most; --shrink makes a short one");
      }
      chunks.push(Uint8Array.from(chunk));
    }
    all.push({
      trace: { ...trace, open: () => Promise.resolve(stored.stream()) },
      file: { name: trace.name, data: await new Blob(chunks).text() },
    });
  }
  return all;
}

/** The text of a file. Damaged gzip data becomes an unreadable last line. */
async function* readablePart(stored: Blob): AsyncGenerator<Uint8Array> {
  try {
    yield* inflated(stored.stream());
  } catch {
    yield new TextEncoder().encode("<the gzip data is damaged or cut off here>");
  }
}
