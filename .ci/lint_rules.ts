/**
 * What `deno lint` checks besides its own rules: which package may import what, that the model is
 * pure, that machines hold named rules only, that functions are short, and who may take steps.
 *
 * @module
 */

/** The packages, in the order in which they may lean on each other. */
const PACKAGES: readonly string[] = ["checker", "model", "traces", "spec", "conformance"];

/** The packages that read no clock, draw no random numbers and do no I/O. */
const PURE_PACKAGES: readonly string[] = PACKAGES.slice(0, 4);

/** The files by which a package is entered from others. */
const DOORS =
  /^([a-z]+(\/simulation|\/history|\/proof)?\/mod|checker\/tables|model\/basics|spec\/(verification|trial))\.ts$/;

/** The npm packages and Node modules that a pure package may import. */
const ALLOWED_IMPORTS: Readonly<Record<string, RegExp>> = {
  checker: /^xstate$/,
  model: /^xstate$/,
  traces: /^(ohm-js(\/.*)?|node:(stream|zlib))$/,
  spec: /^(xstate|fast-check|ohm-js)$/,
};

/** What tests may import besides. */
const ALLOWED_IN_TESTS = /^(@std\/|fast-check$|node:(assert|util))/;

/** Why a file at `path` may not import `specifier`, or undefined. */
function importProblem(path: string, specifier: string): string | undefined {
  const here = packageOf(path);
  if (/^(npm|jsr|https?):/.test(specifier)) return `name ${specifier} in deno.json`;
  if (!PACKAGES.includes(here)) return undefined;
  if (!specifier.startsWith(".")) {
    const needed = !PURE_PACKAGES.includes(here) || ALLOWED_IMPORTS[here]?.test(specifier) ||
      isTest(path) && ALLOWED_IN_TESTS.test(specifier);
    return needed ? undefined : `${here}/ does without ${specifier}`;
  }
  const target = resolve(specifier, path);
  const there = packageOf(target);
  if (target === "deno.json" && here === "conformance") return undefined;
  if (!PACKAGES.includes(there)) return `${here}/ imports ${target}, which is in no package`;
  if (PACKAGES.indexOf(there) > PACKAGES.indexOf(here)) return `${here}/ comes before ${there}/`;
  if (isTest(path)) return undefined;
  if (isTest(target)) return `${target} is for tests only`;
  const entersBeside = here !== there && target.endsWith(".ts") && !DOORS.test(target);
  return entersBeside ? `import ${there}/mod.ts, not ${target}` : undefined;
}

/** Packages lean on those before them, and enter them by their doors: dynamic imports, types, workers too. */
const packageImports: Deno.lint.Rule = {
  create(context) {
    const path = pathOf(context.filename);
    const judge = (node: Deno.lint.Node, source: { type: string; value?: unknown } | null) => {
      if (source === null) return;
      const why = typeof source.value === "string"
        ? importProblem(path, source.value)
        : PURE_PACKAGES.includes(packageOf(path))
        ? "an import must be written out to be judged"
        : undefined;
      if (why !== undefined) context.report({ node, message: why });
    };
    return {
      ImportDeclaration: (node) => judge(node, node.source),
      ExportAllDeclaration: (node) => judge(node, node.source),
      ExportNamedDeclaration: (node) => judge(node, node.source),
      ImportExpression: (node) => judge(node, node.source),
      TSImportType: (node) =>
        judge(node, node.argument.type === "TSLiteralType" ? node.argument.literal : node.argument),
      "NewExpression[callee.name=URL]": (node: Deno.lint.NewExpression) => {
        const [file, base] = node.arguments;
        const code = file?.type === "Literal" && /^\..*\.ts$/.test(String(file.value));
        if (code && base !== undefined) judge(node, file);
      },
    };
  },
};

// Pure packages do no I/O, because Deno runs their tests without any permission. Clocks, timers and
// randomness need none, so that they are refused here.

const IMPURE_GLOBALS: ReadonlySet<string> = new Set([
  "Bun",
  "Date",
  "Deno",
  "Temporal",
  "Worker",
  "clearInterval",
  "clearTimeout",
  "console",
  "crypto",
  "eval",
  "fetch",
  "globalThis",
  "localStorage",
  "performance",
  "queueMicrotask",
  "sessionStorage",
  "setImmediate",
  "setInterval",
  "setTimeout",
]);

