/** Which instances an update leaves out because their machines are dead, and how many it must keep healthy. */
import { awaitsAgent, isStranded } from './lost-agents.js';
import { maxSurgeOf, maxUnavailableOf } from './policies.js';
import { type ControllerState, type Instance, isRegular, type Job, wantedCount } from './state.js';

/**
 * When an update stops waiting for stranded instances. Until then their agents may return, or their replacements start.
 * An instance of a service on every agent has no replacement.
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

/** The instances beyond `count` that keep their indices on dead machines. They do not count against `maxSurge`. */
export function deadExtras(state: ControllerState, job: Job): ReadonlySet<Instance> {
  if (state.nowMs < giveUpMsOf(state, job)) return new Set();

  return new Set([...job.instances.values()].filter((one) => !isRegular(job, one.index) && awaitsAgent(state, one)));
}

/** How many indices from `count` on an update needs, so that `additional` of them are not dead. */
export function surgeFor(job: Job, additional: number, dead: ReadonlySet<Instance>): number {
  let surge = 0;
  for (let usable = 0; usable < additional; surge++) {
    const instance = job.instances.get(wantedCount(job) + surge);
    if (instance === undefined || !dead.has(instance)) usable++;
  }
  return surge;
}

/**
 * The healthy instances without which a service is down. Those with volumes may form a quorum, as those of etcd do. A
 * daemon without ports serves only its own machine, so its last instance matters no more than its first.
 */
function essentialCount(job: Job, deadCount: number): number {
  const { volume, everyAgent, ports = [] } = job.stored.spec;
  const count = wantedCount(job);
  const majority = Math.floor(count / 2) + 1;
  if (volume !== undefined && count - deadCount >= majority) return majority;

  return everyAgent === true && ports.length === 0 ? 0 : 1;
}

/** Dead instances do not count against `maxUnavailable`, unless the service would then be down. */
export function minHealthyOf(job: Job, deadCount: number): number {
  const usual = wantedCount(job) - maxUnavailableOf(job.stored.spec);
  return Math.max(usual - deadCount, Math.min(usual, essentialCount(job, deadCount)));
}

/** Why an update may stop none of its old instances, however healthy the others are; null if it may. */
export function blockedUpdateText(state: ControllerState, job: Job): string | null {
  const { spec, revision } = job.stored;
  if (!state.updating.has(job) || maxSurgeOf(spec) > 0 || spec.gang === true) return null;

  const dead = deadInstances(state, job);
  const [first] = dead;
  const living = wantedCount(job) - dead.size;
  const hasOld = [...job.instances.values()].some((one) => one.phase === 'running' && one.revision < revision);
  if (first === undefined || !hasOld || minHealthyOf(job, dead.size) < living) return null;

  const rest = living === 1 ? 'no healthy instance' : 'no majority';
  const hint = `to update anyway, set update.maxUnavailable to ${dead.size + 1}`;
  return `instance ${first.index} is unreachable, and stopping another one would leave ${rest}; ${hint}`;
}
