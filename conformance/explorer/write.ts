/**
 * Writes the explorer to a file, opened at what a command has found.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { LIMITS } from "../../traces/mod.ts";
import { UsageError } from "../cli/command.ts";
import { reportWritten, tryOutput, writeOutput } from "../cli/files.ts";
import type { TracePage } from "../check/command.ts";
import { checkInput } from "../check/check_trace.ts";
import { withExpected } from "../check/expected.ts";
import { mergedIfOneRun } from "../check/merge.ts";
import { findTraces, type InputTrace } from "../check/inputs.ts";
import { IS_BUNDLED, redoubt, ROOT } from "../cli/installation.ts";
import { missingPeer } from "../cli/peers.ts";
import { MERGED, type Report, reportOf } from "../check/report/report.ts";
import { type Io, shellQuoted } from "../cli/terminal.ts";
import { addressOf } from "./address.ts";
import { COMMAND_GLOBAL, type Opening, type RunFile, type RunLogs } from "./frame.ts";
import { embeddedText, explorerHtml, type Parts } from "./html.ts";
import { filesByRun, withResults } from "./runs.ts";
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
  const ofDesign = design ? await designScript(design) : "";
  const ofCommand = `var ${COMMAND_GLOBAL}=${
    JSON.stringify({ searches: opening.searches, scope })
  };`;
  const html = explorerHtml(
    { ...parts, engine: ofCommand + ofDesign + parts.engine },
    {
      replay: redoubt("verify --replay"),
      ...design && {
        design: {
          name: design.name,
          replay: redoubt(`verify ${shellQuoted(design.file)} --replay`),
        },
      },
      ...opening,
      traces: [...traces, ...await Promise.all(examples)],
    },
  );
  await writeOutput(path, "page of the explorer", html, io);
  reportWritten([path], io);
}

let sharedParts: Promise<Parts> | undefined;

/** The scripts and the style of a page, with ELK. They take seconds to bundle, so all pages share them. */
export function pageParts(): Promise<Parts> {
  return sharedParts ??= loadParts();
}

async function loadParts(): Promise<Parts> {
  if (!IS_BUNDLED) return await (await import("./bundle.ts")).bundledParts();
  // The npm package ships prebuilt bundles instead of the sources.
  const compressed = await readFile(new URL("dist/explorer.json.br", ROOT));
  return JSON.parse(`${brotliDecompressSync(compressed)}`);
}

/**
 * Bundles a design for its page.
 *
 * @throws {UsageError} If esbuild is not installed, or the design cannot run in a browser.
 */
export async function designScript({ file }: DesignFile): Promise<string> {
  const { bundledDesign } = await import("./bundle.ts").catch((error) => {
    throw missingPeer(error, "esbuild", "the page of a design needs esbuild") ?? error;
  });
  return await bundledDesign(file);
}

const TOO_LARGE = `no page is written: it holds ${LIMITS.page / 1e6} MB of traces and histories ` +
  "at most; --shrink makes a short trace";

/** Prepares the page of `check`. Throws a {@link UsageError} for an unwritable file. */
export async function tracePage(
  path: string,
  inputs: readonly InputTrace[],
): Promise<TracePage> {
  await tryOutput(path, "page of the explorer");
  const { traces, files } = await inMemory(inputs);
  const write = (report: Report, options: string, io: Io) => {
    if (files === undefined) throw new UsageError(TOO_LARGE);
    const runs = filesByRun(files, report.files.map(({ file }) => ({ name: file })));
    return writePage(path, { ...openAtFirst(withResults(runs, report, { options })), options }, io);
  };
  return { traces, write };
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
  const { traces, files } = await inMemory(await findTraces(inputs.map(({ path }) => path), io));
  if (files === undefined) throw new UsageError(TOO_LARGE);
  // A folder that the merge rejects is still worth opening, one file at a time.
  const merged = await mergedIfOneRun(traces, () => {}).catch(() => undefined);
  const checked = merged ?? traces;
  const reports = await Array.fromAsync(checked, async (one) => {
    const report = await checkInput(one);
    return one.placed ? report : await withExpected(report);
  });
  const runs = filesByRun(files, checked).map(({ name, files }) => ({
    name: name === MERGED ? paths[0]! : inputs.find(({ path }) => path === name)?.name ?? name,
    files,
  }));
  const options = merged === undefined ? "--separate" : "";
  return openAtFirst(withResults(runs, reportOf(reports), { options }));
}

/**
 * Reads each trace once: as an input that can be opened again, and as a file of the page. If the page
 * would be too large, there are no `files`, and the remaining traces are not kept in memory.
 */
async function inMemory(
  inputs: readonly InputTrace[],
): Promise<{ traces: readonly InputTrace[]; files?: RunFile[] }> {
  const traces = [...inputs];
  const files = [];
  let room: number = LIMITS.page;
  for (const [i, input] of inputs.entries()) {
    if ((input.size ?? 0) > room) return { traces };
    const bytes = await input.open();
    const { stored, isWhole } = await beginningOf(bytes, room);
    const open = () => Promise.resolve(isWhole ? stored.stream() : joined(stored.stream(), bytes));
    traces[i] = { ...input, open };
    if (!isWhole) return { traces };
    for await (const text of embeddedText(stored)) {
      room -= text.length;
      if (room < 0) return { traces };
    }
    files.push({ name: input.name, data: stored });
  }
  return { traces, files };
}

/** Reads a stream to its end, or until it has given more than `most` bytes. The rest stays readable. */
async function beginningOf(
  bytes: ReadableStream<Uint8Array>,
  most: number,
): Promise<{ stored: Blob; isWhole: boolean }> {
  const parts = [];
  let size = 0;
  for await (const chunk of bytes.values({ preventCancel: true })) {
    parts.push(new Blob([chunk as Uint8Array<ArrayBuffer>]));
    size += chunk.length;
    if (size > most) break;
  }
  return { stored: new Blob(parts), isWhole: size <= most };
}

function joined(...streams: ReadableStream<Uint8Array>[]): ReadableStream<Uint8Array> {
  return ReadableStream.from(async function* () {
    for (const stream of streams) yield* stream;
  }());
}
