/**
 * The adapters that ship, by name. Each is loaded only when it is used.
 *
 * @module
 */
import type { Adapter } from "../protocol/protocol.ts";
import type { Eventually, StoreDefinition } from "../testbed/store.ts";
import { EMBEDDED } from "./embedded.ts";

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

/** All adapters that ship. */
export const ADAPTERS: ShippedAdapters = {
  model: {
    summary: "The simulated cluster of the model, in virtual time; needs nothing installed",
    load: () => import("./model/mod.ts"),
  },
  postgres: {
    summary: "Six PostgreSQL servers with quorum commit and backups (Debian's postgresql)",
    load: () => import("./postgres/mod.ts"),
  },
  etcd: {
    summary: "Three etcd members (Debian's etcd-server)",
    load: () => import("./etcd/mod.ts"),
  },
  nats: {
    summary: "A NATS JetStream stream on three servers (nats-server 2.10 or newer)",
    load: () => import("./nats/mod.ts"),
  },
  ...EMBEDDED,
  qcow2: {
    summary: "Disk images with overlays and snapshots (Debian's qemu-utils)",
    load: () => import("./qcow2.ts"),
  },
};

/** Opens a shipped adapter. A store for the testbed is only named, since another process runs it. */
export async function openShipped(
  shipped: string,
  misconfig?: string,
): Promise<Adapter | { readonly shipped: string; readonly misconfig?: string }> {
  const setting = misconfig === undefined ? {} : { misconfig };
  const opened = await (await ADAPTERS[shipped]!.load()).open(setting);
  return "hello" in opened ? opened : { shipped, ...setting };
}
