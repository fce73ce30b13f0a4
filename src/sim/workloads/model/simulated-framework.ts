/**
 * A framework with configurable offer behavior (workload.ts): it launches submitted tasks on offers, acknowledges
 * status updates, and relaunches lost tasks. It uses the scheduler API. The driver passes events and times, sends the
 * calls, and is notified of every step of a task.
 */
import { addColumns, type Columns, type WithColumns } from '../../../protocol/codec/columns.js';
import type { FrameworkInfo, OfferConstraintsMessage } from '../../../protocol/messages/framework.js';
import type { MessageOf, SchedulerCall, SchedulerEvent } from '../../../protocol/messages/messages.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import { reconcileCalls } from '../../../protocol/messages/reconcile-calls.js';
import { isTerminal, type TaskStatus } from '../../../protocol/messages/task.js';
import { UNACKNOWLEDGED_STARTS } from '../../../protocol/messages/unacknowledged-starts.js';
import type { TaskId } from '../../../protocol/schema/schema.js';
import { addLostTask, addToBacklog } from './backlog.js';
import { decline, respondToOffers, revive, reviveIfNeeded, stateDemand } from './framework-offers.js';
import type { FrameworkOutlet, LaunchedTask, SimulatedFramework } from './framework-state.js';
import type { TaskBatch } from './workload.js';

/** Failover timeout of the framework: longer than any failover of a test. */
const FAILOVER_SECONDS = 3600;

const CAPABILITIES = ['MULTI_ROLE', 'PARTITION_AWARE', 'RESERVATION_REFINEMENT', 'GPU_RESOURCES'];
const RESPOND = 'answer';
const EXPIRE = 'expire';
const KILL = 'kill ';
const RECONCILE = 'ask ';

/**
 * Backoff of reconciliation after a failover. A newly elected master does not report tasks on agents that have not
 * reregistered yet, so reconciliation is repeated.
 */
const RECONCILE_BACKOFF_MS = { initial: 2000, max: 60_000 };

/** The first call on a new connection. */
export function subscription(framework: SimulatedFramework, principal?: string): SchedulerCall {
  const { plan, id, isSuppressed } = framework;
  const { name, role, otherRoles = [], behavior } = plan;
  const { requiredAttribute, statesDemand = false } = behavior;
  const capabilities = statesDemand ? [...CAPABILITIES, 'DEMAND'] : [...CAPABILITIES];
  if (behavior.acknowledgesStarts === false) capabilities.push(UNACKNOWLEDGED_STARTS);
  const roles = [role, ...otherRoles];
  const frameworkInfo: FrameworkInfo = {
    user: 'nobody',
    name,
    roles,
    capabilities: capabilities.map((type) => ({ type })),
    failoverTimeoutSeconds: FAILOVER_SECONDS,
    ...(principal === undefined ? {} : { principal }),
    ...(id === null ? {} : { id }),
  };
  framework.subscribedMs = null;
  framework.offers.clear();
  return {
    type: 'SUBSCRIBE',
    frameworkInfo,
    ...(id === null ? {} : { frameworkId: id }),
    ...(isSuppressed ? { suppressedRoles: roles } : {}),
    ...(statesDemand ? { demand: stateDemand(framework) } : {}),
    ...(requiredAttribute === undefined ? {} : { offerConstraints: constraintsOf(role, requiredAttribute) }),
  };
}

function constraintsOf(role: string, attribute: string): OfferConstraintsMessage {
  const colon = attribute.indexOf(':');
  const selector = { attributeName: attribute.slice(0, colon) };
  const predicate = { textEquals: { value: attribute.slice(colon + 1) } };
  return { roleConstraints: { [role]: { groups: [{ attributeConstraints: [{ selector, predicate }] }] } } };
}

