/**
 * The client of a test cluster. Calls are scheduled by the code of production, in virtual time. Each has a lease of its
 * own; when that task finishes, the function runs in this process.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { defined } from '../../base/defined.js';
import { invalid } from '../../base/errors.js';
import { startTimer } from '../../base/long-timer.js';
import type { VirtualMasters } from '../../framework/driver/shell/virtual-masters.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { Call, CallCode } from '../calls/call.js';
import { CallClient, type CallHost } from '../calls/call-client.js';
import { checkNames } from '../check-options.js';
import type { Clock } from '../calls/clock.js';
import type { Cluster, ConnectOptions, ExecOptions, ExecResult } from '../calls/cluster-types.js';
import { wordsOf } from '../calls/exec-command.js';
import { sentFiles } from '../calls/call-files.js';
import { siteOf } from '../calls/functions/function-place.js';
import type { Lease, LeaseLink } from '../calls/leases/lease.js';
import { Frame } from '../calls/leases/lease-wire.js';
import { outcomeOfCall, type RemoteFunction } from '../calls/functions/remote-function.js';
import { tapOutput } from '../../framework/modules/worker/output.js';
import { NO_PACKAGES } from '../../framework/modules/worker/sent-code.js';
import { withVariables } from '../calls/functions/scoped-variables.js';
import { copyOfOptions, EXEC_OPTIONS } from '../calls/task-options.js';

export interface TestConnectOptions extends Pick<ConnectOptions, 'role' | 'onLog'> {
  /** Stands for the commands of `exec`. Default of what it leaves out: no output, exit code 0. */
  readonly exec?: (
    command: Parameters<Cluster['exec']>[0],
    options: ExecOptions,
  ) => Partial<ExecResult> | Promise<Partial<ExecResult>>;
  /** The virtual time after which a call fails with TIMED_OUT, such as one for which no agent is left; default 1h. */
  readonly within?: number | string;
}

/** What the client needs of its cluster. */
export interface VirtualTime extends Clock {
  readonly masters: VirtualMasters;
  /** Lets time pass until the promise settles, but not while `call` is the key of a `hold`. */
  wait<T>(promise: Promise<T>, call?: Call): Promise<T>;
  /** Virtual time waits for something that takes real time, at most `realMs` of it. */
  hold(promise: Promise<void>, key: object, realMs: number): void;
  /** Whether the test has set how long a task runs. It answers once. */
  hasDuration(taskId: string): boolean;
}

/** A function that takes longer may be waiting for another call. */
const HOLD_MS = 1000;
const NO_BYTES = Buffer.alloc(0);
const origin = new AsyncLocalStorage<Call>();

/** Stands for the worker of a lease. */
class TestLink implements LeaseLink {
  readonly data = NO_BYTES;
  private call: Call | undefined;
  private onClosed = (): void => undefined;

  constructor(
    private readonly lease: Lease,
    private readonly time: VirtualTime,
  ) {}

  send([call]: readonly Call[]): boolean {
    this.call = call;
    return false;
  }

  updated({ state, taskId }: TaskStatus, hasEnded: boolean): void {
    const { call, lease, time } = this;
    // The default duration of a task does not count toward the timeout: in production a quick function meets it.
    if (time.hasDuration(taskId) && !hasEnded) lease.received(Frame.STARTED, 0, NO_BYTES);
    if (state === 'TASK_FINISHED' && call?.isSettled === false) time.hold(this.execute(call), call, HOLD_MS);
    else if (hasEnded) this.close();
  }

