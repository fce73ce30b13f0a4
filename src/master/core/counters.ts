/** Counters of the master, named as Mesos' metrics (without `master/`). Gauges are computed by the views. */
import { OPERATION_TYPES } from '../../protocol/messages/offer.js';
import { SCHEDULER_CALLS, SCHEDULER_EVENTS } from '../../protocol/messages/scheduler.js';
import { type Reason, REASONS, type Source, TASK_STATES, type TaskState } from '../../protocol/messages/task.js';
import { emptySums, type RunningSum, type Sums } from './resource-sums.js';

export const COUNTER_NAMES = [
  'dropped_messages',
  'messages_register_framework',
  'messages_reregister_framework',
  'messages_unregister_framework',
  'messages_deactivate_framework',
  'messages_kill_task',
  'messages_status_update_acknowledgement',
  'messages_resource_request',
  'messages_launch_tasks',
  'messages_decline_offers',
  'messages_revive_offers',
  'messages_suppress_offers',
  'messages_reconcile_tasks',
  'messages_reconcile_operations',
  'messages_operation_status_update',
  'messages_operation_status_update_acknowledgement',
  'messages_framework_to_executor',
  'messages_executor_to_framework',
  'messages_register_slave',
  'messages_reregister_slave',
  'messages_unregister_slave',
  'messages_status_update',
  'messages_exited_executor',
  'messages_update_slave',
  'valid_framework_to_executor_messages',
  'invalid_framework_to_executor_messages',
  'valid_executor_to_framework_messages',
  'invalid_executor_to_framework_messages',
  'valid_status_updates',
  'invalid_status_updates',
  'valid_status_update_acknowledgements',
  'invalid_status_update_acknowledgements',
  'valid_operation_status_updates',
  'invalid_operation_status_updates',
  'valid_operation_status_update_acknowledgements',
  'invalid_operation_status_update_acknowledgements',
  'recovery_slave_removals',
  'slave_registrations',
  'slave_reregistrations',
  'slave_removals',
  'slave_removals/reason_unhealthy',
  'slave_removals/reason_unregistered',
  'slave_removals/reason_registered',
  'slave_unreachable_scheduled',
  'slave_unreachable_completed',
  'slave_unreachable_canceled',
] as const;
export type CounterName = (typeof COUNTER_NAMES)[number];

/** States of tasks that run or will run. */
export const ACTIVE_STATES = [
  'TASK_STAGING',
  'TASK_STARTING',
  'TASK_RUNNING',
  'TASK_KILLING',
] as const satisfies readonly TaskState[];

export const TERMINAL_STATES = [
  'TASK_FINISHED',
  'TASK_FAILED',
  'TASK_KILLED',
  'TASK_LOST',
  'TASK_ERROR',
  'TASK_DROPPED',
  'TASK_GONE',
  'TASK_GONE_BY_OPERATOR',
] as const satisfies readonly TaskState[];

export interface Counters {
  readonly plain: Record<CounterName, number>;
  /** Terminated tasks by state. */
  readonly ended: Record<TaskState, number>;
  /** Terminated tasks by state, source and reason; the key is built in `countReason`. */
  readonly byReason: Map<number, number>;
  /** Operations of frameworks, applied and rejected, by type. */
  readonly operationsFinished: Record<OperationType, number>;
  readonly operationsRefused: Record<OperationType, number>;
  /** Total resources of the agents. */
  readonly total: Sums;
  /** Resources of running tasks and of executors. */
  readonly used: Sums;
}

export type OperationType = (typeof OPERATION_TYPES)[number];
type CallType = keyof typeof SCHEDULER_CALLS;
type EventType = keyof typeof SCHEDULER_EVENTS;

export interface FrameworkCounters {
  readonly calls: Record<CallType, number>;
  readonly events: Record<EventType, number>;
  readonly operations: Record<OperationType, number>;
  readonly ended: Record<TaskState, number>;
  /** Active tasks by state. */
  readonly live: Record<TaskState, number>;
  /**
   * The resources of the framework's running tasks and executors, by role. Roles that use nothing have no entry. Only
   * `countUse` changes this map.
   */
  readonly usedByRole: Map<string, RunningSum>;
  offersSent: number;
  offersAccepted: number;
  offersDeclined: number;
  offersRescinded: number;
}

function zeros<K extends string>(names: readonly K[]): Record<K, number> {
  return Object.fromEntries(names.map((name) => [name, 0])) as Record<K, number>;
}

function keys<K extends string>(table: Readonly<Record<K, unknown>>): K[] {
  return Object.keys(table) as K[];
}

export function createCounters(): Counters {
  return {
    plain: zeros(COUNTER_NAMES),
    ended: zeros(keys(TASK_STATES)),
    byReason: new Map(),
    operationsFinished: zeros(OPERATION_TYPES),
    operationsRefused: zeros(OPERATION_TYPES),
    total: emptySums(),
    used: emptySums(),
  };
}

export function createFrameworkCounters(): FrameworkCounters {
  return {
    calls: zeros(keys(SCHEDULER_CALLS)),
    events: zeros(keys(SCHEDULER_EVENTS)),
    operations: zeros(OPERATION_TYPES),
    ended: zeros(keys(TASK_STATES)),
    live: zeros(keys(TASK_STATES)),
    usedByRole: new Map(),
    offersSent: 0,
    offersAccepted: 0,
    offersDeclined: 0,
    offersRescinded: 0,
  };
}

const SOURCES: readonly Source[] = ['SOURCE_MASTER', 'SOURCE_AGENT', 'SOURCE_EXECUTOR'];
const STATES = keys(TASK_STATES);
const REASON_NAMES = keys(REASONS);
const MAX_REASONS = 256;

/** Counts a terminated task by state, source and reason. */
export function countReason(counters: Counters, state: TaskState, from: Source, why: Reason): void {
  const key = (TASK_STATES[state] * SOURCES.length + SOURCES.indexOf(from)) * MAX_REASONS + REASONS[why];
  counters.byReason.set(key, (counters.byReason.get(key) ?? 0) + 1);
}

/** In Mesos' metrics an agent is a slave: `reason_slave_removed`. */
function metricWord(name: Source | Reason): string {
  return name.toLowerCase().replace('_agent', '_slave');
}

/** The counts of `countReason` by metric name: `task_<state>/source_<source>/reason_<reason>`. */
export function reasonEntries(counters: Counters): [name: string, count: number][] {
  return [...counters.byReason].map(([key, count]) => {
    const reasonNumber = key % MAX_REASONS;
    const rest = (key - reasonNumber) / MAX_REASONS;
    const from = SOURCES[rest % SOURCES.length]!;
    const stateNumber = (rest - (rest % SOURCES.length)) / SOURCES.length;
    const state = STATES.find((name) => TASK_STATES[name] === stateNumber)!;
    const why = REASON_NAMES.find((name) => REASONS[name] === reasonNumber)!;
    return [`${state.toLowerCase()}/${metricWord(from)}/${metricWord(why)}`, count];
  });
}
