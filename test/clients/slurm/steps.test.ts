/** The steps of srun on a real cluster: they survive their agents, and end with their job or their srun. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { endOf, type Ground, openGround, type Running, waitFor } from '../../e2e/ground.js';
import { HOSTS } from './cases.js';
import { flagsOfNode, type SlurmCluster, startForSlurm } from './cluster.js';

const skip = process.platform !== 'linux' && 'the test finds processes in /proc';

/** Prints 1 to 30000, half of it while the file `down` exists, and exits with its rank after the file `go`. */
const COUNTER = `await() { until [ -e $1 ]; do sleep 0.1; done; }
trap 'touch signalled$SLURM_PROCID' USR1
seq 15000; touch up$SLURM_PROCID
await down; seq 15001 30000; touch printed$SLURM_PROCID
await go; exit $SLURM_PROCID`;

/** The signal also kills the current `sleep`. Without `exit 0`, its status could become that of the script. */
const TRAPPER = `trap 'touch signalled$SLURM_PROCID' USR2
touch up$SLURM_PROCID
until [ -e go ]; do sleep 0.1; done
exit 0`;

const SLEEPER = 'touch up$SLURM_PROCID; setsid sleep 3001 & exec sleep 3002';

/** Sends a line to the PMI server, and puts the response in $r. */
const PMI_CLIENT = 'pmi() { echo "cmd=$*" >&$PMI_FD; read -r r <&$PMI_FD; }; pmi init pmi_version=1 pmi_subversion=1';

