/**
 * A follower starts afresh for each new set of results, and its tasks and notes say when it has last done so. A restore
 * replays only that start. If a predecessor has run since, the follower runs once more after its end.
 */
import type { JobNote } from '../../../protocol/stored/job-runs.js';
import { sequenceIn } from '../../../protocol/task-sequence.js';
import { hasNews, inputsFor, predecessorsOf } from '../after.js';
import { removeInstance } from '../instances.js';
import { isBatch } from '../policies.js';
import { announceRun, noteStart } from '../runs.js';
import { launchOrderOf, runOrderOf } from '../sequence.js';
import { amend, type ControllerState, isIdle, type Job, setHeld } from '../state.js';
import { matchCount } from '../update.js';
import { type Attempt, evidenceFor, runOfAttempt } from './evidence.js';
import { type Findings, foundTasks, isChangedSince } from './findings.js';
import { noteInputsUsed } from './replay.js';

/** When a job began its run, or last took back a result. It may not have launched anything since. */
function lastResetOf(state: ControllerState, { evidence }: Findings, { stored }: Job): number {
  let last = runOrderOf(state, stored);
  const own = evidence.get(stored.spec.name);
  for (const mark of own?.isReplayed === true ? own.marks : []) {
    if (mark.type === 'requeued' && (mark.killed ?? []).length === 0) last = Math.max(last, mark.after);
  }
  return last;
}

function lastLaunchOf(state: ControllerState, { instances }: Job): number {
  return [...instances.values()].reduce((last, instance) => Math.max(last, launchOrderOf(state, instance)), 0);
}

/** Whether a job may start, but has no task yet. */
function isUnlaunched(state: ControllerState, job: Job): boolean {
  return !job.isHeld && !isIdle(job) && lastLaunchOf(state, job) === 0;
}

/** A follower that has started before this sequence number has used a former result of this predecessor. */
function newResultFrom(state: ControllerState, findings: Findings, follower: Job, predecessor: string): number {
  let begin = 0;
  const awaited = new Map([[follower, [predecessor]]]);
  for (const [{ stored }, names] of awaited) {
    for (const name of stored.spec.afterOnce === true ? [] : names) {
      const other = state.jobs.get(name);
      // A later job that has taken the name of a predecessor repeats no follower.
      if (other === undefined || (other.stored.number ?? 0) > (stored.number ?? 0)) continue;

      begin = Math.max(begin, lastResetOf(state, findings, other));
      // A job that has started may launch further tasks after its follower, so only its start gives a bound.
      const needsEnd = stored.spec.after![name] !== 'started';
      const [launch, start] = [lastLaunchOf(state, other), other.stored.startSequence ?? 0];
      if (needsEnd) begin = Math.max(begin, launch);
      else if (launch > start) begin = Math.max(begin, start);

      const isBoundByOthers = other.isHeld || isUnlaunched(state, other) || (!needsEnd && !hasNews(other));
      if (isBoundByOthers) awaited.set(other, predecessorsOf(other.stored.spec));
    }
  }
  return begin;
}

/** Makes a follower run again after its end, if it has started, or launched a task, for former results. */
export function noteIfOvertaken(state: ControllerState, findings: Findings, job: Job, sequence: number): void {
  const { spec, inputs = {} } = job.stored;
  const names = isBatch(spec) ? predecessorsOf(spec) : [];
  const current = Object.entries(inputs).filter(([name]) => sequence >= newResultFrom(state, findings, job, name));
  if (current.length < names.length) {
    amend(state, job, { inputs: { ...inputsFor(state, spec, inputs, false), ...Object.fromEntries(current) } });
  }
}

function newResultsFrom(state: ControllerState, findings: Findings, job: Job): number {
  return Math.max(0, ...predecessorsOf(job.stored.spec).map((name) => newResultFrom(state, findings, job, name)));
}

