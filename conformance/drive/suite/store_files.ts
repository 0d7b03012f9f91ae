/**
 * Copies a store's file, and the files that it names by relative paths, into the folder of a failure.
 *
 * @module
 */
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { ROOT } from "../../cli/installation.ts";
import type { StoreModule } from "../api/import_store.ts";

/** A quoted path that is relative, or the name of Redoubt's module for stores. */
const REFERENCE = /(?<=["'])(?:\.\.?\/[^"'\n]+|(?:npm:|jsr:)?@redoubt\/redoubt[^"'\n]*)(?=["'])/g;

const PACKAGE = "@redoubt/redoubt/drive";

/** The folder of a failure is often inside a project, whose checks must not fail for the copies. */
const UNCHECKED = "// deno-lint-ignore-file\n// @ts-nocheck\n";

/** A store with more files, or with a larger file, is not copied. Unit of the size: bytes. */
const LIMITS = { files: 50, size: 2 ** 20 };

function isOfRedoubt(reference: string, from: string): boolean {
  if (!reference.startsWith(".")) return true;
  const path = resolve(dirname(from), reference);
  const own = ["conformance/drive/api/", "conformance/package/drive.ts"].map((one) =>
    new URL(one, ROOT)
  );
  return own.some((url) => path.startsWith(fileURLToPath(url)));
}

/** The text of a file and of all that it refers to, by path. Undefined if they exceed the limits. */
function textsFrom(main: string): Map<string, string> | undefined {
  const texts = new Map<string, string>();
  const paths = new Set([main]);
  for (const path of paths) {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (!stats?.isFile()) continue;
    if (stats.size > LIMITS.size || texts.size === LIMITS.files) return undefined;
    texts.set(path, readFileSync(path, "utf8"));
    for (const reference of texts.get(path)!.match(REFERENCE) ?? []) {
      if (!isOfRedoubt(reference, path)) paths.add(resolve(dirname(path), reference));
    }
  }
  return texts;
}

/** Copies a store into a folder, unless it is remote or too large. Returns the path of the store's own file. */
export function copyStore({ url }: StoreModule, folder: string): string | undefined {
  if (!url.startsWith("file:")) return undefined;
  const main = fileURLToPath(url);
  const texts = textsFrom(main);
  if (texts === undefined) return undefined;
  let top = dirname(main);
  while (texts.keys().some((path) => relative(top, path).startsWith(`..${sep}`))) {
    top = dirname(top);
  }
  const copyOf = (path: string) => join(folder, relative(top, path));
  for (const [path, text] of texts) {
    const copy = text.replace(REFERENCE, (one) => isOfRedoubt(one, path) ? PACKAGE : one);
    const isTypeScript = /\.[cm]?ts$/.test(path) && !text.startsWith("#!");
    mkdirSync(dirname(copyOf(path)), { recursive: true });
    writeFileSync(copyOf(path), isTypeScript ? UNCHECKED + copy : copy);
  }
  return copyOf(main);
}
