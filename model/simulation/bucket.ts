/**
 * The bucket with the backups of one simulated volume. Requests and answers are messages, so the network
 * makes the bucket slow, loses its answers, and applies a request late or twice.
 *
 * @module
 */
import { isIn, type Manifest, type ObjectKey, type Part, type Time } from "../protocol/archive.ts";
import type { BucketRequest, Message } from "../protocol/messages.ts";

/** An object in a bucket. */
export type BucketObject =
  & { readonly key: ObjectKey }
  & ({ readonly part: Part } | { readonly manifest: Manifest });

/** The objects of one volume. */
export class Bucket {
  /** The objects, by their attempts. A simulated archiver has one life. */
  readonly objects = new Map<number, BucketObject>();
  /** True once a fault has taken an object. */
  hasLostObject = false;

  /** Carries out a request, and returns the answer. */
  serve(request: BucketRequest): Message {
    switch (request.type) {
      case "put": {
        const { key } = request;
        const object = "part" in request
          ? { key, part: request.part }
          : { key, manifest: request.manifest };
        this.objects.set(key.attempt, object);
        return { type: "stored", ...object };
      }
      case "get": {
        const { key, segment = "" } = request;
        const object = this.objects.get(key.attempt);
        if (object === undefined) return { type: "got", key, flaw: "missing" };
        return "part" in object ? { type: "got", ...object, segment } : { type: "got", ...object };
      }
      case "find": {
        const { time } = request;
        const manifest = this.find(time);
        return { type: "found", ...time !== undefined && { time }, ...manifest && { manifest } };
      }
      case "remove":
        for (const [attempt, { key }] of this.objects) {
          if (isIn(request.period, key.time)) this.objects.delete(attempt);
        }
        return { type: "removed", period: request.period };
    }
  }

  /** The manifest with the latest time up to a time, and of those the last attempt. */
  find(time: Time = Infinity): Manifest | undefined {
    return [...this.objects.values()].filter((object) => "manifest" in object)
      .filter(({ key }) => key.time <= time)
      .sort((a, b) => a.key.time - b.key.time || a.key.attempt - b.key.attempt).at(-1)?.manifest;
  }

  /** Loses the object of an attempt. False if there is none. */
  lose(attempt: number): boolean {
    if (!this.objects.delete(attempt)) return false;
    this.hasLostObject = true;
    return true;
  }
}
