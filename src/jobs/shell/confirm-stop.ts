/** The response to a stop waits for the agents, so that no index begins after a stop that was confirmed. */
import { setTimeout as sleep } from 'node:timers/promises';
import { backoffMs } from '../../base/backoff.js';
import { timerMs } from '../../base/duration.js';
import { printIndices } from '../../base/index-set.js';
import type { JobCall } from '../core/events.js';
import { isReachable, isStopPending, pendingStops, unreportedStops } from '../core/stops.js';
import type { FoundJob } from './found-job.js';

const CONFIRM_MS = 3_000;
const FIRST_PAUSE_MS = 2;
const MAX_PAUSE_MS = 50;

/** The calls that may end instances for good. */
export function isStop({ type }: JobCall): boolean {
  return type === 'STOP' || type === 'CANCEL' || type === 'SCALE';
}

/** Returns the indices whose stop is still pending, such as `3-5`. REQUIRES: the call is stored. */
export async function confirmStop({ state, job }: FoundJob, call: JobCall): Promise<string> {
  const endMs = performance.now() + CONFIRM_MS;
  const named = call.type === 'CANCEL' ? call.indices : undefined;
  let pending = pendingStops(state, job, named);

  for (let pauses = 0; performance.now() < endMs && pending.some((one) => isReachable(state, one)); pauses++) {
    await sleep(timerMs(backoffMs(pauses, FIRST_PAUSE_MS, MAX_PAUSE_MS)), undefined, { ref: false });
    pending = pending.filter((one) => isStopPending(state, one));
  }

  const indices = new Set([...pending.map(({ index }) => index), ...unreportedStops(job, named)]);
  return printIndices([...indices].sort((a, b) => a - b));
}
