/**
 * The log in a file as an embedded store with positions and a change feed, which only polls.
 *
 * @module
 */
import { defineStore, type StoreDefinition } from "../../api/define_store.ts";
import { LogFile } from "./log_file.ts";

/** @param skipped How many appends a reader misses when it resumes. */
function withFeed(skipped: number): StoreDefinition {
  return defineStore({
    name: "a log with a feed",
    open: (dir) => new LogFile(dir),
    transact: (log, operations) => ({
      reads: log.transact(operations),
      position: log.appends.length,
    }),
    *changes({ appends }, { from = appends.length }) {
      const writes = appends.slice(Number(from) + skipped)
        .map(([key, value]) => ["append", key, value] as const);
      yield { position: appends.length, writes };
    },
  });
}

export default withFeed(0);

/** The store whose feed resumes one append too late. */
export const skipping: StoreDefinition = withFeed(1);
