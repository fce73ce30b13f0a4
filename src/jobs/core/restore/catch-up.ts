/** Finds the run of each job that the newest evidence belongs to, and adds the jobs that the backup lacks. */
import { defined } from '../../../base/defined.js';
import { runningIndexOf } from '../../../master/core/tasks/ranges.js';
import { launchMsIn } from '../../../protocol/launch-time.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { awaitedJobsOf, inputsFor, isRecurring, predecessorsOf } from '../after.js';
import { runsSpec, workHashOf } from '../changed-fields.js';
import { recordEnd } from '../ends.js';
import type { ControllerEffects } from '../events.js';
import { addJob, dropJob, removeJob } from '../lifecycle.js';
import { isNumberName } from '../numbers.js';
import { announceRun } from '../runs.js';
import { amend, type ControllerState, isIdle, type Job, setHeld } from '../state.js';
import { matchCount } from '../update.js';
import {
  addAttempt,
  type Attempt,
  attemptsIn,
  beginMsOfAttempt,
  evidenceFor,
  isSince,
  latestHash,
  latestRun,
} from './evidence.js';
import { type Findings, foundTasks } from './findings.js';
import { type JobRun, runBeginMs } from './job-run.js';
import { addLostJob, isOfService } from './lost-jobs.js';
import { latestBeginMs, misdatedTest } from './misdated.js';
import type { JobNote } from './notes.js';
import { beginRunAt, lastLaunchOf, replayAttempts } from './replay.js';

/** A job may change in the registry a moment before another one that was accepted earlier. */
const WRITE_MARGIN_MS = 1000;

/** All that have this name, in the order of their launches; also those that still run. */
export function attemptsOf(findings: Findings, name: string): Attempt[] {
  for (const { task } of findings.tasks.get(name)?.values() ?? []) {
    for (const attempt of attemptsIn(task)) addAttempt(findings, name, attempt);
  }

  const all = [...(findings.evidence.get(name)?.attempts.values() ?? [])];
  return all.sort((a, b) => launchMsIn(a.id) - launchMsIn(b.id) || a.index - b.index);
}

/** A follower runs again after each new result, so it counts only the tasks since the latest of its predecessors. */
function inputsBeginMs(state: ControllerState, follower: Job): number {
  let beginMs = 0;
  const jobs = new Set([follower]);
  for (const { stored } of jobs) {
    for (const [name, condition] of Object.entries(stored.spec.afterOnce === true ? {} : (stored.spec.after ?? {}))) {
      const other = state.jobs.get(name);
      // A later job that has taken the name of a predecessor repeats no follower.
      if (other === undefined || condition === 'started' || (other.stored.number ?? 0) > (stored.number ?? 0)) continue;

      beginMs = Math.max(beginMs, runBeginMs(other.stored));
      for (const instance of other.instances.values()) beginMs = Math.max(beginMs, lastLaunchOf(instance));
      if (other.isHeld) jobs.add(other);
    }
  }
  return beginMs;
}

/** The attempts that the present run of a job can take. One that still runs is adopted with its task instead. */
export function attemptsOfRun(
  state: ControllerState,
  findings: Findings,
  job: Job,
  attempts: readonly Attempt[],
): Attempt[] {
  if (attempts.length === 0) return [];

  const { stored } = job;
  const running = new Set(foundTasks(findings, stored.spec.name).map(({ task }) => runningIndexOf(task).id));
  const inputsMs = inputsBeginMs(state, job);
  const hasBegun = (one: Attempt): boolean => isSince(one, runBeginMs(stored)) && launchMsIn(one.id) >= inputsMs;
  const isKnown = ({ id, index }: Attempt): boolean => lastLaunchOf(job.instances.get(index)) === launchMsIn(id);
  const isSameWork = ({ labels }: Attempt): boolean =>
    isRecurring(state, stored.spec) || runsSpec(stored.spec, labels ?? []) !== false;
  return attempts.filter((one) => !running.has(one.id) && (isKnown(one) || (hasBegun(one) && isSameWork(one))));
}

/** Returns the attempts without the ended ones of misdated runs. A job that is in such a run takes their results. */
export function passOverMisdated(
  state: ControllerState,
  findings: Findings,
  job: Job,
  attempts: readonly Attempt[],
  effects: ControllerEffects,
): Attempt[] {
  const isMisdated = misdatedTest(state, findings, job);
  const isPassed = (one: Attempt): boolean => one.end !== null && isMisdated(beginMsOfAttempt(one));

  if (isMisdated(runBeginMs(job.stored))) {
    replayAttempts(state, job, attemptsOfRun(state, findings, job, attempts.filter(isPassed)), effects);
  }
  return attempts.filter((one) => !isPassed(one));
}

function isLaterRun({ stored }: Job, ownBeginMs: number, { beginMs, number, revision }: JobRun): boolean {
  const isOther = stored.spec.schedule !== undefined || number !== (stored.number ?? 0) || revision !== stored.revision;
  return isOther && beginMs !== runBeginMs(stored) && beginMs > ownBeginMs;
}

