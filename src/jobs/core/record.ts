/** What the registry stores of jobs and instances, and the writes of it. */
import type { JobOperation, StoredInstance } from '../../protocol/stored/jobs.js';
import { acknowledge, call } from '../../framework/driver/core/calls.js';
import type { Continuation } from './continuation.js';
import { decline } from './decline.js';
import type { ControllerEffects } from './events.js';
import { gangStored } from './gang.js';
import { killAfter } from './health.js';
import { setPhase } from './instances.js';
import { deliver } from './notify.js';
import type { Launch } from './placement.js';
import { takeUnstored } from './restore/findings.js';
import { takeNotes } from './restore/take-notes.js';
import type { ControllerState, Instance, Job } from './state.js';

export function recordOf(instance: Instance): StoredInstance {
  const { index, phase, revision, task, backoffs, failures, retries, message } = instance;
  const state = phase === 'succeeded' ? 'SUCCEEDED' : phase === 'failed' ? 'FAILED' : 'WAITING';
  const { exitCode, signal } = instance.exit;

  // This runs twice for each instance of an array. Spreads are slow in Node 20, and so is sorting for the registry.
  const stored: StoredInstance = { index, state: task === null ? state : 'LAUNCHED', revision };
  if (task !== null) {
    stored.taskId = task.id;
    stored.agentId = task.agentId;
  }
  if (backoffs !== 0) stored.failures = backoffs;
  if (instance.phase === 'delayed') stored.retryMs = instance.retryMs;
  if (message !== '') stored.message = message;
  if (retries !== 0) stored.retries = retries;
  if (task !== null) {
    if (task.address !== null) stored.address = task.address;
    if (task.isChecked) stored.checked = true;
    if (task.isHealthy) stored.healthy = true;
    if (phase === 'stopping') stored.stopping = true;
    if (task.trailers !== undefined) stored.followers = task.trailers.length;
  }
  if (failures !== backoffs) stored.totalFailures = failures;
  if (instance.ended !== null) stored.ended = instance.ended;
  if (instance.isCancelled) stored.cancelled = true;
  if (exitCode !== undefined && stored.state !== 'SUCCEEDED') stored.exitCode = exitCode;
  if (signal !== undefined) stored.signal = signal;
  if (instance.size !== null) stored.size = instance.size;
  if (instance.isUnmet) stored.unmet = true;
  if (instance.failedWith !== null) stored.failedWith = instance.failedWith;
  if (instance.silent !== null) stored.silent = instance.silent;
  if (task !== null) stored.launchedMs = Math.floor(task.launchedMs);
  if (instance.generation !== undefined) stored.generation = instance.generation;
  return stored;
}

/** The tasks of a forgotten leadership count as lost ones, which jobs adopt. */
const MAX_LEADERSHIPS = 10_000;

function takeLeadership(state: ControllerState): JobOperation[] {
  const { leadership: id, unstoredSequence: lastLaunch, numbering } = state;
  state.unstoredSequence = 0;
  const own: JobOperation = { type: 'SET_LEADERSHIP', id, lastLaunch };
  if (numbering.leaderships.size <= MAX_LEADERSHIPS) return [own];

  const [oldest] = [...numbering.leaderships].reduce((a, b) => (b[1] < a[1] ? b : a));
  numbering.leaderships.delete(oldest);
  return [{ type: 'SET_LEADERSHIP', id: oldest }, own];
}

/** Collects the changes since the last write. */
function takeOperations(state: ControllerState): JobOperation[] {
  const { changedJobs, removedJobs, changedInstances, principal, driver } = state;
  const operations = takeUnstored(state.findings);
  if (state.deletedJobs.length > 0) operations.push({ type: 'ADD_DELETED_JOBS', jobs: state.deletedJobs.splice(0) });
  const { frameworkId } = driver;
  if (frameworkId !== null && frameworkId !== state.storedFramework) {
    state.storedFramework = frameworkId;
    operations.push({ type: 'SET_JOB_FRAMEWORK', principal: principal ?? '', frameworkId });
  }
  if (state.usedNumber > 0) operations.push({ type: 'USE_JOB_NUMBERS', last: state.usedNumber });
  state.usedNumber = 0;
  if (state.unstoredSequence > 0) operations.push(...takeLeadership(state));
  for (const name of removedJobs) operations.push({ type: 'REMOVE_JOB', name });
  for (const job of changedJobs) {
    const { stored, versions, storedVersions } = job;
    operations.push({ type: 'SET_JOB', job: stored });
    const added = versions.filter((one) => !storedVersions.includes(one));
    const removed = storedVersions.filter((one) => !versions.includes(one)).map(({ revision }) => revision);
    job.storedVersions = versions;
    if (added.length + removed.length === 0) continue;
    operations.push({ type: 'SET_VERSIONS', name: stored.spec.name, added, removed });
  }
  const byJob = new Map<Job, Instance[]>();
  for (const instance of changedInstances) {
    const others = byJob.get(instance.job);
    if (others === undefined) byJob.set(instance.job, [instance]);
    else others.push(instance);
  }
  for (const [job, instances] of byJob) {
    const { name } = job.stored.spec;
    if (state.jobs.get(name) !== job) continue;
    const kept = instances.filter((instance) => job.instances.get(instance.index) === instance);
    for (const instance of kept) instance.isStored = true;
    const removed = instances.map(({ index }) => index).filter((index) => job.instances.get(index)?.isStored !== true);
    operations.push({ type: 'SET_INSTANCES', name, instances: kept.map(recordOf), removed });
  }
  changedJobs.clear();
  removedJobs.clear();
  changedInstances.clear();
  return operations;
}

