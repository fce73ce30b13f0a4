/**
 * The visit of one agent in one stage. It walks over the roles, then over the clients of each role, and makes grants.
 * Twin of native/core/visit.
 *
 * Each walk keeps the order that it started with: a grant only marks sorter nodes as stale, and the next walk refreshes
 * the order. If clients with stated demand compete for the agent, a dry run first divides the agent among them.
 */
import { drawSalt } from '../../base/mix32.js';
import { Contention } from './contention.js';
import { type CutMode, TaskCut } from './demand.js';
import type { EngineRequest } from './request.js';
import { Division } from './division.js';
import { EligibleNodes } from './eligible-nodes.js';
import type { EngineCounters, EngineOptions } from './engine.js';
import { NO_TASKS } from './grants.js';
import { Offering } from './offering.js';
import { NodeState } from './opcodes.js';
import { type Shuffle, Shuffles } from './shuffle.js';
import type { EngineTables } from './tables.js';
import { EMPTY } from './values.js';

/** Creates the `Visit` of an engine. Explanations use it to substitute the class in explaining-visit.ts. */
export type VisitMaker = (tables: EngineTables, options: EngineOptions, counters: EngineCounters) => Visit;

/**
 * On a closed agent, the fresh clients are tested before the walk only if they are at most this fraction of all
 * clients.
 */
const FEW_FRESH = 1 / 4;

export class Visit {
  private run = 0;
  protected stage = 1;
  private salt = 0;
  protected agent = 0;
  private anythingLeft = false;
  /** Whether all ready clients state their demand. If so, each of their tasks needs at least `leastNeeded`. */
  isAllStated = false;
  readonly leastNeeded: Float64Array;
  /**
   * A version number that is incremented whenever the remaining resources of the visited agent change. The fast path
   * caches the result of a test as this number for true, and as its negative for false. Any other number is out of
   * date.
   */
  private remainder = 0;
  private readonly coverVerdicts: number[] = [];
  private readonly minimumVerdicts: number[] = [];
  protected readonly offering: Offering;
  private readonly eligible: EligibleNodes;
  /**
   * For stage 1: marks the leaves of roles whose guarantees may be unmet, and their ancestors. The stage skips all
   * other nodes, because a guarantee that is met stays met during a cycle.
   */
  private unmetNodes = new Uint8Array(0);
  /** Whether this visit has walked over the clients of any role. */
  private isAnyRoleWalked = false;
  /**
   * Whether the last walk of this stage has made a grant. If so, the next walk is likely to make one too, and the test
   * of `isInVain` is skipped.
   */
  private hasGranted = false;
  private readonly shuffles = new Shuffles();
  readonly taskCut: TaskCut;
  protected cutMode: CutMode = 'all';
  readonly contention: Contention;
  readonly division: Division;

  constructor(
    protected readonly tables: EngineTables,
    private readonly options: EngineOptions,
    private readonly counters: EngineCounters,
  ) {
    this.leastNeeded = new Float64Array(options.kinds);
    this.offering = new Offering(tables);
    this.eligible = new EligibleNodes(tables);
    this.taskCut = new TaskCut(tables.roles.kinds, tables.excluded);
    this.contention = new Contention(tables, options, this);
    this.division = new Division(tables);
  }

  beginCycle(): void {
    if (this.offering.grantedShared.size > 0) this.offering.grantedShared.clear();
  }

  /** Starts a stage. Returns false if the stage has no role to serve. */
  beginStage(run: number, stage: number, salt: number): boolean {
    this.run = run;
    this.stage = stage;
    this.salt = salt;
    this.hasGranted = false;
    this.contention.beginStage(stage, salt);
    if (this.options.incremental) this.eligible.refresh();
    return stage === 2 || this.findUnmetNodes();
  }

  private isRuledOut(node: number): boolean {
    if (this.eligible.has(node)) return false;

    // Its clients may take the same resources on another agent, so the resources must not count as spent.
    this.isAnyRoleWalked = true;
    return true;
  }

  /** The position of the next ready client after one that is ruled out. */
  private skipClient(root: number, order: Int32Array, at: number): number {
    this.counters.clientChecks++;
    return this.tables.ready.next(root, order, at + 1);
  }

  /** Marks the nodes of the waiting roles that have an unmet guarantee. Returns whether there is such a role. */
  private findUnmetNodes(): boolean {
    const { forest, ready, roles } = this.tables;
    if (this.unmetNodes.length < forest.capacity) this.unmetNodes = new Uint8Array(forest.capacity);
    else this.unmetNodes.fill(0);

    let any = false;
    for (const role of roles.guaranteed) {
      const leaf = roles.roleNode[role]!;
      if (leaf < 0 || forest.state[leaf] !== NodeState.ACTIVE || ready.maySkip(leaf) || !roles.isUnmet(role)) continue;

      any = true;
      for (let node = leaf; node >= 0; node = forest.parent[node]!) this.unmetNodes[node] = 1;
    }
    return any;
  }

