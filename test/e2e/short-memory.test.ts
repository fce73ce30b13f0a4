/** An agent without isolation on a machine that runs short of memory. A cgroup of the real kernel is the machine. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIB } from '../../src/base/size.js';
import { openCgroups } from '../../src/containers/cgroups/cgroups.js';
import { NO_CGROUPS } from '../containers/cgroups/no-cgroups.js';
import { PORTABLE, startCluster } from './cluster.js';
import { endOf, openGround, type Running, waitFor } from './ground.js';

/** Takes the MB of its argument, says so, and stays. */
const HOLD = `globalThis.kept = Buffer.alloc(process.argv[1] * 2 ** 20, 1); console.log('held'); setInterval(() => {}, 1000)`;
const GROW = `const kept = []; setInterval(() => kept.push(Buffer.alloc(2 ** 22, 1)), 20)`;

test('when memory is short, the task that exceeds its stated amount ends', { skip: NO_CGROUPS }, async (t) => {
  const ground = await openGround();
  const rules = { enforcesCpus: false, limitsSwap: true };
  const cgroups = openCgroups({ controllers: ['memory'], directory: `mete-test-${process.pid}`, ...rules });
  const machine = cgroups.create('machine', { cpus: 1, memoryBytes: 1850 * MIB });
  t.after(async () => {
    await ground.close().finally(() => machine.close());
    cgroups.release();
  });
  const cluster = await startCluster(ground, PORTABLE, { agents: 0, resources: 'cpus:8;mem:1850' });
  const agent = await cluster.addAgent([], {
    through: ['sh', '-c', 'echo $$ > "$0" && exec "$@"', machine.entrances[0]!],
  });

  const start = (flags: readonly string[], ...program: string[]): Running =>
    ground.start(['run', '--master', cluster.master, ...flags, '--', process.execPath, '-e', ...program]);
  const hold = async (flags: readonly string[], mb: number): Promise<Running> => {
    const running = start(flags, HOLD, String(mb));
    await waitFor(
      'the memory to be taken',
      () => running.output.stdout === 'held\n',
      () => running.output,
    );
    return running;
  };
  // The kernel would kill the first. The next two exceed only a default, and the last exceeds its amount by little.
  const neighbours = [
    await hold(['--name', 'honest', '--mem', '500'], 400),
    await hold(['--name', 'database', '--retries', '0'], 380),
    // 0.7.0 wrote the default amount into its jobs, as this flag does.
    await hold(['--name', 'former', '--retries', '0', '--mem', '128'], 380),
    await hold(['--name', 'modest', '--mem', '32'], 70),
  ];

  const { code, stderr } = await endOf(start(['--mem', '32'], GROW), 'the growing task');
  assert.notEqual(code, 0);
  assert.match(stderr, /Memory limit exceeded: Requested: 64MB .* while its machine ran short of memory/);
  const { frameworks } = await cluster.state();
  assert.deepEqual(
    frameworks.flatMap(({ tasks }) => tasks.map(({ state }) => state)),
    neighbours.map(() => 'TASK_RUNNING'),
  );

  for (const { child } of neighbours) child.kill('SIGINT');
  await Promise.all(neighbours.map((running) => endOf(running, 'a neighbour')));
  agent.running.child.kill('SIGUSR1');
  await endOf(agent.running, 'the agent');
});
