/** Adding and removing frameworks, their connection, activation, failover timeout and heartbeats. */
import { withFields } from '../../../base/with-fields.js';
import type { FrameworkUpdate } from '../../../allocator/model.js';
import type { LinkId } from '../../../base/core.js';
import {
  type FrameworkInfo,
  offerConstraints,
  type OfferConstraintsMessage,
} from '../../../protocol/messages/framework.js';
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import { LEASES_LABEL } from '../../../protocol/messages/scheduler.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import { toV1Json } from '../../../protocol/v1/json.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { quantitiesFromRecord } from '../../../resources/quantities.js';
import { frameworkAdded, frameworkRemoved } from '../changes.js';
import { createFrameworkCounters } from '../counters.js';
import { TaskTable } from '../tasks/task-table.js';
import type { MasterEffect } from '../events.js';
import { dropKeptMessages, forwardKeptMessages } from '../tasks/executor-messages.js';
import { removeExecutor } from '../tasks/executors.js';
import { History } from '../history.js';
import { updateRecipients } from '../flow/recipients.js';
import { newOfferHistory } from '../flow/records.js';
import { FrameworkOffers } from '../offers/framework-offers.js';
import { removeInverseOffer, withdrawInverseOffer } from '../offers/inverse-offers.js';
import { discardOffer, invalidateOffers } from '../offers/offers.js';
import { checkSilence, stopWatchingSilence } from '../offers/silence.js';
import { removeFrameworkOperations } from '../operations/feedback.js';
import { info, toAgent, toFramework } from '../send.js';
import type { Agent, Framework, MasterState } from '../state.js';
import { masterStatus } from '../tasks/master-statuses.js';
import { removeTask, updateTask } from '../tasks/tasks.js';
import { frameworkRoles } from '../validation/index.js';
import { confinedConstraints } from './confinement.js';
import { linkJobFrameworks } from './job-frameworks.js';
import { keepRemoved } from './removed.js';
import { noteFrameworkId } from '../id-numbers.js';
import { openOffersOf } from '../offers/offer-table.js';
import { newOfferState } from '../optimistic/records.js';
import { cancelWaitingFilters } from '../optimistic/revived-accepts.js';

/** Options of a subscription besides FrameworkInfo. */
export interface FrameworkOptions {
  readonly suppressedRoles: readonly string[];
  readonly offerConstraints: OfferConstraintsMessage | null;
}

export const NO_OPTIONS: FrameworkOptions = { suppressedRoles: [], offerConstraints: null };

/** Converts a framework to the allocator's format. Throws MeteError if an offer filter has an out-of-range amount. */
export function allocatorUpdate(frameworkInfo: FrameworkInfo, options: FrameworkOptions): FrameworkUpdate {
  const roles = frameworkRoles(frameworkInfo);
  // Ignore offer filters for roles to which the framework is not subscribed.
  const ownFilters = Object.entries(frameworkInfo.offerFilters ?? {}).filter(([role]) => roles.includes(role));
  const offerFilters = ownFilters.map(([role, { minAllocatableResources: alternatives }]) => {
    if (alternatives === undefined) return [role, {}] as const;
    const field = `offer_filters.${role}`;
    return [role, { minAllocatable: alternatives.map((one) => quantitiesFromRecord(one.quantities, field)) }] as const;
  });
  return {
    roles,
    capabilities: (frameworkInfo.capabilities ?? []).map((capability) => capability.type),
    suppressedRoles: options.suppressedRoles,
    offerFilters: Object.fromEntries(offerFilters),
    offerConstraints: constraintsJson(confinedConstraints(frameworkInfo, options.offerConstraints)),
    demand: 'unchanged',
  };
}

/** Generates a framework id: `<master>-0000`, with the tag of a user before the number. */
export function newFrameworkId(state: MasterState, ownerTag = ''): FrameworkId {
  const number = String(state.nextFramework++).padStart(4, '0');
  return `${state.settings.masterInfo.id}${ownerTag}-${number}` as FrameworkId;
}

