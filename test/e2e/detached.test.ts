/** Detached jobs: a driver on the cluster carries them on when `mete run --detach` has returned. */
import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { type Cluster, FAST, PORTABLE, startCluster } from './cluster.js';
import { type Ground, NOVEL, openGround, waitFor } from './ground.js';

const KIND = FAST.missing === false ? FAST : PORTABLE;
const SECRET = 'known to frameworks only';

const JOB = `
import { defineModule } from 'mete';
const failing = (to) => {
  throw new Error(\`no piece may end at \${to}\`);
};
export default defineModule({
  name: 'sum',
  needs: { cpus: 0.5, memMb: 32 },
  options: { broken: { type: 'flag', default: false, about: 'fail' } },
  split: () => ({ units: 100, unit: 'numbers', piece: (from, to) => ({ from, to }) }),
  run: ({ from, to }, { options }) => (options.broken ? failing(to) : ((to - from) * (from + to - 1)) / 2),
  merge: (a, b) => a + b,
});
`;

/** `hasJobs`: otherwise the master has `--no-jobs`, so `mete` launches the drivers itself. */
function defineTests(hasJobs: boolean): void {
  let ground: Ground;
  let cluster: Cluster;
  let access: string[];
  before(async () => {
    ground = await openGround();
    const write = (name: string, content: unknown): string => {
      const path = join(ground.directory, name);
      writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o600 });
      return path;
    };
    const credential = { principal: 'jobs', secret: SECRET };
    cluster = await startCluster(ground, KIND, {
      resources: 'cpus:2;mem:1024;disk:100;ports:[31000-31000]',
      masterFlags: [
        '--credentials',
        write('all', { credentials: [credential] }),
        '--authenticate-frameworks',
        '--operators=jobs',
        ...(hasJobs ? [] : ['--no-jobs']),
      ],
    });
    access = ['--master', cluster.master, '--credential', write('own', credential)];
    write('sum.mjs', JOB);
    // The master removes a framework five seconds after it has left.
    const wait = 'await new Promise((resolve) => setTimeout(resolve, 8000))';
    write('slow.mjs', JOB.replace('merge:', `finish: async (sum) => { ${wait}; return sum; },\n  merge:`));
  });
  after(() => ground.close());

  const mete = (...args: string[]): Promise<string> => ground.succeed([...args, ...access]);
  const detach = async (command: string, ...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await ground.run([command, '--detach', ...access, ...args]);
    assert.equal(code, 0, stderr);
    assert.match(stdout, hasJobs ? /^[\w-]+\n$/ : /^[\w-]+-\d{4}-driver\n$/);
    assert.equal(stderr.includes('does not start again if its machine is lost'), !hasJobs, stderr);
    if (hasJobs) assert.equal((await cluster.ask<{ name: string }>(`/jobs/${stdout.trim()}`)).name, stdout.trim());
    return stdout.trim();
  };
  const stateOf = async (id: string): Promise<string> => {
    const { state, statuses } = JSON.parse(await mete('status', hasJobs ? `${id}.0` : id, '--json')) as {
      state: string;
      statuses: { state: string }[];
    };
    assert.equal(statuses.at(-1)?.state, state);
    return state;
  };

  const testOfJobs = (title: string, run: () => Promise<void>): void => void (hasJobs && test(title, run));
  const testOfDrivers = (title: string, run: () => Promise<void>): void => void (hasJobs || test(title, run));

  const withPort = (...args: string[]): Promise<string> =>
    detach('execute', '--resources', 'cpus:0.1;mem:32;ports:[31000-31000]', ...args);

  testOfDrivers('a command with a driver: its output, its exit status, and no trace of the secret', async () => {
    const id = await withPort('--command', 'echo "hello world"; exit 3');
    const { code, stdout: log } = await ground.run(['logs', '--follow', id, ...access]);
    assert.equal(code, 3);
    assert.match(log, /TASK_RUNNING[^]*^hello world$[^]*TASK_FAILED, .*exited with status 3/m);
    await cluster.isIdle();
    assert.equal(await stateOf(id), 'TASK_FAILED');
    assert.match(await mete('status', id), /^Reason +Command exited with status 3/m);
    for (const { workDir } of cluster.agents) {
      const names = readdirSync(workDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
      for (const { parentPath, name } of names) {
        assert.notEqual(name, 'job.json');
        assert.ok(!readFileSync(join(parentPath, name), 'latin1').includes(SECRET), `${parentPath}/${name}`);
      }
    }
  });

  testOfJobs('a command is a job of the master', async () => {
    const id = await detach('execute', '--env', 'NAME=world', '--command', 'echo "hello $NAME"');
    assert.equal(await mete('logs', '-f', id), 'hello world\n');
  });

  testOfJobs('a module is a job of the master with a credential of the agents', async () => {
    const id = await detach('run', '--env', `METE_CREDENTIAL=${access.at(-1)!}`, join(ground.directory, 'sum.mjs'));
    assert.equal(await mete('logs', '-f', id), '4950\n');
  });

  testOfJobs('a job has numbered ports, and stores no credential', async () => {
    const id = await withPort('--command', 'sleep 86408');
    const { tasks } = await waitFor('the task', async () => {
      const { frameworks } = await cluster.state();
      return frameworks.find((framework) => framework.tasks.some((task) => task.id.startsWith(id)));
    });
    assert.match(JSON.stringify(tasks), /"ports":"\[31000-31000\]"/);

    const sum = await detach('run', join(ground.directory, 'sum.mjs'));
    assert.equal(await mete('logs', '-f', sum), '4950\n');
    assert.ok(!(await mete('job', sum, '--json')).includes(SECRET));
    await mete('stop', id);
  });

  testOfJobs('--out of a job that mete waits for is a file of this machine', async () => {
    mkdirSync(join(ground.directory, 'results'));
    await mete('run', '--retries', '1', '--out', 'results/sum.txt', './sum.mjs');
    assert.equal(readFileSync(join(ground.directory, 'results/sum.txt'), 'utf8'), '4950\n');

    const id = await detach('run', '--out', 'other/sum.txt', './sum.mjs');
    await mete('wait', id);
    assert.equal(await mete('files', id, 'other/sum.txt'), '4950\n');
  });

  testOfJobs('a module takes many inputs, which may be gone when it starts', async () => {
    const folder = join(ground.directory, 'texts');
    mkdirSync(folder);
    for (let i = 0; i < 300; i++) writeFileSync(join(folder, `${i}.txt`), 'word '.repeat(1000));

    const id = await detach('run', '--hold', 'wordcount', '--input', 'texts');
    rmSync(folder, { recursive: true });
    await mete('release', id);
    await mete('wait', id);
    assert.equal(await mete('logs', id), 'word\t300000\n');
  });

  test('a program with its arguments runs without a shell', async () => {
    const id = await detach('run', '--', 'printf', '%s|', 'two words', '*');
    assert.equal(await mete('logs', '-f', id), 'two words|*|');
  });

  test('a job: its module and inputs are copied, its result stays in the sandbox', async () => {
    const counts = await detach('run', '--out', 'counts.tsv', 'wordcount', '--input', NOVEL, '--top', '1');
    const sum = await detach('run', join(ground.directory, 'sum.mjs'));
    assert.equal(await mete('logs', '-f', sum), '4950\n');
    assert.match(await mete('logs', '-f', counts), /^the\t\d+\n$/);
    assert.match(await mete('files', counts, 'counts.tsv'), /^the\t\d+\nand\t/);
    await cluster.isIdle();
    assert.equal(await stateOf(counts), 'TASK_FINISHED');
  });

  test('a job may take its time for the result, and needs no work', async () => {
    const slow = await detach('run', join(ground.directory, 'slow.mjs'));
    writeFileSync(join(ground.directory, 'empty.txt'), '');
    const empty = await detach('run', 'wordcount', '--out', 'none.tsv', '--input', join(ground.directory, 'empty.txt'));
    assert.equal(await mete('logs', '-f', slow), '4950\n');
    await cluster.isIdle();
    assert.deepEqual([await stateOf(slow), await stateOf(empty)], ['TASK_FINISHED', 'TASK_FINISHED']);
    assert.equal(await mete('files', empty, 'none.tsv'), '');
  });

  test('a failed job names the lines of its sources', async () => {
    const id = await detach('run', join(ground.directory, 'sum.mjs'), '--broken');
    const { code, stdout: log } = await ground.run(['logs', '-f', '--stderr', id, ...access]);
    assert.equal(code, 1);
    assert.match(log, /no piece may end at[^]*sum\.mjs:4/);
    assert.equal(await stateOf(id), 'TASK_FAILED');
  });

  test('the driver of a module accepts a constraint, and enforces the time limit', async () => {
    const { slaves } = JSON.parse(await mete('agents', '--json')) as { slaves: { hostname: string }[] };
    const flags = ['--constraint', `hostname=${slaves[0]!.hostname}`, '--timeout', '300ms'];
    const ofMaster = ['--env', `METE_CREDENTIAL=${access.at(-1)!}`];
    for (const more of hasJobs ? [[], ofMaster] : [[]]) {
      const id = await detach('run', ...flags, ...more, 'pi', '--points', '100000000000', '--tasks', '1');
      const { code, stdout: log } = await ground.run(['logs', '-f', '--stderr', id, ...access]);
      assert.equal(code, 1);
      assert.match(log, /pi failed: it exceeded its time limit \(--timeout\)/);
    }
    await cluster.isIdle();
  });

  test('errors in a job and its options are reported before it is launched', async () => {
    const run = (...args: string[]): ReturnType<Ground['run']> => ground.run(['run', '--detach', ...access, ...args]);
    const [unknown, input] = [await run('pi', '--dots', '5'), await run('wordcount')];
    const local = await run('--local', 'pi');
    assert.deepEqual([unknown.code, input.code, local.code], [64, 64, 64]);
    assert.match(unknown.stderr, /--dots .*unknown option of this module/);
    assert.match(input.stderr, /input: it is missing/);
    assert.match(local.stderr, /--local true: it does not apply with --detach/);
  });

  testOfDrivers('mete kill of a driver ends the whole job', async () => {
    const id = await withPort('--name', 'sleeper', '--command', 'sleep 86407');
    await waitFor('the command', async () => /TASK_RUNNING/.test(await mete('logs', id)));
    assert.match(await mete('kill', id), /^killed task .*-driver \(driver of mete execute sleeper\): TASK_KILLED$/m);
    await cluster.isIdle();
    assert.match(await mete('status', 'sleeper'), /^State +TASK_KILLED$/m);
  });

  test('the driver uses resources that are reserved for its role', async () => {
    const { slaves } = JSON.parse(await mete('agents', '--json')) as { slaves: { id: string }[] };
    for (const { id } of slaves) await mete('reserve', 'add', id, 'eng', 'cpus:2;mem:1024');
    const driver = await withPort('--role', 'eng', '--command', 'echo reserved');
    assert.match(await mete('logs', '-f', driver), /^reserved$/m);
    await cluster.isIdle();
    for (const { id } of slaves) await mete('reserve', 'remove', id, 'eng');
  });

  testOfDrivers('without its driver a job ends after the failover timeout', async () => {
    const id = await detach('run', '--failover-timeout', '1secs', 'pi', '--points', '100000000000', '--tasks', '2');
    await waitFor('tasks', async () => /^1\t.*TASK_RUNNING/m.test(await mete('tasks')));
    const driver = ground.processes().find(({ command }) => command.endsWith(' driver'));
    process.kill(driver!.pid, 'SIGKILL');
    await cluster.isIdle();
    assert.equal(await stateOf(id), 'TASK_FAILED');
    assert.match(await mete('status', id), /^Reason +Command terminated with signal Killed/m);
  });
}

describe('detached jobs', { timeout: 900_000 }, () => defineTests(true));
describe('detached work on a master with --no-jobs', { timeout: 900_000 }, () => defineTests(false));
