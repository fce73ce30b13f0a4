/** Validates the demand that frameworks state for their roles, and passes it to the allocator. */
import {
  checkDemandCall,
  type DemandByRole,
  type DemandCall,
  demandFromMessage,
} from '../../../allocator/demand/demand-message.js';
import { constraintCompiler } from '../../../allocator/filters/offer-constraints.js';
import { subjectOf } from '../../../authorizer/authorizer.js';
import type { Rejection } from '../../../base/error-facts.js';
import type { DemandMessage } from '../../../protocol/messages/demand.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import { faultText } from '../../../protocol/messages/invalid-call.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { priorityRefusal } from '../authorization.js';
import { noteNames } from '../preemption/text.js';
import type { Framework, MasterState } from '../state.js';
import { refusalOf } from '../validation/index.js';

export const NO_DEMAND: DemandMessage = {};

/** Validates and authorizes the demand in a framework's call. Returns it in the allocator's format, or a rejection. */
export function readDemand(
  state: MasterState,
  info: FrameworkInfo,
  roles: ReadonlySet<string>,
  call: DemandCall,
): DemandByRole | Rejection {
  const compile = constraintCompiler(state.settings.allocator.offerConstraintLimits);
  let byRole!: DemandByRole;
  const check = (): void => void (byRole = checkDemandCall(call, roles, compile));
  const invalid = refusalOf(check, (error) => `Stated demand is not valid: ${faultText(error)}`);
  if (invalid !== null) return { message: invalid };
  if (state.authorizer === null) return byRole;
  for (const { priority = 0 } of [...byRole.values()].flat()) {
    const refusal = priorityRefusal(state, subjectOf(state.authorizer, info), priority);
    if (refusal !== null) return refusal;
  }
  return byRole;
}

export function validateDemand(
  state: MasterState,
  info: FrameworkInfo,
  roles: ReadonlySet<string>,
  call: DemandCall,
): Rejection | null {
  const demand = readDemand(state, info, roles, call);
  return 'message' in demand ? demand : null;
}

/** Validates a REQUEST, if it states a demand. */
export function validateRequest(
  state: MasterState,
  { capabilities, roles, info }: Framework,
  call: MessageOf<'REQUEST'>,
): Rejection | null {
  return capabilities.has('DEMAND') ? validateDemand(state, info, roles, call) : null;
}

function noteUpperBounds({ upperBounds }: Framework, role: string, requests: DemandMessage[string]): void {
  const positions = requests.flatMap(({ atMost }, at) => (atMost === true ? at : []));
  if (positions.length > 0) upperBounds.set(role, positions);
  else upperBounds.delete(role);
}

/**
 * Replaces what the framework has requested in these roles. A role that is missing in `demand` goes back to getting
 * ordinary, unrequested offers. REQUIRES: `demand` has been validated.
 */
export function stateDemand(
  { allocator, flow, preemption }: MasterState,
  framework: Framework,
  roles: Iterable<string>,
  demand: DemandMessage,
  requests = demandFromMessage(demand),
): void {
  const offers = [...framework.offers];
  for (const role of roles) {
    const ofRole = requests.get(role) ?? null;
    const wasStated = framework.demandRoles.delete(role);
    if (ofRole !== null) framework.demandRoles.add(role);
    noteUpperBounds(framework, role, ofRole === null ? [] : demand[role]!);
    if (preemption !== null) noteNames(preemption, framework, role, ofRole === null ? [] : demand[role]!);
    for (const { resources, count } of ofRole ?? []) flow.statedCpusMilli += count * (resources.get('cpus') ?? 0);

    // The framework may have stated this demand before it saw its outstanding offers. Tell the allocator about those
    // offers, so that it does not offer resources for the same tasks twice.
    const unanswered = offers.filter((offer) => offer.role === role);
    if (ofRole !== null || wasStated) allocator.setDemand(framework.id, role, ofRole, unanswered);
    for (const accept of framework.offerState.accepts) if (accept.offer.role === role) accept.isRestated = true;
  }
}
