/**
 * The program that runs a store on the testbed. `launch.ts` starts it inside the testbed's
 * namespaces, where the store's client can reach the nodes. To `drive` it is an ordinary adapter.
 *
 * @module
 */
import { Console } from "node:console";
import { randomUUID } from "node:crypto";
import process from "node:process";
import { stripVTControlCharacters } from "node:util";
import type { HostTask, StoreSource } from "./task.ts";
import { importStore, type StoreModule } from "../api/import_store.ts";
import { serveAdapter } from "../protocol/serve.ts";
import { testbedAdapter } from "./adapter.ts";
import { asServer } from "./as_server.ts";
import type { EmbeddedStore, ServerStore } from "../api/define_store.ts";

/** Rejects when the host must end before its input does. */
const ending = Promise.withResolvers<never>();

async function load(source: StoreSource): Promise<ServerStore | EmbeddedStore<unknown>> {
  if ("program" in source) {
    // Only a program needs the validator of replies, which is slow to load.
    const { programStore } = await import("./program.ts");
    return await programStore(source.program, (message) => ending.reject(new Error(message)));
  }
  return await importStore(source);
}

/** Imports a server's file under a new URL, so that its variables are initialised again. */
async function loadAgain({ url, ...rest }: StoreModule): Promise<ServerStore> {
  return await importStore({ ...rest, url: `${url}?${randomUUID()}` }) as ServerStore;
}

async function perform(task: HostTask, write: (text: string) => void): Promise<void> {
  const store = await Promise.race([load(task.source), ending.promise]);
  if (task.job === "load") return;
  // A client library may report a lost connection where no request waits for it.
  const warn = (error: unknown) => console.error(`warning: ${(error as Error)?.message ?? error}`);
  process.on("uncaughtException", warn).on("unhandledRejection", warn);
  process.on("SIGTERM", () => ending.reject(new Error("terminated")));
  const { source, embed, options } = task;
  const server = "open" in store
    ? asServer(store, (place) => [...embed, JSON.stringify({ source, place })])
    : store;
  // The testbed has no route to a remote file.
  const hasClient = "url" in source && source.url.startsWith("file:") && server === store;
  const adapter = testbedAdapter(server, options, hasClient ? () => loadAgain(source) : undefined);
  try {
    await Promise.race([serveAdapter(adapter, write), ending.promise]);
  } finally {
    await adapter.close!();
  }
}

// Standard output carries the protocol, so whatever the store prints goes to standard error.
const write = process.stdout.write.bind(process.stdout);
Object.assign(console, new Console({ stdout: process.stderr, colorMode: false }));
process.stdout.write = process.stderr.write.bind(process.stderr);
try {
  await perform(JSON.parse(process.argv.at(-1)!), write);
  process.exit(0);
} catch (error) {
  console.error(stripVTControlCharacters((error as Error)?.message ?? String(error)));
  process.exit(1);
}
