/**
 * Jobs with a schedule. One write records a run and advances `dueMs`, and the instances of the run are stored after it.
 * So every time of the schedule is accounted for exactly once, whichever master leads.
 */
import { msOf } from '../../framework/task/core/template.js';
import { parseCron, timesAfter } from '../../base/cron.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { StoredRun } from '../../protocol/stored/jobs.js';
import type { ControllerEffects } from './events.js';
import { notify } from './notify.js';
import { CORRECTION_MS } from './policies.js';
import { announceRun, resetInstances } from './runs.js';
import { nextRun } from './sequence.js';
import { amend, type ControllerState, isBetweenRuns, type Job, lastRunOf, timeOfDayMs } from './state.js';
import { timerOf } from './timers.js';
import { matchCount } from './update.js';

const MAX_RUNS = 20;

/** The times of a schedule; null without one, or if this master does not know its time zone. */
function timesOf(state: ControllerState, spec: JobSpec, afterMs: number): Iterator<number, never> | null {
  const { schedule, timezone = 'UTC' } = spec;
  const zone = schedule === undefined ? null : state.timeZones(timezone);
  return zone === null ? null : timesAfter(parseCron(schedule!), zone, afterMs);
}

/** The next run is due by this time at the latest, unless a wrong clock has planned it. */
function latestDueMs(state: ControllerState, spec: JobSpec, nowMs: number): number {
  return timesOf(state, spec, nowMs + CORRECTION_MS)?.next().value ?? Infinity;
}

/** Plans the next run after a change of the schedule. */
export function reschedule(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { spec, stopped, runs = [] } = job.stored;
  // The clock of the former leader may have been ahead.
  const nowMs = timeOfDayMs(state);
  const passed = runs.map(({ scheduledMs = 0 }) => scheduledMs).filter((ms) => ms <= nowMs + CORRECTION_MS);
  const afterMs = Math.max(nowMs, ...passed);
  amend(state, job, { dueMs: stopped === true ? undefined : timesOf(state, spec, afterMs)?.next().value });
  awaitRun(state, job, effects);
}

/** A clock that was behind has reset the schedule. When it is right again, the recorded runs must not be caught up. */
function passRecordedRuns(state: ControllerState, job: Job): void {
  const { dueMs = Infinity, runs = [] } = job.stored;
  const passed = runs
    .flatMap(({ scheduledMs }) => scheduledMs ?? [])
    .filter((ms) => ms >= dueMs && ms <= timeOfDayMs(state));
  if (passed.length > 0) passDueTimes(state, job, Math.max(...passed));
}

/** Sets the timer of the next run for a new leader, or after the clock was set. */
export function resumeSchedule(state: ControllerState, job: Job, effects: ControllerEffects): void {
  passRecordedRuns(state, job);

  const { spec, dueMs = 0 } = job.stored;
  const nowMs = timeOfDayMs(state);
  if (dueMs <= nowMs + CORRECTION_MS || dueMs <= latestDueMs(state, spec, nowMs)) {
    awaitRun(state, job, effects);
    return;
  }
  reschedule(state, job, effects);
  effects.push({ type: 'Log', level: 'warn', text: 'clock went back: schedule reset', fields: { job: spec.name } });
}

function awaitRun(state: ControllerState, { stored: { spec, dueMs } }: Job, effects: ControllerEffects): void {
  if (dueMs === undefined) return;
  effects.push({ type: 'SetTimer', timer: timerOf('schedule', spec.name), atMs: dueMs - state.clockOffsetMs });
}

