/** The snapshot of a registry: a plain value with a schema, which is stored. */
import type { Type } from 'typebox';
import { MeteError } from '../../base/errors.js';
import { compileChecks } from '../schema/check-compiler.js';
import { agentInfo } from '../messages/framework.js';
import { setSchedule, startMaintenance } from '../messages/maintenance.js';
import { drainInfo, machineId, maintenanceSchedule, quotaConfig } from '../messages/operator-shapes.js';
import {
  addStoredJob,
  jobFrameworks,
  jobLeadership,
  jobNumbers,
  jobRestore,
  snapshotFrameworks,
  snapshotJobs,
  storedJobs,
} from './jobs.js';
import { lateAgents } from './late-agents.js';
import { findFault } from '../schema/refusal.js';
import { agentId, list, longList, number, object, optional, text, timeMs } from '../schema/schema.js';
import { nodeOf } from '../schema/shape.js';
import { storedAdmission, storedMember } from './members.js';
import { emptyRegistry, type Registry, roleUsages, storedPromises } from './registry.js';
import { agentIdentity } from './agent-identity.js';

export const registrySnapshot = object(
  {
    clusterId: optional(text('Id of the cluster.')),
    agents: longList(agentInfo, 'Admitted agents, in the order of their admission.'),
    principals: optional(
      longList(object({ agentId, principal: text('Name.') }, 'An agent.'), 'Principals that registered agents.'),
    ),
    unreachable: optional(
      longList(
        object({ agentId, unreachableTimeMs: timeMs('Since when.', 'timestamp') }, 'An agent.'),
        'Unreachable agents, oldest first.',
      ),
    ),
    unreachableInfos: optional(longList(agentInfo, 'The last descriptions of unreachable agents.')),
    identities: optional(longList(object({ agentId, identity: agentIdentity }, 'An agent.'), 'Agents with volumes.')),
    gone: optional(
      longList(
        object({ agentId, goneTimeMs: timeMs('Since when.', 'timestamp') }, 'An agent.'),
        'Agents that are gone.',
      ),
    ),
    deactivated: optional(longList(agentId, 'Agents that are not offered.')),
    draining: optional(longList(object({ agentId, info: drainInfo }, 'An agent.'), 'Agents that are drained.')),
    weights: optional(list(object({ role: text('Role.'), weight: number('Weight.') }, 'A weight.'), 'Weights.')),
    quotas: optional(list(quotaConfig, 'Quotas.')),
    schedule: optional(maintenanceSchedule),
    downMachines: optional(list(machineId, 'Machines of the schedule that are down.')),
    roleUsages: optional(roleUsages),
    jobs: optional(storedJobs),
    jobFrameworks: optional(jobFrameworks),
    jobLeaderships: optional(longList(jobLeadership, 'Leaderships that have launched tasks.')),
    jobRestore: optional(jobRestore),
    lateAgents: optional(lateAgents),
    jobNumbers: optional(jobNumbers),
    revoked: optional(longList(text('Id.'), 'Revoked certificates.')),
    members: optional(longList(storedMember, 'Those who have joined with a token.')),
    admission: optional(storedAdmission),
    promises: optional(storedPromises),
    minimumCapabilities: optional(list(text('Name.'), 'Capabilities that a master needs.')),
  },
  'A stored registry.',
);
export type RegistrySnapshot = Type.Static<typeof registrySnapshot>;

export function snapshotRegistry(registry: Registry): RegistrySnapshot {
  const { principals, unreachable, gone, deactivated, draining, weights, quotas, maintenance } = registry;
  const down = [...maintenance.machines.values()].filter((machine) => machine.mode === 'DOWN').map(({ id }) => id);
  const lists = {
    principals: [...principals].map(([id, principal]) => ({ agentId: id, principal })),
    unreachable: [...unreachable].map(([id, unreachableTimeMs]) => ({ agentId: id, unreachableTimeMs })),
    unreachableInfos: [...registry.unreachableInfos.values()],
    identities: [...registry.identities].map(([id, identity]) => ({ agentId: id, identity })),
    gone: [...gone].map(([id, goneTimeMs]) => ({ agentId: id, goneTimeMs })),
    deactivated: [...deactivated],
    draining: [...draining].map(([id, info]) => ({ agentId: id, info })),
    weights: [...weights].map(([role, weight]) => ({ role, weight })),
    quotas: [...quotas.values()],
    downMachines: down,
    jobs: snapshotJobs(registry.jobs),
    jobFrameworks: snapshotFrameworks(registry.jobs),
    jobLeaderships: [...registry.jobs.leaderships].map(([id, lastLaunch]) => ({ id, lastLaunch })),
    revoked: [...registry.revoked],
    members: [...registry.members.values()],
    promises: registry.promises,
    minimumCapabilities: [...registry.minimumCapabilities],
  };
  const filled = Object.fromEntries(Object.entries(lists).filter(([, items]) => items.length > 0));
  const schedule = maintenance.schedule.windows === undefined ? {} : { schedule: maintenance.schedule };
  const usages = registry.roleUsages === null ? {} : { roleUsages: registry.roleUsages };
  const restore = registry.jobs.restore === undefined ? {} : { jobRestore: registry.jobs.restore };
  const numbers = registry.jobs.lastNumber === 0 ? {} : { jobNumbers: { last: registry.jobs.lastNumber } };
  const late = registry.jobs.lateAgents === undefined ? {} : { lateAgents: registry.jobs.lateAgents };
  const admission = registry.admission === null ? {} : { admission: registry.admission };
  return {
    ...(registry.clusterId === null ? {} : { clusterId: registry.clusterId }),
    agents: [...registry.agents.values()],
    ...filled,
    ...admission,
    ...schedule,
    ...usages,
    ...numbers,
    ...restore,
    ...late,
  };
}

