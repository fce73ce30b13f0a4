/** Arrays of short commands with real processes: each index looks like a task, and runs once through crashes. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { findLauncher } from '../../src/containers/launch/program.js';
import type { JobView } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';

const native = { skip: findLauncher() === null && 'the native launcher is not built here' };

let ground: Ground;
let cluster: Cluster;
before(async () => {
  ground = await openGround();
  const masterFlags = ['--work-dir', join(ground.directory, 'master')];
  cluster = await startCluster(ground, PORTABLE, { agents: 1, resources: 'cpus:2;mem:1024', masterFlags });
});
after(() => ground.close());

const mete = (...args: string[]): Promise<string> => ground.succeed(args, { env: { METE_MASTER: cluster.master } });
const jobOf = (name: string): Promise<JobView> => cluster.ask<JobView>(`/jobs/${name}`);
const until = (name: string, what: string, holds: (job: JobView) => boolean): Promise<JobView> =>
  waitFor(
    what,
    () =>
      jobOf(name).then(
        (job) => (holds(job) ? job : null),
        () => null,
      ),
    () => jobOf(name),
  );

/** Submits an array whose script begins by recording its index. Returns a function that reads the records. */
async function submit(name: string, count: number, text: string, ...flags: string[]): Promise<() => number[]> {
  const [script, starts] = [join(ground.directory, `${name}.sh`), join(ground.directory, `${name}.starts`)];
  writeFileSync(script, `echo $METE_INDEX >> ${starts}\n${text}\n`);
  await mete('run', '-d', '--name', name, '--count', `${count}`, '--file', script, ...flags, '--', 'sh', `${name}.sh`);
  return () => (existsSync(starts) ? readFileSync(starts, 'utf8').trim().split('\n').map(Number) : []);
}

const sorted = (numbers: number[]): number[] => numbers.sort((a, b) => a - b);
const upTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

test(
  'an index does not begin after its stop was confirmed, also if the index before waits for that',
  native,
  async () => {
    const url = `http://${cluster.master}/jobs/stopping/cancel?indices=$((METE_INDEX + 1))`;
    const stopNext = `if [ $((METE_INDEX % 50)) = 24 ]; then curl -sf -X POST "${url}"; fi`;
    const starts = await submit('stopping', 200, stopNext, '--parallelism', '1');

    await until('stopping', 'its end', ({ state }) => state === 'FAILED');
    assert.deepEqual(
      sorted(starts()),
      upTo(200).filter((index) => index % 50 !== 25),
    );
  },
);

test('the stop of an index on a silent agent is stored, and reported as pending', async () => {
  await submit('silent', 2, 'sleep 600');
  await until('silent', 'its start', ({ running }) => running === 2);
  const cancel = async (index: number) => {
    const response = await cluster.request('alice', `/jobs/silent/cancel?indices=${index}`, {});
    return [response.status, ((await response.json()) as JobView).stop_pending];
  };
  assert.deepEqual(await cancel(0), [200, undefined]);

  const { child } = cluster.agents[0]!.running;
  child.kill('SIGSTOP');
  assert.deepEqual(await cancel(1).finally(() => child.kill('SIGCONT')), [202, '1']);
  await until('silent', 'its end', ({ state }) => state === 'FAILED');
});

test('each index has its status, output, files, kill, retry and history', native, async () => {
  const fixed = join(ground.directory, 'fixed');
  const starts = await submit(
    'each',
    300,
    `echo out $METE_INDEX; echo $METE_INDEX > result
    [ -e ${fixed} ] || case $METE_INDEX in 150) exit 3;; 170) exec sleep 1000;; esac`,
  );
  const { instances } = await until('each', 'all but the long index', (job) => job.succeeded === 298 && job.failed > 0);
  const inRange = instances.find(({ state, task_id: id }) => state === 'SUCCEEDED' && id?.includes('@'));
  const index = inRange?.index ?? assert.fail('no index ran in a range');
  assert.equal(await mete('logs', `each.${index}`), `out ${index}\n`);
  assert.equal(await mete('files', `each.${index}`, 'result'), `${index}\n`);
  assert.match(await mete('why', `each.${index}`, '--json'), new RegExp(`Task each.${index}@.*TASK_FINISHED`));
  assert.equal(instances.find((one) => one.index === 150)?.message, 'Command exited with status 3');
  await until('each', 'the long index', ({ running }) => running === 1);
  assert.equal(await mete('logs', 'each.170'), 'out 170\n');
  await mete('kill', 'each.170');
  await until('each', 'the kill', ({ state }) => state === 'FAILED');
  writeFileSync(fixed, '');
  await mete('retry', 'each');
  await mete('wait', 'each');
  const expected = sorted([...upTo(300), 150, 170]);
  assert.deepEqual(sorted(starts()), expected);
  const rows = (await mete('history', 'each', '--all'))
    .trim()
    .split('\n')
    .slice(1)
    .map((row) => row.split('\t'));
  assert.deepEqual(sorted(rows.map(([, name]) => Number(name!.slice('each.'.length)))), expected);
  await cluster.isIdle();
});

