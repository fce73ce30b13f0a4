/**
 * One object for equal resources. Most agents of a cluster are equal, and so are many offers. What is stored with a
 * value (its quantities, its messages) then exists once for all of them.
 *
 * The table is small and direct-mapped: a new value replaces another one with the same hash.
 */
import { equalItems } from '../../base/equal-items.js';
import type { Lot } from '../../resources/lot.js';
import type { Resources } from '../../resources/resources.js';

const SLOTS = 1024;

export class SharedValues {
  private readonly known = new Array<Resources | undefined>(SLOTS);

  /** An earlier value that can replace this one, or else this one. */
  of(resources: Resources): Resources {
    const slot = resources.hash & (SLOTS - 1);
    const known = this.known[slot];
    if (known !== undefined && isSame(known, resources)) return known;

    this.known[slot] = resources;
    return resources;
  }
}

/** Stricter than `equals`: equal values may differ in details of a disk or a label. */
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
