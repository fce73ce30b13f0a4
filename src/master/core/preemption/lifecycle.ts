/**
 * The life cycle of a preemption: notify the victims, kill them, and offer the freed resources. A preemption shrinks or
 * ends early if the waiting tasks no longer need it.
 */
import type { Shortage } from '../../../allocator/preemption/shortages.js';
import { missesPings } from '../agents/pings.js';
import type { MasterEffect } from '../events.js';
import { rescindOffer } from '../offers/offers.js';
import { info, warn } from '../send.js';
import type { MasterState, Task } from '../state.js';
import { hasGrownGang, type Search } from './candidates.js';
import type { Decision } from './decision.js';
import { giveNotice, killVictim } from './endings.js';
import { type Cause, type Preemption, type PreemptionState, type Room, tasksOf } from './model.js';
import { Outlook } from './outlook.js';
import { holdRooms, isComplete, offerRooms, releaseRooms, shrinkRoom } from './room.js';
import { isLive, priorityOf } from './task-facts.js';
import { causeText, nameOfRequest } from './text.js';

/** How long the master waits for victims to exit after their grace period, before it abandons the preemption. */
const TIMEOUT_MS = 60_000;

/**
 * If a preemption is cancelled before its victims are killed, the next preemption check runs within this time. That
 * check either uses the notified victims for another preemption, or withdraws their notices.
 */
const RECHECK_MS = 1000;

export function startPreemption(
  { state, preemption: own, ledger, outlook }: Search,
  cause: Cause,
  shortage: Shortage,
  { victims, rooms, offers }: Decision,
  effects: MasterEffect[],
): Preemption {
  const preemption = { cause, shortage, rooms, victims, deadlineMs: state.nowMs, isKilled: false };
  own.running.add(preemption);
  for (const offer of offers) rescindOffer(state, offer, effects);
  state.allocator.preemption.returnGathered(cause);
  holdRooms(state, preemption);

  preemption.victims = outlook.neededVictims(preemption);
  giveNotice(state, own, preemption, effects);

  const tasks = preemption.victims.flatMap((victim) => victim.tasks);
  for (const task of [...tasks, ...rooms.flatMap(({ awaited }) => awaited)]) {
    preemption.deadlineMs = Math.max(preemption.deadlineMs, own.endings.get(task)?.deadlineMs ?? 0);
  }

  outlook.add(preemption);
  for (const { resources } of rooms) ledger.change(cause.role, resources, 1);
  for (const { role, resources } of [...offers, ...tasks]) ledger.change(role, resources, -1);

  const fields = { framework: cause.frameworkId, tasks: tasks.length, agents: rooms.length };
  info(effects, `preempting tasks ${causeText(cause)}`, fields);
  return preemption;
}

/**
 * The preemption's next deadline. At first this is the time to kill the victims. Once the kills are sent, it is the
 * time at which the master stops waiting for the victims to exit.
 */
export function dueMs({ settings }: PreemptionState, { deadlineMs, isKilled }: Preemption): number {
  return isKilled ? deadlineMs + settings.gracePeriodMs + TIMEOUT_MS : deadlineMs;
}

/**
 * The running preemptions in the order in which they are served. Preemptions that have already killed their victims
 * come first, so that those tasks were not killed for nothing.
 */
export function killedFirst({ running }: PreemptionState): Preemption[] {
  return [...running].sort((a, b) => Number(b.isKilled) - Number(a.isKilled));
}

/**
 * Holds the resources released by victims, and offers them to the preemptors once their tasks fit. Call it before every
 * allocation.
 */
export function serveRooms(state: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  const calls = state.allocator.preemption;
  const covered = new Map<string, number>();
  calls.updatePlaces();

  for (const preemption of killedFirst(own)) {
    const shortage = calls.renewed(preemption.shortage);
    if (shortage === null) {
      finish(state, own, preemption);
      continue;
    }

    const before = covered.get(shortage.key) ?? 0;
    const waiting = calls.countWaiting(shortage, state.nowMs - own.settings.waitMs, before + tasksOf(preemption));
    preemption.shortage = shortage;
    keepRoomsFor(state, preemption, waiting - before);
    offerRooms(state, preemption, holdRooms(state, preemption), effects);

    if (preemption.rooms.length === 0) finish(state, own, preemption);
    else if (isRefused(preemption)) giveUp(state, own, preemption, 'the room can no longer be offered', effects);
    else covered.set(shortage.key, before + tasksOf(preemption));
  }
}

/**
 * Whether the preemption is stuck, because resources that it has fully collected could not be offered, for example
 * after a quota change. Called after `offerRooms`, so a complete room that is still here was refused. A gang gets no
 * offer until all its rooms are complete, so it is stuck only then.
 */
function isRefused({ cause, rooms }: Preemption): boolean {
  return cause.request.gang === true ? rooms.every(isComplete) : rooms.some(isComplete);
}

/**
 * Scales a preemption down to at most `tasks` waiting tasks. Also releases the resources collected on agents that are
 * lost, inactive or out of contact.
 */
