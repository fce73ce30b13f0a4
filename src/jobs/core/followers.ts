/** Releases blocked instances whose conditions are met, and with `stopIfUnmet` ends what can no longer start. */
import { commonObstacleOf, obstaclesOf } from './after-instances.js';
import { directBlockerOf, followersOf } from './after.js';
import { describeEnd, setCancelled, setPhase } from './instances.js';
import { stopJob } from './lifecycle.js';
import { amend, type ControllerState, type Instance, type Job } from './state.js';

export function hasFollowersToCheck({ progressed, uncheckedFollowers }: ControllerState): boolean {
  return progressed.size + uncheckedFollowers.size > 0;
}

export function checkFollowers(state: ControllerState): void {
  for (const instance of state.progressed) {
    state.progressed.delete(instance);
    for (const follower of followersOf(state, instance.job)) passProgress(state, instance, follower);
  }

  for (const job of state.uncheckedFollowers) {
    state.uncheckedFollowers.delete(job);
    if (state.jobs.get(job.stored.spec.name) === job) checkFollower(state, job);
  }
}

/** Looks only at what this instance can change, since both jobs may be large arrays. */
function passProgress(state: ControllerState, { job, index }: Instance, follower: Job): void {
  if (!follower.isHeld && follower.counts.blocked === 0) return;

  for (const condition of follower.stored.spec.afterInstances ?? []) {
    if (condition.job !== job.stored.spec.name) continue;

    const own = follower.instances.get(index);
    if (condition.index === index) state.uncheckedFollowers.add(follower);
    else if (condition.index === undefined && own !== undefined) checkInstances(state, follower, [own]);
  }
}

function checkFollower(state: ControllerState, job: Job): void {
  const { isHeld, counts, instances, stored } = job;
  if (job.awaitsAgents) return;

  const isUnstarted = isHeld || (counts.blocked > 0 && counts.blocked === instances.size);
  const mayStop = isUnstarted && stored.spec.stopIfUnmet === true;
  const blocker = mayStop ? (directBlockerOf(state, job) ?? commonObstacleOf(state, job)?.blocker ?? null) : null;

  if (blocker !== null) {
    stopJob(state, job);
    amend(state, job, { message: `it was stopped, since ${blocker}`, unmet: true });
  } else if (counts.blocked > 0) checkInstances(state, job, instances.values());
}

function checkInstances(state: ControllerState, job: Job, instances: Iterable<Instance>): void {
  const obstacleOf = obstaclesOf(state, job);
  for (const instance of instances) {
    if (instance.phase !== 'blocked') continue;

    const obstacle = obstacleOf(instance.index);
    if (obstacle === null) {
      setPhase(state, instance, 'ready');
      state.changedInstances.add(instance);
    } else if (obstacle.blocker !== null && job.stored.spec.stopIfUnmet === true) {
      instance.isCancelled = true;
      instance.isUnmet = true;
      setCancelled(state, instance);
      describeEnd(instance, `it was stopped, since ${obstacle.blocker}`);
    }
  }
}
