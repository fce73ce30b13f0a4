/** What a status says about a task, for every scheduler of mete. Whether work runs again is the scheduler's policy. */
import type { Reason, TaskState, TaskStatus } from '../../../protocol/messages/task.js';

export type Outcome =
  /** It has not ended: it starts, runs, or is being killed. */
  | 'running'
  /** Its agent does not respond. It may still run, and may return. */
  | 'unreachable'
  | 'finished'
  /** It would probably end so again: it has failed, could not start, exceeded a limit, or someone has killed it. */
  | 'failed'
  /** It has ended with its executor or agent. */
  | 'lost'
  /** The master has ended it on purpose, to preempt it or to drain its agent. */
  | 'evicted'
  /** Its offer was void before the master got the task. Nothing has run. */
  | 'not-launched';

const BY_STATE: Readonly<Record<TaskState, Outcome>> = {
  TASK_STAGING: 'running',
  TASK_STARTING: 'running',
  TASK_RUNNING: 'running',
  TASK_KILLING: 'running',
  TASK_UNREACHABLE: 'unreachable',
  TASK_FINISHED: 'finished',
  TASK_FAILED: 'failed',
  TASK_ERROR: 'failed',
  TASK_KILLED: 'failed',
  TASK_LOST: 'lost',
  TASK_DROPPED: 'lost',
  TASK_GONE: 'lost',
  TASK_GONE_BY_OPERATOR: 'lost',
  // Not terminal for the master, but nothing more will be known of the task.
  TASK_UNKNOWN: 'lost',
};

/** For a task that has ended without success. Null: the state decides. */
const BY_REASON: Readonly<Record<Reason, Outcome | null>> = {
  REASON_INVALID_OFFERS: 'not-launched',
  REASON_MASTER_DISCONNECTED: 'not-launched',

  REASON_CONTAINER_PREEMPTED: 'evicted',
  REASON_AGENT_DRAINING: 'evicted',

  REASON_EXECUTOR_TERMINATED: 'lost',
  REASON_EXECUTOR_UNREGISTERED: 'lost',
  REASON_EXECUTOR_REREGISTRATION_TIMEOUT: 'lost',
  REASON_AGENT_DISCONNECTED: 'lost',
  REASON_AGENT_REMOVED: 'lost',
  REASON_AGENT_REMOVED_BY_OPERATOR: 'lost',
  REASON_AGENT_RESTARTED: 'lost',
  REASON_AGENT_UNKNOWN: 'lost',

  REASON_CONTAINER_LIMITATION: 'failed',
  REASON_CONTAINER_LIMITATION_DISK: 'failed',
  REASON_CONTAINER_LIMITATION_MEMORY: 'failed',
  REASON_MAX_COMPLETION_TIME_REACHED: 'failed',

  REASON_AGENT_REREGISTERED: null,
  REASON_COMMAND_EXECUTOR_FAILED: null,
  REASON_CONTAINER_LAUNCH_FAILED: null,
  REASON_CONTAINER_UPDATE_FAILED: null,
  REASON_EXECUTOR_REGISTRATION_TIMEOUT: null,
  REASON_FRAMEWORK_REMOVED: null,
  REASON_GC_ERROR: null,
  REASON_INVALID_FRAMEWORKID: null,
  REASON_IO_SWITCHBOARD_EXITED: null,
  REASON_RECONCILIATION: null,
  REASON_RESOURCES_UNKNOWN: null,
  REASON_TASK_CHECK_STATUS_UPDATED: null,
  REASON_TASK_GROUP_INVALID: null,
  REASON_TASK_GROUP_UNAUTHORIZED: null,
  REASON_TASK_HEALTH_CHECK_STATUS_UPDATED: null,
  REASON_TASK_INVALID: null,
  REASON_TASK_KILLED_DURING_LAUNCH: null,
  REASON_TASK_UNAUTHORIZED: null,
  REASON_TASK_UNKNOWN: null,
};

type Status = Pick<TaskStatus, 'state' | 'reason'>;

export function outcomeOf({ state, reason }: Status): Outcome {
  const outcome = BY_STATE[state];
  if (reason === undefined || (outcome !== 'failed' && outcome !== 'lost')) return outcome;
  return BY_REASON[reason] ?? outcome;
}

/** Whether the task is over for its scheduler. */
export function hasEnded(status: Status): boolean {
  const outcome = BY_STATE[status.state];
  return outcome !== 'running' && outcome !== 'unreachable';
}

/** Whether the agent could not start the task: its image, its files or its executor failed. */
export function hasFailedToStart({ reason }: Status): boolean {
  return reason === 'REASON_CONTAINER_LAUNCH_FAILED' || reason === 'REASON_EXECUTOR_REGISTRATION_TIMEOUT';
}

/** Whether a scheduler sends KILL for a task that it does not know, such as one that it has replaced. */
export function needsKill({ state }: Status): boolean {
  return BY_STATE[state] === 'running' && state !== 'TASK_KILLING';
}
