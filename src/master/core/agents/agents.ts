/**
 * Adds and connects agents. An agent that loses its connection is at first only disconnected, and becomes unreachable
 * if it does not reregister within a timeout. Meanwhile its resources are not offered. Its tasks are kept if their
 * framework has set `checkpoint`. Other tasks would not survive a restart of the agent, so they are reported as lost
 * unless it reconnects at once.
 */
import { withFields } from '../../../base/with-fields.js';
import type { LinkId } from '../../../base/core.js';
import { MeteError } from '../../../base/errors.js';
import { withConfining } from '../../../protocol/messages/confining-attribute.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { machineOf } from '../../../protocol/messages/maintenance.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { attributesFromMessages, resourcesFromMessages } from '../../../resources/message-form.js';
import { Resources } from '../../../resources/resources.js';
import { plainOf } from '../../../resources/transform.js';
import { indexAddress } from './addresses.js';
import { acceptsTasks, updateCondition } from './conditions.js';
import { awaitDevices } from './devices.js';
import type { AllocatorAgent } from '../allocator-batches.js';
import { agentAdded } from '../changes.js';
import type { MasterEffect } from '../events.js';
import { noteFreed } from '../flow/responses.js';
import { removeExecutor } from '../tasks/executors.js';
import { removeInverseOffer, withdrawInverseOffer } from '../offers/inverse-offers.js';
import { invalidateOffers } from '../offers/offers.js';
import { info, warn } from '../send.js';
import type { Agent, Framework, LinkRecord, MasterState } from '../state.js';
import { reportStatus } from '../tasks/lost-tasks.js';
import { masterStatus } from '../tasks/master-statuses.js';
import { addSums } from '../resource-sums.js';
import { AgentList } from './agent-list.js';
import { removeTask, updateTask } from '../tasks/tasks.js';
import { allocationsOf } from '../usage.js';
import { claimantsOf } from './claimants.js';

export type Registration = MessageOf<'REGISTER_AGENT'> | MessageOf<'REREGISTER_AGENT'>;

/**
 * How long tasks without `checkpoint` outlast their agent's connection. After a reset, the agent makes its first attempt
 * to reconnect within 1 s, and its second within 3 s.
 */
const RECONNECT_MS = 5000;

/** An agent that reports no capabilities is treated like an agent of Mesos 1.0, which had none. */
const NO_CAPABILITIES: readonly string[] = [];

/** Strips the port from a remote address, such as `10.0.0.5:41022` or `[::1]:41022`. */
function ipOf(remote: string): string {
  const colon = remote.lastIndexOf(':');
  const host = colon < 0 ? remote : remote.slice(0, colon);
  return host.startsWith('[') && host.endsWith(']') ? host.slice(1, -1) : host;
}

/**
 * The IP address at which others reach an agent: its advertised address, or else the remote address of its connection.
 */
export function ipOfAgent({ advertisedIp }: Registration, link: LinkRecord): string {
  return advertisedIp ?? ipOf(link.remote);
}

/**
 * Applies an agent's dynamic reservations and volumes (`checkpointed`) to its configured resources (`plain`), and
 * returns the total. Throws MeteError (NOT_AVAILABLE) if the configured resources are too small for them.
 */
export function totalWith(plain: Resources, checkpointed: Resources): Resources {
  const taken = plainOf(checkpointed);
  if (plain.contains(taken)) return plain.minus(taken).plus(checkpointed);
  throw new MeteError('NOT_AVAILABLE', {
    field: 'checkpointedResources',
    value: checkpointed.toString(),
    reason: `Incompatible agent resources: ${plain.toString()} does not contain ${taken.toString()}`,
    hint: 'start the agent with resources that include its dynamic reservations and volumes',
  });
}

/**
 * The total resources of a registering agent, without its failed devices. If the working resources alone do not cover
 * the agent's reservations and volumes, the failed devices are counted too. Throws MeteError if even that is too
 * little.
 */
export function registeredTotal({ agentInfo, workingResources }: Registration, checkpointed: Resources): Resources {
  const working = workingResources === undefined ? null : resourcesFromMessages(workingResources);
  const isEnough = working !== null && working.contains(plainOf(checkpointed));
  return totalWith(isEnough ? working : resourcesFromMessages(agentInfo.resources), checkpointed);
}

