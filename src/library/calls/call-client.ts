/** `run` and `map`: what a real cluster and a test cluster have in common. */
import { cached } from '../../base/cached.js';
import type { LogFunction } from '../../base/core.js';
import { AsyncResource } from 'node:async_hooks';
import { Interface } from 'node:readline';
import { invalid, MeteError } from '../../base/errors.js';
import { startTimer } from '../../base/long-timer.js';
import { defaultConnectMs, type Masters } from '../../framework/driver/shell/master-source.js';
import { noMasterError } from '../../framework/task/shell/execute-errors.js';
import type { SharedFiles } from '../../framework/task/shell/file-server.js';
import { rejectionIn } from '../../platform/tls/tls-errors.js';
import { Call, type CallCode, type CallSpec, type Shape } from './call.js';
import type { SharedEntries } from './call-files.js';
import { checkNames } from '../check-options.js';
import type { CallOptions, Cluster, ConnectOptions, MapOptions, RemoteCall } from './cluster-types.js';
import { interruptible, mapCalls } from './map-calls.js';
import { onAbort } from '../on-abort.js';
import { nameOfFunction, type RemoteFunction } from './functions/remote-function.js';
import { withConditions } from '../../framework/modules/shell/program-settings.js';
import { sourcesOf } from '../../framework/modules/shell/sent-files.js';
import { placeVariables, type Sources } from '../../framework/modules/worker/sent-places.js';
import { RoleClient, type RoleHost } from './leases/role-client.js';
import { closed, warnOnce } from './leases/role-framework.js';
import { checkPaths, COMMON_OPTIONS, copyOfOptions, durationMsOf, TASK_OPTIONS, templateOf } from './task-options.js';
import { encodeValue } from '../../framework/modules/worker/values.js';

/** The batches of a `map` while it has no lease, and how many more there may be for each lease. */
const SPARE_BATCHES = 4;
const HELD_BATCHES = 4;
const MAX_BATCHED_ITEMS = 4000;
const MAX_SHAPES = 1000;

const RUN_OPTIONS = [...COMMON_OPTIONS, 'retries', 'backoff', 'onProgress'];
const MAP_OPTIONS = [...RUN_OPTIONS, 'concurrency', 'ordered'];
const SHAPE_OPTIONS: ReadonlySet<string> = new Set([...TASK_OPTIONS, 'cpus', 'memMb', 'environment']);

export interface CallHost extends RoleHost {
  /** Makes a function available to agents. */
  codeOf(call: RemoteFunction): Promise<CallCode>;
  /** Makes files available to agents; absent: functions run in this process, where they have them. */
  share?(paths: readonly string[]): Promise<SharedEntries>;
  /** The variables with the settings of this program; absent: functions run in this process. */
  settings?(): Readonly<Record<string, string>>;
}

/** The files must be released after the last call. */
type Prepared = [client: RoleClient, spec: CallSpec, files?: SharedFiles | undefined];

function releaseFiles(prepared: Promise<Prepared> | undefined): void {
  prepared?.then(([, , files]) => files?.release()).catch(() => undefined);
}

function withUris({ template }: Shape, more: SharedFiles['uris'], env: Readonly<Record<string, string>>): Shape {
  const whole = { ...template, env, uris: [...(template.uris ?? []), ...more] };
  return { key: JSON.stringify(whole), template: whole };
}

/** By the URIs of packages. Each call of a function with packages needs its shape. */
const variantsOf = cached((_shape: Shape) => new Map<CallCode['uris'], Shape>());

function withPackages(shape: Shape, { uris, packages }: CallCode): Shape {
  if (uris.length + packages.imports.length === 0) return shape;

  const variants = variantsOf(shape);
  if (!variants.has(uris)) variants.set(uris, withUris(shape, uris, withConditions(shape.template.env)));
  return variants.get(uris)!;
}

function withFiles(spec: CallSpec, { uris, entries }: SharedEntries, sources: Sources): CallSpec {
  const env = { ...spec.shape.template.env, ...placeVariables(sources, spec.code.packages) };
  return { ...spec, shape: withUris(spec.shape, uris, env), files: { ...sources, entries } };
}

function count(field: string, value: number, least: number): number {
  if ((Number.isInteger(value) || value === Infinity) && value >= least) return value;
  throw invalid(field, value, `it is not an integer from ${least} on`, `give ${field}, such as 2`);
}

