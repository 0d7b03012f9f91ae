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
  ["V1a", "holds", "a replica lags", ...SPLIT, NEXT, "vdl lsn=3", told(2)],
  ["V1a", "holds", "the old writer is not fenced yet", "open instance=w role=writer vepoch=1", "open instance=r2 role=replica", ...SPLIT, "promote instance=r2", "vdl lsn=2 by=w", told(2)],
  ["V1a", "violated", "a record that no quorum has", "kinds write,store,replica-vdl", THREE_COPIES, ...SPLIT, told(2)],
]);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V1b", "violated", "a commit above its VDL", OPEN, ...COMMITS, told(1), noted(2)],
  ["V1b", "violated", "a view above its VDL", OPEN, ...COMMITS, told(1), view(2)],
  ["V1b", "violated", "a VDL from before a restart", OPEN, ...SPLIT, told(2), "crash node=r", OPEN, applied(1)],
  ["V1b", "violated", "a record above the VDL of the writer", "kinds write,vdl,apply", ...SPLIT, applied(1)],
  ["V1b", "unknown", "a replica from before the trace", ...SPLIT, "vdl lsn=2", applied(1)],
  ["V1b", "not-applicable", "a view on the writer", "open instance=r role=writer", ...COMMITS, view(2)],
]);

const FETCHED = [OPEN, fetched("x"), fetched("y")];

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V2", "holds", "the reply for the other page may be lost", ...FETCHED, ...SPLIT, applied(1), found("x", 2)],
  ["V2", "violated", "the other page is read", ...FETCHED, ...SPLIT, applied(1), found("y", 2)],
  ["V2", "not-applicable", "an unrelated page is read", ...FETCHED, found("y"), ...SPLIT, applied(1), found("z", 2)],
]);

const DROPPED = "cache instance=r page=x lsn=0 result=dropped";

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V3", "violated", "a record is applied twice", ...FETCHED, ...SPLIT, applied(1), applied(1)],
  ["V3", "violated", "a record is skipped", ...FETCHED, ...SPLIT, NEXT, applied(3)],
  ["V3", "violated", "a read needs a record", ...FETCHED, ...SPLIT, found("x", 2)],
  ["V3", "violated", "a dropped page is changed", ...FETCHED, ...SPLIT, DROPPED, applied(1)],
  ["V3", "holds", "a dropped page is fetched again", ...FETCHED, ...SPLIT, DROPPED, fetched("x", 2), found("x", 2)],
  ["V3", "holds", "a second reply may be lost", ...FETCHED, ...SPLIT, fetched("x", 2), applied(1)],
  ["V3", "violated", "a crash empties the cache", ...FETCHED, ...SPLIT, "crash node=r", OPEN, applied(1)],
  ["V3", "unknown", "a replica from before the trace", ...SPLIT, applied(1)],
]);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V4", "holds", "commits are noted out of order", told(0), ...COMMITS, noted(2), noted(1), view(2)],
  ["V4", "violated", "a commit above the view", told(0), ...COMMITS, noted(1), noted(2), view(1)],
  ["V4", "holds", "commits from before it opened", ...COMMITS, OPEN, told(1), noted(2), view(2)],
]);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V5a", "holds", "a promoted replica writes", OPEN, "promote instance=r", `${COMMITS[0]} by=r`],
]);

const SIXTEEN = Array.from({ length: 16 }, (_, i) => `open instance=r${i} role=replica`);

// deno-fmt-ignore
testCases(KINDS, [], [
  ["V5b", "not-applicable", "another store", ...SIXTEEN],
  ["V5b", "unknown", "crashes are not recorded", "kinds open; profile=aurora", ...SIXTEEN],
]);
