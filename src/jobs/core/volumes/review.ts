/**
 * Which of the volumes under its name a job has (docs/operate/backup.md). No rule here compares times.
 *
 * 1. A job leaves a volume that it has recorded only if a user chooses another, destroys it, or marks its agent gone.
 * 2. An index without a volume takes the kept one, or waits for it. It gets a new one only if there is none.
 * 3. Any other volume of an index is a rival, unless a user has given it up. A job with a rival is held and unlisted.
 */
import { isTerminal } from '../../../protocol/messages/task.js';
import type { StoredVolume } from '../../../protocol/stored/jobs.js';
import { volumeIdsIn } from '../../../resources/task-resources.js';
import type { ControllerEffects } from '../events.js';
import { notify } from '../notify.js';
import { isLost } from '../policies.js';
import { type FoundTask, foundTasks, isChangedSince } from '../restore/findings.js';
import { isKnownLaunch, stampIn } from '../restore/task-stamp.js';
import { mayAdopt } from '../restore/unadopted.js';
import { amend, type ControllerState, type Job, roleOf } from '../state.js';
import { continueUpdateSoon } from '../update.js';
import { idOf, setVolumes, withOutdated } from '../volumes.js';
import { outdatedIn } from './labels.js';
import { keepLaterVersion } from './later-versions.js';
import { type NamedVolume, printVolume } from './named-volumes.js';
import { rivalsText } from './texts.js';

/** REQUIRES: its agent has reported it. */
export function storedVolumeOf({ index, agentId, report }: NamedVolume): StoredVolume {
  const { resource, principal } = report!;
  const reservation = resource.reservations?.at(-1);
  const reserved = reservation?.type === 'DYNAMIC' && (reservation.principal ?? null) === principal;
  return { index, agentId, resource, reserved, exists: true };
}

export function isVolume(named: NamedVolume, stored: StoredVolume): boolean {
  return named.id === idOf(stored) && named.agentId === stored.agentId;
}

/** Whoever may take over a job may take its volumes. */
export function mayTake(state: ControllerState, { report, role }: NamedVolume): boolean {
  return report !== null && mayAdopt(state, { principal: report.principal, role });
}

/** The running tasks that a job may yet adopt. */
function lostTasks({ findings }: ControllerState, name: string): FoundTask['task'][] {
  const tasks = findings === null ? [] : foundTasks(findings, name).filter(({ isKnown }) => !isKnown);
  return tasks.map(({ task }) => task).filter(({ id, state }) => !isTerminal(state) && !findings!.decided.has(id));
}

/**
 * Releases until 0.7.0 recorded no outdated volumes. If their task still runs, the job has left the idle volumes that
 * the same agent has from them, as in the migration of a registry. Another agent proves nothing: the job may have moved
 * there while this one was cut off.
 */
function leftByFormerRelease(state: ControllerState, job: Job, volume: NamedVolume, all: readonly NamedVolume[]) {
  const isServing = lostTasks(state, job.stored.spec.name).some(
    (task) =>
      task.state === 'TASK_RUNNING' &&
      stampIn(task.extras.labels).leadership === null &&
      volumeIdsIn(task.resources).includes(volume.id),
  );
  const isLeft = ({ id, agentId, report }: NamedVolume): boolean =>
    agentId === volume.agentId && report?.use === undefined && !state.volumes.isMounted(agentId, id);
  return isServing ? all.filter(isLeft).map(({ id }) => id) : [];
}

/** The candidates that no other one has outdated. If users have chosen back and forth, nothing decides. */
function latestOf(candidates: readonly NamedVolume[], outdatedByJob: readonly string[]): readonly NamedVolume[] {
  const outdated = [...outdatedByJob, ...candidates.flatMap(({ report }) => outdatedIn(report?.use?.labels))];
  const latest = candidates.filter(({ id }) => !outdated.includes(id));
  return latest.length > 0 ? latest : candidates;
}

/** `candidates`: all of its index. Those that it does not outdate become its rivals. */
function take(state: ControllerState, job: Job, volume: NamedVolume, candidates: readonly NamedVolume[]): void {
  const { stored } = job;
  const { use } = volume.report!;
  const left = candidates.length === 1 ? [] : leftByFormerRelease(state, job, volume, candidates);
  const latest = latestOf(candidates, [...(stored.outdatedVolumes ?? []), ...left]);
  const isLatest = (id: string): boolean => id === volume.id || latest.some((one) => one.id === id);
  const outdated = withOutdated(stored, [...outdatedIn(use?.labels), ...left]) ?? [];
  const others = outdated.filter((id) => !isLatest(id));
  amend(state, job, { outdatedVolumes: others.length === 0 ? undefined : others });

  // A user who has just described the job has also said which version applies.
  const seen = use !== undefined && isChangedSince(state.findings, stored) ? { seenUse: use.taskId } : {};
  setVolumes(state, job, [...(stored.volumes ?? []), { ...storedVolumeOf(volume), ...seen }]);
}

function obstacleText(state: ControllerState, volume: NamedVolume): string {
  const waits = `instance ${volume.index} waits for its kept volume ${printVolume(volume)}`;
  if (volume.report === null) {
    return `${waits}, whose agent is away; if that is lost for good, mete agent mark-gone ${volume.agentId} gives up the data`;
  }
  return mayTake(state, volume) ? '' : `${waits}, which belongs to another principal; use another name`;
}

