/** Shows the progress of benchmarks, and warns if other programs compete with them for the machine. */
import { sleep } from '../../src/base/wait.js';
import { processorTimes } from '../../src/sim/load/system-limits.js';
import { sizeText } from './problem.js';
import type { Runner } from './session.js';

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

/** Names the work on standard error, and then its duration every few seconds. */
export async function withProgress<T>(name: string, work: () => Promise<T>): Promise<T> {
  const startMs = performance.now();
  console.error(`measuring ${name}`);
  const timer = setInterval(
    () => console.error(`  for ${Math.round((performance.now() - startMs) / 1000)} s`),
    INTERVAL_MS,
  );
  try {
    return await work();
  } finally {
    clearInterval(timer);
  }
}

/** The machine is checked before and after jobs, at most every few seconds. */
export function watchedRunner(runner: Runner): Runner {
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
    const result = await withProgress(`${job.problem}, ${job.contender}: ${sizeText(job.size)}`, () => runner(job));
    if ('error' in result || !(wasBusy || (await check()))) return result;

    return { outcome: { ...result.outcome, warnings: [...result.outcome.warnings, BUSY_WARNING] } };
  };
}
