import { assertEquals, assertGreater, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { sixCopies, sixWithTails } from "../../model/basics.ts";
import { agreedAlarmsOnWalks } from "../testing/one_judge.ts";
import { boundsOf } from "./grown_bounds.ts";
import { whyNotIn } from "../search/design_scopes.ts";
import { GROWN_MECHANISMS, nameOfGrown, parseGrown } from "./sizes.ts";

const boundsNamed = (name: string, shape = sixCopies) => boundsOf(parseGrown(name)!, shape);

describe("the bounds of a grown scope follow from its name and the shape of its groups", () => {
  it("a name does not depend on the order of its additions", () => {
    const grown = parseGrown("min-failover+recovery+commit")!;
    assertEquals(nameOfGrown(grown), "min-failover+commit+recovery");
    assertEquals(parseGrown("min-failover+repair"), undefined);
  });

  it("the first writer and each recovery miss another AZ, unless the scope has reach", () => {
    const { unreached, recovery } = boundsNamed("min-failover+recovery");
    assertEquals([unreached, recovery!.missedBy], [[["c1", "c2"]], [["a1", "a2"], ["b1", "b2"]]]);
    assertEquals(boundsNamed("min-ordered-commit").unreached, [["c1", "c2"], ["b1", "b2"]]);
    assertEquals(boundsNamed("min-failover+reach").unreached, undefined);
  });

  it("the source of a clone reaches the full segments that a fork needs", () => {
    assertEquals(boundsNamed("min-clone", sixWithTails).unreached![0], ["c2", "a2", "b2"]);
  });

  it("a repair follows the loss of an AZ and one more copy, if that leaves no write quorum", () => {
    assertEquals(boundsNamed("min-members+repair").destroyed, [["b1", "a1", "a2"]]);
    assertEquals(boundsNamed("min-members+loss").destroyed, [["b1"], ["a1", "a2"]]);
    const shape = { ...sixCopies, azloss: 1, nodeloss: 0 };
    assertMatch(whyNotIn("min-members+repair", { name: "mine", summary: "", shape })!, /no repair/);
  });

  it("random walks of the smallest scopes violate nothing, in a search and on their traces", () => {
    assertGreater(GROWN_MECHANISMS.length, 5);
    for (const mechanism of GROWN_MECHANISMS) {
      assertEquals(agreedAlarmsOnWalks(`min-${mechanism}`, undefined, 1), []);
    }
  });
});