function keepRoomsFor(state: MasterState, preemption: Preemption, tasks: number): void {
  const isLost = ({ agent, resources }: Room): boolean =>
    state.agents.get(agent.id) !== agent || !agent.active || missesPings(agent) || !agent.total.contains(resources);
  releaseRooms(state, preemption, preemption.rooms.filter(isLost));

  const { gang, wanted } = preemption.shortage.request;
  let left = gang === true && wanted !== tasksOf(preemption) ? 0 : tasks;
  for (const room of preemption.rooms) {
    if (room.tasks > left) shrinkRoom(state, preemption, room, left);
    left -= room.tasks;
  }
}

/**
 * Cancels the preemptions that cannot succeed, and takes tasks off the victim lists if their resources are no longer
 * needed. Such a task keeps its notice for now, so that another preemption can kill it without a new notice period.
 * Returns the outlook for the remaining preemptions.
 * REQUIRES: `serveRooms` has just run.
 */
export function reviewPreemptions(state: MasterState, own: PreemptionState, effects: MasterEffect[]): Outlook {
  const killedMsOf = (task: Task): number => own.endings.get(task)!.killedMs ?? Infinity;
  for (const task of own.noticed) {
    const isOverdue = state.nowMs >= killedMsOf(task) + own.settings.gracePeriodMs + TIMEOUT_MS;
    if (isOverdue || !isLive(task)) own.noticed.delete(task);
  }

  const outlook = new Outlook([...own.noticed].filter((task) => killedMsOf(task) < Infinity));
  for (const preemption of killedFirst(own)) {
    releaseRooms(state, preemption, outlook.hopelessRooms(preemption));
    if (!preemption.isKilled) preemption.victims = outlook.neededVictims(preemption);

    const objection = state.nowMs >= dueMs(own, preemption) ? objectionTo(state, preemption) : null;
    if (preemption.rooms.length === 0) finish(state, own, preemption);
    else if (objection !== null) giveUp(state, own, preemption, objection, effects);
    else outlook.add(preemption);
  }
  return outlook;
}

/** Why a preemption that has reached its deadline must be abandoned; null if it can continue. */
function objectionTo(state: MasterState, { cause, victims, isKilled }: Preemption): string | null {
  if (isKilled) return 'the tasks have not ended in time';

  // If a task has joined a gang after the gang was chosen as a victim, that task got no notice, and may be protected
  // from preemption. Give up, so that the next search considers the whole gang.
  if (hasGrownGang(victims)) return 'a gang has gained a task';

  const isRaised = (task: Task): boolean => isLive(task) && priorityOf(state, task) >= (cause.request.priority ?? 0);
  const hasRaised = cause.trigger === 'priority' && victims.some(({ tasks }) => tasks.some(isRaised));
  return hasRaised ? 'the priority of a victim was raised' : null;
}

/** Kills the victims whose notice period is over. REQUIRES: `reviewPreemptions` has just run. */
export function killDueVictims(state: MasterState, own: PreemptionState, effects: MasterEffect[]): void {
  const covered = new Map<string, number>();
  for (const preemption of killedFirst(own)) {
    const { cause, shortage, victims, isKilled, deadlineMs } = preemption;
    const before = covered.get(shortage.key) ?? 0;
    covered.set(shortage.key, before + tasksOf(preemption));
    if (isKilled || deadlineMs > state.nowMs) continue;

    // Each kill message names the waiting job that benefits. Look up which jobs are waiting now: the job for which the
    // preemption began may have started elsewhere, leaving the resources to another job with equal tasks.
    const names = namesOfTasks(state, own, preemption, before + tasksOf(preemption)).slice(before);
    preemption.isKilled = true;
    victims.forEach(({ tasks }, at) => {
      const name = names[Math.floor((at * names.length) / victims.length)] ?? cause.name;
      for (const task of tasks) killVictim(state, own, task, { ...cause, name }, effects);
    });
  }
}

/** For each of the first `count` waiting tasks, the name of the job or request that it belongs to. */
function namesOfTasks(
  state: MasterState,
  own: PreemptionState,
  { cause, shortage }: Preemption,
  count: number,
): (string | undefined)[] {
  const names: (string | undefined)[] = [];
  for (const request of state.allocator.preemption.requestsOf(shortage)) {
    const end = Math.min(count, names.length + request.wanted);
    while (names.length < end) names.push(nameOfRequest(own, cause, request));
    if (end === count) break;
  }
  return names;
}

function giveUp(
  state: MasterState,
  own: PreemptionState,
  preemption: Preemption,
  reason: string,
  effects: MasterEffect[],
): void {
  const { cause } = preemption;
  warn(effects, `giving up preemption ${causeText(cause)}`, { framework: cause.frameworkId, reason });
  finish(state, own, preemption);
}

function finish(state: MasterState, own: PreemptionState, preemption: Preemption): void {
  releaseRooms(state, preemption, preemption.rooms);
  own.running.delete(preemption);
  if (!preemption.isKilled) own.nextCheckMs = Math.min(own.nextCheckMs, state.nowMs + RECHECK_MS);
}
