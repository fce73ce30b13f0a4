/**
 * Sends the calls of a scheduler and updates its state with them: offers that are accepted or declined, launched tasks,
 * suppressed roles, the framework itself. Without a subscription a call is dropped, as the drivers of Mesos do: offers
 * are void then, and statuses are sent again. Tasks of a dropped ACCEPT get a status that says so. Changes of roles and
 * of the framework are part of the next SUBSCRIBE, or sent after SUBSCRIBED if SUBSCRIBE was already sent.
 */
import { hasCapability } from '../../../protocol/messages/framework-capabilities.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import type { MessageOf, SchedulerCall } from '../../../protocol/messages/messages.js';
import type { TaskInfo, TaskStatus } from '../../../protocol/messages/task.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import { PROMPT_RESPONSES } from '../../../protocol/messages/scheduler.js';
import { shareEqualTasks } from './equal-tasks.js';
import type { Effects, Notice } from './events.js';
import { noteLaunched } from './reconciliation.js';
import { rolesOf, type SchedulerState } from './scheduler-state.js';

/** Sends a call; returns whether it was sent. */
export function call(state: SchedulerState, made: SchedulerCall, effects: Effects): boolean {
  const { link } = state;
  const isNoted = note(state, made);
  if (isNoted && state.phase === 'SUBSCRIBING') {
    state.deferred.push(made);
    return false;
  }
  if (state.phase !== 'SUBSCRIBED' || link === null) {
    effects.push({ type: 'Log', level: 'debug', text: 'call dropped: not subscribed', fields: { call: made.type } });
    return false;
  }
  if (made.type === 'ACCEPT' || made.type === 'DECLINE') for (const id of made.offerIds) state.offers.delete(id);
  if (made.type === 'ACCEPT') for (const tasks of launchedBy(made)) noteLaunched(state, tasks);
  effects.push({ type: 'Send', link, message: made.type === 'ACCEPT' ? withSharedTasks(made) : made });
  return true;
}

/** Notes a call that changes what the scheduler subscribes with; returns whether it is one. */
function note(state: SchedulerState, made: SchedulerCall): boolean {
  if (made.type === 'UPDATE_FRAMEWORK') noteUpdate(state, made);
  else if (made.type === 'SUPPRESS' || made.type === 'REVIVE') noteSuppression(state, made);
  else return false;
  return true;
}

function withSharedTasks(made: MessageOf<'ACCEPT'>): MessageOf<'ACCEPT'> {
  return made.operations === undefined ? made : { ...made, operations: made.operations.map(shareEqualTasks) };
}

/** The tasks of each operation. */
function launchedBy({ operations = [] }: MessageOf<'ACCEPT'>): (readonly TaskInfo[])[] {
  return operations.map(({ launch, launchGroup }) => launch?.taskInfos ?? launchGroup?.taskGroup.tasks ?? []);
}

/** The statuses of the tasks of a dropped call, which would otherwise never get one. */
export function statusesOfDropped(state: SchedulerState, made: SchedulerCall): Notice[] {
  if (made.type !== 'ACCEPT' || state.phase === 'STOPPED') return [];
  const isAware = hasCapability(state.frameworkInfo, 'PARTITION_AWARE');
  const tasks = launchedBy(made).flat();
  return tasks.map(({ taskId, agentId }) => {
    const status: TaskStatus = {
      taskId,
      agentId,
      state: isAware ? 'TASK_DROPPED' : 'TASK_LOST',
      source: 'SOURCE_MASTER',
      reason: 'REASON_MASTER_DISCONNECTED',
      message: 'Master disconnected',
      timestamp: state.nowMs / 1000,
    };
    return { type: 'UPDATE', status };
  });
}

type Suppression = Extract<SchedulerCall, { type: 'SUPPRESS' | 'REVIVE' }>;

