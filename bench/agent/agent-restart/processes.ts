/** Master and agent as separate processes; the agent can be killed and restarted. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { isReadyMessage } from '../../../src/daemon/lifecycle.js';
import { compiled } from '../../master/cluster/compiled.js';

export interface Service {
  readonly pid: number;
  /** `host:port`. */
  readonly address: string;
  /** Sends a signal and waits for the exit. An agent ends its executors only on SIGUSR1. */
  end(signal: 'SIGTERM' | 'SIGUSR1' | 'SIGKILL'): Promise<void>;
}

/** Starts `mete ARGS…`; resolves when it is ready. */
export function startService(...args: string[]): Promise<Service> {
  return startServiceOf(compiled('bin/mete.js'), args);
}

/** The same with the program of any checkout. */
export async function startServiceOf(program: string, args: readonly string[]): Promise<Service> {
  const stdio: ['ignore', 'ignore', 'inherit', 'ipc'] = ['ignore', 'ignore', 'inherit', 'ipc'];
  const child = spawn(process.execPath, [program, ...args], { stdio });
  const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
  return {
    pid: child.pid ?? -1,
    address: await addressOf(child, args[0] ?? ''),
    end: async (signal) => {
      child.kill(signal);
      await ended;
    },
  };
}

function addressOf(child: ChildProcess, name: string): Promise<string> {
  return new Promise((resolve, reject) => {
    child.on('message', (message) => {
      if (isReadyMessage(message)) resolve(message.ready);
    });
    child.once('error', reject);
    child.once('exit', (code) => reject(new Error(`mete ${name} exited with code ${code}`)));
  });
}

/** Polling interval. */
export const POLL_MS = 5;

export async function requestJson<T>(address: string, path: string): Promise<T> {
  return (await (await fetch(`http://${address}/${path}`)).json()) as T;
}

/** Polls the master, which is nearly idle, so that the agent is not disturbed. */
export async function untilConnected(master: string, agents: number): Promise<void> {
  for (;;) {
    const figures = await requestJson<Record<string, number>>(master, 'metrics/snapshot');
    if (figures['master/slaves_connected'] === agents) return;
    await sleep(POLL_MS);
  }
}

/** Of the CPU times in /proc. */
export const TICK_MS = 10;

/** CPU time of a process since its start; NaN without /proc. */
export function cpuMsOf(pid: number): number {
  try {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
      .replace(/^.*\) /, '')
      .split(' ');
    return (Number(fields[11]) + Number(fields[12])) * TICK_MS;
  } catch {
    return NaN;
  }
}
