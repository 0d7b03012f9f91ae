/**
 * Imports a user's module so that the checker detects clock and random calls, even through aliases.
 *
 * @module
 */
import module from "node:module";
import process from "node:process";
import { onImpurityOutsideRules, watchImpureFunctions } from "../../checker/mod.ts";

/** The number of imports in progress. The last import to finish restores the original functions. */
let loading = 0;
let restore: () => void;

/**
 * Runs an `import()` while `Date`, `Math.random`, `crypto` and similar functions are instrumented.
 * An alias such as `const now = Date.now` is then rejected in a guard or action like the original.
 * Has no effect on modules that were already imported.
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
 * Reports where user code reads the clock or a random number during {@link importWatched}, as in
 * `context: { id: Math.random() }`. A search explores only the one resulting value.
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

/** The stack lines to skip: the message, the listener, and two frames of the instrumentation. */
const OWN_LINES = 4;

/**
 * Finds the user's file and line in a stack trace. Returns undefined for a library's own start-up.
 */
function userPlaceIn(stack: string): string | undefined {
  for (const frame of stack.split("\n").slice(OWN_LINES)) {
    if (/ at async |[ (](node|ext):|[/\\]jiti[/\\]/.test(frame)) return undefined;
    const [, place] = /([^/\\]+:\d+):\d+\)?$/.exec(frame) ?? [];
    if (place && !/[/\\](node_modules|npm|jsr\.io)[/\\]/.test(frame)) return place;
  }
}

/**
 * Redirects imports of `node:crypto` and `node:process` to instrumented modules. In Deno, a named
 * import such as `randomInt` would otherwise keep the original function.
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
