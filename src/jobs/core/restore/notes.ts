/**
 * What the history notes of one-time jobs and schedules. Ended tasks say most of what has happened, but not that a job
 * was accepted, stopped before its start, or has a task that may never be reported. A restore reads the notes again.
 */
import type { JobChanges } from '../../../protocol/live-fields.js';
import type { JobSpec } from '../../../protocol/messages/job.js';
import type { AgentId, FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import type { JobRun } from './job-run.js';

/** `unstartable`: a restore has failed them, because their description is lost. */
export type IndexChange = 'cancelled' | 'requeued' | 'unstartable';

/** `after` is the number in the id of the latest task before it, which orders marks and tasks without a clock. */
export type Mark =
  | { readonly type: IndexChange; readonly indices: readonly number[]; readonly after: number }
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
  readonly isStopped: boolean;
  /** As in a mark. */
  readonly after: number;
  /** It stays last: the history takes a line as complete if it ends with a list. */
  readonly marks: readonly Mark[];
}
