/**
 * The servers that ship. They have a list of their own for `host.ts`, because Deno reads every module
 * that a program could import, and the model alone has hundreds.
 *
 * @module
 */
import type { ShippedAdapters } from "./shipped.ts";

/** The shipped stores with server programs, by name. */
export const SERVERS: ShippedAdapters = {
  cluster: {
    summary: "The reference cluster: the model's machines as real processes, with SQL on top",
    load: () => import("./cluster/mod.ts"),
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
};