const snapshotNode = nodeOf(registrySnapshot);
const [isSnapshot] = compileChecks([snapshotNode]);

/** Restores a registry from a snapshot. Throws MeteError (INVALID_SNAPSHOT). */
export function restoreRegistry(snapshot: unknown): Registry {
  if (isSnapshot?.(snapshot) !== true) throw badSnapshot(snapshot);
  const { agents, ...rest } = snapshot as RegistrySnapshot;
  const registry = emptyRegistry();
  for (const info of agents) {
    if (info.id === undefined || registry.agents.has(info.id)) {
      const reason = 'an agent has no id, or a duplicate one';
      const hint = 'use a snapshot written by mete';
      throw new MeteError('INVALID_SNAPSHOT', { field: 'registry.agents', value: info, reason, hint });
    }
    registry.agents.set(info.id, info);
  }
  for (const { agentId: id, principal } of rest.principals ?? []) registry.principals.set(id, principal);
  for (const { agentId: id, unreachableTimeMs } of rest.unreachable ?? []) {
    registry.unreachable.set(id, unreachableTimeMs);
  }
  for (const info of rest.unreachableInfos ?? []) {
    if (info.id !== undefined) registry.unreachableInfos.set(info.id, info);
  }
  for (const { agentId: id, identity } of rest.identities ?? []) registry.identities.set(id, identity);
  for (const { agentId: id, goneTimeMs } of rest.gone ?? []) registry.gone.set(id, goneTimeMs);
  for (const id of rest.deactivated ?? []) registry.deactivated.add(id);
  for (const { agentId: id, info } of rest.draining ?? []) registry.draining.set(id, info);
  for (const { role, weight } of rest.weights ?? []) registry.weights.set(role, weight);
  for (const config of rest.quotas ?? []) registry.quotas.set(config.role, config);
  if (rest.schedule !== undefined) setSchedule(registry.maintenance, rest.schedule);
  startMaintenance(registry.maintenance, rest.downMachines ?? []);
  registry.clusterId = rest.clusterId ?? null;
  registry.roleUsages = rest.roleUsages ?? null;
  registry.promises = rest.promises ?? [];
  registry.jobs.lastNumber = rest.jobNumbers?.last ?? 0;
  for (const { id, lastLaunch } of rest.jobLeaderships ?? []) registry.jobs.leaderships.set(id, lastLaunch);
  if (rest.jobRestore !== undefined) registry.jobs.restore = rest.jobRestore;
  if (rest.lateAgents !== undefined) registry.jobs.lateAgents = rest.lateAgents;
  for (const job of rest.jobs ?? []) addStoredJob(registry.jobs, job);
  for (const { principal = '', frameworkId } of rest.jobFrameworks ?? []) {
    registry.jobs.frameworks.set(principal, frameworkId);
  }
  for (const id of rest.revoked ?? []) registry.revoked.add(id);
  for (const member of rest.members ?? []) registry.members.set(member.name, member);
  registry.admission = rest.admission ?? null;
  for (const name of rest.minimumCapabilities ?? []) registry.minimumCapabilities.add(name);
  return registry;
}

function badSnapshot(snapshot: unknown): MeteError {
  const hint = 'use a snapshot written by mete';
  const detail = findFault(snapshotNode, snapshot, 'registry');
  const other = { field: 'registry', value: snapshot, reason: 'not a snapshot of a registry', hint };
  return new MeteError('INVALID_SNAPSHOT', detail ?? other);
}