  /**
   * Whether the agent has resources that some client may want. A full agent often has some memory left, into which no
   * task fits; this test then avoids trying every client.
   */
  isWanted(agent: number): boolean {
    const { agents } = this.tables;
    return agents.hasAnything(agent) && (!this.isAllStated || agents.hasAtLeast(agent, this.leastNeeded));
  }

  /** Whether the agent's remaining resources are wanted, and reach the minimum of at least one client. */
  private isWorthOffering(): boolean {
    if (!this.isWanted(this.agent)) return false;
    if (!this.options.incremental) return true;

    const count = this.tables.roles.minimums.length;
    for (let minimum = 0; minimum < count; minimum++) if (this.wholeReaches(minimum)) return true;
    return false;
  }

  /**
   * Visits one agent, and adds its grants to the grant list. If `isClosed` is true, only fresh clients can get a grant.
   */
  visit(agent: number, isClosed: boolean): void {
    const { agents, forest, headroom } = this.tables;
    this.agent = agent;
    this.remainder++;
    this.anythingLeft = this.isWorthOffering();
    if (!this.anythingLeft || !forest.exists(0)) return;

    this.counters.visits++;
    const mayBeSpent = this.stage === 2 && this.options.incremental;
    if (mayBeSpent && headroom.isAllSpent(agent)) return;

    const { heldBack } = headroom;
    if (!this.isInVain(isClosed)) {
      this.eligible.select(agent);
      if (this.contention.waiting.length > 1 && this.contention.mustDivide(agent)) this.divide();

      this.isAnyRoleWalked = false;
      this.hasGranted = false;
      this.walk();
      if (this.cutMode === 'portion') this.division.end();
      this.cutMode = 'all';
      if (mayBeSpent && !this.isAnyRoleWalked) headroom.noteSpent(agent);
    }
    if (this.stage === 1 && headroom.heldBack !== heldBack) agents.heldInStage1.add(agent);
  }

  private walk(): void {
    if (this.options.randomRoles) this.shuffleRoles();
    else this.walkRoles(0);
  }

  /** Divides the agent in a dry run, which books first the allowances, then single tasks. */
  private divide(): void {
    const { division } = this;
    division.begin();
    this.cutMode = 'step';
    if (this.contention.usesAllowances(this.agent)) this.bookSteps(true);
    this.bookSteps(false);

    this.cutMode = division.steps > 0 ? 'portion' : 'all';
    if (division.steps > 0) division.rollBack();
  }

  /** Repeats the walk until no more steps fit. Each walk books one step, for the first client that can take one. */
  private bookSteps(usesAllowances: boolean): void {
    const { division, salt } = this;
    division.admitAll();
    this.taskCut.usesAllowances = usesAllowances;
    for (let step = division.steps; step === division.steps && this.isWanted(this.agent); step++) {
      // Random sorters draw a new order for each step.
      this.salt = (salt + step) | 0;
      this.walk();
      this.anythingLeft = true;
    }
    this.salt = salt;
  }

  /**
   * Books the client's next step of a division, and ends the walk. Returns false if no step fits.
   * REQUIRES: `beginRole` was called.
   */
  private takesStep(role: number, client: number): boolean {
    const { division } = this;
    if (client < 0 || division.isDropped(client) || !this.tables.demands.isDivisible(client)) return false;

    // Only the client's first step is tested against its minimum and its filters. These apply to the whole offer, which
    // is at least as large as the first step.
    const fits = division.hasPortion(client)
      ? this.shape(role, client, this.stage) && this.fitsDemand(client)
      : this.isEligible(client) && this.shapeFor(role, client, this.stage);
    if (!fits) {
      division.drop(client);
      return false;
    }

    division.book(this.agent, client, this.offering, this.taskCut.tasks);
    this.anythingLeft = false;
    return true;
  }

  /**
   * Books a step of a matching, and returns whether one fits. `isFirst` is true for the client's first step on the
   * agent.
   */
  booksStep(agent: number, client: number, request: EngineRequest | null, isFirst: boolean): boolean {
    const role = this.tables.roles.clientRole[client]!;
    this.agent = agent;
    this.cutMode = 'match';
    this.taskCut.matched = request;

    const fits = isFirst
      ? this.wouldTake(client, this.stage)
      : this.offering.beginRole(agent, role) && this.shape(role, client, this.stage) && this.fitsDemand(client);
    if (fits) this.division.book(agent, client, this.offering, this.taskCut.tasks);
    this.cutMode = 'all';
    return fits;
  }

