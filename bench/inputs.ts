/**
 * The inputs of `features_bench.ts`. Each is drawn from a seed, and is shaped unlike the samples in this
 * repository.
 *
 * @module
 */
import type { RandomBelow } from "../conformance/cli/random.ts";

const GROUPS = [0, 1, 2, 3, 4, 5, 6];
const AZS = ["v", "w", "x", "y", "z"];

/** A number below a limit. Low numbers are much more frequent. */
const skewed = (below: RandomBelow, limit: number) => below(1 + below(1 + below(limit)));

/**
 * A correct trace of seven groups with five segments each. Transactions span groups, pages are read, and
 * two segments of each group catch up only in bursts.
 */
export function* trace(events: number, below: RandomBelow): Generator<string> {
  yield "trace version=2 clock=order";
  yield "declares kinds=write,store,ack,vdl,read,commit-requested,commit-acked";
  yield "initial lsn=0";
  for (const group of GROUPS) {
    const members = AZS.map((az) => `${az}${group}@${az}`);
    yield `group pg=g${group} members=${members} write=3/all read=3/all`;
  }
  const tips = GROUPS.map(() => 0);
  const late: string[] = [];
  let lsn = 0;
  let written = 0;
  while (written < events) {
    const txn = `t${lsn}`;
    const lines = [`commit-requested txn=${txn}`];
    const reads = [];
    for (let left = skewed(below, 30); left >= 0; left--) {
      const page = skewed(below, 5000);
      const group = page % GROUPS.length;
      lsn += 1 + below(90);
      const record = `lsn=${lsn} pg=g${group} prev=${tips[group]} page=p${page} txn=${txn}`;
      lines.push(`write ${record}${left === 0 ? " cpl commit" : ""}`);
      tips[group] = lsn;
      for (const [nth, az] of AZS.entries()) {
        const copy = `seg=${az}${group} lsn=${lsn}`;
        (nth < 3 ? lines : late).push(`store ${copy}`, `ack ${copy} scl=${lsn}`);
      }
      if (left === 0) reads.push(`read page=p${page} at=${lsn} seg=v${group} lsn=${lsn}`);
    }
    lines.push(`vdl lsn=${lsn}`, `commit-acked txn=${txn} scn=${lsn}`, ...reads);
    if (below(100) === 0) lines.push(...late.splice(0));
    written += lines.length;
    yield* lines;
  }
}

/** A correct history of 50 clients, with up to 12 operations in a transaction, hot keys and lost replies. */
export function* history(transactions: number, below: RandomBelow): Generator<string> {
  const slots = Array.from({ length: 300 }, (_, nth) => ({ key: `k${nth}`, list: [] as number[] }));
  const idle = Array.from({ length: 50 }, (_, nth) => nth);
  const open: { type: string; process: number }[] = [];
  let values = 0;
  for (let nth = 0; nth < transactions; nth++) {
    const value = Array.from({ length: 1 + below(12) }, () => {
      const slot = slots[skewed(below, slots.length)]!;
      if (below(3) === 0) return ["r", slot.key, [...slot.list]];
      if (slot.list.length === 60) Object.assign(slot, { key: `after${values}`, list: [] });
      values++;
      slot.list.push(values);
      return ["append", slot.key, values];
    });
    const asked = value.map(([kind, key, added]) => [kind, key, kind === "r" ? null : added]);
    const call = { process: idle.pop()!, f: "txn" };
    yield JSON.stringify({ type: "invoke", ...call, value: asked });
    const reply = below(100) === 0 ? { type: "info", value: asked } : { type: "ok", value };
    open.push({ ...reply, ...call });
    if (idle.length > 0) continue;
    const ended = open.splice(below(open.length), 1)[0]!;
    idle.push(ended.type === "ok" ? ended.process : 50 + nth);
    yield JSON.stringify(ended);
  }
  yield* open.map((event) => JSON.stringify(event));
}

/** A JSON log with nested fields, in which every fifth row is noise. */
export function* log(rows: number, below: RandomBelow): Generator<string> {
  for (let seq = 1; seq <= rows / 5; seq++) {
    const entry = { seq, client: `10.0.${below(256)}.${below(256)}` };
    yield JSON.stringify({ op: "put", entry });
    yield JSON.stringify({ op: "flush", entry, disk: "d0" });
    yield JSON.stringify({ op: "gc", note: "x".repeat(skewed(below, 2000)) });
    yield JSON.stringify({ op: "flush", entry, disk: `d${1 + below(2)}` });
    yield JSON.stringify({ op: "reply", entry });
  }
}

/** Turns a `log` into a trace. */
export const MAPPING = `-- trace
SELECT 'order' AS clock;
-- group
SELECT 'g' AS pg, 'd0,d1,d2' AS members, '2/all' AS write, '2/all' AS read;
-- write
SELECT file, row, entry.seq AS lsn, entry.seq - 1 AS prev, 'g' AS pg, 't' || entry.seq AS txn,
  true AS cpl, true AS commit FROM log WHERE op = 'put';
-- store
SELECT file, row, disk AS seg, entry.seq AS lsn FROM log WHERE op = 'flush';
-- commit-acked
SELECT file, row, 't' || entry.seq AS txn, entry.seq AS scn FROM log WHERE op = 'reply';
-- ignore
SELECT file, row FROM log WHERE op = 'gc';`;

/** A design with AZs of unequal size. */
export const DESIGN = `import { defineDesign } from "@redoubt/redoubt/model";
export default defineDesign({
  name: "five-copies", copies: [2, 2, 1], write: 3, read: 3, survives: { azs: 1, nodes: 0 },
});`;

/** SQLite with small pages and a rollback journal, as a store for `drive`. */
export const STORE = `import { DatabaseSync } from "node:sqlite";
import { defineSqlStore } from "@redoubt/redoubt/drive";
export default defineSqlStore({
  name: "SQLite",
  connect(path) {
    const db = new DatabaseSync(path + ".db");
    db.exec("PRAGMA page_size = 1024; PRAGMA journal_mode = truncate; PRAGMA synchronous = extra");
    return { query: (sql) => db.prepare(sql).all(), close: () => db.close() };
  },
});`;

/** A file of nodes whose machine is a ring of states, each with one more arrow to a nearby state. */
export function machine(size: number, below: RandomBelow): string {
  const states = Object.fromEntries(Array.from({ length: size }, (_, nth) => {
    const back = `s${Math.max(0, nth - 1 - below(8))}`;
    return [`s${nth}`, { on: { next: `s${(nth + 1) % size}`, [`retry${below(5)}`]: back } }];
  }));
  return `import { createMachine } from "xstate";
import { defineNodes } from "@redoubt/redoubt/nodes";
export const machine = createMachine(${JSON.stringify({ id: "ring", initial: "s0", states })});
export default defineNodes({ name: "ring", start: machine });`;
}
