/**
 * The time limit on a call of a store.
 *
 * @module
 */
import type { Eventually } from "../api/define_store.ts";

/** A call of a store has taken too long. */
export class NoAnswer extends Error {}

/** Rejects, and aborts the signal, if the work takes more than `ms` milliseconds. */
export async function withTimeout<T>(
  ms: number,
  work: (signal: AbortSignal) => Eventually<T>,
): Promise<T> {
  const controller = new AbortController();
  const { promise: timeout, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    reject(new NoAnswer(`no answer in ${ms / 1000} s`));
    controller.abort();
  }, ms);
  try {
    return await Promise.race([work(controller.signal), timeout]);
  } finally {
    clearTimeout(timer);
  }
}
