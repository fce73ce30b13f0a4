/**
 * The processes that a worker thread has started end with it. On Linux they are found as children of the thread, and by
 * a variable in their environment: the kernel gives the children of an ended thread to another one.
 */
import { readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import { orElse } from '../../../base/or-else.js';
import { killAll } from '../../../containers/processes/members.js';
import { readOrEmpty } from '../../../platform/system/files.js';

const VARIABLE = 'METE_THREAD';

/** Called in the thread, which has an environment of its own. Returns the kernel's id of the thread; 0 if unknown. */
export function markThread(threadId: number): number {
  process.env[VARIABLE] = `${process.pid}.${threadId}`;
  return orElse(() => Number(basename(readlinkSync('/proc/thread-self'))), 0); // not Linux
}

function childrenOf(kernelId: number): number[] {
  return readOrEmpty(`/proc/self/task/${kernelId}/children`).split(' ').filter(Boolean).map(Number);
}

/** Terminates a thread with `terminate`, and kills its processes: one that it waits for would keep it alive. */
export async function endThread(threadId: number, kernelId: number, terminate: () => Promise<void>): Promise<void> {
  const marks = { variable: `${VARIABLE}=${process.pid}.${threadId}`, sessions: new Set<number>() };
  const pids = childrenOf(kernelId);
  await Promise.all([terminate(), killAll({ ...marks, pids })]);
}
