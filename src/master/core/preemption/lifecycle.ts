/** The stages of a preemption: notice, kill, offer. It ends early if the claimant no longer needs the room. */
import type { WaitingRequest } from '../../../allocator/preemption/preemption-calls.js';
import { isSilent } from '../agents/pings.js';
import type { MasterEffect } from '../events.js';
import { rescindOffer } from '../offers/offers.js';
import { info, warn } from '../send.js';
import type { MasterState, Task } from '../state.js';
import { hasGrownGang, isLive } from './candidates.js';
import type { Decision } from './decision.js';
import { endNotice, giveNotice, killVictim, spare } from './endings.js';
import { type Claim, claimantKey, type Place, type Preemption, type PreemptionState } from './model.js';
import { currentRequest, holdRoom, neededVictims, offerRoom, releasePlaces } from './room.js';
import { priorityOf } from './task-facts.js';
import { claimText } from './text.js';

/** Room is held for so long after the grace period, if victims do not end. */
const TIMEOUT_MS = 60_000;

export function startPreemption(
  state: MasterState,
  own: PreemptionState,
  { framework, frameworkId, role, trigger, request, tasks }: Claim,
  { victims, places, offers }: Decision,
  effects: MasterEffect[],
): Preemption {
  // Without the rule for victims, which would keep the ledger in memory.
  const claim = { framework, frameworkId, role, trigger, request, tasks };
  const deadlineMs = state.nowMs + own.settings.noticeMs;
  const preemption = { claim, places, victims, deadlineMs, inverseOffers: [], isKilled: false, hasOffered: false };
  own.running.set(claimantKey(claim), preemption);
  for (const offer of offers) rescindOffer(state, offer, effects);
  state.allocator.preemption.returnGathered(claim);
  holdRoom(state, preemption);
  preemption.victims = neededVictims(preemption);
  giveNotice(state, own, preemption, effects);
  const count = preemption.victims.reduce((sum, victim) => sum + victim.tasks.length, 0);
  const fields = { framework: frameworkId, tasks: count, agents: places.length };
  info(effects, `preempting tasks ${claimText(claim)}`, fields);
  return preemption;
}

/** When the preemption has to continue, even if no task ends. */
export function dueMs({ settings }: PreemptionState, { deadlineMs, isKilled }: Preemption): number {
  return isKilled ? deadlineMs + settings.gracePeriodMs + TIMEOUT_MS : deadlineMs;
}

/** Holds what is free, offers what is complete, and kills the victims at the deadline. */
export function continuePreemption(
  state: MasterState,
  own: PreemptionState,
  preemption: Preemption,
  effects: MasterEffect[],
): void {
  const { claim } = preemption;
  const request = state.frameworks.get(claim.framework.id) === claim.framework ? currentRequest(state, claim) : null;
  if (request === null) {
    finish(state, own, preemption, effects);
    return;
  }
  releasePlaces(state, preemption, unneededPlaces(state, preemption, request));
  holdRoom(state, preemption);
  const isOffered = offerRoom(state, own, preemption, request, effects);
  const isDue = state.nowMs >= dueMs(own, preemption);
  if (!isOffered || (isDue && preemption.isKilled)) {
    const reason = isOffered ? 'the tasks have not ended in time' : 'the room can no longer be offered';
    giveUp(state, own, preemption, reason, effects);
  } else if (preemption.places.length === 0) finish(state, own, preemption, effects);
  else if (isDue) kill(state, own, preemption, effects);
}

/** Places on agents that cannot be offered or are silent, and those for tasks that have found room elsewhere. */
function unneededPlaces(state: MasterState, { places }: Preemption, request: WaitingRequest): readonly Place[] {
  const { gang, wanted } = request;
  const isLost = ({ agent, room }: Place): boolean =>
    state.agents.get(agent.id) !== agent || !agent.active || isSilent(agent) || !agent.total.contains(room);
  if (gang === true) return places.some(isLost) ? places : [];
  let left = wanted;
  return places.filter((place) => {
    if (isLost(place) || left <= 0) return true;
    left -= place.tasks;
    return false;
  });
}

function kill(state: MasterState, own: PreemptionState, preemption: Preemption, effects: MasterEffect[]): void {
  const needed = new Set(neededVictims(preemption));
  if (hasGrownGang([...needed])) {
    // The new task had no notice, and may be protected. The next search sees the whole gang.
    giveUp(state, own, preemption, 'a gang has gained a task', effects);
    return;
  }
  const { trigger, request } = preemption.claim;
  const isRaised = (task: Task): boolean => isLive(task) && priorityOf(state, task) >= (request.priority ?? 0);
  if (trigger === 'priority' && [...needed].some(({ tasks }) => tasks.some(isRaised))) {
    giveUp(state, own, preemption, 'the priority of a victim was raised', effects);
    return;
  }
  spare(
    own,
    preemption.victims.filter((victim) => !needed.has(victim)),
  );
  preemption.victims = preemption.victims.filter((victim) => needed.has(victim) || !victim.tasks.some(isLive));
  preemption.isKilled = true;
  endNotice(state, preemption, effects);
  for (const { tasks } of needed) for (const task of tasks) killVictim(state, own, task, effects);
}

function giveUp(
  state: MasterState,
  own: PreemptionState,
  preemption: Preemption,
  reason: string,
  effects: MasterEffect[],
): void {
  const { claim } = preemption;
  warn(effects, `giving up preemption ${claimText(claim)}`, { framework: claim.frameworkId, reason });
  finish(state, own, preemption, effects);
}

function finish(state: MasterState, own: PreemptionState, preemption: Preemption, effects: MasterEffect[]): void {
  releasePlaces(state, preemption, preemption.places);
  spare(own, preemption.victims);
  endNotice(state, preemption, effects);
  own.running.delete(claimantKey(preemption.claim));
}
