/**
 * The bucket with the backups of one volume, as the simulator and the scopes have it: objects without
 * bytes.
 *
 * @module
 */
import { isIn, type Manifest, type ObjectKey, type Part, type Time } from "../protocol/archive.ts";
import type { BucketRequest, Message } from "../protocol/messages.ts";

/** An object in a bucket. */
export type BucketObject =
  & { readonly key: ObjectKey }
  & ({ readonly part: Part } | { readonly manifest: Manifest });

/** The objects of a bucket, by their attempts. The archiver has one life. */
export type BucketObjects = Readonly<Record<number, BucketObject>>;

/** The manifest with the latest time up to a time, and of those the last attempt. */
export function findManifest(objects: BucketObjects, time: Time = Infinity): Manifest | undefined {
  return Object.values(objects).filter((object) => "manifest" in object)
    .filter(({ key }) => key.time <= time)
    .sort((a, b) => a.key.time - b.key.time || a.key.attempt - b.key.attempt).at(-1)?.manifest;
}

function objectOf(request: BucketRequest & { readonly type: "put" }): BucketObject {
  const { key } = request;
  return "part" in request ? { key, part: request.part } : { key, manifest: request.manifest };
}

/** The objects after a request. */
export function objectsAfter(objects: BucketObjects, request: BucketRequest): BucketObjects {
  if (request.type === "put") return { ...objects, [request.key.attempt]: objectOf(request) };
  if (request.type !== "remove") return objects;
  return Object.fromEntries(
    Object.entries(objects).filter(([, { key }]) => !isIn(request.period, key.time)),
  );
}

/** The answer to a request. */
export function answerOf(objects: BucketObjects, request: BucketRequest): Message {
  switch (request.type) {
    case "put":
      return { type: "stored", ...objectOf(request) };
    case "remove":
      return { type: "removed", period: request.period };
    case "get": {
      const { key, segment = "" } = request;
      const object = objects[key.attempt];
      if (object === undefined) return { type: "got", key, flaw: "missing" };
      return "part" in object ? { type: "got", ...object, segment } : { type: "got", ...object };
    }
    case "find": {
      const { time } = request;
      const manifest = findManifest(objects, time);
      return { type: "found", ...time !== undefined && { time }, ...manifest && { manifest } };
    }
  }
}
