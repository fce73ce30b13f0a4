/** An update leaves an instance with a volume alone while its agent is away, since nothing can replace it there. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ControlledCluster } from './controlled-cluster.js';

const DB = {
  name: 'db',
  command: 'one',
  restart: 'always',
  role: 'db',
  count: 2,
  maxPerAgent: 1,
  volume: { path: 'data', size: '10MB' },
  health: { type: 'command', command: 'true' },
  update: { progressDeadline: '1hrs' },
};

for (const hasFailover of [false, true]) {
  test(`the last healthy instance of a database survives a partition${hasFailover ? ' and a failover' : ''} in an update`, () => {
    // The controller polls the list of agents, so the moment of the partition decides what it learns first.
    for (let delayMs = 0; delayMs < 1000; delayMs += 70) {
      const on = new ControlledCluster(2);
      on.apply(DB);
      on.advance(30_000);
      on.apply({ ...DB, command: 'two', labels: { health: 'never' } });
      on.advance(5000 + delayMs);

      for (const agent of ['a1', 'a2']) on.network.cut(agent, 'master');
      on.advance(10_000);
      if (hasFailover) on.failOver();
      on.advance(delayMs);
      on.network.healAll();
      on.advance(20_000);

      assert.ok(
        on.infos().some(({ command }) => command.value === 'one'),
        `after ${delayMs} ms`,
      );
    }
  });
}
