/** Operations of operators in the registry, which outlive the master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import type { MachineId } from '../../src/protocol/messages/operator-shapes.js';
import { applyToRegistry, emptyRegistry, type RegistryOperation } from '../../src/protocol/stored/registry.js';
import { restoreRegistry, snapshotRegistry } from '../../src/protocol/stored/registry-snapshot.js';
import type { AgentId } from '../../src/protocol/schema/schema.js';

const id = (name: string): AgentId => name as AgentId;
const machine = (hostname: string): MachineId => ({ hostname, ip: '10.0.0.1' });
const scheduleOf = (names: readonly string[]): RegistryOperation => {
  const windows = [{ machineIds: names.map(machine), unavailability: { startMs: 5 } }];
  return { type: 'UPDATE_MAINTENANCE_SCHEDULE', schedule: names.length === 0 ? {} : { windows } };
};

test('[B20] [B42] machines in a maintenance schedule drain, go down, and leave it when they are up', () => {
  const registry = emptyRegistry();
  const { machines } = registry.maintenance;
  const modes = (): string[] => [...machines.values()].map(({ id: of, mode }) => `${of.hostname} ${mode}`);
  applyToRegistry(registry, scheduleOf(['a', 'b']));
  assert.deepEqual(modes(), ['a DRAINING', 'b DRAINING']);
  applyToRegistry(registry, { type: 'START_MAINTENANCE', machines: [machine('A')] });
  assert.deepEqual(modes(), ['a DOWN', 'b DRAINING'], 'host names are case-insensitive');
  applyToRegistry(registry, scheduleOf(['c', 'a']));
  assert.deepEqual(modes(), ['c DRAINING', 'a DOWN'], 'a machine that is down stays down');
  applyToRegistry(registry, { type: 'STOP_MAINTENANCE', machines: [machine('a')] });
  assert.deepEqual(modes(), ['c DRAINING']);
  assert.deepEqual(registry.maintenance.schedule.windows?.[0]?.machineIds, [machine('c')]);
});

test('[B20] [B38] [B39] [B40] gone, draining and deactivated agents', () => {
  const registry = emptyRegistry();
  const gone = { type: 'MARK_AGENT_GONE', agentId: id('a'), goneTimeMs: 7 } as const;
  assert.equal(applyToRegistry(registry, gone).ok, false, 'the agent is unknown');
  applyToRegistry(registry, { type: 'ADMIT_AGENT', agentInfo: { id: id('a'), hostname: 'h' } });
  applyToRegistry(registry, { type: 'DRAIN_AGENT', agentId: id('a'), config: { markGone: true } });
  assert.ok(registry.deactivated.has(id('a')));
  applyToRegistry(registry, { type: 'MARK_AGENT_DRAINED', agentId: id('a') });
  assert.equal(registry.draining.get(id('a'))?.state, 'DRAINED');
  assert.equal(applyToRegistry(registry, gone).ok, true);
  assert.equal(applyToRegistry(registry, gone).ok, false);
  assert.deepEqual([registry.agents.size, registry.deactivated.size, registry.draining.size], [0, 0, 0]);
  assert.deepEqual(snapshotRegistry(registry), { agents: [], gone: [{ agentId: 'a', goneTimeMs: 7 }] });
});

test('[B20] weights are merged, quotas replaced; an empty quota is removed', () => {
  const registry = emptyRegistry();
  applyToRegistry(registry, {
    type: 'UPDATE_WEIGHTS',
    weights: [
      { role: 'a', weight: 2 },
      { role: 'b', weight: 3 },
    ],
  });
  applyToRegistry(registry, { type: 'UPDATE_WEIGHTS', weights: [{ role: 'a', weight: 4 }] });
  assert.deepEqual(
    [...registry.weights],
    [
      ['a', 4],
      ['b', 3],
    ],
  );
  const config = { role: 'a', limits: { cpus: 0 } };
  applyToRegistry(registry, { type: 'UPDATE_QUOTA', configs: [config] });
  assert.deepEqual([...registry.quotas.values()], [config], 'a limit of zero is a limit');
  applyToRegistry(registry, { type: 'UPDATE_QUOTA', configs: [{ role: 'a', guarantees: { cpus: 0 } }] });
  assert.equal(registry.quotas.size, 0);
});

const agents = fc.constantFrom('a', 'b').map(id);
const hosts = fc.subarray(['x', 'y', 'z']);
const operations: fc.Arbitrary<RegistryOperation> = fc.oneof(
  agents.map((agentId) => ({ type: 'ADMIT_AGENT', agentInfo: { id: agentId, hostname: 'h' } }) as const),
  agents.map((agentId) => ({ type: 'REMOVE_AGENT', agentId }) as const),
  agents.map((agentId) => ({ type: 'MARK_AGENT_GONE', agentId, goneTimeMs: 1 }) as const),
  agents.map((agentId) => ({ type: 'DRAIN_AGENT', agentId, config: { maxGracePeriodMs: 5 } }) as const),
  agents.map((agentId) => ({ type: 'MARK_AGENT_DRAINED', agentId }) as const),
  agents.map((agentId) => ({ type: 'DEACTIVATE_AGENT', agentId }) as const),
  agents.map((agentId) => ({ type: 'REACTIVATE_AGENT', agentId }) as const),
  hosts.map(scheduleOf),
  hosts.map((names) => ({ type: 'START_MAINTENANCE', machines: names.map(machine) }) as const),
  hosts.map((names) => ({ type: 'STOP_MAINTENANCE', machines: names.map(machine) }) as const),
);

test('snapshots restore operations; only known agents can be drained or deactivated', async () => {
  await fc.assert(
    fc.property(fc.array(operations, { maxLength: 30 }), (list) => {
      const registry = emptyRegistry();
      for (const operation of list) applyToRegistry(registry, operation);
      const { agents: known, deactivated, draining } = registry;
      for (const agentId of [...deactivated, ...draining.keys()]) assert.ok(known.has(agentId));
      const stored: unknown = JSON.parse(JSON.stringify(snapshotRegistry(registry)));
      assert.deepEqual(restoreRegistry(stored), registry);
    }),
  );
});
