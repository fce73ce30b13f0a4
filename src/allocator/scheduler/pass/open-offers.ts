/**
 * Keeps unanswered offers from inflating the shares that the scheduler compares.
 *
 * As in Mesos, offered resources normally count in full towards a share. But a framework that does not state its demand
 * is offered everything that is free on an agent. When the cpus are busy, the spare memory is therefore always on offer
 * to some framework, whose role then seems to hold most of the cluster. Without a correction, that role would lose all
 * its cpus to the jobs of other roles.
 */
import type { Quantities } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import type { Client } from '../../model.js';
import type { TreeNode } from '../../roles/sorter-tree.js';
import type { AllocatorState } from '../../state.js';
import { addTimes } from '../requests/records.js';

export const NEEDED_BY_TASKS = ['cpus', 'mem'];

/** The summed resources of some unanswered offers to a client. */
export interface OpenOffers {
  readonly frameworkId: string;
  readonly role: string;
  readonly amounts: Quantities;
}

/** Whether the resources include both cpus and memory. Otherwise no task can run on them. */
export function isUsable({ lots }: Resources): boolean {
  return NEEDED_BY_TASKS.every((name) => lots.some(({ descriptor }) => descriptor.name === name));
}

/** The sorter nodes from a client upwards: the client, its role, and that role's ancestors. */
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
 * Returns the part of a role's or client's resources (`held`) that counts for its dominant share. Running tasks count
 * in full, but unanswered offers only as far as tasks could use them.
 *
 * For example, offers with 1 % of the cluster's cpus and 50 % of its memory count as 1 % of each, because the cpus run
 * out first. Other resources, such as GPUs, are considered only if the running tasks use them.
 */
export function countedPart({ totals }: AllocatorState, held: Quantities, offered: Quantities): Quantities {
  const counted = new Map([...held].map(([name, amount]) => [name, amount - (offered.get(name) ?? 0)]));
  const isNeeded = (name: string): boolean => NEEDED_BY_TASKS.includes(name) || (counted.get(name) ?? 0) > 0;
  const needed = [...totals.amounts()].filter(([name, total]) => total > 0 && isNeeded(name));

  const fraction = Math.min(...needed.map(([name, total]) => (offered.get(name) ?? 0) / total));
  for (const [name, total] of needed) counted.set(name, (counted.get(name) ?? 0) + Math.round(fraction * total));
  return counted;
}
