/**
 * One allocation cycle over the candidate agents.
 *
 * Stage 1 allocates to roles with unmet guarantees, stage 2 the rest to all roles. Roles are sorted once per agent, and
 * frameworks once per role; grants only affect later orders.
 */
import { drawSalt, nameSalt, stageSalt } from '../../src/base/mix32.js';
import { Resources } from '../../src/resources/resources.js';
import { isSelfOrAncestor, topLevelRole } from '../../src/resources/role-name.js';
import type { OracleAgent } from './agent.js';
import { shuffledAgents } from './agent-order.js';
import { limitsMinus, minus, NOTHING, plus, type Amounts } from './amounts.js';
import { cutToLimits, cutToQuantities } from './chop.js';
import { cutToDemand, firstUnmet, openTasks } from './demand.js';
import type { OracleFramework } from './framework.js';
import { collecting, gangOf, refresh } from './gangs.js';
import { isDefaultQuota } from './role-tree.js';
import { canReceiveAgent, isAllocatable, isFiltered, lacksCapability, strip } from './rules.js';
import type { OracleState } from './state.js';
import type { Offer } from './types.js';
import type { Situation } from './witness.js';

/** The state of a cycle. */
class Cycle {
  readonly offers: Offer[] = [];
  grants = 0;
  /** Quota consumption of top-level roles, including their subroles. */
  readonly consumed = new Map<string, Amounts>();
  /** The sum of unmet guarantees. */
  requiredHeadroom: Amounts = NOTHING;
  availableHeadroom: Amounts;
  /** The priority of each framework by role, at the start. */
  private readonly priorities = new Map<string, number>();
  /** Shared resources offered in this cycle, by agent: each is offered once. */
  readonly sharedOffered = new Map<string, Resources>();

  constructor(readonly state: OracleState) {
    for (const role of state.roleTree.roles().filter((name) => topLevelRole(name) === name)) {
      const quota = state.roleTree.quota(role);
      if (isDefaultQuota(quota)) continue;
      this.consumed.set(role, quotaConsumption(state, role));
      this.requiredHeadroom = plus(this.requiredHeadroom, minus(quota.guarantees, this.consumedBy(role)));
    }
    this.availableHeadroom = state.availableHeadroom();
    for (const { id, demands } of state.frameworks.values()) {
      for (const [role, demand] of demands) this.priorities.set(`${role} ${id}`, firstUnmet(demand)?.priority ?? 0);
    }
  }

  priorityOf(role: string, frameworkId: string): number {
    return this.priorities.get(`${role} ${frameworkId}`) ?? 0;
  }

  /** Whether a framework has met all its requests of the highest priority, and others wait. */
  get isLowerOpen(): boolean {
    return [...this.state.frameworks.values()].some(({ id, demands }) =>
      [...demands].some(([role, demand]) => {
        const next = firstUnmet(demand);
        return next !== undefined && next.priority !== this.priorityOf(role, id);
      }),
    );
  }

  /** The frameworks of a role in the order of its sorter, the highest priorities first. */
  frameworksOf(role: string, salt: number): string[] {
    const order = this.state.frameworkSorter(role).sort(salt);
    if (this.state.settings.frameworkSorter === 'random') return order;
    const sorted = [...order].sort((a, b) => this.priorityOf(role, b) - this.priorityOf(role, a));
    if (sorted.some((id, i) => id !== order[i])) this.state.note('priority before share');
    return sorted;
  }

  consumedBy(role: string): Amounts {
    return this.consumed.get(role) ?? NOTHING;
  }

  consume(topRole: string, amounts: Amounts): void {
    if (this.consumed.has(topRole)) this.consumed.set(topRole, plus(this.consumedBy(topRole), amounts));
    this.availableHeadroom = minus(this.availableHeadroom, amounts);
  }

  /** The resources of the agent that are available to the role. */
  availableTo(role: string, agent: OracleAgent): Resources {
    const available = agent.available.allocatableTo(role);
    const left = available.minus(this.sharedOffered.get(agent.id) ?? Resources.EMPTY);
    if (!left.equals(available)) this.state.note('shared volume not offered twice in a run');
    return left;
  }

  /** Cuts to the surplus above the headroom. */
  cutToSurplus(resources: Resources): Resources {
    if (this.requiredHeadroom.size === 0) return resources;
    const cut = cutToQuantities(resources, minus(this.availableHeadroom, this.requiredHeadroom));
    if (!cut.equals(resources)) this.state.note('headroom held back');
    return cut;
  }

  /** Cuts to the remaining limits of the top-level role. */
  cutToLimits(resources: Resources, role: string, limits: Amounts): Resources {
    const cut = cutToLimits(resources, limits);
    if (cut.equals(resources)) return cut;
    this.state.note('cut to a limit');
    if (role.includes('/')) this.state.note('limit binds a role below');
    if (notDivided(resources.minus(cut))) this.state.note('indivisible passed over');
    return cut;
  }

