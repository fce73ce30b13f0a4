/**
 * SUBSCRIBE and UPDATE_FRAMEWORK: validation, authorization and failover. A framework that resubscribes with its id on
 * another connection takes over; the previous connection gets the error "Framework failed over".
 */
import { defined } from '../../../base/defined.js';
import { aclDenial, plainRejection, type Rejection } from '../../../base/error-facts.js';
import { taskUserOf } from '../../../base/task-user.js';
import { withFields } from '../../../base/with-fields.js';
import { nameOfOutsider } from '../../../protocol/job-identity.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { faultText } from '../../../protocol/messages/invalid-call.js';
import { hasUnacknowledgedStarts } from '../../../protocol/messages/unacknowledged-starts.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import { ownerTagOf } from './confinement.js';
import { NO_DEMAND, stateDemand, validateDemand } from './stated-demand.js';
import { checkDemandSoon } from './unmet-demand.js';
import {
  confinedPrincipalOf,
  frameworkUserRefusal,
  identityRefusal,
  isOfJobs,
  registrationRefusal,
  replacesLogin,
} from '../authorization.js';
import { frameworkUpdated } from '../changes.js';
import { repeatStarts } from '../tasks/reconcile.js';
import type { MasterEffect } from '../events.js';
import { noteSubscribe } from '../flow/recipients.js';
import {
  activateFramework,
  addFramework,
  allocatorUpdate,
  sendFrameworkInfo,
  connectFramework,
  type FrameworkOptions,
  newFrameworkId,
  NO_OPTIONS,
  subscribedEvent,
  updateFramework,
  withdrawOffers,
} from './frameworks.js';
import { linkJobFrameworks } from './job-frameworks.js';
import { isRemovedFramework } from './removed.js';
import { auditDenial, auditFrameworkDenial, info, toFramework, toLink } from '../send.js';
import type { Framework, LinkRecord, MasterState } from '../state.js';
import {
  frameworkRoles,
  keepImmutable,
  refusalOf,
  validateAdmission,
  validatePrincipal,
  validateRolesOfOptions,
  validateUpdateFramework,
} from '../validation/index.js';

type Subscription = MessageOf<'SUBSCRIBE'> | MessageOf<'UPDATE_FRAMEWORK'>;

function admissionRefusal(state: MasterState, { frameworkInfo }: Subscription): Rejection | null {
  const { roles, rootSubmissions } = state.settings;
  const isRemoved = frameworkInfo.id !== undefined && isRemovedFramework(state, frameworkInfo.id);
  const message = validateAdmission(frameworkInfo, {
    rootSubmissions,
    ...(roles === undefined ? {} : { allowedRoles: new Set(roles) }),
    isCompleted: () => isRemoved,
  });
  if (message === null) return null;
  return isRemoved ? { message, facts: { kind: 'FRAMEWORK_REMOVED' } } : { message };
}

/** Why a user may not subscribe with the id in its FrameworkInfo. */
function foreignIdRefusal(state: MasterState, link: LinkRecord, frameworkInfo: FrameworkInfo): Rejection | null {
  const { id = '' } = frameworkInfo;
  const principal = confinedPrincipalOf(state, link);
  if (principal === null || id === '' || id.includes(`${ownerTagOf(frameworkInfo)}-`)) return null;

  const message = `Framework ${id} was not registered by the user ${principal}; only operators may subscribe as it`;
  return aclDenial(message, 'register_frameworks', principal);
}

/** Validates suppressed roles, offer constraints and offer filters. */
function optionsRefusal({ allocator }: MasterState, call: Subscription): string | null {
  const { frameworkInfo, suppressedRoles, offerConstraints } = call;
  const refusal = validateRolesOfOptions(frameworkRoles(frameworkInfo), suppressedRoles, offerConstraints);
  if (refusal !== null) return refusal;
  const check = (): void => allocator.checks.framework(allocatorUpdate(frameworkInfo, optionsOf(call)));
  return refusalOf(check, (error) => {
    if (error.code === 'INVALID_OFFER_CONSTRAINTS') return `Offer constraints are not valid: ${error.reason}`;
    return `Offer filters are not valid: ${faultText(error)}`;
  });
}

function optionsOf(call: Subscription): FrameworkOptions {
  return { suppressedRoles: [...new Set(call.suppressedRoles)], offerConstraints: call.offerConstraints ?? null };
}

function sendError(link: LinkRecord, call: Subscription, rejection: Rejection, effects: MasterEffect[]): void {
  const { message } = rejection;
  info(effects, 'refusing subscription', { name: call.frameworkInfo.name, reason: message });
  toLink(link.id, { type: 'ERROR', ...rejection }, effects);
  // Close the connection, unless a framework is already subscribed on it.
  if (link.owner === null) effects.push({ type: 'CloseLink', link: link.id, reason: message });
}