  private async execute(call: Call): Promise<void> {
    const { lease } = this;
    const { timeoutMs, onOutput, shape } = call.spec;
    const context = {
      progress(done: number) {
        lease.received(Frame.PROGRESS, 0, typeof done === 'number' ? Buffer.from(String(done)) : NO_BYTES);
      },
      get cancelled() {
        return call.isSettled;
      },
    };
    const closed = new Promise<void>((done) => (this.onClosed = done));
    const timer = timeoutMs === 0 ? undefined : startTimer(() => lease.timeOut(), timeoutMs);
    const undo: (() => void)[] = [];
    if (onOutput !== undefined) {
      undo.push(
        tapOutput((index, bytes) => {
          const isOwn = origin.getStore() === call;
          if (isOwn) origin.exit(() => lease.received(Frame.OUTPUT, index, bytes));
          return !isOwn;
        }),
      );
    }
    lease.received(Frame.STARTED, 0, NO_BYTES);
    call.withdraw = () => this.close();
    const startMs = performance.now();
    const [ended, endVariables] = withVariables(shape.template.env ?? {}, () =>
      origin.run(call, outcomeOfCall, call.spec.function, call.argument, context),
    );
    undo.push(endVariables);
    const outcome = await Promise.race([ended, closed]);
    clearTimeout(timer);
    for (const each of undo) each();
    if (outcome === undefined) return;
    // The timer cannot interrupt a function that computes.
    if (timeoutMs > 0 && performance.now() - startMs > timeoutMs) lease.timeOut();
    else lease.received(outcome[0], 0, outcome[1]);
  }

  close(): void {
    this.onClosed();
    this.lease.closed();
  }
}

/** The tests of users may rely on what a real cluster refuses (docs/node/testing.md), so that is no error. */
function warnOfRefusal({ message }: Error, onLog: TestConnectOptions['onLog']): void {
  const text = `a real cluster would refuse this call: ${message}`;
  if (onLog === undefined) process.emitWarning(text, 'MeteWarning');
  else onLog('warn', text);
}

function hostIn(time: VirtualTime, { onLog }: TestConnectOptions, isOwn: (call: RemoteFunction) => boolean): CallHost {
  const code: CallCode = {
    code: NO_BYTES,
    sha256: '',
    packages: NO_PACKAGES,
    files: [],
    uris: [],
    isExport: false,
    file: '',
    member: { keys: [], name: '' },
    cost: 1,
    mapStack: String,
  };
  const checks = new Map<unknown, Promise<void>>();
  const check = async (call: RemoteFunction): Promise<void> => {
    const { sourceOf } = await import('../calls/functions/function-code.js');
    await sourceOf(call).catch((error: Error) => warnOfRefusal(error, onLog));
  };
  return {
    connection: { masters: time.masters },
    clock: time,
    hasSingleCalls: true,
    async codeOf(call) {
      const site = siteOf(call) ?? call;
      if (!checks.has(site) && !isOwn(call)) {
        checks.set(site, check(call));
        time.hold(checks.get(site)!, call, Infinity);
      }
      await checks.get(site);
      return code;
    },
    open(lease) {
      lease.attach(new TestLink(lease, time));
      lease.received(Frame.HELLO, 0, NO_BYTES);
    },
    wait: (promise, call) =>
      time.wait(promise, call).catch((error: unknown) => {
        call?.settle(false, error);
        throw error;
      }),
  };
}

export async function connectInTest(time: VirtualTime, options: TestConnectOptions): Promise<Cluster> {
  checkNames(options, ['role', 'onLog', 'exec', 'within']);
  const standIns = new WeakSet<RemoteFunction>();
  const calls = new CallClient(
    hostIn(time, options, (call) => standIns.has(call)),
    options,
  );
  await calls.open();
  return {
    run: calls.run.bind(calls),
    map: calls.map.bind(calls),
    close: () => calls.close(),
    async exec(command, given = {}) {
      checkNames(given, EXEC_OPTIONS);
      const { exec: standIn } = options;
      if (standIn === undefined) {
        throw invalid('command', command, 'a test cluster runs no commands', 'give connect the option exec');
      }
      const copy = copyOfOptions(given);
      const { files = [], image: _image, onOutput, ...rest } = copy;
      const sent = Array.isArray(command) ? (command.slice() as unknown as typeof command) : command;
      try {
        wordsOf(command);
        sentFiles(files);
      } catch (error) {
        warnOfRefusal(error as Error, options.onLog);
      }
      const exec = async (): Promise<ExecResult> => ({
        stdout: '',
        stderr: '',
        exitCode: 0,
        ...defined({ ...(await standIn(sent, copy)) }),
      });
      standIns.add(exec);
      const result = await calls.run(exec, null, rest);
      if (onOutput === undefined) return result;
      for (const stream of ['stdout', 'stderr'] as const) {
        if (result[stream] !== '') await onOutput(stream, Buffer.from(result[stream]));
      }
      return { ...result, stdout: '', stderr: '' };
    },
  };
}
