/**
 * The reference pages that are made from docstrings, which `deno doc` extracts.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import manifest from "../../deno.json" with { type: "json" };
import { PARTS } from "../../spec/monitor/facts.ts";
import { page, table } from "./markdown.ts";

const ROOT = new URL("../../", import.meta.url);

// The parts of the output of `deno doc --json` that the pages use.

interface Documented {
  readonly jsDoc?: { readonly doc?: string };
}

interface Member extends Documented {
  readonly name: string;
  readonly optional?: boolean;
  readonly kind?: string;
  readonly accessibility?: string;
  readonly isStatic?: boolean;
  readonly isOverride?: boolean;
  readonly functionDef?: Pick<Member, "params">;
  readonly params?: readonly { readonly name?: string }[];
}

interface Declaration extends Documented {
  readonly kind: string;
  readonly def?: {
    readonly properties?: readonly Member[];
    readonly methods?: readonly Member[];
    readonly extends?: readonly TypeReference[];
  };
}

interface TypeReference {
  readonly value: { readonly typeName: string; readonly typeParams?: readonly TypeReference[] };
}

interface Module {
  readonly module_doc: { readonly doc: string };
  readonly symbols: readonly { readonly name: string; readonly declarations: Declaration[] }[];
}

function moduleAt(path: string): Module {
  const url = new URL(path, ROOT).href;
  const json = execFileSync(Deno.execPath(), ["doc", "--quiet", "--json", url], {
    cwd: ROOT,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  return JSON.parse(json).nodes[url];
}

/** A docstring on one line, with its links as code. */
function textOf({ jsDoc }: Documented): string {
  return (jsDoc?.doc ?? "").replace(/\{@link (.+?)\}/g, "`$1`").replace(/\s+/g, " ").trim();
}

/** The name of an extended type. For `Pick` and `Omit`, says of which type it is a part. */
function baseOf({ value: { typeName, typeParams } }: TypeReference): string {
  const isPart = typeName === "Pick" || typeName === "Omit";
  return isPart ? `some of \`${typeParams![0]!.value.typeName}\`` : `\`${typeName}\``;
}

function parametersOf({ params = [] }: Pick<Member, "params">): string {
  return params.map(({ name = "..." }) => name).join(", ");
}

/** The paragraphs that describe an interface: its docstring, what it extends, and its own fields. */
function interfaceText(declaration: Declaration): string[] {
  const { properties = [], methods = [], extends: bases = [] } = declaration.def!;
  const mark = ({ optional }: Member) => optional ? "?" : "";
  const rows = [
    ...properties.map((one) => [`\`${one.name}${mark(one)}\``, textOf(one)]),
    ...methods.map((one) => [`\`${one.name}${mark(one)}(${parametersOf(one)})\``, textOf(one)]),
  ];
  const parts = [textOf(declaration)];
  if (bases.length > 0) parts.push(`Extends ${bases.map(baseOf).join(", ")}.`);
  if (rows.length > 0) parts.push(table(["Field", "Meaning"], rows));
  return parts;
}

function entryPointText([entry, path]: [string, string]): string[] {
  const { module_doc: jsDoc, symbols } = moduleAt(path);
  const names = symbols.map(({ name, declarations }) => ({ name, declaration: declarations[0]! }))
    .sort((a, b) => a.name.localeCompare(b.name, "en"));
  const interfaces = names.filter(({ declaration }) => declaration.kind === "interface");
  const others = names.filter((one) => !interfaces.includes(one));
  return [
    `## ${manifest.name}${entry.slice(1)}`,
    textOf({ jsDoc }),
    table(
      ["Name", "What it is"],
      others.map(({ name, declaration }) => [`\`${name}\``, textOf(declaration)]),
    ),
    ...interfaces.flatMap(({ name, declaration }) => [
      `### \`${name}\``,
      ...interfaceText(declaration),
    ]),
  ];
}

/** The text of `library.md`: every public name of the package. */
export function libraryPage(): string {
  const entryPoints = Object.entries(manifest.exports).filter(([entry]) => entry !== "./cli");
  return page(
    "The library",
    "Every name that the package exports. A field with `?` is optional. " +
      "[Redoubt in your project](../library.md) has examples.",
    ...entryPoints.flatMap(entryPointText),
  );
}

/** The methods of a part that the monitor calls, and a check must not. */
const FOR_THE_MONITOR = ["apply", "follow", "entryOf", "change"];

/** The text of `facts.md`: what a check may ask. */
export function factsPage(): string {
  const classes = readdirSync(new URL("spec/monitor/facts/", ROOT))
    .flatMap((file) => moduleAt(`spec/monitor/facts/${file}`).symbols);
  const sections = Object.entries(PARTS).filter(([name]) => name !== "neighbours").sort()
    .flatMap(([name, type]) => {
      const declaration = classes.find((one) => one.name === type.name)!.declarations[0]!;
      const rows = declaration.def!.methods!
        .filter((one) => !one.accessibility && !one.isStatic && !one.isOverride)
        .filter((one) => !FOR_THE_MONITOR.includes(one.name))
        .map((one) => {
          const parameters = one.kind === "getter" ? "" : `(${parametersOf(one.functionDef!)})`;
          return [`\`${one.name}${parameters}\``, textOf(one)];
        });
      const title = `## \`facts.${name}${"keyOf" in type ? "(name)" : ""}\``;
      return [title, textOf(declaration), table(["Question", "Answer"], rows)];
    });
  return page(
    "Facts",
    "What the check of [an invariant](../add_an_invariant.md) may ask. Each answer is as of the " +
      "moment before the event, and may be unknown.",
    ...sections,
  );
}

/** The text of `history_events.md`. */
export function historyEventsPage(): string {
  const event = moduleAt("spec/history/event.ts").symbols
    .find(({ name }) => name === "HistoryEvent")!;
  return page(
    "Events of a client history",
    "The fields of an event in a [client history](../client_histories.md). A field with `?` is optional.",
    ...interfaceText(event.declarations[0]!),
  );
}
