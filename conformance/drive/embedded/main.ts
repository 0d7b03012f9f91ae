/**
 * The program that serves an embedded store on its node. It starts again after every crash and power
 * cut, so it imports no more than it needs. On Deno it also does without the
 * modules of Node.js, which would double the time of its start.
 *
 * @module
 */
import type { EmbedTask } from "./calls.ts";
import { importStore } from "../api/import_store.ts";
import { serveEmbedded } from "./serve.ts";
import { messageWithCauses } from "../protocol/errors.ts";
import { type FilterOptions, IS_INTERCEPTED } from "../testbed/interceptor/arguments.ts";
import { setOwnUser } from "../testbed/own_user.ts";
import type { EmbeddedStore } from "../api/define_store.ts";

const { args, filterText } = await surroundings();
const filter: FilterOptions | undefined = filterText && JSON.parse(filterText);
const { source, place }: EmbedTask = JSON.parse(args.at(-1)!);
try {
  const store = await importStore(source);
  const installFilter = filter ? await loadFilter(filter) : undefined;
  await setOwnUser(args);
  installFilter?.();
  // With the interceptor, the first request opens the store, as for each further run of a batch.
  const { host, port } = place;
  await serveEmbedded(store as EmbeddedStore<unknown>, filter?.files ? { host, port } : place);
} catch (error) {
  // An error report quotes only the last lines of the log, which a stack trace would fill.
  console.error(`the store did not open: ${messageWithCauses(error)}`);
  const { exit } = await import("node:process");
  exit(1);
}

/** Loads the interceptor's filter and its library, which the node's user may be unable to read. */
async function loadFilter(options: FilterOptions): Promise<() => void> {
  const { installFilter } = await import("../testbed/interceptor/filter.ts");
  const libc = await (await import("../testbed/interceptor/libc.ts")).Libc.load();
  return () => installFilter(libc, options);
}

async function surroundings() {
  if ("Deno" in globalThis) return { args: Deno.args, filterText: Deno.env.get(IS_INTERCEPTED) };
  const { argv, env } = await import("node:process");
  return { args: argv, filterText: env[IS_INTERCEPTED] };
}