/** Creates the record of a framework, without adding it to the master's state. */
export function newFramework(
  state: MasterState,
  frameworkInfo: FrameworkInfo & { readonly id: FrameworkId },
  options: FrameworkOptions,
  link: LinkId | null,
): Framework {
  const { settings } = state;
  noteFrameworkId(state, frameworkInfo.id);
  return {
    id: frameworkInfo.id,
    info: frameworkInfo,
    roles: new Set(frameworkRoles(frameworkInfo)),
    capabilities: new Set((frameworkInfo.capabilities ?? []).map((capability) => capability.type)),
    suppressedRoles: new Set(options.suppressedRoles),
    offerConstraints: options.offerConstraints,
    demandRoles: new Set(),
    upperBounds: new Map(),
    usesQueue: false,
    movedLimits: new Map(),
    link,
    active: link !== null,
    recovered: link === null,
    successor: null,
    predecessors: [],
    registeredMs: state.nowMs,
    reregisteredMs: state.nowMs,
    unregisteredMs: null,
    isPresumedCompleted: false,
    tasks: new TaskTable(state.hashSeed),
    unreachableTasks: new Map(),
    completedTasks: new History(settings.maxCompletedTasksPerFramework),
    losses: { accepts: 0, reported: new Map(), returned: new Set(), killDeadlines: new Map() },
    executors: new Set(),
    keptMessages: { messages: [], bytes: 0, hasOverflowed: false },
    offers: new FrameworkOffers(),
    optimisticOffers: new Set(),
    lastOfferMs: null,
    offerHistory: newOfferHistory(),
    offerState: newOfferState(),
    recipients: new Map(),
    lastCallMs: state.nowMs,
    delayedCalls: 0,
    silenceAtMs: Infinity,
    inverseOffers: new Set(),
    operations: new Map(),
    counters: createFrameworkCounters(),
    latestResources: null,
  };
}

/** Adds a framework. `link` is null if the framework is known only from an agent's report, and has not subscribed. */
export function addFramework(
  state: MasterState,
  frameworkInfo: FrameworkInfo & { readonly id: FrameworkId },
  options: FrameworkOptions,
  link: LinkId | null,
): Framework {
  const framework = newFramework(state, frameworkInfo, options, link);
  state.allocator.addFramework({
    id: framework.id,
    ...allocatorUpdate(frameworkInfo, options),
    active: framework.active,
  });
  state.frameworks.set(framework.id, framework);
  linkJobFrameworks(state, framework);
  const presumed = state.completedFrameworks.get(framework.id);
  state.completedFrameworks.delete(framework.id);
  for (const task of presumed?.completedTasks.toArray() ?? []) framework.completedTasks.add({ ...task, framework });
  frameworkAdded(state, framework);
  return framework;
}

/** Updates a framework. Offers for roles that it left are rescinded. */
export function updateFramework(
  state: MasterState,
  framework: Framework,
  frameworkInfo: FrameworkInfo,
  options: FrameworkOptions,
  effects: MasterEffect[],
): void {
  state.allocator.updateFramework(framework.id, allocatorUpdate(frameworkInfo, options));
  const roles = new Set(frameworkRoles(frameworkInfo));
  invalidateOffers(state, framework, effects, ({ role }) => !roles.has(role));
  framework.info = withFields(frameworkInfo, { id: framework.id });
  framework.roles = roles;
  for (const role of framework.demandRoles) {
    if (roles.has(role)) continue;
    framework.demandRoles.delete(role);
    framework.upperBounds.delete(role);
  }
  framework.capabilities = new Set((frameworkInfo.capabilities ?? []).map((capability) => capability.type));
  const wereSuppressed = [...framework.suppressedRoles];
  framework.suppressedRoles = new Set(options.suppressedRoles);
  const revived = wereSuppressed.filter((role) => !framework.suppressedRoles.has(role));
  cancelWaitingFilters(state, framework, revived);
  framework.offerConstraints = options.offerConstraints;
  updateRecipients(state, framework);
}

/**
 * Sends an updated FrameworkInfo to the agents that run the framework's tasks or executors. The other agents can wait,
 * since each launch carries the info.
 */
export function sendFrameworkInfo(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  const message = { type: 'UPDATE_FRAMEWORK_INFO', frameworkInfo: framework.info } as const;
  const hosts = new Set<Agent | null>();
  for (const { agent } of framework.tasks.values()) hosts.add(agent);
  for (const { agent } of framework.executors) hosts.add(agent);

  for (const agent of state.agents.values()) if (hosts.has(agent)) toAgent(agent, message, effects);
}

