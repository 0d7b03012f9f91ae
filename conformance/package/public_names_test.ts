import { assert, assertEquals } from "@std/assert";
import manifest from "../../deno.json" with { type: "json" };
import importMap from "../../import_map.json" with { type: "json" };
import npmManifest from "../../package.json" with { type: "json" };
import recorded from "./public_names.json" with { type: "json" };

/** What a module exports, types included. `export *` shows as `*`. */
function namesOf(source: string): string[] {
  const statements = /^export (?:(?:type )?\{([^}]*)\}|(?:async )?\w+\*? (\w+)|(\S+))/gm;
  return [...source.matchAll(statements)]
    .flatMap(([, list, name, other]) => (list ?? name ?? other!).split(","))
    .flatMap((item) => item.match(/\S+(?=\s*$)/) ?? []).sort();
}

Deno.test("the package's exports match public_names.json, so that no API change goes unnoticed", () => {
  const found = Object.entries(manifest.exports)
    .map(([entry, path]) => [entry, namesOf(Deno.readTextFileSync(path))]);
  assertEquals(Object.fromEntries(found), recorded);
});

Deno.test("every export of the npm package is in the reference of the library", () => {
  const page = Deno.readTextFileSync("docs/reference/library.md");
  for (const name of Object.values(recorded).flat()) {
    assert(page.includes(`\`${name}\``), `the reference lacks ${name}`);
  }
});

Deno.test("the newest version in CHANGELOG.md equals the package version", () => {
  assertEquals(/^## (\d\S+)/m.exec(Deno.readTextFileSync("CHANGELOG.md"))?.[1], manifest.version);
});

Deno.test("package.json has the version and entry points of deno.json, and the pinned libraries", () => {
  assertEquals(npmManifest.version, manifest.version);
  assertEquals([...Object.keys(npmManifest.exports), "./cli"], Object.keys(manifest.exports));
  const { "@types/node": _, ...pinned } = {
    ...npmManifest.dependencies,
    ...npmManifest.optionalDependencies,
  };
  for (const [name, version] of Object.entries(pinned)) {
    assertEquals(importMap.imports[name], `npm:${name}@${version}`);
  }
});
