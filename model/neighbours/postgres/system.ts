/**
 * Classic PostgreSQL: a server with its disk.
 *
 * @module
 */
import { to } from "../../search/bounded_system.ts";
import { type Design, step, type Workload } from "../design.ts";
import { disk } from "./disk.ts";
import { server } from "./server.ts";

/** A server and its disk, with a setting of `synchronous_commit`. */
export const postgres = ({ updates, pages, inWords }: Workload, setting: "on" | "off"): Design => ({
  size: `${inWords}; synchronous_commit ${setting}; any number of checkpoints, one crash`,
  header: [{ kind: "disks", nodes: ["disk"], quorum: 1 }],
  shows: "log-append disk-write commit-acked checkpoint crash page-torn crash-redo page-redone",
  actors: { server, disk },
  moves: [
    ...updates.flatMap(({ txn, page }, nth) => [
      step(`${txn}.changes.${page}`, "server", { type: "change", txn, page, nth }),
      step(`${txn}.commits`, "server", { type: setting === "on" ? "commit" : "commitAsync", txn }),
    ]),
    step("server.begins.a.flush", "server", "flush"),
    step("disk.flushes.the.WAL", "server", "tellWal", { append: "disk", flushed: "server" }),
    ...pages.map((page) =>
      step(`server.writes.page.${page}`, "server", { type: "writePage", page }, { write: "disk" })
    ),
    step("disk.finishes.the.page", "disk", "finish"),
    step("checkpoint.begins", "server", "checkpoint"),
    step("checkpoint.ends", "server", "endCheckpoint", { checkpoint: "disk" }),
    {
      name: "server.crashes",
      fault: true,
      plan: () => [to("server", "crash"), to("disk", "crash")],
    },
    step("server.redoes.the.WAL", "server", "start", { read: "disk", contents: "server" }),
  ],
});
