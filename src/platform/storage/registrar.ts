/**
 * The registrar stores the registry in a backend. Operations that arrive during a write are batched into the next one.
 * Each operation gets its own result, after its write is durable. There is a single writer: a new leader first writes
 * its MasterInfo, so later writes of the previous leader fail with a conflict.
 *
 * After a failed write or a timeout it is unknown what is stored, and a master must not rely on it. So the registrar
 * stops at the first failure: it reports the failure once and completes no more operations. The owner exits the
 * process; the next one reads the stored state. Only a full storage is no failure: the write waits for space, because
 * the next master could not write either.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { errorMessage, MeteError } from '../../base/errors.js';
import type { RegistryBackend, RegistryWrite } from '../../base/registry-backend.js';
import { timerMetrics } from '../../base/timer-metrics.js';
import { atMost, withTimeout } from '../../base/wait.js';
import type { MasterInfo } from '../../protocol/messages/framework.js';
import {
  applyToRegistry,
  emptyRegistry,
  type Registry,
  type RegistryOperation,
  type RegistryOutcome,
} from '../../protocol/stored/registry.js';
import { bad } from '../../protocol/stored/registry-entries.js';
import { readRegistry, RegistryForm } from '../../protocol/stored/registry-form.js';

/** Called once: whether all operations succeeded, and the result of each. */
export type Stored = (ok: boolean, outcomes: readonly RegistryOutcome[]) => void;

export interface RegistrySpace {
  readonly usedBytes: number;
  /** The size for which the storage has room; Infinity: unknown. */
  readonly capacityBytes: number;
  /** The size of the jobs for which its disk still has room; Infinity: unknown. */
  readonly roomBytes: number;
  /** Whether a write waits for space, or the disk has no room for jobs. */
  readonly isFull: boolean;
  /** What the jobs of a principal take. */
  readonly bytesOf: (principal: string | null) => number;
}

export interface Registrar {
  /** The state after all accepted operations; it may be ahead of the stored state by one write. */
  readonly registry: Registry;
  /** The id of the master that led before this one; absent: none did. */
  readonly previousLeader?: string | undefined;
  /** The registry ends with the process. */
  readonly isInMemory?: boolean;
  /** Stores operations in order. A rejected operation does not affect the others. */
  store(operations: readonly RegistryOperation[], done: Stored): void;
  /** Metrics with the names of Mesos, `registrar/…`. */
  metrics(): Readonly<Record<string, number>>;
  /** Absent: nothing is stored. */
  space?(): RegistrySpace;
  /** Waits for the current write; queued operations are dropped. */
  close(): Promise<void>;
}

export interface RegistrarOptions {
  readonly backend: RegistryBackend;
  /** The new leader. */
  readonly leader: MasterInfo;
  /** Timeouts of the initial read and of each write. */
  readonly fetchTimeoutMs: number;
  readonly storeTimeoutMs: number;
  /** Called once if a write fails: no more operations complete, and the process must exit. */
  readonly onFailure: (error: MeteError) => void;
  /** Receives the duration of each write. */
  readonly onWritten?: ((ms: number) => void) | undefined;
  /** Called once in each `storeTimeoutMs` while a write waits for space. */
  readonly onFull?: (reason: string, hint: string) => void;
}

/** Maximum number of operations in a write: so many agents stay below the request limits of distributed backends. */
export const MAX_OPERATIONS = 500;
const DURATIONS_KEPT = 1000;
/** If a timer is so late, the process has not run. */
const SUSPENDED_MS = 1000;
/** An operator may change the quota of the storage. */
const CAPACITY_CHECK_MS = 60_000;

interface Queued {
  readonly operations: readonly RegistryOperation[];
  readonly done: Stored;
}

