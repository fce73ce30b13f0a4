/**
 * Interns the sizes of tasks. Frameworks state their demand again at each change, mostly with sizes that occurred
 * before. A map of its own would be the largest part of each request.
 */
import { equalItems } from '../../base/equal-items.js';
import { mix32 } from '../../base/mix32.js';
import type { Quantities } from '../../resources/quantities.js';

const SLOTS = 4096;

/** A direct-mapped table. `entries` has the names and amounts of `size` in turn. */
const known = new Array<{ readonly size: Quantities; readonly entries: (string | number)[] } | undefined>(SLOTS);

/** Returns a map with the same entries in the same order, which later changes of the argument do not affect. */
export function sharedSize(size: Quantities): Quantities {
  const entries: (string | number)[] = [];
  let hash = 0;
  size.forEach((amount, name) => {
    entries.push(name, amount);
    hash = mix32(hash ^ amount);
  });

  const slot = hash & (SLOTS - 1);
  const other = known[slot];
  if (other !== undefined && equalItems(other.entries, entries)) return other.size;

  return (known[slot] = { size: new Map(size), entries }).size;
}