export function activateFramework(state: MasterState, framework: Framework): void {
  if (framework.active) return;
  framework.active = true;
  state.allocator.activateFramework(framework.id);
  updateRecipients(state, framework);
}

/**
 * Stops offers to a framework, and withdraws its outstanding offers. If `rescind` is true, the framework is notified
 * with RESCIND. Its tasks keep running.
 */
export function deactivateFramework(
  state: MasterState,
  framework: Framework,
  rescind: boolean,
  effects: MasterEffect[],
): void {
  framework.active = false;
  state.allocator.deactivateFramework(framework.id);
  cancelWaitingFilters(state, framework, [...framework.roles]);
  withdrawOffers(state, framework, rescind, effects);
  stopWatchingSilence(framework, effects);
  updateRecipients(state, framework);
}

export function silenceTimerFired(state: MasterState, id: FrameworkId, effects: MasterEffect[]): void {
  const framework = state.frameworks.get(id);
  if (framework === undefined || !checkSilence(state, framework, effects)) return;

  info(effects, 'framework does not respond to offers: deactivated until its next call', { framework: id });
  deactivateFramework(state, framework, true, effects);
}

/**
 * Records a call of a connected framework. Reactivates the framework if it was deactivated for not answering its offers
 * (offers/silence.ts).
 */
export function noteCall(state: MasterState, framework: Framework): void {
  framework.lastCallMs = state.nowMs;
  if (framework.delayedCalls > 0) framework.delayedCalls--;
  activateFramework(state, framework);
}

/** Withdraws all offers and inverse offers of a framework. */
export function withdrawOffers(
  state: MasterState,
  framework: Framework,
  rescind: boolean,
  effects: MasterEffect[],
): void {
  if (!rescind) for (const offer of openOffersOf(framework)) discardOffer(state, offer);
  invalidateOffers(state, framework, effects);

  for (const inverseOffer of [...framework.inverseOffers]) {
    withdrawInverseOffer(state, inverseOffer);
    removeInverseOffer(state, inverseOffer, rescind, effects);
  }
}

function heartbeatTimer(framework: Framework): string {
  return `heartbeat/${framework.id}`;
}

function failoverTimer(framework: Framework): string {
  return `failover/${framework.id}`;
}

/** Sends a heartbeat and schedules the next one. */
export function sendHeartbeat(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  if (framework.link === null) return;
  toFramework(framework, { type: 'HEARTBEAT' }, effects);
  const atMs = state.nowMs + state.settings.heartbeatIntervalMs;
  effects.push({ type: 'SetTimer', timer: heartbeatTimer(framework), atMs });
}

/**
 * The minimum time that a Node program with leases gets to resubscribe after its connection has timed out. The program
 * may only be paused, as in a debugger. Removing its framework would kill the function calls in progress, and the
 * resumed program would run them a second time. Waiting is cheap, since leases expire by themselves.
 */
const PAUSED_FAILOVER_MS = 24 * 3_600_000;

/**
 * Handles the loss of a framework's connection. The framework gets no more offers, and must resubscribe within its
 * failover timeout. `isTimeout` is true if the connection timed out, rather than being closed.
 */
export function disconnectFramework(
  state: MasterState,
  framework: Framework,
  effects: MasterEffect[],
  isTimeout = false,
): void {
  framework.link = null;
  if (framework.active) deactivateFramework(state, framework, true, effects);
  effects.push({ type: 'ClearTimer', timer: heartbeatTimer(framework) });

  const mayBePaused = isTimeout && labelValue(framework.info.labels, LEASES_LABEL) !== undefined;
  const failoverMs = Math.max(
    (framework.info.failoverTimeoutSeconds ?? 0) * 1000,
    mayBePaused ? PAUSED_FAILOVER_MS : 0,
  );
  const atMs = Math.min(state.nowMs + failoverMs, Number.MAX_SAFE_INTEGER);
  effects.push({ type: 'SetTimer', timer: failoverTimer(framework), atMs });
  info(effects, 'framework disconnected', { framework: framework.id, failoverMs });
}