/** Reads the registry and writes the new leader. Rejects with MeteError: TIMED_OUT, and the errors of backends. */
export async function openRegistrar(options: RegistrarOptions): Promise<Registrar> {
  const { backend, leader, fetchTimeoutMs, storeTimeoutMs } = options;
  const started = performance.now();
  const image = await inTime(fetchTimeoutMs, 'registry_fetch_timeout', backend, backend.load());
  const fetchMs = performance.now() - started;
  const registry = emptyRegistry();
  const read = image === null ? null : readRegistry(image.entries, backend.location);
  if (read !== null) refuseMissingCapabilities(read.registry, leader, backend.location);
  const form = read?.form ?? new RegistryForm(registry);
  const writes = form.writesOfLeader(leader);
  const commit = backend.commit(image?.version ?? 0, writes);
  const version = await inTime(storeTimeoutMs, 'registry_store_timeout', backend, commit);
  const opened = { version, fetchMs, previousLeader: read?.leader?.id };
  return new StoringRegistrar(options, read?.registry ?? registry, form, opened);
}

function refuseMissingCapabilities({ minimumCapabilities }: Registry, leader: MasterInfo, location: string): void {
  const has = new Set((leader.capabilities ?? []).map(({ type }) => type));
  const missing = [...minimumCapabilities].filter((name) => !has.has(name));
  if (missing.length === 0) return;
  const names = missing.join(', ');
  throw bad('REGISTRY_TOO_NEW', location, names, `master is missing the following minimum capabilities: ${names}`);
}

/** Rejects with TIMED_OUT if the promise takes too long; late results are dropped. */
function inTime<T>(limitMs: number, flag: string, backend: RegistryBackend, work: Promise<T>): Promise<T> {
  return withTimeout(limitMs, work, () => timeoutError(limitMs, flag, backend));
}

function timeoutError(limitMs: number, flag: string, backend: RegistryBackend): MeteError {
  const what = flag === 'registry_fetch_timeout' ? 'reading' : 'writing';
  const retryError = backend.retryError?.() ?? null;
  const why = retryError === null ? '' : `: ${retryError.reason}`;
  const longer = `if the registry is only slow, set a longer --${flag.replaceAll('_', '-')}`;
  return new MeteError('TIMED_OUT', {
    field: `registry (${backend.location})`,
    value: `${limitMs}ms`,
    reason: `${what} the registry timed out${why}`,
    hint: `${retryError?.hint ?? 'check its disk or its servers'}; ${longer}`,
  });
}

interface Opened {
  readonly version: number;
  readonly fetchMs: number;
  readonly previousLeader: string | undefined;
}

class StoringRegistrar implements Registrar {
  readonly previousLeader: string | undefined;
  private readonly queue: Queued[] = [];
  /** Of the latest writes. */
  private readonly durations: number[] = [];
  private version: number;
  private pendingWrite: Promise<void> | null = null;
  private queuedOperations = 0;
  private ended = false;
  private hasFailed = false;
  private capacityBytes = Infinity;
  private capacityReadMs = -Infinity;

  constructor(
    private readonly options: RegistrarOptions,
    readonly registry: Registry,
    private readonly form: RegistryForm,
    private readonly opened: Opened,
  ) {
    this.version = opened.version;
    this.previousLeader = opened.previousLeader;
    this.readCapacity();
  }

  get isInMemory(): boolean {
    return this.options.backend.isInMemory === true;
  }

  space(): RegistrySpace {
    this.readCapacity();
    const roomBytes = this.options.backend.roomBytes?.() ?? Infinity;
    return {
      usedBytes: this.form.bytes,
      capacityBytes: this.capacityBytes,
      roomBytes,
      isFull: roomBytes === 0 || this.options.backend.isFull?.() === true,
      bytesOf: (principal) => this.form.bytesOf(principal ?? ''),
    };
  }

  /** In the background: a silent server must delay nothing. */
  private readCapacity(): void {
    if (performance.now() - this.capacityReadMs < CAPACITY_CHECK_MS) return;
    this.capacityReadMs = performance.now();
    void this.options.backend.capacityBytes?.().then((bytes) => (this.capacityBytes = bytes ?? this.capacityBytes));
  }

