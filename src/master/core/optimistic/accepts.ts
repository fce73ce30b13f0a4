/**
 * Handles an ACCEPT of optimistic offers. The resources that it needs may also be in another framework's exclusive
 * offer, which takes precedence. In that case the ACCEPT waits until the exclusive offer is answered or becomes
 * optimistic. The ACCEPT fails if the other framework takes the resources, or after waiting for `EXCLUSIVE_MS`.
 */
import { governed } from '../../../allocator/preemption/loads.js';
import { MeteError } from '../../../base/errors.js';
import type { MessageOf, SchedulerCall } from '../../../protocol/messages/messages.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { applyOperation } from '../../../resources/operations.js';
import type { Resources } from '../../../resources/resources.js';
import { intersection } from '../../../resources/transform.js';
import type { MasterEffect } from '../events.js';
import { newAcceptance, performAccept, refuseAll, tasksOf } from '../offers/accept.js';
import { resourcesIn } from '../offers/offer-table.js';
import { discardOffer } from '../offers/offers.js';
import { readOperation } from '../operations/resource-operations.js';
import type { Agent, Framework, MasterState, Offer } from '../state.js';
import { executorOf } from '../tasks/executors.js';
import { armOptimistic } from './exclusivity.js';
import { availableOn, beyondQuota, obtainable } from './overlaps.js';
import { EXCLUSIVE_MS, type WaitingAccept } from './records.js';

export type CallHandler = (
  state: MasterState,
  framework: Framework,
  call: SchedulerCall,
  effects: MasterEffect[],
) => void;

/**
 * Queues an ACCEPT of optimistic offers. The master tries to perform it after handling the current input.
 * REQUIRES: the offers have passed `validateOffers`.
 */
export function acceptOptimistic(state: MasterState, call: MessageOf<'ACCEPT'>, offers: readonly Offer[]): void {
  const { optimistic, nowMs } = state;
  const offer = { ...offers.find(({ isOptimistic }) => isOptimistic)!, resources: resourcesIn(offers) };
  const { framework, agent } = offer;
  for (const one of offers) discardOffer(state, one);
  framework.counters.offersAccepted += offers.length;

  const needed = neededBy(offer, call.operations ?? []);
  const accept: WaitingAccept<Offer> = { call, offer, needed, untilMs: nowMs + EXCLUSIVE_MS, laterCalls: [] };
  optimistic.accepts.set(agent, [...(optimistic.accepts.get(agent) ?? []), accept]);
  optimistic.changedAgents.add(agent);
  framework.offerState.accepts.add(accept);
  for (const { taskId } of tasksIn(call)) framework.offerState.acceptOfTask.set(taskId, accept);
}

function tasksIn({ operations = [] }: MessageOf<'ACCEPT'>): ReturnType<typeof tasksOf> {
  return operations.flatMap(tasksOf);
}

/**
 * The part of the offered resources that the operations use, never including shared volumes. A malformed operation is
 * assumed to use the whole offer; it is rejected later, when the ACCEPT is performed.
 */
function neededBy({ framework, agent, resources }: Offer, operations: readonly OperationMessage[]): Resources {
  const started = new Set<string>();
  let pool = resources;
  let untouched = resources;

  try {
    for (const operation of operations) {
      const conversion = readOperation(operation);
      if (conversion !== null) pool = applyOperation(pool, conversion);

      for (const task of tasksOf(operation)) {
        pool = pool.minus(resourcesFromMessages(task.resources));

        const executor = operation.launchGroup?.executor ?? task.executor;
        if (executor === undefined || started.has(executor.executorId)) continue;

        started.add(executor.executorId);
        const isRunning = executorOf(agent, framework.id, executor.executorId) !== undefined;
        if (!isRunning) pool = pool.minus(resourcesFromMessages(executor.resources));
      }
      untouched = intersection(untouched, pool);
    }
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return resources.nonShared();
  }
  return resources.minus(untouched).nonShared();
}

