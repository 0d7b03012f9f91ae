/**
 * What the module of a shipped adapter looks like.
 *
 * @module
 */
import type { Adapter } from "../api/adapter.ts";
import type { Eventually, StoreDefinition } from "../api/define_store.ts";

/** What the module of an adapter exports. */
export interface AdapterModule {
  /** Unsafe settings by name, each in one sentence. The suite must catch every one. */
  readonly MISCONFIGURATIONS: Readonly<Record<string, string>>;
  /** Makes the adapter or defines the store, safe or with one of the misconfigurations. */
  readonly open: (options: { misconfig?: string }) => Eventually<Adapter | StoreDefinition>;
}

/** Adapters by name, each with a summary. */
export type ShippedAdapters = Readonly<
  Record<string, { readonly summary: string; readonly load: () => Promise<AdapterModule> }>
>;
