/**
 * ACCEPT: merges offers of one agent and role, and performs operations on their resources. Operations run in order,
 * each on the result of the previous ones. Remaining resources are declined with the filters of the call. Facts: Mesos'
 * `Master::accept` and `Master::_accept`.
 */
import type { Filters } from '../../../allocator/model.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { Resources } from '../../../resources/resources.js';
import type { Acceptance } from './acceptance.js';
import type { MasterEffect } from '../events.js';
import { countFailedLaunch, refuseTask } from '../tasks/failed-launches.js';
import { launch, launchGroup } from '../tasks/launch.js';
import { lastingFromNow } from './filters.js';
import { takeNamedVolumes } from './named-volumes.js';
import { findOffer, resourcesIn } from './offer-table.js';
import { discardOffer, removeOffer } from './offers.js';
import { noteDeclined, noteLostLaunch, noteUsed } from '../flow/responses.js';
import { feedbackRefusal } from '../operations/feedback.js';
import { applyResourceOperation, dropOperation } from '../operations/resource-operations.js';
import { noteResponse } from '../optimistic/exclusivity.js';
import { warn } from '../send.js';
import { limitOf, reportEnds, splitUnused, withLimits } from './time-limits.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { lossState } from '../tasks/master-statuses.js';
import { validateOperationForm, validateOperationId } from '../validation/index.js';

/** Performs the operations of an ACCEPT on its merged offers. `offer` is the first of those offers. */
export function performAccept(
  state: MasterState,
  acceptance: Acceptance,
  offer: Offer,
  call: MessageOf<'ACCEPT'>,
  effects: MasterEffect[],
): void {
  const operations = call.operations ?? [];
  const valid = rejectMalformed(state, acceptance, operations, effects);
  takeNamedVolumes(state, acceptance, valid, effects);
  for (const operation of valid) apply(state, acceptance, operation, effects);

  const filters = call.filters ?? {};
  recoverRemaining(state, acceptance, filters);

  // Mesos' older drivers decline an offer by launching no tasks on it.
  const isDecline = operations.every((operation) => operation.type === 'LAUNCH' && tasksOf(operation).length === 0);
  if (isDecline) noteDeclined(state, [{ ...offer, resources: acceptance.remaining }], filters);
  else noteUsed(state, offer, acceptance.remaining, filters);
  noteResponse(state, offer, isDecline);
}

/** Handles an ACCEPT with invalid offers: rejects all operations, and returns any open offers to the allocator. */
export function refuseAll(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'ACCEPT'>,
  refusal: string,
  effects: MasterEffect[],
): void {
  for (const id of call.offerIds) {
    const offer = findOffer(state, id);
    if (offer?.framework === framework) discardOffer(state, offer);
    state.optimistic.rescinded.forget(framework, id);
  }
  warn(effects, 'ACCEPT used invalid offers', { framework: framework.id, reason: refusal });
  refuseOperations(state, framework, call.operations ?? [], refusal, effects);
}

/** Drops operations, and reports their tasks as lost, because their offers are invalid or their resources are taken. */
export function refuseOperations(
  state: MasterState,
  framework: Framework,
  operations: readonly OperationMessage[],
  refusal: string,
  effects: MasterEffect[],
): void {
  const taskState = lossState(framework, 'TASK_DROPPED');
  const message = `Task launched with invalid offers: ${refusal}`;
  for (const operation of operations) {
    if (operation.type !== 'LAUNCH' && operation.type !== 'LAUNCH_GROUP') {
      dropOperation(state, framework, operation, `Operation attempted with invalid offers: ${refusal}`, effects);
      continue;
    }
    for (const { taskId, agentId } of tasksOf(operation)) {
      noteLostLaunch(state, framework);
      const detail = { taskId, agentId, state: taskState, reason: 'REASON_INVALID_OFFERS', message } as const;
      refuseTask(state, framework, detail, effects);
    }
  }
}

/** The tasks that an operation launches. */
export function tasksOf(operation: OperationMessage): readonly TaskInfo[] {
  if (operation.type === 'LAUNCH') return operation.launch?.taskInfos ?? [];
  return operation.type === 'LAUNCH_GROUP' ? (operation.launchGroup?.taskGroup.tasks ?? []) : [];
}

/** Removes offers of one agent and role from the open offers, and merges their resources for an ACCEPT. */
export function mergeOffers(state: MasterState, framework: Framework, offers: readonly Offer[]): Acceptance {
  for (const offer of offers) removeOffer(state, offer);
  framework.counters.offersAccepted += offers.length;
  return newAcceptance(state, offers, resourcesIn(offers));
}