/** Of these, other members are harmless: `Math.max`, or a `process` of a model. */
const IMPURE_MEMBERS: ReadonlySet<string> = new Set([
  "Math.random",
  "process.argv",
  "process.env",
  "process.exit",
  "process.hrtime",
  "process.nextTick",
  "process.stderr",
  "process.stdout",
  "process.uptime",
]);

/** What refuses impure machines has to name these globals. */
const WATCHES_IMPURITY = /^checker\/actors\/impurity(_test)?\.ts$/;

/** Pure packages use no impure global. A test may use `Deno`, to register itself. */
const purity: Deno.lint.Rule = {
  create(context) {
    const path = pathOf(context.filename);
    if (!PURE_PACKAGES.includes(packageOf(path)) || WATCHES_IMPURITY.test(path)) return {};
    return {
      Identifier(node) {
        if (!IMPURE_GLOBALS.has(node.name) || isPropertyName(node)) return;
        if (node.parent.type === "BinaryExpression" && node.parent.operator === "instanceof") {
          return;
        }
        if (node.name === "Deno" && isTest(path)) return;
        context.report({ node, message: `${packageOf(path)}/ does without ${node.name}` });
      },
      MemberExpression({ object, property }) {
        if (object.type !== "Identifier" || property.type !== "Identifier") return;
        const name = `${object.name}.${property.name}`;
        if (!IMPURE_MEMBERS.has(name)) return;
        context.report({ node: object, message: `${packageOf(path)}/ does without ${name}` });
      },
    };
  },
};

/** True where the word names a field, not the global: `event.process`, `{ process: 1 }`. */
function isPropertyName(node: Deno.lint.Identifier): boolean {
  const parent = node.parent;
  const is = (part: Deno.lint.Node | null) => part?.range[0] === node.range[0];
  if (parent.type === "MemberExpression") return !parent.computed && is(parent.property);
  if (parent.type === "Property") return !parent.computed && !parent.shorthand && is(parent.key);
  return parent.type === "TSPropertySignature" || parent.type === "TSQualifiedName" &&
      is(parent.right);
}

// The table of a machine holds names only: each guard and action is a named rule in `setup`, so
// that a mutant is one rule replaced by `provide`, and no timer or actor moves the machine.

/** The state that a machine starts in, and what an action is told: values, not rules. */
const VALUES: ReadonlySet<string> = new Set(["context", "params"]);
const RULE_MAKERS: ReadonlySet<string> = new Set([
  "assign",
  "enqueueActions",
  "sendTo",
  "spawnChild",
]);
const MOVERS: ReadonlySet<string> = new Set(["after", "invoke"]);

/** The machines of `model/` name their guards and actions. */
const rulesAreNamed: Deno.lint.Rule = {
  create(context) {
    const path = pathOf(context.filename);
    if (packageOf(path) !== "model" || isTest(path)) return {};
    const refuse = (node: Deno.lint.Node) => {
      if (parentOf(node)?.type === "CallExpression") return; // builds the table: names.map(...)
      const key = tableKeyOf(node);
      if (key === undefined || VALUES.has(key)) return;
      context.report({ node, message: `"${key}" is code in a state table: give the rule a name` });
    };
    return {
      ArrowFunctionExpression: refuse,
      FunctionExpression: refuse,
      CallExpression(node) {
        if (node.callee.type === "Identifier" && RULE_MAKERS.has(node.callee.name)) refuse(node);
      },
      Property(node) {
        const [name, key] = [keyOf(node), tableKeyOf(node)];
        if (!MOVERS.has(name) || key === undefined || VALUES.has(key)) return;
        context.report({ node, message: `"${name}" moves a machine without an event` });
      },
    };
  },
};

/** The innermost key above `node` in the table given to `createMachine`; undefined outside of one. */
function tableKeyOf(node: Deno.lint.Node): string | undefined {
  let key: string | undefined;
  for (let at = parentOf(node); at !== null; at = parentOf(at)) {
    if (at.type === "Property" && (key === undefined || VALUES.has(keyOf(at)))) key = keyOf(at);
    if (at.type !== "CallExpression" || !isCreateMachine(at)) continue;
    return isArgument(node, at) ? key ?? "" : undefined;
  }
  return undefined;
}

/** `setup({...})` stands inside the call too, but before its arguments. */
function isArgument(node: Deno.lint.Node, { callee }: Deno.lint.CallExpression): boolean {
  return node.range[0] > callee.range[1];
}

function parentOf(node: Deno.lint.Node): Deno.lint.Node | null {
  return "parent" in node ? node.parent as Deno.lint.Node | null : null;
}

