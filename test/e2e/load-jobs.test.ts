/** Small load tests of jobs, with `mete load` as a process. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { FrameworkFields } from '../../src/protocol/master-responses.js';
import type { JobFigure } from '../../src/sim/load/jobs/job-figures.js';
import { until } from '../wait.js';
import { type Ground, openGround } from './ground.js';
import { resultOf, startMaster } from './load-runs.js';

let ground: Ground;
before(async () => {
  ground = await openGround();
});
after(() => ground.close());

const BACKLOG = ['--job-count', '30', '--task-length', '500ms'];

/** The scenarios of jobs with their flags, the least number of tasks, and a figure that they measure. */
const JOB_CASES: readonly (readonly [string, string[], number, JobFigure?])[] = [
  ['jobs', ['--tasks', '40', '--rate', '100', '--task-length', '100ms', '--warm-up', '0', '--tls'], 40],
  ['job-array', ['--tasks', '200', '--task-length', '100ms'], 200],
  ['job-submit', [...BACKLOG, '--duration', '200ms'], 50],
  ['job-gangs', [...BACKLOG, '--duration', '1secs', '--job-principals'], 34, 'gangsStarted'],
  ['job-services', ['--job-count', '2'], 40, 'servicesUpdateMs'],
  ['job-restart', BACKLOG, 34, 'jobsAnswerMs'],
  ['job-join', BACKLOG, 34, 'joinCpuMs'],
  ['job-reads', BACKLOG, 34, 'whyMs'],
];

for (const [scenario, flags, least, figure] of JOB_CASES) {
  test(`the scenario ${scenario} runs each instance of its jobs once`, async () => {
    const { counts, jobs } = await resultOf(ground, scenario, [scenario, '--agents', '4', ...flags]);
    assert.ok(counts.ended >= least, `${counts.ended} tasks`);
    if (figure !== undefined) assert.equal(typeof jobs?.[figure], 'number');
  });
}

test('an interrupted test of jobs stops its jobs on a master that it has not started', async () => {
  const master = await startMaster(ground, ['--registry', 'memory']);
  const running = ground.start([
    'load',
    'job-backlog',
    '--master',
    master,
    '--agents',
    '2',
    '--job-count',
    '20',
    '--duration',
    '5mins',
  ]);
  await until(() => /steady/.test(running.output.stderr));
  running.child.kill('SIGINT');
  assert.equal((await running.ended).code, 130);
  await until(async () => {
    const { jobs } = (await (await fetch(`http://${master}/jobs`)).json()) as { jobs: { state: string }[] };
    return jobs.length > 20 && jobs.every(({ state }) => ['STOPPED', 'STOPPING', 'SUCCEEDED'].includes(state));
  });
});

const SMALL = ['--agents', '4', '--tasks', '40', '--task-length', '100ms', '--warm-up', '0'];

test('tests of jobs and of the v1 API leave a master ready for the next test; flags for it get a warning', async () => {
  const master = await startMaster(ground, ['--registry', 'memory']);
  await resultOf(ground, 'first-jobs', ['jobs', '--master', master, ...SMALL]);
  await resultOf(ground, 'then-v1', ['--master', master, ...SMALL, '--api', 'json']);
  const { frameworks } = (await (await fetch(`http://${master}/state-summary`)).json()) as {
    frameworks: FrameworkFields[];
  };
  assert.deepEqual(
    frameworks.map(({ name }) => name),
    ['mete jobs'],
  );

  const job = { name: 'waits', command: 'true' };
  const headers = { 'content-type': 'application/json' };
  assert.ok((await fetch(`http://${master}/jobs`, { method: 'POST', headers, body: JSON.stringify(job) })).ok);
  const { stderr } = await ground.run(['load', '--master', master, ...SMALL, '--engine', 'typescript']);
  assert.match(stderr, /warning: --engine applies only to masters that the test starts[^]*it is in use/);
});
