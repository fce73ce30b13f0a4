/** Gangs: who collects tasks in a run, and what happens to incomplete ones. */
import { compareUtf8 } from '../../src/base/utf8.js';
import type { Resources } from '../../src/resources/resources.js';
import type { OracleAgent } from './agent.js';
import { attributeOf, type Collecting, firstUnmet, type OracleRequest, tasksIn } from './demand.js';
import type { OracleFramework } from './framework.js';
import type { OracleGang } from './gang.js';
import { canReceiveAgent, lacksCapability, strip } from './rules.js';
import { noteOffer } from './offered.js';
import type { OracleState } from './state.js';
import type { Offer } from './types.js';

const BATCH = 16;

export function gangOf(state: OracleState, framework: OracleFramework, role: string): OracleGang | undefined {
  return state.gangs.queue.find((gang) => gang.framework === framework && gang.role === role);
}

/** The gang of a framework if it collects tasks. */
export function collecting(state: OracleState, framework: OracleFramework, role: string): Collecting | null {
  const gang = gangOf(state, framework, role);
  return gang === undefined || gang.value === null ? null : { request: gang.request, value: gang.value };
}

/** What a framework holds on an agent, without what its gang holds back. */
export function offeredOn(state: OracleState, agent: OracleAgent, framework: OracleFramework, role: string): Resources {
  const pieces = gangOf(state, framework, role)?.pieces.filter(({ agentId }) => agentId === agent.id) ?? [];
  return pieces.reduce((held, { resources }) => held.minus(resources), agent.heldBy(framework.id, role));
}

/** Call it after each change of a demand. */
export function refresh(state: OracleState, framework: OracleFramework, role: string): void {
  const request = firstUnmet(framework.demands.get(role) ?? []);
  const known = gangOf(state, framework, role);
  if (known !== undefined && known.request === request) return;
  if (known !== undefined) {
    stop(state, known);
    state.gangs.queue = state.gangs.queue.filter((other) => other !== known);
  }
  if (request?.gang !== true) return;
  const rest = { isDue: true, value: null, timer: null, holdMs: 1000, pieces: [] };
  state.gangs.queue.push({ framework, role, request, ...rest });
}

/** Returns a function for the tasks of a request that its gang has gathered. */
export function heldBackBy(state: OracleState, framework: OracleFramework, role: string) {
  const gang = gangOf(state, framework, role);
  return (request: OracleRequest): number => {
    return gang?.request === request ? gang.pieces.reduce((sum, { tasks }) => sum + tasks, 0) : 0;
  };
}

/** Stops the gangs of a framework in roles in which it accepts no offers. */
export function stopInactive(state: OracleState, framework: OracleFramework): void {
  for (const gang of state.gangs.queue) {
    if (gang.framework === framework && !framework.wantsOffersIn(gang.role)) stop(state, gang);
  }
}

function stop(state: OracleState, gang: OracleGang): void {
  if (gang.timer !== null) state.timers.cancel(gang.timer);
  gang.timer = null;
  gang.value = null;
  for (const { agentId, resources, tasks } of gang.pieces.splice(0)) {
    gang.request.wanted += tasks;
    state.takeBack(state.agents.get(agentId)!, gang.framework.id, gang.role, resources);
    state.trigger([agentId]);
  }
}

/** The agent cannot be part of a gang any more. */
export function dropPiecesOn(state: OracleState, agent: OracleAgent): void {
  for (const gang of state.gangs.queue) {
    for (const { agentId, resources, tasks } of gang.pieces) {
      if (agentId !== agent.id) continue;
      gang.request.wanted += tasks;
      state.takeBack(agent, gang.framework.id, gang.role, resources);
    }
    gang.pieces = gang.pieces.filter(({ agentId }) => agentId !== agent.id);
  }
}

/**
 * The gangs in their order, but each place of a role goes to the first of its remaining gangs with the highest
 * priority.
 */
function byPriority(gangs: readonly OracleGang[]): OracleGang[] {
  const left = [...gangs];
  return gangs.map(({ role }) => {
    const own = left.filter((gang) => gang.role === role);
    const highest = Math.max(...own.map(({ request }) => request.priority));
    const next = own.find(({ request }) => request.priority === highest)!;
    left.splice(left.indexOf(next), 1);
    return next;
  });
}

