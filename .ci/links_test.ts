import { assert, assertEquals } from "@std/assert";
import { anchorOf } from "../docs/generator/markdown.ts";
import { pages } from "./console_blocks.ts";
import { resolve } from "./lint_rules.ts";
import { ROOT, type SourceFile } from "./text_rules.ts";

function exists(path: string): boolean {
  try {
    Deno.statSync(new URL(path, ROOT));
    return true;
  } catch {
    return false;
  }
}

function anchorsOf(path: string): string[] {
  const text = pages.find((page) => page.path === path)?.text ?? "";
  return Array.from(text.matchAll(/^#+ (.+)$/gm), ([, heading]) => anchorOf(heading!));
}

/** The relative links of a page that lead to no file, or to no heading of a page. */
function brokenLinksIn({ path, text }: SourceFile): string[] {
  const links = text.matchAll(/\]\(([\w./-]*)(?:#([\w-]+))?\)/g);
  return links.filter(([, file, anchor]) => {
    const target = resolve(file!, path);
    return anchor === undefined ? !exists(target) : !anchorsOf(target).includes(anchor);
  }).map(([link]) => `${path}: ${link}`).toArray();
}

Deno.test("every relative link in the documentation leads to a file, and to its heading", () => {
  assert(pages.length > 0);
  assertEquals(pages.flatMap(brokenLinksIn), []);
});

Deno.test("the check of links finds a missing file and a missing heading", () => {
  const text = "[a](drive.md#known-failures), [b](drive.md#verdict), [c](drives.md)";
  assertEquals(brokenLinksIn({ path: "docs/new.md", text }), [
    "docs/new.md: ](drive.md#verdict)",
    "docs/new.md: ](drives.md)",
  ]);
});