export function subscribe(
  state: MasterState,
  link: LinkRecord,
  given: MessageOf<'SUBSCRIBE'>,
  effects: MasterEffect[],
): void {
  const call = withIdentity(state, link, given);
  const { frameworkInfo } = call;
  const id = frameworkInfo.id ?? call.frameworkId;
  const isNew = id === undefined || id === '';
  const { plain } = state.counters;
  if (isNew) plain.messages_register_framework++;
  else plain.messages_reregister_framework++;
  if (call.frameworkId !== undefined && call.frameworkId !== (frameworkInfo.id ?? '')) {
    sendError(link, call, { message: "'framework_id' differs from 'subscribe.framework_info.id'" }, effects);
    return;
  }
  const identity = plainRejection(identityRefusal(state, link, frameworkInfo));
  const roles = new Set(frameworkRoles(frameworkInfo));
  const refusal =
    admissionRefusal(state, call) ??
    identity ??
    frameworkUserRefusal(state, link, frameworkInfo) ??
    foreignIdRefusal(state, link, frameworkInfo) ??
    plainRejection(optionsRefusal(state, call)) ??
    validateDemand(state, frameworkInfo, roles, call) ??
    registrationRefusal(state, frameworkInfo, link);
  if (refusal !== null) {
    const isDenied = refusal === identity || refusal.facts?.kind === 'ACL_DENIED';
    if (isDenied) auditDenial(link, call.type, { reason: refusal.message }, effects);
    sendError(link, call, refusal, effects);
    return;
  }
  if (isNew) subscribeNew(state, link, call, effects);
  else resubscribe(state, link, call, id, effects);
}

/**
 * Fills in the FrameworkInfo fields that depend on the connection. The principal defaults to the authenticated one.
 * `runsJobs` is set only for the master's own job controllers, whatever the call says.
 */
function withIdentity<C extends Subscription>(state: MasterState, link: LinkRecord | undefined, call: C): C {
  const { runsJobs: _ignored, userIsLogin: _isLogin, ...given } = call.frameworkInfo;
  const principal = given.principal ?? link?.principal ?? undefined;
  const own = isOfJobs(link) ? { runsJobs: true } : { name: nameOfOutsider(given.name) };
  const user = userFor(state, link, call.frameworkInfo, principal ?? null);
  return { ...call, frameworkInfo: { ...given, user, ...defined({ principal }), ...own } };
}

/** Replaces a user that is only a default. Clients of the v1 API cannot say whether it is, and most send their login. */
function userFor(
  state: MasterState,
  link: LinkRecord | undefined,
  { user, userIsLogin }: FrameworkInfo,
  principal: string | null,
): string {
  const confined = confinedPrincipalOf(state, link);
  if (confined === null) return userIsLogin === true && replacesLogin(state, principal, user) ? 'root' : user;
  const isDefault = userIsLogin ?? (link?.isV1 === true || user === 'root' || user === '');
  return isDefault ? taskUserOf(confined) : user;
}

function subscribeNew(
  state: MasterState,
  link: LinkRecord,
  call: MessageOf<'SUBSCRIBE'>,
  effects: MasterEffect[],
): void {
  if (link.owner?.type === 'framework') {
    // This connection has already subscribed. The framework may have missed the response, so send it again.
    const { framework } = link.owner;
    toFramework(framework, subscribedEvent(state, framework), effects);
    return;
  }
  const id = newFrameworkId(state, ownerTagOf(call.frameworkInfo));
  const framework = addFramework(state, withFields(call.frameworkInfo, { id }), optionsOf(call), link.id);
  framework.counters.calls.SUBSCRIBE++;
  startDemand(state, framework, call, effects);
  link.owner = { type: 'framework', framework };
  connectFramework(state, framework, link.id, effects);
  info(effects, 'framework subscribed', { framework: id, name: call.frameworkInfo.name });
}

/** Applies the demand stated in a SUBSCRIBE call. It replaces the framework's earlier demand in all roles. */
function startDemand(
  state: MasterState,
  framework: Framework,
  { demand }: MessageOf<'SUBSCRIBE'>,
  effects: MasterEffect[],
): void {
  stateDemand(state, framework, framework.roles, demand ?? NO_DEMAND);
  noteSubscribe(state, framework);
  state.demandChecks.reported.delete(framework);
  if (demand !== undefined) checkDemandSoon(state, framework, effects);
}

