/**
 * The fast path for a line of a `.trace` file: one regular expression for each kind of event, made
 * from the vocabulary. A line that it cannot read goes to the grammar, which is the definition
 * and says what is wrong.
 *
 * @module
 */
import type { Member, QuorumRule } from "../model/basics.ts";
import {
  allFieldsOf,
  type Field,
  type FieldType,
  kindOf,
  KINDS,
  TAIL,
  type TraceEvent,
} from "./events.ts";
import { lsnOf, numberOf, wholeOf } from "./values.ts";
import { VENDOR_NAME } from "./vocabulary.ts";

/** The scanner cannot read the line: ask the grammar. */
export const UNSURE: unique symbol = Symbol("unsure");

const BARE = "[A-Za-z0-9_.:/+-]+";
const PLACE = "[A-Za-z0-9_./+-]+";
const MEMBER = `${PLACE}(?:@${PLACE})?(?::(?:full|tail))?`;
const COUNT = String.raw`[0-9]{1,15}/(?:all|full|tail|\{${BARE}(?:,${BARE})*\})`;
const CHARACTER = String.raw`(?:[^"\\\0-\x1f]|\\(?:["\\/bfnrt]|u[0-9A-Fa-f]{4}))`;
const TEXT = `${BARE}|"${CHARACTER}*"`;
const VENDOR_FIELDS = String.raw`(?:[ \t]+x-[A-Za-z0-9_.-]+=(?:${TEXT}))*`;
const COMMENT = String.raw`#[^\0-\x08\n-\x1f]*`;

const NO_EVENT = new RegExp(String.raw`^[ \t]*(?:${COMMENT})?$`);
const KIND = /[^ \t]+/g;
const VENDOR_FIELD = /([^ \t=]+)=("(?:[^"\\]|\\.)*"|[^ \t]+)/g;

/** The pattern of a value type and its conversion, which returns undefined on overflow. */
interface Form {
  readonly pattern: string;
  readonly read: (written: string) => unknown;
}

/** A quorum rule with parentheses is rare: lines with one are left to the grammar. */
const FORMS: Partial<Record<FieldType, Form>> = {
  lsn: { pattern: "[0-9]+|[0-9A-Fa-f]+/[0-9A-Fa-f]+", read: lsnOf },
  number: { pattern: "[0-9]+", read: numberOf },
  micros: { pattern: "[0-9]+", read: wholeOf },
  name: { pattern: `${BARE}|"${CHARACTER}+"`, read: unquoted },
  text: { pattern: TEXT, read: unquoted },
  names: { pattern: `${BARE}(?:,${BARE})*`, read: namesOf },
  members: { pattern: `${MEMBER}(?:,${MEMBER})*`, read: membersOf },
  quorum: { pattern: `${COUNT}(?:[&|]${COUNT})*`, read: quorumOf },
};

function membersOf(written: string): Member[] {
  return written.split(",").map((member) => {
    const [place, kind = "full"] = member.split(":") as [string, Member["kind"]?];
    const [segment, az] = place.split("@") as [string, string?];
    return { segment: copyString(segment), ...az !== undefined && { az: copyString(az) }, kind };
  });
}

function namesOf(written: string): string[] {
  return written.split(",").map(copyString);
}

function quorumOf(written: string): QuorumRule {
  if (written.includes("|")) return { or: written.split("|").map(quorumOf) };
  if (written.includes("&")) return { and: written.split("&").map(quorumOf) };
  const of = written.slice(written.indexOf("/") + 1);
  return {
    count: parseInt(written),
    of: of.startsWith("{") ? namesOf(of.slice(1, -1)) : of as "all" | "full" | "tail",
  };
}

function unquoted(written: string): string {
  if (!written.startsWith('"')) return copyString(written);
  return written.includes("\\") ? JSON.parse(written) : copyString(written.slice(1, -1));
}

/** The pattern for the fields of one kind of event, with a conversion for each capture. */
interface Scanner {
  readonly rest: RegExp;
  readonly names: readonly string[];
  readonly reads: readonly Form["read"][];
}

function formOf({ name, type, words }: Field): Form | undefined {
  if (type === "flag") return { pattern: name, read: () => true };
  if (type === "oneOf") return { pattern: words.join("|"), read: (word) => word };
  return FORMS[type];
}

function scannerOf(fields: readonly Field[]): Scanner | undefined {
  const forms = fields.map(formOf).filter((form) => form !== undefined);
  if (forms.length < fields.length) return undefined;
  const patterns = fields.map(({ name, type, optional }, i) => {
    const key = type === "flag" ? "" : `${name}=`;
    return String.raw`(?:[ \t]+${key}(${forms[i]!.pattern}))${optional ? "?" : ""}`;
  });
  const end = String.raw`(?:[ \t]+(?:${COMMENT})?)?$`;
  return {
    rest: new RegExp(`${patterns.join("")}(${VENDOR_FIELDS})${end}`, "y"),
    names: fields.map(({ name }) => name),
    reads: forms.map(({ read }) => read),
  };
}

const SCANNERS: ReadonlyMap<string, Scanner | undefined> = new Map(
  KINDS.map((kind) => [kind, scannerOf(allFieldsOf(kind))]),
);
const VENDOR_SCANNER = scannerOf(TAIL);

/** The event in `text`, undefined for a blank line or a comment, or {@link UNSURE}. */
export function scanLine(text: string): TraceEvent | undefined | typeof UNSURE {
  KIND.lastIndex = 0;
  const kind = kindOf(KIND.exec(text)?.[0] ?? "");
  const scanner = SCANNERS.get(kind) ?? (VENDOR_NAME.test(kind) ? VENDOR_SCANNER : undefined);
  if (scanner === undefined) return NO_EVENT.test(text) ? undefined : UNSURE;
  const { rest, names, reads } = scanner;
  rest.lastIndex = KIND.lastIndex;
  const found = rest.exec(text);
  if (found === null) return UNSURE;
  const event: Record<string, unknown> = { kind: copyString(kind) };
  for (let i = 0; i < names.length; i++) {
    const written = found[i + 1];
    if (written === undefined) continue;
    const value = reads[i]!(written);
    if (value === undefined) return UNSURE;
    event[names[i]!] = value;
  }
  const ofVendor = found[names.length + 1]!;
  if (ofVendor !== "") {
    const x = vendorFields(ofVendor);
    if (x === undefined) return UNSURE;
    event["x"] = x;
  }
  return event as unknown as TraceEvent;
}

/** The vendor fields, or undefined if one is repeated. */
function vendorFields(written: string): Record<string, string> | undefined {
  const x: Record<string, string> = {};
  for (const [, name, value] of written.matchAll(VENDOR_FIELD)) {
    if (Object.hasOwn(x, name!)) return undefined;
    x[copyString(name!)] = unquoted(value!);
  }
  return x;
}

/** V8 copies parts of a string that are shorter; a longer one keeps the whole string in memory. */
const SHARED_FROM = 13;
const KNOWN_MAX = 8192;
const known = new Map<string, string>();

/** A copy that does not keep the 64 KB of text that `part` was cut from in memory. */
function copyString(part: string): string {
  if (part.length < SHARED_FROM) return part;
  const copy = known.get(part);
  if (copy !== undefined) return copy;
  if (known.size >= KNOWN_MAX) known.clear();
  const fresh: string = JSON.parse(JSON.stringify(part));
  known.set(fresh, fresh);
  return fresh;
}
