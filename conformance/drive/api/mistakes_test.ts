import { assertEquals, assertThrows } from "@std/assert";
import { it } from "@std/testing/bdd";
import { defineStore, type ServerStore } from "./define_store.ts";
import { nodesOf } from "../host/roles.ts";

const start = () => ["true"];
const STORE = { name: "s", start, transact: () => [] };

/** For each mistake: the fields that make it, and a part of the error. */
const MISTAKES: Record<string, [object, string]> = {
  "no `transact`": [{ transact: undefined }, "`transact` is missing"],
  "both `start` and `open`": [{ open() {} }, "either `start`"],
  "a misspelt field": [{ failOver() {} }, "`failOver` is unknown"],
  "a command in place of `start`": [{ start: ["true"] }, "`start` must be a function"],
  "a backtrack without marks": [{ backtrack() {} }, "`backtrack` needs `mark`"],
  "a function in place of `maintenance`": [{ maintenance() {} }, "maps names to functions"],
  "several nodes and no tolerances": [{ nodes: 3 }, "need `tolerates`"],
  "names in place of nodes": [{ nodes: ["a", "b"] }, "a list of as many { name, az }"],
  "a role without a command": [{ roles: { proxy: {} } }, "the role proxy needs a function `start`"],
  "a second role `server`": [{ roles: { server: { start } } }, "another name"],
};

for (const [mistake, [fields, advice]] of Object.entries(MISTAKES)) {
  it(`\`defineStore\` rejects a store with ${mistake}, and says what to do`, () => {
    assertThrows(() => defineStore({ ...STORE, ...fields } as ServerStore), TypeError, advice);
  });
}

it("a store can be built on the definition of another", () => {
  const other = defineStore(STORE) as ServerStore;
  assertEquals(defineStore({ ...other, name: "t" }).name, "t");
});

it("two roles of a store cannot put one node in different AZs", () => {
  const roles = { monitor: { nodes: [{ name: "n1", az: "b" }], start } };
  assertThrows(() => nodesOf({ ...STORE, roles }), TypeError, "n1 is in az1 and in b");
});
