/** How agents learn of operations on their resources. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resources, World } from './harness.js';

const reservation = { type: 'DYNAMIC', role: 'dev' } as const;
const CPU = { ...resources('cpus:1')[0]!, reservations: [reservation] };

test('an agent gets the operation, not all its reservations', () => {
  const world = new World();
  const agent = world.agent('cpus:4');
  agent.take();
  world.operator({ type: 'RESERVE_RESOURCES', agentId: agent.id, resources: [CPU] });
  const reserve = { resources: [CPU], source: [] };
  const operation = { type: 'APPLY_OPERATION', operation: { type: 'RESERVE', reserve } } as const;
  assert.deepEqual(agent.take(), [operation]);
});
