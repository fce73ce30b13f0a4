/** Who may use the HTTP endpoints of an agent: its own settings, and operators with a token of the master. */
import { randomBytes } from 'node:crypto';
import { type Access, type AccessOptions, createAccess } from '../../platform/http/access.js';
import { operatorTokens } from '../../platform/http/operator-tokens.js';
import type { AgentCall, ExecutorEvent } from '../../protocol/messages/messages.js';
import type { AgentState } from '../core/state.js';

const KEY_BYTES = 32;

export interface AgentAccess {
  readonly access: Access;
  /** Adds the key for tokens to registrations. The core does not know it, so it is in no journal or checkpoint. */
  readonly withKey: <M extends AgentCall | ExecutorEvent>(message: M) => M;
}

export function openAccess(state: Pick<AgentState, 'info'>, options: AccessOptions): AgentAccess {
  const agentKey = randomBytes(KEY_BYTES);
  const authenticators = [...(options.authenticators ?? []), operatorTokens(agentKey, () => state.info.id)];
  return {
    access: createAccess({ ...options, of: 'agent', authenticators }),
    withKey: (message) =>
      message.type === 'REGISTER_AGENT' || message.type === 'REREGISTER_AGENT' ? { ...message, agentKey } : message,
  };
}
