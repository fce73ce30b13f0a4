/**
 * Passes a declined agent on to the next framework without waiting for the batch. Otherwise each idle framework keeps
 * the agent for an allocation interval, and the filter of the first one ends before the last one has declined.
 *
 * - Progress: an agent that another framework wants reaches it after one response of each framework before it.
 * - Bound: a framework without stated demand gets resources that it has declined once in a round. A round lasts at
 *   least an allocation interval.
 * - An agent that no other framework wants waits for the batch (rotation.ts).
 */
import type { Filters } from '../../../allocator/model.js';
import type { Taker } from '../../../allocator/offers/steering-calls.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { MAX_ROUND_INTERVALS } from './offer-use.js';
import { rotate } from './rotation.js';

/** A framework counts as busy for this time after a launch, even if it declines offers. */
const BUSY_MS = 60_000;

/** Resources that a framework has returned unused. */
export type Declined = Pick<Offer, 'frameworkId' | 'agentId' | 'agent' | 'role' | 'resources' | 'madeMs'>;

/** Whether a framework is likely to use offers: it has launched a task lately, or has declined none since. */
export function isBusy({ offerUse: { launchedMs, hasDeclined } }: Framework, nowMs: number): boolean {
  return hasDeclined ? nowMs - launchedMs < BUSY_MS : launchedMs > -Infinity;
}

/** Whether declined agents move on before the next batch. A master that offers only in batches waits for them. */
export function passesOn({ settings, allocator }: MasterState): boolean {
  return settings.adaptiveOffers && (settings.reofferIntervalMs ?? Infinity) < allocator.steering.intervalMs;
}

function mayTake(framework: Framework, nowMs: number): boolean {
  const { active, roles, suppressedRoles, demandRoles, usesQueue } = framework;
  return active && suppressedRoles.size < roles.size && (usesQueue || demandRoles.size > 0 || isBusy(framework, nowMs));
}

/** Call it after anything that may make a framework want offers. */
export function noteTaker({ takers, nowMs }: MasterState, framework: Framework): void {
  if (mayTake(framework, nowMs)) takers.add(framework);
}

export function noteLaunch(state: MasterState, framework: Framework): void {
  framework.offerUse.launchedMs = state.nowMs;
  framework.offerUse.hasDeclined = false;
  noteTaker(state, framework);
}

/** Call it when whole offers were declined and are recovered. */
export function passOnDeclined(
  state: MasterState,
  framework: Framework,
  offers: readonly Declined[],
  filters: Filters,
): void {
  if (offers.length === 0) return;

  framework.offerUse.declinedMs = state.nowMs;
  framework.offerUse.hasDeclined = true;
  framework.offerUse.refusesUntilMs = state.nowMs + 1000 * (filters.refuseSeconds ?? 0);

  // A filter of the master would outlast the next change of a stated demand. Without any, the agent would come back.
  const takesFilter = ({ role }: Declined): boolean => !framework.usesQueue && !framework.demandRoles.has(role);
  const movable = filters.refuseSeconds === 0 ? offers.filter(takesFilter) : offers;
  const passed = new Set(passOn(state, framework, movable));
  for (const offer of passed) {
    if (takesFilter(offer)) state.allocator.steering.filterUntil(offer, roundEndMs(state, framework, offer));
  }

  if (!passesOn(state) || isBusy(framework, state.nowMs)) return;

  const waiting = offers.filter((offer) => takesFilter(offer) && !passed.has(offer));
  rotate(state, waiting);
}

/** Call it when the rest of used offers is recovered. Without a filter, the framework wants the rest again. */
export function passOnRest(state: MasterState, framework: Framework, rest: Declined, filters: Filters): void {
  rest.agent.round = null;
  if (filters.refuseSeconds === 0 || rest.resources.isEmpty || state.allocator.steering.isFullRunDue) return;

  passOn(state, framework, [rest]);
}

/** Returns the offers that another framework wants. */
function passOn(state: MasterState, decliner: Framework, offers: readonly Declined[]): readonly Declined[] {
  if (offers.length === 0 || !passesOn(state)) return [];

  const { takers, nowMs } = state;
  const others: Taker[] = [];
  for (const framework of takers) {
    if (!mayTake(framework, nowMs)) takers.delete(framework);
    else if (framework !== decliner) others.push({ frameworkId: framework.id, isBusy: isBusy(framework, nowMs) });
  }
  return others.length === 0 ? [] : state.allocator.steering.passOn(offers, others);
}

/**
 * When the decliner may get the agent again. If a round ends while the agent is still moving among idle frameworks,
 * these are too many or too slow for it, and the next round is twice as long.
 */
function roundEndMs({ allocator, nowMs }: MasterState, decliner: Framework, { agent, madeMs }: Declined): number {
  const { intervalMs } = allocator.steering;
  const isIdle = !isBusy(decliner, nowMs);
  let { round } = agent;

  if (round === null || round.endMs <= nowMs) {
    const isTooShort = round !== null && madeMs < round.endMs && isIdle;
    const intervals = isTooShort ? Math.min(2 * round!.intervals, MAX_ROUND_INTERVALS) : 1;
    // A round that begins with the offer of a batch ends with the next batch.
    const startMs = nowMs - madeMs < intervalMs ? madeMs : nowMs;
    round = { endMs: startMs + intervals * intervalMs, intervals };
    agent.round = round;
  }

  return isIdle ? round.endMs : Math.min(round.endMs, nowMs + intervalMs);
}
