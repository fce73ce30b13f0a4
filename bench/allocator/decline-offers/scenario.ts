/**
 * DeclineOffers: all offers are declined with a long filter in every round. Before round r each agent has r + 1
 * filters, so a cycle must skip more and more frameworks.
 */
import { addCluster, DECLINE_METRICS, declineRounds } from '../../harness/declining.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { ENGINES, problem } from '../../harness/problem.js';
import { objectsContender } from './objects.js';

export default problem<{ agents: number; frameworks: number; rounds: number }>({
  name: 'decline-offers',
  title: 'DeclineOffers: every offer is declined for a year',
  shape:
    'Agents of cpus:24; mem:4096; disk:4096; ports, two thirds of cpus in use, 15 single ports left. Each round: ' +
    'all offers are declined (timed separately), then one batch cycle over all agents is timed.',
  parameters: {
    agents: 'agents of the cluster',
    frameworks: 'frameworks, all in role *',
    rounds: 'cycles timed, each after all offers were declined',
  },
  metrics: DECLINE_METRICS,
  mainSteps: { cycle: 'an allocation cycle' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 12, frameworks: 5, rounds: 6 } }],
    quick: [
      { name: 'small', size: { agents: 200, frameworks: 40, rounds: 8 } },
      { name: 'large', size: { agents: 2000, frameworks: 40, rounds: 8 }, contenders: ENGINES },
    ],
    default: [
      { name: 'small', size: { agents: 1000, frameworks: 100, rounds: 39 } },
      { name: 'large', size: { agents: 10_000, frameworks: 1000, rounds: 39 }, contenders: ENGINES },
      { name: 'huge', size: { agents: 50_000, frameworks: 6000, rounds: 12 }, contenders: ENGINES },
    ],
  },
  contenders: {
    ...allocatorContenders((run, size, make) => {
      const allocator = make();
      declineRounds(run, allocator, addCluster(run, allocator, size), size.rounds);
      run.reportCounters(allocator.counters());
      allocator.close();
    }),
    objects: objectsContender,
  },
});
