/**
 * Imports a store, in each process that needs it.
 *
 * @module
 */
import type { ShippedAdapters } from "./shipped.ts";
import { isStoreDefinition, type StoreDefinition } from "../api/define_store.ts";

/** A store from `defineStore`: an export of a file, or a store that ships. */
export type StoreModule =
  | { readonly url: string; readonly name?: string }
  | { readonly shipped: string; readonly misconfig?: string };

/** The store that a file's URL names. A fragment, as in `store.ts#unsafe`, selects an export. */
export function sourceOf({ href }: URL): StoreModule {
  const [url, name] = href.split("#");
  return { url: url!, ...name && { name: decodeURIComponent(name) } };
}

/** What Node.js and Deno say when a file that they take for CommonJS has `import` or `export`. */
const READ_AS_COMMONJS = /Cannot use import statement|Unexpected token 'export'/;

/**
 * Defines a store that ships, which must be one of `shipped`, or imports a store's file.
 *
 * @throws {Error} If the file cannot be imported, or exports no store.
 */
export async function importStore(
  source: StoreModule,
  shipped: ShippedAdapters,
): Promise<StoreDefinition> {
  if ("shipped" in source) {
    const { open } = await shipped[source.shipped]!.load();
    return await open(source) as StoreDefinition;
  }
  const exports = await importFile(source.url);
  const names = Object.keys(exports).filter((name) => isStoreDefinition(exports[name]));
  const name = source.name ?? (names.length === 1 ? names[0]! : "default");
  if (names.includes(name)) return exports[name] as StoreDefinition;
  if (names.length === 0) {
    throw new Error("it must export a store: export default defineStore({ ... })");
  }
  throw new Error(`name one of the stores that it exports, as FILE#NAME: ${names.join(", ")}`);
}

async function importFile(url: string): Promise<Record<string, unknown>> {
  try {
    // A literal `file://` prefix tells `deno publish` that this import needs no import map.
    return await import(`file://${url.slice("file://".length)}`);
  } catch (error) {
    if (!READ_AS_COMMONJS.test(`${error}`)) throw error;
    throw new Error(
      'it was read as CommonJS, but must be an ES module: end its name in .mts or .mjs, or set "type": ' +
        '"module" in the nearest package.json',
    );
  }
}
