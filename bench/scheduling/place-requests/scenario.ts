/**
 * PlaceRequests: the workload of the benchmark of Apache YuniKorn's scheduler core (BenchmarkScheduling). Two queues
 * with guarantees wait for 10,000 equal tasks; each agent has room for its part of them and one more.
 */
import type { Offer } from '../../../src/allocator/model.js';
import { quantitiesFromRecord } from '../../../src/resources/quantities.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { agentId, createEach, MULTI_ROLE, SETUP_METRICS } from '../../harness/cluster.js';
import { allocatorContenders } from '../../harness/contenders.js';
import { ENGINES, ms, problem } from '../../harness/problem.js';
import { quotaOf } from '../../harness/quotas.js';

const QUEUES = [
  { frameworkId: 'app-1', role: 'a', guarantee: { cpus: 10_000, mem: 100_000 } },
  { frameworkId: 'app-2', role: 'b', guarantee: { cpus: 10_000, mem: 1_000_000 } },
];
const TASK = { cpus: 1, mem: 10 };

/** The quotas are limits too, so they are multiplied for more tasks. */
const TASKS_IN_QUOTAS = 20_000;

/** Number of tasks that a framework launches on an offer. */
function tasksIn({ resources }: Offer): number {
  return resources.scalarQuantities().get('cpus')! / (TASK.cpus * 1000);
}

export default problem<{ agents: number; tasks: number }>({
  name: 'place-requests',
  title: 'PlaceRequests: two frameworks wait for 10,000 tasks',
  shape:
    'Agents with room for their part of the tasks and one more; two roles with quota guarantees. Both frameworks ' +
    'state that they wait for half of the tasks, of cpus:1; mem:10. Cycles run until each task has its resources.',
  parameters: { agents: 'agents of the cluster', tasks: 'tasks of both frameworks' },
  metrics: {
    'add agents': SETUP_METRICS['add agents']!,
    place: ms('from the statement of the demand until the last task has its resources'),
  },
  mainSteps: { place: 'placing all tasks' },
  scales: {
    tiny: [{ name: 'large', size: { agents: 10, tasks: 40 } }],
    quick: [{ name: 'large', size: { agents: 500, tasks: 10_000 }, contenders: ENGINES }],
    default: [
      { name: 'small', size: { agents: 500, tasks: 10_000 }, contenders: ENGINES, repeats: 9 },
      { name: 'large', size: { agents: 5000, tasks: 10_000 }, repeats: 9 },
    ],
  },
  contenders: allocatorContenders((run, { agents, tasks }, make) => {
    const allocator = make();
    const room = Math.floor(tasks / agents) + 1;
    const total = `cpus:${room * TASK.cpus};mem:${room * TASK.mem}`;
    const scale = Math.ceil(tasks / TASKS_IN_QUOTAS);
    for (const { frameworkId: id, role, guarantee } of QUEUES) {
      allocator.updateQuota(role, quotaOf({ cpus: guarantee.cpus * scale, mem: guarantee.mem * scale }));
      allocator.addFramework({ id, roles: [role], capabilities: MULTI_ROLE, demand: { [role]: [] } });
    }
    const options = createEach(agents, (i) => ({ id: agentId(i), total: parseResources(total) }));
    run.once('add agents', () => {
      for (const agent of options) allocator.addAgent(agent);
      return allocator.run(0);
    });
    const placed: Offer[] = [];
    run.once('place', () => {
      for (const [i, { frameworkId, role }] of QUEUES.entries()) {
        const count = Math.floor((tasks + i) / 2);
        if (count > 0) allocator.setDemand(frameworkId, role, [{ resources: quantitiesFromRecord(TASK), count }]);
      }
      let left = tasks;
      for (let atMs = 1; left > 0; atMs++) {
        const { offers } = allocator.run(atMs);
        if (offers.length === 0) throw new Error(`${left} tasks have no resources`);
        for (const offer of offers) left -= tasksIn(offer);
        placed.push(...offers);
      }
    });
    run.reportOffers('placed', placed);
    run.reportCounters(allocator.counters());
    allocator.close();
  }),
});
