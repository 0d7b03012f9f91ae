/**
 * The stores that ship, by name. `drive NAME` finds the file of each here, and loads it by its URL.
 * The other stores in `../stores/` are examples: they are not in the npm package, and `drive` takes their paths.
 *
 * @module
 */
import { IS_BUNDLED, ROOT } from "../../cli/installation.ts";
import type { Adapter } from "../api/adapter.ts";
import { importByUrl, type StoreModule } from "../api/import_store.ts";
import type { SuiteOptions } from "./suite.ts";

interface ShippedStore {
  readonly summary: string;
  /** The file that exports the store, and its misconfigurations. */
  readonly file: string;
  /** The file of the store's mutants, if it has any. They are slow to load. */
  readonly mutants?: string;
}

/** The stores that ship. */
export const SHIPPED_STORES: Readonly<Record<string, ShippedStore>> = {
  model: {
    summary: "The reference cluster in one process, in virtual time; needs nothing installed",
    file: "model/mod.ts",
  },
  sqlite: {
    summary: "An embedded SQLite in WAL mode, with backups; needs nothing installed",
    file: "sqlite/mod.ts",
  },
  cluster: {
    summary: "The reference cluster: the model's machines as real processes, with SQL on top",
    file: "cluster/mod.ts",
    mutants: "cluster/mutants.ts",
  },
  postgres: {
    summary: "Six PostgreSQL servers with quorum commit and backups (Debian's postgresql)",
    file: "postgres/mod.ts",
  },
  etcd: { summary: "Three etcd members (Debian's etcd-server)", file: "etcd/mod.ts" },
  nats: {
    summary: "A NATS JetStream stream on three servers (nats-server 2.10 or newer)",
    file: "nats/mod.ts",
  },
};

const bundleOf = (file: string) => `store_${file.replace("/", "_").replace(".ts", "")}`;
const pathOf = (file: string) => `conformance/drive/stores/${file}`;

/** The source of each shipped file. In the package for npm, such a file is `dist/NAME.js`. */
export const STORE_BUNDLES: Readonly<Record<string, string>> = Object.fromEntries(
  Object.values(SHIPPED_STORES).flatMap(({ file, mutants }) => mutants ? [file, mutants] : [file])
    .map((file) => [bundleOf(file), pathOf(file)]),
);

/** Finds a store that ships, or one of its misconfigurations or mutants, in this installation. */
export function shippedStore(store: string, name?: string): StoreModule {
  const { file: safe, mutants: unsafe = safe } = SHIPPED_STORES[store]!;
  const file = name === undefined ? safe : unsafe;
  const { href } = new URL(IS_BUNDLED ? `dist/${bundleOf(file)}.js` : pathOf(file), ROOT);
  return { url: href, ...name !== undefined && { name } };
}

/** What the model's file exports. The model runs in the process of `drive`, without a testbed. */
interface ModelModule {
  readonly open: (options: { readonly mutant?: string | undefined }) => Adapter;
  readonly MODEL_DEFAULTS: Pick<SuiteOptions, "damageFiles" | "workload">;
}

/** Imports the model's file from this installation. */
export function importModel(): Promise<ModelModule> {
  return importByUrl<ModelModule>(shippedStore("model").url);
}
