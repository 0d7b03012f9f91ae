/**
 * Where the bytes of backups are kept: a folder, or a bucket of S3.
 *
 * @module
 */

/** Named bytes. A name has folders, separated by `/`. A call that rejects may still take effect. */
export interface ObjectStore {
  /** Resolves once the whole object is durable. No reader sees a part of it. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Undefined if there is no such object. */
  get(name: string): Promise<Uint8Array | undefined>;
  /** The names of the objects and folders in a folder that sort after `after`, in order. */
  list(folder: string, after?: string): AsyncIterable<string>;
  /** Does nothing if there is no such object. */
  delete(name: string): Promise<void>;
}

/** Does a location name a bucket of S3, and no folder? */
export const isS3 = (location: string): boolean => location.startsWith("s3://");
