/** Which instances an update leaves out because their machines are dead, and how many it must keep healthy. */
import { isStranded } from './lost-agents.js';
import { maxUnavailableOf } from './policies.js';
import { type ControllerState, type Instance, isRegular, type Job, wantedCount } from './state.js';

/**
 * When an update stops waiting for stranded instances. Until then their agents may return, or their replacements start.
 * An instance of a service on every agent has no replacement, and stands in for no other.
 */
export function giveUpMsOf({ deadAfterMs }: ControllerState, { stored, lossMs }: Job): number {
  return stored.spec.everyAgent === true ? 0 : lossMs + deadAfterMs;
}

/** The instances that an update leaves out. Without any other, nothing could prove the new version. */
export function deadInstances(state: ControllerState, job: Job): ReadonlySet<Instance> {
  if (state.nowMs < giveUpMsOf(state, job)) return new Set();

  const stranded = [...job.instances.values()].filter((one) => isRegular(job, one.index) && isStranded(state, one));
  return new Set(stranded.length < wantedCount(job) ? stranded : []);
}

/**
 * Dead instances do not count against `maxUnavailable`. But instances with volumes may form a quorum, as those of etcd
 * do. So they keep a living majority, unless `maxUnavailable` itself permits less.
 */
export function minHealthyOf(job: Job, deadCount: number): number {
  const { spec } = job.stored;
  const count = wantedCount(job);
  const usual = count - maxUnavailableOf(spec);
  const majority = Math.floor(count / 2) + 1;
  const hasQuorum = spec.volume !== undefined && count - deadCount >= majority;

  return hasQuorum ? Math.max(usual - deadCount, Math.min(usual, majority)) : usual - deadCount;
}

/** Why an update may stop none of its old instances, however healthy the others are; null if it may. */
export function quorumText(state: ControllerState, job: Job): string | null {
  const { spec, revision } = job.stored;
  if (spec.volume === undefined) return null;

  const dead = deadInstances(state, job);
  const [first] = dead;
  const hasOld = [...job.instances.values()].some((one) => one.phase === 'running' && one.revision < revision);
  if (first === undefined || !hasOld || minHealthyOf(job, dead.size) < wantedCount(job) - dead.size) return null;

  const hint = `to update anyway, set update.maxUnavailable to ${dead.size + 1}`;
  return `instance ${first.index} is unreachable, and stopping another one would leave no majority; ${hint}`;
}
