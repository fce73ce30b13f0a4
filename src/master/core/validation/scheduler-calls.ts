/**
 * Checks scheduler calls against the rules that their schema does not cover. The parser has already checked the
 * required fields of v1 calls (protocol/v1/forms.ts).
 */
import type { SchedulerCall } from '../../../protocol/messages/messages.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import { validateUuid } from '../../../protocol/valid-id.js';
import type { Refusal } from './refusal.js';

/** Validates a call; `principal` is the authenticated principal, if any. */
export function validateSchedulerMessage(call: SchedulerCall, principal?: string): Refusal {
  switch (call.type) {
    case 'SUBSCRIBE':
      return (
        sameId(call.frameworkId ?? '', call.frameworkInfo.id ?? '', 'subscribe.framework_info.id') ??
        samePrincipal(principal, call.frameworkInfo.principal)
      );
    case 'ACKNOWLEDGE':
      return validateUuid(call.uuid);
    case 'ACKNOWLEDGE_OPERATION_STATUS':
      return validateUuid(call.uuid) ?? (call.agentId === undefined ? "Expecting 'agent_id' to be present" : null);
    default:
      return null;
  }
}

/** An UPDATE_FRAMEWORK must refer to the framework that sent it. */
export function validateUpdateTarget(frameworkId: string, info: FrameworkInfo): Refusal {
  return sameId(frameworkId, info.id ?? '', 'update_framework.framework_info.id');
}

function sameId(given: string, inside: string, field: string): Refusal {
  return given === inside ? null : `'framework_id' differs from '${field}'`;
}

function samePrincipal(authenticated: string | undefined, stated: unknown): Refusal {
  if (authenticated === undefined || typeof stated !== 'string' || stated === authenticated) return null;
  const mismatch = `does not match principal '${stated}' set in \`FrameworkInfo\``;
  return `Authenticated principal '${authenticated}' ${mismatch}`;
}
