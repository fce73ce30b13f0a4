/** Repeats a measurement of the demo, since V8 compiles the code during the first runs. */

const MOST_RUNS = 10;

/** V8 has compiled the code early in runs that take so much CPU time together. */
const WARM_CPU_MS = 600;

export const ROUGH_NOTE = `Each time is the best of up to ${MOST_RUNS} runs, so the ratios are rough.\nmete bench also measures the noise.`;

/** Compilation and other programs only add time, so the fastest run is the least distorted. */
export function fastestRun<Result>(run: () => Result, timeOf: (result: Result) => number): Result {
  const start = process.cpuUsage();
  const results = [run()];
  while (results.length < MOST_RUNS && process.cpuUsage(start).user / 1000 < WARM_CPU_MS) results.push(run());

  return results.sort((a, b) => timeOf(a) - timeOf(b))[0]!;
}
