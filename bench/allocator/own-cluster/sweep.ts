/** The cases of a user's cluster: each of the sizes of `--size`, with each of the sorters. */
import { SORTER_OPTIONS } from '../../../src/allocator/roles/custom-sorter.js';
import {
  isSorterModule,
  SORTER_FLAGS,
  SORTER_TYPES,
  sorterCombinations,
} from '../../../src/daemon/settings/sorters.js';
import { countAgents } from '../../../src/sim/workloads/model/amounts.js';
import type { AgentGroup } from '../../../src/sim/workloads/model/workload.js';
import type { Case, Size } from '../../harness/problem.js';
import { AGENT_COUNT, type ClusterFlags, readCluster } from './description.js';

/** The groups in the same proportions, with `agents` in all. */
export function scaledGroups(groups: readonly AgentGroup[], agents: number): AgentGroup[] {
  const factor = agents / countAgents(groups);
  let counted = 0;

  return groups.map((group) => {
    const before = Math.round(counted * factor);
    counted += group.count;
    return { ...group, count: Math.round(counted * factor) - before };
  });
}

/** `grid` has the values of `--size` for each case. REQUIRES: the flags describe a cluster. Throws MeteError. */
export function sweepCases(flags: ClusterFlags, grid: readonly Size[]): Case[] {
  const combinations = sorterCombinations({
    roleSorter: flags['role-sorter'],
    frameworkSorter: flags['framework-sorter'],
  });
  for (const sorters of combinations) {
    for (const option of SORTER_OPTIONS) SORTER_TYPES[option].read(sorters[option] ?? 'drf', SORTER_FLAGS[option]);
  }

  const cases = grid.flatMap(({ agents, ...counts }) => {
    const { input, size } = readCluster({ ...flags, ...counts })!;
    const scaled = agents === undefined ? size : { ...size, agents: AGENT_COUNT.read(agents, '--size agents') };

    return combinations.map((sorters) => {
      const isCustom = SORTER_OPTIONS.some((option) => isSorterModule(sorters[option]));
      return {
        input,
        size: { ...scaled, ...(sorters as Size) },
        ...(isCustom ? { contenders: ['typescript'] as const } : {}),
      };
    });
  });
  return cases.map((one, at) => ({ ...one, name: cases.length === 1 ? 'own' : `own-${at + 1}` }));
}
