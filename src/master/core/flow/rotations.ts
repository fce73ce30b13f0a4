/**
 * Passes a declined agent from client to client, which is called a rotation. After declining the agent, a client is
 * skipped until the others have had a turn. Otherwise the agent would circulate only among idle clients, which have the
 * smallest shares and so come first.
 *
 * A client thus waits for at most one offer to every other client. The agent is offered again immediately if a job, a
 * stated demand or a busy framework may need it. Otherwise it waits for the next allocation cycle.
 *
 * Rotations end only at the periodic allocation run, so each agent starts at most one rotation per allocation interval.
 */
import type { Client } from '../../../allocator/model.js';
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { MasterState, Offer } from '../state.js';
import { EXCLUSIVE_MS, FEW_TAKERS, MAX_DECLINES } from './constants.js';
import { isBusy } from './has-work.js';
import type { Decline, Recipient, Rotation } from './records.js';

/**
 * Requests an allocation cycle for these agents if another client may want them. Called after a client has declined its
 * offers for the agents, or has used only part of an offer.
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

  // If the declining client is busy (likely to use offers), request an extra allocation cycle halfway between two
  // ticks, so that idle clients get a turn at the agent. Each tick lifts the skipping of busy clients (`readmitBusy`),
  // so without the extra cycle the busy client could get the agent every time.
  const halfwayMs = flow.tickMs + steering.intervalMs / 2;
  const isInTheWay = own !== undefined && isBusy(own.history, nowMs) && agentIds.some((id) => flow.rotations.has(id));
  if (isInTheWay && state.allocatedMs < halfwayMs) flow.dueMs = Math.min(flow.dueMs, halfwayMs);
}

/**
 * Keeps a decline for the next allocation cycle. The clients of a rotation decline equal resources, and their declines
 * last until the rotation ends. They share one value, so that the copies die young.
 */
export function addDecline({ flow }: MasterState, recipient: Recipient, offer: Offer, untilMs: number): void {
  const { agent, agentId, resources } = offer;
  if (!agent.lastDeclined.equals(resources)) agent.lastDeclined = resources;

  flow.declines.push({ recipient, agentId, resources: agent.lastDeclined, revivedMs: recipient.revivedMs, untilMs });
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
 * Makes a declined agent available again to the clients that probably have work. Normally they would wait until every
 * other client has been offered the agent, which can take one allocation interval per idle client.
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
 * Keeps declined resources from the client that declined them until the next tick, so that other clients get a turn.
 * Does nothing if the client's own offer filter already lasts that long.
 */
function skipBeforeFilterEnds({ flow, agents, allocator }: MasterState, decline: Decline): void {
  const { recipient, agentId, resources } = decline;
  const nextTickMs = flow.tickMs + allocator.steering.intervalMs;
  if (decline.untilMs >= nextTickMs || !isCurrent(decline) || !agents.has(agentId)) return;

  decline.untilMs = nextTickMs;
  allocator.steering.skip(recipient.client, agentId, resources, nextTickMs);
  recipient.skipped.add(agentId);
}

/** Whether the agent has a recent offer that is still unanswered. */
function isOnOffer({ agents, nowMs }: MasterState, agentId: AgentId): boolean {
  for (const { madeMs } of agents.get(agentId)?.offers ?? []) if (nowMs - madeMs < EXCLUSIVE_MS) return true;
  return false;
}

/** Makes an agent available again to the clients that declined it. Returns true if this unblocked any client. */
function endRotation({ flow, allocator }: MasterState, agentId: AgentId, rotation: Rotation): boolean {
  let wasSkipped = false;
  for (const { skipped } of rotation.keys()) if (skipped.delete(agentId)) wasSkipped = true;
  if (wasSkipped) allocator.steering.unskip(agentId);

  flow.rotations.delete(agentId);
  return wasSkipped;
}

/**
 * Ends the rotation (the passing from client to client) of each declined agent that is no longer on offer to anyone.
 * Runs once per allocation interval. Returns true if an agent became available again to a client that had declined it.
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
 * Makes the agents that a client has declined available to it again. Agents with a recent unanswered offer are left
 * out. Returns true if any agent became available.
 */
export function stopSkipping(state: MasterState, recipient: Recipient, cycle: SteeredCycle): boolean {
  const { skipped } = recipient;
  const before = skipped.size;
  for (const agentId of skipped) {
    if (!cycle.offeredAgents().has(agentId) && !isOnOffer(state, agentId)) leaveRotation(state, recipient, agentId);
  }
  return skipped.size < before;
}
