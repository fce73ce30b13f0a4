/** Replays what users have adjusted since the backup: holds, time limits, priorities and the like. */
import { ADJUSTABLE_FIELDS, type JobChanges, withChanges } from '../../../protocol/live-fields.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { JobNote } from '../../../protocol/stored/job-runs.js';
import { changedFields, workHashOf } from '../changed-fields.js';
import type { ControllerEffects } from '../events.js';
import { isBatch, isLost } from '../policies.js';
import { amend, type ControllerState, type Job } from '../state.js';
import { announceLimit } from '../time-limits.js';

const DEFAULTS: JobChanges = Object.fromEntries(ADJUSTABLE_FIELDS.map((field) => [field, null]));

/** Apart from its hold, a schedule returns as the backup describes it. So does work that was described anew. */
function changesIn({ settings, run, specHash }: JobNote, spec: JobSpec): JobChanges {
  const duration = run.outline.duration ?? null;
  if (isLost(spec)) return { duration };

  const isSameWork = isBatch(spec) && specHash === workHashOf(spec);
  if (settings === undefined) return isSameWork ? { duration } : {};
  return isSameWork ? { ...DEFAULTS, ...settings } : { hold: settings.hold ?? null };
}

/** REQUIRES: the job has all its tasks, and the note is its latest one. */
export function replaySettings(state: ControllerState, job: Job, note: JobNote, effects: ControllerEffects): void {
  const { spec: before } = job.stored;
  const spec = withChanges(before, changesIn(note, before));
  if (changedFields(before, spec).length === 0) return;

  amend(state, job, { spec });
  state.touched.add(job);
  state.changedDemand.add(job);
  if (spec.duration !== before.duration) announceLimit(state, job, effects);
}
