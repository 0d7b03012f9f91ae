/**
 * The program that serves an embedded store on its node. It starts again after every crash and power
 * cut, so it imports no more than it needs. On Deno it also does without the
 * modules of Node.js, which would double the time of its start.
 *
 * @module
 */
import type { EmbedTask } from "./calls.ts";
import { importStore } from "../stores/import_store.ts";
import { serveEmbedded } from "./serve.ts";
import { messageWithCauses } from "../protocol/errors.ts";
import { setOwnUser } from "../testbed/own_user.ts";
import type { EmbeddedStore } from "../api/define_store.ts";

const args = "Deno" in globalThis ? Deno.args : (await import("node:process")).argv;
const { source, place }: EmbedTask = JSON.parse(args.at(-1)!);
try {
  const store = await importStore(source);
  await setOwnUser(args);
  await serveEmbedded(store as EmbeddedStore<unknown>, place);
} catch (error) {
  // An error report quotes only the last lines of the log, which a stack trace would fill.
  console.error(`the store did not open: ${messageWithCauses(error)}`);
  const { exit } = await import("node:process");
  exit(1);
}
