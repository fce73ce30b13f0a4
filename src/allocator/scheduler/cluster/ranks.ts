/**
 * The order in which agents are tried. A job takes the first agent on which it fits, so large agents and agents with
 * GPUs come last, to stay free for the jobs that need them. An agent's size is measured as its **scarcity**: the
 * weighted sum of its fractions of the cluster's resources. With 1 % of the cpus and 2 % of the memory, that is 0.03.
 * While families count, this order holds within each family of agents (families.ts).
 */
import { naturalKey } from '../../../base/natural-order.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import type { SchedulerCache, Host } from '../model.js';
import { sumOfSections } from './sections.js';

/**
 * How strongly each resource counts when agents are ranked by size; the default is 1. Disk counts little, because disk
 * sizes differ widely but few jobs ask for disk.
 */
const WEIGHTS: ReadonlyMap<string, number> = new Map([
  ['ports', 0],
  ['disk', 0.1],
]);

/** Scale for fixed-point fractions. Unlike floating-point sums, integer sums do not depend on the order of terms. */
const PARTS = 2 ** 40;

/**
 * The tie-breaker for agents that rank equally by their resources. The agent id is compared last, because ids depend on
 * the order in which agents registered.
 */
export function sortKeyOf({ hostname, total, attributes, id }: AgentRecord): string {
  return [naturalKey(hostname), total.toString(), JSON.stringify(attributes), naturalKey(id)].join(' ');
}

/**
 * Sorts the agents so that agents with GPUs or a large fraction of the cluster's resources are tried last. Call it
 * after any agent is added, removed or changed, since that changes the fractions of all agents.
 */
export function rankHosts(cache: SchedulerCache): void {
  const { names, hostOf } = cache;
  const amountOn = (host: Host, kind: number): number => sumOfSections(host.total, kind, names.length);

  // Start from the previous order, because sorting a nearly sorted list is fast.
  const kept = cache.hosts.filter((host) => hostOf.get(host.agent.index) === host);
  const hosts = kept.concat([...hostOf.values()].filter(({ rank }) => Number.isNaN(rank)));
  const factors = names.map((name, kind) => {
    const total = hosts.reduce((sum, host) => sum + amountOn(host, kind), 0);
    return total === 0 ? 0 : ((WEIGHTS.get(name) ?? 1) * PARTS) / total;
  });

  const gpus = names.indexOf('gpus');
  const scored = hosts.map((host) => ({
    host,
    hasGpus: Number(gpus >= 0 && amountOn(host, gpus) > 0),
    scarcity: factors.reduce((sum, factor, kind) => sum + Math.round(factor * amountOn(host, kind)), 0),
  }));
  scored.sort((a, b) => a.hasGpus - b.hasGpus || a.scarcity - b.scarcity || (a.host.sortKey < b.host.sortKey ? -1 : 1));

  cache.hosts = scored.map(({ host }) => host);
  cache.hosts.forEach((host, at) => (host.rank = at));
}
