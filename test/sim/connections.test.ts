/** Connections of simulated agents: they behave like those of a real agent's driver. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { Cluster } from '../../src/sim/cluster/cluster.js';
import { Network } from '../../src/sim/cluster/network.js';
import { createWorld } from '../../src/sim/cluster/world.js';

test('an agent uses only the last of several concurrent connections, so that no old registration arrives later', () => {
  const world = createWorld();
  const seen: string[] = [];
  const slow = [2000, 1500, 1000];
  const network = new Network({
    world,
    delayMs: (from, to) => (from === 'master' && to === 'a1' ? (slow.shift() ?? 1) : 1),
    timeoutMs: () => 10_000,
    deliveredOnBreak: () => 0,
    watch: {
      opened: (from) => void seen.push(`${from.name} connects`),
      delivered: (from, _to, { type }) => void (from.name === 'a1' && type !== 'PONG' && seen.push(type)),
      closed: (owner, _other, reason) => void seen.push(`${owner.name}: ${reason}`),
    },
  });
  const cluster = new Cluster({
    world,
    network,
    engine: chooseEngine('typescript').factory,
    seed: 1,
    agent: { registrationBackoffMs: 300, registrationBackoffMaxMs: 300 },
    storeMs: () => 1,
    executorFate: () => ({ startMs: 1, bootMs: 1, outcome: 'runs' }),
    defect: (_name, error) => {
      throw error;
    },
  });
  cluster.addAgent('a1', 'cpus:1;mem:64');
  world.runUntil(world.startMs + 10_000);
  const connections = seen.filter((line) => line === 'a1 connects').length;
  assert.ok(connections > 1, 'the agent has tried again before the first connection was open');
  assert.equal(seen.filter((line) => line === 'a1: not wanted').length, connections - 1, seen.join('\n'));
  assert.equal(seen.filter((line) => line === 'REGISTER_AGENT').length, 1);
  assert.equal(cluster.master.state.agents.size, 1);
});
