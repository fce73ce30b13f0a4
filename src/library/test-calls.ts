/**
 * The client of a test cluster. Calls are scheduled as in production, as tasks in virtual time. When a task finishes,
 * its function runs in this process.
 */
import { invalid, MeteError } from '../base/errors.js';
import type { VirtualMasters } from '../framework/driver/shell/virtual-masters.js';
import { pack, unpack } from '../protocol/codec/pack.js';
import { sendable } from '../protocol/codec/sendable.js';
import { CallClient, type CallHost } from './call-client.js';
import type { Cluster, ConnectOptions, ExecOptions, ExecResult } from './cluster-types.js';
import { nameOfFunction, remoteFunction } from './remote-function.js';
import type { Call } from './role-client.js';

export interface TestConnectOptions extends Pick<ConnectOptions, 'role' | 'onLog'> {
  /** Stands for the commands of `exec`. Default of what it leaves out: no output, exit code 0. */
  readonly exec?: (command: Parameters<Cluster['exec']>[0], options: ExecOptions) => Partial<ExecResult>;
  /** The virtual time after which a call fails with TIMED_OUT, such as one for which no agent is left; default 1h. */
  readonly within?: number | string;
}

/** What the client needs of its cluster. */
export interface VirtualTime {
  readonly masters: VirtualMasters;
  /** Lets time pass until the promise settles. */
  wait<T>(promise: Promise<T>): Promise<T>;
  /** No time passes until the promise settles. */
  hold<T>(promise: Promise<T>): Promise<T>;
  /** Ends a task after this time; `onTimeout` is called if it would run longer. */
  limit(taskId: string, timeoutMs: number, onTimeout: () => void): void;
}

/** A value as it arrives in another process. */
const sent = (value: unknown, name: string): unknown => unpack(pack(sendable(value, name)));

function hostIn(time: VirtualTime): CallHost {
  const overdue = new Set<string>();
  const execute = async ({ name, code, task, progress }: Call, taskId: string): Promise<unknown> => {
    if (overdue.delete(taskId)) {
      const reason = `it took over ${task.limits.timeoutMs} ms`;
      throw new MeteError('TIMED_OUT', { field: 'call', value: name, reason, hint: 'allow more time' });
    }
    const { run } = remoteFunction(code as Parameters<typeof remoteFunction>[0]);
    return sent(await run(unpack(pack(task.piece)) as unknown[], { progress, cancelled: false }), 'result');
  };
  return {
    connection: { masters: time.masters },
    hasBatches: false,
    codeOf: (call) => {
      const job = { name: nameOfFunction(call), sha256: '', bytes: 0, url: '' };
      return Promise.resolve({ job, mapStack: (stack) => stack });
    },
    resultUrl: ({ task: { limits } }, taskId) => {
      if (limits.timeoutMs > 0) time.limit(taskId, limits.timeoutMs, () => overdue.add(taskId));
      return '';
    },
    takeResult: (call, taskId) => time.hold(execute(call, taskId)),
    wait: (promise) => time.wait(promise),
  };
}

export async function connectInTest(time: VirtualTime, options: TestConnectOptions): Promise<Cluster> {
  const calls = new CallClient(hostIn(time), options);
  await calls.open();
  return {
    run: calls.run.bind(calls),
    map: calls.map.bind(calls),
    close: () => calls.close(),
    async exec(command, given = {}) {
      const { exec: standIn } = options;
      if (standIn === undefined) {
        throw invalid('command', command, 'a test cluster runs no commands', 'give connect the option exec');
      }
      const exec = (): ExecResult => ({ stdout: '', stderr: '', exitCode: 0, ...standIn(command, given) });
      const result = await calls.run(exec, null, given);
      if (given.onOutput === undefined) return result;
      for (const stream of ['stdout', 'stderr'] as const) {
        if (result[stream] !== '') await given.onOutput(stream, Buffer.from(result[stream]));
      }
      return { ...result, stdout: '', stderr: '' };
    },
  };
}
