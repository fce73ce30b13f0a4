/**
 * Handles an ACCEPT of optimistic or rescinded offers. Its tasks start as far as they fit (fit.ts). The resources that
 * they need may also be in another framework's exclusive offer, which takes precedence. In that case the ACCEPT waits
 * until the exclusive offer is answered or becomes optimistic, for `EXCLUSIVE_MS` at most. Within the same time, it
 * also waits for the tasks that have taken its resources (paused-launches.ts), but only with the parts that need them.
 *
 * A retry waits in the same way for the id of a lost task that the master is killing, whatever its offers are. A refusal
 * would use up the framework's retries within a second.
 */
import { governed } from '../../../allocator/preemption/loads.js';
import type { MessageOf, SchedulerCall } from '../../../protocol/messages/messages.js';
import { Resources } from '../../../resources/resources.js';
import { topLevelRole } from '../../../resources/role-name.js';
import { intersection } from '../../../resources/transform.js';
import type { MasterEffect } from '../events.js';
import { EXCLUSIVE_MS } from '../flow/constants.js';
import { newAcceptance, performAccept, refuseAll, refuseOperations, tasksOf } from '../offers/accept.js';
import { lastingFromNow } from '../offers/filters.js';
import { findOffer, resourcesIn } from '../offers/offer-table.js';
import { discardOffer, rescindOptimistically } from '../offers/offers.js';
import { reoffer } from '../offers/reoffer.js';
import { warn } from '../send.js';
import type { Agent, Framework, MasterState, Offer } from '../state.js';
import { awaitsId, idAwaitedUntilMs, reuseIds } from '../tasks/lost-tasks.js';
import { repeatStarts } from '../tasks/reconcile.js';
import { armOptimistic } from './exclusivity.js';
import { explainMisfits, type Fit, fitOperations, type Free, type Misfit } from './fit.js';
import { availableOn, excessOverQuota, obtainable, offeredUnderQuota } from './overlaps.js';
import { holdFor, isSpokenFor, releaseHeld, usedByOthers } from './paused-launches.js';
import type { WaitingAccept } from './records.js';
import { withoutFilter } from './revived-accepts.js';

export type CallHandler = (
  state: MasterState,
  framework: Framework,
  call: SchedulerCall,
  effects: MasterEffect[],
) => void;

/**
 * Performs an ACCEPT whose resources or task ids may be taken, or lets it wait. It is tried before the calls that
 * already wait, which could otherwise take the resources of its exclusive offers.
 * REQUIRES: the offers have passed `validateOffers`.
 */
export function acceptOrWait(
  state: MasterState,
  call: MessageOf<'ACCEPT'>,
  offers: readonly Offer[],
  effects: MasterEffect[],
): void {
  const { optimistic, nowMs } = state;
  const first = offers.find(({ isOptimistic }) => isOptimistic) ?? offers[0]!;
  const offer = { ...first, rows: null, isOptimistic: true, resources: resourcesIn(offers) };
  const { framework, agent } = offer;
  const open = offers.filter(({ id }) => findOffer(state, id) !== undefined);
  for (const one of open) discardOffer(state, one);
  for (const { id } of offers) optimistic.rescinded.forget(framework, id);
  framework.counters.offersAccepted += open.length;
  optimistic.changedAgents.add(agent);

  const waits = tasksIn(call).map(({ taskId }) => idAwaitedUntilMs(state, framework, taskId));
  const accept: WaitingAccept<Offer> = {
    call,
    offer,
    untilMs: waits.reduce((last, untilMs) => Math.max(last, untilMs), nowMs + EXCLUSIVE_MS),
    notBeforeMs: nowMs,
    awaitsOffers: false,
    awaitsTasks: false,
    held: Resources.EMPTY,
    laterCalls: [],
  };
  if (tryAccept(state, accept, effects)) return;

  optimistic.accepts.set(agent, [...(optimistic.accepts.get(agent) ?? []), accept]);
  framework.offerState.accepts.add(accept);
  for (const { taskId } of tasksIn(accept.call)) framework.offerState.acceptOfTask.set(taskId, accept);
}

function tasksIn({ operations = [] }: MessageOf<'ACCEPT'>): ReturnType<typeof tasksOf> {
  return operations.flatMap(tasksOf);
}

/** The executor of a command has the id of its task. */
function executorIdsIn({ operations = [] }: MessageOf<'ACCEPT'>): string[] {
  return operations.flatMap((operation) => {
    return tasksOf(operation).map((task) => (operation.launchGroup ?? task).executor?.executorId ?? task.taskId);
  });
}

