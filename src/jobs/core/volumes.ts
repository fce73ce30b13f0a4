/**
 * Persistent volumes: one for each index of a job. The first launch of an index reserves disk and creates its volume,
 * which is stored before. From then on the index runs only on that agent.
 */
import { type Share, shareOf } from '../../framework/task/core/template.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { OperationMessage } from '../../protocol/messages/offer.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import type { StoredJob, StoredVolume } from '../../protocol/stored/jobs.js';
import { scalarLot } from '../../resources/lot.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import { Resources } from '../../resources/resources.js';
import { isPlain } from '../../resources/task-resources.js';
import type { AgentList } from './agent-watch.js';
import { changedFields } from './changed-fields.js';
import { updateRequest } from './instances.js';
import { templateOn } from './layout.js';
import { notify } from './notify.js';
import type { Launch } from './placement.js';
import { isService, volumeMbOf, volumeNameOf } from './policies.js';
import { amend, type ControllerState, homeOf, hostOf, type Instance, type Job, volumeOf } from './state.js';
import { withVolumeLabels } from './volumes/labels.js';

export function idOf({ resource }: StoredVolume): string {
  return resource.disk?.persistence?.id ?? '';
}

/** A job remembers so many volumes that users have given up. */
const MAX_OUTDATED = 1000;

/** The outdated volumes of a job with some more; undefined if there are none. */
export function withOutdated({ outdatedVolumes = [] }: StoredJob, ids: readonly string[]): string[] | undefined {
  const all = [...new Set([...outdatedVolumes, ...ids])].slice(-MAX_OUTDATED);
  return all.length === 0 ? undefined : all;
}

/** Records the volumes of a job. Its waiting instances then ask for their agents. */
export function setVolumes(state: ControllerState, job: Job, volumes: StoredVolume[]): void {
  amend(state, job, { volumes: volumes.length === 0 ? undefined : volumes });
  // An agent may have been excluded while its volume was not confirmed.
  job.placement.excluded.clear();
  for (const instance of job.instances.values()) updateRequest(state, instance);
}

/**
 * How many more volumes of a service an agent may get. Its instances cannot move, so one beyond `maxPerAgent`, or a
 * second one with the same fixed ports, could never run.
 */
export function roomForVolumes({ stored: { spec, volumes = [] } }: Job, agentId: AgentId): number {
  const { volume, hostPorts = {}, maxPerAgent = Infinity } = spec;
  const limit = Object.keys(hostPorts).length > 0 ? 1 : maxPerAgent;
  if (volume === undefined || limit === Infinity || !isService(spec)) return Infinity;

  return limit - volumes.filter((one) => one.agentId === agentId).length;
}

/** The agents whose remaining places are kept for indices that have their volume there, but no task. */
export function agentsKeptByVolumes(job: Job): AgentId[] {
  const { volumes = [] } = job.stored;
  const idle = volumes.filter(({ index }) => (job.instances.get(index)?.task ?? null) === null);
  return idle.map(({ agentId }) => agentId).filter((agentId) => roomForVolumes(job, agentId) <= 0);
}

/**
 * What an instance takes from an offer; null if it cannot use it. `disk` becomes its volume; it is empty if the
 * instance has or needs none.
 */
export function shareWithVolume(
  state: ControllerState,
  instance: Instance,
  agentId: AgentId,
  offered: Resources,
): (Share & { readonly disk: Resources }) | null {
  const { spec } = instance.job.stored;
  if ((homeOf(instance) ?? agentId) !== agentId || !isVolumeReady(state, instance)) return null;

  // A task that is being killed may still have the volume.
  const own = volumeOf(instance);
  if (own !== undefined && state.volumes.isMounted(agentId, idOf(own))) return null;

  let disk = Resources.EMPTY;
  if (spec.volume !== undefined && own === undefined) {
    const sizeMilli = 1000 * volumeMbOf(spec.volume.size);
    const disks = offered.lots.filter((one) => one.descriptor.name === 'disk' && isPlain(one));
    const lot = disks.find(({ amountMilli }) => amountMilli >= sizeMilli);
    if (lot === undefined) return null;
    disk = Resources.of([scalarLot(lot.descriptor, sizeMilli)]);
  }
  const above = instance.failedPort || (instance.job.placement.takenPorts.get(agentId) ?? 0);
  const share = shareOf(templateOn(spec, offered), offered.minus(disk), { fixed: spec.hostPorts, above });
  return share === null ? null : { resources: share.resources, ports: share.ports, disk };
}

