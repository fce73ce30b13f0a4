/** AllocatorBacklog: every framework revives its offers while all resources are offered. */
import { parseResources } from '../../../src/resources/parse-text.js';
import { agentId, createEach, frameworkId, frameworksIn, SETUP_METRICS } from '../../harness/cluster.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { ENGINES, ms, problem } from '../../harness/problem.js';

const TOTAL = 'cpus:24;mem:4096;disk:4096;ports:[31000-32000]';

export default problem<{ agents: number; frameworks: number }>({
  name: 'allocator-backlog',
  title: 'AllocatorBacklog: every framework revives while all resources are offered',
  shape:
    'Unused agents are added and offered whole. Then every framework revives: once with one run for all of them, as ' +
    'Mesos batches them, and once with a run after each.',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks, all in role *' },
  metrics: {
    ...SETUP_METRICS,
    revive: ms('every framework revives, then one run'),
    'revive each': ms('every framework revives, with a run after each'),
  },
  mainSteps: { revive: 'reviving all frameworks' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 10, frameworks: 5 } }],
    quick: [{ name: 'large', size: { agents: 1000, frameworks: 100 }, repeats: 3, contenders: ENGINES }],
    default: [
      { name: 'small', size: { agents: 1000, frameworks: 1000 }, repeats: 7, contenders: ENGINES },
      { name: 'large', size: { agents: 10_000, frameworks: 1000 }, repeats: 7, contenders: ENGINES },
    ],
  },
  contenders: allocatorContenders((run, size, make) => {
    const allocator = make();
    const frameworks = frameworksIn('*', size.frameworks);
    const agents = createEach(size.agents, (i) => ({ id: agentId(i), total: parseResources(TOTAL) }));
    run.once('add frameworks', () => {
      for (const framework of frameworks) allocator.addFramework(framework);
    });
    const added = run.once('add agents', () => {
      for (const agent of agents) allocator.addAgent(agent);
      return allocator.run(0);
    });
    run.reportOffers('after adding', added.offers);
    const revived = run.once('revive', () => {
      for (let i = 0; i < size.frameworks; i++) allocator.reviveOffers(frameworkId(i));
      return allocator.run(0);
    });
    run.reportOffers('after reviving', revived.offers);
    let offered = 0;
    run.once('revive each', () => {
      for (let i = 0; i < size.frameworks; i++) {
        allocator.reviveOffers(frameworkId(i));
        offered += allocator.run(0).offers.length;
      }
    });
    run.report('offers while each was reviving', offered);
    run.reportCounters(allocator.counters());
    allocator.close();
  }),
});
