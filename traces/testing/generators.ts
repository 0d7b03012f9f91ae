/**
 * Generators of events and of lines, for property tests.
 *
 * @module
 */
import * as fc from "fast-check";
import type { Member, QuorumRule } from "../../model/basics.ts";
import { allFieldsOf, type Field, type FieldType, KINDS, type TraceEvent } from "../events.ts";
import { NEIGHBOUR_EVENTS } from "../neighbour_events.ts";
import { LSN_MAX } from "../values.ts";

/** The seed of every property test of traces. */
export const SEED = 20_170_514;

const bits = fc.oneof(
  fc.bigInt(0n, 1000n),
  fc.bigInt(0n, LSN_MAX),
  fc.constantFrom(0n, 2n ** 53n - 1n, 2n ** 53n, 2n ** 63n, LSN_MAX),
);

const whole = fc.oneof(fc.nat(100), fc.constantFrom(0, Number.MAX_SAFE_INTEGER));

/** Any code point but a surrogate. The `"binary"` unit of fast-check takes two seconds to set up. */
const anyCharacter = fc.nat(0x10ffff - 0x800)
  .map((code) => String.fromCodePoint(code < 0xd800 ? code : code + 0x800));

const text = fc.oneof(
  fc.constantFrom(
    "a1",
    "b2",
    "c-3",
    "10.0.0.1:5432",
    "rel/7",
    "x-",
    "",
    " ",
    "a b",
    "é",
    "\u{1f9ea}",
  ),
  fc.string({ unit: anyCharacter, maxLength: 6 }),
  fc.string({
    unit: fc.constantFrom('"', "\\", ",", "@", ":", "=", "#", "{", "\n", "\ud800"),
    maxLength: 3,
  }),
);

const name = text.filter((written) => written !== "");
const names = fc.array(name, { minLength: 1, maxLength: 4 });

const plain = { noNullPrototype: true } as const;

const member: fc.Arbitrary<Member> = fc.record(
  { segment: name, az: name, kind: fc.constantFrom("full" as const, "tail" as const) },
  { requiredKeys: ["segment", "kind"], ...plain },
);

const count = fc.record(
  { count: whole, of: fc.oneof(fc.constantFrom("all", "full", "tail"), names) },
  plain,
) as fc.Arbitrary<QuorumRule>;

const { rule } = fc.letrec<{ rule: QuorumRule; join: QuorumRule }>((tie) => {
  const parts = fc.array(tie("rule"), { minLength: 2, maxLength: 3 });
  return {
    rule: fc.oneof({ depthSize: "small", withCrossShrink: true }, count, tie("join")),
    join: fc.oneof(parts.map((and) => ({ and })), parts.map((or) => ({ or }))),
  };
});

const VALUES: { readonly [T in Exclude<FieldType, "oneOf">]: fc.Arbitrary<unknown> } = {
  lsn: bits,
  micros: bits,
  number: whole,
  name,
  text,
  names,
  members: fc.array(member, { minLength: 1, maxLength: 4 }),
  quorum: rule,
  flag: fc.constant(true),
};

function valueOf({ type, words }: Field): fc.Arbitrary<unknown> {
  return type === "oneOf" ? fc.constantFrom(...words) : VALUES[type];
}

const vendorName = fc.stringMatching(/^x-[A-Za-z0-9_.-]{1,4}$/);
const vendorFields = fc.dictionary(vendorName, text, {
  minKeys: 1,
  maxKeys: 3,
  noNullPrototype: true,
});

/** An event of one kind, with or without each optional field. */
export function eventOfKind(kind: string): fc.Arbitrary<TraceEvent> {
  const row = allFieldsOf(kind);
  const required = row.filter((field) => !field.optional).map((field) => field.name);
  const fields = Object.fromEntries(row.map((field) => [field.name, valueOf(field)]));
  const model: Record<string, fc.Arbitrary<unknown>> = {
    kind: fc.constant(kind),
    ...fields,
    x: vendorFields,
  };
  return fc.record(model, {
    requiredKeys: ["kind", ...required],
    noNullPrototype: true,
  }) as unknown as fc.Arbitrary<TraceEvent>;
}

/** Every kind, including those of `profile=neighbours`. */
export const ALL_KINDS: readonly string[] = [...KINDS, ...Object.keys(NEIGHBOUR_EVENTS)];

/** An event of a storage trace, or a vendor event. */
export const anyEvent: fc.Arbitrary<TraceEvent> = fc.oneof(
  ...KINDS.map(eventOfKind),
  vendorName.chain(eventOfKind),
);

/** Generates corruptions of a line: characters removed, replaced, doubled or swapped. */
export function damaged(line: string): fc.Arbitrary<string> {
  const accident = fc.record({
    at: fc.nat(Math.max(0, line.length - 1)),
    remove: fc.nat(2),
    insert: fc.oneof(
      fc.constantFrom(
        "",
        " ",
        "=",
        ",",
        '"',
        "#",
        "\\",
        "0",
        "x-",
        "/",
        "@",
        "(",
        "|",
        "&",
        "{",
        "\t",
        "é",
      ),
      fc.string({ unit: anyCharacter, maxLength: 2 }),
    ),
  });
  return fc.array(accident, { minLength: 1, maxLength: 2 }).map((accidents) =>
    accidents.reduce(
      (text, { at, remove, insert }) => text.slice(0, at) + insert + text.slice(at + remove),
      line,
    )
  );
}
