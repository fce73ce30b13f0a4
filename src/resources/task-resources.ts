/** What tasks use of resources that are offered: plain amounts, reserved for their role or not. */
import { type Lot, minusLot } from './lot.js';
import { countRanges } from './ranges.js';
import { Resources } from './resources.js';
import { retype } from './transform.js';

/** Whether a lot is a plain amount: not if it is revocable or shared, or has a disk or a provider. */
export function isPlain({ descriptor }: Lot): boolean {
  return !descriptor.revocable && !descriptor.shared && descriptor.disk === null && descriptor.providerId === null;
}

/** The amounts of resources that tasks can use, by name; items of ranges and sets count 1000. */
export function amountsFor(resources: Resources, isUsable: (lot: Lot) => boolean = () => true): Map<string, number> {
  const amounts = new Map<string, number>();
  for (const lot of resources.lots) {
    const { name } = lot.descriptor;
    if (isPlain(lot) && isUsable(lot)) amounts.set(name, (amounts.get(name) ?? 0) + amountOf(lot));
  }
  return amounts;
}

/** One entry of `amountsFor`, for callers that look at each agent and need no map. */
export function amountFor({ lots }: Resources, name: string): number {
  let amount = 0;
  for (const lot of lots) if (lot.descriptor.name === name && isPlain(lot)) amount += amountOf(lot);
  return amount;
}

/**
 * Thousandths of a scalar, or of one of several equal indivisible lots; 1000 for each item of ranges and sets, as in
 * minimum quantities.
 */
export function amountOf(lot: Lot): number {
  if (lot.descriptor.type === 'SCALAR') return lot.amountMilli;
  return 1000 * (lot.descriptor.type === 'SET' ? lot.items.length : countRanges(lot.ranges));
}

/**
 * Takes what a task needs from an offer; null if it is too small. Unreserved amounts, ports and items are taken from
 * reserved resources first, since other roles cannot use those.
 */
export function takeForTask(offered: Resources, needed: Resources): Resources | null {
  const hasReservations = offered.lots.some(({ descriptor }) => descriptor.reservedRole !== null);
  if (!hasReservations) return offered.contains(needed) ? needed : null;

  const lots = needed.lots.flatMap((lot) => {
    return lot.descriptor.reservedRole === null && isPlain(lot) ? takeReserved(offered, lot) : [lot];
  });
  const taken = Resources.of(lots);
  return offered.contains(taken) ? taken : null;
}

/** The parts of an unreserved lot in reserved lots of the offer; what is missing stays unreserved. */
function takeReserved(offered: Resources, needed: Lot): Lot[] {
  const { name, type } = needed.descriptor;
  const taken: Lot[] = [];
  let missing: Lot | null = needed;
  for (const lot of offered.lots) {
    if (missing === null) break;
    const { descriptor } = lot;
    if (descriptor.name !== name || descriptor.type !== type || descriptor.reservedRole === null) continue;
    if (!isPlain(lot)) continue;
    const rest = minusLot(missing, lot);
    if (rest === missing) continue;
    const part: Lot = rest === null ? missing : minusLot(missing, rest)!;
    taken.push(retype(part, descriptor));
    missing = rest;
  }
  if (missing !== null) taken.push(missing);
  return taken;
}

/** Whether the resource `ports` has this number. */
export function hasPort({ lots }: Resources, port: number): boolean {
  return lots.some(
    ({ descriptor, ranges }) =>
      descriptor.name === 'ports' && ranges.some((first, i) => i % 2 === 0 && first <= port && port <= ranges[i + 1]!),
  );
}

/** The ids of the persistent volumes among these resources. */
export function volumeIdsIn({ lots }: Resources): string[] {
  return lots.flatMap(({ descriptor }) => descriptor.disk?.persistence?.id ?? []);
}