test('an index that is killed early in its range gets the notice in its file, and no other', native, async () => {
  for (const last of [20, 30, 40]) {
    const name = `noticed-${last}`;
    const log = join(ground.directory, `${name}.`);
    const stop = `curl -sf -X POST "http://${cluster.master}/jobs/${name}/stop" > /dev/null`;
    const script = `if [ $METE_INDEX = ${last} ]; then ${stop}; sleep 600; fi`;
    await submit(name, 200, script, '--parallelism', '1', '--stdout', `${log}%a`);

    await until(name, 'its end', ({ state, running }) => state === 'STOPPED' && running === 0);
    const noticed = upTo(last + 1).filter((index) => readFileSync(`${log}${index}`, 'utf8').includes('CANCELLED AT'));
    assert.deepEqual(noticed, [last]);
  }
});

test('only the index that exceeds the timeout fails', native, async () => {
  const starts = await submit('late', 150, '[ $METE_INDEX != 120 ] || exec sleep 1000', '--timeout', '3secs');
  const { instances, succeeded } = await until('late', 'the end', ({ state }) => state === 'FAILED');
  assert.deepEqual([succeeded, instances[0]?.index, sorted(starts())], [149, 120, upTo(150)]);
  assert.match(instances[0]!.message, /time limit/);
  // A lower bound, which no load can break: the report of the range comes later than the start of its last index.
  const { started, ended } = instances[0]!;
  assert.ok(ended! - started! >= 2.95, `it ran from ${started} to ${ended}`);
});

test('each index runs once through crashes of the master, the agent and the command host', native, async () => {
  const count = 3000;
  const starts = await submit('crash', count, 'echo $METE_INDEX');
  const progress = (least: number): Promise<unknown> => waitFor(`${least} starts`, () => starts().length >= least);
  await progress(300);
  await cluster.restartMaster();
  await progress(1000);
  const agent = cluster.agents[0]!;
  agent.running.child.kill('SIGKILL');
  await agent.running.ended;
  await cluster.restart(agent);
  await progress(1800);
  const host = ground.processes().find(({ command }) => command.endsWith(' executor'));
  if (host !== undefined) process.kill(host.pid, 'SIGKILL');
  const { succeeded } = await until('crash', 'the end', ({ state }) => state === 'SUCCEEDED' || state === 'FAILED');
  assert.deepEqual([succeeded, sorted(starts())], [count, upTo(count)]);
  // The master no longer lists this index.
  assert.equal(await mete('logs', 'crash.1500'), '1500\n');
});

test('mete job says why an array has no ranges', async () => {
  await mete('run', '-d', '--name', 'held', '--count', '200', '--hold', '--no-requeue', '--', 'true');
  assert.match(await mete('job', 'held'), /^Ranges\W+not used: requeue is false$/m);
  await mete('stop', 'held');
});

test('large files run in ranges, and no index sees the change of another', native, async () => {
  writeFileSync(join(ground.directory, 'large'), Buffer.alloc(300_000));
  const script = 'echo $(wc -c < large) $MESOS_TASK_ID; [ $((METE_INDEX % 20)) != 19 ] || echo more >> large';
  const output = await mete('run', '--name', 'large', '--count', '200', '--file', 'large', '--', 'sh', '-c', script);

  assert.equal(output.match(/^300000 /gm)?.length, 200);
  assert.match(output, /@/);
  assert.equal((await mete('files', 'large.118', 'large')).length, 300_000);
  assert.equal((await mete('files', 'large.119', 'large')).length, 300_005);
});
