/**
 * Converts agents, frameworks, executors and tasks to messages of the operator API. As in Mesos' endpoints, resources
 * of agents and roles have both the older and the newer reservation fields.
 */
import { hostPort } from '../../../base/host-port.js';
import { withFields } from '../../../base/with-fields.js';
import type { Resource } from '../../../protocol/messages/common.js';
import type { InverseOfferMessage } from '../../../protocol/messages/offer.js';
import type { OperatorAgent, OperatorExecutor, OperatorFramework } from '../../../protocol/messages/operator-shapes.js';
import { withRedactedCommand } from '../../../protocol/messages/redact-command.js';
import type { TaskMessage } from '../../../protocol/messages/task.js';
import { resourcesToMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { urlOf } from '../offers/offer-message.js';
import type { Agent, Executor, Framework, InverseOffer, MasterState, Task } from '../state.js';
import { hasUpdateUuid, updateUuidOf } from '../tasks/update-uuid.js';
import { offeredOf, usedOf, usedOnAgent } from '../usage.js';

/**
 * Converts resources to messages that have Mesos' deprecated fields next to `reservations`: `role`, and for a dynamic
 * reservation also `reservation`. A resource with several nested reservations gets neither field.
 */
export function endpointForm(resources: Resources): Resource[] {
  return resourcesToMessages(resources).map((resource) => {
    const { reservations = [] } = resource;
    const [only] = reservations;
    if (only === undefined) return withFields(resource, { role: '*' });
    if (reservations.length > 1) return resource;
    const { type, role, principal, labels } = only;
    if (type === 'STATIC') return withFields(resource, { role });
    const by = principal === undefined ? {} : { principal };
    return withFields(resource, { role, reservation: labels === undefined ? by : { ...by, labels } });
  });
}

export function pidOf(agent: Agent): string {
  return `slave(1)@${hostPort(agent.ip, agent.info.port ?? 5051)}`;
}

/** Formats an agent's id and address as they appear in Mesos' messages. */
export function nameOf(agent: Agent): string {
  return `${agent.id} at ${pidOf(agent)} (${agent.info.hostname})`;
}

export function describeTask(task: Task): TaskMessage {
  const described: TaskMessage = {
    name: task.name,
    taskId: task.id,
    frameworkId: task.framework.id,
    agentId: task.agentId,
    state: task.state,
    resources: resourcesToMessages(task.resources, task.role),
    statuses: task.statuses.map((status) => Object.assign({ taskId: task.id }, status)),
  };

  // Assign the optional fields one by one: object spreads would take longer than encoding the whole task.
  if (task.executorId !== null) described.executorId = task.executorId;
  if (task.updateState !== null) described.statusUpdateState = task.updateState;
  if (hasUpdateUuid(task)) described.statusUpdateUuid = updateUuidOf(task);
  if (task.user !== undefined) described.user = task.user;
  return Object.assign(described, task.extras);
}

export function describeExecutor({ info, agent }: Executor): OperatorExecutor {
  return { executorInfo: withRedactedCommand(info), agentId: agent.id };
}

export function describeFramework(framework: Framework): OperatorFramework {
  const { info, unregisteredMs, registeredMs, reregisteredMs } = framework;
  return {
    frameworkInfo: info,
    active: framework.active,
    connected: framework.link !== null,
    recovered: framework.recovered,
    registeredMs,
    ...(reregisteredMs === registeredMs ? {} : { reregisteredMs }),
    ...(unregisteredMs === null ? {} : { unregisteredMs }),
  };
}

export function describeInverseOffer(offer: InverseOffer): InverseOfferMessage {
  const { id, frameworkId, agentId, agent, unavailability, notice } = offer;
  const resources = notice === undefined ? {} : { resources: resourcesToMessages(notice.resources) };
  return { id, url: urlOf(agent), frameworkId, agentId, unavailability, ...resources };
}

/**
 * Describes a framework including its allocated and offered resources, which `describeFramework` omits. The caller adds
 * the list of offers.
 */
export function describeFrameworkFully(framework: Framework): OperatorFramework {
  return {
    ...describeFramework(framework),
    allocatedResources: endpointForm(usedOf(framework)),
    offeredResources: endpointForm(offeredOf(framework)),
    ...(framework.offerConstraints === null ? {} : { offerConstraints: framework.offerConstraints }),
  };
}

export function describeAgent(state: MasterState, agent: Agent): OperatorAgent {
  const draining = state.draining.get(agent.id);
  const startedMs = draining?.startedMs ?? null;
  return {
    agentInfo: agent.info,
    active: agent.active,
    deactivated: state.deactivatedAgents.has(agent.id),
    version: agent.version,
    pid: pidOf(agent),
    registeredMs: agent.registeredMs,
    ...(agent.reregisteredMs === null ? {} : { reregisteredMs: agent.reregisteredMs }),
    totalResources: endpointForm(agent.total),
    allocatedResources: endpointForm(usedOnAgent(agent)),
    offeredResources: endpointForm(offeredOf(agent)),
    capabilities: [...agent.capabilities].map((type) => ({ type })),
    ...(draining === undefined ? {} : { drainInfo: draining.info }),
    ...(startedMs === null ? {} : { estimatedDrainStartMs: startedMs }),
  };
}
