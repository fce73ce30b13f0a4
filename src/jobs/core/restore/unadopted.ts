/** What agents have under the name of a job from before a restore, although the job has not taken it. */
import { isTerminal } from '../../../protocol/messages/task.js';
import { isLost } from '../policies.js';
import type { ControllerState, Job } from '../state.js';
import { idOf } from '../volumes.js';
import type { Attempt } from './evidence.js';
import { type FoundTask, foundTasks, foundVolumes } from './findings.js';

const NAMED_IDS = 3;

export function mayAdopt(state: ControllerState, { principal, role }: Pick<Attempt, 'principal' | 'role'>): boolean {
  return principal === state.principal || state.mayManage(role);
}

function listOf(ids: readonly string[]): string {
  return ids.slice(0, NAMED_IDS).join(', ') + (ids.length > NAMED_IDS ? ` and ${ids.length - NAMED_IDS} more` : '');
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
  if (volumes.length > 0) parts.push(`the volumes ${listOf(volumes.map(({ id }) => id))} (see mete volume show)`);
  return parts.length === 0 ? '' : `from before the restore, it has not taken back ${parts.join(' and ')}`;
}

export function outdatedText(name: string): string {
  return (
    'it starts no instance, because a later version than the restored one has used its volumes; ' +
    `apply the later file, or downgrade it with mete release ${name}`
  );
}
