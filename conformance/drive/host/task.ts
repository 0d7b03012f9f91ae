/**
 * The argument of `main.ts`: which store to load, and what to do with it.
 *
 * @module
 */
import type { StoreModule } from "../api/import_store.ts";
import type { Command } from "../api/define_store.ts";
import type { TestbedOptions } from "../testbed/testbed.ts";

/** A store for the testbed, which may also be an adapter program. */
export type StoreSource = StoreModule | { readonly program: Command };

/** A task of the host. */
export type HostTask =
  & { readonly source: StoreSource }
  & (
    /** Only imports the store, to report its errors and to download its packages. */
    | { readonly job: "load" }
    /** Answers the adapter protocol. `embed` is the command of `../embedded/main.ts`. */
    | { readonly job: "serve"; readonly options: TestbedOptions; readonly embed: Command }
  );
