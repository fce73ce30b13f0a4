/** A framework states that it waits for one task on a nearly full cluster: the cost of offers that fit. */
import type { HierarchicalAllocator } from '../../../src/allocator/hierarchical-allocator.js';
import type { DemandRequest, Offer } from '../../../src/allocator/model.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { quantitiesFromRecord } from '../../../src/resources/quantities.js';
import { agentId, createEach, frameworkId, MULTI_ROLE, SETUP_METRICS } from '../../harness/cluster.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { ENGINES, problem, us } from '../../harness/problem.js';

/** One agent in so many has room for a task. */
const ROOM = 10;

const DEMAND: readonly DemandRequest[] = [{ resources: quantitiesFromRecord({ cpus: 1, mem: 512 }), count: 1 }];

function addCluster(allocator: HierarchicalAllocator, agents: number, frameworks: number): void {
  for (let i = 0; i < agents; i++) {
    const owner = i % frameworks;
    const resources = parseResources(i % ROOM === 0 ? 'cpus:1;mem:512' : 'cpus:2;mem:1024');
    const used = [{ frameworkId: frameworkId(owner), role: `role${owner}`, resources }];
    allocator.addAgent({ id: agentId(i), total: parseResources('cpus:2;mem:4096'), used });
  }
}

export default problem<{ agents: number; frameworks: number }>({
  name: 'stated-demand',
  title: 'Stated demand: frameworks that wait for one task each',
  shape:
    'Agents of 2 cpus, nine of ten fully used. In turn each framework states that it waits for a task of 1 cpu, and ' +
    'the next allocation offers exactly that. The offer is declined before the next framework has its turn (untimed).',
  parameters: { agents: 'agents of the cluster', frameworks: 'frameworks, each in its own role' },
  metrics: {
    ...SETUP_METRICS,
    task: us('state the demand for a task, and offer what it needs'),
  },
  mainSteps: { task: 'the offer for a task' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 20, frameworks: 5 } }],
    quick: [
      { name: 'small', size: { agents: 300, frameworks: 50 }, contenders: ENGINES },
      { name: 'large', size: { agents: 3000, frameworks: 50 } },
    ],
    default: [
      { name: 'small', size: { agents: 300, frameworks: 200 }, contenders: ENGINES },
      { name: 'large', size: { agents: 3000, frameworks: 200 } },
      { name: 'huge', size: { agents: 15_000, frameworks: 200 }, contenders: ENGINES },
    ],
  },
  contenders: allocatorContenders((run, { agents, frameworks }, make) => {
    const allocator = make();
    run.once('add frameworks', () => {
      for (const i of createEach(frameworks, (at) => at)) {
        const role = `role${i}`;
        const demand = { [role]: [] };
        allocator.addFramework({ id: frameworkId(i), roles: [role], capabilities: MULTI_ROLE, demand });
      }
    });
    run.once('add agents', () => {
      addCluster(allocator, agents, frameworks);
      return allocator.run(0);
    });
    let out: readonly Offer[] = [];
    let turn = 0;
    const state = (): void => {
      const next = turn++ % frameworks;
      allocator.setDemand(frameworkId(next), `role${next}`, DEMAND);
      out = allocator.run(0).offers;
    };
    const recover = (): void => {
      for (const one of out) allocator.recoverResources(one.frameworkId, one.agentId, one.role, one.resources);
    };
    for (let i = 1; i <= 20; i++) {
      state();
      run.reportOffers(`task ${i}`, out);
      recover();
      out = [];
    }
    let others = 0;
    run.repeat(
      'task',
      () => {
        state();
        if (out.length !== 1) others++;
      },
      { before: recover },
    );
    run.report('cycles without exactly one offer', others);
    allocator.close();
  }),
});
