/**
 * Chooses the port numbers for an offer. Most tasks accept any port, but some need a fixed number. If a service needs
 * port 8080, other jobs get 8080 only as a last resort: the service could not restart while they listen on that port.
 */
import { ranges } from '../../../resources/lot.js';
import { Resources } from '../../../resources/resources.js';
import { amountsFor, hasPort, takeForTask } from '../../../resources/task-resources.js';
import { lastOf, plannedAmounts } from './sections.js';

export function portsIn(resources: Resources): Resources {
  return resources.filter(({ descriptor }) => descriptor.name === 'ports' && descriptor.type === 'RANGES');
}

export function countPorts(resources: Resources): number {
  return (amountsFor(resources).get('ports') ?? 0) / 1000;
}

/** Selects the given port numbers from `ports`, in order, up to `most`. Skips numbers that are absent. */
export function numberedPorts(ports: Resources, numbers: Iterable<number>, most = Infinity): Resources {
  const found = [...new Set(numbers)].filter((port) => hasPort(ports, port)).slice(0, Math.max(0, most));
  if (found.length === 0) return Resources.EMPTY;

  const pairs = found.map((port): [number, number] => [port, port]);
  return takeForTask(ports, Resources.of([ranges('ports', pairs)])) ?? Resources.EMPTY;
}

/** Selects up to `count` of these ports. Within each section, the highest port numbers are selected. */
export function lastPorts(ports: Resources, count: number): Resources {
  const amounts = new Map<string, number>();
  let left = 1000 * count;
  for (const [key, amount] of plannedAmounts(ports)) {
    amounts.set(key, Math.min(left, amount));
    left -= amount;
  }
  return lastOf(ports.lots, amounts);
}

/** The ports that tasks need: `any` counts arbitrary ports; `fixed` lists port numbers, the most important first. */
export interface PortNeed {
  readonly any: number;
  readonly fixed: readonly number[];
}

/**
 * Removes the ports that other tasks need (`others`) from an offer's resources. The offer always keeps enough ports for
 * its own tasks (`own`).
 */
export function leavePorts(resources: Resources, own: PortNeed, others: PortNeed): Resources {
  const all = portsIn(resources);
  const open = all.minus(numberedPorts(all, own.fixed));
  const spare = countPorts(open) - own.any;

  const fixed = numberedPorts(open, others.fixed, spare);
  const any = lastPorts(open.minus(fixed), Math.min(others.any, spare - countPorts(fixed)));
  return resources.minus(fixed).minus(any);
}
