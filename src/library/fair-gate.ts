/**
 * FairGate: shares the resources of one process fairly among tenants. A job starts when its resources are free and its
 * tenant has the lowest dominant share of those that wait. The order of the tenants is kept by the sorter of the
 * allocation engine.
 */
import { SorterForest } from '../allocator/engine/sorter-forest.js';
import { NodeState } from '../allocator/engine/opcodes.js';
import { counted } from '../base/counted.js';
import { MeteError } from '../base/errors.js';
import { fromMilli, toMilli } from '../resources/amount.js';
import { milliEntries } from '../resources/quantities.js';
import { type Amounts, GateTenant, type Waiting } from './gate-tenant.js';

/** Amounts by resource name, such as `{ cpus: 1, memMb: 300 }`. The names are those of the gate. */
export type GateResources = Readonly<Record<string, number>>;

export interface TenantOptions {
  /** Share against the other tenants; default 1. */
  readonly weight?: number;
  /** Resources that other tenants leave free for this one. */
  readonly guarantee?: GateResources;
  /** The most that this tenant uses at a time; resources that are not named are not limited. */
  readonly limit?: GateResources;
  /** Number of jobs that may wait; further ones are rejected with OVERLOADED. Default: no limit. */
  readonly maxWaiting?: number;
}

export interface FairGateOptions {
  readonly tenants?: Readonly<Record<string, TenantOptions>>;
  /** Options of all other tenants. */
  readonly defaults?: Omit<TenantOptions, 'guarantee'>;
}

export interface TenantUse {
  readonly running: number;
  readonly waiting: number;
  readonly used: GateResources;
}

/**
 * Jobs that do not fit yet are overtaken by smaller ones, but at most so many times. Then the gate starts nothing until
 * they fit, so that a large job does not wait for ever.
 */
const MAX_OVERTAKEN = 100;

const ROOT = 0;

function invalid(field: string, value: unknown, reason: string, hint: string): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field, value, reason, hint });
}

export class FairGate {
  private readonly names: readonly string[];
  private readonly capacity: Amounts;
  private readonly free: Amounts;
  /** What guarantees keep free. */
  private readonly reserved: Amounts;
  private readonly forest: SorterForest;
  private readonly tenants = new Map<string, GateTenant>();
  private readonly byNode: (GateTenant | undefined)[] = [undefined];
  private readonly freeNodes: number[] = [];
  private readonly vector: Float64Array;
  /** The sum of all guarantees. */
  private readonly guaranteed: Amounts;
  /** What was free when the last search ended: no job that waited then fits into it. -1: some may. */
  private readonly searched: Amounts;
  /** The needs of the job in `run`, before they are shared. */
  private readonly needs: Amounts;
  private latestNeeds: Amounts = [];
  private readonly starting: Waiting[] = [];
  private isStarting = false;
  /** A job that was overtaken too often holds the others back. */
  private isHeld = false;
  /** Some tenant has a guarantee or a limit. */
  private hasRules = false;
  private running = 0;
  private ordinal = 0;
  private readonly whenIdle: (() => void)[] = [];
  private isClosed = false;

