/** Which instances an update leaves out because their machines are dead, and how many it must keep healthy. */
import { awaitsAgent, isStranded, lastAgentOf } from './lost-agents.js';
import { maxSurgeOf, maxUnavailableOf } from './policies.js';
import { type ControllerState, type Instance, isRegular, type Job, wantedCount } from './state.js';

/** After the end of a task on a gone agent, a replacement that fits somewhere is placed within this time. */
const PLACEMENT_MS = 3000;

/**
 * When an update stops waiting for a stranded instance. Until then its agent may return, unless it is marked gone, or its
 * replacement may start. An instance of a service on every agent has no replacement.
 */
function giveUpMsOf({ deadAfterMs, gone }: ControllerState, instance: Instance): number {
  const { job, ended } = instance;
  if (job.stored.spec.everyAgent === true) return 0;

  return gone.has(lastAgentOf(instance)!) ? (ended?.endedMs ?? 0) + PLACEMENT_MS : job.lossMs + deadAfterMs;
}

function strandedIn(state: ControllerState, job: Job): Instance[] {
  return [...job.instances.values()].filter((one) => isStranded(state, one));
}

/** When an update gives up its next instance; Infinity if it waits for none. */
export function nextGiveUpMs(state: ControllerState, job: Job): number {
  const times = strandedIn(state, job).map((one) => giveUpMsOf(state, one));
  return times.reduce((first, atMs) => (atMs > state.nowMs ? Math.min(first, atMs) : first), Infinity);
}

function givenUpIn(state: ControllerState, job: Job): Instance[] {
  return strandedIn(state, job).filter((one) => state.nowMs >= giveUpMsOf(state, one));
}

/** The instances that an update leaves out. Without any other, nothing could prove the new version. */
export function deadInstances(state: ControllerState, job: Job): ReadonlySet<Instance> {
  const dead = givenUpIn(state, job).filter((one) => isRegular(job, one.index));
  return new Set(dead.length < wantedCount(job) ? dead : []);
}

/** The instances beyond `count` that keep their indices on dead machines. They do not count against `maxSurge`. */
export function deadExtras(state: ControllerState, job: Job): ReadonlySet<Instance> {
  return new Set(givenUpIn(state, job).filter((one) => !isRegular(job, one.index) && awaitsAgent(state, one)));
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
  const fate = state.gone.has(lastAgentOf(first)!) ? 'has lost its agent' : 'is unreachable';
  return `instance ${first.index} ${fate}, and stopping another one would leave ${rest}; ${hint}`;
}

/** The way out for an update that has no room for any additional instance, and may stop no old one; else empty. */
export function surgeHint(state: ControllerState, job: Job): string {
  const { spec, revision } = job.stored;
  if (!state.updating.has(job) || job.surge === 0 || maxUnavailableOf(spec) > 0) return '';

  const all = [...job.instances.values()];
  const extras = all.filter(({ index }) => !isRegular(job, index));
  const hasOld = all.some((one) => one.phase === 'running' && one.revision < revision);
  if (!hasOld || extras.some((one) => one.phase !== 'ready' && !awaitsAgent(state, one))) return '';

  const also = spec.update?.maxUnavailable === 0 ? ' and update.maxUnavailable to 1' : '';
  return `; the update needs room for an additional instance; to update in place, set update.maxSurge to 0${also}`;
}
