/** The engine's families follow the changes of agents, although only the changed agents are read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SizeGroups } from '../../src/allocator/agents/size-groups.js';
import { HierarchicalAllocator } from '../../src/allocator/hierarchical-allocator.js';
import { times } from './competitors.js';
import { ENGINES } from './engines.js';
import { res } from './fixtures.js';
import { Decisions } from './model/decisions.js';

const TOTALS = [
  'cpus:8;mem:8000',
  'cpus:8;mem:32000',
  'cpus:8;mem:32007',
  'cpus:4;mem:64000',
  'cpus:32;mem:128000',
  'cpus:8;mem:8000;gpus:1',
].map((text) => res(text));

function allocatorWith(t, engine, agents: number) {
  const allocator = new HierarchicalAllocator({ engine });
  t.after(() => allocator.close());
  allocator.addAgents({ ids: times(agents, (at) => `a${at}`), total: TOTALS[1] });
  allocator.addFramework({ id: 'f', roles: ['r'], capabilities: ['GPU_RESOURCES'], demand: { r: [] } });
  return allocator;
}

/** The agents that three tasks get in a loaded cluster. Their offers are then taken back. */
function agentsFor(allocator, mem: number) {
  const backlog = { resources: { cpus: 1, disk: 1 }, count: 100_000 };
  allocator.setDemand('f', 'r', [{ resources: { cpus: 4, mem }, count: 3 }, backlog]);
  const { offers } = allocator.allocate(0);
  for (const { agentId, resources } of offers) allocator.recoverResources('f', agentId, 'r', resources);
  allocator.setDemand('f', 'r', []);
  return offers.map(({ agentId }) => agentId);
}

test('after the first cycle with stated demand, only the agents that have changed are counted', (t) => {
  const update = t.mock.method(SizeGroups.prototype, 'update');
  const allocator = allocatorWith(t, ENGINES[0].factory, 1000);
  agentsFor(allocator, 8000);

  allocator.addAgent({ id: 'new', total: TOTALS[0] });
  allocator.updateAgent('a7', { total: TOTALS[3] });
  allocator.removeAgent('a9');
  agentsFor(allocator, 8000);

  assert.deepEqual(
    update.mock.calls.map(({ result }) => result.length),
    [1000, 3],
  );
});

for (const { name, factory } of ENGINES) {
  test(`after any changes of agents, tasks go where they would in a fork, which counts all agents (${name})`, (t) => {
    for (let seed = 1; seed <= 10; seed++) {
      const decide = new Decisions(seed);
      const allocator = allocatorWith(t, factory, 3);

      for (let step = 0; step < 40; step++) {
        const ids = allocator.list().agents;
        const total = decide.pick(TOTALS);
        const change = ids.length < 3 ? 'add' : decide.pick(['add', 'remove', 'update']);
        if (change === 'add') allocator.addAgent({ id: `n${step}`, total });
        else if (change === 'remove') allocator.removeAgent(decide.pick(ids));
        else allocator.updateAgent(decide.pick(ids), { total });
        if (decide.below(3) === 0) continue;

        const fork = allocator.fork();
        const mem = decide.pick([4000, 16_000, 60_000]);
        assert.deepEqual(agentsFor(allocator, mem), agentsFor(fork, mem), `seed ${seed}, step ${step}`);
        fork.close();
      }
    }
  });
}
