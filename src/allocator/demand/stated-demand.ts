/**
 * What a framework waits for in a role: the stated requests, and those that no agent could meet even if the cluster
 * were idle, with what the agents have instead. Nothing here decides on offers: a request is kept, because suitable
 * agents may join.
 */
import type { Quantities } from '../../resources/quantities.js';
import { amountsFor } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { attributeValue } from '../filters/exclusion-masks.js';
import { countTasks, requestsOf, stateOf } from './demand.js';
import type { Client, DemandRequest, DemandState, RequestRecord } from '../model.js';
import type { AllocatorState } from '../state.js';

export interface UnmetRequest {
  /** The index of the request in the role's demand. */
  readonly index: number;
  readonly request: DemandRequest;
  /** The number of agents that the request's constraints allow. */
  readonly agents: number;
  /** The largest amount of each requested resource on any allowed agent, in thousandths. */
  readonly most: Quantities;
  /**
   * How many of the tasks fit at the same time. With `near`, this is the count for the best value of that attribute.
   */
  readonly room: number;
  /** Whether all allowed agents lack the attribute that `near` names. */
  readonly lacksNear: boolean;
}

export interface Feasibility {
  readonly unmet: readonly UnmetRequest[];
  /** An agent that can run one of the tasks. */
  readonly example: string | null;
}

export interface StatedDemand {
  /** The stated requests, or null if the framework states no demand. */
  readonly requests: readonly DemandState[] | null;
  /** Whether this agent, if it were idle, could run a task of each request. False for gangs, which need more agents. */
  canRunOn(agentId: string): boolean;
  /** Compares the requests with all agents. */
  compare(): Feasibility;
}

/** Limits the comparisons of requests with agents in one check, to bound its time. Further requests are not checked. */
const MAX_COMPARISONS = 100_000;

interface Check {
  readonly index: number;
  readonly request: RequestRecord;
  readonly most: Map<string, number>;
  /** Tasks that fit on an agent, by its amounts. */
  readonly tasks: Map<Quantities, number>;
  /** Tasks that fit, by the value of the attribute `near`. */
  readonly rooms: Map<string, number>;
  agents: number;
  /** Whether an allowed agent has the attribute that `near` names. Without `near`, any allowed agent counts. */
  hasPlace: boolean;
  isMet: boolean;
}

/** Returns a client's demand. `id` selects one request of a job queue, which may have a hundred thousand. */
export function demandIn(state: AllocatorState, client: Client, id?: string): StatedDemand {
  const requests = requestsOf(state, client, id);
  return {
    requests: requests?.map(stateOf) ?? null,
    canRunOn: (agentId) => canRunAll(client, state.agents.get(agentId)),
    compare: () => checkFeasibility(state, client.role.name, requests ?? []),
  };
}

/** Describes why the idle cluster cannot meet a request with at most `maxPerAgent` tasks per agent; null if it can. */
export function compareRequest(
  state: AllocatorState,
  role: string,
  request: RequestRecord,
  maxPerAgent = Infinity,
): UnmetRequest | null {
  return checkFeasibility(state, role, [request], maxPerAgent).unmet[0] ?? null;
}

function canRunAll({ role, demand }: Client, agent: AgentRecord | undefined): boolean {
  if (demand === null || demand.length === 0) return true;
  if (agent === undefined) return false;
  const amounts = amountsFor(agent.total.allocatableTo(role.name));
  return demand.every((request) => {
    return request.gang !== true && request.excludes?.(agent) !== true && countTasks(request, amounts, 1) > 0;
  });
}

function checkFeasibility(
  state: AllocatorState,
  role: string,
  demand: readonly RequestRecord[],
  maxPerAgent = Infinity,
): Feasibility {
  const { agents } = state;
  const most = Math.ceil(MAX_COMPARISONS / Math.max(1, agents.size));
  const checks = demand.slice(0, most).map((request, index): Check => {
    return {
      index,
      request,
      most: new Map(),
      tasks: new Map(),
      rooms: new Map(),
      agents: 0,
      hasPlace: false,
      isMet: false,
    };
  });
  let open = checks;
  let example: string | null = null;
  // Agents with equal resources share one value.
  const amountsByTotal = new Map<AgentRecord['total'], Quantities>();
  for (const agent of agents.values()) {
    if (open.length === 0) break;
    let amounts = amountsByTotal.get(agent.total);
    if (amounts === undefined) amountsByTotal.set(agent.total, (amounts = amountsFor(agent.total.allocatableTo(role))));
    for (const check of open) if (compare(check, agent, amounts, maxPerAgent)) example = agent.id;
    if (open.some(({ isMet }) => isMet)) open = open.filter(({ isMet }) => !isMet);
  }
  const unmet = open.map(({ index, request, agents: admitted, most: largest, rooms, hasPlace }): UnmetRequest => {
    const room = Math.max(0, ...rooms.values());
    return { index, request, agents: admitted, most: largest, room, lacksNear: !hasPlace };
  });
  return { unmet, example };
}

/** Adds an agent to a check; returns whether it can run a task of the request. */
function compare(check: Check, agent: AgentRecord, amounts: Quantities, maxPerAgent: number): boolean {
  const { request, most, tasks, rooms } = check;
  if (request.excludes?.(agent) === true) return false;
  check.agents++;
  let room = tasks.get(amounts);
  if (room === undefined) {
    for (const name of request.resources.keys()) most.set(name, Math.max(most.get(name) ?? 0, amounts.get(name) ?? 0));
    tasks.set(amounts, (room = countTasks(request, amounts, Math.min(request.count, maxPerAgent))));
  }
  const place = request.near === undefined ? '' : attributeValue(agent, request.near);
  check.hasPlace ||= place !== null;
  if (place === null || room === 0) return false;
  const all = (rooms.get(place) ?? 0) + room;
  rooms.set(place, all);
  check.isMet = all >= (request.gang === true ? request.count : 1);
  return true;
}
