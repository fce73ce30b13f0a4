/**
 * Converts between `Resources` and the packed form that engines use: a length, then lots (engine/packed-lots.ts). A
 * codec never forgets or reuses a number, so it can unpack its engine's output at any later time.
 */
import { type Lot, makeLot, scalarLot } from '../../resources/lot.js';
import { NO_RANGES } from '../../resources/ranges.js';
import { Resources } from '../../resources/resources.js';
import { NO_ITEMS, normalizeItems } from '../../resources/sets.js';
import type { SharedValues } from '../agents/shared-values.js';
import { NO_PORT, portLot, sortsBeforePorts, withPort } from '../checks/task-columns.js';
import { containsLot, LOT_HEAD, lotEnd } from '../engine/packed-lots.js';
import type { DescriptorNumbers } from './descriptor-numbers.js';
import { Numbering } from './numbering.js';
import { SharedLots } from './shared-lots.js';

const ANY_PORT = portLot(0);

export class ValueCodec {
  private readonly items = new Numbering();
  private packed = new Float64Array(64);
  private sharedLots: SharedLots | null = null;

  constructor(
    readonly descriptors: DescriptorNumbers,
    private readonly shared: SharedValues,
  ) {}

  /** The number of descriptors and items that have a number. */
  get size(): number {
    return this.descriptors.list.length + this.items.size;
  }

  /**
   * Packs a value, plus one port, into a shared buffer that is valid until the next call. Returns null if a resource
   * name is unknown.
   */
  pack(resources: Resources, port = NO_PORT): Float64Array | null {
    if (port !== NO_PORT && !sortsBeforePorts(resources)) return this.pack(withPort(resources, port));

    const { lots } = resources;
    let end = 1;
    for (let i = 0; i < lots.length; i++) {
      const entry = this.descriptors.of(lots[i]!, i);
      if (entry === null) return null;
      end = this.packLot(entry.number, lots[i]!, end);
    }

    if (port !== NO_PORT) {
      const entry = this.descriptors.of(ANY_PORT, lots.length);
      if (entry === null) return null;
      end = this.packLot(entry.number, ANY_PORT, end);
      this.packed[end - 2] = this.packed[end - 1] = port;
    }

    this.packed[0] = end - 1;
    return this.packed;
  }

  /** Unpacks the value that starts at `numbers[at]`. */
  unpack(numbers: Float64Array, at: number): Resources {
    return this.shared.of(this.unpackWith(null, numbers, at));
  }

  /** As `unpack`, for one of more values than `SharedValues` holds. Such values share only their lots. */
  unpackOneOfMany(numbers: Float64Array, at: number): Resources {
    this.sharedLots ??= new SharedLots((lots, lot) => this.unpackLot(lots, lot));
    return this.unpackWith(this.sharedLots, numbers, at);
  }

  private unpackWith(shared: SharedLots | null, numbers: Float64Array, at: number): Resources {
    const end = valueEnd(numbers, at);
    let count = 0;
    for (let lot = at + 1; lot < end; lot = lotEnd(numbers, lot)) count++;

    const lots = new Array<Lot>(count);
    for (let lot = at + 1, i = 0; lot < end; lot = lotEnd(numbers, lot)) {
      lots[i++] = shared === null ? this.unpackLot(numbers, lot) : shared.at(numbers, lot);
    }
    return Resources.ofNormal(lots);
  }

  /** Whether the value at this position contains these resources. */
  contains(numbers: Float64Array, at: number, resources: Resources): boolean {
    const end = valueEnd(numbers, at);
    let own = at + 1;

    for (const lot of resources.lots) {
      while (own < end && !this.isSameResource(numbers[own]!, lot)) own = lotEnd(numbers, own);
      if (own === end) return false;

      this.packLot(0, lot, 0);
      if (!containsLot(numbers, own, this.packed, 0)) return false;
    }
    return true;
  }

  private isSameResource(number: number, lot: Lot): boolean {
    const { descriptor, sizeMilli } = this.descriptors.list[number]!;
    return descriptor.key === lot.descriptor.key && (descriptor.divisible || sizeMilli === lot.amountMilli);
  }

  /** Writes a lot to `packed`, and returns its end. */
  private packLot(number: number, lot: Lot, at: number): number {
    const { type, divisible } = lot.descriptor;
    const ranges = type === 'SET' ? this.rangesOf(lot.items) : lot.ranges;
    const end = at + LOT_HEAD + (type === 'SCALAR' ? 0 : ranges.length);
    if (end > this.packed.length) this.enlarge(end);

    const { packed } = this;
    packed[at] = number;
    if (type === 'SCALAR') {
      packed[at + 1] = divisible ? lot.amountMilli : lot.copies;
      return end;
    }

    packed[at + 1] = -ranges.length;
    for (let i = 0; i < ranges.length; i++) packed[at + LOT_HEAD + i] = ranges[i]!;
    return end;
  }

  private enlarge(length: number): void {
    const larger = new Float64Array(2 * length);
    larger.set(this.packed);
    this.packed = larger;
  }

  private unpackLot(numbers: Float64Array, lot: number): Lot {
    const { descriptor, sizeMilli } = this.descriptors.list[numbers[lot]!]!;
    const amount = asInteger(numbers[lot + 1]!);
    if (amount > 0) return sizeMilli === 0 ? scalarLot(descriptor, amount) : scalarLot(descriptor, sizeMilli, amount);

    const ranges = new Array<number>(-amount);
    for (let i = 0; i < ranges.length; i++) ranges[i] = asInteger(numbers[lot + LOT_HEAD + i]!);
    if (descriptor.type === 'RANGES') return makeLot(descriptor, 0, ranges, NO_ITEMS, 1);
    return makeLot(descriptor, 0, NO_RANGES, this.itemsOf(ranges), 1);
  }

  /** A set as ranges of its items' numbers, so that engines treat sets like ranges. */
  private rangesOf(items: readonly string[]): number[] {
    const ranges: number[] = [];
    for (const number of items.map((item) => this.items.of(item)).sort((a, b) => a - b)) {
      if (ranges.at(-1) === number - 1) ranges[ranges.length - 1] = number;
      else ranges.push(number, number);
    }
    return ranges;
  }

  private itemsOf(ranges: readonly number[]): readonly string[] {
    const items: string[] = [];
    for (let i = 0; i < ranges.length; i += 2) {
      for (let number = ranges[i]!; number <= ranges[i + 1]!; number++) items.push(this.items.names[number]!);
    }
    return normalizeItems(items);
  }
}

/** The position after the packed value that begins at `at`. */
export function valueEnd(numbers: Float64Array, at: number): number {
  return at + 1 + (numbers[at]! | 0);
}

/** Converts a double to V8's small integer form if possible. V8 would store a double in a lot as a separate object. */
function asInteger(number: number): number {
  const small = number | 0;
  return small === number ? small : number;
}
