/**
 * Logical replication: a publisher and a subscriber. Source: User Guide (Logical replication).
 *
 * @module
 */
import { lossy, to } from "../../search/bounded_system.ts";
import { type Design, step, type Workload } from "../design.ts";
import { publisher } from "./publisher.ts";
import { subscriber } from "./subscriber.ts";

export const logical = ({ updates, inWords }: Workload): Design => ({
  size: `${inWords}; one slot; the connection breaks again and again`,
  shows: "log-append txn-replay",
  actors: { publisher, subscriber },
  moves: [
    ...updates.flatMap(({ txn, page }) => [
      step(`${txn}.changes.${page}`, "publisher", { type: "change", txn, page }),
      step(`${txn}.commits`, "publisher", { type: "commit", txn }),
    ]),
    {
      name: "publisher.decodes.a.record",
      plan: () => [lossy(to("publisher", "decode", {}, { transaction: "subscriber" }))],
    },
    step("subscriber.confirms", "subscriber", "tellProgress", { confirm: "publisher" }),
    step("publisher.recycles.its.WAL", "publisher", "recycle"),
    { ...step("subscriber.reconnects", "publisher", "reconnect"), fault: true },
  ],
});
