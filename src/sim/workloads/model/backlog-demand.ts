/**
 * What a backlog waits for, as stated demand: one request for all equal tasks. A gang has a request of its own, and so
 * has each job if durations are stated.
 */
import { MAX_DURATION_MS, MAX_REQUESTS } from '../../../allocator/demand/demand-checks.js';
import type { DemandRequestMessage } from '../../../protocol/messages/demand.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import { type MilliNeeds, offeredBy, roomFor, takeTask } from '../../../resources/offered.js';
import { type AssignedTask, type Backlog, MAX_BATCHES_SCANNED, type Waiting } from './backlog.js';
import { isGang, type OfferBehavior } from './workload.js';

/** Later tasks are stated when these are launched. */
const MAX_BATCHES = 1000;
const GANGS_AHEAD = 8;

/** The tasks of one request that are not launched yet. */
export interface StatedTasks {
  readonly needs: MilliNeeds;
  readonly priority: number;
  /** Null: the request is for the tasks of any number of jobs. */
  readonly job: Waiting | null;
  left: number;
}

function isEqual(a: MilliNeeds, b: MilliNeeds): boolean {
  return a === b || (a.cpus === b.cpus && a.mem === b.mem && a.gpus === b.gpus);
}

function hasOwnRequest({ batch }: Waiting, { statesDurations = false }: OfferBehavior): boolean {
  return statesDurations || isGang(batch);
}

/** Without durations requests are met in their order, so more gangs would only make each demand larger. */
function statedJobsOf({ statedJobs, statesDurations = false }: OfferBehavior): number {
  return statedJobs ?? (statesDurations ? MAX_REQUESTS : GANGS_AHEAD);
}

/** Only sizes are stated that `takeForOffer` considers: offers for others would be declined, and made again. */
export function demandOfBacklog({ waiting }: Backlog, behavior: OfferBehavior): StatedTasks[] {
  const requests: StatedTasks[] = [];
  const bySize = new Map<string, StatedTasks>();
  for (let i = 0; i < waiting.length && i < MAX_BATCHES; i++) {
    const job = waiting[i]!;
    const { needs, left, priority } = job;
    if (hasOwnRequest(job, behavior)) {
      if (i >= statedJobsOf(behavior)) break;
      requests.push({ needs, priority, job, left });
      continue;
    }
    const key = `${needs.cpus} ${needs.mem} ${needs.gpus} ${priority}`;
    const stated = bySize.get(key);
    if (stated !== undefined) stated.left += left;
    else if (i < MAX_BATCHES_SCANNED) {
      const request = { needs, priority, job: null, left };
      bySize.set(key, request);
      requests.push(request);
    }
  }
  return requests;
}

export function requestOf(stated: StatedTasks, behavior: OfferBehavior): DemandRequestMessage {
  const { statesDurations = false, takesPorts = false } = behavior;
  const { needs, priority, job, left: count } = stated;
  const resources: Record<string, number> = takesPorts ? { ports: 1 } : {};
  for (const [name, milli] of Object.entries(needs)) if (milli > 0) resources[name] = milli / 1000;
  const request: DemandRequestMessage = { resources, count };
  if (priority !== 0) request.priority = priority;
  if (job === null) return request;
  const { lengthMs, statedMs = lengthMs, near } = job.batch;
  if (statesDurations && statedMs <= MAX_DURATION_MS) {
    request.durationMs = Math.max(1, statedMs);
    request.id = String(job.id);
  }
  return isGang(job.batch) ? { ...request, gang: true, ...(near === undefined ? {} : { near }) } : request;
}

function countStated(stated: readonly StatedTasks[]): number {
  return stated.reduce((sum, request) => sum + (request.job ?? request).left, 0);
}

/** Whether more tasks should be stated: all stated ones are launched, or half of the jobs while others wait behind. */
export function isRunningOut(stated: readonly StatedTasks[], { waiting }: Backlog): boolean {
  const open = stated.filter((request) => (request.job ?? request).left > 0).length;
  return open === 0 || (stated[0]!.job !== null && 2 * open <= stated.length && open < waiting.length);
}

/** Whether the demand must be stated again for the tasks that were added at this place of the backlog. */
export function isUnstated(
  stated: readonly StatedTasks[],
  { waiting, count }: Backlog,
  place: number,
  behavior: OfferBehavior,
): boolean {
  const added = waiting[place]!;
  if (hasOwnRequest(added, behavior)) return place < statedJobsOf(behavior);
  // A few new tasks behind many equal ones are stated later: a demand for each would cost more than the tasks.
  if (2 * countStated(stated) <= Math.min(count, MAX_BATCHES)) return true;
  const isAlike = ({ needs, priority, job, left }: StatedTasks): boolean =>
    left > 0 && job === null && priority === added.priority && isEqual(needs, added.needs);
  return place < MAX_BATCHES_SCANNED && !stated.some(isAlike);
}

/**
 * Counts the tasks launched on an offer. The master counts the tasks for which it made the offer. Returns false if
 * these may be others, so that it would wait for too few tasks of some size.
 */
export function countLaunched(
  stated: readonly StatedTasks[],
  offer: OfferMessage,
  launched: readonly AssignedTask[],
): boolean {
  if (stated.some(({ job }) => job !== null)) return false;
  const counts = stated.map(({ needs, priority }) => {
    return launched.filter((task) => isEqual(task.needs, needs) && (task.batch.priority ?? 0) === priority).length;
  });
  const isUniform = stated.length === 1 && launched.length > 0 && counts[0] === launched.length;
  const offered = isUniform ? null : offeredBy(offer);
  let isAsOffered = true;
  for (const [i, request] of stated.entries()) {
    const { needs, left } = request;
    if (offered !== null) {
      const tasks = Math.min(left, roomFor(offered, needs));
      takeTask(offered, { cpus: tasks * needs.cpus, mem: tasks * needs.mem, gpus: tasks * needs.gpus });
      if (tasks > counts[i]!) isAsOffered = false;
    }
    request.left = Math.max(0, left - counts[i]!);
  }
  return isAsOffered;
}
