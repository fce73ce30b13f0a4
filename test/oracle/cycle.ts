/**
 * One allocation cycle over the candidate agents.
 *
 * Stage 1 allocates to roles with unmet guarantees, stage 2 the rest to all roles. Roles are sorted once per agent, and
 * frameworks once per role; grants only affect later orders. A contended agent is first divided in a dry run. In a loaded
 * cluster with several families, a stage begins with a matching.
 */
import { drawSalt, nameSalt, stageSalt } from '../../src/base/mix32.js';
import { Resources } from '../../src/resources/resources.js';
import { isSelfOrAncestor, topLevelRole } from '../../src/resources/role-name.js';
import type { OracleAgent } from './agent.js';
import { shuffledAgents } from './agent-order.js';
import { limitsMinus, minus, NOTHING, plus, type Amounts } from './amounts.js';
import { cutToLimits, cutToQuantities } from './chop.js';
import { Contention } from './contention.js';
import { cutToDemand, firstUnmet, openTasks, type OracleRequest } from './demand.js';
import type { Client } from './filling.js';
import type { OracleFramework } from './framework.js';
import { collecting, gangOf, refresh } from './gangs.js';
import { areFamiliesInUse, Matching } from './matching.js';
import { enlargeOffer, noteOffer } from './offered.js';
import { isDefaultQuota } from './role-tree.js';
import { canReceiveAgent, isAllocatable, isFiltered, lacksCapability, strip } from './rules.js';
import type { OracleState } from './state.js';
import type { Offer } from './types.js';
import type { Situation } from './witness.js';