/** Starts, skips or misses the runs that are due. Of several only the latest starts. */
export function runIfDue(state: ControllerState, job: Job, effects: ControllerEffects): void {
  const { spec, dueMs } = job.stored;
  const nowMs = timeOfDayMs(state);
  if (dueMs === undefined || dueMs > nowMs || job.awaitsAgents) return;
  const times = timesOf(state, spec, dueMs);
  if (times === null) return;
  let missed = 0;
  let missedMs = 0;
  let scheduledMs = dueMs;
  let nextMs = times.next().value;
  for (; nextMs <= nowMs; missed++) [missedMs, scheduledMs, nextMs] = [scheduledMs, nextMs, times.next().value];
  amend(state, job, { dueMs: nextMs });
  awaitRun(state, job, effects);
  const { startingDeadline, concurrencyPolicy = 'forbid' } = spec;
  const isLate = startingDeadline !== undefined && nowMs - scheduledMs > msOf(startingDeadline);
  if (isLate) omit(state, job, 'MISSED', scheduledMs, missed + 1, effects);
  else if (missed > 0) omit(state, job, 'MISSED', missedMs, missed, effects);
  if (isLate) return;
  if (isBetweenRuns(job) || concurrencyPolicy === 'replace') startRun(state, job, scheduledMs);
  else omit(state, job, 'SKIPPED', scheduledMs, 1, effects);
}

const OMISSIONS = {
  MISSED: { event: 'missed', message: 'no master could start it in time' },
  SKIPPED: { event: 'skipped', message: 'the run before had not ended' },
} as const;

/** Records runs that do not start. Consecutive ones share an entry and a notification. */
function omit(
  state: ControllerState,
  job: Job,
  how: keyof typeof OMISSIONS,
  scheduledMs: number,
  count: number,
  effects: ControllerEffects,
): void {
  const { event, message } = OMISSIONS[how];
  const { spec, runs = [] } = job.stored;
  const before = runs[0]?.state === how ? (runs[0].count ?? 1) : 0;
  addRun(state, job, { state: how, scheduledMs, count: before + count, message }, before > 0 ? runs.slice(1) : runs);
  if (before === 0) notify(state, job, event, message);
  effects.push({ type: 'Log', level: 'warn', text: `run ${event}`, fields: { job: spec.name, count } });
}

/** The latest run that has started is never dropped. */
function addRun(state: ControllerState, job: Job, run: StoredRun, others: readonly StoredRun[]): void {
  const all = [run, ...others];
  const last = all.findIndex(({ startedMs }) => startedMs !== undefined);
  amend(state, job, { runs: all.filter((_run, i) => i < MAX_RUNS || i === last) });
}

/** Replaces the latest run that has started. */
export function changeRun(state: ControllerState, job: Job, change: (run: StoredRun) => StoredRun): void {
  const last = lastRunOf(job);
  amend(state, job, { runs: job.stored.runs?.map((run) => (run === last ? change(run) : run)) });
}

/** The latest run continues although it has ended. */
export function reopenRun(state: ControllerState, job: Job): void {
  changeRun(state, job, ({ endedMs: _ended, message: _failure, ...run }) => ({ ...run, state: 'RUNNING' }));
}

/** A former leader has run the schedule until this time. */
export function passDueTimes(state: ControllerState, job: Job, untilMs: number): void {
  const { spec, dueMs = 0 } = job.stored;
  if (spec.schedule !== undefined && dueMs <= untilMs)
    amend(state, job, { dueMs: timesOf(state, spec, untilMs)?.next().value });
}

/** Starts a run; `scheduledMs` null: a user has requested it. An index starts when its old task has ended. */
export function startRun(state: ControllerState, job: Job, scheduledMs: number | null): void {
  const nowMs = timeOfDayMs(state);
  if (!isBetweenRuns(job)) {
    const message = 'it had not ended when the next run was due';
    changeRun(state, job, (run) => ({ ...run, state: 'REPLACED', endedMs: nowMs, message }));
    notify(state, job, 'replaced', message);
  }
  const run = { state: 'RUNNING', ...(scheduledMs === null ? {} : { scheduledMs }), startedMs: nowMs } as const;
  addRun(state, job, run, job.stored.runs ?? []);
  amend(state, job, nextRun(state));
  announceRun(state, job, 'run');
  resetInstances(state, job);
  matchCount(state, job);
}