/** A framework is connected: starts heartbeats and cancels the failover timeout. */
export function connectFramework(
  state: MasterState,
  framework: Framework,
  link: LinkId,
  effects: MasterEffect[],
): void {
  framework.link = link;
  framework.delayedCalls = 0;
  effects.push({ type: 'ClearTimer', timer: failoverTimer(framework) });
  toFramework(framework, subscribedEvent(state, framework), effects);
  sendHeartbeat(state, framework, effects);
  forwardKeptMessages(state, framework, effects);
}

export function subscribedEvent(
  state: MasterState,
  framework: Framework,
): {
  type: 'SUBSCRIBED';
  frameworkId: FrameworkId;
  heartbeatIntervalSeconds: number;
  masterInfo: MasterState['settings']['masterInfo'];
} {
  return {
    type: 'SUBSCRIBED',
    frameworkId: framework.id,
    heartbeatIntervalSeconds: state.settings.heartbeatIntervalMs / 1000,
    masterInfo: state.settings.masterInfo,
  };
}

/**
 * Starts the failover timeout of a framework that an agent has reported, but that has not subscribed to this master.
 * Frameworks take a while to find a new leader, so they get at least as long as agents do. (Mesos waits forever.)
 */
export function startFailoverTimeout(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  const failoverMs = (framework.info.failoverTimeoutSeconds ?? 0) * 1000;
  const waitMs = Math.max(failoverMs, state.settings.agentReregisterTimeoutMs);
  const atMs = Math.min(state.nowMs + waitMs, Number.MAX_SAFE_INTEGER);
  effects.push({ type: 'SetTimer', timer: failoverTimer(framework), atMs });
}

/** Removes a framework whose failover timeout has expired, unless it has reconnected. */
export function failoverTimedOut(state: MasterState, id: FrameworkId, effects: MasterEffect[]): void {
  const framework = state.frameworks.get(id);
  if (framework === undefined || framework.link !== null) return;
  info(effects, 'failover timeout expired, removing framework', { framework: id });
  removeFramework(state, framework, effects);
}

/** Removes a framework permanently: shuts down its executors and terminates its tasks. Its id is never reused. */
export function removeFramework(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  for (const predecessor of framework.predecessors) removeFramework(state, predecessor, effects);
  if (framework.active) deactivateFramework(state, framework, false, effects);
  const shutdown = { type: 'SHUTDOWN_FRAMEWORK', frameworkId: framework.id } as const;
  for (const agent of state.agents.values()) toAgent(agent, shutdown, effects);
  const message = `Framework ${framework.id} removed`;
  for (const task of [...framework.tasks.values(), ...framework.unreachableTasks.values()]) {
    const { id: taskId, agentId, executorId } = task;
    const end = { taskId, state: 'TASK_KILLED', reason: 'REASON_FRAMEWORK_REMOVED', message } as const;
    // A task that has ended keeps its last status, even if the framework did not acknowledge it.
    if (!isTerminal(task.state)) updateTask(state, task, masterStatus(state, { ...end, agentId, executorId }));
    if (framework.unreachableTasks.delete(taskId)) framework.completedTasks.add(task);
    else removeTask(state, task);
  }
  for (const executor of [...framework.executors]) removeExecutor(state, executor);
  removeFrameworkOperations(framework);
  dropKeptMessages(state, framework, effects);
  state.allocator.removeFramework(framework.id);
  framework.unregisteredMs = state.nowMs;
  frameworkRemoved(state, framework);
  state.frameworks.delete(framework.id);
  linkJobFrameworks(state, framework);
  keepRemoved(state, framework);
  effects.push({ type: 'ClearTimer', timer: heartbeatTimer(framework) });
  effects.push({ type: 'ClearTimer', timer: failoverTimer(framework) });
  closeLinkOf(state, framework, effects);
  info(effects, 'framework removed', { framework: framework.id });
}

function closeLinkOf(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  const { link } = framework;
  if (link === null) return;
  framework.link = null;
  const record = state.links.get(link);
  if (record !== undefined) record.owner = null;
  effects.push({ type: 'CloseLink', link, reason: 'framework removed' });
}

/** Offer constraints in v1 JSON, as the allocator expects them. */
function constraintsJson(constraints: OfferConstraintsMessage | null): unknown {
  return constraints === null ? null : toV1Json(offerConstraints, constraints);
}
