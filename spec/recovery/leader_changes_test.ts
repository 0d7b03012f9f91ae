import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { THREE_COPIES } from "../example_traces.ts";
import { checkText, forEachSegment } from "../testing/verdicts.ts";

function judge(code: string, header: string, lines: readonly string[]) {
  const kinds = [...new Set(lines.map((line) => line.split(" ")[0]))];
  const trace = [
    `trace version=1 clock=order ${header}`,
    `declares kinds=${kinds}`,
    THREE_COPIES,
    ...lines,
  ].join("\n");
  return checkText(trace).finish().find(({ invariant }) => invariant.code === code)!;
}

const written = (lsn: number, txn: string, copies: string) => [
  `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=${txn} cpl commit`,
  ...forEachSegment("store", copies, `lsn=${lsn}`),
];
const elected = (leader: string, term: number, last: number) =>
  `recovery vepoch=${term} responders=${leader},c1 vcl=${last} vdl=${last} from=${last} to=9 by=${leader}`;
const FIRST = written(1, "t1", "a1 b1 c1");

describe("a commit index that is lower than the highest one", () => {
  const log = [...FIRST, ...written(2, "t2", "a1 b1")];
  for (const point of ["vdl", "vcl", "pgcl pg=p0"]) {
    const at = (lsn: number, by?: string) => `${point} lsn=${lsn}${by ? ` by=${by}` : ""}`;
    const expect = (verdict: string, ...lines: string[]) =>
      assertEquals(
        judge("L8", "terms", [...log, at(1, "a1"), at(2, "a1"), ...lines]).verdict,
        verdict,
      );

    it(`may be the ${point} of a follower, a new leader or a restarted node`, () => {
      expect("holds", at(1, "b1"));
      expect("holds", at(2), elected("b1", 2, 2), at(1));
      expect("holds", at(2), "volume-epoch vepoch=2", at(1));
      expect("holds", "restart node=a1", at(1, "a1"));
    });

    it(`is a violation where the ${point} of one node falls`, () => {
      expect("violated", at(1, "a1"));
      expect("violated", at(1, "b1"), at(0, "b1"));
      expect("violated", "restart node=b1", at(1, "a1"));
      expect("violated", elected("b1", 2, 2), at(2), at(1));
    });
  }

  it("does not allow the next leader to lack what was announced", () => {
    const lines = [...log, "vdl lsn=2 by=a1", "vdl lsn=1 by=b1", elected("b1", 2, 1)];
    assertEquals(judge("R7", "terms", lines).verdict, "violated");
  });
});

describe("a failed commit that an elected leader has", () => {
  const failed = [
    ...FIRST,
    "commit-failed txn=t0",
    ...written(2, "t2", "a1"),
    "commit-failed txn=t2",
  ];
  const expect = (verdict: string, ...lines: string[]) =>
    assertEquals(judge("C6", "terms", [...failed, ...lines]).verdict, verdict);

  it("may still be dropped by the next one, until it is durable", () => {
    expect("holds", elected("a1", 2, 2), elected("b1", 3, 1));
    expect("unjudged", elected("a1", 2, 2));
    expect("violated", elected("a1", 2, 2), "store seg=c1 lsn=2");
    expect("violated", elected("a1", 2, 2), "vdl lsn=2");
  });

  it("may be dropped from a majority, as in Figure 8 of the Raft paper", () => {
    const spread = [
      elected("b1", 2, 1),
      ...written(2, "t3", "b1"),
      elected("a1", 3, 2),
      "store seg=c1 lsn=2",
    ];
    expect("holds", ...spread, elected("b1", 4, 2));
    expect("violated", ...spread, ...written(3, "t4", "a1 c1"));
  });
});

describe("a violation names the word `terms` only if that would lift it", () => {
  const kept = [
    ...FIRST,
    ...written(2, "t2", "a1"),
    elected("a1", 2, 2),
    "open instance=a1 role=writer",
  ];
  const cases: readonly [code: string, what: string, isLifted: boolean, lines: string[]][] = [
    ["R7", "a tail that is dropped", true, [...kept, elected("b1", 3, 1)]],
    ["R7", "an announced tail", false, [...kept, "vdl lsn=2", elected("b1", 3, 1)]],
    ["R7", "an acknowledged tail", false, [...kept, "commit-acked txn=t2", elected("b1", 3, 1)]],
  ];
  for (const [code, what, isLifted, lines] of cases) {
    it(`${code}, ${what}`, () => {
      assertEquals(judge(code, "", lines).found!.unless?.includes("`terms`") ?? false, isLifted);
      assertEquals(judge(code, "terms", lines).verdict !== "violated", isLifted);
    });
  }
});

describe("a violation names `vepoch` where the record may be one of an old leader", () => {
  const acked = [
    "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit",
    ...forEachSegment("store", "a1 b1", "lsn=1"),
    "commit-acked txn=t1",
  ];
  const again = "write lsn=1 pg=p0 prev=0 cpl";
  const won = "recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=0";
  const cases: readonly [code: string, what: string, isNamed: boolean, lines: string[]][] = [
    ["D1", "that was taken for a new one", true, [...acked, again]],
    ["L1", "that was taken for the present one", true, [won, ...acked, again]],
    ["L1", "but not where it tells its term", false, [won, ...acked, `${again} vepoch=2`]],
  ];
  for (const [code, what, isNamed, lines] of cases) {
    it(`${code}, ${what}`, () => {
      const { unless = "" } = judge(code, "terms", lines).found!;
      assertEquals(unless.includes("`vepoch`"), isNamed);
    });
  }
});

describe("a verdict says that it matched a report by the order of lines", () => {
  const leansOn = (store: string) =>
    judge("C2", "terms", [
      "write lsn=1 pg=p0 prev=0 cpl vepoch=1",
      "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit vepoch=2",
      ...forEachSegment("store", "a1 b1", store),
      "commit-acked txn=t1",
    ]).leansOn!.some((line) => line.includes("its epoch is not shown"));

  it("unless that tells its epoch", () => {
    assertEquals([leansOn("lsn=1"), leansOn("lsn=1 vepoch=2")], [true, false]);
  });
});
