/**
 * Interns the sizes of tasks. Frameworks state their demand again at each change, mostly with sizes that occurred
 * before. A map of its own would be the largest part of each request.
 */
import { mix32 } from '../../base/mix32.js';
import type { Quantities } from '../../resources/quantities.js';
import type { RequestRecord } from '../model.js';

const SLOTS = 4096;

type Size = Pick<RequestRecord, 'resources' | 'needs'>;

/** A direct-mapped table. */
const known = new Array<Size | undefined>(SLOTS);

/** Returns a size with the same entries in the same order, which later changes of the argument do not affect. */
export function sharedSize(amounts: Quantities): Size {
  let hash = 0;
  for (const amount of amounts.values()) hash = mix32(hash ^ amount);

  const slot = hash & (SLOTS - 1);
  const other = known[slot];
  if (other !== undefined && isSizeOf(other, amounts)) return other;

  const needs = [...amounts].map(([name, amountMilli]) => ({ name, amountMilli }));
  return (known[slot] = { resources: new Map(amounts), needs });
}

function isSizeOf({ needs }: Size, amounts: Quantities): boolean {
  if (needs.length !== amounts.size) return false;

  let at = 0;
  for (const name of amounts.keys()) if (needs[at++]!.name !== name) return false;
  at = 0;
  for (const amount of amounts.values()) if (needs[at++]!.amountMilli !== amount) return false;
  return true;
}
