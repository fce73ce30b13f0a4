/** Translates agents, holdings and quotas into the planner's numbers, and keeps them up to date. */
import type { Quantities } from '../../resources/quantities.js';
import { topLevelRole } from '../../resources/role-name.js';
import type { AgentRecord } from '../agent-record.js';
import type { Client } from '../model.js';
import type { AgentLoad, PlanQuota, Use } from '../plan/plan-model.js';
import { PlanSpace } from '../plan/plan-space.js';
import { SHORTEST_STEP_MS, TimeLine } from '../plan/time-line.js';
import { isDefaultQuota } from '../role-tree.js';
import type { AllocatorState } from '../state.js';
import { plannedAmounts } from './ends.js';
import type { Board, KnownEnd } from './table.js';

/** Nothing is planned that starts after 50 days. */
const HORIZON_MS = 2 ** 32;

/** Larger clusters have a coarser time line: 38 steps instead of 129. */
const SMALL_CLUSTER = 1000;

const NO_ENDS: readonly KnownEnd[] = [];

/** The start of the shortest step that contains a time. The time line is the same during all of it. */
export function stepStartMs(atMs: number): number {
  return Math.floor(atMs / SHORTEST_STEP_MS) * SHORTEST_STEP_MS;
}

/** A board with all running work and no request. `spare` agents follow those of the allocator, with nothing free. */
export function newBoard(state: AllocatorState, names: readonly string[], spare: readonly AgentRecord[]): Board {
  const agents = [...state.agents.values()];
  const fineness = agents.length <= SMALL_CLUSTER ? 8 : 2;
  const line = new TimeLine(stepStartMs(state.clockMs) + 1, { fineness, horizonMs: HORIZON_MS });
  line.moveTo(state.clockMs);
  const quotas = quotasOf(state, names);
  const { former } = state.plan;
  state.plan.former = null;
  const totals = state.totals.amounts();
  const board: Board = {
    space: new PlanSpace(line, names.length, agents.length + spare.length, [...quotas.values()], former),
    names,
    total: Float64Array.from(names, (name) => totals.get(name) ?? 0),
    agents: [...agents, ...spare],
    places: new Int32Array(state.agentsByIndex.length),
    quotas: new Map([...quotas.keys()].map((role, number) => [role, number])),
    vectors: new WeakMap(),
    exclusions: new Map(),
    values: new Map(),
    entries: new Map(),
    queues: new Map(),
    later: [],
    promises: [],
    promised: new Map(),
    changed: new Set(),
    fresh: new Set(),
    unsettled: new Set(),
  };
  agents.forEach(({ index }, place) => (board.places[index] = place));
  board.space.setLoads(agents.map((agent) => loadOf(state, board, agent)));
  return board;
}

/** What the quotas leave for unreserved resources. */
function quotasOf({ roleTree }: AllocatorState, names: readonly string[]): Map<string, PlanQuota> {
  const quotas = new Map<string, PlanQuota>();
  for (const { name: role, quota, reserved } of roleTree.roles()) {
    if (isDefaultQuota(quota)) continue;
    const rest = (amounts: Quantities, absent: number): Float64Array => {
      return Float64Array.from(names, (name) => Math.max(0, (amounts.get(name) ?? absent) - (reserved.get(name) ?? 0)));
    };
    quotas.set(role, { guarantees: rest(quota.guarantees, 0), limits: rest(quota.limits, Infinity) });
  }
  return quotas;
}

export function updateAgents(state: AllocatorState, board: Board): void {
  const { changedAgents } = state.plan;
  if (changedAgents.size === 0) return;
  for (const index of changedAgents) {
    const place = board.places[index]!;
    board.space.setLoad(place, loadOf(state, board, board.agents[place]!));
    board.changed.add(place);
    board.unsettled.add(place);
  }
  changedAgents.clear();
}

/** The result must not be changed. */
export function vectorOf({ names, vectors }: Board, amounts: Quantities): Float64Array {
  let vector = vectors.get(amounts);
  if (vector === undefined) {
    vector = new Float64Array(names.length);
    for (let k = 0; k < names.length; k++) vector[k] = amounts.get(names[k]!) ?? 0;
    vectors.set(amounts, vector);
  }
  return vector;
}

export function quotaOf({ quotas }: Board, { role }: Client): number | undefined {
  return quotas.size === 0 ? undefined : quotas.get(topLevelRole(role.name));
}

function loadOf({ plan, clockMs }: AllocatorState, board: Board, agent: AgentRecord): AgentLoad {
  // On an agent that has shrunk, what ends may not become free.
  const ends = agent.overcommitted ? NO_ENDS : (plan.ends.get(agent.index) ?? NO_ENDS);
  const fromMs = stepStartMs(clockMs);
  const uses = ends.map(({ client, amounts, endMs }): Use => {
    // What is late is expected to be as late again.
    const expectedMs = endMs < fromMs ? 2 * fromMs - endMs : endMs;
    return { need: vectorOf(board, amounts), count: 1, endMs: expectedMs, quota: quotaOf(board, client) };
  });
  const free = vectorOf(board, plannedAmounts(agent.available));
  return { free, uses: board.quotas.size === 0 ? uses : withQuotas(board, agent, uses) };
}

/** Each use counts against its quota in every step, so they are added up by step. The rest of a holding has no end. */
function withQuotas(board: Board, agent: AgentRecord, uses: readonly Use[]): Use[] {
  const { line } = board.space;
  const sums = new Map<number, Use>();
  const add = (need: Float64Array, sign: 1 | -1, step: number, quota: number | undefined): void => {
    const key = ((quota ?? -1) + 1) * (line.count + 1) + step;
    let sum = sums.get(key);
    if (sum === undefined) {
      sum = { need: new Float64Array(need.length), count: 1, endMs: line.startsMs[step] ?? Infinity, quota };
      sums.set(key, sum);
    }
    for (let k = 0; k < need.length; k++) sum.need[k]! += sign * need[k]!;
  };
  for (const { need, endMs, quota } of uses) {
    const step = Math.max(1, line.firstFrom(endMs));
    if (step < line.count) add(need, 1, step, quota);
  }
  for (const { need, quota } of [...sums.values()]) if (quota !== undefined) add(need, -1, line.count, quota);
  agent.holders.forEach((client, i) => {
    const quota = quotaOf(board, client);
    if (quota === undefined) return;
    add(vectorOf(board, agent.holdings[i]!.unreserved().nonRevocable().scalarQuantities()), 1, line.count, quota);
  });
  return [...sums.values()];
}
