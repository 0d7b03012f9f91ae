import { assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { TWO_GROUPS } from "../example_traces.ts";
import { assertVerdict, type Verdict, verdictOn } from "../testing/verdicts.ts";

const [P1, P2] = TWO_GROUPS.split("\n") as [string, string];
const FIRST = "write lsn=1 pg=p1 prev=0 page=7 cpl";
const SECOND = "write lsn=2 pg=p2 prev=0 page=8 cpl";
const KINDS = "write,geometry-epoch,out-of-space";
const expect = (expected: Verdict, code: string, ...lines: readonly string[]) =>
  assertVerdict(expected, code, KINDS, ...lines);
const EPOCH = (gepoch: number, rest = "") => `geometry-epoch gepoch=${gepoch} ${rest}`;

describe("a group that is added", () => {
  it("is written to once it is part of the geometry", () => {
    expect("holds 2", "N1", EPOCH(1), P1, FIRST, EPOCH(2), P2, SECOND);
    expect("group p2, which the volume", "N1", EPOCH(1), P1, FIRST, SECOND, EPOCH(2), P2);
    expect("group p2, which the volume", "N1", EPOCH(1), P1, FIRST, EPOCH(2), SECOND, P2);
  });

  it("is asked for no epoch where none is told, and for no group where none is", () => {
    assertVerdict("unjudged", "N1", "write", P1, FIRST, SECOND, P2);
    expect("unjudged", "N1", FIRST, SECOND);
  });

  it("comes in an epoch of its own", () => {
    expect("holds 2", "N2", EPOCH(1), P1, FIRST, EPOCH(2), P2);
    expect("p2 is added in geometry epoch 1, which others", "N2", EPOCH(1), P1, FIRST, P2);
    expect("holds 1", "N2", EPOCH(5), P1, P2, FIRST, EPOCH(6));
    expect("unjudged", "N2", EPOCH(1), P1, P2, FIRST, P1);
    expect("unjudged", "N2", FIRST, P1);
  });
});

describe("a geometry epoch", () => {
  it("may begin anywhere, and be skipped by an instance", () => {
    expect("unjudged", "N2", EPOCH(7), P1);
    const skips = [1, 3, 7].map((gepoch) => EPOCH(gepoch, "instance=w1"));
    expect("holds 1", "N2", EPOCH(7), ...skips, EPOCH(1, "instance=r1"), EPOCH(8));
    expect("w1 learns geometry epoch 8, which", "N2", EPOCH(7), EPOCH(8, "instance=w1"));
    expect("unjudged", "N2", EPOCH(8, "instance=w1"), EPOCH(7));
    expect("from 3 to 2", "L8", EPOCH(3, "instance=w1"), EPOCH(2, "instance=w1"));
  });

  it("is raised by one", () => {
    expect("goes from 1 to 3", "N2", EPOCH(1), P1, EPOCH(3));
    expect("goes from 2 to 2", "N2", EPOCH(2), P1, EPOCH(2));
    const { found } = verdictOn("N2", KINDS, EPOCH(2), P1, EPOCH(2));
    assertMatch(found!.violation.so.join(), /overwrites what changed in it/);
  });
});

describe("a page", () => {
  it("lies in one group for ever", () => {
    expect("holds 1", "N3", P1, P2, FIRST, SECOND, "write lsn=3 pg=p2 prev=2 page=8 cpl");
    expect(
      "page 7 in group p2, and it lies in p1",
      "N3",
      P1,
      P2,
      FIRST,
      "write lsn=2 pg=p2 prev=0 page=7 cpl",
    );
    expect("unjudged", "N3", P1, P2, FIRST, "write lsn=2 pg=p2 prev=0 cpl");
  });
});

describe("the limit of a volume", () => {
  const limit = (groups: number) => `size-limit groups=${groups}`;

  it("is reached and not passed", () => {
    expect("holds 2", "N4", limit(2), P1, FIRST, EPOCH(2), P2);
    expect("p2 is added to a volume that is full", "N4", limit(1), P1, FIRST, EPOCH(2), P2);
    expect("holds 1", "N4", limit(1), P1, FIRST, P1);
    expect("unjudged", "N4", P1, FIRST, EPOCH(2), P2, "out-of-space");
  });

  it("is the only reason to be out of space, and may be raised", () => {
    expect("with 1 of 2 groups", "N4", limit(2), P1, "out-of-space instance=w1");
    expect("holds 2", "N4", limit(1), P1, "out-of-space instance=w1");
    expect("holds 2", "N4", limit(1), P1, FIRST, limit(2), EPOCH(2), P2);
  });
});
