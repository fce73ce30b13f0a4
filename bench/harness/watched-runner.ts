/** Shows the progress of benchmarks, and warns if other programs compete with them for the machine. */
import { sleep } from '../../src/base/wait.js';
import { processorTimes } from '../../src/sim/load/system-limits.js';
import { sizeText } from './problem.js';
import { Progress } from './progress.js';
import type { PlannedJob, Runner } from './session.js';

const INTERVAL_MS = 5000;

/** The kernel counts CPU time in ticks of 10 ms. */
const SAMPLE_MS = 200;

/** From this share of all CPUs on, a benchmark shares cores with other programs. */
const BUSY_SHARE = 0.45;

export const BUSY_WARNING = 'the machine was busy with other programs, so times are too high';

/** REQUIRES: no benchmark runs, so that all CPU time is that of others. */
export async function isMachineBusy(): Promise<boolean> {
  const before = processorTimes();
  await sleep(SAMPLE_MS);
  const after = processorTimes();
  return (after.busyMs - before.busyMs) / (after.allMs - before.allMs) >= BUSY_SHARE;
}

function nameOf({ problem, contender, size }: PlannedJob): string {
  return `${problem}, ${contender}: ${sizeText(size)}`;
}

/** The machine is checked before and after jobs, at most every few seconds. */
export function watchedRunner(runner: Runner, jobs: readonly PlannedJob[]): Runner {
  const progress = new Progress(jobs.map(nameOf));
  let checkedMs = -Infinity;
  let isBusy = false;
  const check = async (): Promise<boolean> => {
    if (performance.now() - checkedMs < INTERVAL_MS) return isBusy;

    checkedMs = performance.now();
    isBusy = await isMachineBusy();
    return isBusy;
  };

  return async (job) => {
    const wasBusy = await check();
    const result = await progress.during(nameOf(job), () => runner(job));
    if ('error' in result || !(wasBusy || (await check()))) return result;

    return { outcome: { ...result.outcome, warnings: [...result.outcome.warnings, BUSY_WARNING] } };
  };
}
