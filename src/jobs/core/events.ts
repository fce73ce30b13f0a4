/**
 * Events and effects of the job controller, in addition to those of every scheduler.
 *
 * Contract of the driver: it performs the operations of `StoreJobs` on the registry, in order, and reports `JobsStored`
 * when they are durable. `AnswerJobCall` answers a `JobCalled`, which happens after the change is stored. Every
 * `PostWebhook` gets a `WebhookPosted`. `AgentsChanged` follows each change of the agents, and each `ListAgents`.
 */
import { ownValue } from '../../base/fields.js';
import type { AppliedJob } from '../../protocol/job-responses.js';
import type { JobChanges } from '../../protocol/live-fields.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { TaskSignal } from '../../protocol/messages/task-signals.js';
import type { JobOperation, StoredNotification } from '../../protocol/stored/jobs.js';
import type { JobNote } from '../../protocol/stored/job-runs.js';
import type { SchedulerEffect, SchedulerInput } from '../../framework/driver/core/events.js';
import type { AgentList } from './agent-watch.js';
import type { Job, RemovedJob } from './state.js';

/** In `CREATE`: the job is named after its number. */
export const UNNAMED = '';

/** Calls with descriptions of jobs. */
export type Submission = Descriptions & {
  /** The predecessors that have left the registry, and whether they have succeeded. */
  readonly pastResults?: ReadonlyMap<string, boolean>;
};

type Descriptions =
  /** Adds a job; fails if one with this name is active. A call with the `key` of an existing job changes nothing. */
  | { readonly type: 'CREATE'; readonly spec: JobSpec; readonly key?: string; readonly singleton?: boolean }
  /** Adds or changes a job. With `version` it fails if the job has changed since that version (0: it is new). */
  | { readonly type: 'APPLY'; readonly spec: JobSpec; readonly version?: number }
  /** Applies a file: all its jobs or none. Unchanged ones do not run again, and stopped ones stay stopped. */
  | {
      readonly type: 'APPLY_ALL';
      readonly specs: readonly JobSpec[];
      readonly versions?: Readonly<Record<string, number>>;
      readonly dryRun?: boolean;
      /** The jobs whose `user` is that of the client, not of the file. That alone is no change. */
      readonly withoutUser?: readonly string[];
    };

/** Calls that change a job. */
export type Change =
  | { readonly type: 'SCALE'; readonly name: string; readonly count: number }
  /** `ifActive`: a job that has ended keeps its result. */
  | { readonly type: 'STOP'; readonly name: string; readonly ifActive?: boolean }
  /** Stops some indices. */
  | { readonly type: 'CANCEL'; readonly name: string; readonly indices: readonly number[] }
  /** Changes the duration and live fields of a job that waits or runs. */
  | { readonly type: 'ADJUST'; readonly name: string; readonly changes: JobChanges }
  | { readonly type: 'HOLD'; readonly name: string }
  | { readonly type: 'RELEASE'; readonly name: string }
  /** Starts instances again that run or have ended; by default all. */
  | { readonly type: 'REQUEUE'; readonly name: string; readonly indices?: readonly number[] }
  | ({ readonly type: 'SIGNAL'; readonly name: string; readonly indices?: readonly number[] } & TaskSignal)
  /** Replaces all instances, starts a job that has ended again, or a run of a job with a schedule. */
  | { readonly type: 'RESTART'; readonly name: string; readonly takesOver?: boolean }
  /** Runs failed instances again. */
  | { readonly type: 'RETRY'; readonly name: string }
  /** Returns to a former version; by default the latest that was healthy. `by`: the caller, unless it owns the job. */
  | {
      readonly type: 'ROLLBACK';
      readonly name: string;
      readonly revision?: number;
      readonly by?: string;
      readonly takesOver?: boolean;
    }
  /** Chooses the volumes of some indices. */
  | { readonly type: 'USE_VOLUMES'; readonly name: string; readonly ids: readonly string[] }
  /** Removes a job that has no tasks. One with volumes needs `volumes`; they stay on their agents. */
  | {
      readonly type: 'REMOVE';
      readonly name: string;
      readonly volumes?: boolean;
      /** A budget needs its room; no user has deleted it. */
      readonly makesRoom?: true;
    };

