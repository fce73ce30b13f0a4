/** The output of an array is a result: complete at any count, in pieces, on request in order, and fit for pipes. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { JobView } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';

let ground: Ground;
let cluster: Cluster;
before(async () => {
  ground = await openGround();
  const masterFlags = ['--work-dir', join(ground.directory, 'master')];
  cluster = await startCluster(ground, PORTABLE, { agents: 1, resources: 'cpus:2;mem:1024', masterFlags });
  ground.clientEnvironment['METE_MASTER'] = cluster.master;
});
after(() => ground.close());

const array = (name: string, count: number, script: string, ...flags: string[]) => [
  ...['run', '--name', name, '--count', `${count}`, '--cpus', '0.5', ...flags],
  ...['--', 'sh', '-c', script],
];
const linesOf = (text: string) => text.trimEnd().split('\n');
const numbers = (count: number) => Array.from({ length: count }, (_, i) => `${i}`);
const sorted = (text: string) => linesOf(text).sort((a, b) => Number(a) - Number(b));
const stateOf = async (name: string) => (await cluster.ask<JobView>(`/jobs/${name}`)).state;
const intoHead = (args: string[]) =>
  ground.run(args, { through: ['bash', '-c', '"$@" | head -n 1; echo "${PIPESTATUS[*]}"', 'bash'] });

test('run and logs print every index of an array that is larger than the lists of the master', async () => {
  const count = 1100;
  assert.deepEqual(sorted(await ground.succeed(array('large', count, 'echo $METE_INDEX'))), numbers(count));
  assert.deepEqual(linesOf(await ground.succeed(['logs', 'large'])), numbers(count));
  assert.deepEqual(linesOf(await ground.succeed(['logs', '-k', 'large'])), numbers(count));
  assert.deepEqual(sorted(await ground.succeed(['logs', '-f', 'large'])), numbers(count));
});

test('each index is printed in one piece, although the indices write in turns', async () => {
  const meet = (name: string) =>
    `touch ${ground.directory}/${name}$METE_INDEX; until [ -e ${ground.directory}/${name}$((1 - METE_INDEX)) ]; do sleep 0.1; done`;
  const lines = 'yes $METE_INDEX | head -n 200000';
  const output = await ground.succeed(array('turns', 2, `${lines}; ${meet('a')}; ${lines}; ${meet('b')}; ${lines}`));

  const [first, second] = ['0\n', '1\n'].map((line) => line.repeat(600_000));
  assert.ok(output === first! + second || output === second! + first, `${output.length} bytes`);
});

test('--keep-order concatenates the unchanged pieces by index, also if the first one ends last', async () => {
  const mark = join(ground.directory, 'last');
  const script = `case $METE_INDEX in 0) until [ -e ${mark} ]; do sleep 0.1; done;; 9) touch ${mark};; esac
    printf $METE_INDEX`;
  assert.equal(await ground.succeed(array('ordered', 10, script, '--keep-order')), '0123456789');
});

test('the result has only the last run of an index, and a failed index fails the command', async () => {
  const mark = join(ground.directory, 'tried');
  const script = `case $METE_INDEX in
    0) [ -e ${mark} ] || { touch ${mark}; echo half; exit 1; }; echo whole;;
    1) echo broken >&2; exit 3;; esac`;
  const { code, stdout, stderr } = await ground.run(array('retried', 2, script, '--retries', '1'));
  assert.deepEqual([code, stdout, stderr.match(/^broken$/gm)], [1, 'whole\n', ['broken']]);
});

test('a closed pipe stops the job, and the status is that of SIGPIPE', async () => {
  const pieces = await intoHead(array('cut', 5000, 'yes | head -n 100000'));
  assert.equal(pieces.stdout, 'y\n141 0\n');
  await waitFor('the stop', async () => (await stateOf('cut')) === 'STOPPED');

  const lines = await intoHead(array('endless', 2, 'while seq 20000; do sleep 0.1; done', '--line-buffer'));
  assert.equal(lines.stdout, '1\n141 0\n');
  await waitFor('the stop', async () => (await stateOf('endless')) === 'STOPPED');
});

test('a closed pipe ends the job of srun', async () => {
  const { stdout } = await intoHead(['slurm', 'srun', '--mem=32', 'yes']);
  assert.equal(stdout, 'y\n141 0\n');
  const { jobs } = await cluster.ask<{ jobs: JobView[] }>('/jobs');
  assert.equal(jobs.find((job) => job.display_name === 'yes')?.state, 'FAILED');
});

test('a closed pipe ends mete logs -f, and leaves the job running', async () => {
  await ground.succeed(array('watched', 2, 'while seq 20000; do sleep 0.1; done', '--detach'));
  assert.equal((await intoHead(['logs', '-f', 'watched'])).stdout, '1\n141 0\n');
  assert.equal(await stateOf('watched'), 'RUNNING');
  await ground.succeed(['stop', 'watched']);
});
