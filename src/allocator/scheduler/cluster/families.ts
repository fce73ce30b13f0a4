/**
 * While cpus and memory are both scarce, a task tries the families of agents (../../agents/families.ts) by their ratio
 * of memory to cpus, the nearest to its own first. Within a family, and at other times, ranks.ts decides.
 */
import type { Resources } from '../../../resources/resources.js';
import {
  type AgentSize,
  FAMILY_LOAD,
  Families,
  orderOfFamilies,
  ratioOf,
  type Size,
  Tier,
} from '../../agents/families.js';
import type { Host, SchedulerCache, Shape, TaskClass } from '../model.js';
import { sumOfSections } from './sections.js';

/** Jobs try all rare large agents and agents with GPUs by their ranks, so these are one family, of any ratio. */
const LAST_FAMILY = { tier: Tier.RARE_AND_LARGE, ratio: 1 };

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
  const families = new Families(groups.map(({ hosts, size }) => ({ size, count: hosts.length })));
  const usual = families.ratios.map((ratio) => ({ tier: Tier.USUAL, ratio }));
  cache.families = usual.length > 1 ? [...usual, LAST_FAMILY] : [];

  for (const { hosts, size } of groups) {
    const family = families.tierOf(size) === Tier.USUAL ? families.familyOf(size) : usual.length;
    for (const host of hosts) host.family = family;
  }
}

/** Whether at least `FAMILY_LOAD` of this resource is allocated. */
function isScarce(cache: SchedulerCache, name: keyof Size): boolean {
  const kind = cache.names.indexOf(name);
  if (kind < 0) return false;

  const total = cache.total[kind]! + cache.reservedTotal[kind]!;
  const allocated = total - cache.free[kind]! - cache.reservedFree[kind]!;
  return allocated >= FAMILY_LOAD * total;
}

/**
 * Decides whether families count in the next pass. They keep one resource from stranding the other, but may put small
 * tasks on the only large agents. That pays only if both resources are scarce. Waiting work does not count, because a
 * single array would then switch families on in an idle cluster.
 */
export function updateUsesFamilies(cache: SchedulerCache): void {
  cache.usesFamilies = cache.families.length > 0 && isScarce(cache, 'cpus') && isScarce(cache, 'mem');
}

/**
 * The families in the order in which the tasks try them; null if only the ranks of agents count. A task that takes all
 * cpus or all memory of its agent has no ratio of its own.
 */
export function familyOrder(cache: SchedulerCache, { size, layout }: TaskClass): readonly number[] | null {
  if (!cache.usesFamilies || layout?.isWhole.includes(true) === true) return null;
  return orderOfFamilies(cache.families, ratioOf(size));
}

/** Compares two agents by the order in which the tasks try them. */
export function agentOrder(cache: SchedulerCache, taskClass: TaskClass): (a: Host, b: Host) => number {
  const order = familyOrder(cache, taskClass);
  return (a, b) =>
    order === null || a.family === b.family ? a.rank - b.rank : order.indexOf(a.family) - order.indexOf(b.family);
}
