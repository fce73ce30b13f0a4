/**
 * Interns lots by their packed form. In a cluster in use, most offers differ, but their single amounts recur. Offers
 * live until the next run, so the garbage collector would copy each new lot.
 *
 * The table has one number as the key of each lot, because reading the lots would miss the CPU cache.
 */
import { mix32 } from '../../base/mix32.js';
import type { Lot } from '../../resources/lot.js';
import { LOT_HEAD } from '../engine/packed-lots.js';

const SLOTS = 16_384;

/** A lot is in one of this many slots from its hash on. If all are taken, a new lot replaces one of them. */
const WINDOW = 4;

/** The bounds below which the parts of a lot fit into a key without rounding. */
const DESCRIPTORS = 2 ** 11;
const AMOUNTS = 2 ** 42;
const RANGE_ENDS = 2 ** 21;

/** Stands for a lot that is not interned. An empty slot has this key, so it matches no lot. */
const NO_KEY = 0;

export class SharedLots {
  private readonly keys = new Float64Array(SLOTS + WINDOW);
  private readonly lots = new Array<Lot>(SLOTS + WINDOW);
  /** The place in a window that is replaced next. It rotates, so that lots that no longer occur leave. */
  private victim = 0;

  constructor(private readonly unpack: (numbers: Float64Array, at: number) => Lot) {}

  /** The lot that is packed at `numbers[at]`. */
  at(numbers: Float64Array, at: number): Lot {
    const descriptor = numbers[at]!;
    const content = contentKey(numbers, at);
    if (content === NO_KEY || descriptor >= DESCRIPTORS) return this.unpack(numbers, at);

    const key = content * DESCRIPTORS + descriptor;
    const first = mix32(Math.imul(descriptor, 0x9e3779b1) ^ content) & (SLOTS - 1);
    const { keys } = this;
    let slot = first;
    for (; slot < first + WINDOW && keys[slot] !== NO_KEY; slot++) if (keys[slot] === key) return this.lots[slot]!;

    if (slot === first + WINDOW) slot = first + (this.victim = (this.victim + 1) % WINDOW);
    keys[slot] = key;
    return (this.lots[slot] = this.unpack(numbers, at));
  }
}

/** A number below `AMOUNTS` that identifies an amount or a single range; `NO_KEY` for larger lots. */
function contentKey(numbers: Float64Array, at: number): number {
  const amount = numbers[at + 1]!;
  if (amount > 0) return amount < AMOUNTS ? amount : NO_KEY;

  const end = numbers[at + LOT_HEAD + 1]!;
  return amount === -2 && end < RANGE_ENDS ? numbers[at + LOT_HEAD]! * RANGE_ENDS + end : NO_KEY;
}
