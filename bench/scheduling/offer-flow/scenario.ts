/** How long tasks wait on busy clusters with many frameworks: under mete's flow of offers, Mesos', and stated demand. */
import type { OfferFlow } from '../../../src/daemon/settings/offer-flow.js';
import { HABITS } from '../../../src/sim/workloads/model/habits.js';
import { DEFAULT_BEHAVIOR, type OfferBehavior } from '../../../src/sim/workloads/model/workload.js';
import { type Benchmark, type Case, ms, problem } from '../../harness/problem.js';
import { type Cluster, measureWaits } from './waits.js';

const PROMPT = 'plain:10+filtering:5+spreading:5+slow:3+reviving:2';

const PART = `(${Object.keys(HABITS).join('|')}):[1-9]\\d{0,4}`;

/** A mix needs a framework that has work. */
const MIX = new RegExp(`^(?!(silent:\\d+\\+?)+$)${PART}(\\+${PART})*$`);

function cluster(
  name: string,
  agents: number,
  mix: string,
  percent: number,
  more: Partial<Cluster> = {},
): Case<Cluster> {
  return { name, size: { agents, mix, percent, jobTasks: 10, milliCpus: 2000, idleSeconds: 5, seed: 1, ...more } };
}

const SMALL_POOLS = cluster('small-pools', 100, `${PROMPT}+pooling:2`, 70, { jobTasks: 3 });

function mean(values: readonly number[]): number {
  return values.reduce((a, b) => a + b, 0) / values.length;
}

function under(offerFlow: OfferFlow, behavior?: OfferBehavior): Benchmark<Cluster> {
  return (run, size) => {
    const { byKind, haveAllStarted } = run.once('simulation', () => measureWaits(size, offerFlow, behavior));
    const waits = byKind.flat().sort((a, b) => a - b);

    run.addSample('mean wait', mean(waits));
    run.addSample('median wait', waits[waits.length >> 1]!);
    run.addSample('p99 wait', waits[Math.floor(0.99 * waits.length)]!);
    run.addSample('worst kind', Math.max(...byKind.map(mean)));
    if (!haveAllStarted) run.lowerBounds.add('mean wait').add('p99 wait').add('worst kind');
    run.report('tasks', waits.length);
  };
}

export default problem<Cluster>({
  name: 'offer-flow',
  title: "Waits of tasks under mete's flow of offers, and under Mesos'",
  shape:
    'The real master core in virtual time, with agents of 8 cpus. For 95 s, frameworks with the habits of real ones ' +
    'get jobs whose tasks take 15 to 45 s. A task that has not started 5 s later counts with its wait so far.',
  parameters: {
    agents: 'agents of the cluster',
    mix: 'frameworks, each in its own role, as plain:10+pooling:2 (docs/tools/habits.md)',
    percent: 'the part of all cpus that the tasks want',
    jobTasks: 'tasks of a job',
    milliCpus: 'cpus of a task, in thousandths',
    idleSeconds: 'time before the first job',
    seed: 'random seed',
  },
  patterns: { mix: MIX },
  metrics: {
    'mean wait': ms('virtual time from the submission of a task until it runs'),
    'median wait': ms('the median of that time'),
    'p99 wait': ms('its 99th percentile'),
    'worst kind': ms('its mean for the kind of framework that waits longest'),
    simulation: ms('real time for master, agents and frameworks'),
  },
  mainSteps: { 'mean wait': 'starting an average task' },
  compared: ['mete-flow', 'mesos-flow'],
  scales: {
    tiny: [cluster('small-pools', 5, 'plain:2+pooling:1', 50, { jobTasks: 2 })],
    quick: [SMALL_POOLS],
    default: [
      cluster('few', 3000, 'plain:10', 2, { jobTasks: 1 }),
      cluster('many', 3000, 'plain:300', 2, { jobTasks: 1 }),
      cluster('crowd', 20, 'plain:200', 30, { jobTasks: 1, milliCpus: 500 }),
      cluster('bursts', 3000, 'plain:30', 30, { jobTasks: 100, milliCpus: 8000 }),
      cluster('busy', 1200, PROMPT, 70),
      cluster('pools', 1200, `${PROMPT}+pooling:2`, 70),
      SMALL_POOLS,
      cluster('one-pool', 300, 'plain:3+pooling:1', 50),
      cluster('morning', 300, `${PROMPT}+pooling:1`, 50, { idleSeconds: 90 }),
      cluster('forgotten', 300, `${PROMPT}+silent:1`, 70),
      cluster('gathering', 100, `${PROMPT}+gathering:3+pooling:1`, 80, { jobTasks: 4 }),
      cluster('full', 100, 'plain:3+slow:3+pooling:3', 120, { jobTasks: 3 }),
    ],
  },
  contenders: {
    'mete-flow': under('mete'),
    'mesos-flow': under('mesos'),
    demand: under('mete', { ...DEFAULT_BEHAVIOR, refuseSeconds: 0, statesDemand: true }),
  },
});
