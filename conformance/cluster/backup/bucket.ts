/**
 * The backups of one volume in an object store: the names and the bytes of their objects. It answers the
 * requests that `model/protocol/messages.ts` lists for a bucket, and decides nothing.
 *
 * An object is `BACKUP/manifests/KEY` or `BACKUP/parts/KEY`: a BLAKE2b of its name and its body, and then
 * the body in CBOR. `BACKUP` is the volume's name with a random end, because a clone reuses LSNs.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import {
  type BucketRequest,
  type Manifest,
  type ObjectKey,
  type Part,
  type Period,
  type Time,
  type UnreadableObject,
} from "../../../model/protocol/mod.ts";
import { decode, encodeBriefly } from "../encoding.ts";
import type { PackedMessage } from "../host/packet.ts";
import type { Piece } from "../redo.ts";
import type { ObjectStore } from "../platform/object_store.ts";

type Body = { readonly manifest: Manifest } | { readonly part: Part; readonly pieces: Piece[] };

const SUM_BYTES = 64;

/** How many objects stay in memory. The six segments of a group ask for a part at about the same time. */
const CACHED = 16;

/** A store lists names in ascending order only, so the numbers in a name count down from here. */
const TOP = 10 ** 14 - 1;

const countedDown = (number: number) => `${TOP - number}`.padStart(`${TOP}`.length, "0");

function keyNamed(kind: ObjectKey["kind"], name: string): ObjectKey {
  const [time, attempt, life = ""] = name.split("-");
  return { kind, time: TOP - Number(time), attempt: TOP - Number(attempt), life };
}

/** The name of an object in its store. */
export function nameOfObject(backup: string, { kind, time, attempt, life }: ObjectKey): string {
  return `${backup}/${kind}s/${countedDown(time)}-${countedDown(attempt)}-${life}`;
}

/** The volume of a name of backups. Undefined for any other name. */
export const volumeOfBackup = (name: string): string | undefined =>
  /^(.+)-[0-9a-f]{8}$/.exec(name)?.[1];

// BLAKE2b is twice as fast as SHA-256 on a processor that has no instructions for that.
const sumOf = (name: string, body: Uint8Array) =>
  createHash("blake2b512").update(name).update(body).digest();

/** The backups of one volume. */
export class BackupObjects {
  readonly #store: ObjectStore;
  readonly #backup: string;
  readonly #cache = new Map<string, Promise<Body | UnreadableObject>>();

  constructor(store: ObjectStore, backup: string) {
    this.#store = store;
    this.#backup = backup;
  }

  /**
   * Carries out a request, and returns its answer. Rejects if the store fails.
   *
   * @param pieces The bytes of a part that is to be written.
   */
  async serve(request: BucketRequest, pieces?: readonly Piece[]): Promise<PackedMessage> {
    switch (request.type) {
      case "put": {
        const { key } = request;
        const object = "part" in request ? { part: request.part } : { manifest: request.manifest };
        await this.#write(key, { ...object, ...pieces && { pieces } });
        return { event: { type: "stored", key, ...object } };
      }
      case "get":
        return await this.#get(request.key, request.segment);
      case "find":
        return await this.#find(request.time);
      case "remove":
        await this.#remove(request.period);
        return { event: { type: "removed", period: request.period } };
    }
  }

  async #write(key: ObjectKey, value: object): Promise<void> {
    const name = nameOfObject(this.#backup, key);
    const body = encodeBriefly(value);
    await this.#store.put(name, Buffer.concat([sumOf(name, body), body]));
  }

  async #read(key: ObjectKey): Promise<Body | UnreadableObject> {
    const name = nameOfObject(this.#backup, key);
    const bytes = await this.#store.get(name);
    if (bytes === undefined) return { key, flaw: "missing" };
    const body = bytes.subarray(SUM_BYTES);
    const isIntact = sumOf(name, body).equals(bytes.subarray(0, SUM_BYTES));
    return isIntact ? decode<Body>(body) : { key, flaw: "damaged" };
  }

  async #get(key: ObjectKey, segment = ""): Promise<PackedMessage> {
    const name = nameOfObject(this.#backup, key);
    const reading = this.#cache.get(name) ?? this.#read(key);
    this.#cache.set(name, reading);
    if (this.#cache.size > CACHED) this.#cache.delete(this.#cache.keys().next().value!);
    reading.catch(() => this.#cache.delete(name));
    const body = await reading;
    if (!("part" in body)) return { event: { type: "got", key, ...body } };
    return { event: { type: "got", key, part: body.part, segment }, pieces: body.pieces };
  }

  async #find(time: Time | undefined): Promise<PackedMessage> {
    const found = { type: "found", ...time !== undefined && { time } } as const;
    for await (const key of this.#keysUpTo("manifest", time ?? TOP)) {
      const body = await this.#read(key);
      if ("manifest" in body) return { event: { ...found, manifest: body.manifest } };
      return { event: { type: "got", key, flaw: "flaw" in body ? body.flaw : "damaged" } };
    }
    return { event: found };
  }

  /** Manifests go first, so that none outlives its parts. */
  async #remove({ from, to }: Period): Promise<void> {
    for (const kind of ["manifest", "part"] as const) {
      for await (const key of this.#keysUpTo(kind, to)) {
        if (key.time < from) break;
        await this.#store.delete(nameOfObject(this.#backup, key));
      }
    }
  }

  /** The keys of one kind up to a time, newest first. */
  async *#keysUpTo(kind: ObjectKey["kind"], time: Time): AsyncGenerator<ObjectKey> {
    for await (const name of this.#store.list(`${this.#backup}/${kind}s`, countedDown(time))) {
      if (/^\d+-\d+-\w+$/.test(name)) yield keyNamed(kind, name);
    }
  }
}
