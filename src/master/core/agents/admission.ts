/**
 * The steps that registration and reregistration share: validating an agent, creating its record, and responding to it.
 */
import { MeteError } from '../../../base/errors.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { attributesFromMessages, resourcesFromMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { accessForAgent } from '../authorization.js';
import { closeLink, newAgent, type Registration } from './agents.js';
import type { MasterEffect } from '../events.js';
import { warn } from '../send.js';
import type { Agent, LinkRecord, MasterState } from '../state.js';
import { receiptFor } from '../tasks/executor-messages.js';
import { refusalOf } from '../validation/index.js';
import { clusterField } from './cluster-id.js';
import { isOlder, parseVersion } from './version.js';
import { totalPingTimeoutMs } from './pings.js';

/** `MINIMUM_AGENT_VERSION` of Mesos. */
const MINIMUM_VERSION = [1, 0, 0];

/** The reason to reject an agent that registers or reregisters; null if there is none. */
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
  if (link.owner === null) effects.push({ type: 'CloseLink', link: link.id, reason, isRefusal: true });
}

/**
 * Why the allocator cannot manage an agent with these resources; null if it can. `agentRefusal` has checked this before
 * the write to the registry, but agents that registered during the write may have used up the allocator's limits.
 */
export function totalRefusal({ batches }: MasterState, id: AgentId, total: Resources): string | null {
  return refusalOf(() => batches.checkAgent(id, { total }));
}

/**
 * Creates the record of an agent. Returns null if the agent cannot be admitted, which happens in two cases.
 *
 * If its resources no longer cover its stored reservations and volumes, the agent is shut down. If the allocator cannot
 * manage its resources, only its connection is closed, so the agent keeps its tasks running and retries.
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

export function registeredMessage(state: MasterState, agent: Agent): MessageOf<'AGENT_REGISTERED'> {
  return {
    type: 'AGENT_REGISTERED',
    agentId: agent.id,
    masterId: state.settings.masterInfo.id,
    ...clusterField(state),
    totalPingTimeoutSeconds: totalPingTimeoutMs(state) / 1000,
    messages: receiptFor(state, agent.id),
    ...accessForAgent(state),
  };
}
