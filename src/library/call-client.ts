/** Runs the functions of a program as tasks: what a real cluster and a test cluster have in common. */
import { invalid } from '../base/errors.js';
import { noMasterError } from '../framework/task/shell/execute-errors.js';
import type { Masters } from '../framework/driver/shell/master-source.js';
import type { StackMapper } from '../framework/modules/shell/stack-mapper.js';
import type { JobCode } from '../modules/job-task.js';
import { sendable } from '../protocol/codec/sendable.js';
import { CallBatches } from './call-batches.js';
import type { CallOptions, Cluster, ConnectOptions, MapOptions, RemoteCall } from './cluster-types.js';
import { mapCalls } from './map-calls.js';
import type { RemoteBatch, RemoteResult } from './remote-function.js';
import { type Call, closed, RoleClient, type RoleHost } from './role-client.js';
import { templateOf, timeoutMsOf } from './task-options.js';
import { thrownValue } from './thrown.js';

export const CONNECT_MS = 10_000;
/** The tasks of a `map` while nothing runs, and how many more there may be for each running one. */
const SPARE_TASKS = 4;
const HELD_RESULTS = 4;
const MAX_BATCHED_ITEMS = 20_000;

export interface CallCode {
  readonly job: JobCode;
  readonly mapStack: StackMapper;
}

/** A function with its options. */
interface Prepared {
  readonly client: RoleClient;
  /** Runs it for some arguments in one task. */
  readonly runTask: (piece: readonly unknown[], signal: AbortSignal | undefined) => Promise<RemoteBatch>;
  /** The result of the first attempt that succeeds; throws the error of the last one. */
  readonly resultOf: (attempt: () => Promise<RemoteResult>) => Promise<unknown>;
}

export interface CallHost extends RoleHost {
  /** Whether the short calls of a `map` share tasks. */
  readonly hasBatches: boolean;
  /** Makes a function available to agents. */
  codeOf(call: RemoteCall<never, unknown>): Promise<CallCode>;
}

function count(field: string, value: number, least: number): number {
  if ((Number.isInteger(value) || value === Infinity) && value >= least) return value;
  throw invalid(field, value, `it is not an integer from ${least} on`, `give ${field}, such as 2`);
}

export class CallClient implements Pick<Cluster, 'run' | 'map' | 'close'> {
  private readonly roles = new Map<string, Promise<RoleClient>>();
  private readonly clients = new Set<RoleClient>();
  private closing: Promise<void> | null = null;

  constructor(
    private readonly host: CallHost,
    private readonly options: ConnectOptions,
  ) {}

  /** Resolves when the master has accepted the default role. Throws MeteError: UNAVAILABLE, FORBIDDEN. */
  async open(): Promise<void> {
    await this.clientOf(undefined);
  }

  /** Whether a call waits for the result of this task. */
  expects(taskId: string): boolean {
    return [...this.clients].some((client) => client.expects(taskId));
  }

  checkOpen(): void {
    if (this.closing !== null) throw closed();
  }

  /** The framework of a role; tenants share no executors. */
  private clientOf(named: string | undefined): Promise<RoleClient> {
    this.checkOpen();
    const role = named ?? this.options.role ?? '*';
    const opened = this.roles.get(role) ?? this.openRole(new RoleClient(role, this.host, this.options.onLog), role);
    this.roles.set(role, opened);
    return opened;
  }