export function makeDue(state: OracleState): void {
  const waiting = state.gangs.queue.filter((gang) => gang.value === null && gang.framework.wantsOffersIn(gang.role));
  for (const gang of byPriority(waiting).slice(0, BATCH)) gang.isDue = true;
}

export function start(state: OracleState): void {
  const { gangs, timers } = state;
  const isDue = (gang: OracleGang): boolean =>
    gang.isDue && gang.value === null && gang.framework.wantsOffersIn(gang.role);
  for (const gang of byPriority(gangs.queue.filter(isDue))) {
    gang.isDue = false;
    gangs.queue = [...gangs.queue.filter((other) => other !== gang), gang];
    gang.value = bestValue(state, gang, (agent) => agent.available);
    if (gang.value !== null) {
      state.note('gang fits now');
      return;
    }
    if (gangs.queue.some(({ timer }) => timer !== null) || gangs.restUntilMs > timers.nowMs) continue;
    gang.value = bestValue(state, gang, (agent) => agent.total);
    if (gang.value === null) continue;
    state.note('gang gathers');
    gang.timer = timers.create('gang', gang.holdMs, () => {
      state.note('gang gives up for now');
      stop(state, gang);
      gangs.restUntilMs = timers.nowMs + gang.holdMs;
      gang.holdMs = Math.min(30_000, gang.holdMs * 2);
    });
  }
}

/** The value of the attribute whose agents have room for all tasks; of several the one with the most free places. */
function bestValue(state: OracleState, gang: OracleGang, roomOf: (agent: OracleAgent) => Resources): string | null {
  const { framework, role, request } = gang;
  const agents = state.agentsInOrder().filter((agent) => {
    const isOffered = agent.activated && state.isWhitelisted(agent);
    const isExcluded = request.excludes(agent) || framework.excludes(role, agent);
    const isBarred = lacksCapability(framework, role, agent) || !canReceiveAgent(state.settings, framework, agent);
    return isOffered && !isExcluded && !isBarred;
  });
  const valueOf = (agent: OracleAgent): string | null => attributeOf(agent, request.near);
  const placesOn = (value: string, room: (agent: OracleAgent) => Resources): number =>
    agents
      .filter((agent) => valueOf(agent) === value)
      .reduce((sum, agent) => sum + tasksIn(request, strip(room(agent).allocatableTo(role), framework)), 0);
  const values = [...new Set(agents.map(valueOf))].filter((value) => value !== null);
  const suitable = values
    .filter((value) => placesOn(value, roomOf) >= request.wanted)
    .map((value) => ({ value, free: placesOn(value, (agent) => agent.available) }))
    .sort((a, b) => b.free - a.free || compareUtf8(a.value, b.value));
  return suitable[0]?.value ?? null;
}

/** The offers of gangs that are complete after a run. */
export function complete(state: OracleState): Offer[] {
  const { gangs } = state;
  const done = gangs.queue.filter((gang) => gang.value !== null && gang.request.wanted === 0);
  return done.flatMap((gang) => {
    state.note('gang offered');
    gangs.offered++;
    const number = gangs.offered;
    const pieces = gang.pieces.splice(0);
    refresh(state, gang.framework, gang.role);
    const { demands } = gang.framework;
    if (firstUnmet(demands.get(gang.role)!) !== undefined) gangs.isMore = true;
    return [...new Set(pieces.map(({ agentId }) => agentId))].map((agentId) => {
      const own = pieces.filter((piece) => piece.agentId === agentId);
      const resources = own.map((piece) => piece.resources).reduce((sum, part) => sum.plus(part));
      const count = own.reduce((sum, { tasks }) => sum + tasks, 0);
      const demand = demands.get(gang.role)!;
      noteOffer(
        demand,
        agentId,
        resources,
        demand.map((request) => (request === gang.request ? count : 0)),
      );
      const unavailability = state.agents.get(agentId)!.maintenance?.unavailability ?? null;
      return { frameworkId: gang.framework.id, role: gang.role, agentId, resources, unavailability, gang: number };
    });
  });
}

/** After a run: incomplete gangs wait again, except the one that gathers. */
export function returnPieces(state: OracleState): void {
  for (const gang of state.gangs.queue) if (gang.value !== null && gang.timer === null) stop(state, gang);
  const isAnyDue = state.gangs.queue.some(({ isDue, framework, role }) => isDue && framework.wantsOffersIn(role));
  if (isAnyDue || state.gangs.isMore) state.trigger(state.agents.keys());
  state.gangs.isMore = false;
}
