/**
 * Decides which machine gets the id of an agent: the machine with the original work directory, never one with a copy.
 * docs/internals/agent-identity.md has the rules.
 */
import type { LinkId } from '../../../base/core.js';
import type { Lineage } from '../../../protocol/messages/agent.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import type { AgentId, TaskId } from '../../../protocol/schema/schema.js';
import { type AgentIdentity, volumesIn } from '../../../protocol/stored/agent-identity.js';
import type { MasterEffect } from '../events.js';
import { toLink, warn } from '../send.js';
import type { Agent, LinkRecord, MasterState } from '../state.js';
import { addressOf } from './addresses.js';
import { closeLink, disconnectAgent, ipOfAgent, type Registration } from './agents.js';
import { type Claimant, claimantsOf } from './claimants.js';
import { clusterField, otherClusterOf } from './cluster-id.js';
import { removeAgent } from './loss.js';
import { sendPing } from './pings.js';
import { lastInfoOf, volumesOn } from './record.js';
import { returnTimeMs } from './outage.js';

type Token = NonNullable<AgentIdentity['token']>;

const OTHER_DIRECTORY = 'another copy of this work directory has the agent id';

function hasToken({ serial, tokens }: Lineage, token: Token): boolean {
  return tokens[tokens.length - 1 - (serial - token.serial)] === token.value;
}

/**
 * Whether a work directory is the one that last registered this agent id, or a later state of it. `token` is the
 * identity token that the master stored for the id, and `lineage` has the directory's most recent tokens.
 *
 * The directory must have counted at least as many pings as the master has stored, and must have `token`.
 * A token that is older than all those in `lineage` counts as present, because directories drop their old tokens. The
 * master can have such an old token after its registry was restored from a backup.
 */
function descendsFrom(lineage: Lineage, token: Token): boolean {
  if ((lineage.minutes ?? 0) < (token.minutes ?? 0)) return false;

  return hasToken(lineage, token) || token.serial <= lineage.serial - lineage.tokens.length;
}

function volumeIdsOf({ checkpointedResources }: Registration): Set<string> {
  return new Set(volumesIn(checkpointedResources).map(({ id }) => id));
}

function isAtLastAddress(state: MasterState, id: AgentId, link: LinkRecord, call: Registration): boolean {
  const info = lastInfoOf(state, id);
  const ip = state.agents.get(id)?.ip ?? '';
  const isSameIp = ip === '' || ip === ipOfAgent(call, link);
  return info !== undefined && addressOf(info) === addressOf(call.agentInfo) && isSameIp;
}

/**
 * Whether another master has accepted the directory since this one has. A directory adds a token only after a master has
 * accepted the previous one. So if the record has token 5 and the directory has token 7, a master accepted token 6.
 */
function isRecordOutdated(state: MasterState, id: AgentId, { lineage }: Registration): boolean {
  const token = state.identities.get(id)?.token;
  return lineage !== undefined && token !== undefined && lineage.serial > token.serial + 1;
}

/** A job's volume has the id of the task that creates it. If no agent has reported that task, it may have got neither. */
function isUnconfirmed({ frameworks }: MasterState, volumeId: string): boolean {
  return [...frameworks.values()].some(({ tasks, unreachableTasks }) => {
    const task = tasks.get(volumeId as TaskId) ?? unreachableTasks.get(volumeId as TaskId);
    return task?.statuses.every(({ source }) => source === 'SOURCE_MASTER') === true;
  });
}

/** False if there is evidence that the machine has a copy of the agent's work directory, and not the original. */
function mayBeOriginal(state: MasterState, id: AgentId, link: LinkRecord, call: Registration): boolean {
  const { lineage, agentInfo } = call;
  const token = state.identities.get(id)?.token;
  if (lineage?.isCopy === true) return false;
  if (lineage !== undefined && token !== undefined && !descendsFrom(lineage, token)) return false;
  if (isAtLastAddress(state, id, link, call)) return true;
  if (agentInfo.id === undefined && (lineage === undefined || token === undefined)) return false;

  // Skip the comparison of volumes below if the master's record is outdated, as after a restore from a backup: the
  // agent may have deleted volumes since.
  if (isRecordOutdated(state, id, call)) return true;

  // Matching identity tokens are not enough: a clone of the work directory has the same tokens, but lacks any volume
  // that was created after the cloning. So also compare the volumes.
  const own = volumeIdsOf(call);
  return volumesOn(state, id).every((volume) => own.has(volume.id) || isUnconfirmed(state, volume.id));
}

