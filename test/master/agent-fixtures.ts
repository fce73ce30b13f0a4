/** Helpers for tests of agents: launching tasks and reregistering. */
import assert from 'node:assert/strict';
import { findOffer } from '../../src/master/core/offers/offer-table.js';
import type { AgentInfo } from '../../src/protocol/messages/framework.js';
import type { MessageOf } from '../../src/protocol/messages/messages.js';
import type { TaskMessage } from '../../src/protocol/messages/task.js';
import { ABLE, type AgentPeer, type FrameworkPeer, resources, task, type World } from './harness.js';

export const TOTAL = 'cpus:4;mem:4096';

export function info(peer: AgentPeer, more: Partial<AgentInfo> = {}): AgentInfo {
  return { hostname: `host${peer.link}`, port: 5051, resources: resources(TOTAL), ...more };
}

/** The agent reregisters on another connection, with these tasks and executors. */
export function reregisterAgent(
  world: World,
  before: AgentPeer,
  more: Partial<MessageOf<'REREGISTER_AGENT'>> = {},
): AgentPeer {
  const peer = world.agentLink();
  peer.id = before.id;
  const agentInfo = { id: before.id, hostname: `host${before.link}`, port: 5051, resources: resources(TOTAL) };
  peer.send({ type: 'REREGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: ABLE, ...more });
  return peer;
}

export function running(
  framework: Pick<FrameworkPeer, 'id'>,
  agent: AgentPeer,
  id: string,
  more: Partial<TaskMessage> = {},
): TaskMessage {
  const list = resources('cpus:1;mem:64').map((resource) => ({ ...resource, allocationInfo: { role: '*' } }));
  const ids = { taskId: id as never, frameworkId: framework.id, agentId: agent.id };
  return { name: id, ...ids, state: 'TASK_RUNNING', resources: list, ...more };
}

export function launched(world: World, framework: FrameworkPeer, agent: AgentPeer, ...ids: string[]): void {
  world.advance(10_000);
  const offer = framework
    .offers()
    .filter((one) => one.agentId === agent.id && findOffer(world.state, one.id) !== undefined)
    .at(-1);
  assert.ok(offer !== undefined, 'the agent is offered');
  framework.launch(offer, ...ids.map((id) => task(id, offer)));
  assert.equal(agent.take('RUN_TASK').length, ids.length);
  for (const id of ids) agent.update(framework.id, agent.status(id, 'TASK_RUNNING'));
  for (const status of framework.statuses()) framework.acknowledge(status);
  agent.take();
}
