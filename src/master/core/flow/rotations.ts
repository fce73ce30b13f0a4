/**
 * Passes a declined agent from client to client, which is called a rotation. A client that has declined the agent is
 * not offered it again until the others have had a turn. Otherwise idle clients, which have the smallest shares and so
 * come first, would keep the agent among themselves.
 *
 * An agent thus reaches each client after at most one offer to every other client. It moves on at once if a job, a
 * stated demand or a framework with work may want it, and otherwise with the next allocation cycle.
 *
 * Rotations end only at the periodic allocation run (the tick), so an agent starts at most one in each interval.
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
 * Limits the work of tracking which client has declined which agent, which could grow to clients × agents in each
 * allocation interval. With 100 clients, at most 300 agents are tracked at a time. The other agents are offered in
 * plain fair-share order.
 */
const MAX_DECLINES = 30_000;

/**
 * Requests an allocation cycle for agents whose offers a client has just declined or only partly used, if another
 * client may want them.
 */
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

  // A client with work may be offered a declined agent again before all others have had their turn. If it got the agent
  // in every periodic allocation run, idle clients would never get their turn. So add a cycle halfway between two runs.
  const halfwayMs = flow.tickMs + steering.intervalMs / 2;
  const isInTheWay = own !== undefined && isBusy(own.history, nowMs) && agentIds.some((id) => flow.rotations.has(id));
  if (isInTheWay && state.allocatedMs < halfwayMs) flow.dueMs = Math.min(flow.dueMs, halfwayMs);
}

function isCurrent({ recipient, revivedMs }: Decline): boolean {
  return recipient.state !== 'removed' && recipient.revivedMs === revivedMs;
}

/**
 * Before an allocation cycle, records who has declined which agent, so that the agent goes to the other clients first.
 * A decline is ignored if its client has since sent SUPPRESS or REVIVE.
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
 * Lets clients that probably have work be offered an agent that they declined, without waiting until all other clients
 * have had their turn. That wait could be long: each idle client's turn can take a whole allocation interval.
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
 * Makes sure that a client is not offered an agent it has declined for the rest of the allocation interval, so that
 * other clients get a turn. If the client's own offer filter expires sooner, the master adds a longer one.
 */
function skipBeforeFilterEnds({ flow, agents, allocator }: MasterState, decline: Decline): void {
  const { recipient, agentId, resources } = decline;
  const nextTickMs = flow.tickMs + allocator.steering.intervalMs;
  if (decline.untilMs >= nextTickMs || !isCurrent(decline) || !agents.has(agentId)) return;

  decline.untilMs = nextTickMs;
  allocator.steering.skip(recipient.client, agentId, resources, nextTickMs);
  recipient.skipped.add(agentId);
}

/** Whether some client is still considering the agent: it has a recent offer for it that is not answered yet. */
function isOnOffer({ agents, nowMs }: MasterState, agentId: AgentId): boolean {
  for (const { madeMs } of agents.get(agentId)?.offers ?? []) if (nowMs - madeMs < EXCLUSIVE_MS) return true;
  return false;
}

/** Stops keeping an agent from the clients that have declined it. Returns true if it was being kept from any client. */
function endRotation({ flow, allocator }: MasterState, agentId: AgentId, rotation: Rotation): boolean {
  let wasSkipped = false;
  for (const { skipped } of rotation.keys()) if (skipped.delete(agentId)) wasSkipped = true;
  if (wasSkipped) allocator.steering.unskip(agentId);

  flow.rotations.delete(agentId);
  return wasSkipped;
}

/**
 * Stops passing declined agents from client to client (a rotation) once no further client is offered them. Runs once in
 * each allocation interval. Returns true if some client can now be offered an agent that was being kept from it.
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
