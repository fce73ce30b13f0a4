/** The response of `GET /history/jobs` (docs/run/batch-jobs.md). Times are in seconds since 1970. */
import { isTaskUserOfPrincipal } from '../base/task-user.js';
import type { JobState } from './job-responses.js';
import type { InstanceCondition, JobSpec } from './messages/job.js';

/** Why a task has ended, if not by itself. `setup`: its command was never started. */
export const END_CAUSES = ['timeout', 'memory', 'preempted', 'lost', 'setup', 'requeued'] as const;
export type EndCause = (typeof END_CAUSES)[number];

/** `failed-jobs`: a condition on other jobs cannot be met any more. `larger-agents`: no agent could run it. */
export type WaitReason =
  | 'permission'
  | 'release'
  | 'time'
  | 'jobs'
  | 'failed-jobs'
  | 'larger-agents'
  | 'resources'
  | 'parallelism'
  | 'backoff';

/** An instance that has started. While it has no task, the fields are those of its last one. */
export interface InstanceRecord {
  readonly index: number;
  /** Its own if the job has `indices`; else that of the job. */
  readonly number: number;
  /** WAITING: it starts again. */
  readonly state:
    'WAITING' | 'STARTING' | 'RUNNING' | 'UNREACHABLE' | 'STOPPING' | 'SUCCEEDED' | 'FAILED' | 'CANCELLED';
  readonly cause: EndCause | null;
  /** Null if a signal has ended the command, or if it is not known. */
  readonly exit_code: number | null;
  readonly signal: number | null;
  /** How many tasks it had before this one. */
  readonly restarts: number;
  /** How many of its tasks have failed. Absent if none has. */
  readonly failures?: number;
  readonly task_id: string | null;
  readonly agent_id: string | null;
  readonly host: string | null;
  readonly started: number | null;
  readonly ended: number | null;
  readonly message: string;
  /** The index of the instance whose failure has stopped this one with its gang. */
  readonly failed_with?: number | null;
  /** Only if they depend on its agent, as with `exclusive`; otherwise it has those of the job. */
  readonly resources?: Readonly<Record<string, number>>;
  /** Only if it has ended before the limit of its job was changed. */
  readonly time_limit?: number | null;
  /** Only if `stopIfUnmet` has cancelled this index. */
  readonly unmet?: true;
}

/** A job without its command, files and variables. */
export interface JobRecord {
  /** 0 for a job that an older master has accepted. */
  readonly number: number;
  readonly name: string;
  /** `displayName`, or else the name. */
  readonly display_name: string;
  readonly state: JobState;
  readonly user: string;
  readonly principal: string | null;
  readonly role: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Of one instance, at least. */
  readonly resources: Readonly<Record<string, number>>;
  readonly constraints: Readonly<Record<string, string>>;
  /** That of its description, minus `nice`. */
  readonly priority: number;
  /** Only if the job has it. */
  readonly nice?: number;
  /** The number of its instances, also with `indices`. */
  readonly count: number;
  readonly indices: string | null;
  readonly parallelism: number | null;
  readonly gang: boolean;
  readonly exclusive: boolean;
  /** Only with `allMemory`. */
  readonly all_memory?: true;
  /** Only with `tasks`: their number, and what each needs. */
  readonly tasks?: { readonly count: number; readonly resources: Readonly<Record<string, number>> };
  readonly requeue: boolean;
  /** Only if a restore has found the job without its description, so that it cannot start again. */
  readonly description_lost?: true;
  /** Only if a restore has lost all about the job but its number. It may have been an array. */
  readonly vanished?: true;
  readonly after: NonNullable<JobSpec['after']>;
  /** Absent if it has none. */
  readonly after_instances?: readonly InstanceCondition[];
  /** In seconds. */
  readonly time_limit: number | null;
  readonly chdir: string | null;
  /** Patterns. */
  readonly stdout: string | null;
  readonly stderr: string | null;
  readonly created: number;
  readonly ended: number | null;
  /** By the plan, or the `notBefore` that is still to come. */
  readonly planned_start: number | null;
  /** Only with `?active`, for a job that waits in the queue: its position there, from 1. */
  readonly position?: number;
  /** Null if no instance waits. */
  readonly waits_for: WaitReason | null;
  /** Only if the quota limit of its role is too small for it. `waits_for` is then `larger-agents`. */
  readonly exceeds_quota?: true;
  /** Only if `stopIfUnmet` has stopped the job. */
  readonly unmet?: true;
  readonly message: string;
  /** The indices that have not started, such as `2-4,7`. If the job has ended, they never ran. */
  readonly unstarted: string;
  readonly instances: readonly InstanceRecord[];
  /** Whether `message` is about one instance, not about the whole job. */
  readonly instance_message?: boolean;
}

export interface JobRecordsJson {
  /** By ascending number. */
  readonly jobs: readonly JobRecord[];
  /** Only after a restore: jobs with these numbers may have vanished. A request by `number` lists them as failed. */
  readonly skipped?: { readonly first: number; readonly last: number };
}

/** Whose job it is. Agents replace root by a user of the principal, so root says nothing about who submitted a job. */
export function submitterOf({ user, principal }: Pick<JobRecord, 'user' | 'principal'>): string {
  return user === 'root' || isTaskUserOfPrincipal(user) ? (principal ?? user) : user;
}

/** The response of `GET /permissions/caller`. */
export interface CallerJson {
  /** Null without authentication. */
  readonly principal: string | null;
  /** Whether it may manage the jobs of all roles. */
  readonly operator: boolean;
}
