/** What the calls of users mean for kept volumes: a submission must fit them, and a user chooses between rivals. */
import { mayRunOn } from '../../../framework/task/core/template.js';
import { withConfining } from '../../../protocol/messages/confining-attribute.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import { badRequest, conflict, type ControllerEffects, type Refusal } from '../events.js';
import { stopTask } from '../health.js';
import { setPhase } from '../instances.js';
import { hasIndex, volumeMbOf } from '../policies.js';
import { amend, type ControllerState, type Job, roleOf } from '../state.js';
import { templateOf } from '../task.js';
import { idOf, setVolumes, withOutdated } from '../volumes.js';
import { outdatedIn } from './labels.js';
import { type NamedVolume, printVolume } from './named-volumes.js';
import { isVolume, mayTake, reviewVolumes, storedVolumeOf } from './review.js';

/** Why a kept volume cannot serve a description, and how it could; null if it can, as far as the master knows. */
function misfitOf(state: ControllerState, spec: JobSpec, volume: NamedVolume): string | null {
  const { role, sizeMb, report } = volume;
  if (report !== null && !mayTake(state, volume)) {
    return 'belongs to another principal; to keep the data, submit it as that one, or with the ACL manage_jobs';
  }
  if (role !== spec.role) return `has the role ${role}; to keep the data, submit it with that role`;
  if (sizeMb !== volumeMbOf(spec.volume!.size)) return `has another size; to keep the data, submit it with ${sizeMb}MB`;

  const { hostname = '', attributes = [] } = report?.agent.info ?? {};
  const seen = report?.agent.confines === true ? withConfining(attributes) : attributes;
  const isAllowed = report === null || mayRunOn(templateOf(spec), { hostname, attributes: seen });
  return isAllowed ? null : 'is excluded by its constraints; to keep the data, allow that agent';
}

/** Refuses a description that would start empty beside a kept volume. Other teams have their own roles. */
export function keptVolumeRefusal(state: ControllerState, spec: JobSpec): Refusal | null {
  if (spec.volume === undefined) return null;

  const dissenter = state.volumes.dissenterOf(spec.name);
  if (dissenter !== undefined) {
    const fact = `its data may be on ${dissenter}, which disagrees with other agents about the cluster`;
    return conflict(`job ${spec.name}: ${fact}; an operator must decide that first, as mete agents says`);
  }

  const isOfSubmitter = (one: NamedVolume): boolean =>
    one.report === null ? state.principal === null || state.mayManage(one.role) : mayTake(state, one);
  const kept = state.volumes
    .of(spec.name)
    .filter(({ index, report }) => report?.isOfJob !== false && (spec.everyAgent === true || hasIndex(spec, index)))
    .filter((one) => one.role === spec.role || isOfSubmitter(one));
  const served = new Set(kept.filter((one) => misfitOf(state, spec, one) === null).map(({ index }) => index));
  const volume = kept.find(({ index }) => !served.has(index));
  if (volume === undefined) return null;

  const { agentId, id, report } = volume;
  const removal = report === null ? `agent mark-gone ${agentId}` : `volume destroy ${agentId} ${id}`;
  return badRequest(
    `job ${spec.name}: its kept volume ${printVolume(volume)} ${misfitOf(state, spec, volume)!}; ` +
      `to start empty, use another name, or give up the data with mete ${removal}`,
  );
}

/** The other volumes of the index stay on their agents, and their tasks end. */
function choose(state: ControllerState, job: Job, chosen: NamedVolume, named: readonly NamedVolume[]): void {
  const { volumes = [] } = job.stored;
  const { index, id } = chosen;
  const own = volumes.find((one) => one.index === index);
  const others = named.filter(
    (one) => one.index === index && one !== chosen && (one.report !== null || isListed(job, one)),
  );
  // The choice also overrules the last tasks on them, which may claim an earlier choice.
  const claims = others.flatMap(({ report }) =>
    outdatedIn(report?.use?.labels).includes(id) ? report!.use!.taskId : [],
  );
  const ids = [...claims, ...others.map((one) => one.id)];
  const outdated = withOutdated(job.stored, own === undefined ? ids : [...ids, idOf(own)])!.filter((one) => one !== id);
  amend(state, job, { outdatedVolumes: outdated.length === 0 ? undefined : outdated });
  if (own !== undefined && isVolume(chosen, own)) return;

  setVolumes(state, job, [...volumes.filter((one) => one !== own), storedVolumeOf(chosen)]);
  const instance = job.instances.get(index);
  if (instance?.task == null) return;

  // A task on an agent that is away would never confirm its end. It is killed when that agent returns.
  if (instance.phase === 'storing' || !state.volumes.hasReported(instance.task.agentId)) {
    setPhase(state, instance, 'ready');
    state.changedInstances.add(instance);
  } else stopTask(state, instance);
}

function isListed({ stored: { rivalVolumes = [] } }: Job, volume: NamedVolume): boolean {
  return rivalVolumes.some((rival) => isVolume(volume, rival));
}

/** Chooses all of these volumes, or none. */
export function useVolumes(
  state: ControllerState,
  job: Job,
  ids: readonly string[],
  effects: ControllerEffects,
): Refusal | null {
  const { spec, volumes = [] } = job.stored;
  if (spec.volume === undefined && volumes.length === 0) return badRequest(`job ${spec.name} has no volume`);

  const named = state.volumes.of(spec.name).filter(({ role }) => role === roleOf(job));
  const chosen = new Map<number, NamedVolume>();
  for (const id of ids) {
    const volume = named.find((one) => one.id === id);
    if (volume === undefined) return badRequest(`job ${spec.name} has no volume ${id}; mete volume lists them`);
    if (chosen.has(volume.index)) return badRequest(`instance ${volume.index} can use only one volume`);
    chosen.set(volume.index, volume);
    if (volumes.some((own) => isVolume(volume, own))) continue;

    if (volume.report === null) return conflict(`the agent of the volume ${printVolume(volume)} is away`);
    if (!mayTake(state, volume)) return badRequest(`the volume ${id} belongs to another principal (ACL manage_jobs)`);
  }

  for (const volume of chosen.values()) choose(state, job, volume, named);
  reviewVolumes(state, job, effects);
  return null;
}
