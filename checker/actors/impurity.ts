/**
 * Detects rules that read the clock or use randomness. Comparing results would be unreliable, so
 * the impure global functions are replaced while a search runs.
 *
 * @module
 */

/**
 * Intercepts a call of an impure function. `sentence` describes the call, such as `reads the clock
 * (Date.now)`, and `real` performs it (a no-op for timers and `fetch`). The listener's return value
 * becomes the result of the call.
 */
export type ImpurityListener = (sentence: string, real: () => unknown) => unknown;

const CLOCK = "reads the clock";
const RANDOM = "draws at random";
const LATER = "acts outside of XState";
/**
 * Marks console functions. They are allowed, but muted within steps to keep the report readable.
 */
const PRINTS = "prints";

const IMPURE_FUNCTIONS: Readonly<Record<string, string>> = {
  "Date.now": CLOCK,
  "Date": CLOCK,
  "Date.prototype.constructor": CLOCK,
  "Intl.DateTimeFormat.prototype.formatToParts": CLOCK,
  "performance.mark": CLOCK,
  "performance.measure": CLOCK,
  "performance.now": CLOCK,
  "process.hrtime.bigint": CLOCK,
  "process.hrtime": CLOCK,
  "process.uptime": CLOCK,
  "Temporal.Now.instant": CLOCK,
  "Temporal.Now.plainDateISO": CLOCK,
  "Temporal.Now.plainDateTimeISO": CLOCK,
  "Temporal.Now.plainTimeISO": CLOCK,
  "Temporal.Now.zonedDateTimeISO": CLOCK,
  "Math.random": RANDOM,
  "crypto.getRandomValues": RANDOM,
  "crypto.randomUUID": RANDOM,
  "node:crypto.generateKeyPairSync": RANDOM,
  "node:crypto.generateKeySync": RANDOM,
  "node:crypto.generatePrimeSync": RANDOM,
  "node:crypto.randomBytes": RANDOM,
  "node:crypto.randomFillSync": RANDOM,
  "node:crypto.randomInt": RANDOM,
  "node:crypto.randomUUID": RANDOM,
  "setTimeout": LATER,
  "setInterval": LATER,
  "setImmediate": LATER,
  "queueMicrotask": LATER,
  "fetch": LATER,
  "console.debug": PRINTS,
  "console.error": PRINTS,
  "console.info": PRINTS,
  "console.log": PRINTS,
  "console.warn": PRINTS,
};

// deno-lint-ignore no-explicit-any -- whatever the runtime has
type Global = any;

let listener: ImpurityListener | undefined;

/** Listeners that are called when a clock or randomness is used outside of rules. */
export const onImpurityOutsideRules: Set<(sentence: string) => void> = new Set();

/** Maps each impure function to its replacement, and each replacement to itself. */
const replacements = new WeakMap<object, object>();

/**
 * Replaces the impure functions, and returns a function that restores them. Outside of rules they
 * work normally. An alias such as `const now = Date.now` is watched only if it is created while the
 * replacements are installed.
 */
export function watchImpureFunctions(): () => void {
  const undo = Object.entries(IMPURE_FUNCTIONS).flatMap(([path, verb]) => {
    const names = path.split(".");
    const name = names.pop()!;
    const owner = names.reduce(
      (object: Global, field) => field.startsWith("node:") ? builtIn(field) : object?.[field],
      globalThis,
    );
    const real = owner?.[name];
    if (typeof real !== "function" || replacements.get(real) === real) return [];
    const own = Object.getOwnPropertyDescriptor(owner, name);
    const value = replacements.get(real) ?? replacementOf(real, path, verb);
    Object.defineProperty(owner, name, { value, configurable: true, writable: true });
    return [() => own ? Object.defineProperty(owner, name, own) : delete owner[name]];
  });
  undo.push(watchDateFormat());
  // Sync the built-in ES modules, or `import { randomInt }` keeps the old function.
  const updateImports = () => builtIn("node:module")?.syncBuiltinESMExports();
  updateImports();
  return () => [...undo, updateImports].forEach((restore) => restore());
}

