/** The logs of batch systems: sacct, and SWF jobs that ran in parts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatOf, TRACE_FORMATS, type TraceFormat } from '../../../src/sim/workloads/model/trace-formats.js';
import { cellsOf, publishedHeader, readHeader } from '../../../src/sim/workloads/model/trace-line.js';
import type { TraceTasks } from '../../../src/sim/workloads/model/trace-reader.js';
import fc from '../../property.js';

function read(format: TraceFormat, lines: readonly string[]): { tasks: TraceTasks[]; skipped: string[] } {
  const found = { tasks: [] as TraceTasks[], skipped: [] as string[] };
  const reader = format.reader({
    machine: { cpus: 8, mem: 65_536 },
    addTasks: (tasks) => void found.tasks.push(tasks),
    skip: (reason) => void found.skipped.push(reason),
    note: () => undefined,
    createOrderedRows: () => assert.fail('the lines are independent'),
  });
  const rows = lines.map((line) => cellsOf(line, format.separator));
  const head =
    format.hasHeader === 'always'
      ? readHeader('log', rows.shift()!, format, { decimal: null, assumed: '.' })
      : publishedHeader('log', format.columns);
  rows.forEach((cells, at) => reader.line({ head, number: at + 1, cells }));
  reader.end();
  return found;
}

test('sacct: a job is a gang with a task for each node; steps are ignored, and jobs that never ran counted', () => {
  const header = 'JobID|JobName|User|Account|State|Submit|Start|End|Timelimit|NNodes|AllocCPUS|ReqMem|AllocTRES|';
  assert.equal(formatOf({ name: 'jobs.txt', width: 1, row: header }), 'sacct');
  const { tasks, skipped } = read(TRACE_FORMATS.sacct, [
    header,
    '7_1|"a|ann|lab|TIMEOUT|1970-01-02T00:00:00|1970-01-02T01:00:00|1970-01-02T03:00:00|1-00:00:00|2|8|2Gc||',
    '7_1.batch|batch||lab|COMPLETED|1970-01-02T01:00:00|1970-01-02T01:00:00|1970-01-02T03:00:00||1|4|||',
    '8|b|bob||COMPLETED|100|160|190|UNLIMITED|1|||cpu=16,mem=1G,gres/gpu=2|',
    '9|c|bob|lab|CANCELLED by 1|100|None|130|10:00|1|1|1G||',
  ]);
  assert.deepEqual(tasks, [
    {
      job: '7_1',
      user: 'lab/ann',
      submitMs: 86_400_000,
      lengthMs: 7_200_000,
      statedMs: 86_400_000,
      isGang: true,
      count: 2,
      cpus: 4,
      mem: 8192,
    },
    {
      job: '8',
      user: 'bob',
      submitMs: 100_000,
      lengthMs: 30_000,
      statedMs: 30_000,
      isGang: true,
      count: 2,
      cpus: 8,
      mem: 512,
      gpus: 1,
    },
  ]);
  assert.deepEqual(skipped, ['that never ran']);
  assert.throws(() => read(TRACE_FORMATS.sacct, ['JobID|Start', '1|Mon 10:00']), /it is not a time/);
});

test('sacct: gpus and memory in every notation; an unreadable amount is an error', () => {
  const needs = (columns: string, ...rows: string[]): unknown[] => {
    const lines = [`JobID|Submit|Elapsed|${columns}`, ...rows.map((row) => `1|10|00:05|${row}`)];
    return read(TRACE_FORMATS.sacct, lines).tasks.map(({ count, cpus, mem, gpus = 0 }) => [count, cpus, mem, gpus]);
  };
  const lists = ['cpu=2,gres/gpu:a100=2,mem=1.50G', 'billing=9,cpu=2,gres/gpu:a100=2,gres/gpu=2,gres/gpumem=8G,node=1'];
  assert.deepEqual(needs('AllocTRES', ...lists), [
    [1, 2, 1536, 2],
    [1, 2, 0, 2],
  ]);
  assert.deepEqual(needs('NCPUS|NNodes|ReqMem|ReqGRES', '4|2|1Gn|gpu:v100:3', '1|1|0?|'), [
    [2, 2, 1024, 3],
    [1, 1, 0, 0],
  ]);
  assert.throws(() => needs('NCPUS|ReqMem', '1|4X'), /\(reqmem\) "4X": X is not a known unit/);
  assert.throws(() => needs('NCPUS', 'many'), /\(ncpus\) "many"/);
});

test('sacct: a constraint or a name may contain the separator', () => {
  const header = 'Constraints|JobID|JobName|Submit|Elapsed|NCPUS';
  const { tasks } = read(TRACE_FORMATS.sacct, [header, 'a|b|c|1|x|10|00:05|2', 'a|b|2|x|y|20|00:05|3', 'a|3|x']);
  assert.deepEqual(
    tasks.map(({ job, submitMs, cpus }) => [job, submitMs, cpus]),
    [
      ['1', 10_000, 2],
      ['2', 20_000, 3],
    ],
  );
});

test('sacct: times are those of the calendar', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 2 ** 32 }), (seconds) => {
      const time = new Date(1000 * seconds).toISOString().slice(0, 19);
      const { tasks } = read(TRACE_FORMATS.sacct, ['JobID|Submit|ElapsedRaw|NCPUS', `1|${time}|5|1`]);
      assert.equal(tasks[0]!.submitMs, 1000 * seconds);
    }),
  );
});

test('SWF: the parts of a job count once, with or without a line for the whole job', () => {
  const line = (job: number, submit: number, seconds: number, status: number): string =>
    `${job} ${submit} 0 ${seconds} 4 -1 -1 4 -1 -1 ${status} 3 1 -1 1 -1 -1 -1`;
  const { tasks, skipped } = read(TRACE_FORMATS.swf, [
    ...[line(1, 0, 600, 2), line(1, -1, 300, 3)],
    ...[line(2, 10, 60, 1), line(2, 10, 20, 2), line(2, -1, 40, 3)],
    line(3, -1, 5, 1),
  ]);
  assert.deepEqual(
    tasks.map(({ job, lengthMs }) => [job, lengthMs]),
    [
      ['2', 60_000],
      ['1', 900_000],
    ],
  );
  assert.deepEqual(skipped, ['without a time of submission']);
});
