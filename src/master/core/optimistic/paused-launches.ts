/**
 * Under Mesos, the offer of a paused framework stays good, and many frameworks never retry a lost launch. So an ACCEPT
 * whose resources other tasks have taken waits for tasks to end (accepts.ts). It holds what it needs of the
 * resources that they free, because the next short task would otherwise take each piece.
 */
import { labelValue } from '../../../protocol/messages/preemption-labels.js';
import { SERVICE_LABEL } from '../../../protocol/messages/service-label.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { Resources } from '../../../resources/resources.js';
import type { Agent, MasterState, Offer } from '../state.js';
import { usedByFramework } from '../usage.js';
import { heldByAccepts } from './overlaps.js';
import type { WaitingAccept } from './records.js';

/** Whether what tasks free on this agent is meant for a promised start, a preemption, or the restart of a service. */
export function isSpokenFor({ allocator, preemption }: MasterState, agent: Agent): boolean {
  if (allocator.optimistic.hasPromisesOn(agent.id)) return true;
  for (const { rooms } of preemption?.running ?? []) if (rooms.some((room) => room.agent === agent)) return true;

  // The scheduler claims the place of an ended instance only in its next pass.
  return [...agent.tasks].some(({ state, extras }) => {
    return isTerminal(state) && labelValue(extras.labels, SERVICE_LABEL) !== undefined;
  });
}

/** What the tasks and executors of other frameworks use on the agent of an offer, and what other calls hold there. */
export function usedByOthers(state: MasterState, { framework, agent }: Offer): Resources {
  const others = [...usedByFramework(agent)].filter(([id]) => id !== framework.id);
  return others.reduce((sum, [, used]) => sum.plus(used.nonShared()), heldByAccepts(state, agent));
}

/** REQUIRES: the call holds nothing, and the resources are available. */
export function holdFor(state: MasterState, accept: WaitingAccept<Offer>, resources: Resources): void {
  accept.held = resources;
  if (!resources.isEmpty) state.allocator.preemption.hold(accept.offer, accept.offer.agentId, resources);
}

/** Frees what the call holds, and returns it. The removal of its framework or agent has freed it already. */
export function releaseHeld(state: MasterState, accept: WaitingAccept<Offer>): Resources {
  const { held, offer } = accept;
  const { framework, agent, role } = offer;
  accept.held = Resources.EMPTY;
  if (!held.isEmpty && state.frameworks.get(framework.id) === framework && state.agents.get(agent.id) === agent) {
    state.allocator.recoverResources(framework.id, agent.id, role, held);
  }
  return held;
}