  /**
   * Records the grant of all tasks in it. Several grants of an agent to a framework in a role become one offer. A gang
   * keeps its grants.
   */
  grant(framework: OracleFramework, role: string, agent: OracleAgent, { toOffer, tasks }: Choice): void {
    const resources = toOffer;
    framework.demands.get(role)?.forEach((request, i) => (request.wanted -= tasks[i]!));
    const shareable = resources.sharedOnly();
    if (shareable.lots.some((lot) => agent.held.contains(Resources.of([lot])))) {
      this.state.note('shared volume offered while held');
    }
    this.state.give(agent, framework.id, role, resources);
    this.state.windows.take(framework, role);
    this.grants++;
    const shared = this.sharedOffered.get(agent.id) ?? Resources.EMPTY;
    this.sharedOffered.set(agent.id, shared.plus(shareable));
    const gang = gangOf(this.state, framework, role);
    if (gang !== undefined && gang.value !== null) {
      gang.pieces.push({ agentId: agent.id, resources, tasks: tasks.reduce((sum, count) => sum + count) });
      return;
    }
    refresh(this.state, framework, role);
    const earlier = this.offers.findIndex(
      (offer) => offer.frameworkId === framework.id && offer.role === role && offer.agentId === agent.id,
    );
    const before = this.offers[earlier]?.resources ?? Resources.EMPTY;
    const offer: Offer = {
      frameworkId: framework.id,
      role,
      agentId: agent.id,
      resources: before.plus(resources),
      unavailability: agent.maintenance?.unavailability ?? null,
    };
    if (offer.unavailability !== null) this.state.note('offer with unavailability');
    if (earlier < 0) this.offers.push(offer);
    else this.offers[earlier] = offer;
  }
}

/** Whether the framework states a demand in the role, but no task may be offered now. */
function isMet(cycle: Cycle, framework: OracleFramework, role: string): boolean {
  const demand = framework.demands.get(role);
  if (demand === undefined) return false;
  const priority = cycle.priorityOf(role, framework.id);
  return openTasks(demand, null, collecting(cycle.state, framework, role), priority).every((open) => open === 0);
}

function notDivided(resources: Resources): boolean {
  return resources.lots.some(({ descriptor }) => !descriptor.divisible);
}

/**
 * The quota consumption of a role: all reservations for it and its subroles, and their other non-revocable allocated
 * scalars.
 */
function quotaConsumption(state: OracleState, topRole: string): Amounts {
  let consumed = state.roleTree.reservationQuantities(topRole);
  for (const agent of state.agentsInOrder()) {
    const held = agent.holdings
      .filter(({ frameworkId, role }) => state.frameworks.has(frameworkId) && isSelfOrAncestor(topRole, role))
      .reduce((sum, { resources }) => sum.plus(resources), Resources.EMPTY);
    consumed = plus(consumed, held.unreserved().nonRevocable().scalarQuantities());
  }
  return consumed;
}

/** Runs the cycle: the offers in the order of their first grants. */
export function allocationCycle(state: OracleState): { readonly offers: Offer[]; readonly isCutShort: boolean } {
  const cycle = new Cycle(state);
  for (const stage of [1, 2]) {
    const salt = stageSalt(state.settings.seed, state.runs, stage);
    for (const agent of agentsToVisit(state, salt)) {
      if (cycle.grants >= state.settings.offersPerRun) break;
      for (const role of state.roleSorter.sort(drawSalt(salt, agent.ordinal, 0))) {
        if (stage === 1 && !wantsGuarantees(cycle, role)) continue;
        if (agent.available.isEmpty) break;
        if (!agent.total.contains(agent.held.nonShared())) state.note('more held than there is');
        const frameworks = cycle.frameworksOf(role, drawSalt(salt, agent.ordinal, nameSalt(role)));
        for (const frameworkId of frameworks) {
          const framework = state.frameworks.get(frameworkId)!;
          if (!state.windows.hasRoom(framework, role)) {
            state.note('client without room passed over');
            continue;
          }
          if (isMet(cycle, framework, role)) {
            state.note('client with met demand passed over');
            continue;
          }
          if (stage === 1) offerForGuarantees(cycle, framework, role, agent);
          else offerTheRest(cycle, framework, role, agent);
        }
      }
    }
  }
  if (cycle.isLowerOpen) state.gangs.isMore = true;
  return { offers: cycle.offers, isCutShort: cycle.grants >= state.settings.offersPerRun };
}

/** Offerable candidates in the order of the stage. */
function agentsToVisit(state: OracleState, salt: number): OracleAgent[] {
  return shuffledAgents(state, salt)
    .filter((agent) => state.candidates.has(agent.id))
    .filter((agent) => {
      if (!agent.activated) state.note('agent deactivated');
      return agent.activated;
    })
    .filter((agent) => {
      const listed = state.isWhitelisted(agent);
      if (!listed) state.note('agent not whitelisted');
      return listed;
    });
}

/** The unmet guarantees of the role. */
function unmetGuarantees(cycle: Cycle, role: string): Amounts {
  return minus(cycle.state.roleTree.quota(role).guarantees, cycle.consumedBy(role));
}

function wantsGuarantees(cycle: Cycle, role: string): boolean {
  return unmetGuarantees(cycle, role).size > 0;
}

