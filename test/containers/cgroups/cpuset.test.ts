/** The CPUs of containers: lists, the files of v1 and v2, and containers in real cgroups. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { findController } from '../../../src/containers/cgroups/cgroup-mounts.js';
import { type Cgroups, openCgroups } from '../../../src/containers/cgroups/cgroups.js';
import { startContainer } from '../../../src/containers/container.js';
import { confine, containsList, type Cpuset, numbersIn } from '../../../src/containers/cgroups/cpuset.js';
import { readMountInfo } from '../../../src/containers/processes/mounts.js';
import { until } from '../../wait.js';
import { NO_CGROUPS } from './no-cgroups.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-cpuset-'));
after(() => rmSync(directory, { recursive: true, force: true }));

const skip = NO_CGROUPS || (findController('cpuset', readMountInfo()) === null && 'no control groups for cpuset here');

test('lists of CPUs have the format of the kernel', () => {
  assert.deepEqual([...(numbersIn('0-2,7') ?? [])], [0, 1, 2, 7]);
  for (const list of ['', '2-1', '1,', 'a', '0-999999', '-1']) assert.equal(numbersIn(list), null, list);
  assert.equal(containsList('0-3', '1,3'), true);
  assert.equal(containsList('0-3', '4'), false);
  assert.equal(containsList('0-3', 'x'), false);
});

/** A directory with the files of a cgroup. */
function fakeGroup(name: string, files: Readonly<Record<string, string>>): string {
  const path = join(directory, name);
  mkdirSync(path, { recursive: true });
  for (const [file, text] of Object.entries(files)) writeFileSync(join(path, `cpuset.${file}`), text);
  return path;
}

test('[C79] in v2 only the cgroup of the agent is written, and nothing means that of its parent', () => {
  fakeGroup('v2', { 'cpus.effective': '0-7\n', 'mems.effective': '0-1\n' });
  const own = fakeGroup('v2/agent', {});
  const written = (cpuset: Cpuset): string[] => {
    confine(own, 2, cpuset);
    return ['cpuset.cpus', 'cpuset.mems'].map((file) => readFileSync(join(own, file), 'utf8'));
  };
  assert.deepEqual(written({ cpus: '2-3', mems: '1' }), ['2-3\n', '1\n']);
  assert.deepEqual(written({}), ['\n', '\n']);
  assert.throws(() => confine(own, 2, { cpus: '6-8' }), {
    code: 'INVALID_ARGUMENT',
    message: /--cpuset-cpus.*6-8.* has 0-7.*use a subset of 0-7/,
  });
});

test('[C78] containers run on the CPUs of the agent, and follow a change of its setting', { skip }, async () => {
  const open = (cpus?: string): Cgroups =>
    openCgroups({
      controllers: ['cpuset'],
      directory: `mete-test-cpuset-${process.pid}/agent`,
      enforcesCpus: false,
      limitsSwap: false,
      cpuset: { cpus },
    });
  const value =
    'grep Cpus_allowed_list /proc/self/status; while [ ! -e go ]; do sleep 0.05; done; ' +
    'grep Cpus_allowed_list /proc/self/status';
  const sandbox = join(directory, 'confined');
  const group = open('0').create('confined', { cpus: 1, memoryBytes: 0 });
  const environment = { PATH: process.env['PATH'] ?? '' };
  const command = { shell: true, value } as const;
  const started = await startContainer({
    containerId: 'confined',
    command,
    directory: sandbox,
    environment,
    user: null,
    group,
  });
  const output = (): string => readFileSync(join(sandbox, 'stdout'), 'utf8');
  await until(() => output() !== '');
  const cgroups = open();
  writeFileSync(join(sandbox, 'go'), '');
  assert.equal(await started.ended, 0);
  const [first, second] = output()
    .split('\n')
    .map((line) => line.split('\t')[1]);
  const { path, version } = findController('cpuset', readMountInfo())!;
  const all = readFileSync(join(path, version === 1 ? 'cpuset.cpus' : 'cpuset.cpus.effective'), 'utf8').trim();
  assert.deepEqual([first, second], ['0', all]);
  cgroups.release();
  assert.equal(existsSync(join(path, `mete-test-cpuset-${process.pid}`)), false);
});
