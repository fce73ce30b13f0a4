/** `mete bench` on a described cluster, and on a snapshot. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { measureCase, type Outcome } from '../../bench/harness/measure-case.js';
import { readOptions } from '../../bench/harness/options.js';
import { recordFaults } from '../../bench/harness/record.js';
import { runSession } from '../../bench/harness/session.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { createEngineFactory } from '../../src/allocator/native/create-engine.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { recordOf, textOf } from './fixtures.js';

/** Runs all available engines in this process; returns the table, the offers of each idle step, and the tasks in use. */
async function bench(...args: string[]): Promise<{ text: string; offers: string[]; tasks: number }> {
  const request = readOptions([...args, '--quick', '--repeats', '1'], []);
  assert.ok('options' in request, JSON.stringify(request));
  const { options } = request;
  const problem = options.problems[0]!;
  let outcome!: Outcome;
  const found = await runSession(
    options,
    async ({ size, contender, input }) => {
      outcome = await measureCase(problem, size, contender, 'tiny', 1, 0, JSON.parse(JSON.stringify(input)));
      return { outcome };
    },
    () => undefined,
  );
  const record = { ...recordOf([]), ...found, cluster: options.cluster };
  assert.deepEqual([found.failures, recordFaults(record)], [[], []]);
  const idle = outcome.results.slice(0, -1);
  const tasks = parseInt(outcome.results.at(-1)!.value);
  return { text: textOf(problem, record), offers: idle.map(({ label }) => label), tasks };
}

test('the engines are compared on groups of agents, with roles, quotas and weights', async () => {
  const agents = ['--agents', '20*cpus:16;mem:65536', '--agents', '5*cpus:8;mem:1000;gpus:2'];
  const { text, offers } = await bench(...agents, '--roles', '4', '--quota', 'ads=cpus:32', '--weight', 'web=2');
  assert.match(text, /^25 agents, 100 frameworks, 4 roles\n[^]*\n {2}round +/m);
  assert.doesNotMatch(text, /Mesos/);
  assert.deepEqual(offers, ['first cycle, of 25', 'idle cycle, of 0', 'everything, of 25', 'rounds, of 25']);
  for (const line of text.split('\n').filter((one) => !one.startsWith('not run'))) assert.ok(line.length <= 80, line);
});

test('the answer is about the cluster in use, whose tasks fit agents of any size', async () => {
  for (const agents of ['20*cpus:0.5;mem:256', '20*cpus:256;mem:4000000;disk:1000']) {
    const { text, tasks } = await bench('--agents', agents, '--frameworks', '20');
    assert.ok(tasks > 5 * 20 && tasks < 20 * 20, `${tasks} tasks on ${agents}`);

    const [, time] = /^ {2}round in use +([\d.]+ \S+)/m.exec(text)!;
    assert.match(text.replaceAll('\n', ' '), new RegExp(`your cluster in use[^:]*[:,] a round of offers [^B]*${time}`));
  }
});

test('a sweep has a table for each size and sorter, and a module runs only in TypeScript', async () => {
  const agents = ['--agents', '2*cpus:16;mem:65536', '--agents', '1*cpus:8;mem:1000', '--size', 'agents=1,50'];
  const { text, offers } = await bench(...agents, '--role-sorter', 'hdrf,docs/examples/sorters/asset.mjs');

  const titles = [...text.matchAll(/^(\d+) agents.*roleSorter\s+\S*?([\w.]+)$/gm)].map(([, ...parts]) =>
    parts.join(' '),
  );
  assert.deepEqual(titles, ['1 hdrf', '1 asset.mjs', '50 hdrf', '50 asset.mjs']);
  assert.match(text, /asset\.mjs\nstep +TypeScript +spread\n[^]*\n {2}round +\d/);
  assert.match(
    text.replaceAll('\n', ' '),
    /Summary: With TypeScript .*\(50 agents.* roleSorter hdrf, and .*asset\.mjs/,
  );
  assert.equal(offers[0], 'first cycle, of 50');
});

test('a snapshot in which everything is offered is measured with its resources released', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-bench-test-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const allocator = new HierarchicalAllocator({ engine: createEngineFactory('typescript') });
  for (const id of 'abcd') allocator.addFramework({ id, roles: ['web'], capabilities: ['MULTI_ROLE'] });
  allocator.addAgents({ ids: ['x', 'y', 'z'], total: parseResources('cpus:4;mem:1024') });
  allocator.run(0);
  allocator.suppressOffers('a');
  allocator.setDemand(
    'b',
    'web',
    [1, 2].map((cpus) => ({ resources: { cpus }, count: 1 })),
  );
  const file = join(folder, 'snapshot.json');
  writeFileSync(file, JSON.stringify(allocator.snapshot()));

  const { text, offers, tasks } = await bench('--snapshot', file);
  assert.ok(tasks > 0);
  assert.match(text, /^3 agents, 4 frameworks, 1 roles\n/m);
  assert.deepEqual(offers, ['first cycle, of 0', 'idle cycle, of 0', 'everything, of 4', 'rounds, of 3']);

  writeFileSync(file, '{}');
  assert.match(JSON.stringify(readOptions(['--snapshot', file], [])), /wrong.*INVALID_SNAPSHOT/);
});

test('an invalid description is rejected before anything runs', () => {
  const cases: [string, RegExp][] = [
    ['--agents 3*cpus:1', /cpus or mem is missing/],
    ['--roles 3', /the cluster has no agents/],
    ['--agents 5 --quota ads', /it has no role/],
    ['--agents 5 --weight ..=2', /not a valid role/],
    ['--agents 5 --roles 9 --frameworks 2', /each of the 9 roles needs one/],
    ['--agents 5 --snapshot a.json', /the snapshot has the whole cluster/],
    ['--role-sorter hdrf', /needs a cluster of your own/],
    ['--agents 5 --role-sorter drf,best', /give one of drf/],
    ['--agents 5 --role-sorter a.mjs --engine native', /runs in the TypeScript engine/],
    ['--agents 5 --roles 9 --size frameworks=20,2', /each of the 9 roles needs one/],
    ['--agents 5 --all', /replace the problems/],
  ];
  for (const [line, message] of cases) {
    const request = readOptions(line.split(' '), []);
    assert.match('wrong' in request ? request.wrong : 'accepted', message, line);
  }
});
