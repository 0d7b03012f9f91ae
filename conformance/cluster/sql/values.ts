/**
 * SQLite's values as PostgreSQL's types, in the text and binary formats of the wire protocol.
 *
 * In SQLite a value has a type and a column has none, so the type of a result's column is chosen
 * from the values in that result. `pg` gives numbers for int4 and float8, and strings for int8.
 *
 * @module
 */

import { Buffer } from "node:buffer";
import type { SqliteValue } from "./connection.ts";
import { SqlError } from "./errors.ts";
import { int32 } from "./messages.ts";

/** PostgreSQL's numbers for its types. */
export const OID = {
  unspecified: 0,
  bool: 16,
  bytea: 17,
  int8: 20,
  int2: 21,
  int4: 23,
  text: 25,
  float4: 700,
  float8: 701,
  unknown: 705,
  varchar: 1043,
  numeric: 1700,
} as const;

function fits(bits: number, value: SqliteValue): boolean {
  return typeof value === "bigint" && BigInt.asIntN(bits, value) === value;
}

/** The narrowest type that holds all the values of a column exactly. */
export function typeOfColumn(column: readonly SqliteValue[]): number {
  const values = column.filter((value) => value !== null);
  if (values.length === 0) return OID.text;
  if (values.every((value) => fits(32, value))) return OID.int4;
  if (values.every((value) => fits(64, value))) return OID.int8;
  if (values.every((value) => typeof value === "number" || fits(54, value))) return OID.float8;
  return values.every((value) => value instanceof Uint8Array) ? OID.bytea : OID.text;
}

/** A value of a column that has the given type. */
export function encodeColumn(
  value: NonNullable<SqliteValue>,
  type: number,
  isBinary: boolean,
): Uint8Array {
  if (!isBinary || type === OID.text) {
    const isBlob = value instanceof Uint8Array;
    return Buffer.from(isBlob ? `\\x${Buffer.from(value).toString("hex")}` : String(value));
  }
  if (value instanceof Uint8Array) return value;
  if (type === OID.int4) return int32(Number(value));
  const bytes = Buffer.alloc(8);
  if (type === OID.int8) bytes.writeBigInt64BE(BigInt(value));
  else bytes.writeDoubleBE(Number(value));
  return bytes;
}

/** The value of a parameter. */
export function decodeParameter(bytes: Buffer, type: number, isBinary: boolean): SqliteValue {
  try {
    return isBinary ? decodeBinary(bytes, type) : decodeText(bytes.toString(), type);
  } catch (error) {
    if (error instanceof SqlError) throw error;
    throw new SqlError(isBinary ? "22P03" : "22P02", `invalid parameter of the type ${type}`);
  }
}

function decodeBinary(bytes: Buffer, type: number): SqliteValue {
  switch (type) {
    case OID.unspecified: // `pg` sends a Buffer in this way.
    case OID.bytea:
      return bytes;
    case OID.bool:
    case OID.int2:
    case OID.int4:
      return BigInt(bytes.readIntBE(0, bytes.length));
    case OID.int8:
      return bytes.readBigInt64BE();
    case OID.float4:
      return bytes.readFloatBE();
    case OID.float8:
      return bytes.readDoubleBE();
    case OID.text:
    case OID.varchar:
    case OID.unknown:
      return decodeText(bytes.toString(), type);
    default:
      throw new SqlError("0A000", `send a parameter of the type ${type} as text`);
  }
}

function decodeText(text: string, type: number): SqliteValue {
  switch (type) {
    case OID.bool:
      return /^(t|y|on|1)/i.test(text) ? 1n : 0n;
    case OID.bytea:
      if (!/^\\x[\da-f]*$/i.test(text)) throw new SyntaxError("not in the hex format");
      return Buffer.from(text.slice(2), "hex");
    case OID.int2:
    case OID.int4:
    case OID.int8:
      if (!fits(64, BigInt(text))) throw new RangeError("out of range");
      return BigInt(text);
    case OID.float4:
    case OID.float8:
    case OID.numeric:
      if (Number.isNaN(Number(text))) throw new SyntaxError("not a number");
      return Number(text);
    case OID.unspecified:
    case OID.unknown:
      return guess(text);
    default:
      return text;
  }
}

/**
 * Most clients send numbers as text of no type, and in SQLite `count(*) > '5'` is always false. So
 * text becomes a number if SQLite would print that number as the same text: "5" does, "05" does not.
 */
function guess(text: string): SqliteValue {
  if (/^(0|-?[1-9]\d{0,18})$/.test(text) && fits(64, BigInt(text))) return BigInt(text);
  const isDecimal = text.length <= 15 && /^-?(0(?!\.0000)|[1-9]\d*)\.\d*[1-9]$/.test(text);
  return isDecimal ? Number(text) : text;
}
