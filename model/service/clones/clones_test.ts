import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore, walkPath } from "../../../checker/mod.ts";
import { sampleOf } from "../../search/testing/samples.ts";
import { pagesAt } from "./branch.ts";
import { rootOf, volumesPointingAt } from "./pages.ts";
import { branchIn, cloneScopes, cloneSystem, pageTableIn } from "./system.ts";

/** Two pages: the clone writes one page, and the source writes the other page. */
const TWO_PAGES = {
  volumes: {
    v1: { workload: [["p1", "p2"], ["p1"]] },
    v2: { of: "v1", workload: [["p2"]] },
  },
  sharing: 1,
};

const FIRST_MTR = [
  "v1.is.created",
  ..."allocates completes completes applies applies".split(" ").map((action) => `v1.${action}`),
];
const NEXT = (volume: string) =>
  ["allocates", "completes", "applies"].map((action) => `${volume}.${action}`);

/** The pages after a path. */
function after(...path: readonly string[]) {
  return pageTableIn(walkPath(cloneSystem("two pages", TWO_PAGES), path).at(-1)!.after);
}

describe("a clone shares its source's pages until either writes, unless too many clones already share them", () => {
  it("a new clone shares all pages of its source and uses no extra storage", () => {
    const { pointers, contents, charged } = after(...FIRST_MTR, "v2.clones.v1");
    assertEquals(pointers["v2"], { p1: "v1.p1.1", p2: "v1.p2.2" });
    assertEquals(pointers["v2"], pointers["v1"]);
    assertEquals(contents, { "v1.p1.1": [1n], "v1.p2.2": [2n] });
    assertEquals(charged, { v1: 2 });
  });

  it("a clone and its source each copy a shared page when they write to it", () => {
    const { pointers, contents, charged } = after(
      ...FIRST_MTR,
      "v2.clones.v1",
      ...NEXT("v1"),
      ...NEXT("v2"),
    );
    assertEquals(pointers, {
      v1: { p1: "v1.p1.3", p2: "v1.p2.2" },
      v2: { p1: "v1.p1.1", p2: "v2.p2.3" },
    });
    assertEquals([contents["v1.p1.3"], contents["v2.p2.3"]], [[1n, 3n], [2n, 3n]]);
    assertEquals(charged, { v1: 4 });
  });

  it("a clone starts at its source's VDL, and leaves out a partly stored mini-transaction", () => {
    const system = cloneSystem("VCL ahead", {
      ...TWO_PAGES,
      volumes: { ...TWO_PAGES.volumes, v1: { workload: [["p1"], ["p1", "p2"]] } },
    });
    const path = ["v1.is.created", ...NEXT("v1"), "v1.allocates", "v1.completes", "v2.clones.v1"];
    const { after } = walkPath(system, path).at(-1)!;
    const source = branchIn(after, "v1");
    const { fork, log, vdl } = branchIn(after, "v2");
    assertEquals([source.vcl, source.vdl], [2n, 1n]);
    assertEquals([fork, log, vdl], [{ of: "v1", at: 1n, pages: { p1: 1n } }, [], 1n]);
    assertEquals(pagesAt(source, 3n), { p1: 2n, p2: 3n });
  });

  it("a clone gets a full copy of its source's pages when the limit on page-sharing clones is reached", () => {
    const system = cloneSystem("no sharing", { ...TWO_PAGES, sharing: 0 });
    const { after } = walkPath(system, [...FIRST_MTR, "v2.clones.v1"]).at(-1)!;
    const { pointers, contents, sources, charged } = pageTableIn(after);
    assertEquals(pointers["v2"], { p1: "v2.p1.1", p2: "v2.p2.2" });
    assertEquals([contents["v2.p2.2"], sources, charged], [[2n], {}, { v1: 2, v2: 2 }]);
  });
});

for (const [name, { bounds }] of sampleOf(cloneScopes, "clone-rewound")) {
  it(`in the clone model (${name}), each volume reads its own pages, and only related clones share any`, () => {
    const found = explore(cloneSystem(name, bounds), {
      properties: {
        always: ["pages"],
        sometimes: [],
        onTransition({ after }) {
          const table = pageTableIn(after);
          for (const [volume, pointers] of Object.entries(table.pointers)) {
            const branch = branchIn(after, volume);
            const expected = Object.entries(pagesAt(branch, branch.applied)).sort();
            const versions = Object.entries(pointers).sort()
              .map(([page, physical]) => [page, table.contents[physical]!.at(-1)])
              // A volume rewound to before a page's first record has an empty page.
              .filter(([, lsn]) => lsn !== undefined);
            assertEquals(versions, expected);
          }
          for (const physical of Object.keys(table.contents)) {
            const roots = volumesPointingAt(table, physical).map((volume) => rootOf(table, volume));
            assertEquals(new Set(roots).size <= 1, true, physical);
          }
          return { checks: [1], witnessed: [] };
        },
      },
    });
    assertEquals(found.complete, true);
    assertEquals(found.checks["pages"], found.transitions);
  });
}