/** Like the master, it ignores a call with a role that the framework does not have. SUBSCRIBE would be rejected. */
function noteSuppression(state: SchedulerState, made: Suppression): void {
  const own = rolesOf(state.frameworkInfo);
  const demand = made.type === 'REVIVE' ? (made.demand ?? {}) : {};
  const given = made.roles === undefined || made.roles.length === 0 ? Object.keys(demand) : made.roles;
  if (!given.every((role) => own.includes(role))) return;
  const named = given.length === 0 ? own : given;
  const others = state.suppressedRoles.filter((role) => !named.includes(role));
  state.suppressedRoles = made.type === 'SUPPRESS' ? [...others, ...named] : others;
  if (made.type === 'SUPPRESS') return;
  const kept = [...state.demand].filter(([role]) => !named.includes(role));
  state.demand = new Map([...kept, ...Object.entries(demand)]);
}

/** Replaces what the scheduler subscribes with. As in the master, demand is kept in the roles that remain. */
function noteUpdate(state: SchedulerState, made: MessageOf<'UPDATE_FRAMEWORK'>): void {
  const { frameworkInfo, suppressedRoles = [], offerConstraints = null } = made;
  const roles = rolesOf(frameworkInfo);
  state.frameworkInfo = frameworkInfo;
  state.suppressedRoles = suppressedRoles;
  state.offerConstraints = offerConstraints;
  state.demand = new Map([...state.demand].filter(([role]) => roles.includes(role)));
}

/** Acknowledges a status. A status without a UUID was made by the master and needs no acknowledgement. */
export function acknowledge(state: SchedulerState, status: TaskStatus, effects: Effects): void {
  const { taskId, agentId, uuid } = status;
  if (uuid === undefined || agentId === undefined) return;
  call(state, { type: 'ACKNOWLEDGE', agentId, taskId, uuid }, effects);
}

/**
 * Stops the scheduler. Without `failover` the framework is torn down; with it another scheduler can subscribe with the
 * same framework id.
 */
export function stop(state: SchedulerState, failover: boolean, error: string | null, effects: Effects): void {
  if (state.phase === 'STOPPED') return;
  const { link } = state;
  if (link !== null) {
    if (!failover && state.phase === 'SUBSCRIBED') effects.push({ type: 'Send', link, message: { type: 'TEARDOWN' } });
    effects.push({ type: 'CloseLink', link, reason: failover ? 'framework failover' : 'framework stopped' });
  }
  state.phase = 'STOPPED';
  state.link = null;
  state.offers.clear();
  effects.push({ type: 'Stopped', error });
}

/** Capabilities of the frameworks of mete's own commands. Their tasks may use any agent, also those with GPUs. */
export const OWN_CAPABILITIES: NonNullable<FrameworkInfo['capabilities']> = [
  { type: 'MULTI_ROLE' },
  { type: 'PARTITION_AWARE' },
  { type: 'RESERVATION_REFINEMENT' },
  { type: 'GPU_RESOURCES' },
];

/** Those of a client, which is a process of its own: it may be stopped or blocked, and must not keep offers then. */
export const CLIENT_CAPABILITIES: typeof OWN_CAPABILITIES = [...OWN_CAPABILITIES, { type: PROMPT_RESPONSES }];

/**
 * Default failover timeout of a framework whose scheduler runs as one of its own tasks: how long the others run on when
 * that task or its connection is lost.
 */
export const DRIVER_FAILOVER_SECONDS = 120;

/** How long the master keeps a framework after `leave`. */
const LEAVE_SECONDS = 5;

/**
 * The last call of a framework whose scheduler runs as one of its own tasks. TEARDOWN would kill that task; with a
 * short failover timeout the master records its exit before it removes the framework.
 */
export function leavingCall(frameworkInfo: FrameworkInfo, id: FrameworkId): SchedulerCall {
  return { type: 'UPDATE_FRAMEWORK', frameworkInfo: { ...frameworkInfo, id, failoverTimeoutSeconds: LEAVE_SECONDS } };
}

/** Stops a scheduler that runs as a task of its own framework. */
export function leave(state: SchedulerState, effects: Effects): void {
  const { link, frameworkId, frameworkInfo } = state;
  if (state.phase === 'SUBSCRIBED' && link !== null && frameworkId !== null) {
    effects.push({ type: 'Send', link, message: leavingCall(frameworkInfo, frameworkId) });
  }
  stop(state, true, null, effects);
}
