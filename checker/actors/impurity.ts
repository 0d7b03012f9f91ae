/**
 * Notices a rule that reads the clock or draws at random. Comparing results would find it by luck
 * only, so the functions themselves are replaced while a search runs.
 *
 * @module
 */

/** Told of each call: gives what the caller gets. */
export type ImpurityListener = (sentence: string, real: () => unknown) => unknown;

const CLOCK = "reads the clock";
const RANDOM = "draws at random";
const LATER = "acts outside of XState";
/** Harmless, but thousands of lines would bury the report. */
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

/** Each is told of the clocks and random numbers that are used outside of rules. */
export const onImpurityOutsideRules: Set<(sentence: string) => void> = new Set();

/** The replacement of each function, and of each replacement itself. */
const replacements = new WeakMap<object, object>();

/**
 * Replaces the functions, and gives the way to undo that. Outside of rules they work as ever. A
 * module that is loaded meanwhile is noticed even through an alias: `const now = Date.now`.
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
  // Without this, `import { randomInt }` keeps the function that it had.
  const updateImports = () => builtIn("node:module")?.syncBuiltinESMExports();
  updateImports();
  return () => [...undo, updateImports].forEach((restore) => restore());
}

/** Without a date, `format` reads the clock. It is a getter, with a function for each formatter. */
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

/** The real time, whatever is watched. Unit: milliseconds. */
export const clockTime: () => number = unwatched((globalThis as Global).Date.now as () => number)!;

/**
 * Waits until the clock has left a time, so that a copy of `Date.now` that was made before it could
 * be watched gives another result. A test's fake clock never does, so the wait has an end.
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

/** The replacement of a function that is used as a rule itself: `assign({ at: Date.now })`. */
export function watchedFunction<F extends object>(rule: F): F {
  return (replacements.get(rule) ?? rule) as F;
}

/** What an impure function throws in a search. */
export class ImpurityError extends Error {}

function refuse(sentence: string): never {
  throw new ImpurityError(`it ${sentence}. Let an event bring the value`);
}

/** Runs a search in which each impure function throws, so that the rule that calls it fails. */
export function refusingImpurity<T>(search: () => T): T {
  const restore = watchImpureFunctions();
  try {
    return listening(refuse, search);
  } finally {
    restore();
  }
}

/** A callback of a search that is no rule, and may read the clock. */
export function unwatched<Args extends unknown[], T>(
  callback: ((...args: Args) => T) | undefined,
): typeof callback {
  return callback && ((...args) => listening(undefined, () => callback(...args)));
}

/** Runs code of the user's, and tells of each impure function that it calls. */
export function listening<T>(heard: ImpurityListener | undefined, run: () => T): T {
  const outer = listener;
  listener = heard;
  try {
    return run();
  } finally {
    listener = outer;
  }
}

/** Runs a rule as if at another time and with other luck, to see which of its results change. */
export function underOtherLuck<T>(luck: "low" | "high", run: () => T): T {
  let calls = 0;
  return listening((sentence, real) => {
    const value = real();
    // A loop that draws until it finds a free number must end.
    if (calls++ > 100) return value;
    if (sentence.includes("Math.random")) return luck === "low" ? 0 : 0.999;
    const time = luck === "low" ? 0 : 9_876_543_219_876;
    return value instanceof Date ? new Date(time) : typeof value === "number" ? time : value;
  }, run);
}
