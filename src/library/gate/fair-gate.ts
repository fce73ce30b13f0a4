/**
 * FairGate: shares the resources of one process fairly among tenants. A job starts when its resources are free and its
 * tenant has the lowest dominant share of those that wait.
 *
 * Equal shares, such as those of tenants without a running job, are ordered as in self-clocked fair queueing. When a
 * job becomes the first of its tenant, it gets a virtual finish time: the virtual time of the gate, plus its dominant
 * share divided by the weight. Starting a job advances the virtual time to its finish time. So earlier work is neither
 * credit nor debt, and a stream of new tenants cannot keep a job waiting.
 */
import { AsyncResource } from 'node:async_hooks';
import { counted } from '../../base/counted.js';
import { invalid, MeteError } from '../../base/errors.js';
import { fromMilli } from '../../resources/amount.js';
import { milliEntries } from '../../resources/quantities.js';
import { checkNames } from '../check-options.js';
import {
  amountsOf,
  DEFAULT_NAMES,
  type FairGateOptions,
  type GateResources,
  type Rules,
  rulesOf,
  TENANT_NAMES,
  type TenantOptions,
} from './gate-options.js';
import { type Amounts, GateTenant, TenantOrder, type Waiting } from './gate-tenant.js';
import { onAbort } from '../on-abort.js';

export type { FairGateOptions, GateResources, TenantOptions };

export interface TenantUse {
  readonly running: number;
  readonly waiting: number;
  readonly used: GateResources;
}

/**
 * A job that does not fit yet is overtaken by smaller ones, but at most so many times. Then the gate keeps what the job
 * needs free for it, so that a large job does not wait for ever.
 */
const MAX_OVERTAKEN = 100;

export class FairGate {
  private readonly names: readonly string[];
  private readonly capacity: Amounts;
  private readonly free: Amounts;
  /** What guarantees keep free. */
  private readonly reserved: Amounts;
  /** The sum of all guarantees. */
  private readonly guaranteed: Amounts;
  private readonly nothing: Amounts;
  /** No waiting job needs less; a full gate needs no search. */
  private readonly least: Amounts;
  private readonly defaults: Rules;
  private readonly tenants = new Map<string, GateTenant>();
  private readonly order = new TenantOrder();
  /** The needs of the job in `run`, before they are shared. */
  private readonly needs: Amounts;
  private latestNeeds: Amounts = [];
  private readonly starting: Waiting[] = [];
  private isStarting = false;
  private running = 0;
  private virtualTime = 0;
  private arrivals = 0;
  private readonly whenIdle: (() => void)[] = [];
  private isClosed = false;

  /** Throws MeteError INVALID_ARGUMENT. */
  constructor(resources: GateResources, options: FairGateOptions = {}) {
    const entries = milliEntries(resources, 'resources', 'INVALID_ARGUMENT').filter(([, milli]) => milli > 0);
    if (entries.length === 0) throw invalid('resources', resources, 'it is empty', 'write { cpus: 8, memMb: 16000 }');
    checkNames(options, ['tenants', 'defaults']);
    this.names = entries.map(([name]) => name);
    this.capacity = entries.map(([, milli]) => milli);
    this.nothing = this.capacity.map(() => 0);
    this.free = [...this.capacity];
    this.reserved = [...this.nothing];
    this.guaranteed = [...this.nothing];
    this.least = [...this.capacity];
    this.needs = [...this.capacity];
    this.defaults = rulesOf(this.names, 'other tenants', options.defaults ?? {}, DEFAULT_NAMES);
    for (const [name, given] of Object.entries(options.tenants ?? {})) this.configure(name, given);
  }

