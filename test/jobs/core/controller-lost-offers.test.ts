/** A launch is stored before its offer is accepted, and the master may rescind that offer meanwhile. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ControlledCluster } from './controlled-cluster.js';

for (const spec of [{ count: 1 }, { count: 2, gang: true }]) {
  test(`a job that loses its offer during the write starts without a loop of offers: ${JSON.stringify(spec)}`, () => {
    const on = new ControlledCluster(2);
    const { cluster, world } = on;
    const job = () => cluster.jobs!.state.jobs.get('web');
    cluster.callJobs({ type: 'CREATE', spec: { name: 'web', command: 'x', ...spec } });
    while (!job()?.counts.storing) world.step();

    const { agentId } = job()!.instances.get(0)!.task!;
    cluster.restartAgent(cluster.jobs!.state.hostnames.get(agentId)!, 'disk');
    on.advance(1);

    // Another request makes the scheduler run before the write has ended.
    cluster.callJobs({ type: 'CREATE', spec: { name: 'other', command: 'x' } });

    // Offers and declines take no virtual time, so only a limit on the steps would end a loop of them.
    for (let step = 0; step < 2000 && on.launched.length <= spec.count; step++) world.step();
    assert.equal(on.launched.length, spec.count + 1);
  });
}
