/**
 * Handles REGISTER_AGENT and UNREGISTER_AGENT. A new agent is admitted only after it has been written to the registry.
 * Until then, it is identified by its hostname and port.
 *
 * If a known agent sends REGISTER_AGENT again:
 * - On the same connection, the call is a retry.
 * - On another connection, it comes from a new agent process that has not recovered the old one's state. The new agent
 *   replaces the old one. If it has volumes, it gets its former id back.
 */
import { withFields } from '../../../base/with-fields.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { AgentInfo } from '../../../protocol/messages/framework.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { settleClusterId } from './cluster-id.js';
import { removeAgent } from './loss.js';
import { addressOf } from './addresses.js';
import { shutdownReason } from './drain.js';
import { agentAccessRefusal } from '../authorization.js';
import { addAgent, closeLink, disconnectAgent, ipOfAgent, isStale, type Registration } from './agents.js';
import type { MasterEffect } from '../events.js';
import { startPings } from './pings.js';
import { bindPrincipal, ownerRefusal } from './principals.js';
import { auditDenial, info, toAgent, warn } from '../send.js';
import type { Agent, LinkRecord, MasterState } from '../state.js';
import { storeInRegistry } from '../registry-writes.js';
import { validateRegisterAgent } from '../validation/index.js';
import { beginTransition, isChanging } from './transitions.js';
import { agentRefusal, createAgent, refuseAgent, registeredMessage } from './admission.js';
import { checkIdentity, checkNewAgent, formerIdOf } from './identity.js';
import { noteIdentity } from './record.js';
import { readmit } from './reregistration.js';

/** Finds the agent that is already registered on this connection, or from the same address; null if there is none. */
function findRegisteredAgent(state: MasterState, link: LinkRecord, call: Registration): Agent | null {
  if (link.owner?.type === 'agent') return link.owner.agent;
  const address = addressOf(call.agentInfo);
  const known = address === null ? undefined : state.agentsByAddress.get(address);
  // Also compare the IP address, because cloned machines may share a hostname.
  return known === undefined || (known.ip !== '' && known.ip !== ipOfAgent(call, link)) ? null : known;
}

export function registerAgent(
  state: MasterState,
  link: LinkRecord,
  call: MessageOf<'REGISTER_AGENT'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_register_slave++;
  const forbidden = agentAccessRefusal(state, link, call.agentInfo, 'register');
  if (forbidden !== null) auditDenial(link, call.type, { reason: forbidden }, effects);
  const refusal = forbidden ?? validateRegisterAgent(call) ?? agentRefusal(state, call);
  if (refusal !== null) {
    refuseAgent(link, refusal, effects);
    return;
  }
  const shutdown = shutdownReason(state, link, call);
  if (shutdown !== null) {
    warn(effects, 'shutting down agent', { remote: link.remote, reason: shutdown });
    effects.push({ type: 'Send', link: link.id, message: { type: 'SHUTDOWN_AGENT', message: shutdown } });
    if (link.owner === null) closeLink(state, link.id, shutdown, effects);
    return;
  }
  const key = addressOf(call.agentInfo) ?? link.id;
  if (state.registering.has(key)) return;
  const known = findRegisteredAgent(state, link, call);
  if (isStale(state, known, link, effects)) return;
  if (known !== null && known.link === link.id) {
    toAgent(known, registeredMessage(state, known), effects);
    return;
  }

  settleClusterId(state, call, effects);
  const formerId = formerIdOf(state, link, call);
  if (formerId !== undefined) return giveIdBack(state, formerId, link, call, effects);
  if (!checkNewAgent(state, link, call, effects)) return;

  if (known !== null) {
    const stolen = ownerRefusal(state, link, known.id);
    if (stolen !== null) return refuseAgent(link, stolen, effects);
    replaceAgent(state, known, effects);
  }
  const id = `${state.settings.masterInfo.id}-S${state.nextAgent++}` as AgentId;
  const agentInfo = withFields(call.agentInfo, { id });
  state.registering.add(key);
  const continuation = { type: 'admit', agentInfo, link: link.id, call } as const;
  storeInRegistry(state, { type: 'ADMIT_AGENT', agentInfo, ...bindPrincipal(state, link, id) }, continuation, effects);
}

function replaceAgent(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  const cause = 'a new agent registered at the same address';
  if (agent.link !== null) {
    closeLink(state, agent.link, cause, effects);
    disconnectAgent(state, agent, effects);
  }
  removeAgent(state, agent, cause, 'slave_removals/reason_registered', effects);
}

function giveIdBack(
  state: MasterState,
  id: AgentId,
  link: LinkRecord,
  call: MessageOf<'REGISTER_AGENT'>,
  effects: MasterEffect[],
): void {
  const stolen = ownerRefusal(state, link, id);
  if (stolen !== null) return refuseAgent(link, stolen, effects);
  if (isChanging(state, id) || !checkIdentity(state, id, link, call, effects)) return;

  // If the id is still registered, only remove that old registration for now, so that its tasks are reported lost. The
  // new agent process gets the id when it retries REGISTER_AGENT.
  const agent = state.agents.get(id);
  if (agent !== undefined) return replaceAgent(state, agent, effects);

  const agentInfo = withFields(call.agentInfo, { id });
  readmit(state, link, { ...call, type: 'REREGISTER_AGENT', agentInfo, lacksId: true }, effects);
}

/** Completes a registration after the registry write. `ok` is false if the registry already had this agent id. */
export function admissionStored(
  state: MasterState,
  agentInfo: AgentInfo,
  linkId: number,
  call: MessageOf<'REGISTER_AGENT'>,
  ok: boolean,
  effects: MasterEffect[],
): void {
  state.registering.delete(addressOf(agentInfo) ?? linkId);
  const link = state.links.get(linkId) ?? null;
  const id = agentInfo.id!;
  if (!ok) {
    warn(effects, 'ignoring registration: agent id is already in the registry', { agent: id });
    return;
  }
  const agent = createAgent(state, id, call, link, effects);
  if (agent === null) {
    beginTransition(state, id, 'REMOVING');
    const continuation = { type: 'remove', agentId: id, cause: 'the agent was rejected', reason: null } as const;
    storeInRegistry(state, { type: 'REMOVE_AGENT', agentId: id }, continuation, effects);
    return;
  }
  state.counters.plain.slave_registrations++;
  addAgent(state, agent, link, effects);
  noteIdentity(state, agent, effects, call.lineage);
  toAgent(agent, registeredMessage(state, agent), effects);
  startPings(state, agent, effects);
  info(effects, 'agent registered', { agent: id, hostname: agentInfo.hostname });
}

/** UNREGISTER_AGENT: removes the agent permanently. */
export function unregisterAgent(
  state: MasterState,
  agent: Agent,
  call: MessageOf<'UNREGISTER_AGENT'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_unregister_slave++;
  if (call.agentId !== agent.id) {
    warn(effects, 'ignoring UNREGISTER_AGENT for another agent', { agent: call.agentId });
    return;
  }
  removeAgent(state, agent, 'the agent unregistered', 'slave_removals/reason_unregistered', effects);
}
