/**
 * The bytes of a value, on a connection and on a disk: CBOR, which keeps LSNs, maps and byte arrays as
 * they are. `node:v8` would too, but Deno 2.9 never frees a value that it has deserialized.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { Encoder } from "cbor-x/encode";

// The types of cbor-x lack `useBuffer`.
const cbor = new Encoder({ useRecords: false, mapsAsObjects: true }) as Encoder & {
  useBuffer(buffer: Buffer): void;
};

/** Holds any usual packet. Without it each value goes to new memory, and page faults cost more than encoding. */
const SCRATCH = Buffer.allocUnsafeSlow(2 ** 22);

/** Encodes plain data. The next call overwrites the result. */
export function encodeBriefly(value: unknown): Uint8Array {
  cbor.useBuffer(SCRATCH);
  return cbor.encode(value);
}

/** Encodes plain data, in a buffer of its own. */
export function encode(value: unknown): Buffer {
  return Buffer.from(encodeBriefly(value));
}

/**
 * Decodes plain data. Its byte arrays are views of the argument, so whoever keeps one must copy it.
 *
 * @throws If the bytes are not those of one value.
 */
export function decode<Value>(bytes: Uint8Array): Value {
  return cbor.decode(bytes);
}
