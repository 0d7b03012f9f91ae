/**
 * Remote procedure calls from the page to an object in a worker.
 *
 * @module
 */
/// <reference lib="dom" />

/** The methods of `T`, each returning a promise. */
export type Remote<T> = {
  [Name in keyof T]: T[Name] extends (...args: infer Args) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : never;
};

/** Serves the page's calls to `target` in a worker, one at a time. */
export function serve(target: object): void {
  let turn = Promise.resolve();
  addEventListener("message", ({ data: [method, args] }) => {
    turn = turn.then(async () => {
      try {
        postMessage({ result: await Reflect.get(target, method).apply(target, args) });
      } catch (error) {
        postMessage({ error: error instanceof Error ? error.message : `${error}` });
      }
    });
  });
}

/**
 * Creates a proxy for the worker whose source is in the given element. The worker starts on the
 * first call and ends when `signal` aborts; pending calls then never resolve.
 */
export function remote<T>(element: string, signal?: AbortSignal): Remote<T> {
  const waiting: PromiseWithResolvers<unknown>[] = [];
  let worker: Worker | undefined;
  let failure: Error | undefined;
  const start = () => {
    const source = document.getElementById(element)!.textContent;
    const worker = new Worker(URL.createObjectURL(new Blob([JSON.parse(source)])));
    worker.onmessage = ({ data: { result, error } }) => {
      const { resolve, reject } = waiting.shift()!;
      if (error === undefined) resolve(result);
      else reject(new Error(error));
    };
    // A worker that fails to load would otherwise leave calls pending forever.
    worker.onerror = (event) => {
      event.preventDefault();
      worker.terminate();
      failure = new Error(`The code in this page fails in a browser: ${event.message}`);
      waiting.splice(0).forEach(({ reject }) => reject(failure));
    };
    signal?.addEventListener("abort", () => worker.terminate());
    return worker;
  };
  return new Proxy({} as Remote<T>, {
    get: (_, method) => (...args: unknown[]) => {
      if (failure) return Promise.reject(failure);
      worker ??= start();
      worker.postMessage([method, args]);
      waiting.push(Promise.withResolvers());
      return waiting.at(-1)!.promise;
    },
  });
}