  /** Throws MeteError INVALID_ARGUMENT. */
  constructor(resources: GateResources, private readonly options: FairGateOptions = {}) {
    const entries = milliEntries(resources, 'resources', 'INVALID_ARGUMENT').filter(([, milli]) => milli > 0);
    if (entries.length === 0) throw invalid('resources', resources, 'it is empty', 'write { cpus: 8, memMb: 16000 }');
    this.names = entries.map(([name]) => name);
    this.capacity = entries.map(([, milli]) => milli);
    this.free = [...this.capacity];
    this.reserved = this.capacity.map(() => 0);
    this.guaranteed = this.capacity.map(() => 0);
    this.searched = this.capacity.map(() => -1);
    this.needs = [...this.capacity];
    this.vector = new Float64Array(entries.length);
    this.forest = new SorterForest(entries.length, true, false);
    this.forest.addNode(ROOT, -1, 0, NodeState.INTERNAL, 1);
    this.forest.totals.set(this.capacity);
    this.forest.totalsChanged();
    this.hasRules = options.defaults?.limit !== undefined;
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
    { signal }: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<T> {
    // What is thrown here rejects the promise.
    return new Promise<T>((resolve, reject) => {
      signal?.throwIfAborted();
      if (this.isClosed) throw this.closed();
      const amounts = this.shared(this.amountsOf('needs', needs, undefined, this.needs));
      const owner = this.tenants.get(tenant) ?? this.admit(tenant);
      const refusal = this.refusalOf(owner, amounts);
      if (refusal !== null) {
        this.dismiss(owner);
        throw refusal;
      }
      const waiting: Waiting = {
        owner, amounts, job, resolve: resolve as Waiting['resolve'], reject, signal, overtaken: 0,
        previous: null, next: null, cancel: null,
      };
      if (signal !== undefined) {
        waiting.cancel = () => this.cancel(waiting, signal.reason);
        signal.addEventListener('abort', waiting.cancel, { once: true });
      }
      owner.push(waiting);
      // A job behind others of its tenant changes nothing.
      if (owner.first !== waiting) return;
      this.forest.setState(owner.node, NodeState.ACTIVE);
      if (this.fits(waiting)) this.dispatch();
    });
  }

  /** Sets the options of a tenant, also while its jobs wait. Throws MeteError INVALID_ARGUMENT. */
  configure(tenant: string, options: TenantOptions): void {
    const { weight = 1, maxWaiting = Infinity } = options;
    if (!(weight > 0 && Number.isFinite(weight))) {
      throw invalid(`weight of ${tenant}`, weight, 'it is not a positive number', 'write 2 for a double share');
    }
    if (!(maxWaiting >= 0)) throw invalid(`maxWaiting of ${tenant}`, maxWaiting, 'it is negative', 'give 0 or more');
    const guarantee = this.amountsOf(`guarantee of ${tenant}`, options.guarantee ?? {}, 0);
    const limit = this.amountsOf(`limit of ${tenant}`, options.limit ?? {}, Infinity);
    const known = this.tenants.get(tenant);
    for (const [kind, amount] of guarantee.entries()) {
      const sum = this.guaranteed[kind]! - (known?.guarantee[kind] ?? 0) + amount;
      if (sum <= this.capacity[kind]!) continue;
      const reason = `all guarantees need ${fromMilli(sum)} ${this.names[kind]}, more than the gate has`;
      throw invalid(`guarantee of ${tenant}`, options.guarantee, reason, 'guarantee less');
    }
    this.hasRules ||= (options.guarantee ?? options.limit) !== undefined;
    const owner = known ?? this.admit(tenant);
    this.reserve(owner, -1);
    guarantee.forEach((amount, kind) => (this.guaranteed[kind]! += amount - owner.guarantee[kind]!));
    Object.assign(owner, { guarantee, limit, maxWaiting, isKept: true });
    this.reserve(owner, 1);
    this.forest.setWeight(owner.node, weight);
    this.dispatch();
  }

  /** The tenants that have options, running jobs or waiting jobs. */
  use(): Map<string, TenantUse> {
    return new Map([...this.tenants].map(([name, { running, waiting, used }]) => {
      const amounts = used.map((milli, kind) => [this.names[kind]!, fromMilli(milli)]);
      return [name, { running, waiting, used: Object.fromEntries(amounts) as GateResources }];
    }));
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

  private amountsOf(field: string, given: GateResources, absent?: number, amounts = this.capacity.slice()): Amounts {
    const { names } = this;
    for (let kind = 0; kind < amounts.length; kind++) amounts[kind] = absent ?? 0;
    let total = 0;
    if (typeof given !== 'object' || given === null) {
      throw invalid(field, given, 'it is not an object', `write { ${names[0]}: 1 }`);
    }
    for (const name in given) {
      const kind = names.indexOf(name);
      if (kind < 0) throw invalid(field, name, 'the gate has no such resource', `use ${names.join(', ')}`);
      total += amounts[kind] = toMilli(given[name]!, field, 'INVALID_ARGUMENT');
    }
    if (total > 0 || absent !== undefined) return amounts;
    throw invalid(field, given, 'it names no amount', `say what the job needs of ${this.names.join(', ')}`);
  }

  private admit(name: string): GateTenant {
    if (typeof name !== 'string') throw invalid('tenant', name, 'it is not a string', 'give the name of the tenant');
    const { weight = 1, limit, maxWaiting = Infinity } = this.options.defaults ?? {};
    const node = this.freeNodes.pop() ?? this.byNode.length;
    const limits = this.amountsOf('limit of other tenants', limit ?? {}, Infinity);
    const owner = new GateTenant(name, node, limits, maxWaiting);
    this.byNode[node] = owner;
    this.tenants.set(name, owner);
    this.forest.addNode(node, ROOT, this.ordinal++, NodeState.INACTIVE, weight);
    return owner;
  }

  /** Forgets a tenant without jobs and options, so that tenants may be as many as users. */
  private dismiss(owner: GateTenant): void {
    if (owner.running > 0 || owner.first !== null || owner.isKept) return;
    this.tenants.delete(owner.name);
    this.forest.removeNode(owner.node);
    this.byNode[owner.node] = undefined;
    this.freeNodes.push(owner.node);
  }

  /** Why a job can never start, or not now; null if it can wait. */
  private refusalOf(owner: GateTenant, amounts: Amounts): MeteError | null {
    if (owner.waiting >= owner.maxWaiting) {
      const reason = `this tenant already has ${counted(owner.waiting, 'waiting job')}`;
      return new MeteError('OVERLOADED', { field: 'tenant', value: owner.name, reason, hint: 'retry later' });
    }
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

  /** Whether a job can start now. */
  private fits({ owner: { guarantee, used, limit }, amounts }: Waiting): boolean {
    for (let kind = 0; kind < amounts.length; kind++) {
      const amount = amounts[kind]!;
      if (amount === 0) continue;
      const own = Math.max(0, guarantee[kind]! - used[kind]!);
      if (amount > this.free[kind]! - this.reserved[kind]! + own || used[kind]! + amount > limit[kind]!) return false;
    }
    return true;
  }

  /** The first job in the order of the tenants that can start. */
  private next(): Waiting | null {
    const order = this.forest.children(ROOT);
    const count = this.forest.childCount(ROOT);
    for (let i = 0; i < count; i++) {
      const job = this.byNode[order[i]!]!.first!;
      if (this.fits(job)) {
        for (let before = 0; before < i; before++) {
          const owner = this.byNode[order[before]!]!;
          if (!owner.isAtLimit(owner.first!.amounts)) owner.first!.overtaken++;
        }
        return job;
      }
      if (job.overtaken >= MAX_OVERTAKEN && !job.owner.isAtLimit(job.amounts)) {
        this.isHeld = true;
        return null;
      }
    }
    return null;
  }

  /** Chooses the jobs that can start, then starts them; a job may call `run` at once. */
  private dispatch(): void {
    const { starting, free, searched } = this;
    this.isHeld = false;
    let started = 0;
    for (let job = this.next(); job !== null; started++) {
      this.take(job);
      starting.push(job);
      job = started === 0 && this.isSearched(job.owner) ? null : this.next();
    }
    for (let kind = 0; kind < free.length; kind++) searched[kind] = this.isHeld ? -1 : free[kind]!;
    if (this.isStarting) return;
    this.isStarting = true;
    for (let i = 0; i < starting.length; i++) this.start(starting[i]!);
    // Setting the length would release the storage of the array.
    while (starting.length > 0) starting.pop();
    this.isStarting = false;
  }

  /**
   * Whether no job can start after one of this tenant took what had become free: usually jobs need the same. Limits and
   * guarantees also depend on what else has ended.
   */
  private isSearched({ first }: GateTenant): boolean {
    const { searched, free } = this;
    if (this.hasRules) return false;
    for (let kind = 0; kind < free.length; kind++) if (free[kind]! > searched[kind]!) return false;
    return first === null || !this.fits(first);
  }

  private take(job: Waiting): void {
    const { owner } = job;
    owner.remove(job);
    if (owner.first === null) this.forest.setState(owner.node, NodeState.INACTIVE);
    if (job.cancel !== null) job.signal!.removeEventListener('abort', job.cancel);
    owner.running++;
    this.running++;
    this.count(job, 1);
  }

  private count({ owner, amounts }: Waiting, sign: 1 | -1): void {
    if (this.hasRules) this.reserve(owner, -1);
    for (let kind = 0; kind < amounts.length; kind++) {
      const amount = (this.vector[kind] = sign * amounts[kind]!);
      this.free[kind]! -= amount;
      owner.used[kind]! += amount;
    }
    if (this.hasRules) this.reserve(owner, 1);
    this.forest.adjust(owner.node, this.vector, 0, sign > 0 ? 1 : 0);
    // The sorter moves one changed tenant, but sorts all if two of a few have changed.
    this.forest.children(ROOT);
  }

  private start(job: Waiting): void {
    let result: unknown;
    try {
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
    const { owner } = job;
    owner.running--;
    this.running--;
    this.count(job, -1);
    this.dismiss(owner);
    this.dispatch();
    if (this.running === 0) for (const done of this.whenIdle.splice(0)) done();
  }

  private cancel(job: Waiting, reason: unknown): void {
    const { owner } = job;
    const wasFirst = owner.first === job;
    owner.remove(job);
    if (job.cancel !== null) job.signal!.removeEventListener('abort', job.cancel);
    if (owner.first === null) this.forest.setState(owner.node, NodeState.INACTIVE);
    this.dismiss(owner);
    job.reject(reason);
    if (wasFirst && !this.isClosed) this.dispatch();
  }
}
