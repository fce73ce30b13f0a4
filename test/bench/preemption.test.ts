/** The comparison of preemption rules: its measures, on a small example. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fairLevel, measure } from '../../bench/scheduling/preemption/measure.js';
import { type Job, WEEK_MS } from '../../bench/scheduling/preemption/philly-trace.js';
import { parseRuns, printRuns, type Run } from '../../bench/scheduling/preemption/runs.js';

const HOUR_MS = 3_600_000;
const at = (hours: number): number => WEEK_MS + hours * HOUR_MS;
const minutes = (ms: number): number => Math.round(ms / 60_000);

const JOBS: readonly Job[] = [
  { atMs: at(-1), lengthMs: 10 * HOUR_MS, gpus: 16, group: 'a' },
  { atMs: at(1), lengthMs: HOUR_MS, gpus: 8, group: 'b' },
];

/** On 16 GPUs, the gang of `a` gives way after `b` has waited for two hours. */
const RUNS: readonly Run[] = [
  ...Array<Run>(2).fill({ job: 0, startMs: at(-1), endMs: at(3), isPreempted: true }),
  { job: 1, startMs: at(3), endMs: at(4), isPreempted: false },
  ...Array<Run>(2).fill({ job: 0, startMs: at(4), endMs: at(14), isPreempted: false }),
];

test('the fair level is what remains for the roles that want more', () => {
  assert.deepEqual([fairLevel([100, 2, 50], 20), fairLevel([3, 4], 20)], [9, Infinity]);
});

test('measures lost work from the start of a run, and a lack only while the next job fits into the share', () => {
  const { preempted, lostGpuHours, lackingGpuHours, belowShareMs, roles } = measure(JOBS, 16, RUNS);
  assert.deepEqual([preempted, lostGpuHours, lackingGpuHours], [2, 4 * 16, 2 * 8]);
  assert.deepEqual([belowShareMs.count, minutes(belowShareMs.max)], [1, 120]);
  const perRole = [...roles.values()].map(({ usedGpuHours, waitingMs }) => [usedGpuHours, waitingMs.count]);
  assert.deepEqual(perRole, [
    [13 * 16, 0],
    [8, 1],
  ]);
  assert.equal(minutes(roles.get('b')!.waitingMs.max), 120);
});

test('runs are read as they were written', () => {
  assert.deepEqual(parseRuns(printRuns(RUNS)), RUNS);
  assert.throws(() => parseRuns('job,start\n'), /must start with the line job_set,/);
});