export type JobCall = Submission | Change;

export function isSubmission(call: JobCall): call is Submission {
  return !('name' in call);
}

export function isDryRun(call: JobCall): boolean {
  return call.type === 'APPLY_ALL' && call.dryRun === true;
}

/** The descriptions in a call. */
export function specsOf(call: JobCall): readonly JobSpec[] {
  if (call.type === 'APPLY_ALL') return call.specs;
  return 'spec' in call ? [call.spec] : [];
}

/** The version that a job must have for a call to apply; 0: it must be new. */
export function expectedVersion(call: JobCall, name: string): number | undefined {
  if (call.type !== 'APPLY_ALL') return call.type === 'APPLY' ? call.version : undefined;
  return ownValue(call.versions, name);
}

/** The names of the jobs that a call changes. */
export function namesOf(call: JobCall): string[] {
  return 'name' in call
    ? [call.name]
    : specsOf(call)
        .map(({ name }) => name)
        .filter((name) => name !== UNNAMED);
}

/** Why a call is rejected. */
export interface Refusal {
  readonly status: 400 | 404 | 409;
  readonly message: string;
}

/** The call may succeed later, when the job or another one has changed. */
export function conflict(message: string): Refusal {
  return { status: 409, message };
}

/** The call is wrong for this job, so clients must not repeat it. */
export function badRequest(message: string): Refusal {
  return { status: 400, message };
}

/** `failed`: a later attempt may succeed; `rejected`: it will not. */
export type WebhookResult =
  { readonly outcome: 'delivered' } | { readonly outcome: 'failed' | 'rejected'; readonly reason: string };

export interface JobCalled {
  readonly type: 'JobCalled';
  readonly at: number;
  readonly request: number;
  readonly call: JobCall;
  /** That of the owner, as stored with the job; absent: the job keeps the one that it has. */
  readonly credential?: string | undefined;
}

export type ControllerEvent =
  | SchedulerInput
  | JobCalled
  /** `refusalOf` may give other results now. */
  | { readonly type: 'PermissionsChanged'; readonly at: number }
  /** Another principal has replaced this job, which had ended, in the registry. */
  | { readonly type: 'JobTakenOver'; readonly at: number; readonly name: string }
  /** `handOver` has moved these jobs to this controller. */
  | { readonly type: 'JobsInherited'; readonly at: number; readonly names: readonly string[] }
  | { readonly type: 'JobsStored'; readonly at: number; readonly write: number }
  | { readonly type: 'AgentsChanged'; readonly at: number; readonly list: AgentList }
  /** The time of day is now `offsetMs` ahead of the time of events, which never jumps. */
  | { readonly type: 'ClockSet'; readonly at: number; readonly offsetMs: number }
  | WebhookPosted;

export interface WebhookPosted {
  readonly type: 'WebhookPosted';
  readonly at: number;
  /** Of the job. */
  readonly name: string;
  /** Of the notification. */
  readonly id: string;
  readonly result: WebhookResult;
}

export type ControllerEffect =
  | SchedulerEffect
  | { readonly type: 'StoreJobs'; readonly write: number; readonly operations: readonly JobOperation[] }
  | { readonly type: 'PostWebhook'; readonly name: string; readonly notification: StoredNotification }
  | { readonly type: 'ListAgents' }
  /** The job has adopted tasks in the frameworks of other principals. This applies to the messages of the same turn. */
  | { readonly type: 'RouteInheritedTasks'; readonly job: Job }
  /** It precedes the write that removes these jobs. */
  | { readonly type: 'ArchiveJobs'; readonly jobs: readonly RemovedJob[] }
  /** For the history; it precedes the write of the same changes. */
  | { readonly type: 'NoteJobs'; readonly notes: readonly JobNote[] }
  /** The healthy instances of a job have changed. */
  | { readonly type: 'PublishService'; readonly name: string }
  /** `name`: the job that was changed; with an error status `message` is the reason. */
  | {
      readonly type: 'AnswerJobCall';
      readonly request: number;
      readonly status: number;
      readonly name: string;
      readonly message: string;
      /** What a submission does to each job. */
      readonly applied: readonly AppliedJob[];
    };

export interface ControllerEffects {
  push(effect: ControllerEffect): unknown;
}