/** Creates the state of an ACCEPT. REQUIRES: the allocator has allocated `offered` to the client of the offers. */
export function newAcceptance(state: MasterState, offers: readonly Offer[], offered: Resources): Acceptance {
  const { framework, agent, role } = offers[0]!;
  return {
    framework,
    agent,
    role,
    offers,
    launches: framework.demandRoles.has(role) ? [] : null,
    offered,
    remaining: offered,
    shared: offered.sharedOnly(),
    resized: Resources.EMPTY,
    conversions: [],
    planned: offers.filter(({ planned }) => planned !== undefined),
    limitMs: limitOf(offers, state.nowMs),
    limited: [],
  };
}

/** Filters out malformed operations and rejects them before any operation is performed. */
function rejectMalformed(
  state: MasterState,
  acceptance: Acceptance,
  operations: readonly OperationMessage[],
  effects: MasterEffect[],
): OperationMessage[] {
  const { framework, agent } = acceptance;
  return operations.filter((operation) => {
    const refusal = validateOperationForm(operation) ?? validateOperationId(operation);
    const isLaunch = operation.type === 'LAUNCH' || operation.type === 'LAUNCH_GROUP';
    if (refusal === null && !isLaunch) {
      const lack = feedbackRefusal(operation, framework, agent);
      if (lack !== null) dropOperation(state, framework, operation, lack, effects);
      return lack === null;
    }
    if (refusal === null) return true;
    if (!isLaunch) {
      const message = `Operation attempted with invalid resources: ${refusal}`;
      dropOperation(state, framework, operation, message, effects);
      return false;
    }
    const reason = operation.type === 'LAUNCH' ? 'REASON_TASK_INVALID' : 'REASON_TASK_GROUP_INVALID';
    for (const { taskId, agentId } of tasksOf(operation)) {
      refuseTask(state, framework, { taskId, agentId, state: 'TASK_ERROR', reason, message: refusal }, effects);
    }
    if (operation.type === 'LAUNCH')
      for (const task of tasksOf(operation)) countFailedLaunch(state, acceptance, [task]);
    else countFailedLaunch(state, acceptance, tasksOf(operation), operation.launchGroup?.executor);
    return false;
  });
}

function apply(state: MasterState, acceptance: Acceptance, operation: OperationMessage, effects: MasterEffect[]): void {
  const { type } = operation;
  if (type === 'LAUNCH') launch(state, acceptance, withLimits(acceptance, tasksOf(operation)), effects);
  else if (type === 'LAUNCH_GROUP') launchGroup(state, acceptance, limitGroup(acceptance, operation), effects);
  else applyResourceOperation(state, acceptance, operation, effects);
}

function limitGroup(acceptance: Acceptance, operation: OperationMessage): OperationMessage {
  const given = tasksOf(operation);
  const tasks = withLimits(acceptance, given);
  if (tasks === given || operation.launchGroup === undefined) return operation;
  return { ...operation, launchGroup: { ...operation.launchGroup, taskGroup: { tasks: [...tasks] } } };
}

/**
 * Finishes an ACCEPT: updates reservations and volumes in the allocator, and gives the unused resources back to it.
 * Those count as declined, with the call's offer filter. Reservations, volumes and other results of this call's
 * operations get no filter, so that they can be offered at once.
 */
export function recoverRemaining(state: MasterState, acceptance: Acceptance, asked: Filters): void {
  const { framework, agent, role, offered, remaining, resized, conversions } = acceptance;
  const { allocator } = state;
  const filters = lastingFromNow(state, asked);
  let declined = remaining;
  if (conversions.length > 0) {
    allocator.updateAllocation(framework.id, agent.id, role, offered, conversions);
    const left = remaining.plus(resized);
    const converted = left.minus(offered);
    declined = left.minus(converted);
    if (!converted.isEmpty) allocator.recoverResources(framework.id, agent.id, role, converted);
  }
  if (framework.demandRoles.has(role) || acceptance.planned.length > 0)
    reportAnswer(state, acceptance, declined, filters);
  else if (!declined.isEmpty) allocator.recoverResources(framework.id, agent.id, role, declined, filters);
  if (acceptance.limited.length > 0) reportEnds(state, acceptance);

  state.optimistic.mayExceedQuota = true;
  if (agent.optimisticOffers.size > 0) state.optimistic.changedAgents.add(agent);
}

/** Gives the unused resources back, and reports the launches, by which the allocator corrects stated demand. */
function reportAnswer(state: MasterState, acceptance: Acceptance, declined: Resources, filters: Filters): void {
  const { framework, agent, role, launches } = acceptance;
  const offers = acceptance.offers.filter(({ isOptimistic }) => !isOptimistic);
  const rests = splitUnused(state, acceptance, declined);
  const answer = { agentId: agent.id, offers, launches: launches ?? [], rests };
  state.allocator.steering.answer(framework.id, role, answer, filters);
}