  /**
   * Grants the portions of the client's requests on the agent. A client whose demand is not divisible gets all that it
   * can take.
   */
  grantPortions(agent: number, client: number): void {
    this.agent = agent;
    this.cutMode = 'portion';
    this.counters.visits++;
    if (this.wouldTake(client, this.stage)) this.grant(client);
    this.cutMode = 'all';
  }

  /** Whether a quick test shows that a walk over all roles would grant nothing. */
  private isInVain(isClosed: boolean): boolean {
    if (this.hasGranted || !this.options.incremental) return false;

    const { agents, headroom, ready, roles } = this.tables;
    const { agent } = this;
    const isGoverned = this.stage === 2 && headroom.requiredAny && agents.indivisible[agent] === 0;
    if (isGoverned && this.offering.isWithheld(agent, this.isAllStated ? this.leastNeeded : null)) return true;
    if (!isClosed || ready.fresh.length > FEW_FRESH * roles.clientCapacity) return false;

    for (const client of ready.fresh) if (this.wouldTake(client, this.stage)) return false;
    return true;
  }

  /** Whether the client would get a grant on the visited agent if it came first in this stage's order. */
  wouldTake(client: number, stage: number): boolean {
    const { roles } = this.tables;
    const role = roles.clientRole[client]!;
    if (stage === 1 && !roles.isUnmet(role)) return false;
    return this.isEligible(client) && this.offering.beginRole(this.agent, role) && this.shapeFor(role, client, stage);
  }

  private shuffleRoles(): void {
    const { forest, roles, agents } = this.tables;
    const shuffle = this.shuffles.start(forest, 0, drawSalt(this.salt, agents.ordinal[this.agent]!, 0));
    for (let node = shuffle.next(); node >= 0 && this.anythingLeft; node = shuffle.next()) {
      if (!this.tables.ready.maySkip(node) && !this.isRuledOut(node)) this.visitRole(roles.roleAt(node));
    }
  }

  private walkRoles(parent: number): void {
    const { forest, ready, roles } = this.tables;
    const children = forest.children(parent);
    const count = forest.childCount(parent);
    for (let i = ready.next(parent, children, 0); i < count; i = ready.next(parent, children, i + 1)) {
      const node = children[i]!;
      if ((this.stage === 1 && this.unmetNodes[node] === 0) || this.isRuledOut(node)) continue;
      if (forest.state[node] === NodeState.ACTIVE) this.visitRole(roles.roleAt(node));
      else this.walkRoles(node);
      if (!this.anythingLeft) return;
    }
  }

  protected visitRole(role: number): void {
    if (role < 0) return;
    const { roles, agents, headroom } = this.tables;
    if (this.stage === 1) {
      if (roles.hasGuarantees[role] === 1 && roles.isUnmet(role)) this.walkClients(role);
    } else if (this.cutMode === 'step') {
      this.walkClients(role);
    } else if (agents.isUniform(this.agent) && !headroom.requiredAny && roles.hasLimits[roles.topRole[role]!] === 0) {
      this.walkClientsForWhole(role);
    } else if (!this.offering.isPointless(this.agent, role)) {
      this.walkClients(role);
    }
  }

  /**
   * The fast path, for an agent that would make the same offer to every client. The first eligible client gets all
   * resources, or the part that its stated demand needs.
   */
  private walkClientsForWhole(role: number): void {
    this.isAnyRoleWalked = true;
    const { forest, ready, roles } = this.tables;
    const root = roles.frameworkRoot[role]!;
    if (!forest.isRoot(root)) return;
    if (this.options.randomFrameworks) {
      const shuffle = this.shuffleOf(role, root);
      for (let node = shuffle.next(); node >= 0; node = shuffle.next()) {
        if (this.takesWhole(roles.clientAt(node))) return;
      }
      return;
    }
    const children = forest.children(root);
    const count = forest.childCount(root);
    for (let i = 0; i < count;) {
      if (!this.eligible.has(children[i]!)) {
        i = this.skipClient(root, children, i);
        continue;
      }

      const client = roles.clientAt(children[i]!);
      const isReady = client >= 0 && ready.has(client);
      if (this.takesWhole(client)) return;
      i = isReady ? i + 1 : ready.next(root, children, i + 1);
    }
  }