describe('steps', { skip }, () => {
  let ground: Ground;
  let cluster: SlurmCluster;

  before(async () => {
    ground = await openGround();
    cluster = await startForSlurm(ground);
  });
  after(() => ground.close());

  /** A new directory, in which command lines run. */
  function workplace() {
    const cwd = mkdtempSync(join(ground.directory, 'work-'));
    const start = (line: string): Running =>
      ground.start([], { env: cluster.env, through: ['bash', '-c', `cd '${cwd}'; ${line}`] });

    return {
      start,
      run: (line: string) => endOf(start(line), line),
      write: (name: string, text = '') => writeFileSync(join(cwd, name), text),
      read: (name: string) => readFileSync(join(cwd, name), 'utf8'),
      exist: (...names: string[]) => waitFor(names.join(), () => names.every((name) => existsSync(join(cwd, name)))),
    };
  }

  /** The agents come back at other ports. */
  async function restartAgents(signal: NodeJS.Signals, meanwhile?: () => unknown): Promise<void> {
    const agents = [...cluster.agents];
    for (const { running } of agents) running.child.kill(signal);
    await waitFor('agents to exit', () =>
      agents.every(({ running: { child } }) => (child.exitCode ?? child.signalCode) !== null),
    );

    await meanwhile?.();
    await Promise.all(agents.map((agent) => cluster.restart(agent, flagsOfNode(agent.address.split(':')[0]!))));
  }

  function checkCounted(output: string): void {
    for (const rank of [0, 1]) {
      const lines = output.split('\n').filter((line) => line.startsWith(`${rank}: `));
      assert.ok(lines.length === 30_000 && lines.every((line, i) => line === `${rank}: ${i + 1}`), output.slice(-500));
    }
  }

  const remains = () => ground.processes().filter(({ command }) => /sleep 300\d$|slurm supervise/.test(command));
  const nothingRemains = () => waitFor('the step to end', () => remains().length === 0, remains);

  test('a step in a script survives a restart of all agents, with its output and exit statuses', async () => {
    const place = workplace();
    place.write('count', COUNTER);
    const job = place.start(`sbatch -W -N2 -o out --wrap 'srun -l bash count'`);
    await place.exist('up0', 'up1');

    await restartAgents('SIGTERM', () => {
      place.write('down');
      return place.exist('printed0');
    });
    place.write('go');

    assert.equal((await endOf(job, 'sbatch')).code, 1);
    checkCounted(place.read('out'));
    assert.match(place.read('out'), /task 1: Exited with exit code 1/);
  });

  test('srun outside of a job survives killed agents, and delivers a signal of that time', async () => {
    const place = workplace();
    place.write('count', COUNTER);
    const srun = place.start('exec srun -N2 -l bash count');
    await place.exist('up0', 'up1');

    await restartAgents('SIGKILL', () => {
      srun.child.kill('SIGUSR1');
      place.write('down');
    });
    await place.exist('signalled0', 'signalled1');
    place.write('go');

    const { code, stdout, stderr } = await endOf(srun, 'srun');
    assert.equal(code, 1);
    assert.match(stderr, /task 1: Exited with exit code 1/);
    assert.doesNotMatch(stderr, /lost/);
    checkCounted(stdout);
  });

  test('a signal to the whole job reaches each task, and the step goes on', async () => {
    const place = workplace();
    place.write('trapper', TRAPPER);
    const srun = place.start('exec srun -N2 -J trapper sh trapper');
    await place.exist('up0', 'up1');

    await place.run('scancel -s USR2 -n trapper');
    await place.exist('signalled0', 'signalled1');
    place.write('go');

    const { code, stderr } = await endOf(srun, 'srun');
    assert.equal(code, 0, stderr);
  });

  test('a job that is cancelled after a restart of its agents leaves no process', async () => {
    const place = workplace();
    place.write('sleeper', SLEEPER);
    await place.run(`sbatch -N2 -J sleeper --wrap 'srun sh sleeper'`);
    await place.exist('up0', 'up1');

    await restartAgents('SIGTERM');
    await place.run('scancel -n sleeper');
    await nothingRemains();
  });

  test('when srun is killed, its tasks end and its job fails', async () => {
    const place = workplace();
    place.write('sleeper', SLEEPER);
    const srun = place.start('exec srun -N2 -J orphan sh sleeper');
    await place.exist('up0', 'up1');

    srun.child.kill('SIGKILL');
    await nothingRemains();
    const state = async () => (await place.run('sacct -XnP -o State --name orphan')).stdout;
    await waitFor('the job to fail', async () => (await state()) === 'FAILED\n', state);
  });

  test('when the supervisor of a node is killed, the step fails and its tasks end', async () => {
    const place = workplace();
    place.write('sleeper', SLEEPER);
    const job = place.start(`sbatch -W -N2 -o out --wrap 'srun sh sleeper'`);
    await place.exist('up0', 'up1');

    const supervisor = remains().find(({ command }) => /slurm supervise \d+$/.test(command));
    process.kill(supervisor!.pid, 'SIGKILL');

    assert.equal((await endOf(job, 'sbatch')).code, 1);
    assert.match(place.read('out'), new RegExp(`^srun: error: ${HOSTS[1]}: its tasks are lost`, 'm'));
    await nothingRemains();
  });

  test('the tasks of all nodes share one PMI server', async () => {
    const place = workplace();
    const exchange = 'pmi put key=k$PMI_RANK value=$SLURMD_NODENAME; pmi barrier_in; pmi get key=k$((3 - PMI_RANK))';
    place.write('client', `${PMI_CLIENT}; ${exchange}; echo $PMI_SIZE \${r##*=}; pmi finalize`);

    const { code, stdout, stderr } = await place.run('set -o pipefail; srun -N2 -n4 -l bash client | sort');
    assert.equal(code, 0, stderr);
    assert.equal(stdout, `0: 4 ${HOSTS[1]}\n1: 4 ${HOSTS[1]}\n2: 4 ${HOSTS[0]}\n3: 4 ${HOSTS[0]}\n`, stderr);
  });

  test('a rank that ends without MPI_Finalize kills the ranks of all nodes, and the step fails', async () => {
    const place = workplace();
    place.write('client', `${PMI_CLIENT}; pmi barrier_in; [ $PMI_RANK = 3 ] || exec sleep 3001`);

    const { code, stderr } = await place.run('srun -N2 -n4 bash client');
    assert.equal(code, 1);
    assert.match(stderr, /task 3 has ended without MPI_Finalize/);
    await nothingRemains();
  });

  test('--mpi=none gives no PMI, and --mpi=pmix is refused', async () => {
    const place = workplace();
    assert.equal((await place.run('srun --mpi=none -n2 env | grep -c ^PMI')).stdout, '0\n');

    for (const line of ['srun --mpi=pmix true', 'SLURM_MPI_TYPE=pmix_v5 srun true']) {
      const { code, stderr } = await place.run(line);
      assert.equal(code, 1);
      assert.match(stderr, /PMIx with mpirun/);
    }
  });

  test('--pty gives task 0 the terminal, its size and its keys, and shows no other task', async () => {
    const place = workplace();
    place.write(
      'shell',
      `[ $SLURM_PROCID = 0 ] || exec echo other; stty size; touch up; read line; echo "got $line"; exit 3`,
    );
    const keys = 'until [ -e up ]; do sleep 0.1; done; echo keys; until [ -e done ]; do sleep 0.1; done';
    const inTerminal = 'stty rows 31 cols 97; srun -N2 -n3 --pty sh shell; echo status $?; touch done';

    const { stdout } = await place.run(`{ ${keys}; } | script -qec '${inTerminal}' /dev/null`);
    const lines = stdout.split(/\r*\n/).filter((line) => !line.startsWith('srun: '));
    assert.deepEqual(lines, ['31 97', 'keys', 'got keys', 'status 3', '']);
  });

  test('each task gets a large environment', async () => {
    const place = workplace();
    place.write('sum', 'echo $((${#A} + ${#B}))');
    const large = 'A=$(printf %0100000d 0); export A B=$A';

    const { stdout, stderr } = await place.run(`${large}; sbatch -QW -N2 -n8 -o out --wrap 'srun sh sum'; cat out`);
    assert.equal(stdout, '200000\n'.repeat(8), stderr);
  });
});
