/** Responses of `/history/tasks` and `/history/usage` (docs/run/history.md). Times are in seconds since 1970. */
import type { TaskState } from './messages/task.js';

export const GROUPINGS = ['role', 'user', 'job', 'framework', 'agent'] as const;
export type Grouping = (typeof GROUPINGS)[number];

/** Amounts multiplied by hours, by resource; `mem` and `disk` in GB-hours. */
export type HoursJson = Readonly<Record<string, number>>;

export interface UsedJson {
  /** Within the period. */
  readonly hours: HoursJson;
  /** Absent without prices. */
  readonly cost?: number;
}

export interface HistoryTaskJson extends UsedJson {
  readonly id: string;
  readonly name: string;
  readonly job: string;
  readonly framework_id: string;
  readonly framework_name: string;
  /** It ran an instance of a job. */
  readonly of_job?: true;
  readonly role: string;
  /** The principal of the framework; without one, the user that ran the task. */
  readonly user: string;
  readonly agent_id: string;
  /** `host:port` */
  readonly agent: string;
  readonly start: number;
  /** Absent while it runs. */
  readonly end?: number;
  readonly state: TaskState;
  readonly reason?: string;
  readonly message?: string;
  /** Scalars; `mem` and `disk` in MB. */
  readonly resources: Readonly<Record<string, number>>;
  /** The task was recorded as lost before, and this is the rest of it. */
  readonly continued?: true;
  /** How its command has ended. Both are null if it is not known. */
  readonly exit_code?: number | null;
  readonly signal?: number | null;
  /** The same as `start`, under the name that lists of tasks have for it. */
  readonly launched?: number;
}

export interface UsageJson extends UsedJson {
  /** '' for the total, and for use whose agent is no longer known. */
  readonly name: string;
  /** Of frameworks, whose names may be equal. */
  readonly id?: string;
  /** Only by job: the name is that of a job of the master, not of another framework. */
  readonly of_job?: true;
  /** Tasks that ended in the period or run now; the others are parts of them. */
  readonly tasks: number;
  readonly running: number;
  readonly failed: number;
  /** With `slots`: the average cpus in equal parts of the period, from `begin` at the earliest. */
  readonly timeline?: readonly number[];
}

/** A period in which tasks may have ended that the history lacks. */
export interface GapJson {
  readonly from: number;
  readonly to: number;
  readonly cause: 'other_leader' | 'write_failed' | 'unreadable';
}

export interface PeriodJson {
  /** Without a limit in the request: the beginning of the history or of the first task summed up, and now. */
  readonly since: number;
  readonly until: number;
  /** When the history began. */
  readonly begin: number;
  /** Until this time only totals are left of the tasks; absent if that does not concern the period. */
  readonly totals_until?: number;
  readonly gaps: readonly GapJson[];
  /** Why the master cannot write the history at present. */
  readonly write_failure?: string;
  readonly prices?: Readonly<Record<string, number>>;
}

export interface HistoryTasksJson extends PeriodJson {
  /** Running tasks, then the others by their end; latest first. */
  readonly tasks: readonly HistoryTaskJson[];
  /** The parameter `after` for the next tasks; absent after the last. */
  readonly next?: string;
}

export interface HistoryUsageJson extends PeriodJson {
  readonly by: Grouping;
  /** The largest first. */
  readonly groups: readonly UsageJson[];
  /** The sum of all groups beyond the limit or outside of the search; absent without any. */
  readonly others?: UsageJson;
  readonly total: UsageJson;
}
