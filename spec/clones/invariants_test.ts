import { describe, it } from "@std/testing/bdd";
import { CLONED_PAGE, CLONED_VOLUME } from "../example_traces.ts";
import { assertVerdict, expectVerdict, type Verdict } from "../testing/verdicts.ts";

const READS = "write,vdl,clone,read,page,delete-volume";
const PAGES = "write,vdl,clone,page,free,usage,delete-volume";

const own = (volume: string, lsn: number, page = 7) =>
  `write lsn=${lsn} pg=p0 prev=${lsn - 1} page=${page} cpl volume=${volume}`;
const read = (volume: string, at: number, lsn: number, page = 7) =>
  `read page=${page} at=${at} lsn=${lsn} volume=${volume}`;

describe("K1", () => {
  const expect = expectVerdict("K1", READS, CLONED_VOLUME);

  it("finds what is written to a clone in its source, and the other way round", () => {
    const why = (volume: string, author: string) =>
      `Page 7 of ${volume} is read with LSN 2, which was written to ${author}`;
    expect(why("v2", "v1"), own("v1", 2), read("v2", 2, 2));
    expect(why("v1", "v2"), own("v2", 2), read("v1", 2, 2));
  });

  it("tells records of one LSN apart by the page that they change", () => {
    const both = [own("v1", 2, 7), own("v2", 2, 8)];
    expect("holds 2", ...both, read("v1", 2, 2, 7), read("v2", 2, 2, 8));
    const why = "Page 8 of v1 is read with LSN 2, which was written to v2";
    expect(why, ...both, read("v1", 2, 2, 8));
    expect("holds 2", own("v1", 2), own("v2", 2), read("v1", 2, 2), read("v2", 2, 2));
  });

  it("knows what a clone of a clone has from both", () => {
    const chain = [own("v2", 2), "vdl lsn=2 volume=v2", "clone of=v2 as=v3 at=2"];
    expect("holds 1", ...chain, read("v3", 2, 2));
    expect(
      "Page 7 of v3 is read with LSN 3, which was written to v2",
      ...chain,
      own("v2", 3),
      read("v3", 3, 3),
    );
  });

  it("finds a page that is changed in place, though nobody reads it", () => {
    const shared = expectVerdict("K1", PAGES, CLONED_PAGE);
    const inPlace = "page page=7 physical=A lsn=2 volume=v1";
    shared("v1 changes physical page A in place, at which v2 points, too", own("v1", 2), inPlace);
    const left = [own("v2", 2), "page page=7 physical=B lsn=2 volume=v2"];
    shared("holds 2", ...left, own("v1", 2), inPlace);
    shared("holds 1", "delete-volume name=v2", own("v1", 2), inPlace);
    shared(
      "v1 changes physical page A in place, at which v2 points, too",
      own("v1", 2),
      own("v2", 2),
      inPlace,
    );
    const cousins = [own("v1", 2), "clone of=v1 as=v3 at=1", own("v2", 2), own("v3", 2)];
    shared(
      "v2 changes physical page A in place, at which v3 points, too",
      ...cousins,
      "page page=7 physical=B lsn=2 volume=v1",
      inPlace.replace("v1", "v2"),
    );
  });

  it("asks nothing where it cannot know: of other volumes, other families, unseen writes", () => {
    expect("unjudged", own("v1", 2), read("v9", 2, 2));
    expect("unjudged", "write lsn=2 pg=p0 prev=1 cpl volume=v2", read("v2", 2, 2));
    assertVerdict(
      "unjudged",
      "K1",
      READS,
      own("v1", 9),
      "clone of=v1 as=v2 at=5",
      read("v2", 5, 4),
    );
  });

  it("is not misled by a recovery that annuls a record, or by names that are given again", () => {
    const recovery = "recovery vepoch=2 responders=a1 vcl=1 vdl=1 from=1 to=9 volume=v1";
    const later = ["write lsn=10 pg=p0 prev=1 page=7 cpl volume=v1", read("v1", 10, 10)];
    const kinds = `${READS},recovery`;
    assertVerdict("holds 1", "K1", kinds, CLONED_VOLUME, own("v1", 2), recovery, ...later);
    const again = ["delete-volume name=v1", "clone of=v2 as=v1 at=1", own("v1", 2)];
    expect("holds 1", ...again, read("v1", 2, 2));
  });
});

describe("K2", () => {
  const expect = expectVerdict("K2", READS);

  it("asks where a volume is cloned only if its VDL is known", () => {
    const old = "write lsn=5 pg=p0 prev=4 page=7 cpl volume=v1";
    expect("unjudged", old, "clone of=v1 as=v2 at=5");
    expect("holds 1", old, "vdl lsn=5 volume=v1", "clone of=v1 as=v2 at=5");
    expect(
      "v2 is cloned from v1 at LSN 1, above its VDL 0",
      own("v1", 1),
      "clone of=v1 as=v2 at=1",
    );
  });

  it("asks of each page that was not written what it was at the fork", () => {
    expect("holds 2", CLONED_VOLUME, own("v1", 2), read("v2", 1, 1));
    expect(
      "Page 7 of v2 is as of LSN 0, but in v1 it was as of LSN 1 at LSN 1",
      CLONED_VOLUME,
      read("v2", 1, 0),
    );
    expect(
      "Page 8 of v2 is as of LSN 1, but in v1 it had never been written at LSN 1",
      CLONED_VOLUME,
      read("v2", 1, 1, 8),
    );
    expect("holds 1", CLONED_VOLUME, own("v2", 2), read("v2", 2, 2));
  });

  it("lets a physical page be behind, and what a trace does not hold be anything", () => {
    const behind = "page page=7 physical=A lsn=0 volume=v2";
    expect("holds 2", CLONED_VOLUME, behind);
    const middle = ["write lsn=5 pg=p0 prev=4 page=7 cpl volume=v1", "clone of=v1 as=v2 at=5"];
    expect("unjudged", ...middle, read("v2", 5, 3, 8));
    expect("holds 1", ...middle, read("v2", 5, 5));
  });
});

