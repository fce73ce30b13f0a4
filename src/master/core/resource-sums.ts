/** Running sums of resources, so that metrics and views do not iterate over the whole cluster. */
import type { Descriptor } from '../../resources/descriptor.js';
import { type Lot, scalarLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';

/** Amounts in thousandths, by resource name. Revocable and non-revocable resources are summed separately. */
export interface Sums {
  readonly nonRevocable: Map<string, number>;
  readonly revocable: Map<string, number>;
  /**
   * Counts the uses of shared volumes. The amounts above exclude these volumes, because a volume would otherwise be
   * added once for every task that uses it.
   */
  shared: number;
}

export function emptySums(): Sums {
  return { nonRevocable: new Map(), revocable: new Map(), shared: 0 };
}

/** Adds resources this many times; a negative number subtracts them. */
export function addSums(sums: Sums, { lots }: Resources, times: number): void {
  for (const { descriptor, amountMilli, copies } of lots) {
    const { type, name, revocable, shared } = descriptor;
    const milli = times * amountMilli * copies;
    if (shared) sums.shared += times;
    else if (type === 'SCALAR') addAmount(revocable ? sums.revocable : sums.nonRevocable, name, milli);
  }
}

function addAmount(amounts: Map<string, number>, name: string, milli: number): void {
  amounts.set(name, (amounts.get(name) ?? 0) + milli);
}

/**
 * Returns `sums` plus the sizes of the shared volumes, which `Sums` normally leaves out. Each volume counts once, even
 * if many tasks use it. To find the volumes, it calls `all`, which must return every resource that was added to `sums`.
 * Without shared volumes, `all` is not called.
 */
export function withShared(sums: Sums, all: () => Resources): Sums {
  if (sums.shared === 0) return sums;
  const whole = { nonRevocable: new Map(sums.nonRevocable), revocable: new Map(sums.revocable), shared: 0 };
  for (const { descriptor, amountMilli } of all().sharedOnly().lots) {
    if (descriptor.type === 'SCALAR') addAmount(whole.nonRevocable, descriptor.name, amountMilli);
  }
  return whole;
}

/** Multiplies the resources by `count`. Returns null unless all are plain scalars, such as unreserved cpus. */
export function multiplied({ lots }: Resources, count: number): Resources | null {
  if (!lots.every(({ descriptor }) => descriptor.plain)) return null;
  return Resources.ofNormal(lots.map(({ descriptor, amountMilli }) => scalarLot(descriptor, amountMilli * count)));
}

/** Sums of numeric resources such as cpus, in thousandths: one for each descriptor (name, reservation and so on). */
type Scalars = Map<string, { readonly descriptor: Descriptor; milli: number }>;

/** Adds one resource to the sums. Returns false without adding it if it is a range, a set or an indivisible disk. */
function addScalar(scalars: Scalars, { descriptor, amountMilli }: Lot, times: number): boolean {
  if (descriptor.type !== 'SCALAR' || !descriptor.divisible) return false;

  const milli = times * amountMilli;
  const entry = scalars.get(descriptor.key);
  if (entry === undefined) scalars.set(descriptor.key, { descriptor, milli });
  else if (entry.milli + milli === 0) scalars.delete(descriptor.key);
  else entry.milli += milli;
  return true;
}

function totalOf(scalars: Scalars): Resources {
  const lots: Lot[] = [];
  for (const { descriptor, milli } of scalars.values()) lots.push(scalarLot(descriptor, milli));
  return Resources.of(lots);
}

/** A sum of many resources: scalars are added directly, all others are merged at the end. */
export class ResourceSum {
  private readonly scalars: Scalars = new Map();
  private readonly others: Lot[] = [];

  add({ lots }: Resources): void {
    for (const lot of lots) if (!addScalar(this.scalars, lot, 1)) this.others.push(lot);
  }

  total(): Resources {
    return totalOf(this.scalars).plus(merged(this.others));
  }
}

/**
 * A sum of resources that supports removal. `Resources.minus` does not work for sums over several agents: if two agents
 * contribute the same port, that port must stay in the sum until both contributions are removed.
 */
export class RunningSum {
  private readonly scalars: Scalars = new Map();
  /** Reference counts for ranges, sets and indivisible disks. The key is the resource in text form. */
  private readonly others = new Map<string, { readonly lot: Lot; copies: number }>();
  /** The cached sum of `others`; null if it must be recomputed. */
  private ofOthers: Resources | null = Resources.EMPTY;

  get isEmpty(): boolean {
    return this.scalars.size + this.others.size === 0;
  }

  /** Adds resources this many times; a negative number removes them. */
  add({ lots }: Resources, times: number): void {
    for (const lot of lots) if (!addScalar(this.scalars, lot, times)) this.addOther(lot, times * lot.copies);
  }

  total(): Resources {
    this.ofOthers ??= merged(
      Array.from(this.others.values(), ({ lot, copies }) =>
        lot.descriptor.divisible ? lot : scalarLot(lot.descriptor, lot.amountMilli, copies),
      ),
    );
    return totalOf(this.scalars).plus(this.ofOthers);
  }

  private addOther(lot: Lot, copies: number): void {
    const { descriptor, amountMilli, ranges, items } = lot;
    const key = `${descriptor.key} ${amountMilli} ${items.length === 0 ? ranges.join() : JSON.stringify(items)}`;
    const entry = this.others.get(key);
    if (entry === undefined) this.others.set(key, { lot, copies });
    else if (entry.copies + copies === 0) this.others.delete(key);
    else entry.copies += copies;
    this.ofOthers = null;
  }
}

/** Sums lots by divide and conquer. Adding thousands of ports one by one would take quadratic time. */
function merged(lots: readonly Lot[]): Resources {
  if (lots.length <= 16) return Resources.of(lots);

  const half = lots.length >> 1;
  return merged(lots.slice(0, half)).plus(merged(lots.slice(half)));
}
