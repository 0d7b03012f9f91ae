/**
 * Joins small writes. With many requests under way, a system call for each line would cost more than
 * the requests do.
 *
 * @module
 */

/** Returns a function that passes on all the text of one turn of the event loop in one call. */
export function gathering(write: (text: string) => void): (text: string) => void {
  let unsent = "";
  const flush = () => {
    const text = unsent;
    unsent = "";
    write(text);
  };
  return (text) => {
    if (unsent === "") setImmediate(flush);
    unsent += text;
  };
}