/** Adds submitted tasks. */
export function submit(framework: SimulatedFramework, batch: TaskBatch, atMs: number, outlet: FrameworkOutlet): void {
  const wasIdle = framework.backlog.count === 0;
  const place = addToBacklog(framework.backlog, batch);
  if (framework.subscribedMs !== null) reviveIfNeeded(framework, wasIdle, place, atMs, outlet);
}

export function frameworkReceives(
  framework: SimulatedFramework,
  event: WithColumns<SchedulerEvent>,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  switch (event.type) {
    case 'SUBSCRIBED':
      subscribed(framework, event, atMs, outlet);
      break;
    case 'OFFERS':
      offered(framework, event.offers, atMs, outlet);
      break;
    case 'RESCIND':
      if (framework.plan.behavior.ignoresRescinds !== true) framework.offers.delete(event.offerId);
      break;
    case 'UPDATE':
      updated(framework, event.status, event.more, atMs, outlet);
      break;
    default:
  }
}

function subscribed(
  framework: SimulatedFramework,
  event: MessageOf<'SUBSCRIBED'>,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  framework.id = event.frameworkId;
  framework.subscribedMs = atMs;
  // After a failover: tasks whose launch was lost are reported as lost.
  reconcileTasks([...framework.tasks], atMs, atMs, outlet);
  // Tasks may have been submitted since the demand of the subscription was stated.
  if (framework.plan.behavior.statesDemand === true) {
    if (framework.backlog.count > 0) revive(framework, outlet);
  } else reviveIfNeeded(framework, true, 0, atMs, outlet);
}

/** Reconciles tasks, and schedules a repetition for those without a response. */
function reconcileTasks(
  launched: readonly (readonly [TaskId, LaunchedTask])[],
  subscribedMs: number,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  if (launched.length === 0) return;
  for (const call of reconcileCalls(launched.map(([taskId, { agentId }]) => ({ taskId, agentId })))) outlet.call(call);
  const waitMs = Math.min(Math.max(atMs - subscribedMs, RECONCILE_BACKOFF_MS.initial), RECONCILE_BACKOFF_MS.max);
  outlet.setTimer(atMs + waitMs, RECONCILE + subscribedMs);
}

/** Repeats reconciliation for tasks launched before the current subscription. */
function reconcileAgain(framework: SimulatedFramework, key: string, atMs: number, outlet: FrameworkOutlet): void {
  const { subscribedMs, tasks } = framework;
  if (subscribedMs === null || key !== RECONCILE + subscribedMs) return; // each subscription has its own reconciliation
  const unknown = [...tasks].filter(([, task]) => task.runningMs === null && task.launchedMs <= subscribedMs);
  reconcileTasks(unknown, subscribedMs, atMs, outlet);
}

function offered(
  framework: SimulatedFramework,
  offers: readonly OfferMessage[],
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  const { holdMs, poolMs } = framework.plan.behavior;
  for (const offer of offers) framework.offers.set(offer.id, offer);
  if (poolMs !== undefined) {
    framework.pooled.push(offers);
    outlet.setTimer(atMs + poolMs, EXPIRE);
  }

  if (holdMs === 0 || holdMs === Infinity) {
    respondToOffers(framework, offers, atMs, outlet);
    return;
  }
  framework.delayed.push(offers);
  outlet.setTimer(atMs + holdMs, RESPOND);
}

function respondLate(framework: SimulatedFramework, atMs: number, outlet: FrameworkOutlet): void {
  const open = framework.delayed.shift()!.filter(({ id }) => framework.offers.has(id));
  if (framework.plan.behavior.placement !== undefined) respondToOffers(framework, open, atMs, outlet);
  else for (const offer of open) respondToOffers(framework, [offer], atMs, outlet);
}

function declineExpired(framework: SimulatedFramework, outlet: FrameworkOutlet): void {
  const open = framework.pooled.shift()!.flatMap(({ id }) => (framework.offers.has(id) ? id : []));
  if (open.length > 0) decline(framework, open, outlet);
}

