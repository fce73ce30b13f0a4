/**
 * What tasks and the history say about the runs of one-time jobs and schedules, for a restore to read.
 *
 * Each such task has its run in a label, with enough of the description to list the job, but nothing confidential. Notes
 * add what no ended task says: that a job was accepted, stopped before its start, or has a task that may never be reported.
 */
import { cached } from '../../base/cached.js';
import { parseLimitedJson } from '../../base/parse-limits.js';
import type { JobChanges } from '../live-fields.js';
import { type JobSpec, jobSpec } from '../messages/job.js';
import { labelValue } from '../messages/preemption-labels.js';
import type { TaskInfo } from '../messages/task.js';
import { findFault } from '../schema/refusal.js';
import {
  type AgentId,
  type FrameworkId,
  integer,
  number,
  object,
  optional,
  type TaskId,
  text,
  type ValueOf,
} from '../schema/schema.js';
import { nodeOf } from '../schema/shape.js';
import { migrateRun } from './migrations/sequences.js';

export type Labels = NonNullable<TaskInfo['labels']>;

export const RUN_LABEL = 'mete.run';

/** Far more than a run has. */
const MAX_LABEL_VALUES = 100;

const jobRun = object(
  {
    number: integer('Number of the job; 0 if it has none.'),
    revision: integer('Revision of the job. A restart raises it.'),
    sequence: optional(integer('The sequence number with which the run began.')),
    startSequence: optional(integer('Of a follower: the sequence number with which it has last started.')),
    beginMs: number('When the run began.'),
    scheduledMs: optional(number('With a schedule: when the run was due.')),
    key: optional(text('The key of its submission.')),
    outline: jobSpec,
  },
  'A run of a job.',
);
export type JobRun = ValueOf<typeof jobRun> & { readonly sequence: number };

/** Null for a task of a service or of a master before 0.4.0, and if the label is malformed. */
export const runIn = cached((labels: Labels): JobRun | null => {
  try {
    const run: unknown = parseLimitedJson(labelValue(labels, RUN_LABEL) ?? 'null', MAX_LABEL_VALUES);
    return run !== null && findFault(nodeOf(jobRun), run, RUN_LABEL) === null ? migrateRun(run as JobRun) : null;
  } catch {
    return null;
  }
});

/** `unstartable`: a restore has failed them, because their description is lost. */
export type IndexChange = 'cancelled' | 'requeued' | 'unstartable';

/** `after` is the latest sequence number before it. `killed` has the tasks that the change ends. */
export type Mark =
  | {
      readonly type: IndexChange;
      readonly indices: readonly number[];
      readonly after: number;
      readonly killed?: readonly TaskId[];
    }
  | { readonly type: 'launched'; readonly taskId: TaskId; readonly agentId: AgentId };

export interface JobNote {
  readonly run: JobRun;
  readonly principal: string | null;
  /** That of its tasks, which the backup lacks if it is older than the principal's first job. */
  readonly frameworkId?: FrameworkId | undefined;
  /** What a task has apart from `run`. */
  readonly fields: Pick<JobSpec, 'role' | 'user' | 'resources' | 'labels'>;
  /** The adjustable fields that the job has, such as `hold`. Absent from masters before 0.5.0. */
  readonly settings?: JobChanges;
  readonly specHash: string | null;
  /** Only until 0.7.0, for launches on volumes. */
  readonly isOfService?: true | undefined;
  readonly changedMs: number;
  readonly changedSequence: number;
  readonly isStopped: boolean;
  /** The sequence number of the write that it goes with, and whose write that is. Until 0.7.0 there was no leadership. */
  readonly after: number;
  readonly leadership?: string;
  /** It stays last: the history takes a line as complete if it ends with a list. */
  readonly marks: readonly Mark[];
}
