/**
 * A store that commits to a file, and archives to a bucket.
 *
 * @module
 */
import { writeFileSync } from "node:fs";
import type { ListOperation } from "../../api/adapter.ts";
import { defineStore, type StoreDefinition } from "../../api/define_store.ts";
import { clientOf } from "./bucket_log.ts";
import { openLogFile, transact } from "./log_file.ts";

type Bug = "does not sync" | "takes an unreadable archive for an empty one";

/** How often a failed read is repeated, as by the SDK of AWS. */
const READ_RETRIES = 2;

/** Commits to a file. Maintenance moves the file's appends to an object, which a start reads. */
function archiving(bug?: Bug): StoreDefinition {
  return defineStore({
    name: "a log with an archive",
    bucket: true,
    commitsTo: "disks",
    backgroundMaintenance: false,
    async open(dir, bucket) {
      const answer = await clientOf(bucket, READ_RETRIES).fetch(
        `${bucket.endpoint}/${bucket.name}/archive`,
      );
      const text = await answer.text();
      const isAbsent = answer.status === 404 ||
        !answer.ok && bug === "takes an unreadable archive for an empty one";
      const archived: ListOperation[] = isAbsent ? [] : JSON.parse(text);
      const log = openLogFile(dir);
      const isNew = ([, , value]: ListOperation) => !archived.some((one) => one[2] === value);
      return { ...log, bucket, operations: [...archived, ...log.operations.filter(isNew)] };
    },
    transact: (log, operations) => transact(log, operations, bug !== "does not sync"),
    maintenance: {
      async archive({ bucket, operations, path }) {
        const request = { method: "PUT", body: JSON.stringify(operations) };
        const url = `${bucket.endpoint}/${bucket.name}/archive`;
        const answer = await clientOf(bucket).fetch(url, request);
        if (!answer.ok) throw new Error(await answer.text());
        writeFileSync(path, "", { flush: true });
      },
    },
  });
}

export const archived: StoreDefinition = archiving();
export const unsyncedArchive: StoreDefinition = archiving("does not sync");
export const ignoresUnreadableArchive: StoreDefinition = archiving(
  "takes an unreadable archive for an empty one",
);

/** Declares an archive, and never writes to it. */
export const unusedArchive: StoreDefinition = { ...archiving(), maintenance: {} };
