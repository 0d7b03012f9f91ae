/**
 * `explore`: writes the explorer, and opens it in a browser.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import {
  type CommandModule,
  EXIT,
  type ExitCode,
  type Options,
  readArguments,
  UsageError,
} from "../cli/command.ts";
import { redoubt } from "../cli/installation.ts";
import type { Io } from "../cli/terminal.ts";
import { ClusterFolder } from "../cluster/local/folder.ts";
import { addressOf, evidencePlace } from "./address.ts";
import {
  designPage,
  designScript,
  isRun,
  type PageContent,
  recordings,
  writePage,
} from "./write.ts";
import { tryOutput } from "../cli/files.ts";
import { scopesNamed } from "../cli/model_names.ts";
import process from "node:process";
import { designAmong, type DesignFile } from "../check/design_file.ts";

/** The options of `explore`. */
const options = {
  out: { type: "string", value: "FILE", summary: "Writes the page to FILE instead of opening it" },
} as const satisfies Options;

/** Searches some mechanisms of a design, or all, and returns the counterexample to open at. */
export type FindCounterexample = (
  design: DesignFile,
  mechanisms: readonly string[],
  io: Io,
) => Promise<Parameters<typeof designPage>[1]>;

/** The command `explore`. */
export function exploreCommand(find: FindCounterexample): CommandModule {
  return { options, run: (args, io) => run(args, find, io) };
}

/** Writes the page. Throws a {@link UsageError} for wrong arguments. */
async function run(args: string[], find: FindCounterexample, io: Io): Promise<ExitCode> {
  const { values, positionals } = readArguments(args, options);
  const { design, others } = await designAmong(positionals);
  const [name, other] = others;
  if (!design && other !== undefined) {
    throw new UsageError(`one scope or file at a time, not ${name} and ${other}`);
  }
  if (values.out !== undefined) await tryOutput(values.out, "page of the explorer");
  // A page that cannot be made is reported before the search, which takes minutes.
  if (design) await designScript(design);
  const content = design
    ? designPage(design, await find(design, others, io))
    : await contentFor(name, io);
  const path = values.out ?? join(await mkdtemp(join(tmpdir(), "redoubt-")), "explorer.html");
  await writePage(path, content, io);
  if (values.out === undefined) {
    const { href } = pathToFileURL(path);
    io.out(`If no browser shows it, open ${href}\n`);
    await openInBrowser(href);
  }
  return EXIT.holds;
}

async function contentFor(name: string | undefined, io: Io): Promise<PageContent> {
  if (name === undefined) return {};
  // Names of scopes and claims contain no dot and no slash.
  if (/[./\\]/.test(name) || isRun(name) || new ClusterFolder(name).hasCluster) {
    return await recordings([name], io);
  }
  return { start: await addressNamed(name) };
}

/**
 * Returns the explorer address of a view, scope or claim. A claim opens at its first counterexample
 * or witness.
 */
async function addressNamed(name: string): Promise<string> {
  if (name === "compare" || name === "claims") return name;
  if (!/^\w-\d+$/.test(name)) return `${scopesNamed([name], undefined)[0]}/`;
  const { recordedClaims } = await import("../../spec/trial.ts");
  const claim = recordedClaims.find(({ id }) => id === name.toLowerCase());
  if (!claim) throw new UsageError(`there is no claim ${name}; ${redoubt("claims")} lists them`);
  const nth = ["counterexample", "witness"]
    .map((kind) => claim.findings.findIndex(({ evidence }) => evidence === kind))
    .find((nth) => nth >= 0);
  return addressOf(nth === undefined ? { claim: claim.id } : evidencePlace(claim, nth));
}

const OPENERS: Readonly<Record<string, string>> = { darwin: "open", win32: "explorer" };

/** Tries to open a browser. Failure is ignored, because the address is also printed. */
function openInBrowser(address: string): Promise<unknown> {
  const program = process.env.BROWSER || (OPENERS[process.platform] ?? "xdg-open");
  const child = spawn(program, [address], { detached: true, stdio: "ignore" });
  return new Promise((resolve) =>
    child.on("error", resolve).on("spawn", () => resolve(child.unref()))
  );
}