/** Begins the latest run, if the backup has an earlier one. Returns the job that has the name from then on. */
export function beginLatestRun(
  state: ControllerState,
  findings: Findings,
  job: Job,
  note: JobNote | null,
  attempts: readonly Attempt[],
  effects: ControllerEffects,
): Job {
  const { spec, changedMs, number } = job.stored;
  const run = latestRun(note, attempts);
  const ownBeginMs = latestBeginMs(state, findings, job);
  if (run === null || !isLaterRun(job, ownBeginMs, run)) return job;

  // A change or a run since the restore is the latest, even if a clock that was ahead has dated the evidence later.
  if (Math.max(changedMs, ownBeginMs) > findings.restoredMs) return job;

  const earlier = attempts.filter((one) => !isSince(one, run.beginMs));
  replayAttempts(state, job, attemptsOfRun(state, findings, job, earlier), effects);
  if (spec.schedule !== undefined) {
    if (isIdle(job)) recordEnd(state, job);
    beginRunAt(state, job, run.beginMs, run.scheduledMs);
    return job;
  }

  const isSameWork = isRecurring(state, spec) || latestHash(note, attempts) === workHashOf(spec);
  // A history with the note also has the record of the former job.
  if (run.number !== number && note === null) removeJob(state, job);
  else dropJob(state, job);

  const later = attempts.filter((one) => isSince(one, run.beginMs));
  const next = isSameWork
    ? repeatJob(state, job, run)
    : addLostJob(state, spec.name, note?.run.beginMs === run.beginMs ? note : null, later);
  announceRun(state, next, run.number === number ? 'run' : 'new-job');
  return next;
}

function repeatJob(state: ControllerState, { stored, versions }: Job, { number, revision, beginMs, key }: JobRun): Job {
  const { spec, id, principal, credential, volumes, outdatedVolumes, version } = stored;
  const kept = defined({ id, principal, credential, volumes, outdatedVolumes, key, number: number || undefined });
  const job = addJob(state, { spec, ...kept, revision, version: version + 1, createdMs: beginMs, changedMs: beginMs });

  job.versions = versions;
  amend(state, job, { inputs: inputsFor(state, spec, stored.inputs, false) });
  setHeld(state, job, predecessorsOf(spec).length > 0);
  matchCount(state, job);
  return job;
}

/** Adds the job of this name if it is this controller's, and runs or was active after the backup. */
function addIfLost(state: ControllerState, findings: Findings, name: string, effects: ControllerEffects): void {
  const all = attemptsOf(findings, name);
  const evidence = evidenceFor(findings, name);
  const undecided = foundTasks(findings, name).filter(({ task }) => !findings.decided.has(task.id));
  const running = undecided.filter(({ task }) => !isTerminal(task.state));
  const serving = running.flatMap(({ task }) => attemptsIn(task)).filter(isOfService);
  const run = serving.length > 0 ? null : latestRun(evidence.note, all);
  const note = evidence.note?.run.beginMs === run?.beginMs ? evidence.note : null;
  const attempts =
    serving.length > 0 ? serving : all.filter((one) => !isOfService(one) && isSince(one, run?.beginMs ?? 0));
  if ((attempts.at(-1) ?? note)?.principal !== state.principal) return;

  if (running.length === 0) {
    // The history alone does not say whether a task was that of a service.
    const isOneTime = run !== null || isNumberName(name) || attempts.some(({ labels }) => labels !== null);
    const activeMs = attempts.reduce((latest, { startedMs }) => Math.max(latest, startedMs), note?.changedMs ?? 0);
    const wasRemoved = (evidence.removal?.endedMs ?? -1) >= (run?.beginMs ?? Math.floor(activeMs));
    if (!isOneTime || evidence.isTaken || wasRemoved || activeMs < findings.backupMs - WRITE_MARGIN_MS) return;
  }

  const ports = running.at(-1)?.task.extras.discovery?.ports?.flatMap((port) => port.name ?? []);
  const frameworkId = attempts.at(-1)?.frameworkId ?? note?.frameworkId;
  // Clients look for the output of its tasks in that framework.
  if (frameworkId !== undefined && state.driver.frameworkId === null)
    findings.frameworks.set(state.principal, frameworkId);

  addLostJob(state, name, note, attempts, ports);
  effects.push({
    type: 'Log',
    level: 'warn',
    text: 'the backup lacks the description of a job',
    fields: { job: name },
  });
}

export function addLostJobs(state: ControllerState, findings: Findings, effects: ControllerEffects): void {
  for (const name of new Set([...findings.evidence.keys(), ...findings.tasks.keys()])) {
    if (!state.numbering.isNameTaken(name)) addIfLost(state, findings, name, effects);
  }
}

/** A new run of a job resets its followers, so it must catch up before them. */
export function predecessorsFirst(state: ControllerState, jobs: Iterable<Job>): Job[] {
  const unseen = new Set(jobs);
  const sorted = new Set<Job>();
  const path = [...unseen].reverse();

  for (let job = path.at(-1); job !== undefined; job = path.at(-1)) {
    if (!unseen.delete(job)) {
      sorted.add(path.pop()!);
      continue;
    }

    const others = awaitedJobsOf(job.stored.spec).flatMap((name) => state.jobs.get(name) ?? []);
    for (const other of others) if (unseen.has(other)) path.push(other);
  }
  return [...sorted];
}
