/**
 * Detects two signs that more resources would not help a framework: it has declined every offer, or its latest tasks
 * have failed.
 */
import type { TaskState } from '../../../../protocol/messages/task.js';
import type { Framework } from '../../state.js';
import type { NearAgent } from './obstacles.js';
import { amountText, cutName } from './text.js';

const FAILURES: ReadonlySet<TaskState> = new Set<TaskState>(['TASK_FAILED', 'TASK_ERROR', 'TASK_DROPPED', 'TASK_LOST']);

/** Failed tasks are reported once this many have failed consecutively. */
const MIN_FAILURES = 3;

/** Describes a series of failures: `its latest 5 tasks have failed: Command exited with status 1`; else null. */
export function failingText({ completedTasks, counters }: Framework): string | null {
  if (counters.live.TASK_RUNNING > 0) return null;
  const ended = completedTasks.toArray();
  const lastGood = ended.findLastIndex(({ state }) => !FAILURES.has(state));
  const failures = ended.length - 1 - lastGood;
  if (failures < MIN_FAILURES) return null;
  const message = ended.at(-1)!.statuses.at(-1)?.message ?? '';
  return `its latest ${failures} tasks have failed${message === '' ? '' : `: ${cutName(message)}`}`;
}

/** Reports that a framework has declined every offer so far: `it has declined all 12 offers`. Otherwise null. */
export function decliningText({ counters, tasks }: Framework, nearest: readonly NearAgent[]): string | null {
  const { offersAccepted, offersDeclined } = counters;
  if (offersDeclined === 0 || offersAccepted > 0 || tasks.size > 0) return null;
  const offers = offersDeclined === 1 ? 'its only offer' : `all ${offersDeclined} offers`;
  const free = nearest.find(({ reason }) => reason === 'refused')?.verdict.free.scalarQuantities();
  const amounts = ['cpus', 'gpus', 'mem'].flatMap((name) => {
    const milli = free?.get(name) ?? 0;
    return milli === 0 ? [] : [amountText(name, milli)];
  });
  return `it has declined ${offers}${amounts.length === 0 ? '' : `, also of ${amounts.join(' and ')}`}`;
}
