/**
 * Decides whether the clients with stated demand must share an agent task by task. Twin of native/core/contention.
 *
 * A divided agent costs an offer for each client that gets a part. So the first client takes all that fits as long as
 * that changes no client's number of tasks (docs/internals/allocator/demand.md, "Competing clients").
 */
import { NOT_FOR_TASKS } from './demand.js';
import { LotFlag } from './opcodes.js';
import type { EngineTables } from './tables.js';

/** The part of a visit used here. */
interface Visit {
  wouldTake(client: number, stage: number): boolean;
}

/** Allows for rounding errors when two increments of a share are compared. */
const ALMOST_ALL = 0.999999;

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
  /**
   * - `enough`: the tasks of all competitors fit into the cluster.
   * - `short`: they do not, but they are equal. So dividing the last agents can even out the shares.
   * - `contended`: every further agent of the stage is divided.
   */
  private supply: 'enough' | 'short' | 'contended' = 'enough';
  /** A slot holds any one task of any competitor: it has the largest need of each kind. */
  private readonly slot: Float64Array;
  private readonly amounts: Float64Array;
  private freeSlots = 0;
  /** With a short supply: DRF gives the first client at least one of so many tasks. */
  private stride = 1;

  constructor(
    private readonly tables: EngineTables,
    private readonly visit: Visit,
  ) {
    this.slot = new Float64Array(tables.roles.kinds);
    this.amounts = new Float64Array(tables.roles.kinds);
  }

  beginStage(stage: number): void {
    this.stage = stage;
    this.supply = 'enough';
    this.competitors.length = 0;
  }

  /** Whether the visited agent must be divided. Called once in a visit. */
  mustDivide(agent: number): boolean {
    if (!this.areSeveralWaiting()) return false;
    if (this.supply === 'contended') return true;

    // An incremental cycle skips the agents on which nothing is granted, so these must not change the verdict.
    if (this.waiting.findLast((client) => this.visit.wouldTake(client, this.stage)) === undefined) return false;

    if (this.admitCompetitors()) this.supply = this.assessSupply();
    if (this.supply === 'short') this.spendSlots(agent);
    return this.supply === 'contended';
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

    this.bystanders = [];
    for (const client of candidates) {
      const competes = visit.wouldTake(client, 2) || (stage === 1 && visit.wouldTake(client, 1));
      (competes ? competitors : this.bystanders).push(client);
    }
    return competitors.length > before;
  }

  private assessSupply(): typeof this.supply {
    const { agents, demands } = this.tables;
    const { slot } = this;
    this.competitors = this.competitors.filter((client) => this.tables.ready.has(client));
    if (this.competitors.length < 2) return 'enough';

    let tasks = 0;
    slot.fill(0);
    for (const client of this.competitors) {
      tasks += demands.wantedBy(client);
      demands.keepLargest(client, slot);
    }

    // In a full cluster the sum of all free resources decides, and no agent needs to be read.
    const kind = agents.scarcestKind(slot);
    if (kind >= 0 && agents.headroom[kind]! < this.competitors.length * slot[kind]!) return 'contended';
    if (this.isQuotaContended()) return 'contended';

    this.freeSlots = this.countSlots(tasks);
    if (this.freeSlots >= tasks) return 'enough';
    if (this.stage === 1 || !this.areCompetitorsAlike()) return 'contended';

    this.stride = this.longestStride();
    return 'short';
  }

  /** Whether the competitors need more than a limit that they share, or than the guarantees of others leave. */
  private isQuotaContended(): boolean {
    const { agents, ledger, roles } = this.tables;
    if (roles.limitedCount === 0 && !ledger.requiredAny) return false;

    const byTopRole = this.demandByTopRole();
    for (let k = 0; k < roles.kinds; k++) {
      const size = this.slot[k]!;
      if (size === 0 || agents.isNonScalar[k] === 1) continue;

      let beyondGuarantees = 0;
      for (const [top, { clients, tasks, guaranteedTasks }] of byTopRole) {
        const i = top * roles.kinds + k;
        if (clients > 1 && tasks * size > roles.limits[i]! - roles.consumed[i]!) return true;

        const unmet = Math.max(0, roles.guarantees[i]! - roles.consumed[i]!);
        beyondGuarantees += tasks * size - Math.min(unmet, guaranteedTasks * size);
      }
      if (ledger.requiredAny && beyondGuarantees > ledger.surplus(k)) return true;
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

  /** Counts the free slots that every competitor may use, until there are `enough`. */
  private countSlots(enough: number): number {
    const { agents, demands, excluded, roles } = this.tables;
    let lacks = 0;
    const constraints = new Set<number>();
    for (const client of this.competitors) {
      lacks |= roles.clientLacks[client]!;
      constraints.add(roles.clientConstraint[client]!);
      for (const { wanted, constraint } of demands.of(client)) if (wanted > 0) constraints.add(constraint);
    }
    const exclusions = [...constraints].flatMap((constraint) => excluded[constraint] ?? []);

    let slots = 0;
    for (let agent = 0; agent < agents.capacity && slots < enough; agent++) {
      if (!agents.stocked.has(agent) || !agents.hasAtLeast(agent, this.slot)) continue;
      if ((agents.bars[agent]! & lacks) !== 0 || exclusions.some((set) => set.has(agent))) continue;
      if (!this.isDeclined(agent)) slots += this.slotsOn(agent, NOT_FOR_TASKS | LotFlag.RESERVED);
    }
    return slots;
  }

  /** Whether a competitor has an offer filter on the agent. */
  private isDeclined(agent: number): boolean {
    const { refusals } = this.tables;
    for (let refusal = refusals.latest(agent); refusal >= 0; refusal = refusals.previous[refusal]!) {
      for (const client of this.competitors) if (refusals.isRefusedBy(refusal, client)) return true;
    }
    return false;
  }

  /** The slots that fit on an agent, without the lots that have one of the `ignored` flags. */
  private slotsOn(agent: number, ignored: number): number {
    const { agents } = this.tables;
    const { amounts, slot } = this;
    for (let k = 0; k < agents.kinds; k++) amounts[k] = agents.plain[agent * agents.kinds + k]!;
    for (const lot of agents.lots[agent]!) if ((lot.flags & ignored) === 0) amounts[lot.kind]! += lot.amount;

    let slots = Infinity;
    for (let k = 0; k < agents.kinds; k++) {
      if (slot[k]! > 0) slots = Math.min(slots, Math.floor(amounts[k]! / slot[k]!));
    }
    return slots;
  }

  /** Whether all tasks are equal, all roles are siblings, and a task adds the same to every dominant share. */
  private areCompetitorsAlike(): boolean {
    const { demands, forest, roles } = this.tables;
    const { amounts, slot } = this;
    const parents = new Set<number>();

    amounts.set(slot);
    for (const client of this.competitors) {
      const roleNode = roles.roleNode[roles.clientRole[client]!]!;
      if (roleNode < 0 || !this.growsByWholeSlot(roleNode) || !this.growsByWholeSlot(roles.clientNode[client]!)) {
        return false;
      }
      parents.add(forest.parent[roleNode]!);
      demands.keepLeast(client, amounts, false);
    }
    return parents.size === 1 && amounts.every((least, k) => least === slot[k]);
  }

  /** False if the node has another dominant resource than a slot: then a task adds less to its share. */
  private growsByWholeSlot(node: number): boolean {
    const { allocation, kinds, totals, unfairKinds } = this.tables.forest;
    let before = 0;
    let after = 0;
    let ofSlot = 0;
    for (let k = 0, i = node * kinds; k < kinds; k++, i++) {
      if (totals[k]! <= 0 || unfairKinds[k] !== 0) continue;
      before = Math.max(before, allocation[i]! / totals[k]!);
      after = Math.max(after, (allocation[i]! + this.slot[k]!) / totals[k]!);
      ofSlot = Math.max(ofSlot, this.slot[k]! / totals[k]!);
    }
    return after - before > ALMOST_ALL * ofSlot;
  }

  /** An upper bound of the tasks that DRF hands out from one task of a competitor to its next. */
  private longestStride(): number {
    const { forest, roles } = this.tables;
    const clientsByRole = new Map<number, number>();
    for (const client of this.competitors) {
      const role = roles.clientRole[client]!;
      clientsByRole.set(role, (clientsByRole.get(role) ?? 0) + 1);
    }

    let largestWeight = 0;
    let mostClientsPerWeight = 0;
    for (const [role, clients] of clientsByRole) {
      const weight = forest.weight[roles.roleNode[role]!]!;
      largestWeight = Math.max(largestWeight, weight);
      mostClientsPerWeight = Math.max(mostClientsPerWeight, clients / weight);
    }
    return clientsByRole.size * largestWeight * mostClientsPerWeight;
  }

  /** One client may take the whole agent only if enough slots remain for the others to catch up. */
  private spendSlots(agent: number): void {
    const slots = this.slotsOn(agent, NOT_FOR_TASKS);
    this.freeSlots -= slots;
    if (this.freeSlots < slots * this.stride) this.supply = 'contended';
  }
}
