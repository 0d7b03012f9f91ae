/**
 * Joins small writes. With many requests under way, a system call for each line would cost more than
 * the requests do.
 *
 * @module
 */

/**
 * Returns a function that collects text, and passes all of it on in one call of `write`.
 *
 * @param schedule Chooses the moment of that call. Default: the end of this turn of the event loop.
 */
export function bufferWrites(
  write: (text: string) => unknown,
  schedule: (flush: () => unknown) => unknown = setImmediate,
): (text: string) => void {
  let unsent = "";
  const flush = () => {
    const text = unsent;
    unsent = "";
    return write(text);
  };
  return (text) => {
    if (unsent === "") schedule(flush);
    unsent += text;
  };
}
