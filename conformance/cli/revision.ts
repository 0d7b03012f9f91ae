/**
 * Hashes that tell whether two results come from the same code and the same input.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { createReadStream, existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { reasonOf, UsageError } from "./command.ts";
import { IS_BUNDLED, ROOT, VERSION } from "./installation.ts";

/** Returns the first twelve hex digits of the SHA-256 of the concatenated parts. */
export async function hashOf(
  parts: readonly string[] | AsyncIterable<Uint8Array>,
): Promise<string> {
  const hash = createHash("sha256");
  for await (const part of parts) hash.update(part);
  return hash.digest("hex").slice(0, 12);
}

/** Hashes a regular file. Returns undefined if a path has none, such as for a pipe. */
export async function hashOfFile(path: string): Promise<string | undefined> {
  if (!existsSync(path) || !statSync(path).isFile()) return undefined;
  return await hashOf(createReadStream(path));
}

/** The sources that determine the model's transitions, state counts and invariants. */
const MODEL_SOURCES = [
  "deno.json",
  "deno.lock",
  "import_map.json",
  "model",
  "traces",
  "spec",
];

/** Hashes the sources that affect a search. Throws a {@link UsageError} outside a clone. */
export function modelRevision(): Promise<string> {
  return hashOfSources(MODEL_SOURCES);
}

let codeHash: Promise<string> | undefined;

/** Returns Redoubt's version, plus a hash of its code. */
export async function programRevision(): Promise<string> {
  const paths = IS_BUNDLED ? ["dist"] : [...MODEL_SOURCES, "conformance"];
  codeHash ??= hashOfSources(paths);
  return `${VERSION}+${await codeHash}`;
}

function hashOfSources(paths: readonly string[]): Promise<string> {
  try {
    const texts = paths.flatMap((path) => sourceFilesAt(path).sort())
      .map((path) => `${path}\n${readFileSync(new URL(path, ROOT), "utf8")}`);
    return hashOf([texts.join("\n")]);
  } catch (error) {
    throw new UsageError(
      `the revision of the model is a hash of its sources, in a clone of Redoubt: ${
        reasonOf(error)
      }`,
    );
  }
}

/** Lists the source files below a path, without tests, which do not affect results. */
function sourceFilesAt(path: string): string[] {
  if (!statSync(new URL(path, ROOT)).isDirectory()) return [path];
  return readdirSync(new URL(`${path}/`, ROOT), { withFileTypes: true }).flatMap((entry) => {
    const { name } = entry;
    if (entry.isDirectory()) return name === "testing" ? [] : sourceFilesAt(`${path}/${name}`);
    return /\.([jt]s|ohm)$/.test(name) && !name.endsWith("_test.ts") ? [`${path}/${name}`] : [];
  });
}