/**
 * Guesses an agent's former id by matching its volume ids. An agent forgets its id after a permanent shutdown or
 * `--recover none`, but keeps its volumes. `checkIdentity` decides whether the machine gets the id back.
 */
export function formerIdOf(state: MasterState, link: LinkRecord, call: Registration): AgentId | undefined {
  const { lineage } = call;
  const own = volumeIdsOf(call);
  if (own.size === 0) return undefined;

  let absent: AgentId | undefined;
  for (const [id, { token, volumes }] of state.identities) {
    if (!volumes.some((volume) => own.has(volume.id))) continue;
    if (lineage !== undefined && token !== undefined && hasToken(lineage, token)) return id;
    if (isAtLastAddress(state, id, link, call)) return id;
    if (state.agents.get(id)?.link == null) absent ??= id;
  }
  return absent;
}

function hasWork(call: Registration): boolean {
  return volumeIdsOf(call).size > 0 || (call.type === 'REREGISTER_AGENT' && (call.tasks ?? []).length > 0);
}

/**
 * Whether a machine without an agent id may register. Its volumes must neither be copies nor belong to another cluster.
 * Otherwise it waits for an operator, under a name that stands in for the id.
 */
export function checkNewAgent(
  state: MasterState,
  link: LinkRecord,
  call: Registration,
  effects: MasterEffect[],
): boolean {
  if (!hasWork(call) || (call.lineage?.isCopy !== true && otherClusterOf(state, call) === undefined)) return true;

  const { hostname, port = 0 } = call.agentInfo;
  const isAdmitted = checkIdentity(state, `new-${hostname}-${port}` as AgentId, link, call, effects);
  if (isAdmitted) state.claimants.delete(link.id);
  return isAdmitted;
}

function isDispensable(call: Registration): boolean {
  if (call.type === 'REGISTER_AGENT') return false;

  // A machine with volumes loses its agent id only by an operator's decision.
  const hasData = volumeIdsOf(call).size > 0;
  return !hasData && (call.tasks ?? []).every((task) => isTerminal(task.state));
}

/**
 * Whether the registering machine may use this agent id. If not, the master records the machine as a claimant (a
 * contender for the id), and the machine retries.
 */
export function checkIdentity(
  state: MasterState,
  id: AgentId,
  link: LinkRecord,
  call: Registration,
  effects: MasterEffect[],
): boolean {
  const agent = state.agents.get(id);
  if (agent?.link === link.id) return true;

  const known = state.claimants.get(link.id);
  if (known?.agentId === id) {
    awaitRetry(state, link.id, effects);
    respond(state, link.id, known, effects);
    return known.stage === 'chosen';
  }

  const ip = ipOfAgent(call, link);
  const otherCluster = hasWork(call) ? otherClusterOf(state, call) : undefined;
  const isUndecided = claimantsOf(state.claimants, id, 'chosen').length === 0;
  const isPlausible = otherCluster === undefined && isUndecided && mayBeOriginal(state, id, link, call);
  const isSameProcess = agent?.resourceVersion === call.resourceVersion && agent?.ip === ip;
  if (isPlausible && agent?.link === null && isRecordOutdated(state, id, call)) {
    // The record has former tasks, whose ports the new ones may use, and the agent would delete the volumes that the
    // record lacks. Its next attempt finds no record.
    removeAgent(state, agent, 'it has worked under another master', null, effects);
    return false;
  }
  if (isPlausible && (agent?.link == null || isSameProcess)) return true;

  const { hostname, port = 0 } = call.agentInfo;
  const facts = { volumes: [...volumeIdsOf(call)], otherCluster, isDispensable: isDispensable(call) };
  const claimant: Claimant = { agentId: id, hostname, ip, port, ...facts, stage: 'probing', awaitedPongs: 0 };
  for (const [other, one] of state.claimants) {
    if (one.ip === ip && one.port === port && one.hostname === hostname && other < link.id)
      dropClaimant(state, other, effects);
  }
  state.claimants.set(link.id, claimant);
  awaitRetry(state, link.id, effects);

  if (isPlausible && agent !== undefined) {
    sendPing(agent, effects);
    claimant.awaitedPongs = agent.openPings;
  } else {
    refuse(state, link.id, claimant, effects);
  }
  return false;
}

