/** Jobs as the HTTP API shows them. */
import type {
  InstanceView,
  JobState,
  JobSummary,
  JobView,
  RunView,
  ServiceView,
  VersionView,
  VolumeView,
} from '../../protocol/job-responses.js';
import { changeOf } from '../../protocol/job-changes.js';
import { viewExit } from '../../protocol/messages/command-exit.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { resource } from '../../protocol/messages/common.js';
import type { StoredRun, StoredVolume } from '../../protocol/stored/jobs.js';
import { toV1Json } from '../../protocol/v1/json.js';
import { blockedBy, describeObstacle } from './after-instances.js';
import { blockerOf, obstacleFor } from './after.js';
import { blockedUpdateText } from './availability.js';
import { changedFields } from './changed-fields.js';
import { restartsOf } from './ended-task.js';
import { expectedCount, healthyCount, isKnownHealthy, isStranded, lastAgentsLost } from './lost-agents.js';
import { misplacedText } from './misplaced.js';
import { FAILING_MS } from './notify.js';
import { hasHealth, isLost, isOutdated, isService } from './policies.js';
import { listedTaskId, rangeObstacleOf } from './ranges.js';
import { withheldVolumeText } from './volumes/first-volumes.js';
import { unadoptedText } from './restore/unadopted.js';
import { retryOf } from './retry.js';
import {
  type ControllerState,
  type Instance,
  isBetweenRuns,
  isOver,
  type Job,
  lastRunOf,
  type Phase,
  wantedCount,
} from './state.js';
import { unreportedStops } from './stops.js';
import { delayOf, lacksAgents, overdueText, placeText } from './update.js';
import { previousOf } from './versions.js';
import { idOf } from './volumes.js';
import { outdatedText } from './volumes/later-versions.js';
import { keptSizeText, rivalsText, unusedVolumesText } from './volumes/texts.js';

const STATES: Readonly<Record<Phase, string>> = {
  blocked: 'WAITING',
  queued: 'WAITING',
  ready: 'WAITING',
  delayed: 'BACKOFF',
  storing: 'STARTING',
  trailing: 'STARTING',
  starting: 'STARTING',
  running: 'RUNNING',
  unreachable: 'UNREACHABLE',
  stopping: 'STOPPING',
  succeeded: 'SUCCEEDED',
  failed: 'FAILED',
  stopped: 'STOPPED',
};

export function stateOf(state: ControllerState, job: Job): JobState {
  const { updating } = state;
  const { counts, stored } = job;
  const { spec } = stored;
  if (stored.stopped === true) return isOver(job) ? 'STOPPED' : 'STOPPING';
  if (isBetweenRuns(job)) return 'SCHEDULED';
  if (isOver(job) && !isService(spec)) return counts.failed > 0 ? 'FAILED' : 'SUCCEEDED';
  if (job.isHeld || (lacksAgents(job) && !updating.has(job))) return 'WAITING';
  if ((updating.has(job) && !isOutdated(spec)) || stored.pending !== undefined) return 'UPDATING';
  const launched = counts.running + counts.starting + counts.storing;
  // A new leader takes the health of instances from the registry, before their agents have confirmed that they run.
  const up = spec.health === undefined ? counts.running : Math.min(job.healthy, counts.running);
  if (isService(spec)) return up >= expectedCount(state, job) ? 'RUNNING' : launched > 0 ? 'STARTING' : 'WAITING';
  // The indices of a range run before they are reported.
  const hasRanges = (job.rangeSize ?? 1) > 1 && launched > 0;
  return counts.running > 0 || hasRanges ? 'RUNNING' : launched > 0 ? 'STARTING' : 'WAITING';
}

/** An instance that crashes some seconds after each start is healthy in between. */
const SETTLING_MS = 120_000;

/** Whether an instance of a service keeps crashing, and has not run well since. */
export function isFailing({ nowMs }: ControllerState, job: Job): boolean {
  const { crash, stored, healthy } = job;
  if (crash === null || !isService(stored.spec) || stored.stopped === true) return false;
  return nowMs - crash.atMs < (healthy < wantedCount(job) ? FAILING_MS : SETTLING_MS);
}

