/**
 * The backup of one volume in a bucket, as the simulator and the scopes have it: objects without bytes.
 *
 * @module
 */
import { type KeyOrder, type Manifest, type ObjectKey, runsOfKeys } from "../protocol/archive.ts";
import type { BucketRequest, KeyedObject, Message } from "../protocol/messages.ts";
import { isIn } from "../protocol/wall_clock.ts";

/** An object in a bucket. */
export type BucketObject = KeyedObject & { readonly isDamaged?: true };

/** The objects of a backup, by their {@link nameOfKey}. */
export type BucketObjects = Readonly<Record<string, BucketObject>>;

/** The name of an object. */
export const nameOfKey = ({ life, attempt }: ObjectKey): string => `${life}.${attempt}`;

/** The manifests that a `find` looks at, the last first. */
function manifestsUpTo(objects: BucketObjects, upto?: KeyOrder) {
  const isWanted = ({ term, uptime, attempt }: ObjectKey) =>
    !upto || term === upto.term && uptime <= upto.uptime && attempt <= upto.attempt;
  return Object.values(objects).filter((object) => "manifest" in object)
    .filter(({ key }) => isWanted(key))
    .sort(({ key: a }, { key: b }) =>
      b.term - a.term || b.uptime - a.uptime || b.attempt - a.attempt
    );
}

/** The last manifest, or the last up to a key, whether or not it is damaged. */
export function findManifest(objects: BucketObjects, upto?: KeyOrder): Manifest | undefined {
  return manifestsUpTo(objects, upto)[0]?.manifest;
}

function objectOf(request: BucketRequest & { readonly type: "put" }): KeyedObject {
  const { key } = request;
  if ("part" in request) return { key, part: request.part };
  return "manifest" in request ? { key, manifest: request.manifest } : { key };
}

/** The objects after a request. */
export function objectsAfter(objects: BucketObjects, request: BucketRequest): BucketObjects {
  if (request.type === "put") return { ...objects, [nameOfKey(request.key)]: objectOf(request) };
  if (request.type !== "remove") return objects;
  const stays = ({ kind, attempt }: ObjectKey) =>
    kind === "claim" || !isIn(request.attempts, attempt);
  return Object.fromEntries(Object.entries(objects).filter(([, { key }]) => stays(key)));
}

/** The answer to a request. */
export function answerOf(objects: BucketObjects, request: BucketRequest): Message {
  switch (request.type) {
    case "put":
      return { type: "stored", ...objectOf(request) };
    case "remove":
      return { type: "removed", attempts: request.attempts };
    case "list": {
      const { term, attempt, reads } = request;
      const isListed = ({ key, isDamaged }: BucketObject) =>
        !isDamaged || !reads.some((attempts) => isIn(attempts, key.attempt));
      const keys = Object.values(objects).filter(isListed).map(({ key }) => key);
      return { type: "listed", term, attempt, runs: runsOfKeys(keys) };
    }
    case "get": {
      const { key, segment = "" } = request;
      const object = objects[nameOfKey(key)];
      if (object === undefined) return { type: "got", key, flaw: "missing" };
      if (!object.isDamaged && "part" in object) return { type: "got", ...object, segment };
      if (!object.isDamaged && "manifest" in object) return { type: "got", ...object };
      return { type: "got", key, flaw: "damaged" };
    }
    case "find": {
      const { upto } = request;
      const manifests = manifestsUpTo(objects, upto);
      const manifest = manifests.find(({ isDamaged }) => !isDamaged)?.manifest;
      const damaged = manifests[0]?.isDamaged && { damaged: manifests[0].key };
      return { type: "found", ...upto && { upto }, ...manifest && { manifest }, ...damaged };
    }
  }
}
