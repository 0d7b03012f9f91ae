import { assertEquals, assertLess } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { exampleTrace } from "./example_traces.ts";
import { assertVerdict, forEachSegment, viewAfter } from "./testing/verdicts.ts";

/** What keeps the judge linear, and skips or forgets for that, changes no verdict. */

const KINDS = "write,store,baseline,commit-acked,disk-loss";
const group = (third: string) => `group pg=p members=a@A,b@B,${third}@C write=2/all read=2/all`;
const upTo = (last: number) => Array.from({ length: last }, (_, i) => i + 1);
const written = (lsn: number, holders: string) => [
  `write lsn=${lsn} pg=p prev=${lsn - 1} txn=t${lsn} cpl commit`,
  ...forEachSegment("store", holders, `lsn=${lsn}`),
];

describe("after 100 replaced members", () => {
  const history = [
    group("empty"),
    group("c0"),
    ...written(1, "a c0"),
    ...upTo(100).flatMap((nth) => [`baseline seg=c${nth} from=a upto=1`, group(`c${nth}`)]),
  ];

  it("the judge looks at the last ones only", () => {
    const { segments, config } = viewAfter(exampleTrace(KINDS, ...history));
    assertLess(segments.size, 25);
    assertEquals(config.segments.size, segments.size);
  });

  it("one of the first may come back with what it had, and with no more", () => {
    assertVerdict("holds", "M3", KINDS, ...history, group("c0"));
    assertVerdict("may miss LSN 1", "M3", KINDS, ...history, group("empty"));
  });
});

describe("one record of 30 that a segment lacks", () => {
  for (const rare of [1, 2, 17, 30]) {
    const log = (holders: string) =>
      upTo(30).flatMap((lsn) => written(lsn, lsn === rare ? holders : "a b"));

    it(`is found at LSN ${rare} when members change`, () => {
      assertVerdict(`may miss LSN ${rare}`, "M3", KINDS, group("c"), ...log("a c"), group("d"));
      assertVerdict("can miss", "Q1", KINDS, group("c"), ...log("a c"), group("d"));
    });

    it(`is found at LSN ${rare} when the last commit is acknowledged`, () => {
      const acked = "commit-acked txn=t30 scn=30";
      assertVerdict(`takes LSN ${rare} away`, "D1", KINDS, group("c"), ...log("a"), acked);
      assertVerdict("holds", "D1", KINDS, group("c"), ...log("a c"), acked);
    });
  }
});