/**
 * The common first step of both stages: the resources that the framework may be offered in the role; empty if there are
 * none.
 */
function offerable(cycle: Cycle, framework: OracleFramework, role: string, agent: OracleAgent): Resources {
  const { state } = cycle;
  const nothingBut = (situation: Situation): Resources => {
    state.note(situation);
    return Resources.EMPTY;
  };
  if (framework.excludes(role, agent)) return nothingBut('constraint excludes agent');
  const available = cycle.availableTo(role, agent);
  if (!isAllocatable(state.settings, available, role, framework)) {
    return nothingBut(framework.minimumFor(role) === undefined ? 'too little' : 'too little for the framework alone');
  }
  if (!canReceiveAgent(state.settings, framework, agent)) return nothingBut('gpus or region bar framework');
  const readable = strip(available, framework);
  if (!readable.equals(available)) state.note('lots left out that cannot be read');
  return readable;
}

/** What is offered of the resources: all, or what the stated demand needs. */
interface Choice {
  readonly toOffer: Resources;
  /** The number of tasks for each request; empty without demand. */
  readonly tasks: readonly number[];
}

/** Null if nothing may be offered. */
function choose(
  cycle: Cycle,
  framework: OracleFramework,
  role: string,
  agent: OracleAgent,
  resources: Resources,
): Choice | null {
  const { state } = cycle;
  if (!isAllocatable(state.settings, resources, role, framework)) return null;
  if (lacksCapability(framework, role, agent)) {
    state.note('agent lacks a capability');
    return null;
  }
  const choice = chooseTasks(cycle, framework, role, agent, resources);
  if (choice === null || !isFiltered(framework, role, agent, choice.toOffer)) return choice;
  state.note('stopped by a filter');
  return null;
}

function chooseTasks(
  cycle: Cycle,
  framework: OracleFramework,
  role: string,
  agent: OracleAgent,
  resources: Resources,
): Choice | null {
  const { state } = cycle;
  const demand = framework.demands.get(role);
  if (demand === undefined) return { toOffer: resources, tasks: [] };
  const open = openTasks(demand, agent, collecting(state, framework, role), cycle.priorityOf(role, framework.id));
  const { tasks, part } = cutToDemand(demand, open, agent, resources);
  if (part.isEmpty) {
    state.note('too little for a demand');
    return null;
  }
  if (!part.equals(resources)) state.note('offer cut to a demand');
  return { toOffer: part, tasks };
}

/** Scalars under quota. Everything else is offered whole. */
function chargeable(resources: Resources): Resources {
  return resources
    .filter(({ descriptor }) => descriptor.type === 'SCALAR')
    .unreserved()
    .nonRevocable();
}

/** Stage 1: only if the agent has resources for an unmet guarantee of the role, a top-level role. */
function offerForGuarantees(cycle: Cycle, framework: OracleFramework, role: string, agent: OracleAgent): void {
  const unmet = unmetGuarantees(cycle, role);
  const available = offerable(cycle, framework, role, agent);
  const scalars = chargeable(available);
  const guaranteed = cutToQuantities(scalars, unmet);
  if (guaranteed.isEmpty) return;

  const limits = cycle.state.roleTree.quota(role).limits;
  const limitsLeft = limitsMinus(limitsMinus(limits, cycle.consumedBy(role)), guaranteed.scalarQuantities());
  const additional = cycle.cutToSurplus(cycle.cutToLimits(scalars.minus(guaranteed), role, limitsLeft));
  const all = available.minus(scalars).plus(guaranteed).plus(additional);
  const choice = choose(cycle, framework, role, agent, all);
  if (choice === null) return;
  const offeredScalars = chargeable(choice.toOffer);
  const progress = cutToQuantities(offeredScalars, guaranteed.scalarQuantities());
  if (progress.isEmpty) return;

  cycle.state.note('guarantee served');
  if (!guaranteed.equals(scalars)) cycle.state.note('guarantee cut');
  if (!additional.isEmpty) cycle.state.note('more than the guarantee in stage 1');
  cycle.grant(framework, role, agent, choice);
  cycle.consume(role, offeredScalars.scalarQuantities());
  cycle.requiredHeadroom = minus(cycle.requiredHeadroom, progress.scalarQuantities());
}

/** Stage 2: everything, but scalars under quota only within limits and headroom. */
function offerTheRest(cycle: Cycle, framework: OracleFramework, role: string, agent: OracleAgent): void {
  const topRole = topLevelRole(role);
  const available = offerable(cycle, framework, role, agent);
  const scalars = chargeable(available);
  const limitsLeft = limitsMinus(cycle.state.roleTree.quota(topRole).limits, cycle.consumedBy(topRole));
  const additional = cycle.cutToSurplus(cycle.cutToLimits(scalars, role, limitsLeft));
  const choice = choose(cycle, framework, role, agent, available.minus(scalars).plus(additional));
  if (choice === null) return;

  cycle.grant(framework, role, agent, choice);
  cycle.consume(topRole, chargeable(choice.toOffer).scalarQuantities());
}
