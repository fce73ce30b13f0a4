/** The cluster of a user: described by the flags that `mete load` and `mete sim` have, or an allocator's snapshot. */
import { resolve } from 'node:path';
import { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import type { AllocatorSnapshot } from '../../../src/allocator/snapshot/snapshot-format.js';
import { defined } from '../../../src/base/defined.js';
import { invalid } from '../../../src/base/errors.js';
import { agentGroups, quotasOf, weightsOf } from '../../../src/clients/cli/sim/flags.js';
import { readStoredJsonFile } from '../../../src/platform/settings/text-file.js';
import { integer } from '../../../src/platform/settings/value-types.js';
import { roleRefusal } from '../../../src/resources/role-name.js';
import { countAgents } from '../../../src/sim/workloads/model/amounts.js';
import type { AgentGroup } from '../../../src/sim/workloads/model/workload.js';

export interface ClusterFlags {
  readonly size: readonly string[];
  readonly 'role-sorter'?: string | undefined;
  readonly 'framework-sorter'?: string | undefined;
  readonly agents: readonly string[];
  readonly frameworks?: string | undefined;
  readonly roles?: string | undefined;
  readonly quota: readonly string[];
  readonly weight: readonly string[];
  readonly snapshot?: string | undefined;
}

export interface DescribedCluster {
  readonly groups: readonly AgentGroup[];
  /** Guarantees by role, as resources. */
  readonly quotas: Readonly<Record<string, string>>;
  readonly weights: Readonly<Record<string, number>>;
}

/** JSON values. `snapshot` is a path. */
export type ClusterInput = DescribedCluster | { readonly snapshot: string };

export type ClusterCounts = { readonly agents: number; readonly frameworks: number; readonly roles: number };

const DEFAULT_FRAMEWORKS = 100;
const DEFAULT_ROLES = 10;
const COUNT = integer({ min: 1, max: 100_000 });
export const AGENT_COUNT = integer({ min: 1, max: 10_000_000 });

/** The roles that have a quota or a weight. */
export function namedRoles({ quotas, weights }: Pick<DescribedCluster, 'quotas' | 'weights'>): string[] {
  return Object.keys({ ...quotas, ...weights });
}

export function readSnapshot(path: string): AllocatorSnapshot {
  return readStoredJsonFile(
    path,
    '--snapshot',
    'give a file with JSON.stringify(allocator.snapshot())',
  ) as AllocatorSnapshot;
}

/** Null if the flags describe no cluster. Throws MeteError. */
export function readCluster(
  flags: ClusterFlags,
): { readonly input: ClusterInput; readonly size: ClusterCounts } | null {
  const { agents, frameworks, roles, quota, weight, snapshot } = flags;
  const given = Object.entries({ agents: agents[0], frameworks, roles, quota: quota[0], weight: weight[0] });
  const [name, value] = given.find(([, one]) => one !== undefined) ?? [];
  if (snapshot !== undefined) {
    if (name !== undefined) throw invalid(`--${name}`, value, 'the snapshot has the whole cluster', 'remove it');
    if (flags.size.length > 0)
      throw invalid('--size', flags.size[0], 'the snapshot has the whole cluster', 'remove it');
    return { input: { snapshot: resolve(snapshot) }, size: countsOf(readSnapshot(snapshot), flags) };
  }
  if (name === undefined) {
    const flag = (['role-sorter', 'framework-sorter'] as const).find((one) => flags[one] !== undefined);
    if (flag === undefined) return null;
    throw invalid(`--${flag}`, flags[flag], 'it needs a cluster of your own', 'add --agents 1000, or --snapshot FILE');
  }
  if (agents.length === 0)
    throw invalid(`--${name}`, value, 'the cluster has no agents', "add --agents '20*cpus:16;mem:65536'");

  const input = { groups: agentGroups(agents), quotas: quotasOf(quota), weights: weightsOf(weight) };
  for (const role of Object.keys(input.weights)) {
    const refusal = roleRefusal(role);
    if (refusal !== null) throw invalid('--weight', role, 'it is not a valid role', 'write --weight ROLE=2');
  }

  const named = namedRoles(input).length;
  const most = frameworks === undefined ? Infinity : COUNT.read(frameworks, '--frameworks');
  const roleCount = roles === undefined ? named || Math.min(DEFAULT_ROLES, most) : COUNT.read(roles, '--roles');
  if (roleCount < named) throw invalid('--roles', roles, `--quota and --weight name ${named} roles`, 'raise it');
  if (most < roleCount)
    throw invalid('--frameworks', frameworks, `each of the ${roleCount} roles needs one`, 'raise it');

  const size = {
    agents: AGENT_COUNT.read(countAgents(input.groups), '--agents'),
    frameworks: frameworks === undefined ? Math.max(DEFAULT_FRAMEWORKS, roleCount) : most,
    roles: roleCount,
  };
  return { input, size };
}

/** Restoring a snapshot validates it. */
function countsOf(snapshot: AllocatorSnapshot, flags: ClusterFlags): ClusterCounts {
  // Counting needs no module, but a snapshot that names one is refused unless a flag chooses the sorter.
  const standIn = (text: string | undefined): 'drf' | undefined => (text === undefined ? undefined : 'drf');
  const sorters = defined({
    roleSorter: standIn(flags['role-sorter']),
    frameworkSorter: standIn(flags['framework-sorter']),
  });
  const allocator = HierarchicalAllocator.restore(snapshot, { ...sorters, engine: createEngineFactory('typescript') });
  const { agents, frameworks, roles } = allocator.list();
  allocator.close();
  return { agents: agents.length, frameworks: frameworks.length, roles: roles.length };
}
