/**
 * A framework with configurable offer behavior (workload.ts): it launches submitted tasks on offers, acknowledges
 * status updates, and relaunches lost tasks. It uses the scheduler API. The driver passes events and times, sends the
 * calls, and is notified of every step of a task.
 */
import { createRandom, type Random } from '../base/random.js';
import { addColumns, type Columns, type WithColumns } from '../protocol/codec/columns.js';
import type { CommandInfo } from '../protocol/messages/common.js';
import type { DemandMessage } from '../protocol/messages/demand.js';
import type { FrameworkInfo, OfferConstraintsMessage } from '../protocol/messages/framework.js';
import type { MessageOf, SchedulerCall, SchedulerEvent } from '../protocol/messages/messages.js';
import type { OfferMessage } from '../protocol/messages/offer.js';
import { reconcileCalls } from '../protocol/messages/reconcile-calls.js';
import type { AgentId, FrameworkId, OfferId, TaskId } from '../protocol/schema/schema.js';
import { isTerminal, type TaskInfo, type TaskStatus } from '../protocol/messages/task.js';
import {
  countLaunched, demandOfBacklog, isRunningOut, isUnstated, requestOf, type StatedTasks,
} from './backlog-demand.js';
import {
  addLostTask, addToBacklog, type AssignedTask, type Backlog, createBacklog, jobFor, takeForOffer, takeJob,
} from './backlog.js';
import { sleepCommand } from './sleep-task.js';
import type { FrameworkPlan, TaskBatch } from './workload.js';

/** A task from launch to end. */
export interface LaunchedTask {
  readonly batch: TaskBatch;
  readonly agentId: AgentId;
  readonly launchedMs: number;
  runningMs: number | null;
  /** Absent: it was launched on its own. */
  readonly gang?: LaunchedGang | undefined;
}

/** If a task of a gang is lost, the others are killed. When the last one has ended, they wait again as one gang. */
interface LaunchedGang {
  /** Tasks that have not ended. */
  readonly tasks: Set<TaskId>;
  lost: number;
}

export type TaskStep = 'launched' | 'running' | 'ended' | 'lost';

/** Callbacks of a simulated framework to its driver. */
export interface FrameworkOutlet {
  call(message: SchedulerCall): void;
  /** Requests a call of `onFrameworkTimer` with this key at this time. */
  setTimer(atMs: number, key: string): void;
  /** A task has changed its state; `lost`: it will be launched again. */
  stepped(step: TaskStep, task: LaunchedTask, atMs: number): void;
  /** A task that has already ended got a terminal update again. */
  endedAgain?(): void;
}

export interface SimulatedFramework {
  readonly plan: FrameworkPlan;
  readonly random: Random;
  id: FrameworkId | null;
  /** Start of the current subscription. */
  subscribedMs: number | null;
  isSuppressed: boolean;
  /** Has declined an offer since the last REVIVE. */
  hasFilters: boolean;
  readonly backlog: Backlog;
  /** The latest stated demand. */
  stated: readonly StatedTasks[];
  /** Outstanding offers. */
  readonly offers: Map<OfferId, OfferMessage>;
  readonly tasks: Map<TaskId, LaunchedTask>;
  /** Start of the ids of its tasks; null: its name. */
  taskPrefix: string | null;
  taskNumber: number;
}

/** Failover timeout of the framework: longer than any failover of a test. */
const FAILOVER_SECONDS = 3600;

const CAPABILITIES = ['MULTI_ROLE', 'PARTITION_AWARE', 'RESERVATION_REFINEMENT', 'GPU_RESOURCES'];
const RESPOND = 'answer ';
const KILL = 'kill ';
const RECONCILE = 'ask ';

/**
 * Backoff of reconciliation after a failover. A newly elected master does not report tasks on agents that have not
 * reregistered yet, so reconciliation is repeated.
 */
const RECONCILE_BACKOFF_MS = { initial: 2000, max: 60_000 };