function keyOf(property: Deno.lint.Property): string {
  const { key } = property;
  return key.type === "Identifier" ? key.name : key.type === "Literal" ? String(key.value) : "";
}

function isCreateMachine({ callee }: Deno.lint.CallExpression): boolean {
  return callee.type === "Identifier" && callee.name === "createMachine" ||
    callee.type === "MemberExpression" && callee.property.type === "Identifier" &&
      callee.property.name === "createMachine";
}

// A function fits on a screen. What it returns may be longer where that is one table, such as a
// state machine, and so may `describe` and the like in tests.

const LINES_MAX = 60;

type Function =
  | Deno.lint.FunctionDeclaration
  | Deno.lint.FunctionExpression
  | Deno.lint.ArrowFunctionExpression;

/** Functions have at most 60 lines before the value that they return. */
const shortFunctions: Deno.lint.Rule = {
  create(context) {
    const path = pathOf(context.filename);
    if (isTest(path) || !PACKAGES.includes(packageOf(path))) return {};
    const judge = (node: Function) => {
      if (node.body?.type !== "BlockStatement") return;
      const last = node.body.body.at(-1);
      const end = last?.type === "ReturnStatement" ? last.range[0] : node.range[1];
      const lines = context.sourceCode.text.slice(node.range[0], end).split("\n").length;
      if (lines <= LINES_MAX) return;
      context.report({ node, message: `a function of ${lines} lines, at most ${LINES_MAX}` });
    };
    return {
      FunctionDeclaration: judge,
      FunctionExpression: judge,
      ArrowFunctionExpression: judge,
    };
  },
};

// XState is the only meaning of a step, and few files ask it for one: whoever else did would give
// steps a second meaning. The others make machines only.

/** What makes a machine, and takes no step. */
const MACHINE_MAKERS: ReadonlySet<string> = new Set([
  "and",
  "assign",
  "createMachine",
  "emit",
  "enqueueActions",
  "not",
  "or",
  "raise",
  "setup",
  "stateIn",
]);

/** Who takes steps, and why. */
const TAKES_STEPS: Readonly<Record<string, string>> = {
  "checker/machine_transitions.ts": "asks, for whoever explores",
  "checker/actors/actor_system.ts": "runs the actors of a user's machine",
  "checker/actor_network.ts": "runs the actors of a simulation",
  "checker/replay.ts": "plays what was found again, so it must not lean on the one above",
};

/** Nobody but those takes a step of a machine. */
const noOtherSteps: Deno.lint.Rule = {
  create(context) {
    const path = pathOf(context.filename);
    if (!PACKAGES.includes(packageOf(path)) || isTest(path) || path in TAKES_STEPS) return {};
    return {
      ImportDeclaration(node) {
        if (node.source.value !== "xstate" || node.importKind === "type") return;
        for (const specifier of node.specifiers) {
          const name = nameOf(specifier);
          if (name === undefined || MACHINE_MAKERS.has(name)) continue;
          const message = `${name} may take steps: only ${Object.keys(TAKES_STEPS).join(", ")} do`;
          context.report({ node: specifier, message });
        }
      },
    };
  },
};

/** What is imported, `*` for everything; undefined for a type. */
function nameOf(specifier: Deno.lint.ImportDeclaration["specifiers"][number]): string | undefined {
  if (specifier.type !== "ImportSpecifier") return "*";
  if (specifier.importKind === "type") return undefined;
  const { imported } = specifier;
  return imported.type === "Identifier" ? imported.name : String(imported.value);
}

const plugin: Deno.lint.Plugin = {
  name: "redoubt",
  rules: {
    "package-imports": packageImports,
    purity,
    "named-rules": rulesAreNamed,
    "short-functions": shortFunctions,
    "no-other-steps": noOtherSteps,
  },
};

export default plugin;

const top = new URL("../", import.meta.url).pathname;

/** The path of a file from the top of the repository. */
function pathOf(filename: string): string {
  return filename.startsWith(top) ? filename.slice(top.length) : filename;
}

/** The first folder of a path: its package, where there is one of that name. */
function packageOf(path: string): string {
  return path.split("/")[0] ?? "";
}

/** True for a file that only tests load: `x_test.ts`, and what stands in `testing/` or `exhaustive/`. */
function isTest(path: string): boolean {
  return /(_test\.ts$|(^|\/)(testing|exhaustive)\/)/.test(path);
}

/** The path that `specifier` means in a file at `path`. */
export function resolve(specifier: string, path: string): string {
  return new URL(specifier, `file:///${path}`).pathname.slice(1);
}