  /**
   * Offers the client all that is left on the agent, or the part that its stated demand needs. Returns true if nothing
   * is left afterwards.
   */
  protected takesWhole(client: number): boolean {
    if (client < 0 || !this.isEligible(client)) return false;
    const { agents, roles, demands } = this.tables;
    const { agent } = this;
    const isStated = demands.states(client);
    if (isStated ? !agents.hasAtLeast(agent, demands.least, client * agents.kinds) : this.refusesWhole(client))
      return false;
    if (!this.wholeReaches(roles.clientMinimum[client]!)) return false;
    if (!isStated) {
      this.grantAll(client);
      return true;
    }
    this.offering.takeAll(agent);
    if (!this.fitsDemand(client) || this.isRefused(client)) return false;
    this.grant(client);
    return !this.anythingLeft;
  }

  /** Whether the client declined resources on this agent that cover all that is left. */
  protected refusesWhole(client: number): boolean {
    const { refusals } = this.tables;
    for (let place = refusals.count(this.agent) - 1; place >= 0; place--) {
      if (refusals.isRefusedBy(this.agent, place, client) && this.coversWhole(place)) return true;
    }
    return false;
  }

  private coversWhole(at: number): boolean {
    const known = this.coverVerdicts[at];
    if (known === this.remainder || known === -this.remainder) return known > 0;
    const { agents, refusals, values } = this.tables;
    const covers = values.contains(refusals.value(this.agent, at), agents.available(this.agent));
    while (this.coverVerdicts.length < at) this.coverVerdicts.push(0);
    this.coverVerdicts[at] = covers ? this.remainder : -this.remainder;
    return covers;
  }

  private wholeReaches(minimum: number): boolean {
    const known = this.minimumVerdicts[minimum];
    if (known === this.remainder || known === -this.remainder) return known > 0;
    const { agents, roles } = this.tables;
    let reached = roles.reachesMinimum(minimum, agents.plain, this.agent * agents.kinds);
    if (!reached) {
      this.offering.takeAll(this.agent);
      reached = this.offering.reachesMinimum(this.agent, minimum);
    }
    while (this.minimumVerdicts.length < minimum) this.minimumVerdicts.push(0);
    this.minimumVerdicts[minimum] = reached ? this.remainder : -this.remainder;
    return reached;
  }

  private shuffleOf(role: number, root: number): Shuffle {
    const { forest, roles, agents } = this.tables;
    const salt = drawSalt(this.salt, agents.ordinal[this.agent]!, roles.treeSalt[role]!);
    return this.shuffles.start(forest, root, salt);
  }

  /** The general path: the offer depends on the role, the client, quota and headroom. */
  private walkClients(role: number): void {
    this.isAnyRoleWalked = true;
    const { forest, ready, roles } = this.tables;
    const root = roles.frameworkRoot[role]!;
    if (!forest.isRoot(root) || !this.offering.beginRole(this.agent, role)) return;
    if (this.options.randomFrameworks) {
      const shuffle = this.shuffleOf(role, root);
      for (let node = shuffle.next(); node >= 0; node = shuffle.next()) {
        if (!this.offerTo(role, roles.clientAt(node))) return;
      }
      return;
    }
    const children = forest.children(root);
    const count = forest.childCount(root);
    for (let i = 0; i < count;) {
      if (!this.eligible.has(children[i]!)) {
        i = this.skipClient(root, children, i);
        continue;
      }

      const client = roles.clientAt(children[i]!);
      const isReady = client >= 0 && ready.has(client);
      if (!this.offerTo(role, client)) return;
      i = isReady ? i + 1 : ready.next(root, children, i + 1);
    }
  }

  /** Tries to make an offer to the client. Returns false if the walk over the role's clients should end. */
  protected offerTo(role: number, client: number): boolean {
    if (this.cutMode === 'step') return !this.takesStep(role, client);
    if (client < 0 || !this.isEligible(client) || !this.shapeFor(role, client, this.stage)) return true;
    this.grant(client);
    if (!this.anythingLeft) return false;
    return (this.stage === 2 || this.tables.roles.isUnmet(role)) && this.offering.beginRole(this.agent, role);
  }

  /** Whether the client is ready, and may use the agent. */
  private isEligible(client: number): boolean {
    const { agents, ready, roles } = this.tables;
    this.counters.clientChecks++;
    if ((agents.bars[this.agent]! & roles.clientLacks[client]!) !== 0 || this.isExcluded(client)) return false;
    return ready.has(client);
  }

  /**
   * Shapes the offer for a client, and tests it against the client's minimum, demand and filters. Returns false if the
   * client gets no offer. REQUIRES: `beginRole` was called.
   */
  private shapeFor(role: number, client: number, stage: number): boolean {
    const minimum = this.tables.roles.clientMinimum[client]!;
    if (!this.shape(role, client, stage) || !this.offering.reachesMinimum(this.agent, minimum)) return false;
    return this.fitsDemand(client) && !this.isRefused(client);
  }

