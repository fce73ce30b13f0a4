/** Plays a stream of jobs on the real master core in virtual time, and measures how long its tasks wait. */
import { chooseEngine } from '../../../src/allocator/native/create-engine.js';
import { createRandom } from '../../../src/base/random.js';
import { flowOptions, type OfferFlow } from '../../../src/daemon/settings/offer-flow.js';
import { HABITS } from '../../../src/sim/workloads/model/habits.js';
import type { OfferBehavior, TaskBatch } from '../../../src/sim/workloads/model/workload.js';
import { Simulation } from '../../../src/sim/workloads/simulation.js';

export type Cluster = {
  readonly agents: number;
  readonly mix: string;
  readonly percent: number;
  readonly jobTasks: number;
  readonly milliCpus: number;
  readonly idleSeconds: number;
  readonly seed: number;
};

type Kind = keyof typeof HABITS;

const AGENT_CPUS = 8;
const MEM_PER_CPU = 1024;
const MEAN_TASK_MS = 30_000;

/** Jobs arrive for this time. The last ones then have `DRAIN_MS` to start. */
const ARRIVALS_MS = 95_000;
const DRAIN_MS = 5000;

function kindsOf(mix: string): Kind[] {
  return mix.split('+').flatMap((part) => {
    const [kind, count] = part.split(':');
    return Array<Kind>(Number(count)).fill(kind as Kind);
  });
}

/** A Poisson stream of jobs, each for a random framework. */
function jobsOf(
  { agents, percent, jobTasks, milliCpus, idleSeconds, seed }: Cluster,
  kinds: readonly Kind[],
): TaskBatch[] {
  const random = createRandom(seed);
  const workers = kinds.flatMap((kind, i) => (kind === 'silent' ? [] : [i]));
  const cpus = milliCpus / 1000;
  const need = { cpus, mem: cpus * MEM_PER_CPU };
  const gapMs = (jobTasks * cpus * MEAN_TASK_MS) / ((percent / 100) * agents * AGENT_CPUS);

  const jobs: TaskBatch[] = [];
  for (let ms = 0; ms < ARRIVALS_MS; ms -= gapMs * Math.log(1 - random.unit())) {
    jobs.push({
      atMs: 1000 * idleSeconds + Math.round(ms),
      framework: random.pick(workers),
      job: jobs.length,
      count: jobTasks,
      need,
      lengthMs: random.whole(0.5 * MEAN_TASK_MS, 1.5 * MEAN_TASK_MS),
    });
  }
  return jobs;
}

/**
 * The wait of each task, in a list for each kind of framework. A task that has not started at the end counts with its
 * wait so far. `behavior` replaces the habits of all frameworks.
 */
export function measureWaits(
  cluster: Cluster,
  offerFlow: OfferFlow,
  behavior?: OfferBehavior,
): { byKind: number[][]; haveAllStarted: boolean } {
  const kinds = kindsOf(cluster.mix);
  const jobs = jobsOf(cluster, kinds);
  const starts = jobs.map((): number[] => []);
  const { master, allocator } = flowOptions({ offerFlow });
  const simulation: Simulation = new Simulation({
    workload: {
      name: 'offer-flow',
      agents: [{ count: cluster.agents, resources: `cpus:${AGENT_CPUS};mem:${AGENT_CPUS * MEM_PER_CPU}` }],
      frameworks: kinds.map((kind, i) => ({
        name: `f${i}`,
        role: `r${i}`,
        behavior: behavior ?? HABITS[kind].behavior,
      })),
      batches: () => jobs,
    },
    seed: cluster.seed,
    runsIdleTime: true,
    master,
    allocator: { ...allocator, engine: chooseEngine('auto').factory },
    stepped(step, { batch }, atMs) {
      if (step === 'running') starts[batch.job]!.push(atMs - simulation.world.startMs);
    },
  });

  const endMs = 1000 * cluster.idleSeconds + ARRIVALS_MS + DRAIN_MS;
  simulation.advance(endMs);

  const waitsOf = ({ job, count, atMs }: TaskBatch): number[] =>
    Array.from({ length: count }, (_, i) => (starts[job]![i] ?? endMs) - atMs);
  const byKind = [...Map.groupBy(jobs, ({ framework }) => kinds[framework]).values()].map((ofKind) =>
    ofKind.flatMap(waitsOf),
  );
  return { byKind, haveAllStarted: jobs.every(({ job, count }) => starts[job]!.length >= count) };
}
