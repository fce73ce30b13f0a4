/**
 * Interns `Resources` values, so that equal values are usually one object. Most agents of a cluster are equal, and so
 * are many offers. Data that is cached per value, such as its quantities and messages, then exists only once.
 *
 * The table is small and direct-mapped: a new value evicts the older value in its slot.
 */
import { equalItems } from '../../base/equal-items.js';
import type { Lot } from '../../resources/lot.js';
import type { Resources } from '../../resources/resources.js';

export const SHARED_VALUES = 1024;

/**
 * Values with many lots compete for a few slots. Each change of an agent with many reservations makes another such
 * value, and the table would keep a thousand of them alive.
 */
const MANY_LOTS = 32;
const LARGE_VALUES = 16;

export class SharedValues {
  private readonly known = new Array<Resources | undefined>(SHARED_VALUES);

  /** Returns an identical value from the table if there is one. Otherwise stores and returns the given value. */
  of(resources: Resources): Resources {
    const slots = resources.lots.length > MANY_LOTS ? LARGE_VALUES : SHARED_VALUES;
    const slot = resources.hash & (slots - 1);
    const known = this.known[slot];
    if (known !== undefined && isSame(known, resources)) return known;

    this.known[slot] = resources;
    return resources;
  }
}

/** Compares more strictly than `equals`, which ignores some details of disks and labels. */
function isSame(a: Resources, b: Resources): boolean {
  if (a === b) return true;
  if (a.hash !== b.hash || a.lots.length !== b.lots.length) return false;

  for (let i = 0; i < a.lots.length; i++) if (!isSameLot(a.lots[i]!, b.lots[i]!)) return false;
  return true;
}

function isSameLot(a: Lot, b: Lot): boolean {
  if (a.descriptor !== b.descriptor || a.amountMilli !== b.amountMilli || a.copies !== b.copies) return false;
  return a.descriptor.type === 'SCALAR' || (equalItems(a.ranges, b.ranges) && equalItems(a.items, b.items));
}
