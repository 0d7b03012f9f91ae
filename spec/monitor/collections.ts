/**
 * Helpers for sorted lists and for maps.
 *
 * @module
 */

/** Counts, by binary search, the elements that pass a test. They must all precede the rest. */
export function countWhile<T>(list: readonly T[], passes: (element: T) => boolean): number {
  let low = 0;
  let high = list.length - 1;
  // Try the last element first, because most queries are about the end of a log.
  if (high < 0 || passes(list[high]!)) return list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (passes(list[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Appends an element to the list of a key, and starts the list if the map has none. */
export function addToList<K, V>(lists: Map<K, V[]>, key: K, element: V): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [element]);
  else list.push(element);
}

/** The order of names: shorter first, so that `T9` precedes `T10`. */
export function compareNames(a: string, b: string): number {
  return a.length - b.length || (a < b ? -1 : Number(a > b));
}

/**
 * Facts list names in this order, and not in that of their first lines, which a search does not keep.
 */
export function sortedNames(names: Iterable<string>): string[] {
  return [...names].sort(compareNames);
}
