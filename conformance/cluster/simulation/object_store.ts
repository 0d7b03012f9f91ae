/**
 * The object store of a simulated cluster. It is slow, fails, loses answers, and applies a write late.
 *
 * @module
 */
import type { Random } from "../../../model/checker/mod.ts";
import type { ObjectStore } from "../platform/object_store.ts";
import { around, oneOf } from "./parameters.ts";
import type { VirtualProcess } from "./process.ts";
import type { VirtualTime } from "./virtual_time.ts";

/** About how long a request takes, and how late a request is that seemed to fail. Unit: milliseconds. */
const REQUEST_MS = 10;
const LATE_MS = 6000;

/** The objects of all buckets. No fault of the cluster reaches them. */
export class VirtualObjects {
  readonly objects = new Map<string, Uint8Array>();
  /** The share of requests that fail. Most of those take effect all the same. */
  failures = 0;
  /** How many requests there have been. */
  requests = 0;
  /** While true, every request fails without an effect. */
  isDown = false;
  readonly #time: VirtualTime;
  readonly #random: Random;

  constructor(time: VirtualTime, random: Random) {
    this.#time = time;
    this.#random = random;
  }

  /** The bucket at a location, as one life of a process sees it. */
  openBy(process: VirtualProcess, location: string): ObjectStore {
    const { objects } = this;
    const request = <Result>(apply: () => Result) => this.#request(process, apply);
    return {
      put: (name, bytes) => request(() => objects.set(`${location}/${name}`, bytes)).then(() => {}),
      get: (name) => request(() => objects.get(`${location}/${name}`)),
      async *list(folder, after = "") {
        const prefix = `${location}/${folder && `${folder}/`}`;
        const paths = await request(() =>
          [...objects.keys()].filter((one) => one.startsWith(prefix))
        );
        const names = new Set(paths.map((path) => path.slice(prefix.length).split("/")[0]!));
        yield* [...names].filter((name) => name > after).sort();
      },
      delete: (name) => request(() => objects.delete(`${location}/${name}`)).then(() => {}),
    };
  }

  async #request<Result>(process: VirtualProcess, apply: () => Result): Promise<Result> {
    this.requests++;
    await process.sleep(around(this.#random, REQUEST_MS));
    if (this.isDown) throw new Error("the bucket does not answer");
    if (this.#random.fraction() >= this.failures) return apply();
    const delay = oneOf(this.#random, [undefined, 0, around(this.#random, LATE_MS)]);
    if (delay !== undefined) this.#time.at(this.#time.now + delay, apply);
    throw new Error("the bucket answers 503 SlowDown");
  }
}
