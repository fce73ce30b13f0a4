/**
 * An external server (ZooKeeper, etcd) for tests: started on free ports, ready when it responds; it can be killed,
 * suspended and restarted, and ends with the test process.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';

/** Startup timeout: the machine may be busy. */
const TIMEOUT_MS = 60_000;
const LOOK_MS = 25;

/** Throws in CI, where everything must be installed. */
export function missing(what: string): string {
  const ci = process.env['CI'] ?? '';
  if (ci !== '' && ci !== 'false') throw new Error(`${what}, and this is CI`);
  return what;
}

/** Whether a program is in the PATH. */
export function hasProgram(name: string): boolean {
  return (process.env['PATH'] ?? '').split(':').some((directory) => existsSync(`${directory}/${name}`));
}

/** Below the range of ephemeral ports, so no other process takes them meanwhile. */
const OWN_PORTS = { first: 10_240, count: 20_000 } as const;

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  const listens = new Promise<boolean>((resolve) => {
    server.once('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true));
  });
  if (!(await listens)) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}

/** Returns distinct free ports. */
export async function freePorts(count: number): Promise<number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    const port = OWN_PORTS.first + Math.floor(Math.random() * OWN_PORTS.count);
    if (!ports.has(port) && (await isFree(port))) ports.add(port);
  }
  return [...ports];
}

/** Sends a text and returns the response until the server closes; null if it is unreachable. */
export function askTcp(port: number, text: string, host = '127.0.0.1'): Promise<string | null> {
  return new Promise((resolve) => {
    let answer = '';
    const socket = connect(port, host, () => socket.write(text));
    const end = (value: string | null): void => {
      socket.destroy();
      resolve(value);
    };
    socket.setTimeout(1000, () => end(null));
    socket.setEncoding('utf8').on('data', (chunk: string) => (answer += chunk));
    socket.on('error', () => end(null)).on('end', () => end(answer));
  });
}

export interface ServerProcess {
  readonly pid: number;
  readonly isRunning: boolean;
  /** Starts or restarts the server; resolves when it responds. */
  start(): Promise<void>;
  /** Kills the server, by default with SIGKILL; resolves when it has exited. */
  kill(signal?: NodeJS.Signals): Promise<void>;
  freeze(): void;
  thaw(): void;
}

const living = new Set<ChildProcess>();
process.on('exit', () => living.forEach((child) => child.kill('SIGKILL')));

/** With `setpriv` the kernel kills the child when its parent exits for any reason. */
const BOUND = spawnSync('setpriv', ['--pdeathsig', 'KILL', 'true']).status === 0;

function spawnBound(command: readonly string[]): ChildProcess {
  const [program, ...args] = BOUND ? ['setpriv', '--pdeathsig', 'KILL', ...command] : command;
  return spawn(program!, args, { stdio: ['ignore', 'pipe', 'pipe'] });
}

/** `answers`: whether the server responds. */
export function createServerProcess(command: readonly string[], answers: () => Promise<boolean>): ServerProcess {
  let child: ChildProcess | null = null;
  let exited: Promise<void> = Promise.resolve();
  let said = '';
  const isRunning = (): boolean => child !== null && child.exitCode === null && child.signalCode === null;
  return {
    get pid() {
      return child?.pid ?? 0;
    },
    get isRunning() {
      return isRunning();
    },
    async start() {
      said = '';
      const started = spawnBound(command);
      child = started;
      living.add(started);
      const record = (chunk: Buffer): void => void (said = (said + String(chunk)).slice(-4000));
      for (const stream of [started.stdout, started.stderr] as (Socket | null)[]) stream?.on('data', record).unref();
      // A server left by a failed test ends with the test process and does not keep it alive.
      started.unref();
      exited = new Promise((resolve) => {
        const gone = (): void => {
          living.delete(started);
          resolve();
        };
        started.once('error', gone).once('exit', gone);
      });
      const endMs = performance.now() + TIMEOUT_MS;
      while (!(await answers())) {
        if (!isRunning()) throw new Error(`${command[0]!} ended: ${said}`);
        if (performance.now() > endMs) throw new Error(`${command[0]!} does not answer: ${said}`);
        await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
      }
    },
    async kill(signal = 'SIGKILL') {
      if (!isRunning()) return;
      child?.ref();
      child?.kill(signal);
      await exited;
    },
    freeze: () => void child?.kill('SIGSTOP'),
    thaw: () => void child?.kill('SIGCONT'),
  };
}
