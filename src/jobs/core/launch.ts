/** Launches waiting instances on offers. Each offer names its request. A launch is stored before it is accepted. */
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { OfferId, TaskId } from '../../protocol/schema/schema.js';
import { resourcesFromMessages } from '../../resources/message-form.js';
import { quantitiesToRecord } from '../../resources/quantities.js';
import { mayRunOn, type Share } from '../../framework/task/core/template.js';
import { decline } from './decline.js';
import { stateDemand } from './demand.js';
import { noteAbandonedTask } from './ended-task.js';
import type { ControllerEffects } from './events.js';
import { exclude, isNewlyFailing } from './failing-agents.js';
import { gangVariables, placeGang } from './gang.js';
import { newTask, setPhase } from './instances.js';
import { layoutOf } from './layout.js';
import { isStranded } from './lost-agents.js';
import type { Launch } from './placement.js';
import { hasHealth, isBound, isService } from './policies.js';
import { withRange } from './ranges.js';
import { withholdsVolumes } from './volumes/first-volumes.js';
import { addMark } from './restore/take-notes.js';
import { addStamp } from './restore/task-stamp.js';
import { nextSequence } from './sequence.js';
import {
  type ControllerState,
  type Instance,
  isRegular,
  isStartable,
  type Job,
  type LaunchedInstance,
  roleOf,
} from './state.js';
import { type MadeTask, siblingTaskOf, sizeOf, taskOf, templateOf } from './task.js';
import { roomForVolumes, shareWithVolume, withVolume } from './volumes.js';
import { agentOfRequest, jobOfRequest } from '../../base/request-id.js';
import { reviewVolumes } from './volumes/review.js';

/** Bounds of one ACCEPT: its tasks, and the characters of their descriptions. The rest is offered again. */
const TASKS_PER_OFFER = 500;
const SIZE_PER_OFFER = 2 ** 23;

function jobOf({ jobs }: ControllerState, { request = '' }: OfferMessage): Job | undefined {
  return jobs.get(jobOfRequest(request));
}

function stamped({ leadership, findings }: ControllerState, { stored }: Job, task: TaskInfo): TaskInfo {
  return addStamp(task, stored, leadership, findings?.generation);
}

/** Uses or declines every offer. */
export function matchOffers(state: ControllerState, offers: readonly OfferMessage[], effects: ControllerEffects): void {
  const unused: OfferMessage[] = [];
  const gangs = new Map<string, OfferMessage[]>();
  for (const offer of offers) {
    if (offer.gang !== undefined) {
      gangs.set(offer.gang, [...(gangs.get(offer.gang) ?? []), offer]);
      continue;
    }
    const job = jobOf(state, offer);
    const launches = job === undefined || job.stored.spec.gang === true ? [] : tasksOn(state, job, offer, effects);
    if (launches.length > 0) {
      state.continuations.push({ type: 'launch', offerId: offer.id, launches });
      continue;
    }

    unused.push(offer);
    if (job !== undefined) state.changedDemand.add(job);
  }
  for (const own of gangs.values()) if (!launchGang(state, own, effects)) unused.push(...own);
  if (unused.length > 0) returnOffers(state, unused, effects);
}

/**
 * Declines unused offers. If their job is storing a launch, they are kept until that write ends. The launch may have
 * lost its offer, and the master would then repeat the new offer after every decline.
 */
function returnOffers(state: ControllerState, unused: readonly OfferMessage[], effects: ControllerEffects): void {
  const atOnce: OfferId[] = [];
  const afterWrite: OfferId[] = [];
  for (const offer of unused) {
    const isStoring = (jobOf(state, offer)?.counts.storing ?? 0) > 0;
    if (isStoring) afterWrite.push(offer.id);
    else atOnce.push(offer.id);
  }

  // First report the agents that jobs could not use, so that they are not offered again.
  stateDemand(state, effects);
  decline(state, atOnce, effects);
  if (afterWrite.length > 0) state.continuations.push({ type: 'decline', offerIds: afterWrite });
}

/** Launches all instances of a job on the offers of a gang. Returns false if it launches none. */
function launchGang(state: ControllerState, offers: readonly OfferMessage[], effects: ControllerEffects): boolean {
  const [{ request = '', allocationInfo }] = offers as [OfferMessage];
  const job = state.jobs.get(request);
  if (job?.stored.spec.gang !== true) return false;
  state.changedDemand.add(job);
  if (!isStartable(job) || roleOf(job) !== (allocationInfo?.role ?? '*')) return false;
  const ranks = placeGang(state, job, offers, {
    shareOf: ({ instance, offer }, left) => shareWithVolume(state, instance, offer.agentId, left),
    unusable: (agentId) => exclude(state, job, agentId, effects),
  });
  if (ranks === null) return false;
  const variablesOf = gangVariables(job, ranks);
  const tasks = ranks.map(({ instance, offer, share }) => {
    const env = variablesOf(instance.index);
    beginLaunch(state, instance, offer, share);
    return stamped(state, job, taskOf(instance, share, state.master, offer.hostname, env));
  });
  state.continuations.push({ type: 'launch-gang', offerIds: offers.map(({ id }) => id), tasks });
  return true;
}