function takeKept(state: ControllerState, job: Job, named: readonly NamedVolume[]): void {
  const { spec, volumes = [] } = job.stored;
  const recorded = new Set(volumes.map(({ index }) => index));
  const kept = named.filter(({ index }) => !recorded.has(index));
  const mounted = kept.length === 0 ? [] : lostTasks(state, spec.name).flatMap((task) => volumeIdsIn(task.resources));

  let obstacle = '';
  for (const index of new Set(kept.map((one) => one.index))) {
    const candidates = kept.filter((one) => one.index === index);
    const latest = latestOf(candidates, job.stored.outdatedVolumes ?? []);
    const inUse = [...latest, ...candidates].find((one) => mounted.includes(one.id) && mayTake(state, one));
    if (inUse === undefined && (isLost(spec) || !job.instances.has(index))) continue;

    const text =
      inUse === undefined ? latest.map((one) => obstacleText(state, one)).find((one) => one !== '') : undefined;
    if (text !== undefined) obstacle ||= text;
    else if (inUse !== undefined || !job.awaitsAgents) take(state, job, inUse ?? latest[0]!, candidates);
  }

  if ((job.awaitedVolume ?? '') !== obstacle) state.changedDemand.add(job);
  job.awaitedVolume = obstacle === '' ? undefined : obstacle;
}

/** After a restore, a job may have recorded a volume that was destroyed since, and an agent may have its successor. */
function forgetReplaced(state: ControllerState, job: Job, named: readonly NamedVolume[]): void {
  const { volumes = [] } = job.stored;
  const ids = new Set(state.volumes.of(job.stored.spec.name).map(({ id }) => id));
  const isReplaced = (own: StoredVolume): boolean =>
    own.exists === true &&
    !ids.has(idOf(own)) &&
    (state.volumes.hasReported(own.agentId) || state.gone.has(own.agentId)) &&
    named.some(({ index, id }) => index === own.index && job.stored.outdatedVolumes?.includes(id) !== true);
  const remaining = volumes.filter((own) => !isReplaced(own));
  if (remaining.length < volumes.length) setVolumes(state, job, remaining);
}

/** A user may have returned to an outdated volume in a history that the registry has lost. */
function reviveOutdated(state: ControllerState, job: Job, named: readonly NamedVolume[]): void {
  const { spec, volumes = [], outdatedVolumes: outdated } = job.stored;
  const { findings } = state;
  if (outdated === undefined || findings === null) return;

  const isRevived = ({ id, report }: NamedVolume): boolean => {
    const use = report?.use;
    if (use === undefined || !outdated.includes(id) || outdated.includes(use.taskId)) return false;

    const isChoice = volumes.some((own) => outdatedIn(use.labels).includes(idOf(own)));
    return isChoice && !isKnownLaunch(findings.known, spec.name, use.taskId, stampIn(use.labels));
  };
  const revived = named.filter(isRevived).map(({ id }) => id);
  if (revived.length > 0) amend(state, job, { outdatedVolumes: outdated.filter((id) => !revived.includes(id)) });
}

/** A rival stays one while its agent is away. */
function rivalsOf(state: ControllerState, job: Job, named: readonly NamedVolume[]): StoredVolume[] {
  const { volumes = [], rivalVolumes = [], outdatedVolumes = [] } = job.stored;
  const byIndex = new Map(volumes.map((own) => [own.index, own]));
  return named.flatMap((one) => {
    const own = byIndex.get(one.index);
    if (own === undefined || isVolume(one, own) || outdatedVolumes.includes(one.id)) return [];

    // The agent of the recorded volume may be about to report that it was destroyed.
    const isEarly = job.awaitsAgents && !state.volumes.hasReported(own.agentId);
    const known = rivalVolumes.find((rival) => isVolume(one, rival));
    return known ?? (mayTake(state, one) && !isEarly ? storedVolumeOf(one) : []);
  });
}

function noteRivals(state: ControllerState, job: Job, rivals: StoredVolume[], effects: ControllerEffects): void {
  const { spec, rivalVolumes: before = [] } = job.stored;
  if (rivals.length === before.length && rivals.every((one) => before.includes(one))) return;

  amend(state, job, { rivalVolumes: rivals.length === 0 ? undefined : rivals });
  state.changedServices.add(spec.name);
  job.progressMs = state.nowMs;
  if (rivals.length <= before.length) return continueUpdateSoon(state, job, effects);

  notify(state, job, 'failing', rivalsText(state, job));
  effects.push({ type: 'Log', level: 'error', text: 'job held: an index has two volumes', fields: { job: spec.name } });
}

/** Call it when a job or the agents have changed, and before a launch. */
export function reviewVolumes(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { spec } = job.stored;
  if ((spec.volume === undefined && !isLost(spec)) || state.jobs.get(spec.name) !== job) return;

  const named = state.volumes
    .of(spec.name)
    .filter(({ role, report }) => role === roleOf(job) && report?.isOfJob !== false);
  forgetReplaced(state, job, named);
  takeKept(state, job, named);
  reviveOutdated(state, job, named);
  noteRivals(state, job, rivalsOf(state, job, named), effects);
  keepLaterVersion(state, job, named, effects);
}