/** Watches the `Intl.DateTimeFormat` getter `format`, which reads the clock if given no date. */
function watchDateFormat(): () => void {
  const { prototype } = Intl.DateTimeFormat;
  const own = Object.getOwnPropertyDescriptor(prototype, "format")!;
  Object.defineProperty(prototype, "format", {
    get() {
      const real = own.get!.call(this);
      return replacements.get(real) ?? replacementOf(real, "Intl.DateTimeFormat", CLOCK);
    },
  });
  return () => Object.defineProperty(prototype, "format", own);
}

/** The real time in milliseconds, read without being reported as impure. */
export const clockTime: () => number = unwatched((globalThis as Global).Date.now as () => number)!;

/**
 * Waits until the clock moves past `time`, so that an unwatched alias of `Date.now` returns a new
 * value. The wait is bounded, because a test's fake clock never moves.
 */
export function awaitClockTick(time: number): void {
  for (let tries = 0; tries < 100_000 && clockTime() === time; tries++);
}

/** A module of Node.js; a browser has none. */
function builtIn(name: string): Global {
  return (globalThis as Global).process?.getBuiltinModule?.(name);
}

function replacementOf(real: Global, path: string, verb: string): object {
  const heard = (call: () => Global): Global => {
    if (listener === undefined && (verb === CLOCK || verb === RANDOM)) {
      for (const tell of onImpurityOutsideRules) tell(`${verb} (${path})`);
    }
    if (listener === undefined || verb === PRINTS && listener === refuse) return call();
    if (verb !== PRINTS) {
      return listener(
        `${verb} (${path})`,
        verb === LATER ? () => undefined : call,
      );
    }
  };
  const replacement: Global = new Proxy(real, {
    apply(_, self, args) {
      const call = () => Reflect.apply(real, self, args);
      return path.startsWith("Intl.") && args[0] !== undefined ? call() : heard(call);
    },
    construct(_, args, kind) {
      const make = () => Reflect.construct(real, args, kind);
      return args.length === 0 ? heard(make) : make();
    },
  });
  replacements.set(real, replacement).set(replacement, replacement);
  return replacement;
}

/**
 * The watched version of an impure function used directly as a rule, as in `assign({ at: Date.now
 * })`. Any other rule is returned unchanged.
 */
export function watchedFunction<F extends object>(rule: F): F {
  return (replacements.get(rule) ?? rule) as F;
}

/** The error that an impure function throws during a search. */
export class ImpurityError extends Error {}

function refuse(sentence: string): never {
  throw new ImpurityError(`it ${sentence}. Let an event bring the value`);
}

/** Runs `search` with the impure functions replaced: all but the console functions throw. */
export function rejectingImpurity<T>(search: () => T): T {
  const restore = watchImpureFunctions();
  try {
    return listening(refuse, search);
  } finally {
    restore();
  }
}

/** Wraps a callback that is not a rule, so that it may read the clock during a search. */
export function unwatched<Args extends unknown[], T>(
  callback: ((...args: Args) => T) | undefined,
): typeof callback {
  return callback && ((...args) => listening(undefined, () => callback(...args)));
}

/** Runs user code, and reports each call of an impure function to `heard`. */
export function listening<T>(heard: ImpurityListener | undefined, run: () => T): T {
  const outer = listener;
  listener = heard;
  try {
    return run();
  } finally {
    listener = outer;
  }
}

/** Runs a rule with low or high fake times and random numbers, to see which results change. */
export function underOtherLuck<T>(luck: "low" | "high", run: () => T): T {
  let calls = 0;
  return listening((sentence, real) => {
    const value = real();
    // Return real values eventually, so that a loop that draws until it finds a free number ends.
    if (calls++ > 100) return value;
    if (sentence.includes("Math.random")) return luck === "low" ? 0 : 0.999;
    const time = luck === "low" ? 0 : 9_876_543_219_876;
    return value instanceof Date ? new Date(time) : typeof value === "number" ? time : value;
  }, run);
}
