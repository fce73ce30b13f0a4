/**
 * Binds each agent id to the principal that registered it, so that one machine's credentials cannot be used to
 * impersonate another agent. The bindings are stored in the registry.
 */
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { LinkRecord, MasterState } from '../state.js';

/** Why the connection's principal may not use this agent id; null if it may. */
export function ownerRefusal({ agentPrincipals, settings }: MasterState, link: LinkRecord, id: AgentId): string | null {
  const owner = agentPrincipals.get(id);
  if (owner === undefined || owner === link.principal || !settings.bindAgentIds) return null;
  const found = link.principal === null ? 'is not authenticated' : `is ${JSON.stringify(link.principal)}`;
  // Keep the error message short: the agent receives only its first 120 characters.
  return `--bind-agent-ids: agent ${id} belongs to ${JSON.stringify(owner)}, and this client ${found}`;
}

/**
 * Binds an agent id to the connection's principal. Returns the fields to add to the registry write: `{ principal }` if
 * a new binding was made, and otherwise `{}`.
 */
export function bindPrincipal(
  { agentPrincipals }: MasterState,
  { principal }: LinkRecord,
  id: AgentId,
): { readonly principal?: string } {
  if (principal === null || agentPrincipals.get(id) === principal) return {};
  agentPrincipals.set(id, principal);
  return { principal };
}