/** How many more instances `maxPerAgent` allows. Those that stop count, and so does the old task of a `ready` one. */
function roomOn(job: Job, { agentId, request }: OfferMessage): number {
  const { stored, instances } = job;
  let { maxPerAgent: room = Infinity } = stored.spec;
  if (room < Infinity) for (const instance of instances.values()) if (instance.task?.agentId === agentId) room--;

  return request === stored.spec.name ? Math.min(room, roomForVolumes(job, agentId)) : room;
}

/**
 * An additional instance of an update leaves its turn to a regular one that waits. If it took the last free place, it
 * would serve there until the regular one is healthy, which could then never start.
 */
function regularFirst(instance: Instance): Instance {
  const { job } = instance;
  if (job.surge === 0 || isRegular(job, instance.index)) return instance;
  for (const other of job.ready) if (isRegular(job, other.index)) return other;
  return instance;
}

/** An instance that an update has stopped gets its place back before one that has lost its agent. */
function strandedLast(state: ControllerState, instance: Instance): Instance {
  const { job } = instance;
  if (!state.updating.has(job) || isBound(job.stored.spec) || !isStranded(state, instance)) return instance;

  return [...job.ready].find((other) => isRegular(job, other.index) && !isStranded(state, other)) ?? instance;
}

/** The first instance of a request that is `ready`. What a range has left keeps its turn, although it waits anew. */
function firstReady({ placement, instances, released }: Job, request: string): Instance | undefined {
  const isReady = (one: Instance): boolean => one.phase === 'ready' && one.requestId === request;
  const waits = (one: Instance): boolean =>
    (one.phase === 'ready' || one.phase === 'queued') && instances.get(one.index) === one;

  while (released?.[0] !== undefined && !waits(released[0])) released.shift();

  const next = released?.[0];
  return next !== undefined && isReady(next) ? next : placement.waiting.get(request)?.first(isReady);
}

function tasksOn(state: ControllerState, job: Job, offer: OfferMessage, effects: ControllerEffects): Launch[] {
  reviewVolumes(state, job, effects);
  const { spec } = job.stored;
  if (!isStartable(job) || roleOf(job) !== (offer.allocationInfo?.role ?? '*')) return [];

  if (withholdsVolumes(state, job) && agentOfRequest(offer.request!) === null) return [];

  // The scheduler made this offer before it knew that the agent fails, so it must decide again.
  if (isNewlyFailing(state, offer.agentId)) return [];

  const room = mayRunOn(templateOf(spec), offer) ? Math.min(roomOn(job, offer), TASKS_PER_OFFER) : 0;
  const tasks: Launch[] = [];
  let left = resourcesFromMessages(offer.resources);

  // Instances without ports or volumes take equal shares, and their tasks then have the same objects.
  const isPlain = (templateOf(spec).ports?.length ?? 0) === 0 && spec.volume === undefined && spec.everyAgent !== true;
  let last: ReturnType<typeof shareWithVolume> = null;
  let made: MadeTask | null = null;
  for (let asking = firstReady(job, offer.request!); asking !== undefined; asking = firstReady(job, offer.request!)) {
    const instance: Instance = strandedLast(state, regularFirst(asking));
    const hasRoom = tasks.length < room && (tasks.length === 0 || tasks.length * sizeOf(spec) <= SIZE_PER_OFFER);
    const isSameShare: boolean = last !== null && isPlain && left.contains(last.resources);
    const share: ReturnType<typeof shareWithVolume> = !hasRoom
      ? null
      : isSameShare
        ? last
        : shareWithVolume(state, instance, offer.agentId, left);
    if (share === null && tasks.length === 0) exclude(state, job, offer.agentId, effects);
    if (share === null) break;

    last = share;
    left = left.minus(share.resources).minus(share.disk);
    beginLaunch(state, instance, offer, share);

    const sibling: TaskInfo | null = isSameShare ? siblingTaskOf(instance, made!) : null;
    const task: TaskInfo = sibling ?? stamped(state, job, taskOf(instance, share, state.master, offer.hostname));
    if (sibling === null) made = { instance, task };
    tasks.push(withVolume(state, instance, withRange(state, instance, task), share.disk));
  }
  return tasks;
}

/** Gives an instance its next task. */
function beginLaunch(
  state: ControllerState,
  instance: Instance,
  offer: OfferMessage,
  share: Share,
): asserts instance is LaunchedInstance {
  const { job, index } = instance;
  const { spec, revision } = job.stored;
  noteAbandonedTask(state, instance);
  const task = newTask(state, `${spec.name}.${index}.${nextSequence(state).toString(36)}` as TaskId, offer.agentId);
  state.hostnames.set(offer.agentId, offer.hostname);
  job.vacancies?.delete(offer.agentId);
  instance.revision = revision;
  instance.generation = state.findings?.generation;
  instance.size = layoutOf(spec) === null ? null : quantitiesToRecord(share.resources.scalarQuantities());
  task.isChecked = spec.health !== undefined;
  if (hasHealth(spec)) {
    const ports = Object.fromEntries((spec.ports ?? []).map((name, i) => [name, share.ports[i]!]));
    task.address = { hostname: offer.hostname, ports };
  }
  setPhase(state, instance, 'storing', task);

  const isNoted = !isService(spec) && spec.requeue === false;
  if (isNoted) addMark(state, job, { type: 'launched', taskId: task.id, agentId: task.agentId });
  state.changedInstances.add(instance);
}
