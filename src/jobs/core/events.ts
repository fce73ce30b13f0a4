/**
 * Events and effects of the job controller, in addition to those of every scheduler.
 *
 * Contract of the driver: it performs the operations of `StoreJobs` on the registry, in order, and reports `JobsStored`
 * when they are durable. `AnswerJobCall` answers a `JobCalled`, which happens after the change is stored. Every
 * `PostWebhook` gets a `WebhookPosted`.
 */
import type { JobSpec } from '../../protocol/messages/job.js';
import type { JobOperation, StoredNotification } from '../../protocol/stored/jobs.js';
import type { SchedulerEffect, SchedulerInput } from '../../framework/driver/core/events.js';

/** What users can do with a job. */
export type JobCall =
  /** Adds a job; fails if one with this name is active. */
  | { readonly type: 'CREATE'; readonly spec: JobSpec }
  /** Adds or changes a job. With `version` it fails if the job has changed since that version (0: it is new). */
  | { readonly type: 'APPLY'; readonly spec: JobSpec; readonly version?: number }
  | { readonly type: 'SCALE'; readonly name: string; readonly count: number }
  | { readonly type: 'STOP'; readonly name: string }
  /** Replaces all instances, starts a job that has ended again, or a run of a job with a schedule. */
  | { readonly type: 'RESTART'; readonly name: string }
  /** Runs failed instances again. */
  | { readonly type: 'RETRY'; readonly name: string }
  /** Returns to the previous description. */
  | { readonly type: 'ROLLBACK'; readonly name: string };

/** `failed`: a later attempt may succeed; `rejected`: it will not. */
export type WebhookResult =
  | { readonly outcome: 'delivered' }
  | { readonly outcome: 'failed' | 'rejected'; readonly reason: string };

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
  | { readonly type: 'JobsStored'; readonly at: number; readonly write: number }
  /** The time of day is now `offsetMs` ahead of the time of events, which never jumps. */
  | { readonly type: 'ClockSet'; readonly at: number; readonly offsetMs: number }
  | { readonly type: 'WebhookPosted'; readonly at: number; readonly name: string; readonly result: WebhookResult };

export type ControllerEffect =
  | SchedulerEffect
  | { readonly type: 'StoreJobs'; readonly write: number; readonly operations: readonly JobOperation[] }
  | { readonly type: 'PostWebhook'; readonly name: string; readonly notification: StoredNotification }
  /** The healthy instances of a job have changed. */
  | { readonly type: 'PublishService'; readonly name: string }
  /** `name`: the job that was changed; with an error status `message` is the reason. */
  | {
      readonly type: 'AnswerJobCall';
      readonly request: number;
      readonly status: number;
      readonly name: string;
      readonly message: string;
    };

export interface ControllerEffects {
  push(effect: ControllerEffect): unknown;
}