/** The oldest launch that a running task continues, also across a requeue since the newest result; or Infinity. */
export function runningSince(
  state: ControllerState,
  findings: Findings,
  job: Job,
  attempts: readonly Attempt[],
): number {
  const { name } = job.stored.spec;
  const from = newResultsFrom(state, findings, job);
  const { marks } = evidenceFor(findings, name);
  const requeued = new Set(
    marks.flatMap((mark) => (mark.type === 'requeued' && mark.after >= from ? (mark.killed ?? []) : [])),
  );

  const latest = new Map<number, Pick<Attempt, 'id' | 'sequence'> & { since: number }>();
  for (const { id, index, sequence } of attempts) {
    const former = latest.get(index);
    const since = former !== undefined && requeued.has(former.id) ? former.since : sequence;
    latest.set(index, { id, sequence, since });
  }

  return foundTasks(findings, name).reduce((oldest, { task, index }) => {
    const attempt = latest.get(index);
    return attempt?.sequence === sequenceIn(task.id) ? Math.min(oldest, attempt.since) : oldest;
  }, Infinity);
}

/**
 * Without a known start, the tasks since the newest result of a predecessor count as the present ones. If an earlier
 * task still runs, all count: the follower starts afresh after its end, and must not repeat the other indices before.
 */
export function guessStart(state: ControllerState, findings: Findings, job: Job, attempts: readonly Attempt[]): number {
  const from = newResultsFrom(state, findings, job);
  const { lastOvertaken } = evidenceFor(findings, job.stored.spec.name);
  // A follower that has started afresh since its last catch-up must not take the same tasks again.
  if (lastOvertaken > 0 && lastLaunchOf(state, job) !== lastOvertaken) return Math.max(from, lastOvertaken + 1);

  return runningSince(state, findings, job, attempts) < from ? 0 : from;
}

/** Call it when a follower without a known start has taken its tasks. */
export function noteOvertakenTasks(state: ControllerState, findings: Findings, job: Job): void {
  const evidence = evidenceFor(findings, job.stored.spec.name);
  if (hasNews(job)) evidence.lastOvertaken = Math.max(evidence.lastOvertaken, lastLaunchOf(state, job));
}

/** The latest start that has led to a launch; 0 if no source has one, as with tasks of releases until 0.7.0. */
function latestStartOf(note: JobNote | null, attempts: readonly Attempt[]): number {
  const last = attempts.at(-1)?.sequence ?? 0;
  const starts = [note?.run, ...attempts.map(runOfAttempt)].map((run) => run?.startSequence ?? 0);
  return starts.reduce((latest, start) => (start < last ? Math.max(latest, start) : latest), 0);
}

function repeatStart(state: ControllerState, job: Job, startSequence: number): void {
  const { spec, inputs } = job.stored;
  for (const instance of [...job.instances.values()]) removeInstance(state, instance);
  amend(state, job, { startSequence, inputs: inputsFor(state, spec, inputs, false), stopped: undefined });

  setHeld(state, job, false);
  noteInputsUsed(state, job);
  announceRun(state, job, 'run');
  matchCount(state, job);
}

interface Start {
  /** Tasks from this sequence number on count for the job's present results; absent: see `guessStart`. */
  readonly from?: number;
  /** The start, if the job has repeated it. */
  readonly repeated?: number;
}

const UNKNOWN: Start = {};

/** Repeats the latest start of a follower if the backup lacks it. REQUIRES: the attempts are in order. */
export function takeLatestStart(
  state: ControllerState,
  findings: Findings,
  job: Job,
  note: JobNote | null,
  attempts: readonly Attempt[],
): Start {
  const { spec, startSequence: own = 0 } = job.stored;
  const evidence = evidenceFor(findings, spec.name);
  const start = latestStartOf(note, attempts);
  if (start <= runOrderOf(state, job.stored)) return UNKNOWN;

  const hasLaunched = lastLaunchOf(state, job) > start;
  if (hasLaunched && start === own) {
    evidence.takenStart = start;
    return { from: start };
  }

  // The job has been through this start, and has dropped its instances since.
  const passed = start < newResultsFrom(state, findings, job) ? { from: Infinity } : UNKNOWN;
  if (evidence.takenStart === start) return passed;
  // What the job or a user has begun since the restore stays.
  if (hasLaunched || !job.awaitsAgents || isChangedSince(findings, job.stored)) return UNKNOWN;

  evidence.takenStart = start;
  if (start < own || (start === own && !findings.mayLack(spec.name, attempts.at(-1)!.sequence))) return passed;

  repeatStart(state, job, start);
  return { from: start, repeated: start };
}

/** A follower whose results became complete while it awaited agents starts only now. */
export function startAfterWait(state: ControllerState, job: Job): void {
  if (isUnlaunched(state, job)) noteStart(state, job);
}
