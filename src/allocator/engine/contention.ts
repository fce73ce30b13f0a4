/**
 * Decides whether the clients with stated demand must share an agent task by task. Twin of native/core/contention.
 *
 * Dividing an agent is costly, because each client that gets a part needs an offer of its own. So if the cluster has
 * enough for all clients, the first client takes all that fits. Otherwise it takes up to its allowance: the number of
 * tasks that DRF gives it out of all free resources (docs/internals/allocator/demand.md, "Competing clients").
 */
import type { EngineOptions } from './engine.js';
import { Filling } from './filling.js';
import { Slots } from './slots.js';
import type { EngineTables } from './tables.js';

/** The part of `Visit` used here. */
interface Visit {
  wouldTake(client: number, stage: number): boolean;
}

/**
 * Allowances are used only if the free slots hold this many tasks for each competitor. With fewer, they save no offers.
 */
const MIN_TASKS_EACH = 2;
/**
 * After this many fillings, a stage divides the remaining agents task by task, because each filling reads all agents.
 */
const MAX_FILLINGS = 32;

/** The demand of the competitors below one top-level role. */
interface QuotaDemand {
  clients: number;
  tasks: number;
  /** The tasks that stage 1 can serve from the role's guarantee. */
  guaranteedTasks: number;
}

export class Contention {
  /**
   * The clients whose demand can be served task by task. The cycle lists them once, so some may have got all their
   * tasks since.
   */
  readonly waiting: number[] = [];
  /**
   * Competitors are the waiting clients that could use an agent that this stage has visited. The other waiting clients
   * are bystanders.
   */
  private competitors: number[] = [];
  private bystanders: number[] = [];
  private stage = 2;
  private salt = 0;
  /**
   * How the free resources compare with the demand of the competitors:
   *
   * - `enough`: the tasks of all competitors fit into the cluster.
   * - `short`: not all tasks fit, so each request has an allowance.
   * - `contended`: every further agent of the stage is divided task by task.
   */
  private supply: 'enough' | 'short' | 'contended' = 'enough';
  private readonly slots: Slots;
  private readonly filling: Filling;
  private fillings = 0;
  /** The slots that all allowances take, minus the slots of the agents visited since the allowances were set. */
  private allowedSlots = 0;
  /**
   * The size in slots of the smallest allowance that is below its request's wanted tasks. An agent with at most this
   * many slots needs no dry run, because no request can exceed its allowance there.
   */
  private leastAllowance = 0;

  constructor(
    private readonly tables: EngineTables,
    options: EngineOptions,
    private readonly visit: Visit,
  ) {
    this.slots = new Slots(tables);
    this.filling = new Filling(tables, options, this.slots);
  }

  beginStage(stage: number, salt: number): void {
    this.stage = stage;
    this.salt = salt;
    this.fillings = 0;
    this.leastAllowance = 0;
    this.supply = 'enough';
    this.competitors.length = 0;
  }

  /** Whether the visited agent must be divided among several clients. A visit calls this at most once. */
  mustDivide(agent: number): boolean {
    if (!this.areSeveralWaiting()) return false;
    if (this.supply === 'contended') return true;

    // An agent on which no client would take anything must not change the state here, because an incremental cycle
    // skips such agents and must get the same result.
    if (this.waiting.findLast((client) => this.visit.wouldTake(client, this.stage)) === undefined) return false;

    const isOutdated = this.admitCompetitors() || (this.supply === 'short' && !this.spendsSlots(agent));
    if (isOutdated) {
      this.supply = this.assessSupply();
      if (this.supply === 'short') this.spendsSlots(agent);
    }

    if (this.supply !== 'short') return this.supply === 'contended';
    return this.slots.needsMix(agent) || this.slots.atMostOn(agent) > this.leastAllowance;
  }

  /** Updates the smallest allowance. Call this after the client's allowances have changed. */
  noteAllowances(client: number): void {
    if (this.leastAllowance <= 0 || !this.tables.demands.isDivisible(client)) return;

    for (const request of this.tables.demands.of(client)) {
      if (request.wanted <= 0 || request.allowance >= request.wanted) continue;
      this.leastAllowance = Math.min(this.leastAllowance, request.allowance * this.slots.perTask(request));
    }
  }

  /** Whether the division of the agent starts with the allowances. */
  usesAllowances(agent: number): boolean {
    return this.supply === 'short' && !this.slots.needsMix(agent);
  }

  /**
   * Subtracts the agent's slots from the allowed slots. Returns false if the allowances are too small to fill the
   * agent.
   */
  private spendsSlots(agent: number): boolean {
    this.allowedSlots -= this.slots.on(agent);
    return this.allowedSlots >= 0;
  }

  /** Whether at least two clients still wait. Clients that are no longer ready are removed from the end of the list. */
  private areSeveralWaiting(): boolean {
    const { waiting } = this;
    while (waiting.length >= 2) {
      if (!this.tables.ready.has(waiting.at(-1)!)) waiting.pop();
      else if (!this.tables.ready.has(waiting.at(-2)!)) waiting.splice(-2, 1);
      else return true;
    }
    return false;
  }

  /** Turns the bystanders that could use the visited agent into competitors. Returns whether there were any. */
  private admitCompetitors(): boolean {
    const { competitors, stage, visit } = this;
    const before = competitors.length;
    const candidates = before === 0 ? this.waiting : this.bystanders;
    if (candidates.length === 0) return false;

    this.bystanders = [];
    for (const client of candidates) {
      const competes = visit.wouldTake(client, 2) || (stage === 1 && visit.wouldTake(client, 1));
      (competes ? competitors : this.bystanders).push(client);
    }
    return competitors.length > before;
  }