/** Creates the record of an agent, without tasks and executors. Throws MeteError like `totalWith`. */
export function newAgent(state: MasterState, id: AgentId, call: Registration, link: LinkRecord | null): Agent {
  const checkpointed = resourcesFromMessages(call.checkpointedResources);
  return {
    // Each offer reads these fields. They come first, so that they share a cache line.
    id,
    active: true,
    pingTimeouts: 0,
    offers: new AgentList(),
    offerFields: null,
    lastDeclined: Resources.EMPTY,
    unavailability: null,

    info: withFields(call.agentInfo, { id }),
    link: link?.id ?? null,
    ip: link === null ? (call.advertisedIp ?? '') : ipOfAgent(call, link),
    version: call.version,
    release: call.release,
    capabilities: new Set(call.capabilities ?? NO_CAPABILITIES),
    total: registeredTotal(call, checkpointed),
    checkpointed,
    volumeUses: new Map(call.volumeUses?.map((use) => [use.volumeId, use])),
    resourceVersion: call.resourceVersion,
    defaultUsers: call.defaultUsers ?? [],
    confines: call.confines ?? false,
    hasDiskPressure: call.hasDiskPressure ?? false,
    isLastResort: false,
    rejectsTasks: false,
    hasAllTasks: call.type === 'REREGISTER_AGENT' && call.hasAllTasks === true,
    registeredMs: state.nowMs,
    reregisteredMs: null,
    tasks: new AgentList(),
    executors: new Map(),
    optimisticOffers: new Set(),
    inverseOffers: new Set(),
    operations: new Map(),
    confirmations: new Map(),
    pinged: false,
    openPings: 0,
  };
}

/** An agent in the allocator's format. */
export function allocatorAgent(agent: Agent): AllocatorAgent {
  const { attributes, hostname, domain } = agent.info;
  const fault = domain?.faultDomain;
  return {
    total: agent.total,
    hostname,
    attributes: attributesFromMessages(agent.confines ? withConfining(attributes) : attributes),
    capabilities: [...agent.capabilities],
    domain: fault === undefined ? null : { region: fault.region.name, zone: fault.zone.name },
  };
}

/** Changes the total resources of a known agent. */
export function changeTotal({ counters, optimistic }: MasterState, agent: Agent, total: Resources): void {
  addSums(counters.total, agent.total, -1);
  addSums(counters.total, total, 1);
  agent.total = total;
  optimistic.changedAgents.add(agent);
}

/**
 * Looks up the agent's maintenance window again. Windows are scheduled by hostname and IP address, which may change.
 */
export function applyMaintenance(state: MasterState, agent: Agent): void {
  const unavailability = machineOf(state.maintenance, agent.info.hostname, agent.ip)?.unavailability ?? null;
  if (unavailability === agent.unavailability) return;

  agent.unavailability = unavailability;
  state.allocator.updateUnavailability(agent.id, unavailability);
}

/** Adds an agent with its tasks and executors. If `link` is null, the agent starts out as disconnected. */
export function addAgent(state: MasterState, agent: Agent, link: LinkRecord | null, effects: MasterEffect[]): void {
  state.agents.set(agent.id, agent);
  addSums(state.counters.total, agent.total, 1);
  indexAddress(state, agent);
  state.unreachableAgents.delete(agent.id);
  state.unreachableInfos.delete(agent.id);
  state.recoveredAgents.delete(agent.id);
  state.batches.addAgent(agent.id, allocatorAgent(agent), allocationsOf(agent));
  noteFreed(state, agent.id);
  awaitDevices(state, agent);
  const { hostname } = agent.info;
  if (!state.batches.allowsHostname(hostname)) {
    info(effects, 'agent is not on the whitelist', { agent: agent.id, hostname });
  }
  applyMaintenance(state, agent);
  if (state.deactivatedAgents.has(agent.id)) deactivateAgent(state, agent, effects);
  if (agent.hasDiskPressure) stopForDisk(state, agent, effects);
  agentAdded(state, agent);
  if (link === null) {
    disconnectAgent(state, agent, effects);
  } else {
    link.owner = { type: 'agent', agent };
  }
}

/** Moves an agent to the connection on which it registered, and closes the previous one. */
export function moveToLink(
  state: MasterState,
  agent: Agent,
  call: Registration,
  link: LinkRecord,
  effects: MasterEffect[],
): void {
  const { link: before } = agent;
  if (before !== null && before !== link.id) {
    closeLink(state, before, 'agent reregistered on another connection', effects);
  }
  if (before !== link.id) agent.openPings = 0;
  agent.link = link.id;
  agent.ip = ipOfAgent(call, link);
  agent.offerFields = null;
  link.owner = { type: 'agent', agent };
}

export function closeLink(state: MasterState, link: LinkId, reason: string, effects: MasterEffect[]): void {
  const record = state.links.get(link);
  if (record !== undefined) record.owner = null;
  effects.push({ type: 'CloseLink', link, reason });
}

/**
 * Whether a registration is outdated, because the agent has since opened a newer connection. If so, the old connection
 * is closed.
 */
export function isStale(state: MasterState, agent: Agent | null, link: LinkRecord, effects: MasterEffect[]): boolean {
  if (agent === null || agent.link === null || link.id >= agent.link) return false;
  if (link.owner === null) closeLink(state, link.id, 'agent has a newer connection', effects);
  return true;
}

function reregisterTimer(agent: Agent): string {
  return `reregister/${agent.id}`;
}