  store(operations: readonly RegistryOperation[], done: Stored): void {
    if (this.ended) return;
    this.queue.push({ operations, done });
    this.queuedOperations += operations.length;

    // Deferred, so that further operations of this turn join the same write. A large one lets the sockets go first.
    const deferred = (): Promise<void> => (operations.length > MAX_OPERATIONS ? nextTurn() : Promise.resolve());
    this.pendingWrite ??= deferred().then(() => this.run());
  }

  metrics(): Readonly<Record<string, number>> {
    return {
      'registrar/queued_operations': this.queuedOperations,
      'registrar/registry_size_bytes': this.form.bytes,
      'registrar/state_fetch_ms': this.opened.fetchMs,
      'registrar/log/recovered': 1,
      ...timerMetrics('registrar/state_store_ms', this.durations),
    };
  }

  async close(): Promise<void> {
    this.ended = true;
    // Closing the backend ends a write that waits for space.
    if (this.options.backend.isFull?.() !== true) await this.pendingWrite;
    const closed = this.options.backend.close();
    // A failed backend may never finish closing.
    if (this.hasFailed) closed.catch(() => undefined);
    else await closed;
  }

  private async run(): Promise<void> {
    while (this.queue.length > 0 && !this.ended) {
      const batch = this.nextBatch();
      const outcomes = batch.map(({ operations }) => operations.map((one) => applyToRegistry(this.registry, one)));
      const changed = batch.flatMap(({ operations }, i) =>
        operations.filter((_operation, k) => isChange(outcomes[i]![k]!)),
      );
      const failure = changed.length === 0 ? null : await this.write(this.form.writesOf(changed));
      if (failure !== null) {
        const isClosing = this.ended;
        this.ended = true;
        this.hasFailed = true;
        if (!isClosing) this.options.onFailure(failure);
        return;
      }
      batch.forEach(({ operations, done }, i) => {
        this.queuedOperations -= operations.length;
        done(
          outcomes[i]!.every(({ ok }) => ok),
          outcomes[i]!,
        );
      });
    }
    this.pendingWrite = null;
  }

  /** Takes as many queued requests as fit in one write, at least one. */
  private nextBatch(): Queued[] {
    let operations = 0;
    let count = 0;
    while (count < this.queue.length) {
      operations += this.queue[count]!.operations.length;
      if (count > 0 && operations > MAX_OPERATIONS) break;
      count++;
    }
    return this.queue.splice(0, count);
  }

  private async write(writes: readonly RegistryWrite[]): Promise<MeteError | null> {
    const { backend } = this.options;
    const started = performance.now();
    try {
      const commit = backend.commit(this.version, writes);
      this.version = await this.inTimeUnlessFull(commit);
      const ms = performance.now() - started;
      this.options.onWritten?.(ms);
      if (this.durations.push(ms) > DURATIONS_KEPT) this.durations.shift();
      return null;
    } catch (error) {
      return error instanceof MeteError ? error : unknownFailure(error, backend.location);
    }
  }

  private async inTimeUnlessFull(commit: Promise<number>): Promise<number> {
    const { backend, storeTimeoutMs, onFull } = this.options;
    for (;;) {
      const dueMs = performance.now() + storeTimeoutMs;
      const version = await atMost(storeTimeoutMs, commit, null);
      if (version !== null) return version;

      // The timer of a process that was suspended fires before the result of the write is read.
      if (performance.now() - dueMs > SUSPENDED_MS) continue;
      if (backend.isFull?.() !== true) throw timeoutError(storeTimeoutMs, 'registry_store_timeout', backend);

      const { reason = '', hint = '' } = backend.retryError?.() ?? {};
      onFull?.(reason, hint);
    }
  }
}

function isChange(outcome: RegistryOutcome): boolean {
  return outcome.ok && outcome.changed;
}

function unknownFailure(cause: unknown, location: string): MeteError {
  const reason = errorMessage(cause);
  const hint = 'check its disk or its servers, then restart the master';
  return new MeteError('REGISTRY_UNAVAILABLE', { field: 'registry', value: location, reason, hint, cause });
}
