/**
 * The argument of `host.ts`: which store to load, and what to do with it.
 *
 * @module
 */
import type { Place } from "./testbed/embedded.ts";
import type { Command } from "./testbed/store.ts";
import type { TestbedOptions } from "./testbed/testbed.ts";

/** A store for the testbed: an export of a file, a store that ships, or an adapter program. */
export type StoreSource =
  | { readonly url: string; readonly name?: string }
  | { readonly shipped: string; readonly misconfig?: string }
  | { readonly program: Command };

/** A task of the host. */
export type HostTask =
  & { readonly source: StoreSource }
  & (
    /** Only imports the store, to report its errors and to download its packages. */
    | { readonly job: "load" }
    /** Answers the adapter protocol. `command` starts another host. */
    | { readonly job: "serve"; readonly options: TestbedOptions; readonly command: Command }
    /** Serves an embedded store on its node. */
    | { readonly job: "embed"; readonly place: Place }
  );
