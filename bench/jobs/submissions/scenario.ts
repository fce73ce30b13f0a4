/** One more job for a master with a long queue: the work of the job controller, the master and the allocator. */
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { Network } from '../../../src/sim/cluster/network.js';
import { RegistryDisk } from '../../../src/sim/cluster/registry-disk.js';
import { createWorld } from '../../../src/sim/cluster/world.js';
import { workMs } from '../../harness/cpu-clock.js';
import { type Benchmark, problem, us } from '../../harness/problem.js';
import { comparePeers } from '../slurm/compare.js';
import { JobCluster } from './job-cluster.js';

type Size = { waiting: number };

const AGENTS = 20;

/** The timed submissions, and the virtual time between them. Together they span more than a step of the time line. */
const SUBMISSIONS = 500;
const PAUSE_MS = 40;

/** The simulated disk writes the whole registry each time; a real one writes the change. */
class DiscardingDisk extends RegistryDisk {
  override write(expected: number): number {
    return expected + 1;
  }
}

/** All jobs differ in size. Half of them have a duration, and a tenth a constraint. */
function jobOf(number: number): JobSpec {
  return {
    name: `job${number}`,
    command: 'true',
    user: `user${number % 20}`,
    priority: number % 3,
    resources: { cpus: 1 + (number % 7), mem: 100 + number / 8 },
    ...(number % 2 === 0 ? { duration: `${60 + (number % 1000)}mins` } : {}),
    ...(number % 10 === 0 ? { constraints: { hostname: `node${number % AGENTS}` } } : {}),
  };
}

function runWith(engine: 'native' | 'typescript'): Benchmark<Size> {
  return (run, { waiting }) => {
    const world = createWorld();
    const cluster = new JobCluster({
      world,
      network: new Network({ world, delayMs: () => 0, timeoutMs: () => 5000, deliveredOnBreak: () => 0 }),
      engine: createEngineFactory(engine),
      seed: 1,
      disk: new DiscardingDisk(),
      storeMs: () => 1,
      executorFate: () => ({ startMs: 1, bootMs: 1, outcome: 'runs' }),
      jobAnswered: ({ status, message }) => {
        if (status !== 200) throw new Error(message);
      },
      defect: (_name, error) => {
        throw error;
      },
    });
    const submit = (spec: JobSpec, pauseMs: number): void => {
      cluster.callJobs({ type: 'CREATE', spec });
      world.runUntil(world.nowMs + pauseMs);
    };
    for (let i = 0; i < AGENTS; i++) cluster.addAgent(`node${i}`, 'cpus:8;mem:65536');
    world.runUntil(world.nowMs + 5000);
    submit({ name: 'full', command: 'true', count: AGENTS, resources: { cpus: 8 }, duration: '24hrs' }, 1000);
    for (let number = 0; number < waiting; number++) submit(jobOf(number), number % 100 === 0 ? 2 : 0);
    // Jobs that are stopped again compile the code, and leave the queue as long as it is.
    for (let number = waiting; number < waiting + 3 * SUBMISSIONS; number++) {
      submit(jobOf(number), 2);
      cluster.callJobs({ type: 'STOP', name: `job${number}` });
    }
    world.runUntil(world.nowMs + 1000);
    const beforeMs = workMs();
    for (let i = 0; i < SUBMISSIONS; i++) {
      const startMs = performance.now();
      submit(jobOf(waiting + 3 * SUBMISSIONS + i), PAUSE_MS);
      run.addSample('submission', performance.now() - startMs);
    }
    run.addSample('mean', (workMs() - beforeMs) / SUBMISSIONS);
    const queued = [...cluster.jobs!.state.jobs.values()].filter(({ ready }) => ready.size > 0);
    run.reportNames(
      'waiting jobs',
      queued.map(({ stored }) => stored.spec.name),
    );
  };
}

export default problem<Size>({
  name: 'submissions',
  title: 'One more job in a long queue',
  shape:
    'All agents are full. Jobs of 20 users with different sizes, durations, priorities and constraints wait, and 25 ' +
    'more arrive in each second. HTTP and the disk are not included.',
  parameters: { waiting: 'waiting jobs' },
  metrics: { submission: us('a submission'), mean: us('CPU time for each, with the plans between them') },
  mainSteps: { submission: 'one more submission' },
  scales: {
    tiny: [{ name: 'short', size: { waiting: 10 }, contenders: ['typescript'] }],
    quick: [{ name: 'short', size: { waiting: 300 }, contenders: ['typescript'] }],
    default: [
      { name: 'short', size: { waiting: 1000 } },
      { name: 'long', size: { waiting: 50_000 } },
    ],
  },
  contenders: { native: runWith('native'), typescript: runWith('typescript') },
  comparePeers,
});
