/**
 * On a busy cluster, a task tries the families of agents (../../agents/families.ts) by their ratio of memory to cpus,
 * the nearest to its own first. Within a family, and on a cluster that is not busy, ranks.ts decides.
 */
import type { Resources } from '../../../resources/resources.js';
import { type AgentSize, BUSY_LOAD, Families, nearestFirst, ratioOf, type Size } from '../../agents/families.js';
import type { Host, SchedulerCache, Shape, TaskClass } from '../model.js';
import { sumOfSections } from './sections.js';

/** Stands for the family of rare large agents and agents with GPUs, which all tasks try last. */
export const LAST_FAMILY = -1;

function sizeOfAgent({ names }: SchedulerCache, { total }: Host): AgentSize {
  const amountOf = (name: string): number =>
    names.includes(name) ? sumOfSections(total, names.indexOf(name), names.length) : 0;
  return { cpus: amountOf('cpus'), mem: amountOf('mem'), hasGpus: amountOf('gpus') > 0 };
}

/** The size of one task. A minimum for each agent is divided among the tasks that an even split puts there. */
export function sizeOfTask({ names }: SchedulerCache, { kinds, amounts, least, layout, gangSize }: Shape): Size {
  const tasksPerAgent = Math.ceil(gangSize / (layout?.agents?.min ?? gangSize));
  const amountOf = (name: string): number => {
    const at = kinds?.findIndex((kind) => names[kind] === name) ?? -1;
    return at < 0 ? 0 : Math.max(amounts[at]!, Math.ceil(least[at]! / tasksPerAgent));
  };
  return { cpus: amountOf('cpus'), mem: amountOf('mem') };
}

/** Sorts the agents into families. Call it after any agent is added, removed or changed. */
export function assignFamilies(cache: SchedulerCache): void {
  const equalHosts = new Map<Resources, Host[]>();
  for (const host of cache.hosts) {
    const { total } = host.profile;
    if (equalHosts.has(total)) equalHosts.get(total)!.push(host);
    else equalHosts.set(total, [host]);
  }

  const groups = [...equalHosts.values()].map((hosts) => ({ hosts, size: sizeOfAgent(cache, hosts[0]!) }));
  const families = new Families(new Map(groups.map(({ hosts, size }) => [size, hosts.length])));
  cache.familyRatios = families.ratios;
  cache.largest.fill(0);

  for (const { hosts, size } of groups) {
    const family = size.hasGpus || families.isRareAndLarge(size) ? LAST_FAMILY : families.familyOf(size);
    for (const host of hosts) host.family = family;

    cache.largest.forEach((most, kind, largest) => {
      largest[kind] = Math.max(most, sumOfSections(hosts[0]!.total, kind, largest.length));
    });
  }
}

/** A task that needs more of a resource than any agent has never runs, so it does not make the cluster busy. */
function isTooLarge({ largest }: SchedulerCache, { kinds, least }: TaskClass): boolean {
  return kinds === null || kinds.some((kind, at) => least[at]! > largest[kind]!);
}

/** Whether what is allocated, together with the scheduler's waiting tasks, reaches `BUSY_LOAD` of this resource. */
function isBusyWith(cache: SchedulerCache, name: keyof Size): boolean {
  const kind = cache.names.indexOf(name);
  const total = kind < 0 ? 0 : cache.total[kind]! + cache.reservedTotal[kind]!;
  if (total === 0) return false;

  let needed = total - cache.free[kind]! - cache.reservedFree[kind]!;
  for (const taskClass of cache.classes.values()) {
    if (needed >= BUSY_LOAD * total) break;
    if (!isTooLarge(cache, taskClass)) needed += taskClass.left * taskClass.size[name];
  }
  return needed >= BUSY_LOAD * total;
}

/** Decides whether families count in the next pass. */
export function updateUsesFamilies(cache: SchedulerCache): void {
  cache.usesFamilies = cache.familyRatios.length > 1 && (isBusyWith(cache, 'cpus') || isBusyWith(cache, 'mem'));
}

/**
 * The families in the order in which the tasks try them; null if only the ranks of agents count. A task that takes all
 * cpus or all memory of its agent has no ratio of its own.
 */
export function familyOrder(cache: SchedulerCache, { size, layout }: TaskClass): readonly number[] | null {
  if (!cache.usesFamilies || layout?.isWhole.includes(true) === true) return null;
  return [...nearestFirst(cache.familyRatios, ratioOf(size)), LAST_FAMILY];
}

/** Compares two agents by the order in which the tasks try them. */
export function agentOrder(cache: SchedulerCache, taskClass: TaskClass): (a: Host, b: Host) => number {
  const order = familyOrder(cache, taskClass);
  return (a, b) =>
    order === null || a.family === b.family ? a.rank - b.rank : order.indexOf(a.family) - order.indexOf(b.family);
}
