/**
 * REGISTER_AGENT and UNREGISTER_AGENT. A new agent is written to the registry before it is admitted. Before it has an
 * id, its hostname and port identify it: a second registration on the same connection is a retry. On another connection
 * it comes from a new agent process without recovered state, which replaces the previous agent.
 */
import { MeteError } from '../../../base/errors.js';
import { withFields } from '../../../base/with-fields.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { AgentInfo } from '../../../protocol/messages/framework.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { attributesFromMessages, resourcesFromMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { removeAgent } from './loss.js';
import { addressOf } from './addresses.js';
import { shutdownReason } from './drain.js';
import { accessForAgent, agentAccessRefusal } from '../authorization.js';
import { addAgent, closeLink, disconnectAgent, ipOfAgent, isStale, newAgent, type Registration } from './agents.js';
import type { MasterEffect } from '../events.js';
import { startPings } from './pings.js';
import { bindPrincipal, ownerRefusal } from './principals.js';
import { auditDenial, info, toAgent, warn } from '../send.js';
import type { Agent, LinkRecord, MasterState } from '../state.js';
import { storeInRegistry } from '../registry-writes.js';
import { refusalOf, validateRegisterAgent } from '../validation/index.js';
import { beginTransition } from './transitions.js';
import { isOlder, parseVersion } from './version.js';

/** `MINIMUM_AGENT_VERSION` of Mesos. */
const MINIMUM_VERSION = [1, 0, 0];

/** Why this master rejects an agent that registers or reregisters. */
export function agentRefusal(state: MasterState, call: Registration): string | null {
  const { masterInfo, requireAgentDomain } = state.settings;
  const version = parseVersion(call.version);
  if (version === null) return `failed to parse version '${call.version}'`;
  if (isOlder(version, MINIMUM_VERSION)) {
    return `agent version is ${call.version}, minimum supported agent version is ${MINIMUM_VERSION.join('.')}`;
  }
  if (call.agentInfo.domain !== undefined && masterInfo.domain === undefined) {
    return 'the agent is configured with a domain but the master has no configured domain';
  }
  if (requireAgentDomain && call.agentInfo.domain === undefined) {
    return 'the agent has no domain, but this master is configured to require agent domains';
  }
  return capacityRefusal(state, call);
}

/** Why the allocator cannot manage the agent: the cluster would have too many resource names or too large amounts. */
function capacityRefusal({ batches }: MasterState, { agentInfo }: Registration): string | null {
  const { id = '', resources, attributes } = agentInfo;
  return refusalOf(() => {
    const total = resourcesFromMessages(resources);
    batches.checkAgent(id, { total, attributes: attributesFromMessages(attributes) });
  });
}

/** Rejects an agent by closing its connection with the reason. */
export function refuseAgent(link: LinkRecord, reason: string, effects: MasterEffect[]): void {
  warn(effects, 'refusing agent', { remote: link.remote, reason });
  if (link.owner === null) effects.push({ type: 'CloseLink', link: link.id, reason });
}

/** The agent of this connection, or the one that registered from the same address. */
function findRegisteredAgent(state: MasterState, link: LinkRecord, call: Registration): Agent | null {
  if (link.owner?.type === 'agent') return link.owner.agent;
  const address = addressOf(call.agentInfo);
  const known = address === null ? undefined : state.agentsByAddress.get(address);
  // Cloned machines may share a hostname; their IP addresses differ.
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
  if (known !== null) {
    const stolen = ownerRefusal(state, link, known.id);
    if (stolen !== null) return refuseAgent(link, stolen, effects);
    if (known.link !== null) {
      closeLink(state, known.link, 'a new agent registered at the same address', effects);
      disconnectAgent(state, known, effects);
    }
    const cause = 'a new agent registered at the same address';
    removeAgent(state, known, cause, 'slave_removals/reason_registered', effects);
  }
  const id = `${state.settings.masterInfo.id}-S${state.nextAgent++}` as AgentId;
  const agentInfo = withFields(call.agentInfo, { id });
  state.registering.add(key);
  const continuation = { type: 'admit', agentInfo, link: link.id, call } as const;
  storeInRegistry(state, { type: 'ADMIT_AGENT', agentInfo, ...bindPrincipal(state, link, id) }, continuation, effects);
}

/** The registry has admitted an agent; `ok` is false if the agent id already exists. */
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
  toAgent(agent, registeredMessage(state, agent), effects);
  startPings(state, agent, effects);
  info(effects, 'agent registered', { agent: id, hostname: agentInfo.hostname });
}

/**
 * Why the allocator cannot manage an agent with these resources. `agentRefusal` has checked that, but other agents may
 * have registered while the registry was written.
 */
export function totalRefusal({ batches }: MasterState, id: AgentId, total: Resources): string | null {
  return refusalOf(() => batches.checkAgent(id, { total }));
}

/**
 * Creates the record of an agent, or returns null. If the agent's resources do not contain its checkpointed resources,
 * it is shut down. If the allocator cannot manage it, it is refused: its tasks keep running, and it retries.
 */
export function createAgent(
  state: MasterState,
  id: AgentId,
  call: Registration,
  link: LinkRecord | null,
  effects: MasterEffect[],
): Agent | null {
  try {
    const agent = newAgent(state, id, call, link);
    const refusal = totalRefusal(state, id, agent.total);
    if (refusal === null) return agent;
    if (link !== null) refuseAgent(link, refusal, effects);
    return null;
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    if (link !== null) {
      effects.push({ type: 'Send', link: link.id, message: { type: 'SHUTDOWN_AGENT', message: error.reason } });
      closeLink(state, link.id, error.reason, effects);
    }
    warn(effects, 'refusing agent', { agent: id, reason: error.message });
    return null;
  }
}

function registeredMessage(state: MasterState, agent: Agent): MessageOf<'AGENT_REGISTERED'> {
  return {
    type: 'AGENT_REGISTERED',
    agentId: agent.id,
    masterId: state.settings.masterInfo.id,
    totalPingTimeoutSeconds: totalPingTimeoutSeconds(state),
    ...accessForAgent(state),
  };
}

export function totalPingTimeoutSeconds(state: MasterState): number {
  const { agentPingTimeoutMs, maxAgentPingTimeouts } = state.settings;
  return (agentPingTimeoutMs * maxAgentPingTimeouts) / 1000;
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