export function createSimulatedFramework(plan: FrameworkPlan, seed: number): SimulatedFramework {
  return {
    plan,
    random: createRandom(seed).split(plan.name),
    id: null,
    subscribedMs: null,
    isSuppressed: plan.behavior.suppresses,
    hasFilters: false,
    backlog: createBacklog(),
    stated: [],
    offers: new Map(),
    tasks: new Map(),
    taskPrefix: null,
    taskNumber: 0,
  };
}

/** The first call on a new connection. */
export function subscription(framework: SimulatedFramework, principal?: string): SchedulerCall {
  const { plan, id, isSuppressed } = framework;
  const { name, role, otherRoles = [], behavior } = plan;
  const { requiredAttribute, statesDemand = false } = behavior;
  const capabilities = statesDemand ? [...CAPABILITIES, 'DEMAND'] : CAPABILITIES;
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

function stateDemand(framework: SimulatedFramework): DemandMessage {
  const { role, behavior } = framework.plan;
  framework.stated = demandOfBacklog(framework.backlog, behavior);
  return { [role]: framework.stated.map((stated) => requestOf(stated, behavior)) };
}

/** Adds submitted tasks. */
export function submit(framework: SimulatedFramework, batch: TaskBatch, atMs: number, outlet: FrameworkOutlet): void {
  const wasIdle = framework.backlog.count === 0;
  const place = addToBacklog(framework.backlog, batch);
  if (framework.subscribedMs !== null) reviveIfNeeded(framework, wasIdle, place, atMs, outlet);
}

/**
 * Handles new work at a place of the backlog: uses held offers, and revives offers if some were declined or suppressed.
 */
function reviveIfNeeded(
  framework: SimulatedFramework,
  wasIdle: boolean,
  place: number,
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  if (framework.offers.size > 0) respondToOffers(framework, [...framework.offers.values()], atMs, outlet);
  const { backlog, isSuppressed, hasFilters, plan: { behavior }, stated } = framework;
  if (backlog.count === 0) return;
  const isNews = behavior.statesDemand === true
    ? isUnstated(stated, backlog, Math.min(place, backlog.waiting.length - 1), behavior)
    : wasIdle && hasFilters;
  if (isSuppressed || isNews) revive(framework, outlet);
}

function revive(framework: SimulatedFramework, outlet: FrameworkOutlet): void {
  const { statesDemand = false } = framework.plan.behavior;
  framework.isSuppressed = false;
  framework.hasFilters = false;
  outlet.call({ type: 'REVIVE', ...(statesDemand ? { demand: stateDemand(framework) } : {}) });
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
      framework.offers.delete(event.offerId);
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
  const { holdMs } = framework.plan.behavior;
  for (const offer of offers) framework.offers.set(offer.id, offer);
  if (holdMs === 0 || holdMs === Infinity) {
    respondToOffers(framework, offers, atMs, outlet);
    return;
  }
  for (const { id } of offers) outlet.setTimer(atMs + holdMs, RESPOND + id);
}

/**
 * Launches tasks that fit into each offer, and declines unused offers; with an infinite `holdMs` they are kept instead.
 */
function respondToOffers(
  framework: SimulatedFramework,
  offers: readonly OfferMessage[],
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  const { tasksPerOffer, holdMs, statesDemand = false } = framework.plan.behavior;
  const unused: OfferId[] = [];
  let isAsStated = true;
  for (const offer of offers) {
    if (offer.gang !== undefined || offer.request !== undefined) {
      if (offer.request === undefined) isAsStated = false;
      if (framework.offers.has(offer.id)) launchJob(framework, offer, atMs, outlet);
      continue;
    }
    const taken = takeForOffer(framework.backlog, offer, tasksPerOffer, statesDemand);
    if (statesDemand && !countLaunched(framework.stated, offer, taken)) isAsStated = false;
    if (taken.length > 0) launch(framework, [offer], [taken], atMs, outlet);
    else if (holdMs !== Infinity) unused.push(offer.id);
  }
  if (unused.length > 0) decline(framework, unused, outlet);
  if (!statesDemand) suppressIfIdle(framework, outlet);
  else if (framework.backlog.count > 0) {
    if (!isAsStated || isRunningOut(framework.stated, framework.backlog)) revive(framework, outlet);
  }
  // An offer for withdrawn tasks would be followed by others.
  else if (unused.length > 0) suppressIfIdle(framework, outlet);
}

function suppressIfIdle(framework: SimulatedFramework, outlet: FrameworkOutlet): void {
  const { plan, backlog, isSuppressed } = framework;
  if (!plan.behavior.suppresses || isSuppressed || backlog.count > 0) return;
  framework.isSuppressed = true;
  outlet.call({ type: 'SUPPRESS' });
}

function decline(framework: SimulatedFramework, offerIds: OfferId[], outlet: FrameworkOutlet): void {
  for (const id of offerIds) framework.offers.delete(id);
  framework.hasFilters = true;
  outlet.call({ type: 'DECLINE', offerIds, filters: { refuseSeconds: framework.plan.behavior.refuseSeconds } });
}

/** Answers an offer that is for one job, together with the other offers of its gang. */
function launchJob(framework: SimulatedFramework, first: OfferMessage, atMs: number, outlet: FrameworkOutlet): void {
  const { backlog } = framework;
  const { gang } = first;
  const offers = gang === undefined ? [first] : [...framework.offers.values()].filter((offer) => offer.gang === gang);
  const job = jobFor(backlog, offers);
  if (job !== null) {
    launch(framework, offers, takeJob(backlog, job, offers), atMs, outlet);
    return;
  }
  decline(framework, offers.map(({ id }) => id), outlet);
  suppressIfIdle(framework, outlet);
}

/** Accepts offers, each with its tasks. */
function launch(
  framework: SimulatedFramework,
  offers: readonly OfferMessage[],
  taken: readonly (readonly AssignedTask[])[],
  atMs: number,
  outlet: FrameworkOutlet,
): void {
  const prefix = framework.taskPrefix ?? framework.plan.name;
  const taskInfos: TaskInfo[] = [];
  const gang = offers[0]!.gang === undefined ? undefined : { tasks: new Set<TaskId>(), lost: 0 };
  /** Tasks of a job share their description, so that it is sent once. */
  let job: { batch: TaskBatch; name: string; command: CommandInfo } | undefined;
  for (const [i, { id, agentId }] of offers.entries()) {
    framework.offers.delete(id);
    for (const { batch, resources } of taken[i]!) {
      // Simulated agents identify tasks by id alone, so ids must be unique in the cluster.
      const taskId = `${prefix}.${++framework.taskNumber}` as TaskId;
      const task: LaunchedTask = { batch, agentId, launchedMs: atMs, runningMs: null, gang };
      gang?.tasks.add(taskId);
      framework.tasks.set(taskId, task);
      outlet.stepped('launched', task, atMs);
      if (job?.batch !== batch) job = { batch, name: `job ${batch.job}`, command: sleepCommand(batch.lengthMs) };
      taskInfos.push({ name: job.name, taskId, agentId, resources, command: job.command });
    }
  }
  const operations = [{ type: 'LAUNCH' as const, launch: { taskInfos } }];
  const filters = { refuseSeconds: framework.plan.behavior.refuseSeconds };
  framework.hasFilters = true;
  outlet.call({ type: 'ACCEPT', offerIds: offers.map(({ id }) => id), operations, filters });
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
  const isEnd = isTerminal(state);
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
  task.runningMs = atMs;
  outlet.stepped('running', task, atMs);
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
  if (key.startsWith(RESPOND)) {
    const offer = framework.offers.get(key.slice(RESPOND.length) as OfferId);
    if (offer !== undefined) respondToOffers(framework, [offer], atMs, outlet);
    return;
  }
  const taskId = key.slice(KILL.length) as TaskId;
  const task = framework.tasks.get(taskId);
  if (task !== undefined) outlet.call({ type: 'KILL', taskId, agentId: task.agentId });
}
