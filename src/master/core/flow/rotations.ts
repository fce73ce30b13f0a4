/**
 * Rotations: a client that has declined an agent skips it until the other clients have been offered it. Otherwise the
 * clients with the smallest shares, which are the idle ones, would keep it among themselves.
 *
 * - Progress: an agent reaches a client after at most one offer to each other client. It moves on at once if a job,
 *   stated demand or a busy framework may want it, and otherwise with the next cycle.
 * - Bound: a rotation ends at a tick, so an agent begins at most one in an interval.
 */
import type { Client } from '../../../allocator/model.js';
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import { EXCLUSIVE_MS } from '../optimistic/records.js';
import type { MasterState, Offer } from '../state.js';
import { type Decline, isBusy, type Recipient, type Rotation } from './records.js';

/**
 * If more clients than this may want a declined agent, running an allocation cycle is cheaper than checking each
 * client.
 */
const FEW_TAKERS = 16;

/**
 * Caps the number of declines that a tick examines, which could otherwise reach clients × agents. At most
 * `MAX_DECLINES / clients` agents are in a rotation at a time; other agents are offered in plain fair-share order.
 */
const MAX_DECLINES = 30_000;

/** Requests an allocation cycle for agents that a client has just returned, if another client may want them. */
export function passOn(state: MasterState, { framework, role }: Offer, agentIds: readonly AgentId[]): void {
  const { flow, nowMs } = state;
  if (!flow.passesOn) return;

  const { steering } = state.allocator;
  if (steering.isFullRunDue) return;
  if (flow.takers.size + flow.stating.size > FEW_TAKERS) return steering.passOn(agentIds, null);

  const own = framework.recipients.get(role);
  const takers: Client[] = [];
  for (const taker of flow.takers) {
    if (taker !== own && (taker.state === 'open' || flow.freed.size > 0)) takers.push(taker.client);
  }

  for (const id of flow.stating) if (id !== framework.id) steering.addWaitingClients(id, takers);
  if (takers.length > 0) steering.passOn(agentIds, takers);

  // Busy clients may get an agent again during its rotation. If one of them took it at each tick, the rotation would
  // never reach the idle clients or end. So run a cycle halfway between the ticks.
  const halfwayMs = flow.tickMs + steering.intervalMs / 2;
  const isInTheWay = own !== undefined && isBusy(own.history, nowMs) && agentIds.some((id) => flow.rotations.has(id));
  if (isInTheWay && state.allocatedMs < halfwayMs) flow.dueMs = Math.min(flow.dueMs, halfwayMs);
}

function isCurrent({ recipient, revivedMs }: Decline): boolean {
  return recipient.state !== 'removed' && recipient.revivedMs === revivedMs;
}

/**
 * Adds the new declines to their agents' rotations before a cycle. Clients that have since suppressed or revived are
 * skipped.
 */
export function continueRotations(state: MasterState, isTick: boolean): void {
  const { flow } = state;
  const maxRotations = flow.budget.base === Infinity ? Infinity : MAX_DECLINES / flow.recipients.size;
  for (const decline of flow.declines) {
    const { agentId, recipient } = decline;
    if (!isCurrent(decline)) continue;

    if (!flow.rotations.has(agentId) && flow.rotations.size < maxRotations) flow.rotations.set(agentId, new Map());
    const rotation = flow.rotations.get(agentId);
    if (rotation === undefined) continue;

    rotation.set(recipient, decline);
    flow.returned.add(agentId);
    skipBeforeFilterEnds(state, decline);
  }
  flow.declines = [];

  for (const rotation of isTick ? flow.rotations.values() : []) {
    for (const decline of rotation.values()) skipBeforeFilterEnds(state, decline);
  }
}

/**
 * Lets clients that probably have work be offered the agent again before its rotation ends. They would otherwise wait
 * long, since passing the agent to each idle client can take a whole allocation interval.
 */
function readmitBusy(state: MasterState, rotation: Rotation): void {
  for (const { recipient, agentId } of rotation.values()) {
    if (isBusy(recipient.history, state.nowMs)) leaveRotation(state, recipient, agentId);
  }
}

function leaveRotation({ flow, allocator }: MasterState, recipient: Recipient, agentId: AgentId): void {
  flow.rotations.get(agentId)!.delete(recipient);
  if (recipient.skipped.delete(agentId)) allocator.steering.unskip(agentId, recipient.client);
}

/**
 * Keeps a declined agent from the client until the next tick. If the client's own offer filter expires earlier, the
 * master adds a filter that lasts until then.
 */
function skipBeforeFilterEnds({ flow, agents, allocator }: MasterState, decline: Decline): void {
  const { recipient, agentId, resources } = decline;
  const nextTickMs = flow.tickMs + allocator.steering.intervalMs;
  if (decline.untilMs >= nextTickMs || !isCurrent(decline) || !agents.has(agentId)) return;

  decline.untilMs = nextTickMs;
  allocator.steering.skip(recipient.client, agentId, resources, nextTickMs);
  recipient.skipped.add(agentId);
}

/** Whether the agent's rotation is still advancing: it has a recent offer that is not answered yet. */
function isOnOffer({ agents, nowMs }: MasterState, agentId: AgentId): boolean {
  for (const { madeMs } of agents.get(agentId)?.offers ?? []) if (nowMs - madeMs < EXCLUSIVE_MS) return true;
  return false;
}

/** Ends an agent's rotation. Returns whether any client was skipping the agent, and may now be offered it. */
function endRotation({ flow, allocator }: MasterState, agentId: AgentId, rotation: Rotation): boolean {
  let wasSkipped = false;
  for (const { skipped } of rotation.keys()) if (skipped.delete(agentId)) wasSkipped = true;
  if (wasSkipped) allocator.steering.unskip(agentId);

  flow.rotations.delete(agentId);
  return wasSkipped;
}

/**
 * At a tick, ends the rotation of each agent that no client has taken in the first cycle after its latest decline.
 * Returns true if some client can now be offered an agent that it was skipping.
 */
export function endRotations(state: MasterState, justOffered: ReadonlySet<string>): boolean {
  let isAnyOpened = false;
  for (const [agentId, rotation] of state.flow.rotations) {
    const isPassedOn = state.flow.returned.has(agentId) && justOffered.has(agentId);
    if (isPassedOn) readmitBusy(state, rotation);
    else if (!isOnOffer(state, agentId) && endRotation(state, agentId, rotation)) isAnyOpened = true;
  }
  return isAnyOpened;
}

/**
 * Lets a client be offered the agents that it has declined again, except agents with a recent unanswered offer. Returns
 * true if this made any agent available to the client.
 */
export function stopSkipping(state: MasterState, recipient: Recipient, cycle: SteeredCycle): boolean {
  const { skipped } = recipient;
  const before = skipped.size;
  for (const agentId of skipped) {
    if (!cycle.offeredAgents().has(agentId) && !isOnOffer(state, agentId)) leaveRotation(state, recipient, agentId);
  }
  return skipped.size < before;
}
