/**
 * Reads the write-ahead log (WAL) of an etcd member while it grows.
 *
 * The file is a row of frames and then zeros. A frame is its length in eight bytes, a Protocol Buffers
 * message (type, checksum, data), and padding to a multiple of eight.
 *
 * @module
 */
import { readPart } from "../file_system.ts";

/** An entry of the Raft log. It replaces all entries from its index on. */
export interface Entry {
  readonly type: "entry";
  readonly term: number;
  readonly index: number;
  /** The request of a client; none in the entries that etcd writes for itself. */
  readonly put: Put | undefined;
}

/** A request to set a key to a value. */
export interface Put {
  readonly key: string;
  readonly value: string;
}

/** A WAL record: the ID of the member, a vote, or an entry. */
export type WalRecord =
  | { readonly type: "member"; readonly id: bigint }
  | { readonly type: "vote"; readonly term: number; readonly candidate: bigint }
  | Entry;

const LENGTH_BYTES = 8;
const READ_BYTES = 16_384;

/** Follows one WAL file whose frames are shorter than 16 KiB. */
export class WalReader {
  readonly #path: string;
  #offset = 0;
  #checksum = 0;

  /** The file need not exist yet. */
  constructor(path: string) {
    this.#path = path;
  }

  /** The next records that are written whole; none at the present end of the log. */
  read(): WalRecord[] {
    const records: WalRecord[] = [];
    let bytes = readPart(this.#path, this.#offset, READ_BYTES);
    while (bytes.length > LENGTH_BYTES) {
      const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
      const { numbers: [, type, checksum], parts: [, , , data = new Uint8Array()] } = decode(
        bytes.subarray(LENGTH_BYTES, LENGTH_BYTES + length),
      );
      // The file is preallocated: only the checksum reveals a partly written frame.
      if (checksum !== BigInt(crc32c(this.#checksum, data))) break;
      if (data.length === 0 && type !== CHECKSUM) break;
      const size = LENGTH_BYTES + Math.ceil(length / 8) * 8;
      this.#checksum = Number(checksum);
      this.#offset += size;
      bytes = bytes.subarray(size);
      records.push(...recordsOf(type, decode(data)));
    }
    return records;
  }
}

const [METADATA, ENTRY, HARD_STATE, CHECKSUM] = [1n, 2n, 3n, 4n];

function recordsOf(type: bigint | undefined, { numbers, parts }: Message): WalRecord[] {
  switch (type) {
    case METADATA:
      return [{ type: "member", id: numbers[1]! }];
    case HARD_STATE: {
      const [, term, candidate] = numbers;
      return candidate ? [{ type: "vote", term: Number(term), candidate }] : [];
    }
    case ENTRY: {
      const [, changesMembers, term, index] = numbers;
      const put = changesMembers ? undefined : putOf(decode(parts[4]));
      return [{ type: "entry", term: Number(term), index: Number(index), put }];
    }
    default:
      return [];
  }
}

/** Only requests of API version 3 have a header. In those of version 2, field 4 is no put. */
function putOf({ parts: { 4: put, 100: header } }: Message): Put | undefined {
  if (header === undefined || put === undefined) return undefined;
  const [, key = "", value = ""] = decode(put).parts.map((part) => new TextDecoder().decode(part));
  return { key, value };
}

/** The fields of a Protocol Buffers message, by their numbers. */
interface Message {
  readonly numbers: bigint[];
  readonly parts: Uint8Array[];
}

/** A WAL has only two types of fields: integers, and bytes behind their length. */
function decode(bytes: Uint8Array = new Uint8Array()): Message {
  const message: Message = { numbers: [], parts: [] };
  let at = 0;
  const varint = (): bigint => {
    const byte = BigInt(bytes[at++] ?? 0);
    return byte < 128n ? byte : byte - 128n | varint() << 7n;
  };
  while (at < bytes.length) {
    const [tag, value] = [Number(varint()), varint()];
    if (tag % 8 === 0) message.numbers[tag >> 3] = value;
    else message.parts[tag >> 3] = bytes.subarray(at, at += Number(value));
  }
  return message;
}

/** The checksum of a frame goes on from that of the frame before it. */
function crc32c(before: number, bytes: Uint8Array): number {
  let crc = ~before;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc >>> 1 ^ (crc & 1 ? 0x82f63b78 : 0);
  }
  return ~crc >>> 0;
}
