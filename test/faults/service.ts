/** A process of mete that can be killed, suspended and restarted with the same address and directory, and its logs. */
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { endOf, type Ground, TIMEOUT_MS, type Running, waitFor } from '../e2e/ground.js';
import type { Host } from './network.js';

export interface LogLine {
  readonly time: string;
  readonly level: string;
  readonly process: string;
  readonly pid: number;
  readonly text: string;
  readonly [field: string]: unknown;
}

export interface Service {
  readonly name: string;
  readonly host: Host;
  /** `host:port`. */
  readonly address: string;
  readonly workDir: string;
  readonly isRunning: boolean;
  readonly pid: number;
  /** Number of starts. */
  readonly starts: number;
  /** Starts it; resolves when it responds over HTTP. `env` applies to this run only. */
  start(env?: Readonly<Record<string, string>>): Promise<void>;
  /** Sends a signal, by default SIGKILL; resolves when the process has exited. */
  kill(signal?: NodeJS.Signals): Promise<void>;
  freeze(): void;
  thaw(): void;
  /** Resolves with the exit code when the process exits by itself. */
  ended(): Promise<number | null>;
  /** Log entries of all runs, in order. */
  log(): LogLine[];
  /** Standard error without log lines, for failure messages. */
  words(): string;
}

export interface ServiceOptions {
  readonly ground: Ground;
  readonly host: Host;
  readonly name: string;
  readonly port: number;
  readonly workDir: string;
  /** `master …` or `agent …`, without address and work directory. */
  readonly args: readonly string[];
  /** The command prefix that starts it on its host. */
  readonly through?: readonly string[];
}

function parse(line: string): LogLine | null {
  if (!line.startsWith('{')) return null;
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    return null;
  }
}

/** Creates a service without starting it. */
export function createService(options: ServiceOptions): Service {
  const { ground, host, name, port, workDir } = options;
  const logFile = join(ground.directory, `${name}.log`);
  const runs: Running[] = [];
  mkdirSync(workDir, { recursive: true });
  closeSync(openSync(logFile, 'a'));
  const [command, ...flags] = options.args;
  const own = ['--ip', host.address, '--hostname', host.address, '--port', String(port), '--work-dir', workDir];
  const args = [command!, ...own, '--log-level', 'info', '--log-file', logFile, ...flags];
  const current = (): Running => runs.at(-1)!;
  const isRunning = (): boolean => {
    const child = runs.at(-1)?.child;
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  };
  const words = (): string =>
    runs
      .map(({ output }) => output.stderr)
      .join('\n')
      .slice(-4000);
  const address = `${host.address}:${port}`;
  const answers = async (): Promise<boolean> => {
    if (!isRunning()) throw new Error(`${name} ended: ${words()}`);
    try {
      return (await fetch(`http://${address}/health`, { signal: AbortSignal.timeout(2000) })).ok;
    } catch {
      return false;
    }
  };
  return {
    name,
    host,
    address,
    workDir,
    get isRunning() {
      return isRunning();
    },
    get pid() {
      return current().pid;
    },
    get starts() {
      return runs.length;
    },
    start: async (env = {}) => {
      runs.push(ground.start(args, { env, through: [...host.through, ...(options.through ?? [])] }));
      await waitFor(`${name} to serve`, answers, words);
    },
    kill: async (signal = 'SIGKILL') => {
      if (!isRunning()) return;
      current().child.kill(signal);
      await endOf(current(), name);
    },
    freeze: () => void current().child.kill('SIGSTOP'),
    thaw: () => void current().child.kill('SIGCONT'),
    ended: async () => (await endOf(current(), name, TIMEOUT_MS)).code,
    log: () =>
      readFileSync(logFile, 'utf8')
        .split('\n')
        .flatMap((line) => parse(line) ?? []),
    words,
  };
}