/** Whether a service that has served has no healthy instance. The gap in an update of a single one does not count. */
export function isDown(state: ControllerState, job: Job): boolean {
  const { stored, healthy, instances } = job;
  if (!isService(stored.spec) || stored.stopped === true || healthy > 0) return false;
  if (wantedCount(job) === 0) return lastAgentsLost(state, job) > 0;

  const all = [...instances.values()];
  if (all.some((instance) => instance.silent !== null || isStranded(state, instance))) return true;

  const hasRun = all.some(({ ended, task }) => ended !== null || task?.healthyMs != null);
  const isInGap = state.updating.has(job) && !isOutdated(stored.spec);
  return hasRun && stored.wasHealthy === true && !isInGap;
}

/** How often the current instances of a job have started again. */
function restartsIn({ instances }: Job): number {
  return [...instances.values()].reduce((sum, instance) => sum + restartsOf(instance), 0);
}

/** How an instance failed that does not run, for jobs that are not as they should be. */
export function failureIn({ counts, instances }: Job): string {
  if (counts.failed + counts.delayed === 0) return '';
  let consequence = '';
  for (const { phase, index, message, failedWith } of instances.values()) {
    if ((phase !== 'failed' && phase !== 'delayed') || message === '') continue;
    if (failedWith === null) return `instance ${index}: ${message}`;
    consequence ||= `instance ${index}: ${message}`;
  }
  return consequence;
}

/** What `mete why` cannot know: limits on the agent, what an update waits for, or why an instance is not healthy. */
function delayIn(state: ControllerState, job: Job): string {
  const blocked = blockedUpdateText(state, job);
  if (blocked !== null) return blocked;

  const { updating, agents } = state;
  const { health, gpuModel } = job.stored.spec;
  const [waiting] = job.ready;
  if (waiting !== undefined && placeText(state, waiting) !== '') {
    return `instance ${waiting.index} ${delayOf(state, waiting)!}`;
  }
  const isUpdating = updating.has(job);
  const mayLackGpu = gpuModel !== undefined && job.counts.starting > 0;
  const mayAwait = isUpdating || (isService(job.stored.spec) && job.counts.starting > 0);
  if (!mayAwait && !mayLackGpu && (health === undefined || job.healthy >= job.counts.running)) return '';
  for (const instance of job.instances.values()) {
    const { task } = instance;
    const isDelayed = isUpdating || (task?.healthError ?? '') !== '' || (mayLackGpu && instance.phase === 'starting');
    const delay = isDelayed ? delayOf(state, instance) : null;
    if (delay !== null) return `instance ${instance.index} ${delay}`;
    const isAwaited = task !== null && agents?.get(task.agentId)?.status === 'absent';
    if (mayAwait && isAwaited) return `instance ${instance.index} waits for its agent to reregister`;
  }
  return '';
}

/** Whether a job starts no instances until a user acts, although no user has stopped or held it. */
export function isRefused({ timeZones, rejection }: ControllerState, { refusal, stored }: Job): boolean {
  const { spec, message } = stored;
  const isHeldByRestore = isService(spec)
    ? isOutdated(spec) || isLost(spec)
    : spec.hold === true && message !== undefined;

  return (
    isHeldByRestore ||
    stored.rivalVolumes !== undefined ||
    refusal !== '' ||
    rejection !== '' ||
    timeZones(spec.timezone ?? 'UTC') === null
  );
}