  private async openRole(client: RoleClient, role: string): Promise<RoleClient> {
    const { connectTimeoutMs = CONNECT_MS } = this.options;
    const masters = this.host.connection.masters as Masters;
    this.clients.add(client);
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_done, fail) => {
      timer = setTimeout(() => fail(noMasterError({ masters, connectTimeoutMs })), connectTimeoutMs);
    });
    try {
      await Promise.race([client.start(), late]);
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
    options.signal?.throwIfAborted();
    const piece = [sendable(argument, 'argument')];
    const { runTask, resultOf } = await this.prepare(call, options);
    return resultOf(async () => (await runTask(piece, options.signal)).results[0]!) as Promise<Awaited<R>>;
  }

  async *map<A, R>(
    call: RemoteCall<A, R>,
    items: Iterable<A> | AsyncIterable<A>,
    options: MapOptions = {},
  ): AsyncGenerator<Awaited<R>, void, undefined> {
    const { concurrency = Infinity, ordered = true, signal } = options;
    const limit = count('concurrency', concurrency, 1);
    const { client, runTask, resultOf } = await this.prepare(call, options);
    // These options concern single calls.
    const isSingle = !this.host.hasBatches || (options.timeout ?? options.onProgress ?? options.concurrency) != null;
    let batches: CallBatches | undefined;
    const runItem = async (item: A, stop: AbortSignal): Promise<Awaited<R>> => {
      const argument = sendable(item, 'argument');
      const attempt = async (): Promise<RemoteResult> => {
        if (isSingle) return (await runTask([argument], stop)).results[0]!;
        return (batches ??= new CallBatches((given) => runTask(given, stop))).run(argument);
      };
      return (await resultOf(attempt)) as Awaited<R>;
    };
    // More than run now, so that the cluster can be filled, and fast calls need not wait for a slow one.
    const most = (): number => {
      const tasks = SPARE_TASKS + HELD_RESULTS * client.runningCalls;
      return Math.min(limit, Math.max(tasks, Math.min(tasks * (batches?.size ?? 1), MAX_BATCHED_ITEMS)));
    };
    yield* mapCalls(items, runItem, { ordered, signal, most });
  }

  /** Checks the options, and makes the function available to agents. */
  private async prepare(call: RemoteCall<never, unknown>, options: CallOptions): Promise<Prepared> {
    this.checkOpen();
    const template = templateOf(options, this.options.role);
    const limits = { memoryMb: template.resources!['mem']!, timeoutMs: timeoutMsOf(options) };
    const retries = count('retries', options.retries ?? 0, 0);
    if (typeof call !== 'function') {
      throw invalid('function', String(call), 'it is not a function', 'pass a function, not its result');
    }
    const { job, mapStack } = await this.host.codeOf(call);
    const client = await this.clientOf(options.role);
    const common = { name: job.name, code: call, template, progress: options.onProgress ?? (() => undefined) };
    return {
      client,
      runTask: (piece, signal) => {
        const task = { job, options: {}, piece, inputs: [], limits };
        return this.host.wait(started(client, { ...common, task, losses: 0 }, signal)) as Promise<RemoteBatch>;
      },
      async resultOf(attempt) {
        for (let failures = 0; ; failures++) {
          const result = await attempt();
          if (!('thrown' in result)) return result.value;
          if (failures >= retries) throw thrownValue(result.thrown, mapStack);
        }
      },
    };
  }

  close(): Promise<void> {
    this.closing ??= this.shut();
    return this.closing;
  }

  private async shut(): Promise<void> {
    const clients = await Promise.all([...this.roles.values()].map((client) => client.catch(() => null)));
    await Promise.all(clients.filter((client) => client !== null).map((client) => client.close()));
  }
}

/** Runs one call; aborting the signal cancels it. */
function started(
  client: RoleClient,
  call: Omit<Call, 'done' | 'failed'>,
  signal: AbortSignal | undefined,
): Promise<unknown> {
  return new Promise((done, fail) => {
    signal?.throwIfAborted();
    const settled = (): void => signal?.removeEventListener('abort', abort);
    const cancel = client.add({
      ...call,
      done: (result) => {
        settled();
        done(result);
      },
      failed: (error) => {
        settled();
        fail(error);
      },
    });
    const abort = (): void => {
      cancel();
      fail(signal!.reason as Error);
    };
    signal?.addEventListener('abort', abort, { once: true });
  });
}
