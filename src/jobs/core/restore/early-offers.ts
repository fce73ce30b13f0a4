/**
 * The completed tasks of an agent may prove that the registry was rolled back (rollback.ts). So an offer that overtakes
 * them stays open for that round trip. Otherwise finished work could run again, or a former version on a volume.
 * After a restore, an offer also waits until its agent is listed: the agent may have tasks and volumes to adopt.
 * With a new registry, an offer for a job with volumes also waits for the other agents of the former cluster.
 */
import { jobOfRequest } from '../../../base/request-id.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { ControllerEffects } from '../events.js';
import { isAgentLost, requestAgentList } from '../lost-agents.js';
import type { ControllerState } from '../state.js';
import { TIMERS } from '../timers.js';

const CHECK_MS = 5;

/** Returns those of the early and the new offers that may be used now, and keeps the others. */
export function usableOffers(
  state: ControllerState,
  received: readonly OfferMessage[],
  effects: ControllerEffects,
): readonly OfferMessage[] {
  const { rollback, findings, earlyOffers, driver, nowMs } = state;
  const isUnlisted = ({ agentId }: OfferMessage): boolean => findings !== null && isAgentLost(state, agentId);
  const mayHideVolume = ({ agentId, request = '' }: OfferMessage): boolean =>
    rollback?.awaitsOtherAgents(agentId, nowMs) === true &&
    state.jobs.get(jobOfRequest(request))?.stored.spec.volume !== undefined;
  const isEarly = (offer: OfferMessage): boolean =>
    isUnlisted(offer) || rollback?.awaitsReport(offer.agentId, nowMs) === true || mayHideVolume(offer);
  if (earlyOffers.length === 0 && !received.some(isEarly)) return received;

  const offers = [...earlyOffers.filter(({ id }) => driver.offers.has(id)), ...received];
  if (offers.some(isUnlisted)) requestAgentList(state, effects);

  const earlyGangs = new Set(offers.filter(isEarly).map(({ gang }) => gang));
  const waits = (offer: OfferMessage): boolean =>
    offer.gang === undefined ? isEarly(offer) : earlyGangs.has(offer.gang);

  state.earlyOffers = offers.filter(waits);
  if (state.earlyOffers.length > 0) effects.push({ type: 'SetTimer', timer: TIMERS.offers, atMs: nowMs + CHECK_MS });
  return offers.filter((offer) => !waits(offer));
}
