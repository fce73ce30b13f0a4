/** Stated demand: the tasks that a framework waits for in a role, counted one by one. */
import { compileRoleConstraints, type ConstrainedAgent } from '../../src/allocator/filters/offer-constraints.js';
import { type Lot, makeLot } from '../../src/resources/lot.js';
import { Resources } from '../../src/resources/resources.js';
import type { Amounts } from './amounts.js';
import { countMilli } from './chop.js';
import type { DemandRequest } from './types.js';

export type Agent = ConstrainedAgent & { readonly id: string };

export interface OracleRequest {
  readonly resources: Amounts;
  readonly count: number;
  readonly excludes: (agent: Agent) => boolean;
  readonly gang: boolean;
  readonly near: string | undefined;
  readonly priority: number;
  /** Tasks still to be offered. */
  wanted: number;
  /** How many more tasks are offered than wait. */
  surplus: number;
  readonly id: string | undefined;
  /** As stated, without the count. */
  readonly fields: Omit<DemandRequest, 'count'>;
}

export type OracleDemand = readonly OracleRequest[];

export function demandOf(requests: readonly DemandRequest[]): OracleDemand {
  return requests.map(({ count, ...fields }) => {
    const { resources, constraints, agentId, gang = false, near, priority = 0, id } = fields;
    const violates = constraints === undefined ? () => false : compileRoleConstraints(constraints, 'constraints');
    const excludes = (agent: Agent): boolean => (agentId ?? agent.id) !== agent.id || violates(agent);
    return { resources, count, excludes, gang, near, priority, wanted: count, surplus: 0, id, fields };
  });
}

export function firstUnmet(demand: OracleDemand): OracleRequest | undefined {
  return demand.find(({ wanted }) => wanted > 0);
}

/** The request of a gang that collects tasks, and the value of the attribute `near` on which it does. */
export interface Collecting {
  readonly request: OracleRequest;
  readonly value: string;
}

/** The tasks of each request with this priority that may be offered now, on the agent if there is one. */
export function openTasks(
  demand: OracleDemand,
  agent: ConstrainedAgent | null,
  gang: Collecting | null,
  priority: number,
): number[] {
  // A complete gang still collects until the end of the run.
  const gangAt = demand.findIndex((request) => {
    return request === gang?.request || (request.gang && request.wanted > 0);
  });
  return demand.map((request, i) => {
    if (request.priority !== priority) return 0;
    if (gangAt < 0 || i < gangAt) return request.wanted;
    if (gang?.request !== request) return 0;
    return agent === null || attributeOf(agent, request.near) === gang.value ? request.wanted : 0;
  });
}

/** The value of an attribute as text; null if there is none. Without a name all agents are alike. */
export function attributeOf({ attributes }: ConstrainedAgent, name: string | undefined): string | null {
  if (name === undefined) return '';
  const attribute = attributes.find((one) => one.name === name);
  if (attribute === undefined) return null;
  if (attribute.type === 'TEXT') return attribute.text;
  return attribute.type === 'SCALAR' ? String(attribute.value) : attribute.ranges.join();
}

/** How many tasks of the request fit, at most the wanted ones. */
export function tasksIn(request: OracleRequest, resources: Resources): number {
  return take([request], undefined, resources, () => request.wanted).tasks[0]!;
}

/** Lots that are interchangeable with plain amounts, and can be divided. */
export function isForTasks({ descriptor }: Lot): boolean {
  return !descriptor.revocable && !descriptor.shared && descriptor.disk === null && descriptor.providerId === null;
}

/**
 * Takes the resources of one task after the other, request by request: at most `limit` of each that suits the agent.
 * Returns the numbers of tasks, and what they need together.
 */
export function take(
  demand: OracleDemand,
  agent: Agent | undefined,
  resources: Resources,
  limit: (request: OracleRequest, place: number) => number,
): { readonly tasks: number[]; readonly needed: Map<string, number> } {
  const left = new Map<string, number>();
  for (const lot of resources.lots.filter(isForTasks)) {
    left.set(lot.descriptor.name, (left.get(lot.descriptor.name) ?? 0) + countMilli(lot));
  }
  const needed = new Map<string, number>();
  const tasks = demand.map((request, place) => {
    let count = 0;
    const fits = (): boolean => [...request.resources].every(([name, amount]) => (left.get(name) ?? 0) >= amount);
    while ((agent === undefined || !request.excludes(agent)) && count < limit(request, place) && fits()) {
      for (const [name, amount] of request.resources) {
        left.set(name, left.get(name)! - amount);
        needed.set(name, (needed.get(name) ?? 0) + amount);
      }
      count++;
    }
    return count;
  });
  return { tasks, needed };
}

/** The first items of ranges or of a set. */
function firstItems({ descriptor, amountMilli, ranges, items }: Lot, count: number): Lot {
  const taken: number[] = [];
  for (let i = 0, missing = count; i < ranges.length && missing > 0; i += 2) {
    const length = Math.min(missing, ranges[i + 1]! - ranges[i]! + 1);
    taken.push(ranges[i]!, ranges[i]! + length - 1);
    missing -= length;
  }
  return makeLot(descriptor, amountMilli, taken, items.slice(0, count), 1);
}

/** The part of an offer that the open tasks need. Ranges and sets are whole, unless `dividesItems`. */
export function cutToDemand(
  demand: OracleDemand,
  open: readonly number[],
  agent: Agent,
  resources: Resources,
  dividesItems = false,
): { readonly tasks: number[]; readonly part: Resources } {
  const { tasks, needed } = take(demand, agent, resources, (_, place) => open[place]!);
  const usable = resources.lots.filter(isForTasks);
  const inOrder = [...usable.filter((lot) => !lot.descriptor.plain), ...usable.filter((lot) => lot.descriptor.plain)];
  const part: Lot[] = [];
  for (const lot of inOrder) {
    const { name, type } = lot.descriptor;
    const missing = needed.get(name) ?? 0;
    if (missing <= 0) continue;
    const amountMilli = Math.min(missing, lot.amountMilli);
    if (type === 'SCALAR') part.push(makeLot(lot.descriptor, amountMilli, [], [], 1));
    else part.push(dividesItems ? firstItems(lot, missing / 1000) : lot);
    needed.set(name, missing - (type === 'SCALAR' ? amountMilli : countMilli(lot)));
  }
  return { tasks, part: Resources.of(part) };
}
