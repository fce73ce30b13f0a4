/** Whose jobs Slurm's commands concern, and what they say after a restore. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { openGround, waitFor } from '../../e2e/ground.js';
import { runTool } from '../../mesos-clients/real/client.js';
import { backUp, flagsOfNode, startForSlurm } from './cluster.js';

const skip = (process.platform !== 'linux' || process.getuid?.() !== 0) && 'the answers are those for root on Linux';

/** `flagsIn` returns the flags of the master for the directory of the test. */
async function open(context: TestContext, flagsIn: (directory: string) => string[], hosts?: string[]) {
  const ground = await openGround();
  context.after(() => ground.close());
  const cluster = await startForSlurm(ground, flagsIn(ground.directory), hosts);

  async function shell(line: string): Promise<string> {
    const { code, stdout, stderr } = await runTool('bash', ['-ec', line], {
      cwd: ground.directory,
      env: cluster.env,
      limitMs: 120_000,
    });
    assert.equal(code, 0, stderr);
    return stdout.trim();
  }
  const states = () => shell('sacct -a -XnP -o JobID,JobName,State | xargs');
  const reach = (expected: string) => waitFor(expected, async () => (await states()) === expected, states);
  return { cluster, shell, states, reach };
}

test(
  'after a restore, the history alone knows what has ended, and a lost job can be cancelled',
  { skip },
  async (context) => {
    const { cluster, shell, states, reach } = await open(context, (directory) => [
      '--history-dir',
      join(directory, 'history'),
      '--max-reported-tasks',
      '0',
    ]);
    await shell(`sbatch -H -J again --wrap '[ ! -e fail ]'; sbatch -H -J follower -d afterok:1 --wrap true
    sbatch -H -J wide -N 2 --wrap 'echo >> runs'; sbatch -H -J unwanted --wrap true; scontrol release 1`);
    await reach('1|again|COMPLETED 2|follower|PENDING 3|wide|PENDING 4|unwanted|PENDING');
    const restore = await backUp(cluster);

    await shell(`touch fail; scontrol requeue 1; scontrol release 3; scancel 4
    sbatch -J ended --wrap true; sbatch -J running -a 7 --wrap 'sleep 600'; sbatch -H -J waiting --wrap true`);
    const known = '1|again|FAILED 2|follower|PENDING 3|wide|COMPLETED 4|unwanted|CANCELLED 5|ended|COMPLETED';
    await reach(`${known} 6_7|running|RUNNING 7|waiting|PENDING`);

    const ofWide = await cluster.ask<{ tasks: { state: string }[] }>('/history/tasks?job=3');
    assert.deepEqual(
      ofWide.tasks.map(({ state }) => state),
      ['TASK_FINISHED', 'TASK_FINISHED'],
    );

    // A master that is terminated writes its history first.
    process.kill(cluster.ground.processes().find(({ command }) => / master /.test(command))!.pid);
    await waitFor(
      'the master to end',
      () => !cluster.ground.processes().some(({ command }) => / master /.test(command)),
    );
    await restore();
    assert.match(await states(), /^1\|again\|FAILED /);
    await reach(`${known} 6_7|running|RUNNING 7|waiting|FAILED`);
    assert.match(await shell('! scontrol requeue 6 2>&1'), /a restore has lost its script; submit it again/);

    await shell('scontrol release 2; scancel 6');
    await reach(`${known} 6_7|running|CANCELLED 7|waiting|FAILED`);
    assert.equal(await shell('squeue -h -o %r; wc -l < runs'), 'DependencyNeverSatisfied\n1');
    assert.ok(Number(await shell('sbatch --parsable -H --wrap true')) > 1_000_000);
  },
);

test('a job that a restore has lost with the history has failed, by number and by name', { skip }, async (context) => {
  const { cluster, shell } = await open(context, () => []);
  await shell('sbatch -H -J flow --wrap true');
  const restore = await backUp(cluster);
  await shell('sbatch -H -J flow --wrap true; sbatch -H -J other -a 1-2 --wrap true');

  await restore();
  const sacct = (filter: string) => shell(`sacct -XnP -o JobID,State ${filter} | xargs`);
  await waitFor('the failure', async () => (await sacct('-j 2')) === '2|FAILED');
  assert.equal(await sacct('--name flow'), '1|PENDING 2|FAILED');
  assert.equal(await sacct('-j 3_2,999999999'), '3_2|FAILED');
  assert.match(await shell('scontrol show job 2'), /JobState=FAILED Reason=LostInRestore/);
  assert.match((await cluster.ask<{ message: string }>('/jobs/2')).message, /a restore has lost this job/);
});

test(
  'the filters of scancel select the jobs of a colleague only by name, or for an operator',
  { skip },
  async (context) => {
    const names = ['ann', 'bob', 'eve', 'ops'];
    const flagsIn = (directory: string): string[] => {
      const write = (name: string, text: string) => writeFileSync(join(directory, name), text, { mode: 0o600 });
      for (const name of names) write(name, `${name} secret`);
      write('all.json', JSON.stringify({ credentials: names.map((principal) => ({ principal, secret: 'secret' })) }));
      write(
        'acls.json',
        JSON.stringify({ permissive: true, operators: ['ops'], teams: { lab: { members: ['ann', 'bob', 'eve'] } } }),
      );
      return ['--credentials', 'all.json', '--acls', 'acls.json', '--authenticate-http-readwrite'];
    };
    const { shell } = await open(context, flagsIn, ['127.0.0.1']);
    await shell('for name in ann bob eve; do METE_CREDENTIAL=$name sbatch -A lab -H -J $name --wrap true; done');

    const leftAfter = (name: string, filter: string) =>
      shell(`export METE_CREDENTIAL=${name}; scancel ${filter}; squeue -h -o %j | xargs`);
    assert.equal(await leftAfter('ops', '--me'), 'ann bob eve');
    assert.equal(await leftAfter('ann', '-t PENDING'), 'bob eve');
    assert.equal(await leftAfter('ann', '-u bob'), 'eve');
    assert.equal(await leftAfter('ops', '-t PENDING'), '');
  },
);

test('an agent with --no-switch-user runs the jobs of users that it does not have', { skip }, async (context) => {
  const { cluster, shell } = await open(context, () => [], []);
  await cluster.addAgent([...flagsOfNode('127.0.0.1'), '--no-switch-user']);
  await waitFor('the agent', async () => (await cluster.state()).activated_slaves === 1);

  assert.equal(await shell("METE_USER=visitor sbatch -QW -o out --wrap 'id -un; srun id -un'; cat out"), 'root\nroot');
  await shell('for name in ann bob; do METE_USER=$name sbatch -H -J $name --wrap true; done');
  assert.equal(await shell('METE_USER=ann scancel -t PENDING; squeue -h -o %j'), 'bob');
});
