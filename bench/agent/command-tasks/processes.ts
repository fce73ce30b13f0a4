/** CPU time and memory of an agent with its command host and launcher, from /proc. */
import { readdirSync, readFileSync } from 'node:fs';
import { TICK_MS } from '../agent-restart/processes.js';

const KB_PER_MB = 1024;

function read(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

/** The processes that name a directory in their arguments or environment. */
export function processesOf(directory: string): number[] {
  const pids = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number);
  const names = (pid: number, file: string): boolean => read(`/proc/${pid}/${file}`).includes(directory);
  return pids.filter((pid) => pid !== process.pid && (names(pid, 'cmdline') || names(pid, 'environ')));
}

/** CPU time of a process and of its children that have exited. */
export function cpuMsWithChildren(pid: number | 'self'): number {
  const fields = read(`/proc/${pid}/stat`)
    .replace(/^.*\) /, '')
    .split(' ')
    .map(Number);
  return fields.slice(11, 15).reduce((sum, ticks) => sum + ticks, 0) * TICK_MS;
}

/** Memory of processes in MB; shared pages are divided among the processes that use them. */
export function memoryMb(pids: readonly number[]): number {
  const kilobytes = pids.map((pid) => Number(/^Pss:\s+(\d+)/m.exec(read(`/proc/${pid}/smaps_rollup`))?.[1] ?? 0));
  return kilobytes.reduce((sum, kb) => sum + kb, 0) / KB_PER_MB;
}
