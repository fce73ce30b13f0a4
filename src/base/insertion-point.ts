/** Binary search for the place of an item in a sorted list. */

/** The index of the first item for which `isBefore` is false. REQUIRES: it is false for all later ones, too. */
export function insertionPoint<T>(items: ArrayLike<T>, isBefore: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
