/** What becomes of a call that was running when its lease ended. */
import type { MeteError } from '../../base/errors.js';
import { outcomeOf } from '../../framework/task/core/outcome.js';
import type { TaskStatus } from '../../protocol/messages/task.js';
import type { Call } from './call.js';

/** `again`: it was not at fault. `isolate`: it may have been. */
export type Fate = 'again' | 'isolate' | MeteError;

const MAX_LOSSES = 10;

/** `isFirst`: no other call has run in the lease. */
export function fateOf(call: Call, status: TaskStatus, isFirst: boolean): Fate {
  const { state, reason, source, message = state } = status;
  const outcome = outcomeOf(status);
  if (outcome === 'evicted' || outcome === 'not-launched') return 'again';
  if (reason === 'REASON_MAX_COMPLETION_TIME_REACHED') return call.errorOf('TIMED_OUT', 'it exceeded its duration');
  if (reason?.startsWith('REASON_CONTAINER_LIMITATION') === true) {
    // The executor measures one thread. The agent measures the whole executor.
    const isGuilty = call.isSuspect || (isFirst && source === 'SOURCE_EXECUTOR');
    return isGuilty ? call.errorOf('LIMIT_EXCEEDED', message) : 'isolate';
  }
  if (state === 'TASK_FAILED' && (outcome === 'failed' || reason === 'REASON_EXECUTOR_TERMINATED')) {
    return call.isSuspect ? call.errorOf('CRASHED', message) : 'isolate';
  }
  if (outcome === 'failed') return call.errorOf('UNAVAILABLE', message);
  if (++call.losses < MAX_LOSSES) return 'again';
  return call.errorOf('UNAVAILABLE', `it was lost ${MAX_LOSSES} times: ${message}`);
}
