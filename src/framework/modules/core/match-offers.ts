/**
 * Matches pieces to offers. Each offer is filled with as many tasks as fit, round-robin over all offers so that work
 * spreads. The rest is returned at once; no offer is held. With nothing to launch the module suppresses offers; when a
 * piece must be relaunched it revives them.
 */
import { REFUSE_SECONDS } from '../../../base/mesos-defaults.js';
import type { UnmetRequest } from '../../../protocol/messages/demand.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import type { AgentId, OfferId, TaskId } from '../../../protocol/schema/schema.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { resourcesFromMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { executorTaskOf } from '../../task/core/task-info.js';
import * as template from '../../task/core/template.js';
import { call } from '../../driver/core/calls.js';
import { moduleDemand } from './module-demand.js';
import type { ModuleEffects } from './module-events.js';
import {
  agentOf,
  MODULE_TIMERS,
  type ModuleState,
  newPiece,
  type Piece,
  setSpeculation,
  wantsOffers,
} from './module-state.js';
import { nextSpan } from './work-splitter.js';

/** Most tasks of one ACCEPT, which bounds the message size. */
const TASKS_PER_OFFER = 500;
/** Decline filter for the rest of a used offer. The master offers it earlier if it grows. */
const REST_REFUSE_SECONDS = 30;

/** How long a piece waits for an agent on which it has not failed yet. */
const OTHER_AGENT_WAIT_MS = 10_000;

interface OpenOffer {
  readonly offer: OfferMessage;
  /** What the executor and `tasks` leave of it. */
  left: Resources;
  freeSlots: number;
  readonly tasks: TaskInfo[];
}

/** Accepts or declines every offer. */
export function matchOffers(state: ModuleState, offers: readonly OfferMessage[], effects: ModuleEffects): void {
  const { driver, config } = state;
  if (state.awaitsOffers) effects.push({ type: 'ClearTimer', timer: MODULE_TIMERS.offers });
  state.awaitsOffers = false;
  const suitable = wantsOffers(state) ? offers.filter((offer) => template.mayRunOn(config.task, offer)) : [];
  const openOffers = suitable.map((offer) => toOpenOffer(state, offer));
  updateBlockedReason(state, openOffers, effects);
  fill(state, openOffers);
  const unused = new Set<OfferId>(offers.map((offer) => offer.id));
  for (const { offer, tasks } of openOffers) {
    if (tasks.length === 0) continue;
    unused.delete(offer.id);
    const operations = [{ type: 'LAUNCH' as const, launch: { taskInfos: tasks } }];
    const filters = { refuseSeconds: REST_REFUSE_SECONDS };
    call(driver, { type: 'ACCEPT', offerIds: [offer.id], operations, filters }, effects);
  }
  if (unused.size > 0) {
    const filters = { refuseSeconds: REFUSE_SECONDS };
    call(driver, { type: 'DECLINE', offerIds: [...unused], filters }, effects);
  }
  updateSuppression(state, effects);
}

/** Sends SUPPRESS or REVIVE if the demand for offers has changed. */
export function updateSuppression(state: ModuleState, effects: ModuleEffects): void {
  if (state.ended) return;
  const suppressed = state.driver.suppressedRoles.length > 0;
  const wanted = wantsOffers(state);
  if (wanted !== suppressed) return;
  if (wanted) revive(state, effects);
  else call(state.driver, { type: 'SUPPRESS' }, effects);
}

function revive(state: ModuleState, effects: ModuleEffects): void {
  call(state.driver, { type: 'REVIVE', demand: moduleDemand(state) }, effects);
}

/** No agent can run a task. The first request is a task that starts its executor. */
export function demandUnmet(state: ModuleState, requests: readonly UnmetRequest[], effects: ModuleEffects): void {
  const found = requests.find(({ request }) => request === 0);
  if (found !== undefined) setBlockedReason(state, `no agent can run a task: it ${found.message}`, effects);
}

/**
 * How long released resources may take to be offered again. mete's master offers them in the turn in which the task
 * ends.
 */
const PROMPT_MS = 50;
/** Without any offer for this long, and with nothing running, a warning is logged. */
const NO_OFFERS_MS = 5000;

/**
 * Sets a timer for the next offer after resources were released. Mesos allocates in batches, up to a second apart;
 * REVIVE triggers an allocation at once. A master that offers in time gets no REVIVE.
 */
export function awaitOffers(state: ModuleState, effects: ModuleEffects): void {
  if (state.awaitsOffers || !wantsOffers(state)) return;
  state.awaitsOffers = true;
  const waitMs = state.attempts.size === 0 && state.launchedTasks === 0 ? NO_OFFERS_MS : PROMPT_MS;
  effects.push({ type: 'SetTimer', timer: MODULE_TIMERS.offers, atMs: state.driver.nowMs + waitMs });
}

export function offersTimerFired(state: ModuleState, effects: ModuleEffects): void {
  state.awaitsOffers = false;
  if (state.driver.phase !== 'SUBSCRIBED' || !wantsOffers(state)) return;
  if (state.attempts.size === 0 && state.launchedTasks === 0 && state.blockedReason === '') {
    setBlockedReason(state, `a task needs ${needsText(state)}, and no agent has offered that yet`, effects);
  }
  revive(state, effects);
}

function needsText({ config: { task } }: ModuleState): string {
  const attributes = Object.entries(task.constraints ?? {}).map(([name, value]) => `; ${name}=${value}`);
  return template.needsOf(task).toString() + attributes.join('');
}

function setBlockedReason(state: ModuleState, text: string, effects: ModuleEffects): void {
  if (text !== '' && text !== state.blockedReason) effects.push({ type: 'Log', level: 'warn', text });
  state.blockedReason = text;
}

function executorNeeds(state: ModuleState): Resources {
  return resourcesFromMessages(state.config.executor.resources ?? []);
}

function toOpenOffer(state: ModuleState, offer: OfferMessage): OpenOffer {
  const agent = agentOf(state, offer.agentId);
  const { executorId } = state.config.executor;
  // The offer lists the executors that run. An executor launched by a rejected ACCEPT is not among them.
  agent.hasExecutor = offer.executorIds?.includes(executorId) ?? false;
  const offered = resourcesFromMessages(offer.resources);
  // The description of the executor is the same on all agents, so it cannot use reserved resources.
  const needs = executorNeeds(state);
  if (!agent.hasExecutor && !offered.contains(needs)) return { offer, left: offered, freeSlots: 0, tasks: [] };
  const left = agent.hasExecutor ? offered : offered.minus(needs);
  const freeSlots = Math.min(template.countFitting(state.config.task, left), TASKS_PER_OFFER);
  return { offer, left, freeSlots, tasks: [] };
}

/** Logs once why no task can start: every offer is too small for one task. */
function updateBlockedReason(state: ModuleState, openOffers: readonly OpenOffer[], effects: ModuleEffects): void {
  const [first] = openOffers;
  if (first === undefined) return;
  const stuck = state.attempts.size === 0 && openOffers.every((openOffer) => openOffer.freeSlots === 0);
  const text = stuck
    ? `a task needs ${needsText(state)} and its executor ${executorNeeds(state).toString()}, ` +
      `but only ${resourcesFromMessages(first.offer.resources).toString()} is offered`
    : '';
  setBlockedReason(state, text, effects);
}

/** Adds one task to each offer in turn until nothing fits or nothing is left. */
function fill(state: ModuleState, openOffers: readonly OpenOffer[]): void {
  let slots = openOffers.reduce((sum, openOffer) => sum + openOffer.freeSlots, 0);
  // A task whose result waits to be merged has ended.
  for (const { piece } of state.attempts.values()) if (piece.state !== 'merging') slots++;
  let open = openOffers.filter((openOffer) => openOffer.freeSlots > 0);
  while (open.length > 0) {
    for (const openOffer of open) {
      const piece = pickPiece(state, openOffer.offer.agentId, slots);
      if (piece === null) {
        openOffer.freeSlots = 0;
        continue;
      }
      openOffer.freeSlots--;
      openOffer.tasks.push(launch(state, piece, openOffer));
    }
    open = open.filter((openOffer) => openOffer.freeSlots > 0);
  }
}

/** The next piece for an agent: first one to relaunch, then a new one, then a speculative attempt. */
function pickPiece(state: ModuleState, agentId: AgentId, slots: number): Piece | null {
  if (isAvoided(state, agentId)) return null;
  const again = state.waiting.findIndex((piece) => mayRunOn(state, piece, agentId));
  if (again >= 0) return state.waiting.splice(again, 1)[0]!;
  const span = nextSpan(state.splitter, slots);
  if (span !== null) return newPiece(state, span);
  return state.speculationWanted > 0 ? speculateOn(state, agentId) : null;
}

function speculateOn(state: ModuleState, agentId: AgentId): Piece | null {
  for (const piece of state.pieces.values()) {
    if (piece.speculation !== 'wanted' || runsOn(state, piece, agentId)) continue;
    setSpeculation(state, piece, 'launched');
    return piece;
  }
  return null;
}

/** Whether to skip an agent: tasks keep failing there and another agent is available. */
function isAvoided(state: ModuleState, agentId: AgentId): boolean {
  const { avoidUntilMs, unusableUntilMs } = agentOf(state, agentId);
  if (unusableUntilMs > state.driver.nowMs) return true;
  if (avoidUntilMs <= state.driver.nowMs) return false;
  for (const agent of state.agents.values()) if (agent.avoidUntilMs <= state.driver.nowMs) return true;
  return false;
}

/** A piece returns to an agent on which it failed only if it failed on all, or has waited too long. */
function mayRunOn(state: ModuleState, piece: Piece, agentId: AgentId): boolean {
  if (!piece.avoid.has(agentId) || state.driver.nowMs - piece.waitingMs > OTHER_AGENT_WAIT_MS) return true;
  for (const id of state.agents.keys()) if (!piece.avoid.has(id)) return false;
  return true;
}

function runsOn(state: ModuleState, piece: Piece, agentId: AgentId): boolean {
  for (const taskId of piece.attempts) if (state.attempts.get(taskId)?.agentId === agentId) return true;
  return false;
}

function launch(state: ModuleState, piece: Piece, openOffer: OpenOffer): TaskInfo {
  const { agentId } = openOffer.offer;
  piece.launches++;
  piece.state = 'running';
  const taskId = (piece.launches === 1 ? `${piece.id}` : `${piece.id}.${piece.launches}`) as TaskId;
  piece.attempts.add(taskId);
  state.attempts.set(taskId, {
    taskId,
    piece,
    agentId,
    launchedMs: state.driver.nowMs,
    runningMs: null,
    doneUnits: 0,
    unreachable: false,
  });
  state.launchedTasks++;
  state.firstLaunchMs ??= state.driver.nowMs;
  const { name, task, executor, encodeTask } = state.config;
  // The offer had a free slot.
  const share = template.shareOf(task, openOffer.left)!;
  openOffer.left = openOffer.left.minus(share.resources);
  const launched = { name: `${name} ${piece.from}-${piece.to}`, taskId, agentId, share };
  return executorTaskOf(task, launched, executor, encodeTask(piece, taskId));
}
