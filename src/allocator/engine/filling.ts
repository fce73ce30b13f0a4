/**
 * Progressive filling: shares a number of slots among competing clients in the order of the sorters, within quota and
 * regardless of agents. The result is the `allowance` of each request. Twin of native/core/filling.
 *
 * The filling works in rounds, so that its cost grows only with the logarithm of the number of tasks. A round books
 * large steps until one does not fit. Each client was first in the order when it took its last step, so only that step
 * can exceed its fair share. The next round undoes each client's last step, and continues with smaller steps. The final
 * round allocates single tasks.
 */
import { type EngineRequest, needOf } from './request.js';
import type { EngineOptions } from './engine.js';
import { FirstClient, NO_CLIENT } from './first-client.js';
import type { Slots } from './slots.js';
import type { EngineTables } from './tables.js';

/** Each round divides the size of a step by this factor. */
const SCALING = 4;
/**
 * With a random sorter, the first round is split into at least this many steps, because later small steps do not
 * correct the large ones.
 */
const RANDOM_STEPS = 256;
/**
 * Limits the steps of a round. If a round ends early, more tasks are left to be divided agent by agent, which is slower
 * but correct.
 */
const MAX_STEPS_PER_CLIENT = 1024;

/** The quota of a top-level role. */
interface Quota {
  readonly left: Float64Array;
  /** For each kind, 1 if it is taken from the role's guarantee, and 0 if it is taken from the surplus headroom. */
  readonly isGuaranteed: Uint8Array;
  /** Whether the quota has reduced a step in this round. */
  isReached: boolean;
}

interface Member {
  readonly client: number;
  readonly quota: Quota;
  /** The request and the number of tasks of the client's last step in this round. */
  lastRequest: EngineRequest | null;
  lastTasks: number;
}

export class Filling {
  private readonly members = new Map<number, Member>();
  private readonly quotas = new Map<number, Quota>();
  private readonly first: FirstClient;
  private readonly surplus: Float64Array;
  private readonly amounts: Float64Array;
  private freeSlots = 0;
  private salt = 0;

  constructor(
    private readonly tables: EngineTables,
    private readonly options: EngineOptions,
    private readonly slots: Slots,
  ) {
    this.first = new FirstClient(tables, options, this);
    this.surplus = new Float64Array(options.kinds);
    this.amounts = new Float64Array(options.kinds);
  }

  /** Sets the allowances, and returns the slots that they take. REQUIRES: the allowances are 0. */
  run(competitors: readonly number[], freeSlots: number, stage: number, salt: number): number {
    this.begin(competitors, stage);
    this.freeSlots = freeSlots;
    this.salt = salt;

    const isRandom = this.options.randomRoles || this.options.randomFrameworks;
    const steps = Math.max(competitors.length, isRandom ? RANDOM_STEPS : 1);
    for (let step = Math.floor(freeSlots / steps); step > 1; step = Math.floor(step / SCALING)) {
      this.bookRound(step);
      this.takeBackLastSteps();
    }
    this.bookRound(1);

    for (const client of this.members.keys()) {
      for (const request of this.tables.demands.of(client)) this.addToSorters(client, request, -request.allowance);
    }
    return freeSlots - this.freeSlots;
  }

  private begin(competitors: readonly number[], stage: number): void {
    const { headroom, roles } = this.tables;
    for (let k = 0; k < roles.kinds; k++) this.surplus[k] = headroom.requiredAny ? headroom.surplus(k) : Infinity;

    this.members.clear();
    this.quotas.clear();
    for (const client of competitors) {
      const role = roles.clientRole[client]!;
      if (roles.roleNode[role]! < 0 || (stage === 1 && !roles.isUnmet(role))) continue;

      const top = roles.topRole[role]!;
      if (!this.quotas.has(top)) this.quotas.set(top, this.readQuota(top, stage));
      this.members.set(client, { client, quota: this.quotas.get(top)!, lastRequest: null, lastTasks: 0 });
    }
  }

  private readQuota(topRole: number, stage: number): Quota {
    const { consumed, guarantees, kinds, limits } = this.tables.roles;
    const quota = { left: new Float64Array(kinds), isGuaranteed: new Uint8Array(kinds), isReached: false };
    for (let k = 0, i = topRole * kinds; k < kinds; k++, i++) {
      const isGuaranteed = stage === 1 && guarantees[i]! > consumed[i]!;
      quota.isGuaranteed[k] = Number(isGuaranteed);
      quota.left[k] = Math.max(0, (isGuaranteed ? guarantees[i]! : limits[i]!) - consumed[i]!);
    }
    return quota;
  }

  private bookRound(step: number): void {
    this.first.begin();
    for (let n = MAX_STEPS_PER_CLIENT * this.members.size; n > 0; n--) {
      this.salt = (this.salt + 1) | 0;
      const client = this.first.find(this.salt);
      if (client === NO_CLIENT || !this.takesStep(this.members.get(client)!, step)) return;
    }
  }

  /**
   * Books as many tasks as fill `step` slots, at least one, as far as the role's quota allows. Returns false if the
   * free slots or the surplus headroom are too small for the step.
   */
  private takesStep(member: Member, step: number): boolean {
    const { quota } = member;
    const request = this.nextRequest(member.client)!;
    const perTask = this.slots.perTask(request);
    let tasks = Math.min(request.wanted - request.allowance, Math.max(1, Math.floor(step / perTask)));
    let room = this.freeSlots / perTask;

    for (const { kind, amount } of request.entries) {
      if (this.tables.forest.totals[kind]! <= 0) continue;
      if (quota.isGuaranteed[kind] === 0) room = Math.min(room, this.surplus[kind]! / amount);
      if (tasks * amount <= quota.left[kind]!) continue;

      tasks = Math.floor(quota.left[kind]! / amount);
      quota.isReached = true;
    }
    if (tasks > room) return false;

    if (tasks > 0) {
      this.book(member, request, tasks);
      member.lastRequest = request;
      member.lastTasks = tasks;
    }
    return true;
  }

  private takeBackLastSteps(): void {
    for (const member of this.members.values()) {
      if (member.lastRequest !== null) this.book(member, member.lastRequest, -member.lastTasks);
      member.lastRequest = null;
      member.quota.isReached = false;
    }
  }

  private book({ client, quota }: Member, request: EngineRequest, tasks: number): void {
    request.allowance += tasks;
    this.freeSlots -= tasks * this.slots.perTask(request);
    for (const { kind, amount } of request.entries) {
      quota.left[kind]! -= tasks * amount;
      if (quota.isGuaranteed[kind] === 0) this.surplus[kind]! -= tasks * amount;
    }
    this.addToSorters(client, request, tasks);
  }

  private addToSorters(client: number, request: EngineRequest, tasks: number): void {
    const { forest, roles } = this.tables;
    const { amounts } = this;
    for (let k = 0; k < roles.kinds; k++) amounts[k] = forest.totals[k]! > 0 ? tasks * needOf(request, k) : 0;

    forest.allocate(roles.clientNode[client]!, amounts, 0, tasks);
    forest.allocate(roles.roleNode[roles.clientRole[client]!]!, amounts, 0, tasks);
  }

  private nextRequest(client: number): EngineRequest | undefined {
    return this.tables.demands.of(client).find(({ wanted, allowance }) => wanted > allowance);
  }

  canStep(client: number): boolean {
    const member = this.members.get(client);
    return member !== undefined && !member.quota.isReached && this.nextRequest(client) !== undefined;
  }
}