  private assessSupply(): typeof this.supply {
    const { agents, demands } = this.tables;
    const { slots } = this;
    this.competitors = this.competitors.filter((client) => this.tables.ready.has(client));
    if (this.competitors.length < 2) return 'enough';

    // A shortcut for a full cluster: if the sum of all free resources holds fewer slots than there are competitors, no
    // agent needs to be read.
    slots.begin(this.competitors);
    const kind = agents.scarcestKind(slots.size);
    if (kind >= 0 && agents.headroom[kind]! < this.competitors.length * slots.size[kind]!) return 'contended';

    if (this.isQuotaContended()) {
      if (this.doOthersWait()) return 'contended';

      const tasks = this.tasksWithinQuota();
      return this.setAllowances(slots.countFree(tasks) >= tasks ? tasks : this.certainSlots());
    }

    let tasks = 0;
    for (const client of this.competitors) tasks += demands.wantedBy(client);
    return slots.countFree(tasks) >= tasks ? 'enough' : this.setAllowances(this.certainSlots());
  }

  /**
   * The number of slots that the competitors are sure to get, however their tasks are placed. Large tasks leave gaps,
   * which clients with small tasks fill out of turn. So a reserve is held back, from which the other clients can catch
   * up. A later filling shares what is left.
   */
  private certainSlots(): number {
    const { slots } = this;
    const free = Math.min(slots.refine(), Number.MAX_SAFE_INTEGER);
    const gaps = slots.countedAgents.length * (slots.mostPerTask - 1);
    const reserve = this.doOthersWait() ? free : gaps * this.competitors.length;
    return Math.max(free - reserve, Math.floor(free / 2));
  }

  private setAllowances(freeSlots: number): typeof this.supply {
    const { competitors } = this;
    if (freeSlots < MIN_TASKS_EACH * competitors.length * this.slots.mostPerTask) return 'contended';
    if (++this.fillings > MAX_FILLINGS) return 'contended';

    for (const client of this.waiting) for (const request of this.tables.demands.of(client)) request.allowance = 0;
    this.allowedSlots = this.filling.run(competitors, freeSlots, this.stage, this.salt);

    this.leastAllowance = Infinity;
    for (const client of competitors) this.noteAllowances(client);
    return this.allowedSlots > 0 ? 'short' : 'contended';
  }

  /** Whether a gang or a client without stated demand is waiting. How much such a client will take is unknown. */
  private doOthersWait(): boolean {
    let areAllDivisible = true;
    this.tables.ready.forEachWhile((client) => (areAllDivisible = this.tables.demands.isDivisible(client)));
    return !areAllDivisible;
  }

  /**
   * The sum, over the requests of all competitors, of the tasks that quota would allow if that request were the only
   * one.
   */
  private tasksWithinQuota(): number {
    const { demands, forest, headroom, roles } = this.tables;
    const isGoverned = this.stage === 2 && headroom.requiredAny;
    let sum = 0;
    for (const client of this.competitors) {
      const at = roles.topRole[roles.clientRole[client]!]! * roles.kinds;
      for (const { wanted, entries } of demands.of(client)) {
        let tasks = wanted;
        for (const { kind, amount } of entries) {
          if (forest.totals[kind]! <= 0) continue;
          tasks = Math.min(tasks, (roles.limits[at + kind]! - roles.consumed[at + kind]!) / amount);
          if (isGoverned) tasks = Math.min(tasks, headroom.surplus(kind) / amount);
        }
        sum += Math.max(0, Math.floor(tasks));
      }
    }
    return sum;
  }

  /**
   * Whether quota is short: the competitors need more than a limit that they share, or more than the guarantees of
   * other roles leave.
   */
  private isQuotaContended(): boolean {
    const { agents, headroom, roles } = this.tables;
    if (roles.limitedCount === 0 && !headroom.requiredAny) return false;

    const byTopRole = this.demandByTopRole();
    for (let k = 0; k < roles.kinds; k++) {
      const size = this.slots.size[k]!;
      if (size === 0 || agents.isNonScalar[k] === 1) continue;

      let beyondGuarantees = 0;
      for (const [top, { clients, tasks, guaranteedTasks }] of byTopRole) {
        const i = top * roles.kinds + k;
        if (clients > 1 && tasks * size > roles.limits[i]! - roles.consumed[i]!) return true;

        const unmet = Math.max(0, roles.guarantees[i]! - roles.consumed[i]!);
        beyondGuarantees += tasks * size - Math.min(unmet, guaranteedTasks * size);
      }
      if (headroom.requiredAny && beyondGuarantees > headroom.surplus(k)) return true;
    }
    return false;
  }

  private demandByTopRole(): Map<number, QuotaDemand> {
    const { demands, roles } = this.tables;
    const byTopRole = new Map<number, QuotaDemand>();
    for (const client of this.competitors) {
      const role = roles.clientRole[client]!;
      const top = roles.topRole[role]!;
      const demand = byTopRole.get(top) ?? { clients: 0, tasks: 0, guaranteedTasks: 0 };
      byTopRole.set(top, demand);

      demand.clients++;
      demand.tasks += demands.wantedBy(client);
      if (this.stage === 1 && role === top) demand.guaranteedTasks += demands.wantedBy(client);
    }
    return byTopRole;
  }
}
