/** Finds the run of each job that the newest evidence belongs to, and adds the jobs that the backup lacks. */
import { defined } from '../../../base/defined.js';
import { runningIndexOf } from '../../../master/core/tasks/ranges.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import type { JobNote, JobRun } from '../../../protocol/stored/job-runs.js';
import { awaitedJobsOf, inputsFor, isRecurring, predecessorsOf } from '../after.js';
import { runsSpec, workHashOf } from '../changed-fields.js';
import { recordEnd } from '../ends.js';
import type { ControllerEffects } from '../events.js';
import { addJob, dropJob, removeJob } from '../lifecycle.js';
import { isNumberName } from '../numbers.js';
import { announceRun } from '../runs.js';
import { resumeSchedule } from '../schedule.js';
import { launchOrderOf, runOrderOf } from '../sequence.js';
import { amend, type ControllerState, isIdle, type Job, setHeld } from '../state.js';
import { matchCount } from '../update.js';
import { addAttempt, type Attempt, attemptsIn, evidenceFor, latestHash, latestRun } from './evidence.js';
import { type Findings, foundTasks, isChangedSince } from './findings.js';
import { guessStart } from './followers.js';
import { addLostJob, begunAt, isOfService } from './lost-jobs.js';
import { beginRunAt, replayAttempts } from './replay.js';
import { isFormerJob } from './task-stamp.js';

/** All that have this name, in the order of their launches; also those that still run. */
export function attemptsOf(findings: Findings, name: string): Attempt[] {
  for (const { task } of findings.tasks.get(name)?.values() ?? []) {
    for (const attempt of attemptsIn(task)) addAttempt(findings, name, attempt);
  }

  const all = [...(findings.evidence.get(name)?.attempts.values() ?? [])];
  return all.sort((a, b) => a.sequence - b.sequence || a.index - b.index);
}

/** The attempts that the present run of a job can take. One that still runs is adopted with its task instead. */
export function attemptsOfRun(
  state: ControllerState,
  findings: Findings,
  job: Job,
  attempts: readonly Attempt[],
  from?: number,
): Attempt[] {
  if (attempts.length === 0) return [];

  const { stored } = job;
  const running = new Set(foundTasks(findings, stored.spec.name).map(({ task }) => runningIndexOf(task).id));
  const begin = Math.max(runOrderOf(state, stored), from ?? guessStart(state, findings, job, attempts));
  const isKnown = ({ sequence, index }: Attempt): boolean =>
    launchOrderOf(state, job.instances.get(index)) === sequence;
  const isSameWork = ({ labels }: Attempt): boolean =>
    isRecurring(state, stored.spec) || runsSpec(stored.spec, labels ?? []) !== false;
  return attempts.filter((one) => !running.has(one.id) && (isKnown(one) || (one.sequence >= begin && isSameWork(one))));
}

function isLaterRun(state: ControllerState, { stored }: Job, { sequence, number, revision }: JobRun): boolean {
  const isOther = stored.spec.schedule !== undefined || number !== (stored.number ?? 0) || revision !== stored.revision;
  return isOther && sequence > runOrderOf(state, stored) && !isChangedSince(state.findings, stored);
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
  const { spec, number } = job.stored;
  const run = latestRun(note, attempts);
  if (run === null || !isLaterRun(state, job, run)) return job;

  const earlier = attempts.filter((one) => one.sequence < run.sequence);
  replayAttempts(state, job, attemptsOfRun(state, findings, job, earlier), effects);
  if (spec.schedule !== undefined) {
    if (isIdle(job)) recordEnd(state, job);
    beginRunAt(state, job, run);
    if (!job.awaitsAgents) resumeSchedule(state, job, effects);
    return job;
  }

  const isSameWork = isRecurring(state, spec) || latestHash(note, attempts) === workHashOf(spec);
  // A history with the note also has the record of the former job.
  if (run.number !== number && note === null) removeJob(state, job);
  else dropJob(state, job);

  const later = attempts.filter((one) => one.sequence >= run.sequence);
  const next = isSameWork
    ? repeatJob(state, job, run)
    : addLostJob(state, spec.name, note?.run.sequence === run.sequence ? note : null, later);
  announceRun(state, next, run.number === number ? 'run' : 'new-job');
  return next;
}

function repeatJob(state: ControllerState, { stored, versions, awaitsAgents }: Job, run: JobRun): Job {
  const { number, revision, sequence, beginMs, key } = run;
  const { spec, id, principal, credential, volumes, outdatedVolumes, version } = stored;
  const kept = defined({ id, principal, credential, volumes, outdatedVolumes, key, number: number || undefined });
  const job = addJob(state, { spec, ...kept, revision, version: version + 1, ...begunAt(beginMs, sequence) });

  job.versions = versions;
  job.awaitsAgents = awaitsAgents;
  amend(state, job, { inputs: inputsFor(state, spec, stored.inputs, false) });
  setHeld(state, job, predecessorsOf(spec).length > 0);
  matchCount(state, job);
  return job;
}

/** Whether the backup is later than the last note of a job that it lacks. That job was removed, not lost. */
function wasStored({ known }: Findings, note: JobNote | null, number: number): boolean {
  if (note?.leadership === undefined) return isFormerJob(known, { number });
  return note.after <= (known.leaderships().get(note.leadership) ?? -1);
}

/** Adds the job of this name if it is this controller's, and runs or was active after the backup. */
function addIfLost(state: ControllerState, findings: Findings, name: string, effects: ControllerEffects): void {
  const all = attemptsOf(findings, name);
  const evidence = evidenceFor(findings, name);
  const undecided = foundTasks(findings, name).filter(({ task }) => !findings.decided.has(task.id));
  const running = undecided.filter(({ task }) => !isTerminal(task.state));
  const serving = running.flatMap(({ task }) => attemptsIn(task)).filter(isOfService);
  const run = serving.length > 0 ? null : latestRun(evidence.note, all);
  const note = evidence.note?.run.sequence === run?.sequence ? evidence.note : null;
  const attempts =
    serving.length > 0 ? serving : all.filter((one) => !isOfService(one) && one.sequence >= (run?.sequence ?? 0));
  if ((attempts.at(-1) ?? note)?.principal !== state.principal) return;

  if (running.length === 0) {
    // The history alone does not say whether a task was that of a service.
    const isOneTime = run !== null || isNumberName(name) || attempts.some(({ labels }) => labels !== null);
    const wasRemoved = (evidence.removal?.sequence ?? -1) >= (run?.sequence ?? attempts.at(-1)!.sequence);
    if (!isOneTime || evidence.isTaken || wasRemoved || wasStored(findings, note, run?.number ?? Number(name))) return;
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
