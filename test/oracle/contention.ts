/** Decides for each agent of a stage whether the clients with stated demand get it task by task. */
import { topLevelRole } from '../../src/resources/role-name.js';
import type { OracleAgent } from './agent.js';
import { limitsMinus, minus } from './amounts.js';
import type { OracleRequest } from './demand.js';
import { type Client, type Cycle, fill, timesIn } from './filling.js';
import { canReceiveAgent, lacksCapability } from './rules.js';
import { Slots } from './slots.js';

function sum(values: readonly number[]): number {
  return values.reduce((a, b) => a + b, 0);
}

export class Contention {
  private competitors: Client[] = [];
  private supply: 'enough' | 'short' | 'contended' = 'enough';
  private slots = new Slots([]);
  /** The tasks that each request still wants when it has used up its allowance. */
  private beyondAllowance = new Map<OracleRequest, number>();
  private allowedSlots = 0;
  private fillings = 0;

  constructor(
    private readonly cycle: Cycle,
    private readonly stage: number,
    private readonly salt: number,
  ) {}

  /** `wouldTake`: whether a client would get a grant on the agent if it were the first in a stage. */
  mustDivide(agent: OracleAgent, wouldTake: (client: Client, stage: number) => boolean): boolean {
    const waiting = this.cycle.divisible.filter((client) => this.tasksOf([client]) > 0);
    if (waiting.length < 2 || !waiting.some((client) => wouldTake(client, this.stage))) return false;
    if (this.supply === 'contended') return true;

    const known = this.competitors;
    const now = waiting.filter((one) => known.includes(one) || wouldTake(one, this.stage) || wouldTake(one, 2));
    const isUsedUp = this.supply === 'short' && this.allowedSlots < this.slots.atLeastIn(agent.available);
    if (isUsedUp || now.some((client) => !known.includes(client))) {
      this.competitors = now;
      this.supply = this.assess();
    }
    if (this.supply !== 'short') return this.supply === 'contended';

    const { slots } = this;
    this.allowedSlots -= slots.atLeastIn(agent.available);
    const couldExceed = (request: OracleRequest): boolean =>
      this.allowanceOf(request) < request.wanted &&
      this.allowanceOf(request) * slots.perTask(request) < slots.atMostIn(agent.available);
    return slots.needsMix(agent) || this.requestsOf(this.competitors).some(couldExceed);
  }

  usesAllowances(agent: OracleAgent): boolean {
    return this.supply === 'short' && !this.slots.needsMix(agent);
  }

  allowanceOf(request: OracleRequest): number {
    return request.wanted - (this.beyondAllowance.get(request) ?? request.wanted);
  }

  private requestsOf(clients: readonly Client[]): OracleRequest[] {
    return clients.flatMap((client) => this.cycle.openRequests(client));
  }

  private tasksOf(clients: readonly Client[]): number {
    return sum(this.requestsOf(clients).map(({ wanted }) => wanted));
  }

  private assess(): typeof this.supply {
    const { competitors, cycle } = this;
    if (competitors.length < 2) return 'enough';

    const { totals } = cycle.state.roleSorter;
    const slots = new Slots(this.requestsOf(competitors));
    this.slots = slots;
    const isOverQuota = [...slots.size].some(([name, size]) => totals.has(name) && this.exceedsQuota(name, size));
    const doOthersWait = cycle.allWaiting(0).some((client) => !cycle.divisible.includes(client));
    if (isOverQuota && doOthersWait) return 'contended';

    const freeOn = (agent: OracleAgent): number => slots.atLeastIn(agent.available.unreserved());
    const pool = cycle.state.agentsInOrder().filter((agent) => this.suitsAll(agent) && freeOn(agent) > 0);
    const tasks = isOverQuota ? sum(competitors.map((one) => this.tasksWithinQuota(one))) : this.tasksOf(competitors);
    if (sum(pool.map(freeOn)) >= tasks) return isOverQuota ? this.share(tasks) : 'enough';

    slots.refine([...totals.keys()], cycle.availableHeadroom);
    const free = sum(pool.filter((agent) => !slots.needsMix(agent)).map(freeOn));
    const reserve = doOthersWait ? free : pool.length * (slots.mostPerTask - 1) * competitors.length;
    return this.share(Math.max(free - reserve, Math.floor(free / 2)));
  }

  private share(free: number): typeof this.supply {
    const { competitors, cycle, salt, slots, stage } = this;
    if (free < 2 * competitors.length * slots.mostPerTask || ++this.fillings > 32) return 'contended';

    const allowances = [...fill(cycle, competitors, { slots, free, stage, salt })];
    this.beyondAllowance = new Map(allowances.map(([request, tasks]) => [request, request.wanted - tasks]));
    this.allowedSlots = sum(allowances.map(([request, tasks]) => tasks * slots.perTask(request)));
    return this.allowedSlots > 0 ? 'short' : 'contended';
  }

  private tasksWithinQuota(client: Client): number {
    const { cycle } = this;
    const top = topLevelRole(client.role);
    const limits = limitsMinus(cycle.state.roleTree.quota(top).limits, cycle.consumedBy(top));
    const room = (name: string): number =>
      Math.min(limits.get(name) ?? Infinity, this.stage === 2 ? cycle.surplusOf(name) : Infinity);

    return sum(cycle.openRequests(client).map((request) => Math.min(request.wanted, timesIn(cycle, request, room))));
  }

  private exceedsQuota(name: string, size: number): boolean {
    const { competitors, cycle } = this;
    let beyondGuarantees = 0;
    for (const top of new Set(competitors.map(({ role }) => topLevelRole(role)))) {
      const { guarantees, limits } = cycle.state.roleTree.quota(top);
      const members = competitors.filter(({ role }) => topLevelRole(role) === top);
      const needed = this.tasksOf(members) * size;
      const consumed = cycle.consumedBy(top);
      if (members.length > 1 && (consumed.get(name) ?? 0) + needed > (limits.get(name) ?? Infinity)) return true;

      const unmet = this.stage === 1 ? (minus(guarantees, consumed).get(name) ?? 0) : 0;
      beyondGuarantees += needed - Math.min(unmet, this.tasksOf(members.filter(({ role }) => role === top)) * size);
    }
    return beyondGuarantees > cycle.surplusOf(name);
  }

  private suitsAll(agent: OracleAgent): boolean {
    const { state } = this.cycle;
    if (!agent.activated || !state.isWhitelisted(agent)) return false;
    if (this.requestsOf(this.competitors).some((request) => request.excludes(agent))) return false;

    return this.competitors.every(({ framework, role }) => {
      if (framework.excludes(role, agent) || lacksCapability(framework, role, agent)) return false;
      if (framework.offerFilters.some((filter) => filter.role === role && filter.agentId === agent.id)) return false;
      return canReceiveAgent(state.settings, framework, agent);
    });
  }
}
