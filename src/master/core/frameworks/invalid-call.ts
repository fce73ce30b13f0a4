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
import type { Framework, MasterState } from '../state.js';
import { countFailedLaunch, refuseTask } from '../tasks/failed-launches.js';
import { findOffer, openOffersOf } from '../offers/offer-table.js';

type CallRefused = Extract<MasterEvent, { type: 'CallRefused' }>;

export function callRefused(state: MasterState, event: CallRefused, effects: MasterEffect[]): void {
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
  countFailedTasks(state, framework, event.tasks);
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

/**
 * Counts tasks whose resources could not be read against stated demand, in the role of the offers on their agent. The
 * event does not say where a group ends, so all grouped tasks of an agent count as one launch.
 */
function countFailedTasks(state: MasterState, framework: Framework, tasks: CallRefused['tasks']): void {
  if (tasks.length === 0 || framework.demandRoles.size === 0) return;

  const offersByAgent = Map.groupBy(openOffersOf(framework), ({ agentId }): string | undefined => agentId);
  for (const [agentId, refused] of Map.groupBy(tasks, (task) => task.agentId)) {
    const [offer, ...others] = offersByAgent.get(agentId) ?? [];
    if (offer === undefined || others.some(({ role }) => role !== offer.role)) continue;

    const singles = refused.filter(({ isGrouped }) => !isGrouped).length;
    const launches = Math.min(singles + 1, refused.length);
    for (let count = 0; count < launches; count++) countFailedLaunch(state, offer, []);
  }
}
