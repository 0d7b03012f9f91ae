/**
 * The bytes of a value, on a connection and on a disk: CBOR, which keeps LSNs, maps and byte arrays as
 * they are. `node:v8` would too, but Deno 2.9 never frees a value that it has deserialized.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { Encoder } from "cbor-x/encode";

const cbor = new Encoder({ useRecords: false, mapsAsObjects: true });

/** Encodes plain data. The result is a view of the encoder's large buffer, and must not be kept. */
export function encodeBriefly(value: unknown): Uint8Array {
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
