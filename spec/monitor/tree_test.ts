import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import * as fc from "fast-check";
import { type RecordSet, runWith, truncated, withPrefix, withRecord } from "./record_set.ts";
import { orderedMoment } from "./time.ts";
import { Branch, commonLsn, contains, type LogRecord } from "./tree.ts";
import { Unknown } from "./truth.ts";

/** A random tree, and the path from the root to each of its records as a plain list. */
const trees = fc.array(fc.tuple(fc.nat(), fc.nat(3), fc.nat(2)), { minLength: 1, maxLength: 40 })
  .map((steps) => {
    const paths = new Map<LogRecord, LogRecord[]>();
    for (const [choice, step, page] of steps) {
      const records = [...paths.keys()];
      const parent = step === 0 ? records[choice % records.length] : records.at(-1);
      const lsn = (parent?.lsn ?? 0n) + BigInt(1 + step % 2);
      const branch = parent && parent.branch.end === parent
        ? parent.branch
        : new Branch(parent, true);
      const write = { kind: "write", lsn, pg: "p", prev: 0n, page: `${page}` } as const;
      const record = {
        branch,
        lsn,
        write,
        at: orderedMoment(0, 0),
        groupParent: parent?.lsn ?? 0n,
      };
      branch.append(record);
      paths.set(record, [...paths.get(parent!) ?? [], record]);
    }
    return paths;
  });

const seed = 2017;

describe("the monitor's tree of log records finds a record's ancestors and a page's last change", () => {
  it("in a branching log, the monitor finds a record's ancestors and a page's last change among them", async () => {
    await fc.assert(
      fc.property(trees, (paths) => {
        for (const [tip, path] of paths) {
          for (const [other, otherPath] of paths) {
            assertEquals(contains(tip, other), path.includes(other));
            assertEquals(commonLsn(tip, other), path.findLast((r) => otherPath.includes(r))!.lsn);
          }
          const version = path.findLast(({ write }) => write.page === "1");
          assertEquals(tip.branch.last("page", "1", tip.lsn) === version, true);
          const visited: LogRecord[] = [];
          tip.branch.find(2n, tip.lsn, (record) => {
            visited.push(record);
            return false;
          });
          assertEquals(
            visited.map(({ lsn }) => lsn),
            path.flatMap(({ lsn }) => lsn > 2n ? lsn : []),
          );
        }
      }),
      { seed },
    );
  });

  it('after pruning old records, the monitor finds a page\'s last change or says "unknown"', async () => {
    await fc.assert(
      fc.property(trees, fc.nat(), (paths, choice) => {
        const records = [...paths.keys()];
        for (const { branch, lsn } of records.slice(0, choice % records.length)) branch.prune(lsn);
        for (const [{ branch, lsn }, path] of paths) {
          const found = branch.last("page", "1", lsn);
          if (found instanceof Unknown && lsn < branch.checkpoint) continue;
          assertEquals(found === path.findLast(({ write }) => write.page === "1"), true);
        }
      }),
      { seed },
    );
  });
});

it("the monitor's set of stored log records holds exactly those that were added and not truncated", async () => {
  await fc.assert(
    fc.property(trees, fc.array(fc.tuple(fc.nat(), fc.nat(4))), (paths, steps) => {
      const records = [...paths.keys()];
      let set: RecordSet;
      let plain: LogRecord[] = [];
      for (const [choice, step] of steps) {
        const record = records[choice % records.length]!;
        if (step === 0) {
          set = withPrefix(set, record);
          plain.push(...paths.get(record)!);
        } else if (step < 4) {
          set = withRecord(set, record);
          plain.push(record);
        } else {
          set = truncated(set, record.lsn, 99n);
          plain = plain.filter((r) => r.lsn <= record.lsn);
        }
        assertEquals(
          records.map((r) => !!runWith(set, r)),
          records.map((r) => plain.includes(r)),
        );
      }
    }),
    { seed, numRuns: 300 },
  );
});
