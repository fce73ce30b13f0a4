/** Handles the calls with which frameworks ask for offers or stop them: SUPPRESS, REVIVE and REQUEST. */
import type { Rejection } from '../../../base/error-facts.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { demandOfRequests } from '../../../protocol/v1/demand-requests.js';
import { roleRefusal } from '../../../resources/role-name.js';
import type { MasterEffect } from '../events.js';
import { noteRevive, updateRecipients } from '../flow/recipients.js';
import { cancelWaitingFilters } from '../optimistic/revived-accepts.js';
import { auditFrameworkDenial, drop, toFramework } from '../send.js';
import type { Framework, MasterState } from '../state.js';
import { changeQueue } from './queue.js';
import { NO_DEMAND, readDemand, stateDemand, validateRequest } from './stated-demand.js';
import { checkDemandSoon } from './unmet-demand.js';

/** Whether the framework is subscribed to every role that the call names. If not, logs that the call is dropped. */
function areOwnRoles(
  framework: Framework,
  call: MessageOf<'SUPPRESS'> | MessageOf<'REVIVE'>,
  effects: MasterEffect[],
): boolean {
  const word = call.type === 'SUPPRESS' ? 'suppression' : 'revive';
  for (const role of call.roles ?? []) {
    const refusal = roleRefusal(role);
    if (refusal === null && framework.roles.has(role)) continue;
    const reason = refusal === null ? "not one of the frameworks's subscribed roles" : `invalid: ${refusal}`;
    drop(framework, call.type, `${word} role '${role}' is ${reason}`, effects);
    return false;
  }
  return true;
}

export function suppress(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'SUPPRESS'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_suppress_offers++;
  if (!areOwnRoles(framework, call, effects)) return;
  const roles = [...new Set(call.roles)];
  state.allocator.suppressOffers(framework.id, roles);
  framework.suppressedRoles = roles.length === 0 ? framework.roles : new Set([...framework.suppressedRoles, ...roles]);
  updateRecipients(state, framework);
}

export function revive(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'REVIVE'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_revive_offers++;
  if (!areOwnRoles(framework, call, effects)) return;
  const { demand = NO_DEMAND, roles: given = [] } = call;
  // If a REVIVE lists no roles, use the roles in its stated demand. If it has no demand either, it revives all roles.
  const roles = given.length > 0 ? [...new Set(given)] : Object.keys(demand);
  const requests = readDemand(state, framework.info, framework.roles, call);
  if ('message' in requests) {
    reject(framework, call.type, requests, effects);
    return;
  }
  if (call.demand !== undefined || framework.demandRoles.size > 0) {
    stateDemand(state, framework, roles.length > 0 ? roles : framework.roles, demand, requests);
  }
  resume(state, framework, roles);
  noteRevive(state, framework, roles.length > 0 ? roles : [...framework.roles]);
  if (call.demand !== undefined) checkDemandSoon(state, framework, effects);
}

/** Rejects a stated demand with an ERROR event. The previous demand and the subscription stay in force. */
function reject(framework: Framework, call: 'REVIVE' | 'REQUEST', refusal: Rejection, effects: MasterEffect[]): void {
  drop(framework, call, refusal.message, effects);
  toFramework(framework, { type: 'ERROR', ...refusal }, effects);
}

/** Removes the framework's offer filters and resumes its offers in these roles. An empty list means all roles. */
function resume(state: MasterState, framework: Framework, roles: readonly string[]): void {
  state.allocator.reviveOffers(framework.id, roles);
  cancelWaitingFilters(state, framework, roles.length > 0 ? roles : [...framework.roles]);

  if (framework.suppressedRoles.size === 0) return;
  const revived = new Set(roles);
  const left = [...framework.suppressedRoles].filter((role) => roles.length > 0 && !revived.has(role));
  framework.suppressedRoles = new Set(left);
}

/**
 * Handles REQUEST from a framework with the capability DEMAND. It replaces the framework's stated demand, and resumes
 * offers in the roles that now have requests.
 */
function requestDemand(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'REQUEST'>,
  effects: MasterEffect[],
): void {
  if (call.queue !== undefined) {
    changeQueue(state, framework, call.queue, effects);
    return;
  }
  const refusal = validateRequest(state, framework, call);
  if (refusal !== null) {
    const isDenied = refusal.facts?.kind === 'ACL_DENIED';
    if (isDenied) auditFrameworkDenial(state, framework, call.type, { reason: refusal.message }, effects);
    reject(framework, call.type, refusal, effects);
    return;
  }
  const demand = demandOfRequests(call.requests, framework.roles);
  stateDemand(state, framework, framework.roles, demand);
  const wanting = [...framework.suppressedRoles].filter((role) => (demand[role]?.length ?? 0) > 0);
  if (wanting.length > 0) resume(state, framework, wanting);
  checkDemandSoon(state, framework, effects);
}

/**
 * Handles REQUEST. For a framework with the capability DEMAND, the call states its demand. For other frameworks it has
 * no effect, as in Mesos: requests that name a known agent reach the allocator, but are ignored there.
 */
export function request(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'REQUEST'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_resource_request++;
  if (framework.capabilities.has('DEMAND')) {
    requestDemand(state, framework, call, effects);
    updateRecipients(state, framework);
    return;
  }
  const known = call.requests.flatMap(({ agentId }) =>
    agentId === undefined || !state.agents.has(agentId) ? [] : [{ agentId }],
  );
  state.allocator.requestResources(framework.id, known);
}
