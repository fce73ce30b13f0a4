/** What `mete retry` runs. The call and the view of a job share this rule, so that a client can announce it. */
import { countOf } from './policies.js';
import type { Job } from './state.js';

export interface Retry {
  /** The number of instances that would run; 0 if there is nothing to retry. */
  readonly count: number;
  /** The job starts afresh, and so repeats the instances that have succeeded, too. */
  readonly isRestart: boolean;
}

/** A retry runs the failed instances again, and those that a stopped job has not run. */
export function retryOf({ stored: { spec, stopped, inputs = {} }, counts, instances }: Job): Retry {
  if (stopped === true && spec.schedule !== undefined) return { count: 0, isRestart: false };

  const missing = stopped === true ? Math.max(0, countOf(spec) - instances.size) : 0;
  const count = counts.failed + counts.stopped + missing;
  // The instances of one run work on one set of results.
  const isStale = stopped === true && Object.values(inputs).some(({ used }) => !used);
  const isRestart = count > 0 && (instances.size === counts.stopped || isStale);
  return { count: isRestart ? Math.max(count, countOf(spec)) : count, isRestart };
}
