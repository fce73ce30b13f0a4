/**
 * Persistent volumes: one for each index of a job. The first launch of an index reserves disk and creates its volume,
 * which is stored before. From then on the index runs only on that agent.
 */
import type { Resource } from '../../protocol/messages/common.js';
import type { OperationMessage } from '../../protocol/messages/offer.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { StoredVolume } from '../../protocol/stored/jobs.js';
import type { AgentList } from './agent-watch.js';
import { notify } from './notify.js';
import { volumeNameOf } from './policies.js';
import { amend, type ControllerState, type Instance, type Job, volumeOf } from './state.js';

export function idOf({ resource }: StoredVolume): string {
  return resource.disk?.persistence?.id ?? '';
}

/** Records the volume of an instance, and returns the operations that create it. REQUIRES: it has its task. */
export function createVolume(state: ControllerState, instance: Instance, disk: Resource): OperationMessage[] {
  const { job, index, taskId, agentId } = instance;
  const { spec: { role = '*', volume: { path } = { path: '' } }, volumes = [] } = job.stored;
  const principal = state.principal === null ? {} : { principal: state.principal };
  const isReserved = (disk.reservations ?? []).length > 0;
  const reserved = isReserved ? disk : { ...disk, reservations: [{ type: 'DYNAMIC' as const, role, ...principal }] };
  const volume = { containerPath: volumeNameOf(path), mode: 'RW' as const };
  const resource = { ...reserved, disk: { persistence: { id: taskId!, ...principal }, volume } };
  amend(state, job, { volumes: [...volumes, { index, agentId: agentId!, resource, reserved: !isReserved }] });
  const create = { type: 'CREATE' as const, create: { volumes: [resource] } };
  return isReserved ? [create] : [{ type: 'RESERVE', reserve: { resources: [reserved] } }, create];
}

/** Whether an instance can start as far as its volume is concerned: it has none yet, or its agent has confirmed it. */
export function isVolumeReady({ agents }: ControllerState, instance: Instance): boolean {
  const volume = volumeOf(instance);
  return volume === undefined || agents?.get(volume.agentId)?.volumes.includes(idOf(volume)) === true;
}

/** Whether a waiting instance has a volume that its agent did not have in the last list, which may be outdated. */
export function hasDoubtfulVolume(state: ControllerState, { stored: { volumes = [] }, instances }: Job): boolean {
  return volumes.some(({ index, agentId }) => {
    const instance = instances.get(index);
    const status = state.agents?.get(agentId)?.status ?? 'absent';
    if (instance?.phase !== 'ready' || instance.taskId !== null) return false;
    return status !== 'absent' && !isVolumeReady(state, instance);
  });
}

/**
 * Follows a volume whose agent has registered with a new id. Forgets one that its agent does not have, because it was
 * destroyed or never created, and one whose agent is marked gone. Its index then gets a new volume.
 */
export function checkVolumes(
  state: ControllerState,
  job: Job,
  { agents, gone }: Pick<AgentList, 'agents' | 'gone'>,
): void {
  const { volumes = [] } = job.stored;
  const agentWith = (id: string): AgentId | undefined => [...agents].find(([, one]) => one.volumes.includes(id))?.[0];
  const kept = volumes.flatMap((volume): StoredVolume[] => {
    const { index, agentId, exists } = volume;
    const facts = agents.get(agentId);
    const found = facts?.volumes.includes(idOf(volume)) === true ? agentId : agentWith(idOf(volume));
    if (found === agentId && exists === true) return [volume];
    if (found !== undefined) return [{ ...volume, agentId: found, exists: true }];
    const isMissing = gone.has(agentId) || (facts !== undefined && facts.status !== 'absent');
    // The launch that creates it may be under way.
    if (!isMissing || (job.instances.get(index)?.taskId ?? null) !== null) return [volume];
    if (exists !== true || job.stored.stopped === true) return [];
    const message = `the volume of instance ${index} on agent ${agentId} is lost; the instance gets an empty one`;
    amend(state, job, { message });
    notify(state, job, 'failing', message);
    return [];
  });
  if (kept.length === volumes.length && kept.every((volume, i) => volume === volumes[i])) return;
  amend(state, job, { volumes: kept.length === 0 ? undefined : kept });
}
