/**
 * The signals that srun must pass on. An agent signals all processes of a job, so the tasks have that signal already,
 * and many programs take a second SIGTERM as the order to exit without saving. Node does not report the sender of a
 * signal. So an idle child serves as a witness: a signal that has killed it, too, was not meant for srun alone.
 */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';

export const FORWARDED: readonly NodeJS.Signals[] = ['SIGHUP', 'SIGINT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2', 'SIGALRM'];

/** How far apart srun and the witness may get one signal. Beyond that, the tasks get it twice. */
const WINDOW_MS = 500;

/** Calls `forward` for each signal that this process gets without the other processes of its job. */
export function onOwnSignals(forward: (signal: NodeJS.Signals) => void): void {
  const witnessedMs = new Map<NodeJS.Signals, number>();
  const startWitness = (): void => {
    // It ends with the pipe. It has its own process group, since a signal to ours does not reach other nodes.
    const witness = spawn('/bin/sh', ['-c', 'read line'], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] });
    witness.unref();
    (witness.stdin as Socket | undefined)?.unref();
    // Without a witness, every signal is passed on.
    witness.once('error', () => undefined);
    witness.once('exit', (_code, signal) => {
      if (signal === null || !FORWARDED.includes(signal)) return;
      witnessedMs.set(signal, performance.now());
      startWitness();
    });
  };
  startWitness();
  const receive = (signal: NodeJS.Signals): void => {
    const sinceMs = performance.now() - WINDOW_MS;
    const decide = (): void => {
      if ((witnessedMs.get(signal) ?? -Infinity) < sinceMs) forward(signal);
    };
    // After a stall of this process, timers run before the exit of a child is reported.
    setTimeout(() => setImmediate(decide), WINDOW_MS).unref();
  };
  for (const signal of FORWARDED) process.on(signal, receive);
}
