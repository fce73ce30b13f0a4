/**
 * Interns lots by their packed form. In a cluster in use, most offers differ, but their single amounts recur. Offers
 * live until the next run, so the garbage collector would copy each new lot twice.
 *
 * The table is direct-mapped. It has a copy of each key, because reading the lots would miss the CPU cache.
 */
import { mix32 } from '../../base/mix32.js';
import type { Lot } from '../../resources/lot.js';
import { lotEnd } from '../engine/packed-lots.js';

const SLOTS = 16_384;

/** The length of a packed lot with one range. Longer lots are not interned. */
const KEY_LENGTH = 4;

export class SharedLots {
  private readonly keys = new Float64Array(SLOTS * KEY_LENGTH);
  private readonly lots = new Array<Lot>(SLOTS);

  constructor(private readonly unpack: (numbers: Float64Array, at: number) => Lot) {}

  /** The lot that is packed at `numbers[at]`. Its amount is never 0, so it differs from the key of an empty slot. */
  at(numbers: Float64Array, at: number): Lot {
    const length = lotEnd(numbers, at) - at;
    if (length > KEY_LENGTH) return this.unpack(numbers, at);

    const slot = mix32(Math.imul(numbers[at]!, 0x9e3779b1) ^ numbers[at + length - 1]!) & (SLOTS - 1);
    const { keys, lots } = this;
    const key = slot * KEY_LENGTH;
    let equal = 0;
    while (equal < length && keys[key + equal] === numbers[at + equal]) equal++;
    if (equal === length) return lots[slot]!;

    for (let i = 0; i < length; i++) keys[key + i] = numbers[at + i]!;
    return (lots[slot] = this.unpack(numbers, at));
  }
}
