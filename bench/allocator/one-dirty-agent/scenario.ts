/** A batch cycle while one of very many agents has free resources: the cost of a single change. */
import type { Offer } from '../../../src/allocator/model.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { INTERVAL_MS, recoverAll, SETUP_METRICS } from '../../harness/cluster.js';
import { addCluster } from '../../harness/declining.js';
import { ENGINES, problem, us } from '../../harness/problem.js';

export default problem<{ agents: number; frameworks: number }>({
  name: 'one-dirty-agent',
  title: 'One dirty agent: one declined offer',
  shape:
    "DeclineOffers' cluster with all resources offered. Before each cycle one offer is declined without a filter " +
    '(untimed); the cycle offers it to the framework with the lowest share.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks, all in role *' },
  metrics: {
    ...SETUP_METRICS,
    cycle: us('one batch cycle'),
  },
  mainSteps: { cycle: 'a cycle after one decline' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 10, frameworks: 5 } }],
    // One quick run may end before V8 has compiled the cycle.
    quick: [
      { name: 'small', size: { agents: 100, frameworks: 20 }, contenders: ENGINES, repeats: 5 },
      { name: 'large', size: { agents: 1000, frameworks: 20 }, repeats: 5 },
    ],
    default: [
      { name: 'small', size: { agents: 1000, frameworks: 1000 } },
      { name: 'large', size: { agents: 10_000, frameworks: 1000 } },
      { name: 'huge', size: { agents: 50_000, frameworks: 1000 }, contenders: ENGINES },
    ],
  },
  contenders: allocatorContenders((run, size, make) => {
    const allocator = make();
    let out: readonly Offer[] = addCluster(run, allocator, size).slice(0, 1);
    let nowMs = 0;
    const recoverOffers = (): void => recoverAll(allocator, out, null);
    const cycle = (): void => {
      nowMs += INTERVAL_MS;
      out = allocator.run(nowMs).offers;
    };
    for (let i = 1; i <= 20; i++) {
      recoverOffers();
      cycle();
      run.reportOffers(`change ${i}`, out);
    }
    let others = 0;
    run.repeat(
      'cycle',
      () => {
        cycle();
        if (out.length !== 1) others++;
      },
      { before: recoverOffers },
    );
    run.report('cycles without exactly one offer', others);
    allocator.close();
  }),
});