/** `more`: further tasks with the same status. */
function updated(
  framework: SimulatedFramework,
  status: TaskStatus,
  more: Columns | undefined,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  const { agentId, uuid, state } = status;
  if (uuid !== undefined && agentId !== undefined) {
    const rows = more && { taskIds: more.taskIds, uuids: more.uuids! };
    outlet.call(addColumns({ type: 'ACKNOWLEDGE', agentId, taskId: status.taskId, uuid }, rows));
  }
  // A task is unknown if its agent left while the framework was disconnected.
  const isEnd = isTerminal(state) || state === 'TASK_UNKNOWN';
  for (let i = -1; i < (more?.taskIds.length ?? 0); i++) {
    const taskId = i < 0 ? status.taskId : more!.taskIds[i]!;
    const task = framework.tasks.get(taskId);
    if (task === undefined) {
      if (isEnd && uuid !== undefined) outlet.endedAgain?.();
    } else if (isEnd) ended(framework, task, taskId, status, atMs, outlet);
    else if (state === 'TASK_RUNNING' && task.runningMs === null) running(framework, taskId, task, atMs, outlet);
  }
}

function running(
  framework: SimulatedFramework,
  taskId: TaskId,
  task: LaunchedTask,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  if (framework.sharesRecords === true) {
    if (task.started?.runningMs !== atMs) task.started = { ...task, runningMs: atMs, started: undefined };
    framework.tasks.set(taskId, task.started);
  } else task.runningMs = atMs;
  outlet.stepped('running', task.started ?? task, atMs);

  const { random, plan } = framework;
  if (plan.behavior.killShare === 0 || !random.chance(plan.behavior.killShare)) return;
  const { lengthMs } = task.batch;
  outlet.setTimer(atMs + random.unit() * Math.min(lengthMs, 60_000), KILL + taskId);
}

function ended(
  framework: SimulatedFramework,
  task: LaunchedTask,
  taskId: TaskId,
  { state, reason }: TaskStatus,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  const { backlog, tasks } = framework;
  const { batch, gang } = task;
  tasks.delete(taskId);
  gang?.tasks.delete(taskId);
  const isKilled = state === 'TASK_KILLED' && reason !== 'REASON_CONTAINER_PREEMPTED' && (gang?.lost ?? 0) === 0;
  const isDone = state === 'TASK_FINISHED' || isKilled;
  outlet.stepped(isDone ? 'ended' : 'lost', task, atMs);
  if (framework.plan.behavior.revives === 'after-each-task') revive(framework, outlet);

  const wasIdle = backlog.count === 0;
  if (gang === undefined) {
    if (!isDone) reviveIfNeeded(framework, wasIdle, addLostTask(backlog, batch, atMs), atMs, outlet);
    return;
  }
  if (!isDone && ++gang.lost === 1) {
    for (const other of gang.tasks) outlet.call({ type: 'KILL', taskId: other, agentId: tasks.get(other)!.agentId });
  }
  if (gang.lost === 0 || gang.tasks.size > 0) return;
  const place = addToBacklog(backlog, { ...batch, count: gang.lost, lostMs: atMs });
  reviveIfNeeded(framework, wasIdle, place, atMs, outlet);
}

/** A timer of `setTimer` with this key has fired. */
export function onFrameworkTimer(
  framework: SimulatedFramework,
  key: string,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  if (key.startsWith(RECONCILE)) {
    reconcileAgain(framework, key, atMs, outlet);
    return;
  }
  if (key === RESPOND) {
    respondLate(framework, atMs, outlet);
    return;
  }
  if (key === EXPIRE) {
    declineExpired(framework, outlet);
    return;
  }
  const taskId = key.slice(KILL.length) as TaskId;
  const task = framework.tasks.get(taskId);
  if (task !== undefined) outlet.call({ type: 'KILL', taskId, agentId: task.agentId });
}
