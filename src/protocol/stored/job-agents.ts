/** The agents to which stored jobs refer. The master's core has no jobs, so its driver looks them up. */
import type { AgentId } from '../schema/schema.js';
import { type JobVolume, volumesIn } from './agent-identity.js';
import type { JobRegistry } from './jobs.js';
import type { RegistryOperation } from './registry.js';

export function volumesOfJobs({ jobs }: JobRegistry): JobVolume[] {
  const stored = [...jobs.values()].flatMap(({ job }) => job.volumes ?? []);
  return stored.flatMap(({ agentId, resource }) => volumesIn([resource]).map((volume) => ({ agentId, volume })));
}

/** The agents on which a job has a volume or a task. */
function agentsOfJobs({ jobs }: JobRegistry): Set<AgentId> {
  const ids = new Set<AgentId>();
  for (const { job, instances } of jobs.values()) {
    for (const { agentId } of job.volumes ?? []) ids.add(agentId);
    for (const { agentId } of instances.values()) if (agentId !== undefined) ids.add(agentId);
  }
  return ids;
}

/** Takes these agents out of a garbage collection, which is a write of its own. `kept` lists them. */
export function sparingAgentsOfJobs(
  jobs: JobRegistry,
  operations: RegistryOperation[],
): { operations: RegistryOperation[]; kept?: AgentId[] } {
  const [first] = operations;
  if (first?.type !== 'PRUNE_AGENTS') return { operations };

  const used = agentsOfJobs(jobs);
  const unused = (ids: readonly AgentId[]): AgentId[] => ids.filter((id) => !used.has(id));
  return {
    operations: [{ ...first, unreachable: unused(first.unreachable), gone: unused(first.gone) }],
    kept: [...first.unreachable, ...first.gone].filter((id) => used.has(id)),
  };
}
