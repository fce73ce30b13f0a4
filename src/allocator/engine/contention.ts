/**
 * Decides whether the clients with stated demand must share an agent task by task. Twin of native/core/contention.
 *
 * An agent costs an offer for each client that gets a part of it. So the first client takes all that fits if there is
 * enough for all, or else up to its allowance: the tasks that DRF gives it of all free resources
 * (docs/internals/allocator/demand.md, "Competing clients").
 */
import type { EngineOptions } from './engine.js';
import { Filling } from './filling.js';
import { Slots } from './slots.js';
import type { EngineTables } from './tables.js';

/** The part of a visit used here. */
interface Visit {
  wouldTake(client: number, stage: number): boolean;
}

/** Allowances save no offers unless the slots hold so many tasks for each competitor. */
const MIN_TASKS_EACH = 2;
/** Each filling reads all agents. After so many, a stage divides the remaining agents task by task. */
const MAX_FILLINGS = 32;

/** The competitors below one top-level role. */
interface QuotaDemand {
  clients: number;
  tasks: number;
  /** The tasks that stage 1 can serve from the role's guarantee. */
  guaranteedTasks: number;
}

export class Contention {
  /** The clients whose demand can be divided. The cycle lists them; some may have got all their tasks since. */
  readonly waiting: number[] = [];
  /** The waiting clients that could use an agent that this stage has visited, and the others. */
  private competitors: number[] = [];
  private bystanders: number[] = [];
  private stage = 2;
  private salt = 0;
  /**
   * - `enough`: the tasks of all competitors fit into the cluster.
   * - `short`: they do not, and the requests have allowances.
   * - `contended`: every further agent of the stage is divided task by task.
   */
  private supply: 'enough' | 'short' | 'contended' = 'enough';
  private readonly slots: Slots;
  private readonly filling: Filling;
  private fillings = 0;
  /** The slots of the allowances, less those of the agents visited since. */
  private allowedSlots = 0;
  /** The slots of the smallest allowance that is below the wanted tasks. An agent with no more needs no dry run. */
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

  /** Whether the visited agent must be divided. Called once in a visit. */
  mustDivide(agent: number): boolean {
    if (!this.areSeveralWaiting()) return false;
    if (this.supply === 'contended') return true;

    // An incremental cycle skips the agents on which nothing is granted, so these must not change the verdict.
    if (this.waiting.findLast((client) => this.visit.wouldTake(client, this.stage)) === undefined) return false;

    const isOutdated = this.admitCompetitors() || (this.supply === 'short' && !this.spendsSlots(agent));
    if (isOutdated) {
      this.supply = this.assessSupply();
      if (this.supply === 'short') this.spendsSlots(agent);
    }

    if (this.supply !== 'short') return this.supply === 'contended';
    return this.slots.needsMix(agent) || this.slots.atMostOn(agent) > this.leastAllowance;
  }

  /** Call it after a change of the client's allowances. */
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

  /** False if the allowances cannot fill the agent. */
  private spendsSlots(agent: number): boolean {
    this.allowedSlots -= this.slots.on(agent);
    return this.allowedSlots >= 0;
  }

  /** Drops satisfied clients from the end of the list until its last two wait. */
  private areSeveralWaiting(): boolean {
    const { waiting } = this;
    while (waiting.length >= 2) {
      if (!this.tables.ready.has(waiting.at(-1)!)) waiting.pop();
      else if (!this.tables.ready.has(waiting.at(-2)!)) waiting.splice(-2, 1);
      else return true;
    }
    return false;
  }

  /** Makes competitors of the bystanders that could use the visited agent. Returns whether there are any. */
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

    // In a full cluster the sum of all free resources decides, and no agent needs to be read.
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
   * The slots that the competitors get, however their tasks are placed. Large tasks leave gaps, which go to small ones
   * out of turn; so a reserve remains from which the other clients catch up. A later filling shares what is left.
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

  /** Whether a gang or a client without stated demand waits. What these will take is unknown. */
  private doOthersWait(): boolean {
    let areAllDivisible = true;
    this.tables.ready.forEachWhile((client) => (areAllDivisible = this.tables.demands.isDivisible(client)));
    return !areAllDivisible;
  }

  /** The tasks that quota would allow if each request were the only one. */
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

  /** Whether the competitors need more than a limit that they share, or than the guarantees of others leave. */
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