/**
 * Performs or rejects each ACCEPT that waits for resources of this agent. An ACCEPT keeps waiting while an exclusive
 * offer holds the resources or the quota that it needs.
 */
export function retryAccepts(state: MasterState, agent: Agent, handle: CallHandler, effects: MasterEffect[]): void {
  const { accepts, awaitingQuota } = state.optimistic;
  const waiting = accepts.get(agent);
  if (waiting === undefined) return;

  awaitingQuota.delete(agent);
  const ended = waiting.filter((accept) => tryAccept(state, accept, effects));
  const left = waiting.filter((accept) => !ended.includes(accept));
  if (left.length === 0) accepts.delete(agent);
  else accepts.set(agent, left);

  for (const accept of ended) {
    const { framework } = accept.offer;
    framework.offerState.accepts.delete(accept);
    for (const { taskId } of tasksIn(accept.call)) framework.offerState.acceptOfTask.delete(taskId);
    if (state.frameworks.has(framework.id))
      for (const call of accept.laterCalls) handle(state, framework, call, effects);
  }
}

/** Performs or rejects a waiting ACCEPT. Returns false if the call must keep waiting. */
function tryAccept(state: MasterState, accept: WaitingAccept<Offer>, effects: MasterEffect[]): boolean {
  const { allocator, agents, frameworks, nowMs } = state;
  const { call, offer, needed, untilMs } = accept;
  const { framework, agent, role } = offer;
  if (frameworks.get(framework.id) !== framework) return true;

  if (agents.get(agent.id) === agent && agent.active && framework.roles.has(role)) {
    const available = intersection(offer.resources, availableOn(state, agent));
    const isInQuota = allocator.optimistic.beyondQuota(role, governed(needed), state.quotas.keys(), []).size === 0;
    if (isInQuota && available.contains(needed)) {
      allocator.preemption.hold(offer, agent.id, available);
      performAccept(state, newAcceptance(state, [offer], available), offer, call, effects);

      // Set the offer filter for the whole unused part of the offer, which counts as declined. `performAccept` saw only
      // `available`, so its filter misses the resources that have meanwhile gone to others.
      const rest = { ...offer, resources: offer.resources.minus(needed) };
      if (!available.contains(offer.resources)) allocator.optimistic.refuse(rest, call.filters ?? {});
      return true;
    }

    const mayFit = obtainable(state, agent, null).contains(needed);
    if (nowMs < untilMs && mayFit && beyondQuota(state, null, role, governed(needed)).size === 0) {
      if (!isInQuota) state.optimistic.awaitingQuota.add(agent);
      armOptimistic(state, untilMs, effects);
      return false;
    }
  }

  refuseAll(state, framework, call, `Offer ${offer.id} is no longer valid`, effects);
  return true;
}

/**
 * Finds a waiting ACCEPT that must be handled before `call`. The order matters if `call` may refer to the tasks,
 * executors or operations in that ACCEPT.
 */
export function acceptBefore({ offerState }: Framework, call: SchedulerCall): WaitingAccept<Offer> | undefined {
  const { accepts, acceptOfTask } = offerState;
  if (accepts.size === 0) return undefined;

  const ofAny = (tasks: readonly Pick<MessageOf<'KILL'>, 'taskId'>[]): WaitingAccept<Offer> | undefined => {
    return tasks.flatMap(({ taskId }) => acceptOfTask.get(taskId) ?? [])[0];
  };

  switch (call.type) {
    case 'KILL':
      return ofAny([call]);
    case 'ACCEPT':
      return ofAny(tasksIn(call));
    case 'RECONCILE':
      return call.tasks?.length ? ofAny(call.tasks) : [...accepts][0];
    case 'RECONCILE_OPERATIONS':
      return [...accepts][0];
    case 'MESSAGE':
    case 'SHUTDOWN':
      return [...accepts].find(({ offer }) => offer.agentId === call.agentId);
    default:
      return undefined;
  }
}
