/**
 * The time limit on a call of a store.
 *
 * @module
 */
import type { Eventually } from "../api/define_store.ts";

/** The beginning of the error of a call that has taken too long. */
export const NO_ANSWER = "no answer in";

/** Rejects, and aborts the signal, if the work takes more than `ms` milliseconds. */
export async function withTimeout<T>(
  ms: number,
  work: (signal: AbortSignal) => Eventually<T>,
): Promise<T> {
  const controller = new AbortController();
  const { promise: timeout, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(() => {
    reject(new Error(`${NO_ANSWER} ${ms / 1000} s`));
    controller.abort();
  }, ms);
  try {
    return await Promise.race([work(controller.signal), timeout]);
  } finally {
    clearTimeout(timer);
  }
}
