/**
 * The places that a job keeps for instances that will start again (docs/run/queue.md). The scheduler owns them. The
 * controller only names the latest task of each wanted instance.
 *
 * A machine that has rebooted is allocated before the controller learns of its return. So the places on an agent are
 * stated while it is away.
 */
import { printRequestId } from '../../base/request-id.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import type { EndedTask } from '../../protocol/stored/jobs.js';
import { isBound, isService } from './policies.js';
import { type Instance, isStartable, isWanted, type Job, requestIdOf } from './state.js';

type Place = Pick<EndedTask, 'taskId' | 'agentId'>;

export interface Places {
  /** The tasks that leave a place when they end. */
  readonly running: TaskId[];
  /** The tasks that have ended or may have, by request. */
  readonly kept: Map<string, Place[]>;
}

/** Other work can wait for any agent. */
export function mayKeepPlaces(spec: JobSpec): boolean {
  return isService(spec) || isBound(spec);
}

function addPlace({ kept }: Places, requestId: string, place: Place): void {
  if (!kept.has(requestId)) kept.set(requestId, []);
  kept.get(requestId)!.push(place);
}

/** The retry of a batch job that has failed by itself waits for its turn. */
function keepsLastPlace({ job, phase }: Instance, { cause }: EndedTask): boolean {
  if (isService(job.stored.spec)) return cause !== 'preempted';

  return cause === 'lost' && (phase === 'ready' || phase === 'delayed' || phase === 'storing');
}

function addInstancePlace(places: Places, instance: Instance): void {
  const { job, task, phase, ended } = instance;
  if (task === null || phase === 'storing') {
    if (ended !== null && keepsLastPlace(instance, ended)) addPlace(places, requestIdOf(instance), ended);
    return;
  }

  places.running.push(task.id);

  // After a failover all tasks are `starting`, and most of them can start anywhere.
  const { spec } = job.stored;
  const hasFewAgents = isBound(spec) || spec.constraints !== undefined || spec.anyOf !== undefined;
  if (!task.isUnconfirmed || (phase === 'starting' && !hasFewAgents)) return;

  // This place has a request of its own, which ends when the agent reports the task.
  addPlace(places, printRequestId(spec.name, 'on', task.agentId), { taskId: task.id, agentId: task.agentId });
}

/** A vacancy has no task, so its agent identifies the place. Those without an index share one request. */
function addVacancies(places: Places, { stored: { spec }, agents, vacancies }: Job): void {
  if (spec.everyAgent !== true || vacancies === undefined || vacancies.size === 0) return;

  const chosen = new Set(agents.values());
  for (const agentId of vacancies) {
    const requestId = chosen.has(agentId) ? printRequestId(spec.name, 'on', agentId) : spec.name;
    addPlace(places, requestId, { taskId: agentId as string as TaskId, agentId });
  }
}

export function placesOf(job: Job): Places {
  const { spec, stopped } = job.stored;
  const places: Places = { running: [], kept: new Map() };

  // A gang needs room for all instances at once, so none keeps a place.
  if (!mayKeepPlaces(spec) || spec.gang === true || stopped === true || job.isHeld || !isStartable(job)) return places;

  for (const instance of job.instances.values()) if (isWanted(job, instance.index)) addInstancePlace(places, instance);
  addVacancies(places, job);
  return places;
}