  /**
   * Shapes the largest offer that quota and the client's capabilities allow. Returns false if that offer is empty.
   * REQUIRES: `beginRole` was called.
   */
  protected shape(role: number, client: number, stage: number): boolean {
    const { agent, offering } = this;
    const can = this.tables.roles.clientCan[client]!;
    return stage === 1 ? offering.shapeGuarantee(agent, role, can) : offering.shape(agent, role, can);
  }

  /** Cuts the shaped offer to the client's demand, if it states one. Returns false if nothing of the offer is left. */
  protected fitsDemand(client: number): boolean {
    const { agents, demands } = this.tables;
    this.taskCut.count = 0;
    if (!demands.states(client)) return true;
    const { agent, offering } = this;
    const requests = demands.of(client);
    const mode = demands.isDivisible(client) ? this.cutMode : 'all';
    if (!this.taskCut.cut(agent, agents.lots(agent), offering.plain, offering.lots, requests, mode)) return false;
    // Keep the agent open even if no grant follows. Once some of the client's tasks are placed elsewhere, the client
    // may take other tasks here.
    if (demands.isMixed(client)) agents.grantedRun[agent] = this.run;
    return offering.trimGuarantee(agent);
  }

  /** Whether the client declined resources on this agent that cover the shaped offer. */
  protected isRefused(client: number): boolean {
    const { refusals, values } = this.tables;
    let offer = EMPTY;
    let isCovered = false;
    for (let at = refusals.count(this.agent) - 1; at >= 0 && !isCovered; at--) {
      if (!refusals.isRefusedBy(this.agent, at, client)) continue;

      if (offer === EMPTY) offer = this.offering.toValue(this.agent);
      isCovered = values.contains(refusals.value(this.agent, at), offer);
    }

    values.drop(offer);
    return isCovered;
  }

  protected isExcluded(client: number): boolean {
    const constraint = this.tables.roles.clientConstraint[client]!;
    if (constraint < 0) return false;
    return this.tables.excluded[constraint]?.has(this.agent) === true;
  }

  /** Counts a grant against the client's grant limit and demand. */
  private useUp(client: number): void {
    const { demands, ready, roles } = this.tables;
    roles.useRoom(client);
    const requests = demands.of(client);
    for (let r = 0; r < requests.length; r++) {
      requests[r]!.wanted -= this.taskCut.tasks[r]!;
      requests[r]!.allowance -= this.taskCut.tasks[r]!;
    }
    if (requests.length > 0) demands.findLeast(client);
    this.contention.noteAllowances(client);

    if (roles.clientRoom[client] === 0 || !demands.isWaiting(client)) ready.updateClient(client);
  }

  /** Updates the state of the cycle after a grant to the client. */
  private noteGrant(client: number): void {
    this.counters.grants++;
    this.hasGranted = true;
    this.useUp(client);
    this.tables.agents.grantedRun[this.agent] = this.run;
    this.remainder++;
  }

  /** Grants all that the agent has left. */
  private grantAll(client: number): void {
    const { agents, grants, ledger } = this.tables;
    grants.add(client, this.agent, agents.available(this.agent), NO_TASKS);
    ledger.grantAll(client, this.agent);
    this.noteGrant(client);
    this.anythingLeft = false;
  }

  /** Grants the shaped offer. */
  private grant(client: number): void {
    const { headroom, roles } = this.tables;
    const role = roles.clientRole[client]!;
    this.offering.settle(this.agent);
    this.book(client);
    this.noteGrant(client);

    if (this.stage === 1) {
      const roleNode = roles.roleNode[role]!;
      headroom.recount();
      if (roleNode >= 0 && !roles.isUnmet(role)) this.unmetNodes[roleNode] = 0;
    }
    this.anythingLeft = this.isWorthOffering();
    if (this.anythingLeft) this.eligible.readRest(this.agent);
  }

  /** Enters the shaped offer in the list of grants and in the ledger. */
  private book(client: number): void {
    const { agents, grants, ledger, values } = this.tables;
    const { agent, offering } = this;
    if (offering.isWhole(agent)) {
      grants.add(client, agent, agents.available(agent), this.taskCut);
      ledger.grantAll(client, agent);
      return;
    }

    const granted = offering.toValue(agent);
    grants.add(client, agent, granted, this.taskCut);
    ledger.grant(client, agent, granted);
    values.drop(granted);
  }
}