/** What keeps the whole job from starting instances; null if nothing does. */
function standstillOf(state: ControllerState, job: Job): string | null {
  const { name, notBefore, timezone = 'UTC' } = job.stored.spec;
  if (job.stored.stopped === true && unreportedStops(job).length > 0) {
    return 'its stop is pending: it may run on an agent that has not reported since the restore';
  }
  if (job.stored.rivalVolumes !== undefined) return rivalsText(state, job);
  if (isLost(job.stored.spec)) {
    const hint = isOver(job) ? failureIn(job) : 'it starts no instance until it is submitted again';
    return `a restore has lost its description${hint === '' ? '' : `; ${hint}`}`;
  }
  if (isOutdated(job.stored.spec)) return outdatedText(name);
  if (job.refusal !== '' && !isOver(job)) return `it cannot start instances: ${job.refusal}`;
  if (state.rejection !== '') return `the master rejects the framework: ${state.rejection}`;
  if (state.timeZones(timezone) === null) return `this master does not know the time zone ${timezone}`;
  if (job.stored.spec.hold === true && !isOver(job)) {
    const { message } = job.stored;
    return `it is held${message === undefined ? '' : `: ${message}`}; mete release ${name} lets it start`;
  }

  const withheld = withheldVolumeText(state, job);
  if (withheld !== '') return withheld;
  if (job.awaitsAgents && job.ready.size > 0) return 'it waits for agents to report what they have, after a restore';
  if (job.isEarly && !isOver(job)) return `it does not start before ${notBefore}`;
  return null;
}

/** What the owner of a job must look into, although the job may run. */
export function noticeOf(state: ControllerState, job: Job): string {
  const texts = [unadoptedText(state, job), unusedVolumesText(state, job), keptSizeText(job)];
  return texts.filter((text) => text !== '').join('; ');
}

export interface JobMessage {
  readonly text: string;
  /** The text is about one instance, not about the whole job. */
  readonly isOfInstance: boolean;
}

/** Whether the last change of a service is under way. A drain replaces instances, too, but is no change. */
function isChanging({ updating }: ControllerState, job: Job): boolean {
  return updating.has(job) && ![...job.instances.values()].some(({ task }) => task?.isMoving === true);
}

export function messageOf(state: ControllerState, job: Job): JobMessage {
  const standstill = standstillOf(state, job);
  if (standstill !== null) return { text: standstill, isOfInstance: false };

  const { message = '' } = job.stored;
  const obstacle = job.isHeld || job.stored.pending !== undefined ? obstacleFor(state, job) : null;
  const ofInstances = job.ready.size === 0 ? blockedBy(state, job) : null;
  const ofVersion = obstacle === null || job.isHeld ? obstacle : `the new version ${obstacle}`;
  const waiting = ofInstances === null ? ofVersion : describeObstacle(ofInstances);
  // An ended job shows only the failures that it has ended with.
  const mayCrash = isService(job.stored.spec) ? isFailing(state, job) : !isOver(job);
  const crash = job.crash !== null && mayCrash && state.nowMs - job.crash.atMs < FAILING_MS ? job.crash.text : '';
  const failure = waiting === null ? failureIn(job) : '';
  const lack = lastAgentsLost(state, job) > 0 ? 'all its agents are unreachable' : 'no agent is suitable';
  const ofJob = waiting ?? (failure === '' && lacksAgents(job) ? lack : null);
  const now = ofJob ?? (failure || delayIn(state, job) || crash || misplacedText(state, job));

  // Later events of a service come first. They replace a failed change, which `changeFailureOf` still reports.
  const isPast = isService(job.stored.spec) && now !== '' && !isChanging(state, job);
  const note = isPast && job.stored.changeFailed === true ? '' : message;

  const text = (isPast ? [now, note] : [note, now]).filter((part) => part !== '').join('; ');
  return { text, isOfInstance: note === '' && ofJob === null && now !== '' };
}

