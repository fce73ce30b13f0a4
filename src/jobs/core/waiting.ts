/** Waiting instances: their earliest start, the limit on parallel ones, and services that cannot be placed. */
import { msOf } from '../../framework/task/core/template.js';
import type { ControllerEffects } from './events.js';
import { setPhase } from './instances.js';
import { FAILING_MS, notifyFailing } from './notify.js';
import { beginMsOf, isService, progressDeadlineOf } from './policies.js';
import { type ControllerState, type Job, timeOfDayMs } from './state.js';
import { timerOf } from './timers.js';
import { delayOf } from './update.js';
import { hasDoubtfulVolume } from './volumes.js';
import { reviewVolumes } from './volumes/review.js';

/** A service reports an instance that has waited for resources or its agent this long, or `progressDeadline`. */
const UNPLACED_MS = 30_000;

/** Looks at the jobs whose instances have changed in this event. */
export function checkWaiting(state: ControllerState, effects: ControllerEffects): void {
  for (const job of state.touched) {
    if (isService(job.stored.spec)) watchPlacement(state, job, effects);
    else if (job.stored.spec.gang !== true) limitParallelism(state, job);
    reviewVolumes(state, job, effects);
    if (!job.awaitsAgents && hasDoubtfulVolume(state, job)) effects.push({ type: 'ListAgents' });
  }

  // This runs for each event. `clear` would allocate its new table in the old generation.
  state.touched = new Set();
}

/** Notes whether the time of `notBefore` has come, and otherwise waits for it. */
export function awaitBegin(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { spec } = job.stored;
  const leftMs = beginMsOf(spec) - timeOfDayMs(state);
  if (job.isEarly !== leftMs > 0) state.changedDemand.add(job);
  job.isEarly = leftMs > 0;
  if (job.isEarly) effects.push({ type: 'SetTimer', timer: timerOf('begin', spec.name), atMs: state.nowMs + leftMs });
}

/** Lower indices start first. Instances in their backoff count; running ones are not stopped for a lower limit. */
function limitParallelism(state: ControllerState, job: Job): void {
  const { instances, counts, ready, queued, released = [] } = job;
  const { parallelism = Infinity } = job.stored.spec;
  const idle = counts.succeeded + counts.failed + counts.queued + counts.blocked;
  let free = parallelism - (instances.size - idle - counts.trailing);
  if (free < 0 && ready.size > 0) {
    for (const instance of [...ready].slice(free)) setPhase(state, instance, 'queued', instance.task);
  }
  if (free <= 0 || queued.size === 0) return;
  while (free > 0 && released.length > 0) {
    const instance = released.shift()!;
    if (!queued.has(instance)) continue;
    setPhase(state, instance, 'ready', instance.task);
    free--;
  }
  for (const instance of queued) {
    if (free-- <= 0) break;
    setPhase(state, instance, 'ready', instance.task);
  }
}

function watchPlacement(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { spec } = job.stored;
  const isWaiting = job.ready.size + job.counts.unreachable > 0;
  if (!isWaiting) job.unplacedMs = null;
  if (!isWaiting || job.unplacedMs !== null) return;
  job.unplacedMs = state.nowMs + Math.min(UNPLACED_MS, msOf(progressDeadlineOf(spec)));
  effects.push({ type: 'SetTimer', timer: timerOf('unplaced', spec.name), atMs: job.unplacedMs });
}

export function unplacedTimerFired(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { spec, onTrial } = job.stored;
  const instance = [...job.instances.values()].find(({ phase }) => phase === 'ready' || phase === 'unreachable');
  if (instance === undefined || state.nowMs < (job.unplacedMs ?? Infinity)) return;
  // A version on trial reports its rollback.
  if (onTrial !== true) notifyFailing(state, job, `instance ${instance.index} ${delayOf(state, instance) ?? ''}`);
  job.unplacedMs = state.nowMs + FAILING_MS;
  effects.push({ type: 'SetTimer', timer: timerOf('unplaced', spec.name), atMs: job.unplacedMs });
}
