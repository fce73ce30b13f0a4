/**
 * Handles framework calls that fail schema validation. The call is rejected, but the framework stays subscribed. Native
 * connections stay open; over HTTP the response is 400, as in Mesos.
 *
 * An ACCEPT may be split: its invalid tasks and operations are rejected here, and the valid ones arrive as a separate
 * call. If an ACCEPT over HTTP cannot be parsed, its offers are rescinded, since many frameworks never decline an offer
 * that they have tried to accept.
 */
import type { MasterEffect, MasterEvent } from '../events.js';
import { discardOffer, rescindGang } from '../offers/offers.js';
import { dropOperation } from '../operations/resource-operations.js';
import { toFramework, toLink, warn } from '../send.js';
import type { MasterState } from '../state.js';
import { refuseTask } from '../tasks/master-statuses.js';
import { findOffer, openOffersOf } from '../offers/offer-table.js';

export function callRefused(
  state: MasterState,
  event: Extract<MasterEvent, { type: 'CallRefused' }>,
  effects: MasterEffect[],
): void {
  const link = state.links.get(event.link);
  if (link === undefined) return;
  const { call, reason } = event;
  const framework = link.owner?.type === 'framework' ? link.owner.framework : undefined;
  warn(effects, `dropping invalid ${call}`, { framework: framework?.id, remote: link.remote, reason });
  if (framework === undefined) {
    toLink(link.id, { type: 'ERROR', message: reason }, effects);
    effects.push({ type: 'CloseLink', link: link.id, reason });
    return;
  }
  for (const { taskId, agentId, isGrouped, message } of event.tasks) {
    const cause = isGrouped ? 'REASON_TASK_GROUP_INVALID' : 'REASON_TASK_INVALID';
    refuseTask(state, framework, { taskId, agentId, state: 'TASK_ERROR', reason: cause, message }, effects);
  }
  for (const { operation, message } of event.operations) {
    dropOperation(state, framework, operation, message, effects);
  }
  const { offerIds = [] } = event;
  const { rescinded } = state.optimistic;
  for (const id of offerIds ?? rescinded.of(framework).map((offer) => offer.id)) rescinded.forget(framework, id);
  for (const offer of openOffersOf(framework)) {
    if (findOffer(state, offer.id) === undefined || (offerIds !== null && !offerIds.includes(offer.id))) continue;
    toFramework(framework, { type: 'RESCIND', offerId: offer.id }, effects);
    framework.counters.offersRescinded++;
    // Apply the default decline filter: an immediate new offer would lead to the same invalid call.
    discardOffer(state, offer, {});
    rescindGang(state, offer, effects);
  }
}
