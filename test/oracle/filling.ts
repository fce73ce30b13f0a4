/** Shares slots among competing requests in the order of the sorters, regardless of agents. */
import { parseResources } from '../../src/resources/parse-text.js';
import { topLevelRole } from '../../src/resources/role-name.js';
import { type Amounts, limitsMinus, minus, NOTHING } from './amounts.js';
import type { OracleRequest } from './demand.js';
import type { OracleFramework } from './framework.js';
import type { Slots } from './slots.js';
import type { OracleState } from './state.js';

export interface Client {
  readonly framework: OracleFramework;
  readonly role: string;
}

/** The part of a cycle that competing clients need. */
export interface Cycle {
  readonly state: OracleState;
  readonly divisible: readonly Client[];
  readonly availableHeadroom: Amounts;
  consumedBy(role: string): Amounts;
  surplusOf(name: string): number;
  openRequests(client: Client): OracleRequest[];
  allWaiting(salt: number): Client[];
}

interface Pool {
  readonly slots: Slots;
  readonly free: number;
  readonly stage: number;
  readonly salt: number;
}

interface Step {
  readonly client: Client;
  readonly request: OracleRequest;
  readonly tasks: number;
}

/** The sorters keep allocations by agent. No agent has this ID. */
const POOL_ID = '';

function scalarsOf({ state }: Cycle, { resources }: OracleRequest): [string, number][] {
  return [...resources].filter(([name]) => state.roleSorter.totals.has(name));
}

/** How many tasks fit if each scalar has this room. */
export function timesIn(cycle: Cycle, request: OracleRequest, room: (name: string) => number): number {
  return Math.floor(Math.min(...scalarsOf(cycle, request).map(([name, amount]) => room(name) / amount)));
}

/** Each task counts as a grant. */
function addToSorters(cycle: Cycle, { client, request, tasks }: Step, sign: 1 | -1): void {
  const { state } = cycle;
  const parts = scalarsOf(cycle, request).map(([name, amount]) => `${name}:${(tasks * amount) / 1000}`);
  const resources = parseResources(parts.join(';'));

  const leaves = [state.roleSorter.leaf(client.role), state.frameworkSorter(client.role).leaf(client.framework.id)];
  for (const node of leaves.flatMap((leaf) => leaf.upwards)) {
    const held = node.heldOn(POOL_ID);
    node.hold(POOL_ID, sign > 0 ? held.plus(resources) : held.minus(resources));
    node.grants += sign * tasks;
  }
}

class Filling {
  readonly steps = new Set<Step>();
  private draws = 0;

  constructor(
    private readonly cycle: Cycle,
    private readonly competitors: readonly Client[],
    private readonly pool: Pool,
  ) {}

  allowanceOf(request: OracleRequest): number {
    return this.sumOverTasks((step) => Number(step.request === request));
  }

  /** Books steps of so many slots until one does not fit. Returns the last step of each client. */
  round(size: number): Step[] {
    const { cycle } = this;
    const { slots, stage, salt } = this.pool;
    const lastSteps = new Map<Client, Step>();
    let members = this.competitors.filter(({ role }) => stage === 2 || this.guaranteed(role).size > 0);

    for (let n = 1024 * members.length; n > 0; n--) {
      const order = cycle.allWaiting((salt + ++this.draws) | 0);
      const client = order.find((one) => members.includes(one) && this.nextRequest(one) !== undefined);
      if (client === undefined) break;

      const request = this.nextRequest(client)!;
      const top = topLevelRole(client.role);
      const asked = Math.min(
        request.wanted - this.allowanceOf(request),
        Math.floor(size / slots.perTask(request)) || 1,
      );
      const tasks = Math.min(asked, this.withinQuota(top, request));
      if (tasks > this.withinCluster(top, request)) break;
      if (tasks < asked) members = members.filter(({ role }) => topLevelRole(role) !== top);
      if (tasks === 0) continue;

      const step = { client, request, tasks };
      this.steps.add(step);
      lastSteps.set(client, step);
      addToSorters(cycle, step, 1);
    }
    return [...lastSteps.values()];
  }

  takeBack(steps: readonly Step[]): void {
    for (const step of steps) {
      this.steps.delete(step);
      addToSorters(this.cycle, step, -1);
    }
  }

  private nextRequest(client: Client): OracleRequest | undefined {
    return this.cycle.openRequests(client).find((request) => this.allowanceOf(request) < request.wanted);
  }

  private guaranteed(role: string): Amounts {
    const { cycle } = this;
    return this.pool.stage === 1 ? minus(cycle.state.roleTree.quota(role).guarantees, cycle.consumedBy(role)) : NOTHING;
  }

  private withinQuota(top: string, request: OracleRequest): number {
    const { cycle } = this;
    const limits = limitsMinus(cycle.state.roleTree.quota(top).limits, cycle.consumedBy(top));
    return timesIn(cycle, request, (name) => {
      const quota = this.guaranteed(top).get(name) ?? limits.get(name) ?? Infinity;
      return quota - this.booked(name, (other) => other === top);
    });
  }

  private withinCluster(top: string, request: OracleRequest): number {
    const { slots, free } = this.pool;
    const freeSlots = free - this.sumOverTasks((step) => slots.perTask(step.request));
    const withinSurplus = timesIn(this.cycle, request, (name) => {
      const needsSurplus = (role: string): boolean => !this.guaranteed(role).has(name);
      return needsSurplus(top) ? this.cycle.surplusOf(name) - this.booked(name, needsSurplus) : Infinity;
    });
    return Math.min(freeSlots / slots.perTask(request), withinSurplus);
  }

  private booked(name: string, counts: (topRole: string) => boolean): number {
    return this.sumOverTasks(({ client, request }) =>
      counts(topLevelRole(client.role)) ? (request.resources.get(name) ?? 0) : 0,
    );
  }

  private sumOverTasks(each: (step: Step) => number): number {
    return [...this.steps].reduce((sum, step) => sum + step.tasks * each(step), 0);
  }
}

/** The allowances of the requests that get any. */
export function fill(cycle: Cycle, competitors: readonly Client[], pool: Pool): Map<OracleRequest, number> {
  const { roleSorter, frameworkSorter } = cycle.state.settings;
  const parts = Math.max(competitors.length, [roleSorter, frameworkSorter].includes('random') ? 256 : 1);
  const filling = new Filling(cycle, competitors, pool);
  for (let size = Math.floor(pool.free / parts); size > 1; size = Math.floor(size / 4)) {
    filling.takeBack(filling.round(size));
  }
  filling.round(1);

  const steps = [...filling.steps];
  const allowances = new Map(steps.map(({ request }) => [request, filling.allowanceOf(request)]));
  filling.takeBack(steps);
  return allowances;
}
