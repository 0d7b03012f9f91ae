import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { statementsOf } from "./mapping.ts";

describe("a mapping is split into statements, each with its event kind", () => {
  it("a mapping is not split at semicolons inside strings, names or comments", () => {
    const statements = [
      "SELECT ';', \"a;b\", 'it''s;', e'\\';' -- x;\n",
      "\nSELECT $$;$$, $q$;$$;$q$ /* ; */",
      "FROM x",
    ];
    const found = statementsOf(`-- note\n${statements.join(";")};;\n-- end; of it\n`);
    assertEquals(found.map(({ sql }) => sql.trim()), statements.map((sql) => sql.trim()));
    assertEquals(found.map(({ line }) => line), [2, 4, 4]);
  });

  it("in a mapping, a one-word comment above a query names the event kind it yields", () => {
    const text =
      "-- How it is stored:\n-- store\n-- each row\nSELECT 1;\n-- a store\nSELECT 2; -- x-mine\nSELECT 3";
    assertEquals(statementsOf(text).map(({ kind }) => kind), ["store", undefined, "x-mine"]);
    assert(statementsOf("").length === 0);
  });
});