/** Adds the volume of an instance to its task. If that is new, it is recorded, and made of `disk`. */
export function withVolume(state: ControllerState, instance: Instance, task: TaskInfo, disk: Resources): Launch {
  const { job, index } = instance;
  const {
    spec: { role = '*', volume },
    volumes = [],
  } = job.stored;
  if (volume === undefined) return { task, before: [] };
  const mount = { containerPath: volumeNameOf(volume.path), mode: 'RW' as const };
  const mounting = (resource: Resource): TaskInfo => ({
    ...task,
    labels: withVolumeLabels(task.labels ?? [], job.stored, index),
    resources: [...(task.resources ?? []), { ...resource, disk: { ...resource.disk, volume: mount } }],
  });
  const known = volumeOf(instance);
  if (known !== undefined) return { task: mounting(known.resource), before: [] };
  const plain = resourcesToMessages(disk)[0]!;
  const principal = state.principal === null ? {} : { principal: state.principal };
  const isReserved = (plain.reservations ?? []).length > 0;
  const reserved = isReserved ? plain : { ...plain, reservations: [{ type: 'DYNAMIC' as const, role, ...principal }] };
  const resource = { ...reserved, disk: { persistence: { id: task.taskId, ...principal }, volume: mount } };
  amend(state, job, { volumes: [...volumes, { index, agentId: task.agentId, resource, reserved: !isReserved }] });
  const before: OperationMessage[] = isReserved ? [] : [{ type: 'RESERVE', reserve: { resources: [reserved] } }];
  return { task: mounting(resource), before: [...before, { type: 'CREATE', create: { volumes: [resource] } }] };
}

/** Whether an instance can start as far as its volume is concerned: it has none yet, or its agent has confirmed it. */
function isVolumeReady({ agents }: ControllerState, instance: Instance): boolean {
  const volume = volumeOf(instance);
  return volume === undefined || agents?.get(volume.agentId)?.volumes.includes(idOf(volume)) === true;
}

/** Whether a waiting instance has a volume that its agent did not have in the last list, which may be outdated. */
export function hasDoubtfulVolume(state: ControllerState, { stored: { volumes = [] }, instances }: Job): boolean {
  return volumes.some(({ index, agentId }) => {
    const instance = instances.get(index);
    const status = state.agents?.get(agentId)?.status ?? 'absent';
    if (instance?.phase !== 'ready' || instance.task !== null) return false;
    return status !== 'absent' && !isVolumeReady(state, instance);
  });
}

/**
 * Forgets a volume that its agent does not have, because it was destroyed or never created, and one whose agent is
 * marked gone. Its index then gets a new volume. One with the same id on another agent is a copy.
 */
export function checkVolumes(
  state: ControllerState,
  job: Job,
  { agents, gone }: Pick<AgentList, 'agents' | 'gone'>,
): void {
  const { volumes = [] } = job.stored;
  const kept = volumes.flatMap((volume): StoredVolume[] => {
    const { index, agentId, exists } = volume;
    const facts = agents.get(agentId);
    if (facts?.volumes.includes(idOf(volume)) === true) return [exists === true ? volume : { ...volume, exists: true }];

    // While the instance has a task, the launch that creates the volume may be under way.
    const isIdle = (job.instances.get(index)?.task ?? null) === null;
    const isMissing = facts !== undefined && facts.status !== 'absent' && !facts.isUnconfirmed && isIdle;
    if (!isMissing && !gone.has(agentId)) return [volume];
    if (exists !== true || job.stored.stopped === true) return [];
    const hasOther = state.volumes.of(job.stored.spec.name).some((one) => one.index === index);
    const next = hasOther ? 'an earlier one' : 'an empty one';
    const message = `the volume of instance ${index} on agent ${hostOf(state, agentId)} is lost; the instance gets ${next}`;
    amend(state, job, { message });
    notify(state, job, 'failing', message);
    return [];
  });
  if (kept.length === volumes.length && kept.every((volume, i) => volume === volumes[i])) return;

  // A restore may bring back an agent that was marked gone.
  const givenUp = volumes.filter(({ agentId }) => gone.has(agentId)).map(idOf);
  amend(state, job, { outdatedVolumes: withOutdated(job.stored, givenUp) });
  setVolumes(state, job, kept);
}

export function hasSameFilesAndVolume(spec: JobSpec, other: JobSpec): boolean {
  return !changedFields(spec, other).some((name) => name === 'files' || name === 'volume');
}