/**
 * Sets a timer to forget a claimant (a machine contending for an agent id) that stops retrying. The master cannot just
 * wait for a disconnect, since a machine that loses power never closes its connection.
 */
function awaitRetry(state: MasterState, link: LinkId, effects: MasterEffect[]): void {
  effects.push({ type: 'SetTimer', timer: `claim/${link}`, atMs: state.nowMs + returnTimeMs(state) });
}

export function dropClaimant(state: MasterState, link: LinkId, effects: MasterEffect[]): void {
  if (state.claimants.delete(link)) closeLink(state, link, OTHER_DIRECTORY, effects);
}

/**
 * Counts an agent's pong, and refuses each claimant of the agent's id for which the pong proves the agent alive. Only
 * the answer to a ping that was sent after the claimant arrived is such proof.
 */
export function refuseClaimantsOnPong(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  const { claimants } = state;
  if (claimants.size === 0) return;

  for (const [link, claimant] of claimantsOf(claimants, agent.id, 'probing')) {
    if (--claimant.awaitedPongs === 0) refuse(state, link, claimant, effects);
  }
}

function refuse(state: MasterState, link: LinkId, claimant: Claimant, effects: MasterEffect[]): void {
  const { agentId: agent, hostname, ip, otherCluster } = claimant;
  claimant.stage = claimant.isDispensable ? 'dismissed' : 'refused';
  respond(state, link, claimant, effects);

  const outcome = claimant.isDispensable ? 'it must join as a new agent' : 'mete agent resolve decides the conflict';
  const fact =
    otherCluster === undefined
      ? 'a machine with another copy of its work directory claims an agent'
      : 'an agent has tasks or volumes of another cluster';
  warn(effects, `${fact}; ${outcome}`, { agent, hostname, ip });
}

function respond(state: MasterState, link: LinkId, claimant: Claimant, effects: MasterEffect[]): void {
  const { agentId, stage, otherCluster } = claimant;
  const cluster = otherCluster === undefined ? {} : clusterField(state);
  if (stage === 'dismissed') dismiss(link, agentId, effects);
  else if (stage === 'refused') toLink(link, { type: 'AGENT_CONFLICT', agentId, action: 'WAIT', ...cluster }, effects);
}

/** Makes a machine give up an agent id. */
function dismiss(link: LinkId, agentId: AgentId, effects: MasterEffect[]): void {
  toLink(link, { type: 'AGENT_CONFLICT', agentId, action: 'RENOUNCE' }, effects);
}

/**
 * Tells a machine to register as a new agent if it looks like a clone: it has a new hostname, no volumes and no running
 * tasks. Returns true in that case. Call this when the requested agent id is marked gone or belongs to another
 * principal.
 */
export function dismissIfRenamed(id: AgentId, link: LinkRecord, call: Registration, effects: MasterEffect[]): boolean {
  const isNewMachine = call.type === 'REREGISTER_AGENT' && call.isRenamed === true && isDispensable(call);
  if (isNewMachine) dismiss(link.id, id, effects);
  return isNewMachine;
}

/**
 * Gives an agent id to the `chosen` claimant. If `chosen` is null, the machine that holds the id keeps it. All other
 * machines in the conflict must register as new agents.
 */
export function resolveConflict(
  state: MasterState,
  id: AgentId,
  chosen: Claimant | null,
  effects: MasterEffect[],
): void {
  for (const [link, claimant] of claimantsOf(state.claimants, id, 'refused')) {
    claimant.stage = claimant === chosen ? 'chosen' : 'dismissed';
    respond(state, link, claimant, effects);
  }

  const agent = state.agents.get(id);
  if (chosen === null || agent === undefined) return;

  if (agent.link !== null) {
    dismiss(agent.link, id, effects);
    closeLink(state, agent.link, OTHER_DIRECTORY, effects);
    disconnectAgent(state, agent, effects);
  }

  // Remove the agent's record before the chosen machine takes over the id. Otherwise the master would mistake the
  // chosen machine for the previous holder, and send it that holder's list of volumes. The chosen machine would then
  // delete its own volumes.
  removeAgent(state, agent, 'an operator has given its id to another machine', null, effects);
}
