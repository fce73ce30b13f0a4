/** A batch cycle while all resources are offered and nothing has changed: the base cost of a cycle. */
import { allocatorContenders } from '../../harness/contenders.js';
import { INTERVAL_MS, SETUP_METRICS } from '../../harness/cluster.js';
import { addCluster } from '../../harness/declining.js';
import { ENGINES, problem, us } from '../../harness/problem.js';

export default problem<{ agents: number; frameworks: number }>({
  name: 'idle-cycle',
  title: 'Idle cycle: everything is offered, nothing changed',
  shape: "DeclineOffers' cluster with all resources offered; then batch cycles, one second apart.",
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks, all in role *' },
  metrics: {
    ...SETUP_METRICS,
    cycle: us('one batch cycle'),
  },
  mainSteps: { cycle: 'an idle cycle' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 10, frameworks: 5 } }],
    quick: [
      { name: 'small', size: { agents: 100, frameworks: 20 }, contenders: ENGINES },
      { name: 'large', size: { agents: 5000, frameworks: 20 } },
    ],
    default: [
      { name: 'small', size: { agents: 1000, frameworks: 1000 } },
      { name: 'large', size: { agents: 10_000, frameworks: 1000 } },
      { name: 'huge', size: { agents: 50_000, frameworks: 1000 }, contenders: ENGINES },
    ],
  },
  contenders: allocatorContenders((run, size, make) => {
    const allocator = make();
    addCluster(run, allocator, size);
    let nowMs = 0;
    let offered = 0;
    run.repeat('cycle', () => {
      nowMs += INTERVAL_MS;
      offered += allocator.run(nowMs).offers.length;
    });
    run.report('offers of idle cycles', offered);
    allocator.close();
  }),
});
