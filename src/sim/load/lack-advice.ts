/** Why a load test has no verdict, and the flags that would give it one. */
import { valueText } from '../../charts/units.js';
import { effectiveParameters } from './effective-parameters.js';
import type { LoadResult } from './result.js';
import { longestTaskMs } from './scenarios.js';
import { type Lack, MIN_SUBMITTING_MS, MIN_TASKS } from './verdict.js';

type Test = Pick<LoadResult, 'setup' | 'counts' | 'objective'>;

/** What has ended the submissions of the judged time. More of anything else changes nothing. */
function endOf({ setup, counts, objective }: Test): '--step' | '--tasks' | '--duration' | 'trace' {
  const { tasks, durationMs } = setup.parameters;
  if (objective !== undefined) return '--step';
  if (tasks > 0 && counts.submitted >= tasks) return '--tasks';
  return setup.trace !== undefined && durationMs === 0 ? 'trace' : '--duration';
}

export function lackText(lacks: Lack, test: Test): string {
  const { setup } = test;
  const { jobTasks, warmUpMs, rate, tasks } = effectiveParameters(setup);
  const end = endOf(test);
  const endsInWarmUp = end === '--tasks' && (1000 * tasks) / rate <= warmUpMs;

  const longer = end === 'trace' ? 'use a longer trace' : `raise ${end}`;
  const shorterWarmUp = warmUpMs > 0 && end !== '--step' && 'lower --warm-up';
  const smallerJobs = jobTasks !== 1 && setup.trace === undefined && !endsInWarmUp && 'lower --job-tasks';
  const higherRate = rate > 0 && end !== '--tasks' && 'raise --rate';
  const anyOf = (...changes: (string | false)[]): string => changes.filter((one) => one !== false).join(', or ');

  const when = warmUpMs > 0 ? ' after the warm-up' : '';
  const taskTime = valueText(longestTaskMs(setup), 'ms');
  const texts: Record<Lack, string> = {
    tasks: `fewer than ${MIN_TASKS} tasks were submitted${when}; ${anyOf(higherRate, longer, shorterWarmUp)}`,
    batches: `fewer than three batches of tasks arrived${when}; ${anyOf(longer, shorterWarmUp, smallerJobs)}`,
    time: `tasks arrived for less than ${MIN_SUBMITTING_MS} ms${when}; ${anyOf(longer, shorterWarmUp)}`,
    rate: `too little of the requested rate was submitted; ${anyOf(longer, smallerJobs)}`,
    samples: 'the objective has no samples; change --until',
    ends: `tasks take ${taskTime}, so the cluster was still filling; submit for twice that time (${end}), or lower --task-length`,
  };
  return texts[lacks];
}
