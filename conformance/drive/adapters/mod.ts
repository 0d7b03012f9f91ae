/**
 * The adapters that ship, by name. Each is loaded only when it is used.
 *
 * @module
 */
import type { Adapter } from "../protocol/protocol.ts";

/** What the module of an adapter exports. */
export interface AdapterModule {
  /** Unsafe settings by name, each in one sentence. The suite must catch every one. */
  readonly MISCONFIGURATIONS: Readonly<Record<string, string>>;
  /** Makes the adapter, safe or with one of the misconfigurations. */
  readonly open: (options: { misconfig?: string }) => Adapter | Promise<Adapter>;
}

/** The shipped adapters by name, each with a summary. */
export const ADAPTERS: Readonly<
  Record<string, { readonly summary: string; readonly load: () => Promise<AdapterModule> }>
> = {
  model: {
    summary: "The simulated cluster of the model, in virtual time; needs nothing installed",
    load: () => import("./model/mod.ts"),
  },
  postgres: {
    summary: "Six PostgreSQL servers with quorum commit (Debian's postgresql)",
    load: () => import("./postgres/mod.ts"),
  },
  etcd: {
    summary: "Three etcd members (Debian's etcd-server)",
    load: () => import("./etcd/mod.ts"),
  },
  qcow2: {
    summary: "Disk images with overlays and snapshots (Debian's qemu-utils)",
    load: () => import("./qcow2.ts"),
  },
};