/**
 * Performs or rejects each ACCEPT that waits for resources of this agent. An ACCEPT keeps waiting while it may still
 * get the resources and the quota that it needs.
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
  }

  // A later call that still has to wait is queued again.
  for (const { offer, laterCalls } of waiting) {
    if (!state.frameworks.has(offer.framework.id)) continue;
    for (const call of laterCalls.splice(0)) handle(state, offer.framework, call, effects);
  }
}

/** Performs or rejects an ACCEPT. Returns false if the call must wait. */
function tryAccept(state: MasterState, accept: WaitingAccept<Offer>, effects: MasterEffect[]): boolean {
  const held = releaseHeld(state, accept);
  const hasEnded = performOrWait(state, accept, held, effects);
  if (hasEnded && !held.isEmpty) reoffer(state, accept.offer.agentId);
  return hasEnded;
}

/** `held` is what the call has collected so far, and has just released. */
function performOrWait(
  state: MasterState,
  accept: WaitingAccept<Offer>,
  held: Resources,
  effects: MasterEffect[],
): boolean {
  const { agents, frameworks, optimistic, nowMs } = state;
  const { call, offer, untilMs } = accept;
  const { framework, agent, role } = offer;
  if (frameworks.get(framework.id) !== framework) return true;

  if (agents.get(agent.id) !== agent || !agent.active || !framework.roles.has(role)) {
    refuseAll(state, framework, call, `Offer ${offer.id} is no longer valid`, effects);
    return true;
  }

  if (nowMs < accept.notBeforeMs) {
    holdFor(state, accept, intersection(held, availableOn(state, agent)));
    armOptimistic(state, accept.notBeforeMs, effects);
    return false;
  }

  // A call that has waited for tasks gives way to a plan that has come meanwhile: it gets nothing more of the agent.
  const mayAwaitTasks =
    (state.settings.toleratesPauses && !isSpokenFor(state, agent)) || awaitsId(state, framework, tasksIn(call));
  const now = freeNow(state, offer);
  const givesWay = accept.awaitsTasks && !mayAwaitTasks;
  const free = givesWay ? { ...now, onAgent: intersection(now.onAgent, held) } : now;
  const fit = fitOperations(state, offer, call.operations ?? [], free);

  if (fit.misfits.length > 0 && nowMs < untilMs && !givesWay) {
    const afterOffers = freeAtBest(state, offer);
    const forOffers = fittingInto(state, accept, fit, afterOffers);
    const afterTasks = (): Free => ({
      ...afterOffers,
      onAgent: afterOffers.onAgent.plus(usedByOthers(state, offer)),
      hasAllIds: true,
    });
    const hopeful = mayAwaitTasks ? fittingInto(state, accept, fit, afterTasks()) : forOffers;
    accept.awaitsOffers = forOffers.length > 0;
    accept.awaitsTasks ||= hopeful.length > forOffers.length;

    if (hopeful.length > 0) {
      // A task that waits for an offer keeps its precedence over later tasks, since the answer usually comes at once.
      const waiting = accept.awaitsOffers ? hopeful : performOthers(state, accept, fit, hopeful, effects);
      if (waiting.length === 0) return true;

      if (waiting.some(({ excess }) => excess.size > 0)) optimistic.awaitingQuota.add(agent);
      if (accept.awaitsTasks) {
        const needed = accept.awaitsOffers ? fit.needed : Resources.EMPTY;
        const wanted = waiting.reduce((sum, { cost, excess }) => (excess.size > 0 ? sum : sum.plus(cost)), needed);
        holdFor(state, accept, intersection(wanted, availableOn(state, agent)).nonShared());
      }
      armOptimistic(state, untilMs, effects);
      return false;
    }
  }

  if (fit.misfits.length === 0 || hasOperations(fit)) performFit(state, accept, fit, effects);
  refuseMisfits(state, offer, fit.misfits, effects);
  return true;
}

function hasOperations({ operations }: Fit): boolean {
  return operations.some(({ launch }) => launch?.taskInfos.length !== 0);
}

/** Performs what fits, and rejects what cannot. Reduces the call to the `hopeful` misfits that remain, and returns them. */
function performOthers(
  state: MasterState,
  accept: WaitingAccept<Offer>,
  fit: Fit,
  hopeful: readonly Misfit[],
  effects: MasterEffect[],
): Misfit[] {
  const { call, offer } = accept;
  if (hasOperations(fit)) {
    performFit(state, accept, fit, effects);
    accept.call = withoutFilter(call);
    accept.offer = { ...offer, resources: offer.resources.minus(fit.needed) };
  }

  // The tasks that have started may have left too little of the offers. Only a valid part can be a misfit.
  const nothing = { onAgent: Resources.EMPTY, returned: [] };
  const isValid = ({ operations }: Misfit): boolean => {
    return fitOperations(state, accept.offer, operations, nothing).misfits.length > 0;
  };
  const waiting = new Set(hasOperations(fit) ? hopeful.filter(isValid) : hopeful);
  const hopeless = fit.misfits.filter((misfit) => !waiting.has(misfit));
  refuseMisfits(state, offer, hopeless, effects);

  accept.call = { ...accept.call, operations: [...waiting].flatMap(({ operations }) => operations) };
  const left = new Set(tasksIn(accept.call).map(({ taskId }) => taskId));
  for (const { taskId } of tasksIn(call)) if (!left.has(taskId)) offer.framework.offerState.acceptOfTask.delete(taskId);
  return [...waiting];
}

