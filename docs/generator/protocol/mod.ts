/**
 * The files that are made from the definition of the adapter protocol in `drive/protocol/schema/`. Run this
 * module to write only those.
 *
 * @module
 */
import { writeFile } from "node:fs/promises";
import { publishedSchema } from "./json_schema.ts";
import { protocolPage } from "./page.ts";
import { messagesModule } from "./typescript.ts";

/** Returns the text of each file, by its path in the repository. */
export function protocolFiles(): ReadonlyMap<string, string> {
  return new Map([
    ["conformance/drive/api/messages.ts", `${messagesModule()}\n`],
    ["conformance/drive/protocol/adapter.schema.json", `${publishedSchema()}\n`],
    ["docs/reference/adapter_protocol.md", `${protocolPage()}\n`],
  ]);
}

if (import.meta.main) {
  for (const [path, text] of protocolFiles()) {
    await writeFile(new URL(`../../../${path}`, import.meta.url), text);
  }
}
