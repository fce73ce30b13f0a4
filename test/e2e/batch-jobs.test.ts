/** Batch jobs with the real program: directories, output files, scripts, signals, and the records of ended jobs. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import type { JobRecord, JobRecordsJson } from '../../src/protocol/job-records.js';
import type { JobSummary, JobView } from '../../src/protocol/job-responses.js';
import type { JobSpec } from '../../src/protocol/messages/job.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { endOf, type Ground, openGround, PROGRAM, waitFor } from './ground.js';
import { forEachSetup, sharedDirectory } from './setups.js';

const PREEMPTING = ['--preemption', '--preemption-wait', '1s', '--preemption-notice', '0s'];

forEachSetup((setup) => {
  let ground: Ground;
  let cluster: Cluster;

  before(async () => {
    ground = await openGround();
    const masterFlags = ['--work-dir', mkdtempSync(join(ground.directory, 'master-')), ...PREEMPTING];
    cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, masterFlags });
  });
  after(() => ground.close());

  async function mete(command: string, args: readonly string[], env: Record<string, string> = {}): Promise<string> {
    const running = ground.start([command, '--master', cluster.master, ...args], { env });
    const { code, stdout, stderr } = await endOf(running, `mete ${command}`);
    assert.equal(code, 0, stderr);
    return stdout.trim();
  }

  async function json<T>(path: string, body?: object): Promise<T> {
    const response = await cluster.request('alice', path, body);
    const text = await response.text();
    assert.equal(response.status, 200, text);
    return JSON.parse(text) as T;
  }

  async function submit(spec: Partial<JobSpec>): Promise<number> {
    return (await json<JobSummary>('/jobs', { role: setup.role, resources: { cpus: 0.1, mem: 64 }, ...spec })).number!;
  }

  const records = async (query: string): Promise<readonly JobRecord[]> =>
    (await json<JobRecordsJson>(`/history/jobs?${query}`)).jobs;

  async function ended(number: number): Promise<JobRecord> {
    await waitFor(`the end of job ${number}`, async () => (await records(`number=${number}&active`)).length === 0);
    return (await records(`number=${number}`))[0]!;
  }

  const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '');
  const written = (path: string, text: string): Promise<unknown> =>
    waitFor(`${text} in ${path}`, () => textOf(path).includes(text));

  test('a script runs in a directory with the variables of its caller, and writes to files of its user', async () => {
    const directory = sharedDirectory(ground);
    const script = join(directory, 'job.sh');
    writeFileSync(script, '#!/usr/bin/env bash\necho "$PWD $1 $RUN $(greet) $METE_INDEX"; id -u >&2\n');
    const env = { 'BASH_FUNC_greet%%': '() { echo hello\n}', METE_INDEX: '99' };
    const flags = ['--chdir', directory, '--inherit-env', '--indices', '7,20', '--display-name', "it's $(x)"];
    const output = ['--stdout', '%x-%3a.log', '--env-pattern', 'RUN=%A+%j'];
    await mete('run', [...flags, ...output, '--script', '--', script, 'a b'], env);
    const { number, name } = (await records(`name=${encodeURIComponent("it's $(x)")}`))[0]!;
    for (const [i, index] of ['007', '020'].entries()) {
      const path = join(directory, `it's $(x)-${index}.log`);
      const line = `${directory} a b ${number}+${number + i} hello ${Number(index)}`;
      assert.equal(textOf(path), `${line}\n${statSync(path).uid}\n`);
    }
    assert.equal((await json<JobView>(`/jobs/${number}`)).name, name);
    assert.ok(!JSON.stringify([await cluster.state(), await records('')]).includes('echo hello'));
    if (setup.name === 'open') return;
    const seen = await (await cluster.request('bob', `/jobs/${name}`)).text();
    assert.doesNotMatch(seen, /echo hello|id -u/);
    for (const verb of ['requeue', 'hold', 'release', 'signal?signal=KILL']) {
      assert.ok([403, 404].includes((await cluster.request('bob', `/jobs/${number}/${verb}`, {})).status), verb);
    }
  });

  test('mete release continues after jobs that it cannot release, and names each of them', async () => {
    const [over, held] = [await submit({ command: 'true' }), await submit({ command: 'true', hold: true })];
    await ended(over);
    const running = ground.start(['release', '--master', cluster.master, String(over), 'no-such-job', String(held)]);
    const { code, stderr } = await endOf(running, 'mete release');
    assert.equal(code, 64);
    assert.match(stderr, /has ended[^]*no-such-job/);
    assert.equal((await ended(held)).instances[0]!.state, 'SUCCEEDED');
  });

  test('a directory or file that cannot be used is a named reason, unlike an exit code of the command', async () => {
    const directory = sharedDirectory(ground);
    mkdirSync(join(directory, 'closed'), 0o700);
    const end = async (spec: Partial<JobSpec>): Promise<string> => {
      const { state, cause, exit_code: code, message } = (await ended(await submit(spec))).instances[0]!;
      return `${state} ${cause} ${code}: ${message.replaceAll(directory, 'DIR').replace(hostname(), 'HOST')}`;
    };
    writeFileSync(join(directory, 'logs'), '');
    const blocked = await end({ command: 'true', chdir: directory, stdout: 'logs/out' });
    assert.match(blocked, /^FAILED setup null: Cannot write stdout to logs\/out as user \S+ on HOST: (Dir|Not a dir)/);
    await end({ command: 'echo ran', chdir: directory, indices: '27', stdout: 'new/%b/out-%r' });
    assert.equal(textOf(join(directory, 'new/7/out-0')), 'ran\n');
    const absent = await end({ args: ['true'], chdir: join(directory, 'gone') });
    assert.match(absent, /^FAILED setup null: Cannot enter the working directory DIR\/gone .*: No such directory$/);
    const own = await end({ command: 'exit 125', chdir: directory });
    assert.equal(own, 'FAILED null 125: Command exited with status 125');
    if (setup.name === 'open') return;
    assert.match(await end({ command: 'true', stderr: `${directory}/closed/err` }), /stderr .*Permission denied$/);
  });

  test('the indices of a range have their own files and numbers, and their own reason to fail', async () => {
    const directory = sharedDirectory(ground);
    writeFileSync(join(directory, '1250'), 'This index can have no directory.');
    const spec = { script: 'echo $ID', envPatterns: { ID: '%j' }, chdir: directory, stdout: '%a/out' };
    const { number, instances } = await ended(await submit({ ...spec, indices: '1000-1299', duration: '1hrs' }));
    const failed = instances.filter(({ state }) => state !== 'SUCCEEDED').map(({ index, cause }) => [index, cause]);
    assert.deepEqual([instances.length, failed], [300, [[1250, 'setup']]]);
    for (const { index } of instances.filter(({ cause }) => cause === null)) {
      assert.equal(textOf(join(directory, String(index), 'out')), `${number + index - 1000}\n`);
    }
  });

  test('signals reach the command or its steps, on request and before the time limit', async () => {
    const directory = sharedDirectory(ground);
    const loop = (who: string): string =>
      `trap "echo ${who} USR1" USR1; trap "echo ${who} USR2" USR2; echo ${who} runs; while :; do sleep 9 & wait; done`;
    const script = `METE_STEP=0 sh -c '${loop('step')}' & ${loop('main')}`;
    const out = join(directory, 'out');
    const number = await submit({ script, stdout: out });
    await Promise.all([written(out, 'main runs'), written(out, 'step runs')]);
    await waitFor('its status', async () => (await records(`number=${number}`))[0]!.state === 'RUNNING');
    await mete('signal', ['usr1', String(number)]);
    await json(`/jobs/${number}/signal?signal=USR2&target=steps`, {});
    await Promise.all([written(out, 'main USR1'), written(out, 'step USR2')]);
    assert.doesNotMatch(textOf(out), /main USR2|step USR1/);
    await json(`/jobs/${number}/signal?signal=KILL&target=all`, {});
    assert.equal((await ended(number)).instances[0]!.signal, 9);

    const warning = { signal: 'USR1', before: '1hrs' } as const;
    const saving = 'trap "exit 3" USR1; while :; do sleep 9 & wait; done';
    const warned = await ended(await submit({ script: saving, timeout: '3603secs', warning }));
    assert.equal(warned.instances[0]!.exit_code, 3);
  });

  test('sbatch and srun create the directories of their output, and sbatch warns of unknown patterns', async () => {
    const directory = sharedDirectory(ground);
    const step = `'${process.execPath}' '${PROGRAM}' slurm srun -o steps/%b-%r echo step`;
    const options = ['-W', '-D', directory, '-a', '12', '--mem', '64', '-o', 'logs/%b-%r-%q'];
    const env = { METE_MASTER: cluster.master, METE_ROLE: setup.role };

    const running = ground.start(['slurm', 'sbatch', ...options, '--wrap', `echo job; ${step}`], { env });
    const { code, stderr } = await endOf(running, 'sbatch');

    assert.equal(code, 0, stderr + textOf(join(directory, 'logs/2-0-%q')));
    assert.match(stderr, /warning: "%q" has no meaning in a file name/);
    assert.equal(textOf(join(directory, 'logs/2-0-%q')), 'job\n');
    assert.equal(textOf(join(directory, 'steps/2-0')), 'step\n');
  });

  test('scontrol update changes the time limit of a running job, which does not start again', async () => {
    const out = join(sharedDirectory(ground), 'out');
    const number = await submit({ command: 'echo start; sleep 600', stdout: out, append: true, duration: '1hrs' });
    const update = (limit: string): Promise<{ code: number | null; stderr: string }> => {
      const words = ['slurm', 'scontrol', 'update', `JobId=${number}`, limit];
      return endOf(ground.start(words, { env: { METE_MASTER: cluster.master } }), 'scontrol');
    };
    await written(out, 'start');

    assert.equal((await update('TimeLimit=+30')).code, 0);
    assert.equal((await records(`number=${number}`))[0]!.time_limit, 5400);
    assert.match((await update('TimeLimit-=2:00:00')).stderr, /no time would be left/);
    assert.match((await update('Partition=other')).stderr, /only TimeLimit, Nice, .* can change/);

    await json(`/jobs/${number}/duration`, { duration: '1secs' });
    const record = await ended(number);
    assert.equal(record.instances[0]!.cause, 'timeout');
    assert.match(textOf(out), /^start\nmete: \*{3} JOB \d+ ON \S+ CANCELLED AT \S+ DUE TO TIME LIMIT \*{3}\n$/);
    assert.match((await update('TimeLimit=10')).stderr, /it has ended/);
  });

  test('a service keeps the output of its crashed runs in its file', async () => {
    const out = join(sharedDirectory(ground), 'out');
    await submit({ name: 'crashing', restart: 'always', command: 'echo "start $METE_RESTARTS"; exit 1', stdout: out });
    await waitFor('a restart', () => /start [1-9]/.test(textOf(out)));
    await mete('delete', ['crashing']);
    assert.match(textOf(out), /^start 0\nstart 1\n/);
  });

  test('a requeued job appends to its output, and is found by number and name after its deletion', async () => {
    const out = join(sharedDirectory(ground), 'out');
    const command = 'echo start $METE_RESTARTS; [ $METE_RESTARTS = 1 ] || sleep 600';
    const number = await submit({ command, stdout: out, append: true, hold: true, displayName: 'twice' });
    assert.equal((await records('active&name=twice'))[0]!.waits_for, 'release');
    await mete('release', ['twice']);
    await written(out, 'start 0');
    await mete('requeue', [String(number)]);
    const record = await ended(number);
    assert.equal(record.state, 'SUCCEEDED');
    assert.match(textOf(out), /^start 0\nmete: \*{3} JOB \d+ ON \S+ CANCELLED AT \S+ \*{3}\nstart 1\n$/);
    await json(`/jobs/${number}/delete`, {});
    await cluster.restartMaster();
    await waitFor('the leader', async () => (await cluster.request('alice', '/jobs')).status === 200);
    for (const query of [`number=${number}`, 'name=twice', `since=${record.ended}`]) {
      assert.deepEqual(await records(query), [record]);
    }
    assert.deepEqual(await records('name=twice&user=other'), []);
    assert.equal((await cluster.request('alice', '/history/jobs?nmae=twice')).status, 400);
    assert.equal(await submit({ command: 'true' }), number + 1);
  });

  test('a preempted job is warned before SIGTERM, and is restarted later', async () => {
    const out = join(sharedDirectory(ground), 'out');
    const script = 'trap "echo saved; exit 1" USR2; echo start; [ $METE_RESTARTS = 1 ] && exit; sleep 600 & wait';
    const whole = { exclusive: true, stdout: out, append: true };
    const number = await submit({ ...whole, script, warning: { signal: 'USR2' } });
    await written(out, 'start');
    await submit({ ...whole, command: 'echo urgent', priority: 10 });
    assert.equal((await ended(number)).state, 'SUCCEEDED');
    assert.match(textOf(out), /^start\nsaved\nurgent\nmete: this job was preempted, and starts again at \S+\nstart\n$/);
  });

  test('the output of a preempted job says so, in its file or in its sandbox', async () => {
    const out = join(sharedDirectory(ground), 'out');
    const victim = { exclusive: true, requeue: false };
    const urgent = { exclusive: true, command: 'true', priority: 10 };

    await submit({ ...victim, stdout: out, command: 'echo first; sleep 600' });
    await written(out, 'first');
    await ended(await submit(urgent));
    assert.match(textOf(out), /CANCELLED AT \S+ DUE TO PREEMPTION/);

    await submit({ ...victim, command: `echo $MESOS_SANDBOX second > ${out}; sleep 600` });
    await written(out, 'second');
    await ended(await submit(urgent));
    assert.match(textOf(join(textOf(out).split(' ')[0]!, 'stderr')), /^mete: this task was preempted at /);
  });

  test('a gang with firstOnly ends with its first instance, and the steps of the others get SIGTERM', async () => {
    const out = join(sharedDirectory(ground), 'out');
    const command = `echo $METE_INDEX; until grep -q step ${out}; do sleep 0.1; done`;
    const spec = { gang: true, firstOnly: true, count: 2, command, stdout: out, append: true, killTimeout: '1mins' };
    const number = await submit(spec);
    await written(out, '0');
    await waitFor('its holder', async () => (await records(`number=${number}`))[0]!.instances[1]?.state === 'RUNNING');
    const step = `exec >>${out}; trap 'sleep 0.5; echo done; exit' TERM; echo step; sleep 600 & wait`;
    await mete('exec', [`${number}.1`, '--', 'env', 'METE_STEP=0', 'sh', '-c', step]).catch(() => undefined);
    assert.deepEqual([(await ended(number)).state, textOf(out)], ['SUCCEEDED', '0\nstep\ndone\n']);
  });
});