function resubscribe(
  state: MasterState,
  link: LinkRecord,
  call: MessageOf<'SUBSCRIBE'>,
  id: FrameworkId,
  effects: MasterEffect[],
): void {
  if (link.owner?.type === 'framework' && link.owner.framework.id !== id) {
    const message = `Framework ${link.owner.framework.id} is already subscribed on this connection`;
    sendError(link, call, { message }, effects);
    return;
  }
  const known =
    state.frameworks.get(id) ?? addFramework(state, withFields(call.frameworkInfo, { id }), NO_OPTIONS, null);
  if (known.link !== null && link.id < known.link) {
    // This SUBSCRIBE is stale: the framework has since subscribed on a newer connection (link ids increase). Close the
    // older connection; its sender can reconnect.
    effects.push({ type: 'CloseLink', link: link.id, reason: 'the framework is subscribed on a newer connection' });
    return;
  }
  // Fields such as `user` normally cannot change on resubscription. Job controllers are exempt, because earlier
  // releases registered them with a different user (that of the master's process).
  const frameworkInfo = isOfJobs(link) ? call.frameworkInfo : keepImmutable(known.info, call.frameworkInfo);
  const refusal =
    plainRejection(validatePrincipal(known.info, frameworkInfo)) ?? frameworkUserRefusal(state, link, frameworkInfo);
  if (refusal !== null) {
    sendError(link, call, refusal, effects);
    return;
  }
  known.counters.calls.SUBSCRIBE++;
  const mayMissStarts = hasUnacknowledgedStarts(known.info) || hasUnacknowledgedStarts(frameworkInfo);
  updateFramework(state, known, frameworkInfo, optionsOf(call), effects);
  startDemand(state, known, call, effects);
  if (known.recovered) known.registeredMs = state.nowMs;
  known.reregisteredMs = state.nowMs;
  known.recovered = false;
  linkJobFrameworks(state, known);
  failOver(state, known, link, effects);
  if (mayMissStarts) repeatStarts(state, known.tasks.values(), effects);
  frameworkUpdated(state, known);
  sendFrameworkInfo(state, known, effects);
}

/**
 * Makes `link` the connection of a resubscribing framework, and withdraws the framework's offers. RESCIND is sent only
 * if the framework has resubscribed on its existing connection, since a new connection never received those offers.
 */
function failOver(state: MasterState, framework: Framework, link: LinkRecord, effects: MasterEffect[]): void {
  const oldLink = framework.link;
  const moved = oldLink !== link.id;
  if (oldLink !== null && moved) {
    const facts = { kind: 'FRAMEWORK_FAILED_OVER' } as const;
    toFramework(framework, { type: 'ERROR', message: 'Framework failed over', facts }, effects);
    const record = state.links.get(oldLink);
    if (record !== undefined) record.owner = null;
    effects.push({ type: 'CloseLink', link: oldLink, reason: 'Framework failed over' });
  }
  withdrawOffers(state, framework, !moved, effects);
  link.owner = { type: 'framework', framework };
  activateFramework(state, framework);
  connectFramework(state, framework, link.id, effects);
  info(effects, 'framework resubscribed', { framework: framework.id });
}

/** UPDATE_FRAMEWORK on a native connection. A rejection is an ERROR event that does not end the subscription. */
export function updateInPlace(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'UPDATE_FRAMEWORK'>,
  effects: MasterEffect[],
): void {
  const refusal = replaceInfo(state, framework, call, effects);
  if (refusal !== null) toFramework(framework, { type: 'ERROR', ...refusal.rejection }, effects);
}

/** Replaces the FrameworkInfo. Returns null on success, or else the HTTP status and message that Mesos would give. */
export function replaceInfo(
  state: MasterState,
  framework: Framework,
  given: MessageOf<'UPDATE_FRAMEWORK'>,
  effects: MasterEffect[],
): { readonly status: number; readonly rejection: Rejection } | null {
  const link = framework.link === null ? undefined : state.links.get(framework.link);
  const call = withIdentity(state, link, given);
  const refusal = updateRefusal(state, framework, call);
  if (refusal !== null) return { status: 400, rejection: { message: refusal } };
  const forbidden = registrationRefusal(state, call.frameworkInfo, link);
  if (forbidden !== null) {
    auditFrameworkDenial(state, framework, call.type, { reason: forbidden.message }, effects);
    return { status: 403, rejection: forbidden };
  }
  const before = framework.info;
  updateFramework(state, framework, call.frameworkInfo, optionsOf(call), effects);
  frameworkUpdated(state, framework);
  if (JSON.stringify(before) !== JSON.stringify(framework.info)) sendFrameworkInfo(state, framework, effects);
  return null;
}

function updateRefusal(state: MasterState, framework: Framework, call: MessageOf<'UPDATE_FRAMEWORK'>): string | null {
  if (call.frameworkInfo.id !== framework.id) return "'framework_id' differs from 'update_framework.framework_info.id'";
  const invalid = admissionRefusal(state, call);
  if (invalid !== null) return `Supplied FrameworkInfo is not valid: ${invalid.message}`;
  const changed = validateUpdateFramework(framework.info, call.frameworkInfo);
  if (changed !== null) return `FrameworkInfo update is not valid: ${changed}`;
  const options = optionsRefusal(state, call);
  return options === null ? null : `'UpdateFramework' call is not valid: ${options}`;
}