function reconnectTimer(agent: Agent): string {
  return `reconnect/${agent.id}`;
}

/**
 * Forgets the agent's connection. Also disconnects the claimants of the agent's id that were waiting to learn whether
 * that connection is alive. Being disconnected makes a claimant register again without a backoff.
 */
export function dropLink(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  agent.link = null;
  for (const [link] of claimantsOf(state.claimants, agent.id, 'probing')) {
    state.claimants.delete(link);
    closeLink(state, link, 'the former connection of the agent has ended; register again', effects);
  }
}

/** Handles the loss of an agent's connection: stops its offers, and starts the timeout for its reregistration. */
export function disconnectAgent(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  dropLink(state, agent, effects);
  deactivateAgent(state, agent, effects);
  if (state.settings.toleratesPauses) {
    effects.push({ type: 'SetTimer', timer: reconnectTimer(agent), atMs: state.nowMs + RECONNECT_MS });
  } else reconnectTimedOut(state, agent.id, effects);
  const atMs = state.nowMs + state.settings.agentReregisterTimeoutMs;
  effects.push({ type: 'SetTimer', timer: reregisterTimer(agent), atMs });
  info(effects, 'agent disconnected', { agent: agent.id });
}

export function cancelReregistrationTimeout(agent: Agent, effects: MasterEffect[]): void {
  effects.push({ type: 'ClearTimer', timer: reregisterTimer(agent) });
  effects.push({ type: 'ClearTimer', timer: reconnectTimer(agent) });
}

/** A disconnected agent has not reconnected at once, so its process has probably ended. */
export function reconnectTimedOut(state: MasterState, id: AgentId, effects: MasterEffect[]): void {
  const agent = state.agents.get(id);
  if (agent === undefined || agent.link !== null) return;

  for (const framework of frameworksOn(agent)) {
    if (framework.info.checkpoint !== true) removeFrameworkFrom(state, agent, framework, effects);
  }
}

/** Resumes offers for an agent, if it is connected and has disk space, and no operator has deactivated it. */
export function activateAgent(state: MasterState, agent: Agent): void {
  updateCondition(state, agent);
  if (agent.active || agent.hasDiskPressure || !acceptsTasks(state, agent)) return;

  agent.rejectsTasks = false;
  agent.active = true;
  state.allocator.activateAgent(agent.id);
}

/** Stops offers for an agent and rescinds the outstanding ones. */
export function deactivateAgent(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  agent.active = false;
  state.allocator.deactivateAgent(agent.id);
  updateCondition(state, agent);
  rescindAgentOffers(state, agent, effects);
}

/** Records whether an agent's disk is nearly full. Such an agent keeps its tasks, but gets no new work. */
export function setDiskPressure(state: MasterState, agent: Agent, hasPressure: boolean, effects: MasterEffect[]): void {
  if (hasPressure === agent.hasDiskPressure) return;

  agent.hasDiskPressure = hasPressure;
  if (hasPressure) return stopForDisk(state, agent, effects);

  info(effects, 'the disk of an agent has space again', { agent: agent.id });
  activateAgent(state, agent);
}

function stopForDisk(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  const { hostname } = agent.info;
  warn(effects, 'the disk of an agent is nearly full; it gets no new tasks', { agent: agent.id, hostname });
  if (agent.active) deactivateAgent(state, agent, effects);
}

/** Rescinds all offers and inverse offers of an agent. */
export function rescindAgentOffers(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  invalidateOffers(state, agent, effects);
  for (const inverseOffer of [...agent.inverseOffers]) {
    withdrawInverseOffer(state, inverseOffer);
    removeInverseOffer(state, inverseOffer, true, effects);
  }
}

function frameworksOn(agent: Agent): Set<Framework> {
  const frameworks = new Set([...agent.tasks].map((task) => task.framework));
  for (const executors of agent.executors.values()) {
    for (const executor of executors.values()) frameworks.add(executor.framework);
  }
  return frameworks;
}

/** Removes the tasks and executors of a framework without checkpointing from a disconnected agent. */
function removeFrameworkFrom(state: MasterState, agent: Agent, framework: Framework, effects: MasterEffect[]): void {
  const message = `Agent ${agent.info.hostname} disconnected`;
  for (const task of [...agent.tasks]) {
    // Keep tasks that have already terminated: they hold no resources, and their final status awaits acknowledgement.
    if (task.framework !== framework || isTerminal(task.state)) continue;
    const { id: taskId, executorId } = task;
    const reason = 'REASON_AGENT_DISCONNECTED';
    const detail = { taskId, state: 'TASK_LOST', reason, message, agentId: agent.id, executorId } as const;
    const status = masterStatus(state, detail);
    updateTask(state, task, status);
    removeTask(state, task);
    reportStatus(framework, status, effects);
  }
  for (const executor of [...(agent.executors.get(framework.id)?.values() ?? [])]) removeExecutor(state, executor);
}
