/**
 * Imports a store, in each process that needs it.
 *
 * @module
 */
import { isStoreDefinition, type StoreDefinition } from "./define_store.ts";

/** A store's file, and the name of one of the stores that the file exports. */
export interface StoreModule {
  readonly url: string;
  readonly name?: string;
}

/** The store that a file's URL names. A fragment, as in `store.ts#unsafe`, selects an export. */
export function sourceOf({ href }: URL): StoreModule {
  const [url, name] = href.split("#");
  return { url: url!, ...name && { name: decodeURIComponent(name) } };
}

/** The errors of Node.js and Deno for `import` or `export` in a file that they load as CommonJS. */
const READ_AS_COMMONJS = /Cannot use import statement|Unexpected token 'export'/;

/**
 * Imports the stores of a file by name. An exported object of stores gives each the name of its key.
 *
 * @throws {Error} If the file cannot be imported.
 */
export async function storesIn(url: string): Promise<ReadonlyMap<string, StoreDefinition>> {
  const stores = new Map<string, StoreDefinition>();
  for (const [name, value] of Object.entries(await importByUrl(url))) {
    const isGroup = !isStoreDefinition(value) && value?.constructor === Object;
    for (const [key, one] of Object.entries(isGroup ? value : { [name]: value })) {
      if (isStoreDefinition(one)) stores.set(key, one);
    }
  }
  return stores;
}

/**
 * Imports a store.
 *
 * @throws {Error} If the file cannot be imported, or exports no such store.
 */
export async function importStore(source: StoreModule): Promise<StoreDefinition> {
  const stores = await storesIn(source.url);
  const names = [...stores.keys()];
  const store = stores.get(source.name ?? (names.length === 1 ? names[0]! : "default"));
  if (store !== undefined) return store;
  if (names.length === 0) {
    throw new Error("it must export a store: export default defineStore({ ... })");
  }
  throw new Error(`name one of the stores that it exports, as FILE#NAME: ${names.join(", ")}`);
}

/** Imports a module by its `file:` or `https:` URL. */
export async function importByUrl<Exports = Record<string, unknown>>(
  url: string,
): Promise<Exports> {
  try {
    return await import(url);
  } catch (error) {
    if (!READ_AS_COMMONJS.test(`${error}`)) throw error;
    throw new Error(
      'it was read as CommonJS, but must be an ES module: end its name in .mts or .mjs, or set "type": ' +
        '"module" in the nearest package.json',
    );
  }
}
