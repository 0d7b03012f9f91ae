import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { inTempFolder } from "../../cli/testing/commands.ts";
import { damageFile } from "./damage.ts";

it("the file-corruption fault flips one bit or truncates the file, within the part that holds data", () =>
  inTempFolder((folder) => {
    const original = new Uint8Array(1000).fill(255, 0, 10);
    const kinds = new Set<string>();
    assertEquals(damageFile(folder, 0, 1), undefined);
    for (let seed = 0; seed < 10; seed++) {
      Deno.writeFileSync(`${folder}/log`, original);
      damageFile(folder, 0, seed);
      const bytes = Deno.readFileSync(`${folder}/log`);
      const changed = [...bytes.keys()].filter((i) => bytes[i] !== original[i]);
      const isFlipped = bytes.length === 1000 && changed.length === 1 && changed[0]! < 10;
      kinds.add(
        isFlipped ? "flipped" : bytes.length < 10 && changed.length === 0 ? "cut" : "other",
      );
    }
    assertEquals([...kinds].sort(), ["cut", "flipped"]);
  }));