describe("K3", () => {
  const expect = expectVerdict("K3", PAGES, CLONED_PAGE);
  const moved = "page page=7 physical=B lsn=2 volume=v1";

  it("lets a page be freed once the last volume has left it", () => {
    expect("holds 1", moved, "page page=7 physical=C volume=v2", "free physical=A");
    expect("Physical page A is freed, but v2 points at it", moved, "free physical=A");
  });

  it("asks at the end for what is not free, once", () => {
    const why = "Physical page A is not free at the end, though no volume points at it";
    const gone = ["delete-volume name=v1", "delete-volume name=v2"];
    expect(why, ...gone, "end");
    expect("holds 1", ...gone, "free physical=A", "end");
  });

  it("counts a shared page once, and an unreferenced page once or not at all", () => {
    const charged = (expected: Verdict, pages: number) =>
      expect(expected, moved, `usage of=v2 pages=${pages}`);
    charged("charged for 1 physical pages, but has 2", 1);
    charged("holds 1", 2);
    charged("charged for 3 physical pages, but has 2", 3);
    const left = (expected: Verdict, pages: number) =>
      expect(expected, "delete-volume name=v1", moved, `usage of=v1 pages=${pages}`);
    left("holds 1", 2);
  });

  it("does not know how many pages there are where a trace begins in the middle", () => {
    const middle = (expected: Verdict, pages: number) =>
      assertVerdict(
        expected,
        "K3",
        PAGES,
        "write lsn=5 pg=p0 prev=4 page=7 cpl volume=v1",
        "page page=7 physical=A lsn=5 volume=v1",
        `usage of=v1 pages=${pages}`,
      );
    middle("unjudged", 1);
    middle("unjudged", 900);
    middle("family of v1 is charged for 0 physical pages, but has 1", 0);
  });
});

describe("K4", () => {
  const kinds = "write,vdl,clone,page,free,read,delete-volume";
  const expect = expectVerdict("K4", kinds, CLONED_PAGE);

  it("asks for what a page held, of a read that can see it", () => {
    expect(
      "Page 7 of v2 is read as of LSN 0, but was as of LSN 1 before v1 was deleted",
      "delete-volume name=v1",
      read("v2", 1, 0),
    );
    expect("unjudged", "delete-volume name=v1", read("v2", 0, 0));
    expect("unjudged", read("v2", 1, 1));
    expect("holds 1", "delete-volume name=v2", read("v1", 1, 1));
  });

  it("does not ask for what a recovery of the volume annulled", () => {
    const ahead = [own("v2", 2), "page page=7 physical=B lsn=2 volume=v2"];
    const recovery = "recovery vepoch=2 responders=a1 vcl=1 vdl=1 from=1 to=9 volume=v2";
    const lines = [CLONED_PAGE, ...ahead, recovery, "delete-volume name=v1", read("v2", 9, 1)];
    assertVerdict("unjudged", "K4", `${kinds},recovery`, ...lines);
  });
});

it("a volume that is said to be a clone of itself stays what it was", () => {
  const lines = ["write lsn=1 pg=p0 prev=0 page=7 cpl volume=v1", "clone of=v1 as=v1 at=0"];
  const cloned = [...lines, "clone of=v1 as=v2 at=1", "read page=7 at=1 lsn=1 volume=v2"];
  assertVerdict("holds 1", "K1", "write,clone,read", ...cloned);
});

describe("K5", () => {
  const expect = (expected: Verdict, limit: number, ...lines: readonly string[]) =>
    assertVerdict(expected, "K5", "clone,delete-volume", `clone-limit clones=${limit}`, ...lines);
  const clone = (of: string, as: string, full = "") =>
    `clone of=${of} as=${as} at=5 ${full}`.trim();

  it("counts the clones of clones, those that were deleted aside", () => {
    const two = [clone("v1", "v2"), clone("v2", "v3")];
    expect("holds 1", 2, ...two);
    expect("v4 shares the pages of v3, as v2 and v3 already do", 2, ...two, clone("v3", "v4"));
    expect("holds 2", 2, ...two, "delete-volume name=v1", clone("v3", "v4", "full"));
    expect("holds 2", 2, ...two, "delete-volume name=v2", clone("v3", "v4"));
  });

  it("counts each family on its own: a full copy begins another", () => {
    const full = [clone("v1", "v2"), clone("v1", "v3", "full"), clone("v3", "v4")];
    expect("holds 3", 1, ...full);
    expect("unjudged", 9, clone("v1", "v2", "full"));
  });
});
