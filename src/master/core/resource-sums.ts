/** Running sums of resources, so that metrics do not iterate over the whole cluster. */
import { scalarLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';

/** Amounts in thousandths by resource name, non-revocable and revocable. */
export interface Sums {
  readonly nonRevocable: Map<string, number>;
  readonly revocable: Map<string, number>;
  /** Number of shared volumes added. Their copies count once, so the sums exclude them. */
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

/** The sums with shared volumes; `all` is evaluated only if there are any. */
export function withShared(sums: Sums, all: () => Resources): Sums {
  if (sums.shared === 0) return sums;
  const whole = { nonRevocable: new Map(sums.nonRevocable), revocable: new Map(sums.revocable), shared: 0 };
  for (const { descriptor, amountMilli } of all().sharedOnly().lots) {
    if (descriptor.type === 'SCALAR') addAmount(whole.nonRevocable, descriptor.name, amountMilli);
  }
  return whole;
}

/** Null if the resources are not only plain amounts. */
export function multiplied({ lots }: Resources, count: number): Resources | null {
  if (!lots.every(({ descriptor }) => descriptor.plain)) return null;
  return Resources.ofNormal(lots.map(({ descriptor, amountMilli }) => scalarLot(descriptor, amountMilli * count)));
}