/** Why the latest change has not taken effect, and will not by itself; null if it has or may. */
function changeFailureOf(state: ControllerState, job: Job): string | null {
  const { spec, pending, changeFailed, message = '', stopped, wasHealthy, onTrial } = job.stored;
  if (changeFailed === true) return message;
  if (job.isHeld || pending !== undefined) return blockerOf(state, job);
  const { blocked, succeeded, failed } = job.counts;
  if (blocked > 0 && blocked + succeeded + failed === job.instances.size) return blockedBy(state, job)?.blocker ?? null;
  const isUpdating = state.updating.has(job);
  if (!isService(spec) || stopped === true || (onTrial === true && isUpdating)) return null;
  const hasUnplaced = [...job.ready].some(
    (one) => one.task === null && one.ended === null && !(spec.everyAgent === true && isStranded(state, one)),
  );
  const isLeftOut = (one: Instance): boolean => one.revision < job.stored.revision && isStranded(state, one);
  const hasLeftOut = spec.everyAgent !== true && [...job.instances.values()].some(isLeftOut);
  const isLate = wasHealthy !== true || isUpdating || hasUnplaced || hasLeftOut || lacksAgents(job);
  return isLate && ![...job.instances.values()].some(({ task }) => task?.isMoving) ? overdueText(state, job) : null;
}

function secondsOf(ms: number | undefined): number | null {
  return ms === undefined ? null : ms / 1000;
}

function viewRun({ state, scheduledMs, startedMs, endedMs, count = 1, message = '' }: StoredRun): RunView {
  const times = { scheduled: secondsOf(scheduledMs), started: secondsOf(startedMs), ended: secondsOf(endedMs) };
  return { state, ...times, count, message };
}

/** In seconds since 1970; null while it is active. */
export function endOf(job: Job): number | null {
  return isOver(job) ? Math.max(job.endedMs, job.stored.changedMs) / 1000 : null;
}

/** New fields come last, because shell scripts match the JSON as text. */
export function summarizeJob(state: ControllerState, job: Job): JobSummary {
  const { stored, counts } = job;
  const { spec } = stored;
  const lastRun = lastRunOf(job);
  const unlaunched = counts.blocked + counts.queued + counts.ready + counts.delayed;
  return {
    name: spec.name,
    state: stateOf(state, job),
    role: spec.role ?? '*',
    principal: stored.principal ?? null,
    service: isService(spec),
    count: expectedCount(state, job),
    running: counts.running,
    healthy: healthyCount(state, job),
    waiting: unlaunched + counts.storing + counts.trailing + counts.starting + counts.unreachable,
    succeeded: counts.succeeded,
    failed: counts.failed,
    schedule: spec.schedule ?? null,
    timezone: spec.schedule === undefined ? null : (spec.timezone ?? 'UTC'),
    next_run: secondsOf(stored.dueMs),
    last_run: lastRun === undefined ? null : viewRun(lastRun),
    version: stored.version,
    created: stored.createdMs / 1000,
    changed: stored.changedMs / 1000,
    message: messageOf(state, job).text,
    number: stored.number ?? 0,
    display_name: spec.displayName ?? null,
    ended: endOf(job),
    change_failure: changeFailureOf(state, job),
    created_sequence: stored.createdSequence ?? 0,
    changed_sequence: stored.changedSequence ?? 0,
    ...(isFailing(state, job) ? { failing: { restarts: restartsIn(job) } } : {}),
    ...(isDown(state, job) ? { down: true } : {}),
    ...(isLost(spec) ? { description_lost: true } : {}),
  };
}

/** An instance without a task shows its last one. That end says nothing about a task that was last seen healthy. */
function viewInstance(state: ControllerState, instance: Instance): InstanceView {
  const { index, phase, task, failures, message } = instance;
  const { agentId = null, startedMs, isHealthy = false, isUnconfirmed = false, address = null } = task ?? {};
  const healthy = isKnownHealthy(state, instance);
  const isUnknown = hasHealth(instance.job.stored.spec) && !healthy && (isHealthy || isUnconfirmed);
  const last = task === null && phase !== 'ready' && phase !== 'queued' ? instance.ended : null;
  return {
    index,
    state: phase === 'failed' && instance.isCancelled ? 'CANCELLED' : STATES[phase],
    task_id: last?.taskId ?? listedTaskId(instance),
    agent_id: last?.agentId ?? agentId,
    healthy,
    failures,
    retry: instance.phase === 'delayed' ? instance.retryMs / 1000 : null,
    message: isHealthy || (task !== null && instance.silent?.taskId === task.id) ? '' : message,
    started: secondsOf(task === null ? last?.startedMs : (startedMs ?? undefined)),
    ended: secondsOf(last?.endedMs),
    ...viewExit(instance.exit),
    failed_with: instance.failedWith,
    ...(address === null ? {} : { address }),
    ...(isUnknown ? { health_unknown: true } : {}),
    ...((task ?? last) === null ? {} : { revision: instance.revision }),
  };
}

