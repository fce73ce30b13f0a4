/** The curves of latency against rate: their summary, their options, and the relay under the real load generator. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { curvesChart } from '../../bench/curves/chart.js';
import { runUnderLoad } from '../../bench/curves/load-run.js';
import { readCurveOptions } from '../../bench/curves/options.js';
import { PATHS } from '../../bench/curves/paths.js';
import { curveOf, summaryTable } from '../../bench/curves/points.js';
import { readResult } from '../../src/sim/load/result.js';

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

  assert.deepEqual(curveOf(runs, paths[0], 'native')[0].p99, { median: 20, low: 10, high: 90, count: 3 });
  assert.match(summaryTable(runs, paths), /\| 100\/s, 20 ms \(best run: ≥ 400\/s\) \|$/);
  assert.equal(curvesChart(runs, paths).match(/>×</g)?.length, 2);
});

test('invalid options are refused before anything runs', () => {
  for (const line of ['--rate 1,000', '--steps 99', '--path none', '--repeats 0', '--path bulk --peers', '--other']) {
    assert.throws(() => readCurveOptions(line.split(' ')), { code: 'INVALID_ARGUMENT' }, line);
  }
});

for (const path of PATHS) {
  test(`the relay ends each task exactly once: ${path.name}`, async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'mete-curves-test-'));
    t.after(() => rmSync(directory, { recursive: true }));

    const plan = {
      path: { ...path, agents: 5, rates: [200] },
      contender: 'relay',
      seed: 1,
      stepMs: 1500,
    };
    const [step] = await runUnderLoad(plan, directory, t.signal);
    assert.equal(step.rate, 200);
    assert.ok(step.p99Ms > 0);

    const { counts, problems, steady } = readResult(join(directory, 'result.json'));
    if (path.work === 'tasks') assert.ok(steady['startupLatencyMs.max'] >= steady['offerLatencyMs.max']);
    assert.ok(counts.ended >= 100);
    assert.deepEqual(problems, []);
  });
}
