/** Time and memory of the batch interface from 1,000 to 1,000,000 agents, and rounds of a cluster in use. */
import { DEFAULT_SEED } from '../../../src/sim/in-use/workload.js';
import { addAndRun, type ClusterSize, playRound, prepareCluster, reportRows } from '../../harness/batches.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { IN_USE_METRICS, timeBothWays } from '../../harness/in-use.js';
import { type Case, ENGINES, ms, problem } from '../../harness/problem.js';

/** The most agents that are also played in use, unless the `input` of a case names another number. */
const MAX_AGENTS_IN_USE = 100_000;

function caseOf(name: string, agents: number, repeats: number): Case<ClusterSize> {
  return { name, size: { agents, frameworks: agents / 100 }, repeats, contenders: ENGINES };
}

export default problem<ClusterSize>({
  name: 'growth',
  title: 'Growth: from 1,000 to 1,000,000 agents',
  shape:
    'Partly used agents are added in one batch, with one framework for every 100 agents. In each of three rounds, ' +
    'all offers are declined for a year and a cycle makes new ones. Up to 100,000 agents, cluster-in-use with ' +
    'ports follows, once in each process; its memory does not count.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks, all in role *' },
  metrics: {
    ...IN_USE_METRICS,
    'add agents': ms('add all agents and run the triggered allocation'),
    'first round': ms('decline all offers, which gives each agent its first filter, and run a cycle'),
    'later rounds': ms('the same in the second and third round'),
  },
  mainSteps: { 'later rounds': 'a round of offers' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 12, frameworks: 5 } }],
    quick: [caseOf('small', 200, 3), { ...caseOf('large', 5000, 3), input: 1000 }],
    default: [
      caseOf('small', 1000, 15),
      caseOf('large', 10_000, 7),
      caseOf('huge', 100_000, 3),
      caseOf('million', 1_000_000, 1),
    ],
  },
  contenders: allocatorContenders((run, size, make, maxAgentsInUse = MAX_AGENTS_IN_USE) => {
    const allocator = make();
    const agents = prepareCluster(allocator, size);
    let offers = run.once('add agents', () => addAndRun(allocator, agents));
    for (const metric of ['first round', 'later rounds', 'later rounds']) {
      offers = run.once(metric, () => playRound(allocator, offers));
    }
    reportRows(run, 'last round', offers);
    run.reportCounters(allocator.counters());
    allocator.close();

    if (size.agents > Number(maxAgentsInUse)) return;

    const workload = { ...size, tasks: 'ports', seed: DEFAULT_SEED } as const;
    run.lastSteps = () => timeBothWays(run, make, workload);
  }),
});
