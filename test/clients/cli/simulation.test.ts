/** `mete sim`: kinds of simulations, output and errors. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { SimulationResult } from '../../../src/sim/workloads/simulate-workload.js';
import { mete } from './run-mete.js';

const root = new URL('../../../', import.meta.url);

test('selects the kind of simulation by the first argument', async () => {
  const faults = await mete('sim', '--seed', '3', '--runs', '2');
  assert.match(faults.out, /^2 runs from seed 3 .*\n[^]*no invariant was violated$/);
  const timed = await mete('sim', '--seed', '3', '--for', '1ms');
  assert.match(timed.out, /^1 runs from seed 3 .*\n[^]*no invariant was violated$/);
  const scenario = await mete('sim', 'test/scenarios/kill-races.txt');
  assert.equal(scenario.out, readFileSync(new URL('test/scenarios/kill-races.txt', root), 'utf8'));
  const workload = await mete('sim', 'hdrf-starvation', '--until', '10secs');
  assert.match(workload.out, /^hdrf-starvation: 100 agents, 3 frameworks/);
  assert.match(workload.err, /The simulation was limited to 10 s/);
  assert.match((await mete('sim', 'workload')).out, /\nmesos-mix +services/);
});

test('docs/tools/workloads.md contains the current output', async () => {
  const page = readFileSync(new URL('docs/tools/workloads.md', root), 'utf8');
  const shown = [...page.matchAll(/<!-- output of mete (.+) -->\n```\n([^]*?)\n```/g)];
  assert.ok(shown.length > 0);
  for (const [, line, output] of shown) assert.equal((await mete(...line!.split(' '))).out, output);
});

test('runs a scenario of mete load in virtual time, with wait times of probes', async () => {
  const small = ['--agents', '100', '--mix', 'batch:10,probe:2', '--duration', '40secs', '--warm-up', '30secs'];
  const { out, code } = await mete('sim', 'load', 'mesos-paper', ...small);
  assert.equal(code, 0);
  assert.match(out, /^mesos-paper: 100 agents, 12 frameworks, \d+ tasks\n/);
  const [, waits] = /^Wait times of 3 probe tasks: (.*) \(p50, p90, p99, max; weighted\)$/m.exec(out) ?? [];
  assert.match(waits ?? '', /^([\d.]+ ms(, |$)){4}$/, 'the next task that ends makes room for it');
  assert.match((await mete('sim', 'load', 'nothing')).err, /scenario "nothing".*mesos-paper/);
  assert.match(out, /^The warm-up of 30 s is excluded from the results$/m);
});

test('with --offer-flow mesos, a simulated master offers each agent once a second, whatever the budget', async () => {
  const flags = '--agents 100 --mix eager:2 --rate 0.001 --warm-up 0secs --duration 20secs --offer-budget 10'.split(
    ' ',
  );
  const { out } = await mete('sim', 'load', ...flags, '--offer-flow', 'mesos');
  const offers = Number(/^weighted .* (\d+) +\d+$/m.exec(out)?.[1]);

  assert.ok(offers >= 2000 && offers <= 2100, out);
  assert.match((await mete('sim', 'load', '--offer-flow', 'omega')).err, /--offer-flow "omega".*mete.*mesos/s);
});

test('--offer-flow changes the result of a simulated workload, and its default is mete', async () => {
  const resultWith = async (...flags: string[]) => {
    const { out } = await mete('sim', 'synthetic', ...'--tasks 40 --agents 2 --task-length 5secs'.split(' '), ...flags);
    return out.match(/^weighted .*$/gm).join();
  };

  const byDefault = await resultWith();
  assert.equal(await resultWith('--offer-flow', 'mete'), byDefault);
  assert.notEqual(await resultWith('--offer-flow', 'mesos'), byDefault);
});

test('--offer-budget limits the offers to ordinary frameworks in a simulated load test', async () => {
  const offersWith = async (budget: string): Promise<number> => {
    const flags = '--agents 200 --mix eager:2 --rate 1 --duration 20secs --offer-budget'.split(' ');
    const { out } = await mete('sim', 'load', ...flags, budget);
    return Number(/^weighted .* (\d+) +\d+$/m.exec(out)?.[1]);
  };

  assert.ok((await offersWith('10')) < (await offersWith('0')) / 2);
  assert.match((await mete('sim', 'load', '--offer-budget', 'many')).err, /--offer-budget "many"/);
});

test('reports or rejects load test parameters that are not simulated', async () => {
  const churn = await mete('sim', 'load', 'churn', '--agents', '10', '--duration', '4secs');
  const left = 'dropped agent connections (5), removed agents (2), removed frameworks (1)';
  assert.ok(churn.out.includes(`\nNot simulated, unlike in mete load (per second): ${left}\n`), churn.out);
  const short = await mete('sim', 'load', 'steady', '--agents', '10', '--tasks', '100');
  assert.match(short.out, /^The warm-up of 3 s is longer than the simulation, .*: reduce --warm-up$/m);
  const failover = await mete('sim', 'load', 'failover');
  assert.match(failover.err, /scenario "failover": master failover is not simulated.*mete load failover/);
  assert.notEqual(failover.code, 0);
});

test('simulates a trace and writes a report with charts for each policy', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-sim-'));
  try {
    const file = join(directory, 'out.html');
    const sample = fileURLToPath(new URL('test/sim/workloads/samples/plain.csv', root));
    const { out, code } = await mete('sim', sample, '--policy', 'drf,random', '--html', file);
    assert.equal(code, 0);
    assert.match(out, /^3 tasks, read as plain\nplain\.csv: 100 agents, 2 frameworks, 3 tasks\n/);
    const page = readFileSync(file, 'utf8');
    assert.equal(page.split('>Dominant shares<').length, 3);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('the report contains the printed overview and the wait times of probes', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-sim-'));
  try {
    const file = join(directory, 'out.html');
    const small = ['--agents', '100', '--mix', 'batch:10,probe:2', '--duration', '40secs', '--warm-up', '30secs'];
    const { out } = await mete('sim', 'load', 'mesos-paper', ...small, '--html', file);
    const text = readFileSync(file, 'utf8')
      .replace(/<[^>]*>/g, '\n')
      .split(/\n\s*/);
    const [head, , values] = out
      .split('\n')
      .slice(2, 5)
      .map((line) => line.split(/ {2,}/));
    const at = text.indexOf('makespan') - 1;
    assert.deepEqual(
      text
        .slice(at)
        .filter((cell) => cell !== '')
        .slice(0, head!.length),
      head,
    );
    const shown = text
      .slice(text.indexOf('declined'))
      .filter((cell) => cell !== '')
      .slice(1, head!.length + 1);
    assert.deepEqual([shown[0], shown[1], shown.at(-1)], [values![0], values![1], values!.at(-1)]);
    const probes = /^Wait times of \d+ probe tasks: .*$/m.exec(out)?.[0];
    assert.ok(text.includes(probes ?? 'what probes waited'), probes);
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('writes results as JSON, one per policy', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-sim-'));
  try {
    const file = join(directory, 'out.json');
    const flags = ['--tasks', '50', '--task-length', '5secs', '--agents', '4*cpus:8;mem:16384', '--json', file];
    assert.equal((await mete('sim', 'synthetic', ...flags, '--compare')).code, 0);
    const { results } = JSON.parse(readFileSync(file, 'utf8')) as { results: SimulationResult[] };
    const policies = ['weighted', 'drf', 'hdrf', 'usage', 'random', 'coarse', 'fine', 'demand', 'durations'];
    assert.deepEqual(
      results.map(({ policy, ended, open }) => [policy, ended, open]),
      policies.map((policy) => [policy, 50, 0]),
    );
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('accepts weights of parent roles; notes guarantees of roles without frameworks', async () => {
  const work = ['synthetic', '--tasks', '200', '--task-length', '1mins', '--branches', '2'];
  const shared = ['--weight', 'branch-1=3', '--quota', 'nobody=cpus:16;mem:16384'];
  const { out, code } = await mete('sim', ...work, '--agents', '4*cpus:8;mem:16384', ...shared);
  assert.equal(code, 0);
  assert.match(out, /^No framework is in the role nobody: the resources of its guarantee stay unused$/m);
});

test('with stated durations, jobs are slowed down less than with stated demand alone', async () => {
  const cluster = ['--agents', '10', '--roles', '4', '--frameworks', '4', '--load', '1', '--task-length', '20secs'];
  const jobs = ['--tasks', '600', '--max-job-tasks', '10', '--gangs', '0.5'];
  const command = ['sim', 'synthetic', ...cluster, ...jobs, '--policy', 'demand,durations'];
  const { out, code } = await mete(...command);
  assert.equal(code, 0);
  assert.match(out, /\npolicy +mean slowdown +mean wait +longest wait +of large jobs\n/);

  // The table rounds slowdowns to tenths.
  const { results } = JSON.parse((await mete(...command, '--json', '-')).out);
  const [demand, durations] = results.map((result) => result.jobs.all.meanSlowdown);
  assert.ok(durations < demand, out);
  assert.doesNotMatch(out, /Unfinished/);
});

test('gangs run under every policy', async () => {
  const jobs = ['--tasks', '60', '--max-job-tasks', '4', '--near', 'rack', '--racks', '2', '--priorities', '2'];
  const { out } = await mete('sim', 'synthetic', '--agents', '6', '--task-length', '2secs', ...jobs, '--compare');
  assert.match(out, /\ncoarse .*\nfine .*\ndemand .*\ndurations /);
  assert.doesNotMatch(out, /Unfinished/);
});

test('reports invalid values with a hint', async () => {
  const cases: [string[], RegExp][] = [
    [['workload', 'nothing'], /workload "nothing": unknown workload; use one of .*mesos-mix/],
    [['synthetic', '--agents', 'many'], /--agents "many": .*write 20 or '20\*cpus:16;mem:65536'/],
    [['synthetic', '--agents', '3*cpus:1'], /--agents "3\*cpus:1": cpus or mem is missing/],
    [['synthetic', '--tasks', '0'], /--tasks "0": it is out of range/],
    [['--from', '127.0.0.1:1'], /--from "127\.0\.0\.1:1": no response from a master .*set --from or METE_MASTER/],
    [['mesos-mix', '--json', '/no/such/place'], /--json "\/no\/such\/place": cannot write the file/],
    [['mesos-mix', '--policy', 'fair'], /--policy "fair": .*weighted, drf, hdrf/],
    [['mesos-mix', '--weight', 'ci=0'], /--weight "ci=0": the weight is not a number above 0/],
    [['mesos-mix', '--weight', 'nobody=2'], /--weight "nobody": no framework is in this role; give .*ci/],
    [['mesos-mix', '--quota', 'ci/a=cpus:3'], /--quota "ci\/a=cpus:3": .*quota on nested role/],
    [['mesos-mix', '--quota', 'cpus:3'], /--quota "cpus:3": it has no role; write --quota ROLE=/],
  ];
  for (const [args, message] of cases) {
    const { code, err } = await mete('sim', ...args);
    assert.match(err, message);
    assert.notEqual(code, 0);
  }
});
