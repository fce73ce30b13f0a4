/** The marks in a history of 0.7.0 or earlier name only indices, so a task that a requeue has killed seems cancelled. */
import type { Mark } from '../../../protocol/stored/job-runs.js';
import type { Attempt } from './evidence.js';
import { wasKilled } from './replay.js';

/** Gives each killed task to the first mark after its launch. REQUIRES: marks and attempts are in order. */
export function withKilledTasks(marks: readonly Mark[], attempts: readonly Attempt[]): Mark[] {
  const unmarked = new Map<number, Attempt>();
  let next = 0;
  return marks.map((mark) => {
    if (mark.type === 'launched') return mark;

    for (; next < attempts.length && attempts[next]!.sequence <= mark.after; next++) {
      unmarked.set(attempts[next]!.index, attempts[next]!);
    }
    const latest = mark.indices.flatMap((index) => unmarked.get(index) ?? []);
    for (const { index } of latest) unmarked.delete(index);

    // A late agent may yet report the task, so a mark without one stays as it is.
    const killed = latest.filter(wasKilled).map(({ id }) => id);
    return mark.killed === undefined && killed.length > 0 ? { ...mark, killed } : mark;
  });
}