function viewVersions({ stored, versions }: Job): VersionView[] {
  const current = { ...stored, healthy: stored.wasHealthy === true, replacedMs: undefined };

  return [current, ...versions].map(({ revision, healthy, replacedMs, spec, deployedBy }, index) => {
    const view = {
      revision,
      healthy,
      replaced: secondsOf(replacedMs),
      fields: changedFields(stored.spec, spec),
      deployed_by: (deployedBy ?? stored.principal) || null,
    };
    const older = versions[index];
    if (older === undefined) return view;

    const changes = changedFields(older.spec, spec).map((field) => changeOf(older.spec, spec, field));
    return { ...view, changed_from: older.revision, changes };
  });
}

function viewVolume(volume: StoredVolume): VolumeView {
  const { index, agentId, reserved } = volume;
  const json = toV1Json(resource, volume.resource) as VolumeView['resource'];
  return { index, id: idOf(volume), agent_id: agentId, reserved, resource: json };
}

/** Instances that need attention come before those that have succeeded. `indices`: only these instances. */
export function viewJob(state: ControllerState, job: Job, limit: number, indices?: readonly number[]): JobView {
  const { stored, instances } = job;
  const wanted =
    limit === 0 ? [] : (indices?.flatMap((index) => instances.get(index) ?? []) ?? [...instances.values()]);
  const sorted = wanted.sort((a, b) => {
    const isDone = Number(a.phase === 'succeeded') - Number(b.phase === 'succeeded');
    return isDone !== 0 ? isDone : a.index - b.index;
  });
  return {
    ...summarizeJob(state, job),
    request_id: [...job.placement.waiting.keys()][0] ?? stored.spec.name,
    framework_id: state.driver.frameworkId,
    spec: stored.spec,
    previous: previousOf(job)?.spec ?? null,
    instances: sorted.slice(0, limit).map((instance) => viewInstance(state, instance)),
    instances_total: instances.size,
    runs: (stored.runs ?? []).map(viewRun),
    versions: viewVersions(job),
    volumes: (stored.volumes ?? []).map(viewVolume),
    ...(stored.rivalVolumes === undefined ? {} : { rival_volumes: stored.rivalVolumes.map(viewVolume) }),
    range_obstacle: rangeObstacleOf(stored.spec),
    range_size: job.rangeSize ?? 1,
    retry_count: retryOf(job).count,
  };
}

/** The healthy instances, and the silent ones of an outage. A new leader knows them at once, from the registry. */
export function viewService({ stored, instances }: Job): ServiceView {
  if (stored.rivalVolumes !== undefined) return { name: stored.spec.name, instances: [] };

  const listed = [...instances.values()].flatMap(({ index, task, silent }) => {
    if (task?.isHealthy === true && task.address !== null) {
      return [{ index, task_id: task.id, ...task.address, agent_id: task.agentId }];
    }
    if (silent?.listed !== true) return [];

    return [{ index, task_id: silent.taskId, ...silent.address, agent_id: silent.agentId }];
  });
  return { name: stored.spec.name, instances: listed.sort((a, b) => a.index - b.index) };
}

/** A description without what may be confidential: variables, script, content and URLs of files, and webhook. */
export function withoutSecrets({ files, notify, script, ...spec }: JobSpec): JobSpec {
  return {
    ...spec,
    env: {},
    ...(script === undefined ? {} : { script: '' }),
    ...(files === undefined ? {} : { files: files.map(({ name }) => ({ name })) }),
    ...(notify === undefined ? {} : { notify: { ...notify, url: '' } }),
  };
}
