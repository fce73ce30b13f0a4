/** Collects the notes for the history (protocol/stored/job-runs.ts) with each write of the registry. */
import { defined } from '../../../base/defined.js';
import { ADJUSTABLE_FIELDS, type JobChanges } from '../../../protocol/live-fields.js';
import type { IndexChange, JobNote, Mark } from '../../../protocol/stored/job-runs.js';
import { workHashOf } from '../changed-fields.js';
import { isBatch } from '../policies.js';
import { nextSequence } from '../sequence.js';
import { type ControllerState, type Instance, type Job, lastRunOf } from '../state.js';
import { runOf } from './task-stamp.js';

export function addMark({ marks }: ControllerState, job: Job, mark: Mark): void {
  const others = marks.get(job);
  if (others === undefined) marks.set(job, [mark]);
  else others.push(mark);
}

/** A schedule that has never run is noted only on request. */
export function noteSoon({ marks }: ControllerState, job: Job): void {
  if (!marks.has(job)) marks.set(job, []);
}

export function markInstances(state: ControllerState, type: IndexChange, instances: readonly Instance[]): void {
  if (instances.length === 0) return;

  const [indices, killed] = [instances.map(({ index }) => index), instances.flatMap(({ task }) => task?.id ?? [])];
  addMark(state, instances[0]!.job, { type, indices, after: nextSequence(state), killed });
}

function settingsOf(spec: Readonly<Record<string, unknown>>): JobChanges {
  const settings: Record<string, unknown> = {};
  for (const field of ADJUSTABLE_FIELDS) if (spec[field] !== undefined) settings[field] = spec[field];
  return settings;
}

function noteOf(state: ControllerState, job: Job): JobNote {
  const { principal, leadership, marks } = state;
  const { spec, changedMs, changedSequence = 0, stopped = false } = job.stored;
  const { role, user, resources, labels } = spec;
  return {
    run: runOf(job.stored),
    principal,
    frameworkId: state.driver.frameworkId ?? undefined,
    fields: defined({ role, user, resources, labels }),
    settings: settingsOf(spec),
    specHash: workHashOf(spec),
    changedMs,
    changedSequence,
    isStopped: stopped,
    after: nextSequence(state),
    leadership,
    marks: marks.get(job) ?? [],
  };
}

/** Call it before the changes are taken for a write. */
export function takeNotes(state: ControllerState, isNewFramework: boolean): JobNote[] {
  const { marks, jobs } = state;
  // The first jobs of a principal were noted before its framework had an id.
  const changedJobs = isNewFramework ? new Set(jobs.values()) : state.changedJobs;
  if (changedJobs.size + marks.size === 0) return [];

  const isNoted = (job: Job): boolean => isBatch(job.stored.spec) || lastRunOf(job) !== undefined || marks.has(job);
  const notes = [...new Set([...changedJobs, ...marks.keys()])].filter(isNoted).map((job) => noteOf(state, job));
  marks.clear();
  return notes;
}
