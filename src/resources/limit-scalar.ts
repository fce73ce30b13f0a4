/** Reduces a scalar resource of an agent, when it has less than was configured. */
import { scalarLot } from './lot.js';
import { Resources } from './resources.js';

/** The resources with at most `amount` of a name. Reservations are reduced last. */
export function withAtMost(resources: Resources, name: string, amount: number): Resources {
  const named = resources.filter(({ descriptor }) => descriptor.name === name);
  let excessMilli = named.get(name) - amount * 1000;
  let left = resources;
  for (const { descriptor, amountMilli } of [...named.unreserved().lots, ...named.reserved().lots]) {
    if (excessMilli <= 0) break;
    left = left.minus(Resources.of([scalarLot(descriptor, Math.min(amountMilli, excessMilli))]));
    excessMilli -= amountMilli;
  }
  return left;
}
