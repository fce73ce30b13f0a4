/**
 * UPDATE_AGENT: changed resources of a registered agent. Oversubscribed (revocable) resources replace the previously
 * reported ones. Offers of the agent are rescinded, since their resources may no longer exist.
 */
import { MeteError } from '../../../base/errors.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import { changeTotal, totalWith, rescindAgentOffers, setDiskPressure } from './agents.js';
import { setDevices } from './devices.js';
import type { MasterEffect } from '../events.js';
import { warn } from '../send.js';
import type { Agent, MasterState } from '../state.js';

export function updateAgent(
  state: MasterState,
  agent: Agent,
  call: MessageOf<'UPDATE_AGENT'>,
  effects: MasterEffect[],
): void {
  state.counters.plain.messages_update_slave++;
  if (call.agentId !== agent.id) {
    warn(effects, 'ignoring UPDATE_AGENT for another agent', { agent: call.agentId });
    return;
  }
  if (call.resourceVersion !== undefined) agent.resourceVersion = call.resourceVersion;
  if (call.devices !== undefined) setDevices(state, agent, call.devices);
  if (call.hasDiskPressure !== undefined) setDiskPressure(state, agent, call.hasDiskPressure, effects);
  try {
    const nonRevocable = call.totalResources === undefined ? agent.total.nonRevocable() : withCheckpointed(agent, call);
    const revocable =
      call.oversubscribedResources === undefined
        ? agent.total.revocable()
        : resourcesFromMessages(call.oversubscribedResources).revocable();
    const total = nonRevocable.plus(revocable);
    if (total.equals(agent.total)) return;
    state.allocator.checks.agent(agent.id, { total });
    rescindAgentOffers(state, agent, effects);
    changeTotal(state, agent, total);
    state.allocator.updateAgent(agent.id, { total });
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    warn(effects, 'ignoring invalid UPDATE_AGENT', { agent: agent.id, reason: error.message });
  }
}

/**
 * The non-revocable resources in an agent's update. The result includes the agent's known dynamic reservations and
 * volumes, even if the update omits them.
 */
function withCheckpointed(agent: Agent, call: MessageOf<'UPDATE_AGENT'>): Agent['total'] {
  const given = resourcesFromMessages(call.totalResources).nonRevocable();
  return given.contains(agent.checkpointed) ? given : totalWith(given, agent.checkpointed);
}
