/** When memory runs out, the kernel kills processes with a high OOM score first (proc_pid_oom_score_adj(5)). */
import { readFileSync, writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import { orElse } from '../../base/or-else.js';
import type { ResourceLimits } from '../cgroups/cgroup-files.js';

const FILE = 'oom_score_adj';
export const MAX_OOM_SCORE = 1000;

/**
 * Takes a new child process out of the protection that its parent has, such as by OOMScoreAdjust= in the unit of an
 * agent. Otherwise all tasks have it, and the kernel kills the services of the machine instead.
 */
export function endOomProtection(pid: number | undefined, proc = '/proc'): void {
  try {
    if (pid === undefined || Number(readFileSync(join(proc, 'self', FILE), 'latin1')) >= 0) return;
    writeFileSync(join(proc, String(pid), FILE), '0');
  } catch {
    // Not Linux, or the process has ended.
  }
}

/**
 * The score of a task that may use more memory than it has requested; null for other tasks. As in Mesos, the kernel
 * then kills a task that exceeds its request before any task that does not.
 */
export function burstOomScore({ memoryBytes, maxMemoryBytes = memoryBytes }: ResourceLimits): number | null {
  if (maxMemoryBytes <= memoryBytes) return null;
  return Math.max(0, MAX_OOM_SCORE - Math.floor((MAX_OOM_SCORE * memoryBytes) / totalmem()));
}

/** Has no effect on a process that has ended. */
export function setOomScore(pid: number, score: number): void {
  orElse(() => writeFileSync(`/proc/${pid}/${FILE}`, String(score)), undefined);
}
