/**
 * The arguments of `host.ts` and `embed.ts`: which store to load, and what to do with it.
 *
 * @module
 */
import type { Place } from "../embedded/calls.ts";
import type { Command } from "../api/define_store.ts";
import type { TestbedOptions } from "../testbed/testbed.ts";

/** A store from `defineStore`: an export of a file, or a store that ships. */
export type StoreModule =
  | { readonly url: string; readonly name?: string }
  | { readonly shipped: string; readonly misconfig?: string };

/** The store that a file's URL names. A fragment, as in `store.ts#unsafe`, selects an export. */
export function sourceOf({ href }: URL): StoreModule {
  const [url, name] = href.split("#");
  return { url: url!, ...name && { name: decodeURIComponent(name) } };
}

/** A store for the testbed, which may also be an adapter program. */
export type StoreSource = StoreModule | { readonly program: Command };

/** The embedded store that a node serves, and where. */
export interface EmbedTask {
  readonly source: StoreModule;
  readonly place: Place;
}

/** A task of the host. */
export type HostTask =
  & { readonly source: StoreSource }
  & (
    /** Only imports the store, to report its errors and to download its packages. */
    | { readonly job: "load" }
    /** Answers the adapter protocol. `embed` is the command of `embed.ts`. */
    | { readonly job: "serve"; readonly options: TestbedOptions; readonly embed: Command }
  );
