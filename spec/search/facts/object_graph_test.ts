import { assert, assertEquals, assertNotEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { PARTS } from "../../monitor/facts.ts";
import { Naming } from "../../monitor/naming.ts";
import { Part, Table } from "../../monitor/part.ts";
import { Prefix } from "../../monitor/prefix.ts";
import { Clock } from "../../monitor/time.ts";
import { Branch } from "../../monitor/tree.ts";
import { Volumes } from "../../monitor/volumes.ts";
import { copyGraph, keyOfGraph, watchGraph } from "./object_graph.ts";

/** Two objects that refer to each other. */
function pair(name: string) {
  const parent = { name: "parent", children: new Map<string, { name: string; parent: object }>() };
  parent.children.set(name, { name, parent });
  return parent;
}

describe("a search copies and compares the monitor's objects by reflection", () => {
  it("no class that a search copies has a member that reflection cannot see", () => {
    for (const type of [...Object.values(PARTS), Part, Table, Prefix, Volumes, Naming, Branch]) {
      assertEquals(`${type}`.match(/this\.#\w+/), null, type.name);
    }
  });

  it("a copy has the key and the cycles of its graph, and shares nothing with the graph", () => {
    const graph = pair("a");
    const copy = copyGraph(graph, new Clock(), () => undefined);
    assertEquals(keyOfGraph(copy), keyOfGraph(graph));
    assert(copy !== graph && copy.children.get("a")!.parent === copy);
    assertNotEquals(keyOfGraph(pair("b")), keyOfGraph(graph));
  });

  it("a key ignores the order of a map and the sharing of equal lists, but not the order in a list", () => {
    const list = [1, 2];
    const key = keyOfGraph(new Map([["a", list], ["b", list]]));
    assertEquals(keyOfGraph(new Map([["b", [1, 2]], ["a", [1, 2]]])), key);
    assertNotEquals(keyOfGraph(new Map([["a", [2, 1]], ["b", list]])), key);
  });

  it("a key rejects a function and a weak map", () => {
    for (const hidden of [() => {}, new WeakMap()]) {
      assertThrows(() => keyOfGraph({ hidden }), TypeError);
    }
  });

  it("a watch notices a change deep in a graph", () => {
    const graph = pair("a");
    const isUnchanged = watchGraph(graph, () => false);
    assert(isUnchanged());
    graph.children.get("a")!.name = "b";
    assert(!isUnchanged());
  });
});
