/** What agents have under the name of a job from before a restore, although the job has not taken it. */
import { isTerminal } from '../../../protocol/messages/task.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { StoredVolume } from '../../../protocol/stored/jobs.js';
import { isLost, volumeMbOf } from '../policies.js';
import { type ControllerState, hostOf, type Job } from '../state.js';
import { idOf } from '../volumes.js';
import type { Attempt } from './evidence.js';
import { type FoundTask, foundTasks, type FoundVolume, foundVolumes } from './findings.js';

const NAMED_IDS = 3;

export function mayAdopt(state: ControllerState, { principal, role }: Pick<Attempt, 'principal' | 'role'>): boolean {
  return principal === state.principal || state.mayManage(role);
}

export function listOf(ids: readonly string[]): string {
  return ids.slice(0, NAMED_IDS).join(', ') + (ids.length > NAMED_IDS ? ` and ${ids.length - NAMED_IDS} more` : '');
}

export function storedVolumeOf({ index, agent, resource, principal }: FoundVolume): StoredVolume {
  const reservation = resource.reservations?.at(-1);
  const reserved = reservation?.type === 'DYNAMIC' && (reservation.principal ?? null) === principal;
  return { index, agentId: agent.id, resource, reserved, exists: true };
}

/** Why a description cannot take back the volumes of its name: their size is fixed. Empty if it can. */
export function otherSizeText(state: ControllerState, { name, role = '*', volume }: JobSpec): string {
  if (state.findings === null || volume === undefined) return '';

  const found = foundVolumes(state.findings, name).filter((one) => one.role === role && mayAdopt(state, one));
  const sizes = found.map(({ resource }) => resource.scalar);
  if (sizes.length === 0 || sizes.includes(volumeMbOf(volume.size))) return '';

  return (
    `job ${name} has volumes from before the restore, so its volume.size is fixed; ` +
    `submit it with ${sizes[0]}MB, or delete their data with mete delete --volumes ${name}`
  );
}

/** An agent may report a volume of another size after its job was submitted. The job takes it, for its data. */
export function keptSizeText({ findings }: ControllerState, { stored: { spec, volumes = [] } }: Job): string {
  if (findings === null || spec.volume === undefined) return '';

  const sizeMb = volumeMbOf(spec.volume.size);
  const others = volumes.filter(({ resource }) => resource.scalar !== sizeMb);
  const named = others.map((one) => `${idOf(one)} (${one.resource.scalar}MB)`);
  return named.length === 0 ? '' : `its volumes from before the restore keep their size: ${listOf(named)}`;
}

/** Names the tasks and volumes that have the name of a job, but that it has not taken back; empty if there are none. */
export function unadoptedText(state: ControllerState, job: Job): string {
  const { findings } = state;
  if (findings === null || findings.isInGrace) return '';

  const { spec, volumes: own = [] } = job.stored;
  const ownIds = new Set(own.map(idOf));
  const isLeft = ({ task }: FoundTask): boolean => !isTerminal(task.state) && !findings.decided.has(task.id);
  const tasks = foundTasks(findings, spec.name).filter((one) => mayAdopt(state, one) && isLeft(one));
  // A lost job takes its volumes when it is described again.
  const found = isLost(spec) ? [] : foundVolumes(findings, spec.name);
  const volumes = found.filter((one) => mayAdopt(state, one) && !ownIds.has(one.id));

  const parts: string[] = [];
  if (tasks.length > 0) parts.push(`the tasks ${listOf(tasks.map(({ task }) => task.id))} (see mete tasks)`);
  const left = volumes.map(({ id, agent }) => `${id} on ${agent.info.hostname}`);
  if (volumes.length > 0) parts.push(`the volumes ${listOf(left)} (see mete volume show)`);
  if (parts.length === 0) return '';

  const sameIndex = own.filter(({ index }) => volumes.some((one) => one.index === index));
  const used = sameIndex.map((one) => `${idOf(one)} on ${hostOf(state, one.agentId)}`);
  const instead = used.length === 0 ? '' : `; it uses the volumes ${listOf(used)} instead`;
  return `from before the restore, it has not taken back ${parts.join(' and ')}${instead}`;
}

export function outdatedText(name: string): string {
  return (
    'it starts no instance, because a later version than the restored one has used its volumes; ' +
    `apply the later file, or downgrade it with mete release ${name}`
  );
}
