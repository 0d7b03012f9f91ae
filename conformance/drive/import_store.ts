/**
 * Imports a store, in each process that needs it.
 *
 * @module
 */
import type { ShippedAdapters } from "./adapters/shipped.ts";
import type { StoreModule } from "./host_task.ts";
import { isStoreDefinition, type StoreDefinition } from "./store/define.ts";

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
  // A literal `file://` prefix tells `deno publish` that this import needs no import map.
  const exports = await import(`file://${source.url.slice("file://".length)}`);
  const stores = Object.values(exports).filter(isStoreDefinition);
  const store = exports[source.name ?? "default"] ?? (stores.length === 1 && stores[0]);
  if (isStoreDefinition(store)) return store;
  throw new Error("it must export one store: export default defineStore({ ... })");
}
