/** Amounts of scalar resources by name; ranges and sets are omitted. */
import type { Resource } from '../../../protocol/messages/common.js';
import { resourcesToMessages } from '../../../resources/message-form.js';
import { parseResources } from '../../../resources/parse-text.js';
import type { AgentGroup, Need, Workload } from './workload.js';

/** `cpus:8;mem:16384` as `{ cpus: 8, mem: 16384 }`. Throws MeteError INVALID_RESOURCES. */
export function amountsOf(resources: string): Record<string, number> {
  return amountsOfMessages(resourcesToMessages(parseResources(resources)));
}

export function amountsOfMessages(resources: readonly Resource[]): Record<string, number> {
  const amounts = new Map<string, number>();
  for (const { name, scalar } of resources) {
    if (scalar !== undefined) amounts.set(name, (amounts.get(name) ?? 0) + scalar);
  }
  return Object.fromEntries(amounts);
}

export interface RoleQuota {
  readonly role: string;
  readonly guarantees: Record<string, number>;
  readonly limits: Record<string, number>;
}

/** The quota of each role that has guarantees or limits. */
export function quotasOfWorkload({ quotas = {}, limits = {} }: Pick<Workload, 'quotas' | 'limits'>): RoleQuota[] {
  const of = (texts: Readonly<Record<string, string>>, role: string): Record<string, number> =>
    Object.hasOwn(texts, role) ? amountsOf(texts[role]!) : {};
  const roles = Object.keys({ ...quotas, ...limits });
  return roles.map((role) => ({ role, guarantees: of(quotas, role), limits: of(limits, role) }));
}

/** The kinds of resources that simulated tasks need. */
export const KINDS = ['cpus', 'mem', 'gpus'] as const;

export function countAgents(groups: readonly AgentGroup[]): number {
  return groups.reduce((sum, { count }) => sum + count, 0);
}

export function amountsOfAgents(groups: readonly AgentGroup[]): Required<Need> {
  const total = { cpus: 0, mem: 0, gpus: 0 };
  for (const { count, resources } of groups) {
    const amounts = amountsOf(resources);
    for (const kind of KINDS) total[kind] += count * (amounts[kind] ?? 0);
  }
  return total;
}