export class CallClient implements Pick<Cluster, 'run' | 'map' | 'close'> {
  private readonly roles = new Map<string, Promise<RoleClient>>();
  private readonly clients = new Set<RoleClient>();
  /** By the options that they were made of: checking these takes longer than a call. */
  private readonly shapes = new Map<string, Shape>();
  private readonly closer = new AbortController();
  private closing: Promise<void> | null = null;

  constructor(
    private readonly host: CallHost,
    private readonly options: ConnectOptions,
  ) {}

  /**
   * Resolves when the master has accepted the default role. Throws MeteError: UNAVAILABLE, FORBIDDEN,
   * NOT_AUTHENTICATED.
   */
  async open(): Promise<void> {
    await this.clientOf(this.options.role);
  }

  checkOpen(): void {
    if (this.closing !== null) throw closed();
  }

  /** The framework of a role; tenants share no executors. */
  private clientOf(role = '*'): Promise<RoleClient> {
    this.checkOpen();
    const opened = this.roles.get(role) ?? this.openRole(role);
    this.roles.set(role, opened);
    return opened;
  }

  private async openRole(role: string): Promise<RoleClient> {
    const masters = this.host.connection.masters as Masters;
    const { connectTimeoutMs = defaultConnectMs(masters), onLog = warnOnce() } = this.options;
    let cause: string | undefined;
    let fail!: (error: MeteError) => void;
    const failed = new Promise<never>((_done, reject) => (fail = reject));
    const log: LogFunction = (level, text, fields) => {
      onLog(level, text, fields);
      if (level !== 'warn' || typeof fields?.['reason'] !== 'string') return;
      cause = fields['reason'];
      const rejection = rejectionIn(fields);
      if (rejection !== null) fail(new MeteError('NOT_AUTHENTICATED', { field: 'option', value: 'tls', ...rejection }));
    };
    const client = new RoleClient(role, this.host, log);
    this.clients.add(client);
    const timer = startTimer(() => fail(noMasterError({ masters, connectTimeoutMs }, cause)), connectTimeoutMs);
    try {
      await Promise.race([client.start(), failed]);
      return client;
    } catch (error) {
      this.roles.delete(role);
      this.clients.delete(client);
      await client.close();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  async run<A, R>(call: RemoteCall<A, R>, argument?: A, options: CallOptions = {}): Promise<Awaited<R>> {
    checkNames(options, RUN_OPTIONS);
    const { signal } = options;
    signal?.throwIfAborted();
    const bytes = encodeValue(argument, 'argument');
    const [client, spec, files] = await this.prepare(call as RemoteFunction, options);
    try {
      return (await this.start(client, spec, bytes, signal)) as Awaited<R>;
    } finally {
      files?.release();
    }
  }

  map<A, R>(
    call: RemoteCall<A, R>,
    items: Iterable<A> | AsyncIterable<A>,
    options: MapOptions = {},
  ): AsyncGenerator<Awaited<R>, void, undefined> {
    // It drops its lines until it has an iterator, and the results may be read later.
    if (items instanceof Interface) items[Symbol.asyncIterator]();
    const copy = copyOfOptions(options);
    return interruptible((left) => {
      // The files are those of this moment, although the results may be read later.
      const early = copy?.files === undefined ? undefined : this.prepare(call as RemoteFunction, copy);
      early?.catch(() => undefined);
      left.addEventListener('abort', () => releaseFiles(early));
      return this.resultsOf(call, items, copy, left, early);
    });
  }

  private async *resultsOf<A, R>(
    call: RemoteCall<A, R>,
    items: Iterable<A> | AsyncIterable<A>,
    options: MapOptions,
    left: AbortSignal,
    early: Promise<Prepared> | undefined,
  ): AsyncGenerator<Awaited<R>, void, undefined> {
    checkNames(options, MAP_OPTIONS);
    const { concurrency = Infinity, ordered = true, signal } = options;
    const limit = count('concurrency', concurrency, 1);
    let prepared: Prepared | undefined;
    // It counts the cost of its own calls: the function may have been quick for others.
    const ready = (early ?? this.prepare(call as RemoteFunction, options)).then(
      ([client, spec, files]): Prepared => (prepared = [client, { ...spec, code: { ...spec.code, cost: 1 } }, files]),
    );
    // The sequence may fail before it awaits this.
    ready.catch(() => undefined);
    const runItem = async (item: A, stop: AbortSignal): Promise<Awaited<R>> => {
      const bytes = encodeValue(item, 'argument');
      const [client, spec] = prepared ?? (await ready);
      return this.start(client, spec, bytes, stop) as Promise<Awaited<R>>;
    };
    // More than run now, so that the cluster can be filled, and fast calls need not wait for a slow one.
    const most = (): number => {
      if (prepared === undefined) return 1;
      const [{ leaseCount }, { code }] = prepared;
      const batches = SPARE_BATCHES + HELD_BATCHES * leaseCount;
      return Math.min(limit, Math.max(batches, Math.min(batches / code.cost, MAX_BATCHED_ITEMS)));
    };
    try {
      yield* mapCalls(items, runItem, { ordered, signal, most, closed: this.closer.signal, left, ready });
    } finally {
      releaseFiles(ready);
    }
  }

  private start(client: RoleClient, spec: CallSpec, argument: Uint8Array, signal?: AbortSignal): Promise<unknown> {
    signal?.throwIfAborted();
    let call!: Call;
    const settled = new Promise((done, fail) => {
      const ignoreSignal = signal && onAbort(signal, () => call.settle(false, signal.reason));
      call = new Call(spec, argument, (isFulfilled, value) => {
        ignoreSignal?.();
        (isFulfilled ? done : fail)(value);
      });
    });
    client.add(call);
    return this.host.wait(settled, call);
  }

  private shapeOf(options: CallOptions): Shape {
    const given = Object.fromEntries(Object.entries(options).filter(([name]) => SHAPE_OPTIONS.has(name)));
    const settings = this.host.settings?.();
    const text = JSON.stringify([given, settings]);
    const known = this.shapes.get(text);
    if (known !== undefined) return known;
    const template = templateOf(given, this.options.role);
    const key = JSON.stringify(
      settings === undefined ? template : { ...template, env: { ...template.env, ...settings } },
    );
    // A copy: the caller may change its options.
    const shape = { key, template: JSON.parse(key) as Shape['template'] };
    if (this.shapes.size === MAX_SHAPES) this.shapes.clear();
    this.shapes.set(text, shape);
    return shape;
  }

  /** Checks the options, and makes the function and its files available to agents. */
  private prepare(call: RemoteFunction, options: CallOptions): Promise<Prepared> {
    return options.files === undefined
      ? this.prepareCode(call, options)
      : this.prepareWithFiles(call, options, options.files);
  }

  private async prepareWithFiles(
    call: RemoteFunction,
    options: CallOptions,
    paths: readonly string[],
  ): Promise<Prepared> {
    this.checkOpen();
    checkPaths(paths);
    const sources = sourcesOf(paths);
    const sharing = paths.length === 0 ? undefined : this.host.share?.(paths);

    try {
      const [[client, spec], files] = await Promise.all([this.prepareCode(call, options), sharing]);
      return [client, files === undefined ? spec : withFiles(spec, files, sources), files];
    } catch (error) {
      sharing?.then((files) => files.release()).catch(() => undefined);
      throw error;
    }
  }

  private async prepareCode(call: RemoteFunction, options: CallOptions): Promise<Prepared> {
    this.checkOpen();
    const { timeout, backoff } = options;
    const onProgress = options.onProgress && AsyncResource.bind(options.onProgress);
    const onOutput = options.onOutput && AsyncResource.bind(options.onOutput);
    const plain = this.shapeOf(options);
    const timeoutMs = durationMsOf('timeout', timeout);
    const backoffMs = durationMsOf('backoff', backoff);
    const retries = count('retries', options.retries ?? 0, 0);
    if (typeof call !== 'function') {
      const hint = 'pass a function, not its result; await a promise of one, and import a file';
      throw invalid('function', String(call), 'it is not a function', hint);
    }
    const code = await this.host.codeOf(call);
    const shape = withPackages(plain, code);
    const name = nameOfFunction(call);
    const spec = { name, function: call, code, shape, timeoutMs, retries, backoffMs, onProgress, onOutput };
    return [await this.clientOf(shape.template.role), spec];
  }

  close(): Promise<void> {
    this.closing ??= Promise.all([...this.clients].map((client) => client.close())).then(() => undefined);
    this.closer.abort(closed());
    return this.closing;
  }
}
