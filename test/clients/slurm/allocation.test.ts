/** Translation of options into resources of jobs and steps, also for GPUs, which the recorded cases lack. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Allocation, allocationOf } from '../../../src/clients/slurm/allocation.js';
import { jobEnvironment } from '../../../src/clients/slurm/environment.js';
import type { Node } from '../../../src/clients/slurm/nodes.js';
import { optionTable } from '../../../src/clients/slurm/option-table.js';
import { type Options, parseOptions } from '../../../src/clients/slurm/options.js';
import { srun } from '../../../src/clients/slurm/srun.js';
import { layoutOf, StepMarks, takeAny } from '../../../src/clients/slurm/step-layout.js';

const optionsOf = (line: string): Options => parseOptions(optionTable(srun.options), line.split(' ')).options;

function node(name: string, attributes: Node['attributes'], total: Node['total']): Node {
  return { name, attributes, total, state: 'idle', reason: '', used: {} };
}

const NODES = [
  node('c1', { cpu: 'xeon', ib: 'true' }, { cpus: 8, mem: 8000 }),
  ...['g1', 'g2'].map((name) => node(name, { cpu: 'epyc', partition: 'gpu' }, { cpus: 16, mem: 64_000, gpus: 4 })),
];
const allocated = (line: string, nodes = NODES): Allocation => allocationOf(optionsOf(line), nodes);

test('every option for resources reaches the job', () => {
  const cases = [
    ['-c 2', 1, { cpus: 2, mem: 2000 }],
    ['-p gpu -c 2', 1, { cpus: 2, mem: 8000 }],
    ['--gres gpu:a100:2 --cpus-per-gpu 3 --mem-per-gpu 1G', 1, { cpus: 6, gpus: 2, mem: 2048 }],
    ['--gpus 8 --mem 1', 2, { cpus: 1, gpus: 4, mem: 1 }],
    ['-N 2 --ntasks-per-node 2 --gpus-per-task 2 --mem 1', 2, { cpus: 2, gpus: 4, mem: 1 }],
    ['--gpus 2 --ntasks-per-gpu 3 --mem 1', 1, { cpus: 6, gpus: 2, mem: 1 }],
    ['-p gpu --exclusive --mem-per-cpu 1000', 1, { cpus: 1, mem: 16_000 }],
    ['--exclusive -G 1 --mem-per-gpu 1000', 1, { cpus: 1, gpus: 1, mem: 4000 }],
    ['-N 1 -n 40 -c 2 --overcommit --mem 1', 1, { cpus: 2, mem: 1 }],
    ['-w g[1-2] --mem 1', 2, { cpus: 1, mem: 1 }],
  ] as const;
  for (const [line, nodes, resources] of cases) {
    const found = allocated(line);
    assert.deepEqual([found.nodes, found.fields.resources], [nodes, resources], line);
  }
  assert.equal(allocated('--gres gpu:a100:2').fields.gpuModel, 'a100');
  assert.throws(() => allocated('--gres fpga:1'), /needs fpga:1 on a node, and the largest has 0/);
  assert.throws(() => allocated('--tmp 1G'), /needs disk:1G/);
});

test('the scheduler decides how many tasks a node has, unless an option does', () => {
  const cases = [
    ['-n 20 --mem-per-cpu 1G', { cpus: 1, mem: 1024 }, { count: 20, resources: { cpus: 1, mem: 1024 }, minAgents: 1 }],
    ['-n 20', { cpus: 1, mem: 1000 }, { count: 20, resources: { cpus: 1, mem: 1000 }, minAgents: 1 }],
    ['-n 40 -c 2 --mem 1', { cpus: 2, mem: 1 }, { count: 40, resources: { cpus: 2 }, minAgents: 1 }],
    [
      '-N 2-3 -n 5 --gres gpu:2 --mem 1',
      { cpus: 1, gpus: 2, mem: 1 },
      { count: 5, resources: { cpus: 1 }, minAgents: 2, maxAgents: 3 },
    ],
    ['-N 1 -n 4 --mem 1', { cpus: 4, mem: 1 }, undefined],
    ['-N 2 -n 2 --mem 1', { cpus: 1, mem: 1 }, undefined],
    ['-n 4 --ntasks-per-node 2 --mem 1', { cpus: 2, mem: 1 }, undefined],
  ] as const;
  for (const [line, resources, tasks] of cases) {
    const { fields } = allocated(line);
    assert.deepEqual([fields.resources, fields.tasks], [resources, tasks], line);
  }
});

test('the scheduler decides how much all memory of a node is', () => {
  for (const line of ['--mem 0', '--exclusive', '--exclusive --mem-per-cpu 1000']) {
    assert.equal(allocated(line).fields.allMemory, true, line);
  }
  for (const line of ['-c 1', '--exclusive --mem 100']) assert.equal(allocated(line).fields.allMemory, undefined, line);
});

test('a step divides its tasks by what the job has on each node', () => {
  const job = { SLURM_JOB_CPUS_PER_NODE: '4,8,2', SLURM_NTASKS: '7', SLURM_CPUS_PER_TASK: '2' };
  const tasksOf = (line: string): string | undefined =>
    layoutOf(
      optionsOf(line),
      ['a', 'b', 'c'],
      job,
    )(takeAny)
      ?.map((part) => `${part.node}:${part.tasks}`)
      .join(' ');
  assert.equal(tasksOf('-l'), '0:2 1:4 2:1');
  assert.equal(tasksOf('-n 14 -c 1'), '0:4 1:8 2:2');
  assert.equal(tasksOf('-n 1 -c 6'), '1:1');
  assert.equal(tasksOf('-N 2 -n 10 -c 1'), '0:4 1:6');
  assert.throws(() => tasksOf('-n 15 -c 1'), /needs more than/);
});

test('a job with a list of partitions is never told only one that it does not run in', () => {
  const nodes = [...NODES, node('f1', { partition: 'fat' }, { cpus: 8, mem: 8000 })];
  const cases = [
    ['-p gpu,fat', 'gpu,fat'],
    ['-p gpu,fat -w f1', 'fat'],
    ['-p gpu,fat -x g[1-2]', 'fat'],
    ['-p fat,gpu -C epyc', 'gpu'],
    ['-p gone,fat', 'fat'],
    ['-p gpu,main', 'main'],
    ['-c 1', 'main'],
  ] as const;
  for (const [line, partition] of cases) {
    const allocation = allocated(line, nodes);
    assert.equal(jobEnvironment(optionsOf(line), allocation, null, {}).env['SLURM_JOB_PARTITION'], partition, line);
    assert.equal(allocation.fields.anyOf?.['partition'] ?? 'main', partition, line);
  }
});

test('partitions, features and hosts become conditions on attributes', () => {
  assert.deepEqual(allocated('-C ib&(xeon|epyc)').fields.anyOf, { ib: 'true', cpu: 'xeon,epyc' });
  const { anyOf, noneOf } = allocated('-p gpu -x g1').fields;
  assert.deepEqual([anyOf, noneOf], [{ partition: 'gpu' }, { hostname: 'g1' }]);
  for (const line of ['-C ib|epyc', '-C ib&xeon|epyc', '-p gpu -C ib', '-p gpu -w c1']) {
    assert.throws(() => allocated(line), /--constraint|--nodelist/, line);
  }
  for (const line of ['-C [xeon|epyc]', '-C epyc*2']) assert.throws(() => allocated(line), /write a&b/, line);
});

test('a job with more nodes than it lists gets the listed ones and the least busy others', () => {
  const nodes = [{ ...NODES[0]!, state: 'allocated' as const }, ...NODES.slice(1)];
  const hostsOf = (line: string): unknown => allocated(line, nodes).fields.anyOf?.['hostname'];
  assert.equal(hostsOf('-w g2 -N 2'), 'g2,g1');
  assert.equal(hostsOf('-w g2 -N 2-3 -n 5 -x g1'), 'g2,c1');
  assert.equal(hostsOf('-w g2 -N 2 -n 1'), 'g2');
  assert.throws(() => hostsOf('-w g2 -N 3 --gres gpu:1'), /needs 3 nodes, and only 2 suit it/);

  const step = layoutOf(optionsOf('-w c -N 2'), ['a', 'b', 'c'], { SLURM_JOB_CPUS_PER_NODE: '2,4,1' })(takeAny);
  assert.equal(step?.map((part) => part.node).join(), '1,2');
});

test('the likely number of nodes for tasks counts the largest nodes first', () => {
  const counts = ['-n 16', '-n 17', '-n 40', '-n 41', '-N 2-3 -n 4', '-c 2'].map((line) => allocated(line).likelyNodes);
  assert.deepEqual(counts, [1, 2, 3, 4, 2, undefined]);
});

test('a new leader that waits for its agents refuses no size', () => {
  assert.deepEqual(allocated('--mem 1T', [node('c1', {}, null)]).fields.resources, { cpus: 1, mem: 1024 ** 2 });
});

test('a job does not inherit the description of the job that submits it', () => {
  const outer = { SLURM_NTASKS: '8', SLURM_ARRAY_TASK_ID: '3', CUDA_VISIBLE_DEVICES: '1', OWN: 'kept' };
  const { env } = jobEnvironment(optionsOf('-c 1'), allocated('-c 1'), null, outer);
  assert.deepEqual(
    Object.keys(outer).filter((name) => name in env),
    ['OWN'],
  );
});

const JOB = { SLURM_JOB_CPUS_PER_NODE: '2(x2)', SLURM_GPUS_ON_NODE: '4', SLURM_NTASKS: '4' };

test('tasks get their own GPUs only on request', () => {
  const gpusOf = (line: string): unknown =>
    layoutOf(optionsOf(line), ['a', 'b'], JOB)(takeAny)?.map(({ gpus }) => gpus);
  assert.deepEqual(gpusOf('--gpus-per-task 2'), [
    [
      [0, 1],
      [2, 3],
    ],
    [
      [0, 1],
      [2, 3],
    ],
  ]);
  assert.deepEqual(gpusOf('-n 2'), [[null], [null]]);
  assert.throws(() => gpusOf('--gpus-per-task 3'), /needs more than the 2 cpus and 4 GPUs/);
});

test('--gpu-bind selects the GPUs of each task, and overrides what other options imply', () => {
  const cases = [
    ['--gpu-bind map_gpu:3,1', {}, '[[3],[1]]'],
    ['--gpu-bind verbose,single:2', {}, '[[0],[0]]'],
    ['--gpu-bind per_task:2', {}, '[[0,1],[2,3]]'],
    ['-N 2', { SLURM_NTASKS_PER_GPU: '1' }, '[[0],[1]]'],
    ['-N 2', { SLURM_GPUS_PER_TASK: 'a100:1' }, '[[0],[1]]'],
    ['--gpu-bind none', { SLURM_GPUS_PER_TASK: '1' }, '[[0,1],[0,1]]'],
    ['--gres none', { SLURM_GPUS_PER_TASK: '1' }, '[[],[]]'],
  ] as const;
  for (const [line, variables, expected] of cases) {
    const parts = layoutOf(optionsOf(line), ['a', 'b'], { ...JOB, ...variables })(takeAny);
    assert.equal(JSON.stringify(parts?.[0]?.gpus), expected, line);
  }
  assert.throws(() => layoutOf(optionsOf('--gpu-bind single:0'), ['a', 'b'], JOB), /use none, closest/);
});

test('concurrent steps divide the job, and a killed one holds nothing', (context) => {
  const sandbox = mkdtempSync(join(tmpdir(), 'mete-steps-'));
  context.after(() => rmSync(sandbox, { recursive: true }));
  // No process has this pid.
  symlinkSync('99999999', join(sandbox, '.cpu-0-0-0'));
  const place = layoutOf(optionsOf('-n 1 --gres gpu:2'), ['a', 'b'], JOB);
  const steps = Array.from({ length: 5 }, () => new StepMarks(sandbox));
  const placed = (marks: StepMarks): string | undefined =>
    place(marks.take)
      ?.map((part) => `${part.node}: ${part.gpus.join()}`)
      .join();
  assert.deepEqual(steps.map(placed), ['0: 0,1', '0: 2,3', '1: 0,1', '1: 2,3', undefined]);
  assert.deepEqual(
    steps.map((marks) => marks.nextStep()),
    [0, 1, 2, 3, 4],
  );
  steps[2]!.release();
  assert.equal(placed(steps[4]!), '1: 0,1');
});

test('a step keeps nothing on a node where it does not fit', (context) => {
  const sandbox = mkdtempSync(join(tmpdir(), 'mete-steps-'));
  context.after(() => rmSync(sandbox, { recursive: true }));
  const nodeOf = (line: string): number | undefined =>
    layoutOf(optionsOf(line), ['a', 'b', 'c'], JOB)(new StepMarks(sandbox).take)?.[0]?.node;
  const lines = ['-n 1 --gres gpu:3', '-n 1 -c 2', '-n 1 --gres gpu:2', '-n 1 --gres gpu:1'];
  assert.deepEqual(lines.map(nodeOf), [0, 1, 2, 0]);
});
