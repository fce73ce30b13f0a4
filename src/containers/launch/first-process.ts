/**
 * Stop signals for the first process of a container, which is PID 1 (init) of its PID namespace. The kernel drops
 * signals for which PID 1 has no handler, so `sleep 1000` would only end by SIGKILL, after the grace period. Such a
 * process is killed as soon as the descendants that it had at the signal have exited.
 */
import { readFileSync } from 'node:fs';
import { readOrEmpty } from '../../platform/system/files.js';
import { type ProcessEntry, readProcess } from '../processes/proc.js';
import { isAlive } from '../processes/process-watch.js';
import { type Signal, signalNumber } from '../processes/signals.js';
import type { LaunchedProcess } from './launcher.js';

const POLL_MS = 20;

type Known = Pick<ProcessEntry, 'pid' | 'startTicks'>;

/** Whether the process handles or ignores a signal: fields SigCgt and SigIgn in proc(5). */
function handles(pid: number, name: Signal): boolean {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'latin1');
    const masks = [...status.matchAll(/^Sig(?:Cgt|Ign):\s*([0-9a-f]+)$/gm)].map(([, mask]) => BigInt(`0x${mask}`));
    return masks.some((mask) => ((mask >> BigInt(signalNumber(name) - 1)) & 1n) === 1n);
  } catch {
    return true;
  }
}

/** The descendants of a process; in a container all have the first one as ancestor. */
function descendantsOf(pid: number): Known[] {
  const children = readOrEmpty(`/proc/${pid}/task/${pid}/children`);
  return children
    .split(' ')
    .filter(Boolean)
    .map(Number)
    .flatMap((child) => {
      return [{ pid: child, startTicks: readProcess(child)?.startTicks ?? 0 }, ...descendantsOf(child)];
    });
}

/** Kills the first process of a container once the given descendants have exited. */
async function killAfterDescendants(first: LaunchedProcess, others: readonly Known[]): Promise<void> {
  while (others.some(({ pid, startTicks }) => isAlive(pid, startTicks))) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS).unref());
  }
  first.signal('SIGKILL', 'process');
}

/**
 * Sends the stop signal of a container. `target`: the processes that get it. If the first process is a shell that does
 * not handle the signal, its descendants get it, too: the server behind it needs time to end.
 */
export function sendStopSignal(first: LaunchedProcess, name: Signal, target: 'members' | 'process'): void {
  if (handles(first.pid, name)) return first.signal(name, target);
  const others = descendantsOf(first.pid);
  first.signal(name, 'members');
  void killAfterDescendants(first, others);
}