  /**
   * Runs `job` when its resources are free and it is the turn of its tenant, and settles like it. If `signal` is
   * aborted before the start, the job is not run. Rejects with MeteError: INVALID_ARGUMENT for a job that can never
   * start, OVERLOADED if too many jobs of the tenant wait, UNAVAILABLE after `close`.
   */
  run<T>(
    tenant: string,
    needs: GateResources,
    job: () => T | PromiseLike<T>,
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<T> {
    // What is thrown here rejects the promise.
    return new Promise<T>((resolve, reject) => {
      checkNames(options, ['signal']);
      const { signal } = options;
      signal?.throwIfAborted();
      if (this.isClosed) throw this.closed();
      if (typeof job !== 'function') throw invalid('job', job, 'it is not a function', 'write () => work()');
      const amounts = this.shared(amountsOf(this.names, 'needs', needs, undefined, this.needs));
      const owner = this.tenants.get(tenant) ?? this.admit(tenant);
      const waiting: Waiting = {
        owner,
        amounts,
        job,
        resolve: resolve as Waiting['resolve'],
        reject,
        signal,
        overtaken: 0,
        isWaiting: true,
        context: new AsyncResource('FairGate'),
        previous: null,
        next: null,
        ignoreSignal: null,
      };
      const refusal = this.refusalOf(waiting);
      if (refusal !== null) {
        this.dismiss(owner);
        throw refusal;
      }
      this.enqueue(waiting);
      if (!waiting.isWaiting) return;
      if (owner.waiting > owner.maxWaiting) {
        const reason = `the job cannot start now, and its tenant may have ${counted(owner.maxWaiting, 'waiting job')}`;
        const detail = { field: 'tenant', value: tenant, reason, hint: 'retry later' };
        this.cancel(waiting, new MeteError('OVERLOADED', detail));
      } else if (signal !== undefined) {
        waiting.ignoreSignal = onAbort(signal, () => {
          this.cancel(waiting, signal.reason);
          this.dispatch();
        });
      }
    });
  }

  /**
   * Sets the options of a tenant, also while jobs wait. Waiting jobs that can then never start are rejected. Throws
   * MeteError INVALID_ARGUMENT.
   */
  configure(tenant: string, options: TenantOptions): void {
    const rules = rulesOf(this.names, tenant, options, TENANT_NAMES);
    const before = this.tenants.get(tenant)?.guarantee ?? this.nothing;
    const added = rules.guarantee.map((amount, kind) => amount - before[kind]!);
    for (const [kind, amount] of added.entries()) {
      const sum = this.guaranteed[kind]! + amount;
      if (sum <= this.capacity[kind]!) continue;
      const reason = `all guarantees need ${fromMilli(sum)} ${this.names[kind]}, more than the gate has`;
      throw invalid(`guarantee of ${tenant}`, options.guarantee, reason, 'guarantee less');
    }
    const owner = this.tenants.get(tenant) ?? this.admit(tenant);
    const isReweighted = rules.weight !== owner.weight;
    added.forEach((amount, kind) => (this.guaranteed[kind]! += amount));
    if (owner.first !== null) this.order.remove(owner);
    this.reserve(owner, -1);
    Object.assign(owner, rules, { isKept: true });
    this.reserve(owner, 1);
    if (isReweighted) this.stamp(owner);
    this.place(owner);
    for (const other of added.some((amount) => amount > 0) ? [...this.order.tenants] : [owner]) {
      for (let job = other.first; job !== null; job = job.next) {
        const refusal = this.refusalOf(job);
        if (refusal !== null) this.cancel(job, refusal);
      }
    }
    this.dispatch();
  }

  /** The tenants that have options, running jobs or waiting jobs. */
  use(): Map<string, TenantUse> {
    return new Map(
      [...this.tenants].map(([name, { running, waiting, used }]) => {
        const amounts = used.map((milli, kind) => [this.names[kind]!, fromMilli(milli)]);
        return [name, { running, waiting, used: Object.fromEntries(amounts) as GateResources }];
      }),
    );
  }

  /** Rejects the waiting jobs and further ones; resolves when the running ones have ended. */
  async close(): Promise<void> {
    this.isClosed = true;
    for (const owner of [...this.tenants.values()]) {
      while (owner.first !== null) this.cancel(owner.first, this.closed());
    }
    if (this.running > 0) await new Promise<void>((done) => this.whenIdle.push(done));
  }

  private closed(): MeteError {
    const detail = { field: 'gate', value: 'closed', reason: 'close() was called', hint: 'create a new gate' };
    return new MeteError('UNAVAILABLE', detail);
  }

  /** Jobs with the same needs share their amounts: most of the cost of a waiting job is garbage collection. */
  private shared(amounts: Amounts): Amounts {
    for (let kind = 0; kind < amounts.length; kind++) {
      if (amounts[kind] !== this.latestNeeds[kind]) return (this.latestNeeds = amounts.slice());
    }
    return this.latestNeeds;
  }

  private admit(name: string): GateTenant {
    if (typeof name !== 'string') throw invalid('tenant', name, 'it is not a string', 'give the name of the tenant');
    const { weight, limit, maxWaiting } = this.defaults;
    const owner = new GateTenant(name, weight, limit, maxWaiting);
    this.tenants.set(name, owner);
    return owner;
  }

  /** Forgets a tenant without jobs and options, so that tenants may be as many as users. */
  private dismiss(owner: GateTenant): void {
    if (owner.running === 0 && owner.first === null && !owner.isKept) this.tenants.delete(owner.name);
  }

  /** Why a job can never start; null if it can. */
  private refusalOf({ owner, amounts }: Waiting): MeteError | null {
    for (let kind = 0; kind < amounts.length; kind++) {
      const amount = amounts[kind]!;
      const others = this.guaranteed[kind]! - owner.guarantee[kind]!;
      const most = Math.min(this.capacity[kind]! - others, owner.limit[kind]!);
      if (amount <= most) continue;
      const name = this.names[kind]!;
      const why = most === owner.limit[kind] ? `the limit of ${owner.name} is` : `for ${owner.name} the gate has`;
      const reason = `the job can never start: ${why} ${fromMilli(most)}`;
      return invalid(`needs.${name}`, fromMilli(amount), reason, 'split the job, or allow more');
    }
    return null;
  }

  /** Adds (1) or removes (-1) what the guarantee of a tenant keeps free beyond its use. */
  private reserve({ guarantee, used }: GateTenant, sign: 1 | -1): void {
    for (let kind = 0; kind < used.length; kind++) {
      this.reserved[kind]! += sign * Math.max(0, guarantee[kind]! - used[kind]!);
    }
  }

  private dominantShare(amounts: Amounts): number {
    let share = 0;
    for (let kind = 0; kind < amounts.length; kind++) share = Math.max(share, amounts[kind]! / this.capacity[kind]!);
    return share;
  }

  /** Gives the first job of a tenant its virtual finish time. */
  private stamp(owner: GateTenant): void {
    if (owner.first === null) return;
    owner.finish = this.virtualTime + this.dominantShare(owner.first.amounts) / owner.weight;
    owner.arrival = this.arrivals++;
  }

  /** Inserts a tenant into the order if it has waiting jobs. */
  private place(owner: GateTenant): void {
    if (owner.first === null) return;
    owner.share = this.dominantShare(owner.used) / owner.weight;
    this.order.add(owner);
  }

  private enqueue(job: Waiting): void {
    const { owner, amounts } = job;
    const { least } = this;
    const isOnly = this.order.tenants.length === 0;
    for (let kind = 0; kind < least.length; kind++) {
      if (isOnly || amounts[kind]! < least[kind]!) least[kind] = amounts[kind]!;
    }
    owner.push(job);
    // A job behind others of its tenant changes nothing.
    if (owner.first !== job) return;
    this.stamp(owner);
    this.place(owner);
    if (this.fits(job, this.nothing)) this.dispatch();
  }

  private dequeue(job: Waiting): void {
    const { owner } = job;
    job.ignoreSignal?.();
    if (owner.first !== job) return owner.remove(job);
    this.order.remove(owner);
    owner.remove(job);
    this.stamp(owner);
    this.place(owner);
  }

  /** Whether a job can start now, and leave `held` free. A tenant can always use its own guarantee. */
  private fits({ owner: { guarantee, used, limit }, amounts }: Waiting, held: Amounts): boolean {
    for (let kind = 0; kind < amounts.length; kind++) {
      const amount = amounts[kind]!;
      if (amount === 0) continue;
      const free = this.free[kind]!;
      const own = Math.max(0, guarantee[kind]! - used[kind]!);
      const open = Math.max(0, free - this.reserved[kind]! - held[kind]!);
      if (amount > Math.min(free, own + open, limit[kind]! - used[kind]!)) return false;
    }
    return true;
  }

  /** The first job in the order of the tenants that can start. */
  private next(): Waiting | null {
    const {
      least,
      free,
      order: { tenants },
    } = this;
    for (let kind = 0; kind < least.length; kind++) if (free[kind]! < least[kind]!) return null;
    let held = this.nothing;
    for (let i = 0; i < tenants.length; i++) {
      const job = tenants[i]!.first!;
      if (this.fits(job, held)) {
        for (let before = 0; before < i; before++) {
          const owner = tenants[before]!;
          if (!owner.isAtLimit(owner.first!.amounts)) owner.first!.overtaken++;
        }
        return job;
      }
      if (held === this.nothing && job.overtaken >= MAX_OVERTAKEN && !job.owner.isAtLimit(job.amounts)) {
        held = job.amounts;
      }
    }
    return null;
  }

  /** Chooses the jobs that can start, then starts them; a job may call `run` at once. */
  private dispatch(): void {
    const { starting } = this;
    for (let job = this.next(); job !== null; job = this.next()) {
      this.virtualTime = Math.max(this.virtualTime, job.owner.finish);
      this.dequeue(job);
      this.count(job, 1);
      starting.push(job);
    }
    if (this.isStarting) return;
    this.isStarting = true;
    for (const job of starting) job.context.runInAsyncScope(() => this.start(job));
    // Setting the length would release the storage of the array.
    while (starting.length > 0) starting.pop();
    this.isStarting = false;
  }

  /** Counts a job as running (1) or ended (-1). */
  private count({ owner, amounts }: Waiting, sign: 1 | -1): void {
    if (owner.first !== null) this.order.remove(owner);
    owner.running += sign;
    this.running += sign;
    this.reserve(owner, -1);
    for (let kind = 0; kind < amounts.length; kind++) {
      this.free[kind]! -= sign * amounts[kind]!;
      owner.used[kind]! += sign * amounts[kind]!;
    }
    this.reserve(owner, 1);
    this.place(owner);
  }

  private start(job: Waiting): void {
    let result: unknown;
    try {
      // An earlier listener of its signal may have made room for it.
      job.signal?.throwIfAborted();
      result = job.job();
    } catch (error) {
      this.finish(job);
      job.reject(error);
      return;
    }
    if (typeof (result as PromiseLike<unknown> | null | undefined)?.then !== 'function') {
      this.finish(job);
      job.resolve(result);
      return;
    }
    (result as PromiseLike<unknown>).then(
      (value) => {
        this.finish(job);
        job.resolve(value);
      },
      (error: unknown) => {
        this.finish(job);
        job.reject(error);
      },
    );
  }

  private finish(job: Waiting): void {
    this.count(job, -1);
    this.dismiss(job.owner);
    this.dispatch();
    if (this.running === 0) for (const done of this.whenIdle.splice(0)) done();
  }

  private cancel(job: Waiting, reason: unknown): void {
    this.dequeue(job);
    this.dismiss(job.owner);
    job.reject(reason);
  }
}
