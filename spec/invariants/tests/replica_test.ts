import { THREE_COPIES } from "../../testing/example_lines.ts";
import { testCases } from "../../testing/case_table.ts";

const KINDS = "write,vdl,open,replica-vdl,apply,commit-noted,read-view,read,cache,crash,promote";
const OPEN = "open instance=r role=replica";
const SPLIT = ["write lsn=1 pg=p0 prev=0 page=x", "write lsn=2 pg=p0 prev=1 page=y cpl"];
const NEXT = "write lsn=3 pg=p0 prev=2 page=x cpl";
const COMMITS = [1, 2].map((n) => `write lsn=${n} pg=p0 prev=${n - 1} txn=t${n} cpl commit`);

const told = (lsn: number) => `replica-vdl instance=r lsn=${lsn}`;
const fetched = (page: string, at = 0) => `read page=${page} at=${at} seg=a1 instance=r`;
const found = (page: string, at = 0) => `read page=${page} at=${at} instance=r`;
const applied = (lsn: number) => `apply instance=r lsn=${lsn}`;
const noted = (n: number) => `commit-noted instance=r txn=t${n}`;
const view = (at: number) => `read-view instance=r view=v at=${at}`;

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V1a", "holds", "a replica's VDL lags behind the writer's",
    ...SPLIT, NEXT, "vdl lsn=3", told(2)],
  ["V1a", "holds", "a replica takes its VDL from an old writer that is not fenced yet",
    "open instance=w role=writer vepoch=1", "open instance=r2 role=replica", ...SPLIT, "promote instance=r2", "vdl lsn=2 by=w", told(2)],
  ["V1a", "violated", "a replica's VDL covers a record that no quorum has stored",
    "kinds write,store,replica-vdl", THREE_COPIES, ...SPLIT, told(2)],
]);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V1b", "violated", "a replica makes a commit above its VDL visible",
    OPEN, ...COMMITS, told(1), noted(2)],
  ["V1b", "violated", "a replica opens a read view above its VDL",
    OPEN, ...COMMITS, told(1), view(2)],
  ["V1b", "violated", "a replica applies a record by a VDL from before its restart",
    OPEN, ...SPLIT, told(2), "crash node=r", OPEN, applied(1)],
  ["V1b", "violated", "a replica applies a record above the writer's VDL",
    "kinds write,vdl,apply", ...SPLIT, applied(1)],
  ["V1b", "unknown", "a replica may have received its VDL before the trace began",
    ...SPLIT, "vdl lsn=2", applied(1)],
  ["V1b", "not-applicable", "a read view is opened on the writer, not on a replica",
    "open instance=r role=writer", ...COMMITS, view(2)],
]);

const FETCHED = [OPEN, fetched("x"), fetched("y")];

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V2", "holds", "a replica applies half a mini-transaction and may not have cached the other page",
    ...FETCHED, ...SPLIT, applied(1), found("x", 2)],
  ["V2", "violated", "a replica applies half a mini-transaction and reads the other page",
    ...FETCHED, ...SPLIT, applied(1), found("y", 2)],
  ["V2", "not-applicable", "a replica applies half a mini-transaction and reads an unrelated page",
    ...FETCHED, found("y"), ...SPLIT, applied(1), found("z", 2)],
]);

const DROPPED = "cache instance=r page=x lsn=0 result=dropped";

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V3", "violated", "a replica applies a record twice", ...FETCHED, ...SPLIT, applied(1), applied(1)],
  ["V3", "violated", "a replica skips a record of a cached page", ...FETCHED, ...SPLIT, NEXT, applied(3)],
  ["V3", "violated", "a replica reads a cached page without applying a record below the read point",
    ...FETCHED, ...SPLIT, found("x", 2)],
  ["V3", "violated", "a replica applies a record to an evicted page", ...FETCHED, ...SPLIT, DROPPED, applied(1)],
  ["V3", "holds", "a replica fetches an evicted page again", ...FETCHED, ...SPLIT, DROPPED, fetched("x", 2), found("x", 2)],
  ["V3", "holds", "a replica applies a record to a page whose second fetch may have been lost", ...FETCHED, ...SPLIT, fetched("x", 2), applied(1)],
  ["V3", "violated", "a replica applies a record to a page that it cached before a crash", ...FETCHED, ...SPLIT, "crash node=r", OPEN, applied(1)],
  ["V3", "unknown", "a replica may have cached the page before the trace began",
    ...SPLIT, applied(1)],
]);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V4", "holds", "a replica learns of the commits below its read snapshot out of order",
    told(0), ...COMMITS, noted(2), noted(1), view(2)],
  ["V4", "violated", "a replica treats a commit above its read snapshot as visible",
    told(0), ...COMMITS, noted(1), noted(2), view(1)],
  ["V4", "holds", "a replica's read snapshot includes commits from before the replica opened",
    ...COMMITS, OPEN, told(1), noted(2), view(2)],
]);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V5a", "holds", "a promoted replica writes", OPEN, "promote instance=r", `${COMMITS[0]} by=r`],
]);

const SIXTEEN = Array.from({ length: 16 }, (_, i) => `open instance=r${i} role=replica`);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V5b", "not-applicable", "a store other than Aurora has 16 replicas", ...SIXTEEN],
  ["V5b", "unknown", "Aurora opens 16 replicas, and crashes are not recorded", "kinds open; profile=aurora", ...SIXTEEN],
]);