function hasNewFramework({ driver, storedFramework }: ControllerState): boolean {
  return driver.frameworkId !== null && driver.frameworkId !== storedFramework;
}

export function hasChangesToStore(state: ControllerState): boolean {
  const { changedJobs, removedJobs, changedInstances, continuations, forgotten } = state;
  const changes = changedJobs.size + removedJobs.size + changedInstances.size + continuations.length + forgotten.length;
  return changes + state.usedNumber > 0 || hasNewFramework(state) || state.findings?.isUnstored === true;
}

/** Writes the changes since the last write. What depends on them, or on earlier ones, continues when they are stored. */
export function storeChanges(state: ControllerState, effects: ControllerEffects): void {
  if (state.forgotten.length > 0) effects.push({ type: 'ArchiveJobs', jobs: state.forgotten.splice(0) });
  const notes = takeNotes(state, hasNewFramework(state));
  if (notes.length > 0) effects.push({ type: 'NoteJobs', notes });

  const operations = takeOperations(state);
  const continuations = state.continuations.splice(0);
  if (operations.length === 0) {
    const latest = state.writes.get(state.nextWrite - 1);
    for (const each of continuations) {
      if (latest === undefined) proceed(state, each, effects);
      else latest.push(each);
    }
    return;
  }
  const write = state.nextWrite++;
  state.writes.set(write, continuations);
  effects.push({ type: 'StoreJobs', write, operations });
}

export function jobsStored(state: ControllerState, write: number, effects: ControllerEffects): void {
  const continuations = state.writes.get(write) ?? [];
  state.writes.delete(write);
  for (const each of continuations) proceed(state, each, effects);
}

function proceed(state: ControllerState, continuation: Continuation, effects: ControllerEffects): void {
  const { driver } = state;
  switch (continuation.type) {
    case 'answer': {
      const { request, name, applied } = continuation;
      effects.push({ type: 'AnswerJobCall', request, status: 200, name, message: '', applied });
      break;
    }
    case 'acknowledge':
      state.recording.delete(continuation.status.taskId);
      acknowledge(driver, continuation.status, effects);
      break;
    case 'kill':
      killAfter(state, continuation.taskId, continuation.delayMs, effects);
      break;
    case 'notify': {
      const job = state.jobs.get(continuation.name);
      if (job?.stored.notifications?.[0]?.id === continuation.id) deliver(job, effects);
      break;
    }
    case 'decline':
      decline(state, continuation.offerIds, effects);
      break;
    case 'launch-gang':
      gangStored(state, continuation.offerIds, continuation.tasks, effects);
      break;
    case 'launch':
      launchStored(state, continuation, effects);
      break;
  }
}

/** Accepts the offer with the tasks that are still wanted. Without a connection the offer is void. */
function launchStored(
  state: ControllerState,
  { offerId, launches }: Extract<Continuation, { type: 'launch' }>,
  effects: ControllerEffects,
): void {
  const { driver } = state;
  const isOpen = driver.offers.has(offerId);
  const current: Launch[] = [];
  for (const launch of launches) {
    const instance = state.byTask.get(launch.task.taskId);
    if (instance?.phase !== 'storing') continue;

    current.push(launch);
    if (isOpen) setPhase(state, instance, 'starting', instance.task);
    else {
      setPhase(state, instance, 'ready');
      state.changedInstances.add(instance);
    }
  }
  if (!isOpen) return;

  const wanted = current.map(({ task }) => task);
  const offerIds = [offerId];
  // Other instances may need the rest, and the master offers it again only if they do.
  const filters = { refuseSeconds: 0 };
  const launch = { type: 'LAUNCH' as const, launch: { taskInfos: wanted } };
  const operations = [...current.flatMap(({ before }) => before), launch];
  if (wanted.length === 0) decline(state, offerIds, effects);
  else call(driver, { type: 'ACCEPT', offerIds, operations, filters }, effects);
}