/** The misfits of a call that would fit if so much were free. */
function fittingInto(state: MasterState, { call, offer }: WaitingAccept<Offer>, fit: Fit, free: Free): Misfit[] {
  const { misfits } = fitOperations(state, offer, call.operations ?? [], free);
  const hopeless = new Set(misfits.map(({ position }) => position));
  return fit.misfits.filter(({ position }) => !hopeless.has(position));
}

/** The framework's other exclusive offers of the agent. Those for stated demand are meant for other tasks. */
function ownOnAgent({ framework, agent }: Offer): Offer[] {
  return [...agent.offers].filter((other) => other.framework === framework && !other.isForDemand);
}

/** The same on any agent, as far as they count against the same quota. */
function ownUnderQuota({ quotas }: MasterState, { framework, role }: Offer): Offer[] {
  if (quotas.size === 0) return [];
  return [...framework.offers].filter((other) => !other.isForDemand && topLevelRole(other.role) === topLevelRole(role));
}

/** What no task uses and no other framework has in an exclusive offer. */
function freeNow(state: MasterState, offer: Offer): Free {
  return {
    onAgent: availableOn(state, offer.agent, resourcesIn(ownOnAgent(offer))),
    returned: ownUnderQuota(state, offer).map((own) => ({ ...own, amounts: governed(own.resources) })),
  };
}

/** What is free if the other frameworks decline their offers. */
function freeAtBest(state: MasterState, offer: Offer): Free {
  return {
    onAgent: obtainable(state, offer.agent, offer.framework, resourcesIn(ownOnAgent(offer))),
    returned: offeredUnderQuota(state, null),
  };
}

/** Rescinds the framework's own exclusive offers, the newest first, until `needed` is free and within quota. */
function reclaimOwn(state: MasterState, offer: Offer, needed: Resources, effects: MasterEffect[]): void {
  const rescind = (own: Offer): void => {
    rescindOptimistically(state, own, effects);
    reoffer(state, own.agentId);
  };

  for (const own of ownOnAgent(offer).reverse()) {
    const missing = needed.minus(availableOn(state, offer.agent));
    if (!intersection(missing, own.resources).isEmpty) rescind(own);
  }

  for (const own of ownUnderQuota(state, offer).reverse()) {
    const excess = excessOverQuota(state, offer.role, governed(needed), []);
    if (excess.size === 0) return;
    if ([...governed(own.resources).keys()].some((name) => excess.has(name))) rescind(own);
  }
}

function performFit(
  state: MasterState,
  { call, offer, isRestated }: WaitingAccept<Offer>,
  fit: Fit,
  effects: MasterEffect[],
): void {
  const { allocator } = state;
  const { agent } = offer;
  const { operations, needed, misfits } = fit;
  reclaimOwn(state, offer, needed, effects);

  // The framework declines what its tasks leave of the offers. That excludes the resources of the misfits: it still
  // wants those.
  const unused = intersection(offer.resources, agent.total).minus(needed);
  const declined = misfits.reduce((rest, { cost }) => rest.minus(cost.nonShared()), unused);
  const rest = intersection(declined, availableOn(state, agent).minus(needed));
  const available = needed.plus(rest);
  allocator.preemption.hold(offer, agent.id, available);
  const acceptance = newAcceptance(state, [offer], available);
  if (isRestated === true) acceptance.launches = null;
  // While the call waited, a lost task with the id of one of these may have left, or have outlived its kill.
  const revealed = reuseIds(state, offer.framework, operations.flatMap(tasksOf));
  performAccept(state, acceptance, offer, { ...call, operations }, effects);
  repeatStarts(state, revealed, effects);

  // `performAccept` saw only `available`, so its filter misses the declined resources that have gone to others.
  if (rest.contains(declined)) return;
  allocator.optimistic.refuse({ ...offer, resources: declined }, lastingFromNow(state, call.filters ?? {}));
}

function refuseMisfits(state: MasterState, offer: Offer, misfits: readonly Misfit[], effects: MasterEffect[]): void {
  if (misfits.length === 0) return;

  const { framework } = offer;
  const causeOf = explainMisfits(offer);
  warn(effects, 'ACCEPT lost a race for its offers', { framework: framework.id, reason: causeOf(misfits[0]!) });
  for (const misfit of misfits) refuseOperations(state, framework, misfit.operations, causeOf(misfit), effects);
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
    case 'RECONCILE_OPERATIONS':
      return [...accepts][0];
    case 'MESSAGE':
    case 'SHUTDOWN':
      return [...accepts].find((accept) => {
        return accept.offer.agentId === call.agentId && executorIdsIn(accept.call).includes(call.executorId);
      });
    default:
      return undefined;
  }
}
