/**
 * Which run of which job a task belongs to. Each task of a one-time job or a schedule has this in a label, so its agent
 * can say it after a restore. The label has enough of the description to list the job, but nothing confidential.
 */
import { cached } from '../../../base/cached.js';
import { defined } from '../../../base/defined.js';
import { parseLimitedJson } from '../../../base/parse-limits.js';
import { type JobSpec, jobSpec } from '../../../protocol/messages/job.js';
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { findFault } from '../../../protocol/schema/refusal.js';
import { integer, number, object, optional, text, type ValueOf } from '../../../protocol/schema/schema.js';
import { nodeOf } from '../../../protocol/schema/shape.js';
import { startedRunOf, type StoredJob } from '../../../protocol/stored/jobs.js';

export type Labels = NonNullable<TaskInfo['labels']>;

const RUN_LABEL = 'mete.run';

/** Each task would repeat a longer list. A lost job then lists only the indices that have begun. */
const MAX_INDICES_LENGTH = 1000;

/** Far more than a run has. */
const MAX_LABEL_VALUES = 100;

const jobRun = object(
  {
    number: integer('Number of the job; 0 if it has none.'),
    revision: integer('Revision of the job. A restart raises it.'),
    beginMs: number('When the run began.'),
    scheduledMs: optional(number('With a schedule: when the run was due.')),
    key: optional(text('The key of its submission.')),
    outline: jobSpec,
  },
  'A run of a job.',
);
export type JobRun = ValueOf<typeof jobRun>;

/** When the present run of a job began. */
export function runBeginMs(stored: StoredJob): number {
  return Math.floor(startedRunOf(stored)?.startedMs ?? stored.createdMs);
}

function outlineOf({ spec, agentCount }: StoredJob): JobSpec {
  const { name, displayName, gang, firstOnly, duration, chdir, stdout, stderr } = spec;
  const count = spec.tasks === undefined ? spec.count : agentCount;
  const indices = (spec.indices ?? '').length > MAX_INDICES_LENGTH ? undefined : spec.indices;
  return Object.assign(
    { name },
    defined({ displayName, count, indices, gang, firstOnly, duration, chdir, stdout, stderr }),
  );
}

export function runOf(stored: StoredJob): JobRun {
  const run: JobRun = {
    number: stored.number ?? 0,
    revision: stored.revision,
    beginMs: runBeginMs(stored),
    outline: outlineOf(stored),
  };
  const { scheduledMs } = startedRunOf(stored) ?? {};
  if (scheduledMs !== undefined) run.scheduledMs = scheduledMs;
  if (stored.key !== undefined) run.key = stored.key;
  return run;
}

export const runLabelOf = cached((stored: StoredJob): Labels[number] => ({
  key: RUN_LABEL,
  value: JSON.stringify(runOf(stored)),
}));

/** Null for a task of a service or of a master before 0.4.0, and if the label is malformed. */
export const runIn = cached((labels: Labels): JobRun | null => {
  try {
    const run: unknown = parseLimitedJson(labelValue(labels, RUN_LABEL) ?? 'null', MAX_LABEL_VALUES);
    return run !== null && findFault(nodeOf(jobRun), run, RUN_LABEL) === null ? (run as JobRun) : null;
  } catch {
    return null;
  }
});
