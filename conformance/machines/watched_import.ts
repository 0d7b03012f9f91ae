/**
 * Loads a user's module so that the checker hears its clocks and random numbers under any name.
 *
 * @module
 */
import module from "node:module";
import process from "node:process";
import { onImpurityOutsideRules, watchImpureFunctions } from "../../checker/mod.ts";

/** Imports may overlap: the last one to end puts the functions back. */
let loading = 0;
let restore: () => void;

/**
 * Runs an `import()` while `Date`, `Math.random`, `crypto` and their like are replaced by functions
 * that do the same. A copy that the module keeps, such as `const now = Date.now`, is then refused in
 * a rule as the original is. That is too late for a module that was imported before.
 */
export async function importWatched<T>(load: () => Promise<T>): Promise<T> {
  if (loading++ === 0) restore = watchImpureFunctions();
  try {
    const hooks = process.versions.deno ? await redirectWatchedImports() : undefined;
    return await load().finally(() => hooks?.deregister());
  } finally {
    if (--loading === 0) restore();
  }
}

/**
 * Tells where the user's code reads the clock or draws at random during an {@link importWatched},
 * as for `context: { id: Math.random() }`. A search sees only the value that came of it.
 */
export async function withImpureUses<T>(
  load: () => Promise<T>,
): Promise<{ loaded: T; uses: string[] }> {
  const uses = new Set<string>();
  const note = (sentence: string) => {
    const place = userPlaceIn(new Error().stack ?? "");
    if (place) uses.add(`${place} ${sentence}`);
  };
  onImpurityOutsideRules.add(note);
  try {
    return { loaded: await load(), uses: [...uses] };
  } finally {
    onImpurityOutsideRules.delete(note);
  }
}

/** The lines of a stack above the caller: the message, the listener, and two of the replacement. */
const OWN_LINES = 4;

/** The file and line that made a call, be it through a library; none for a library that loads. */
function userPlaceIn(stack: string): string | undefined {
  for (const frame of stack.split("\n").slice(OWN_LINES)) {
    if (/ at async |[ (](node|ext):|[/\\]jiti[/\\]/.test(frame)) return undefined;
    const [, place] = /([^/\\]+:\d+):\d+\)?$/.exec(frame) ?? [];
    if (place && !/[/\\](node_modules|npm|jsr\.io)[/\\]/.test(frame)) return place;
  }
}

/**
 * In Deno, `import { randomInt } from "node:crypto"` keeps the real function while it is replaced
 * by one that is watched. So such imports are led to a module that has the replacements.
 */
async function redirectWatchedImports(): Promise<{ deregister(): void }> {
  const modules = { crypto: await import("node:crypto"), process: await import("node:process") };
  const urls = new Map(
    Object.entries(modules).map(([name, { default: current, ...named }]) => {
      const replaced = Object.entries(named).flatMap(([key, value]) =>
        typeof value === "function" && value !== Reflect.get(current, key) ? [key] : []
      );
      const code = `import all from "node:${name}"; export * from "node:${name}";
        export default all; export const { ${replaced} } = all;`;
      return [name, `data:text/javascript,${encodeURIComponent(code)}`];
    }),
  );
  return module.registerHooks({
    resolve(specifier, context, next) {
      const url = urls.get(specifier.replace(/^node:/, ""));
      const isImport = context.parentURL?.startsWith("file:") &&
        context.conditions.includes("import");
      return url && isImport ? { url, shortCircuit: true } : next(specifier, context);
    },
  });
}
