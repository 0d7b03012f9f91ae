/**
 * What a store's file sees of object storage.
 *
 * @module
 */

/** How one connection reaches the bucket of its run. */
export interface Bucket {
  /** The name of the bucket, which is empty when the run begins. */
  readonly name: string;
  /** The bucket as `s3://NAME`. */
  readonly url: string;
  /** The connection's own endpoint, as `http://HOST:PORT`. It takes the bucket in the path. */
  readonly endpoint: string;
  /** The `AWS_*` variables for that endpoint. They are also in the process's environment. */
  readonly variables: Readonly<Record<string, string>>;
}

/** Where an S3 server is to run, and the one key that it is to accept. */
export interface ServerPlace {
  /** The address to listen on. */
  readonly host: string;
  /** The port for S3. The next nine ports are also free. */
  readonly port: number;
  /** An empty folder for the server's data. */
  readonly dir: string;
  /** The id of the key. */
  readonly accessKey: string;
  /** The secret of the key. */
  readonly secretKey: string;
}
