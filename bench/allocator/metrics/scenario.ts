/** Metrics: quotas on very many roles, agents added under them, and a snapshot of all metrics. */
import { parseResources } from '../../../src/resources/parse-text.js';
import { agentId, createEach, frameworkId, MULTI_ROLE } from '../../harness/cluster.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { ENGINES, ms, problem } from '../../harness/problem.js';
import { quotaOf } from '../../harness/quotas.js';

const AGENT = 'cpus:16;mem:2048;disk:1024';
const QUOTA = quotaOf({ cpus: 1, mem: 512, disk: 256 });

export default problem<{ agents: number; roles: number }>({
  name: 'metrics',
  title: 'Metrics: quotas on every role, agents, and a snapshot',
  shape:
    'Roles with quota cpus:1; mem:512; disk:256 and a framework each; unused agents of cpus:16; mem:2048; ' +
    'disk:1024 are added and the allocation is run; then all metrics are collected, written as JSON and read ' +
    'again.',
  parameters: { agents: 'agents of the cluster', roles: 'roles, and frameworks' },
  metrics: {
    'set quotas': ms('set the quota of all roles'),
    'add frameworks': ms('add all frameworks'),
    'add agents': ms('add all agents and run the triggered allocation'),
    snapshot: ms('collect all metrics, write and read them as JSON'),
  },
  mainSteps: { snapshot: 'a snapshot of all metrics' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 8, roles: 5 } }],
    quick: [{ name: 'large', size: { agents: 1000, roles: 100 }, repeats: 3, contenders: ENGINES }],
    default: [
      { name: 'small', size: { agents: 1000, roles: 1000 }, repeats: 5 },
      { name: 'large', size: { agents: 10_000, roles: 1000 }, repeats: 5, contenders: ENGINES },
    ],
  },
  contenders: allocatorContenders((run, size, make) => {
    const allocator = make();
    run.once('set quotas', () => {
      for (let i = 0; i < size.roles; i++) allocator.updateQuota(String(i), QUOTA);
      allocator.counters();
    });
    run.once('add frameworks', () => {
      for (let i = 0; i < size.roles; i++) {
        allocator.addFramework({ id: frameworkId(i), roles: [String(i)], capabilities: MULTI_ROLE });
      }
      allocator.counters();
    });
    const agents = createEach(size.agents, (i) => ({ id: agentId(i), total: parseResources(AGENT) }));
    const { offers } = run.once('add agents', () => {
      for (const agent of agents) allocator.addAgent(agent);
      return allocator.run(0);
    });
    run.reportOffers('after adding', offers);
    const snapshot = run.once('snapshot', () => JSON.stringify(JSON.parse(JSON.stringify(allocator.metrics()))));
    run.report('snapshot', snapshot);
    run.reportCounters(allocator.counters());
    allocator.close();
  }),
});
