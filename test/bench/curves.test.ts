/** Capacity and curves of a whole master: the order of slices, summaries, options, and the relay under the real load generator. */
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { alternate, capacityAnswer, capacityTable, durationText } from '../../bench/curves/capacity.js';
import { curvesChart } from '../../bench/curves/chart.js';
import { climb } from '../../bench/curves/curves.js';
import { readCurveOptions } from '../../bench/curves/options.js';
import { PATHS } from '../../bench/curves/paths.js';
import { curveOf, summaryAnswer, summaryTable } from '../../bench/curves/points.js';
import { markdownTable } from '../../bench/harness/markdown.js';
import { RemoteSubject } from '../../bench/curves/remote-subject.js';
import { Pacer } from '../../bench/curves/slice.js';

const markdownOf = ({ head, rows }) => markdownTable(head, rows);

test('a point has the spread of its runs, and the table the rates of the worst and the best', () => {
  const { paths } = readCurveOptions(['--path', 'jobs', '--rate', '100', '--steps', '3']);
  const run = (rate, p99Ms, outcome = 'held') => ({
    path: 'jobs',
    contender: 'native',
    rate,
    p50Ms: 1,
    p99Ms,
    verdict: { outcome },
  });
  const runs = [run(100, 10), run(100, 90), run(100, 20), run(200, 30), run(200, 900, 'master'), run(400, 50)];

  assert.deepEqual(curveOf(runs, paths[0], 'native')[0].p99, {
    median: 20,
    low: 10,
    high: 90,
    count: 3,
    runs: [10, 90, 20],
    hasProcesses: true,
  });
  assert.match(
    summaryAnswer(runs, paths),
    /: mete held 100 jobs a second on 1,000 agents in every run, with a p99 of 20 ms\.$/,
  );
  assert.match(markdownOf(summaryTable(runs, paths)), /\| 100\/s, 20 ms \(best run: ≥ 400\/s\) \|$/);
  assert.equal(curvesChart(runs, paths).match(/>×</g)?.length, 2);
});

test('invalid options are refused before anything runs', () => {
  for (const line of ['--rate 1,000', '--steps 99', '--path none', '--repeats 0', '--path bulk --peers', '--other']) {
    assert.throws(() => readCurveOptions(line.split(' ')), { code: 'INVALID_ARGUMENT' }, line);
  }
  for (const line of ['--svg a.svg', '--in-flight 0']) {
    assert.throws(() => readCurveOptions(line.split(' '), 'capacity'), { code: 'INVALID_ARGUMENT' }, line);
  }
});

const JOBS = PATHS.find(({ name }) => name === 'jobs');

test('a pause adds no tasks to those in flight, but at a rate all that were due keep their times', () => {
  const closed = new Pacer(JOBS, { rate: 0, ms: 1, seed: 1 }, 0);
  assert.equal(closed.take(0, 0).length, JOBS.inFlight);
  assert.deepEqual(closed.take(10_000, JOBS.inFlight), []);
  assert.deepEqual(
    closed.take(20_000, JOBS.inFlight - 2).map(({ atMs }) => atMs),
    [20_000, 20_000],
  );

  const due = new Pacer(JOBS, { rate: 100, ms: 1, seed: 1 }, 500).take(10_500, JOBS.inFlight);
  assert.ok(due.length > 900 && due.length < 1100, `${due.length} are due`);
  assert.equal(due[0].atMs, 500);
});

test('a step that blames the machine is repeated twice at most, and one that blames the master is not', async () => {
  const keptOf = async (outcomes: string[]) => {
    const kept = [];
    const play = ({ rate }) => Promise.resolve({ rate, verdict: { outcome: outcomes.shift() } });
    await climb({ play, keep: ({ rate, verdict }) => void kept.push(`${rate} ${verdict.outcome}`) }, [1, 2, 4], 1, 1);
    return kept;
  };

  assert.deepEqual(await keptOf(['machine', 'generator', 'held', 'master', 'held']), ['1 held', '2 master']);
  assert.deepEqual(await keptOf(['machine', 'machine', 'machine', 'held']), ['1 machine']);
});

test('the announced duration follows the options', () => {
  const announced = (...args: string[]) => durationText(readCurveOptions(args, 'capacity'));
  assert.match(announced(), /about 8 minutes/);
  assert.match(announced('--path', 'bulk', '--contender', 'native'), /about 1 minute /);
  assert.match(announced('--seconds', '60', '--peers'), /about 106 minutes.*Kubernetes/);
});

test('contenders alternate, and a capacity that the generator limits is a lower bound', async () => {
  const runs = [];
  const player = (contender, rates, limit) => ({
    play: ({ rate }) =>
      Promise.resolve({ rate, achievedRate: rates.shift(), verdict: { outcome: rate > 0 ? 'held' : limit } }),
    keep: (observed) => void runs.push({ ...observed, path: 'jobs', contender, p50Ms: 2, p99Ms: 30, cpuMs: 4 }),
  });
  const players = [player('native', [900, 450, 990], 'master'), player('relay', [2000, 2000, 2000], 'generator')];
  await alternate(players, JOBS, readCurveOptions([], 'capacity'));

  assert.equal(runs.map(({ contender }) => contender[0]).join(''), 'nrrnnr'.repeat(2));
  assert.match(
    capacityAnswer(runs, [JOBS]),
    /^Single stored jobs: mete starts [\d,]+ jobs a second on 1,000 agents\. For comparison/,
  );
  assert.deepEqual(
    markdownOf(capacityTable(runs, [JOBS]))
      .split('\n')
      .slice(2),
    [
      '| Single stored jobs | 900/s ±30% | ≥ 2,000/s ±0% |',
      '| … at 80/s: p50, p99, CPU time | 2 ms, 30 ms, 4 ms | 2 ms, 30 ms, 4 ms |',
    ],
  );
});

test('a latency is the median of its turns, unless half of them did not hold the rate', () => {
  const turn = (p99Ms, outcome) => ({ path: 'jobs', contender: 'native', rate: 80, p99Ms, verdict: { outcome } });
  const turns = [turn(900, 'master'), turn(20, 'held'), turn(30, 'held')];
  assert.match(markdownOf(capacityTable(turns, [JOBS])), /\| \?, 30 ms, \? \|$/);
  assert.match(markdownOf(capacityTable(turns.slice(0, 2), [JOBS])), /\| not held \|$/);
});

function subjectOf(t, path, contender): RemoteSubject {
  const directory = mkdtempSync(join(tmpdir(), 'mete-curves-test-'));
  const subject = new RemoteSubject(
    { path: { ...path, agents: 5 }, contender, directory, kubernetesPrefix: directory },
    t.signal,
  );
  t.after(() => subject.close());
  return subject;
}

// A slice fails unless each of its tasks has ended exactly once.
for (const [path, contender] of [...PATHS.map((one) => [one, 'relay'] as const), [JOBS, 'typescript'] as const]) {
  test(`each task ends exactly once: ${path.name}, ${contender}`, async (t) => {
    const observed = await subjectOf(t, path, contender).play({
      rate: contender === 'relay' ? 400 : 0,
      ms: 1500,
      seed: 1,
    });
    assert.ok(observed.p99Ms >= observed.p50Ms && observed.p50Ms > 0);
  });
}

test('a server that does not start fails its slice with the reason', async (t) => {
  await assert.rejects(
    subjectOf(t, JOBS, 'kubernetes').play({ rate: 0, ms: 1, seed: 1 }),
    /^Error: kubernetes: .*etcd ENOENT/,
  );
});