/** The state of a cycle. */
class Cycle {
  readonly offers: Offer[] = [];
  grants = 0;
  /** The clients that have got a grant. */
  readonly served: Client[] = [];
  /** Quota consumption of top-level roles, including their subroles. */
  consumed = new Map<string, Amounts>();
  /** The sum of unmet guarantees. */
  requiredHeadroom: Amounts = NOTHING;
  availableHeadroom: Amounts;
  /** The priority of each framework by role, at the start. */
  private readonly priorities = new Map<string, number>();
  /** Shared resources offered in this cycle, by agent: each is offered once. */
  readonly sharedOffered = new Map<string, Resources>();
  /** The active clients that state a demand, unless it is a gang that collects. */
  readonly divisible: Client[] = [];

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
    for (const framework of state.frameworks.values()) {
      for (const role of framework.demands.keys()) {
        const isGang = collecting(state, framework, role) !== null;
        if (framework.wantsOffersIn(role) && !isGang) this.divisible.push({ framework, role });
      }
    }
  }

  /** The tasks of each request that may be offered now, on the agent if there is one. */
  openTasks({ framework, role }: Client, agent: OracleAgent | null): number[] {
    const gang = collecting(this.state, framework, role);
    return openTasks(framework.demands.get(role)!, agent, gang, this.priorityOf(role, framework.id));
  }

  openRequests(client: Client): OracleRequest[] {
    const open = this.openTasks(client, null);
    return client.framework.demands.get(client.role)!.filter((_, i) => open[i]! > 0);
  }

  /** The clients of a role that wait, in the order at the start of the iteration. */
  *waitingIn(role: string, salt: number): Generator<Client> {
    const { divisible, state } = this;
    for (const frameworkId of this.frameworksOf(role, salt)) {
      const framework = state.frameworks.get(frameworkId)!;
      const client = divisible.find((one) => one.framework === framework && one.role === role) ?? { framework, role };
      const isMet = framework.demands.has(role) && this.openRequests(client).length === 0;

      if (!state.windows.hasRoom(framework, role)) state.note('client without room passed over');
      else if (isMet) state.note('client with met demand passed over');
      else yield client;
    }
  }

  allWaiting(salt: number): Client[] {
    const roles = this.state.roleSorter.sort(drawSalt(salt, 0, 0));
    return roles.flatMap((role) => [...this.waitingIn(role, drawSalt(salt, 0, nameSalt(role)))]);
  }

  /** The free amount that no guarantee needs; unlimited if all guarantees are met. */
  surplusOf(name: string): number {
    if (this.requiredHeadroom.size === 0) return Infinity;
    return minus(this.availableHeadroom, this.requiredHeadroom).get(name) ?? 0;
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

  consume(role: string, { toOffer, progress }: Choice): void {
    const topRole = topLevelRole(role);
    const amounts = chargeable(toOffer).scalarQuantities();
    if (progress.size > 0) this.state.note('guarantee served');
    if (progress.size > 0 && minus(amounts, progress).size > 0) this.state.note('more than the guarantee in stage 1');

    this.requiredHeadroom = minus(this.requiredHeadroom, progress);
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
    this.served.push({ framework, role });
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
    const demand = framework.demands.get(role);
    if (demand !== undefined) (earlier < 0 ? noteOffer : enlargeOffer)(demand, agent.id, resources, tasks);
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
  const isMatched = areFamiliesInUse(cycle);
  for (const stage of [1, 2]) {
    const salt = stageSalt(state.settings.seed, state.runs, stage);
    const kept = isMatched ? match(cycle, stage, salt) : [];

    const contention = new Contention(cycle, stage, salt);
    for (const agent of agentsToVisit(state, salt).filter((one) => !kept.includes(one))) {
      if (cycle.grants >= state.settings.offersPerRun) break;

      const wouldTake = (client: Client, at: number): boolean => choose(cycle, client, agent, at) !== null;
      const portions = contention.mustDivide(agent, wouldTake) ? divide(cycle, contention, agent, stage, salt) : null;
      for (const client of clientsInOrder(cycle, agent, stage, salt)) {
        const choice = choose(cycle, client, agent, stage, portions?.get(client));
        if (choice === null) continue;

        cycle.grant(client.framework, client.role, agent, choice);
        cycle.consume(client.role, choice);
      }
    }
  }
  for (const { framework, role } of cycle.served) framework.declinedRoles.delete(role);
  if (cycle.isLowerOpen) state.gangs.isMore = true;
  return { offers: cycle.offers, isCutShort: cycle.grants >= state.settings.offersPerRun };
}

/** Matches tasks to agents in a dry run, and grants the pieces. Returns the agents of those that fell short. */
function match(cycle: Cycle, stage: number, salt: number): OracleAgent[] {
  const { state } = cycle;
  const agents = agentsToVisit(state, salt);
  const atStart = new Map(agents.map((agent) => [agent, agent.available]));
  const dryRun = new DryRun(cycle);

  const matching = new Matching(cycle, agents, (client, agent, most, isFirst) => {
    const step = matchedStep(cycle, client, agent, stage, { most, isFirst, atStart: atStart.get(agent)! });
    if (step !== null) dryRun.book(client, agent, step);
    return step?.tasks ?? null;
  });
  const pieces = matching.run(stage, salt, (role) => stage === 2 || wantsGuarantees(cycle, role));
  dryRun.rollBack();

  const kept: OracleAgent[] = [];
  for (const { client, agent, tasks } of pieces) {
    if (cycle.grants >= state.settings.offersPerRun) break;

    const choice = choose(cycle, client, agent, stage, cycle.divisible.includes(client) ? tasks : undefined);
    const sum = (counts) => counts.reduce((all, count) => all + count, 0);
    const isShort = cycle.divisible.includes(client) && sum(choice?.tasks ?? []) < sum(tasks);
    if (isShort && !client.framework.declinedRoles.has(client.role)) kept.push(agent);
    if (choice === null) continue;

    state.note('task matched to a family');
    cycle.grant(client.framework, client.role, agent, choice);
    cycle.consume(client.role, choice);
  }
  return kept;
}

interface MatchedStep {
  /** The most tasks of each request. */
  readonly most: readonly number[];
  /** Whether the client has no earlier step on the agent. */
  readonly isFirst: boolean;
  readonly atStart: Resources;
}

function matchedStep(
  cycle: Cycle,
  client: Client,
  agent: OracleAgent,
  stage: number,
  step: MatchedStep,
): Choice | null {
  const { framework, role } = client;
  const shaped = shape(cycle, client, agent, stage);
  if (step.isFirst && !mayGet(cycle, client, agent, shaped.all)) return null;

  const demand = framework.demands.get(role);
  const open = demand === undefined ? [] : cycle.openTasks(client, agent).map((all, i) => Math.min(all, step.most[i]!));
  const { tasks, part } =
    demand === undefined
      ? { tasks: [], part: shaped.all }
      : cutToDemand(demand, open, agent, shaped.all, cycle.divisible.includes(client));
  if (part.isEmpty || (step.isFirst && isFiltered(framework, role, agent, withWholeItems(part, step.atStart))))
    return null;
  return withProgress(shaped, part.nonShared(), tasks);
}

/** Steps that are booked as grants, and taken back. */
class DryRun {
  readonly steps: (Client & { readonly agent: OracleAgent; readonly used: Resources })[] = [];
  private readonly before: Pick<Cycle, 'consumed' | 'requiredHeadroom' | 'availableHeadroom'>;

  constructor(private readonly cycle: Cycle) {
    const { consumed, requiredHeadroom, availableHeadroom } = cycle;
    this.before = { consumed, requiredHeadroom, availableHeadroom };
    cycle.consumed = new Map(consumed);
  }

  book(client: Client, agent: OracleAgent, step: Choice): void {
    this.cycle.state.give(agent, client.framework.id, client.role, step.toOffer);
    // A step of nothing but shared lots counts as a grant, too.
    if (step.toOffer.isEmpty) this.countGrant(client, 1);
    this.cycle.consume(client.role, step);
    this.steps.push({ ...client, agent, used: step.toOffer });
  }

  rollBack(): void {
    const { state } = this.cycle;
    Object.assign(this.cycle, this.before);
    for (const { framework, role, agent, used } of this.steps) {
      state.takeBack(agent, framework.id, role, used);
      this.countGrant({ framework, role }, -1);
    }
  }

  private countGrant({ framework, role }: Client, grants: number): void {
    const { state } = this.cycle;
    const leaves = [state.roleSorter.leaf(role), state.frameworkSorter(role).leaf(framework.id)];
    for (const node of leaves.flatMap((leaf) => leaf.upwards)) node.grants += grants;
  }
}

/** An offer of this part would have the agent's ranges and sets whole. */
function withWholeItems(part: Resources, atStart: Resources): Resources {
  const whole = (lot) => atStart.lots.find((one) => one.descriptor.key === lot.descriptor.key)!;
  return Resources.of(part.lots.map((lot) => (lot.descriptor.type === 'SCALAR' ? lot : whole(lot))));
}

/** The clients that a stage considers on an agent. */
function* clientsInOrder(cycle: Cycle, agent: OracleAgent, stage: number, salt: number): Generator<Client> {
  const { state } = cycle;
  for (const role of state.roleSorter.sort(drawSalt(salt, agent.ordinal, 0))) {
    if (stage === 1 && !wantsGuarantees(cycle, role)) continue;
    if (agent.available.isEmpty) break;
    if (!agent.total.contains(agent.held.nonShared())) state.note('more held than there is');

    yield* cycle.waitingIn(role, drawSalt(salt, agent.ordinal, nameSalt(role)));
  }
}

/**
 * Hands out the agent, first by allowances and then task by task, and takes all back. Returns the tasks that each
 * request has got; null if none has got any.
 */
function divide(
  cycle: Cycle,
  contention: Contention,
  agent: OracleAgent,
  stage: number,
  salt: number,
): Map<Client, number[]> | null {
  const { state } = cycle;
  const atStart = agent.available;
  const portions = new Map(cycle.divisible.map((client) => [client, cycle.openTasks(client, agent).fill(0)]));
  let remaining = new Set(cycle.divisible);
  const dryRun = new DryRun(cycle);
  const { steps } = dryRun;

  const takeStep = (allowances: Contention | null): boolean => {
    for (const client of clientsInOrder(cycle, agent, stage, (salt + steps.length) | 0)) {
      const portion = portions.get(client)!;
      const step = remaining.has(client)
        ? nextStep(cycle, client, agent, stage, { portion, atStart, allowances })
        : null;
      if (step === null) {
        remaining.delete(client);
        continue;
      }

      step.tasks.forEach((count, i) => (portion[i]! += count));
      dryRun.book(client, agent, step);
      return true;
    }
    return false;
  };

  if (contention.usesAllowances(agent)) while (takeStep(contention));
  remaining = new Set(cycle.divisible);
  while (takeStep(null)) state.note('task of a divided agent');

  dryRun.rollBack();
  return steps.length > 0 ? portions : null;
}

interface DividedAgent {
  /** The tasks of the client's earlier steps. */
  readonly portion: readonly number[];
  readonly atStart: Resources;
  readonly allowances: Contention | null;
}

/** Tasks of the client's first request that fits: all that are allowed, or else one for each 4,096 that fit. */
function nextStep(
  cycle: Cycle,
  client: Client,
  agent: OracleAgent,
  stage: number,
  { portion, atStart, allowances }: DividedAgent,
): Choice | null {
  const { framework, role } = client;
  const demand = framework.demands.get(role)!;
  const isFirst = portion.every((count) => count === 0);
  const shaped = shape(cycle, client, agent, stage);
  if (isFirst && !mayGet(cycle, client, agent, shaped.all)) return null;

  const open = cycle
    .openTasks(client, agent)
    .map((count, i) => Math.min(count, allowances?.allowanceOf(demand[i]!) ?? count) - portion[i]!);
  const fitting = cutToDemand(demand, open, agent, shaped.all).tasks;
  const first = fitting.findIndex((count) => count > 0);
  if (first < 0) return null;

  const tasks = fitting.map((count, i) => (i === first ? Math.ceil(count / (allowances === null ? 4096 : 1)) : 0));
  const { part } = cutToDemand(demand, tasks, agent, shaped.all, true);

  if (isFirst && isFiltered(framework, role, agent, withWholeItems(part, atStart))) return null;
  return withProgress(shaped, part, tasks);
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

/** Whether the client may use the agent, and these resources of it reach its minimum. */
function mayGet({ state }: Cycle, { framework, role }: Client, agent: OracleAgent, resources: Resources): boolean {
  const no = (situation: Situation): boolean => {
    state.note(situation);
    return false;
  };
  if (framework.excludes(role, agent)) return no('constraint excludes agent');
  if (!isAllocatable(state.settings, resources, role, framework)) {
    return no(framework.minimumFor(role) === undefined ? 'too little' : 'too little for the framework alone');
  }
  if (!canReceiveAgent(state.settings, framework, agent)) return no('gpus or region bar framework');
  return lacksCapability(framework, role, agent) ? no('agent lacks a capability') : true;
}

/** What is offered of the resources: all, or what the stated demand needs. */
interface Choice {
  readonly toOffer: Resources;
  /** The number of tasks for each request; empty without demand. */
  readonly tasks: readonly number[];
  /** The part that meets a guarantee in stage 1. */
  readonly progress: Amounts;
}

/** Null if nothing may be offered. `portion` limits the tasks of each request on a divided agent. */
function choose(cycle: Cycle, client: Client, agent: OracleAgent, stage: number, portion?: number[]): Choice | null {
  const { state } = cycle;
  const { framework, role } = client;
  const shaped = shape(cycle, client, agent, stage);
  if (!mayGet(cycle, client, agent, shaped.all)) return null;

  const demand = framework.demands.get(role);
  const { tasks, part } =
    demand === undefined
      ? { tasks: [], part: shaped.all }
      : cutToDemand(demand, portion ?? cycle.openTasks(client, agent), agent, shaped.all);
  if (part.isEmpty) {
    state.note('too little for a demand');
    return null;
  }
  if (!part.equals(shaped.all)) state.note('offer cut to a demand');

  if (!isFiltered(framework, role, agent, part)) return withProgress(shaped, part, tasks);
  state.note('stopped by a filter');
  return null;
}

/** Null in stage 1 if the offer has nothing for the guarantee. */
function withProgress({ guaranteed }: Shaped, toOffer: Resources, tasks: readonly number[]): Choice | null {
  const progress = cutToQuantities(chargeable(toOffer), guaranteed).scalarQuantities();
  return guaranteed.size > 0 && progress.size === 0 ? null : { toOffer, tasks, progress };
}

/** Scalars under quota. Everything else is offered whole. */
function chargeable(resources: Resources): Resources {
  return resources
    .filter(({ descriptor }) => descriptor.type === 'SCALAR')
    .unreserved()
    .nonRevocable();
}

/** All that quota allows a client on an agent, and the part of it that would meet a guarantee. */
interface Shaped {
  readonly all: Resources;
  readonly guaranteed: Amounts;
}

/**
 * Everything, but scalars under quota only within limits and headroom. Stage 1 adds what meets an unmet guarantee of the
 * role, a top-level role, and offers nothing without that.
 */
function shape(cycle: Cycle, { framework, role }: Client, agent: OracleAgent, stage: number): Shaped {
  const { state } = cycle;
  const available = cycle.availableTo(role, agent);
  const readable = strip(available, framework);
  if (!readable.equals(available)) state.note('lots left out that cannot be read');

  const scalars = chargeable(readable);
  const forGuarantee = cutToQuantities(scalars, stage === 1 ? unmetGuarantees(cycle, role) : NOTHING);
  const guaranteed = forGuarantee.scalarQuantities();
  if (stage === 1 && forGuarantee.isEmpty) return { all: Resources.EMPTY, guaranteed };

  const top = topLevelRole(role);
  const limitsLeft = limitsMinus(limitsMinus(state.roleTree.quota(top).limits, cycle.consumedBy(top)), guaranteed);
  const additional = cycle.cutToSurplus(cycle.cutToLimits(scalars.minus(forGuarantee), role, limitsLeft));
  if (stage === 1 && !forGuarantee.equals(scalars)) state.note('guarantee cut');
  return { all: readable.minus(scalars).plus(forGuarantee).plus(additional), guaranteed };
}
