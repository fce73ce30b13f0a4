/**
 * Offers that frameworks without stated demand have not responded to. The engine counts them in full, as Mesos does. But
 * such an offer has all that is free on its agent. If the cpus are busy, the spare memory goes from one framework to the
 * next, and their role would seem to hold most of the cluster. Jobs of other roles would then take all cpus from it.
 */
import type { Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import type { Client } from '../../model.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import { addTimes } from '../requests/records.js';

export const NEEDED_BY_TASKS = ['cpus', 'mem'];

/** The amounts of some open offers of a client. */
export interface OpenOffers {
  readonly frameworkId: string;
  readonly role: string;
  readonly amounts: Quantities;
}

/** Whether resources have some of all that every task needs. */
export function isUsable({ lots }: Resources): boolean {
  return NEEDED_BY_TASKS.every((name) => lots.some(({ descriptor }) => descriptor.name === name));
}

/** The node of a client, that of its role, and those of the roles above. */
export function pathOf({ roleSorter }: AllocatorState, { node, role }: Client): TreeNode[] {
  const path = [node];
  for (let at = roleSorter.leafOf(role.name); at.parent !== null; at = at.parent) path.push(at);
  return path;
}

function addTo<Key>(sums: Map<Key, Map<string, number>>, key: Key, amounts: Quantities): void {
  if (!sums.has(key)) sums.set(key, new Map());
  addTimes(sums.get(key)!, amounts, 1);
}

export function sumsByClient(state: AllocatorState, offers: Iterable<OpenOffers>): Map<Client, Quantities> {
  const byClient = new Map<Client, Map<string, number>>();
  for (const { frameworkId, role, amounts } of offers) {
    const client = state.frameworks.get(frameworkId)?.clients.get(role);
    if (client?.demand === null) addTo(byClient, client, amounts);
  }
  return byClient;
}

export function addOpenOffers(state: AllocatorState, offers: Iterable<OpenOffers>): void {
  state.scheduler.openOffers ??= new Map();
  for (const [client, amounts] of sumsByClient(state, offers)) {
    for (const node of pathOf(state, client)) addTo(state.scheduler.openOffers, node, amounts);
  }
}

/**
 * What counts of held amounts. Offered ones count with their smallest fraction of a resource that tasks need: cpus,
 * memory, and whatever the running tasks use, such as GPUs.
 */
export function countedPart({ totals }: AllocatorState, held: Quantities, offered: Quantities): Quantities {
  const counted = new Map([...held].map(([name, amount]) => [name, amount - (offered.get(name) ?? 0)]));
  const isNeeded = (name: string): boolean => NEEDED_BY_TASKS.includes(name) || (counted.get(name) ?? 0) > 0;
  const needed = [...totals.amounts()].filter(([name, total]) => total > 0 && isNeeded(name));

  const fraction = Math.min(...needed.map(([name, total]) => (offered.get(name) ?? 0) / total));
  for (const [name, total] of needed) counted.set(name, (counted.get(name) ?? 0) + Math.round(fraction * total));
  return counted;
}
