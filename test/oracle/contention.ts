/** Decides for each agent of a stage whether the clients with stated demand get it task by task. */
import type { Lot } from '../../src/resources/lot.js';
import { topLevelRole } from '../../src/resources/role-name.js';
import type { OracleAgent } from './agent.js';
import { type Amounts, minus, plus } from './amounts.js';
import { countMilli } from './chop.js';
import { isForTasks, type OracleRequest } from './demand.js';
import type { OracleFramework } from './framework.js';
import { canReceiveAgent, lacksCapability } from './rules.js';
import type { OracleState } from './state.js';

export interface Client {
  readonly framework: OracleFramework;
  readonly role: string;
}

/** The part of a cycle used here. */
interface Cycle {
  readonly state: OracleState;
  readonly divisible: readonly Client[];
  readonly requiredHeadroom: Amounts;
  readonly availableHeadroom: Amounts;
  consumedBy(role: string): Amounts;
  openTasks(client: Client, agent: null): number[];
}

function sum(values: readonly number[]): number {
  return values.reduce((a, b) => a + b, 0);
}

export class Contention {
  private competitors: Client[] = [];
  private supply: 'enough' | 'short' | 'contended' = 'enough';
  /** The largest need of each resource among the tasks of the competitors. */
  private readonly slot = new Map<string, number>();
  private freeSlots = 0;

  constructor(
    private readonly cycle: Cycle,
    private readonly stage: number,
  ) {}

  /** `wouldTake`: whether a client would get a grant on the agent if it were the first in a stage. */
  mustDivide(agent: OracleAgent, wouldTake: (client: Client, stage: number) => boolean): boolean {
    const waiting = this.cycle.divisible.filter((client) => this.tasksOf([client]) > 0);
    if (waiting.length < 2 || !waiting.some((client) => wouldTake(client, this.stage))) return false;
    if (this.supply === 'contended') return true;

    const known = this.competitors;
    const now = waiting.filter((one) => known.includes(one) || wouldTake(one, this.stage) || wouldTake(one, 2));
    if (now.some((client) => !known.includes(client))) {
      this.competitors = now;
      this.supply = this.assess();
    }

    if (this.supply === 'short') {
      const slots = this.slotsIn(agent.available.lots);
      this.freeSlots -= slots;
      if (this.freeSlots < slots * this.stride()) this.supply = 'contended';
    }
    return this.supply === 'contended';
  }

  private requestsOf(clients: readonly Client[]): OracleRequest[] {
    return clients.flatMap((client) => {
      const open = this.cycle.openTasks(client, null);
      return client.framework.demands.get(client.role)!.filter((_, i) => open[i]! > 0);
    });
  }

  private tasksOf(clients: readonly Client[]): number {
    return sum(this.requestsOf(clients).map(({ wanted }) => wanted));
  }

  private assess(): typeof this.supply {
    const { competitors, cycle, slot } = this;
    if (competitors.length < 2) return 'enough';

    slot.clear();
    for (const { resources } of this.requestsOf(competitors)) {
      for (const [name, amount] of resources) slot.set(name, Math.max(amount, slot.get(name) ?? 0));
    }
    const scalars = [...slot].filter(([name]) => cycle.state.roleSorter.totals.has(name));
    if (scalars.some(([name, size]) => this.exceedsQuota(name, size))) return 'contended';

    const agents = cycle.state.agentsInOrder().filter((agent) => this.suitsAll(agent));
    this.freeSlots = sum(agents.map(({ available }) => this.slotsIn(available.unreserved().lots)));
    if (this.freeSlots >= this.tasksOf(competitors)) return 'enough';
    return this.stage === 2 && this.areAlike() ? 'short' : 'contended';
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

    const surplus = minus(cycle.availableHeadroom, cycle.requiredHeadroom).get(name) ?? 0;
    return cycle.requiredHeadroom.size > 0 && beyondGuarantees > surplus;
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

  private slotsIn(lots: readonly Lot[]): number {
    const counts = [...this.slot].map(([name, size]) => {
      const usable = lots.filter((lot) => isForTasks(lot) && lot.descriptor.name === name);
      return Math.floor(sum(usable.map(countMilli)) / size);
    });
    return Math.min(...counts);
  }

  /** Equal tasks, sibling roles, and no other dominant resource than that of a task. */
  private areAlike(): boolean {
    const { competitors, slot } = this;
    const { state } = this.cycle;
    if (this.requestsOf(competitors).some(({ resources }) => minus(slot, resources).size > 0)) return false;

    const roles = competitors.map(({ role }) => state.roleSorter.leaf(role));
    if (roles.some(({ parent }) => parent !== roles[0]!.parent)) return false;

    const frameworks = competitors.map(({ framework, role }) => state.frameworkSorter(role).leaf(framework.id));
    const share = (amounts: Amounts): number => state.roleSorter.largestFraction(amounts);
    return [...roles, ...frameworks].every(
      ({ quantities }) => share(plus(quantities, slot)) - share(quantities) > 0.999999 * share(slot),
    );
  }

  private stride(): number {
    const { roleSorter } = this.cycle.state;
    const roles = [...new Set(this.competitors.map(({ role }) => role))];
    const weights = roles.map((role) => roleSorter.weightOf(roleSorter.leaf(role)));
    const clients = roles.map((name) => this.competitors.filter(({ role }) => role === name).length);
    return roles.length * Math.max(...weights) * Math.max(...clients.map((count, i) => count / weights[i]!));
  }
}
