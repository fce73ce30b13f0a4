/** Agents with thousands of reservations: each change of one must not compute with all of them for each of them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SHORT_LIST } from '../../../src/agent/core/checkpointed-resources.js';
import { applyCheckpointed } from '../../../src/agent/core/resource-operations.js';
import { totalWith } from '../../../src/master/core/agents/agents.js';
import type { Resource } from '../../../src/protocol/messages/common.js';
import type { AgentEvent } from '../../../src/protocol/messages/messages.js';
import { encodeCheckpoint } from '../../../src/protocol/stored/checkpoint.js';
import { resourcesFromMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { Resources } from '../../../src/resources/resources.js';
import { Checkpointed } from './checkpointed.js';
import { AGENT, only, sent } from './harness.js';

function reservation(team: number): Resource {
  return { name: 'cpus', type: 'SCALAR', scalar: 1, reservations: [{ type: 'DYNAMIC', role: `team${team}` }] };
}

test('all reservations of an agent are applied in one step', (t) => {
  const messages = Array.from({ length: 300 }, (_, i) => reservation(i));
  const reserved = resourcesFromMessages(messages);
  const plus = t.mock.method(Resources.prototype, 'plus');
  for (const apply of [applyCheckpointed, totalWith]) {
    plus.mock.resetCalls();
    const total = apply(parseResources('cpus:301'), reserved);
    assert.equal(plus.mock.callCount(), 1);
    assert.equal(total.lots.length, 301);
    assert.ok(total.contains(reserved) && total.contains(parseResources('cpus:1')));
    assert.throws(() => apply(parseResources('cpus:299'), reserved), { code: 'NOT_AVAILABLE' });
  }
});

test('a change of many reservations is one small record, which survives a restart', () => {
  let agent = Checkpointed.start({ resources: parseResources('cpus:1000') });
  const apply = (type: 'RESERVE' | 'UNRESERVE', ...teams: number[]): { key: string; size: number }[] => {
    const list = { resources: teams.map(reservation) };
    const operation = type === 'RESERVE' ? { type, reserve: list } : { type, unreserve: list };
    agent.take();
    agent.fromMaster({ type: 'APPLY_OPERATION', operation });
    return only(agent.take(), 'Checkpoint').map(({ key, record }) => {
      return { key, size: record === null ? 0 : encodeCheckpoint(record).length };
    });
  };
  const teams = Array.from({ length: 2 * SHORT_LIST }, (_, i) => i);
  const [whole] = apply('RESERVE', ...teams.slice(0, SHORT_LIST));
  assert.equal(whole?.key, 'resources.info', 'earlier releases can read it');
  apply('RESERVE', ...teams.slice(SHORT_LIST));
  const restarted = (): void => {
    const before = agent.state;
    agent = agent.restart({ resources: parseResources('cpus:1000') });
    assert.deepEqual(agent.state.checkpointedResources, before.checkpointedResources);
    assert.ok(agent.state.totalResources.equals(before.totalResources));
    agent.reregister();
  };
  restarted();
  for (const [type, team] of [
    ['RESERVE', 500],
    ['UNRESERVE', 3],
    ['RESERVE', 3],
    ['RESERVE', 3],
  ] as const) {
    const [record, ...more] = apply(type, team);
    assert.deepEqual(more, []);
    assert.ok(record!.size < whole.size / 20, `${record!.key} has ${record!.size} bytes`);
    restarted();
  }
  const sizes = Array.from({ length: 3 * SHORT_LIST }, (_, i) => apply('RESERVE', 600 + i)).flat();
  const total = sizes.reduce((sum, { size }) => sum + size, 0);
  assert.ok(total < 20 * whole.size, 'the whole list is written rarely');
  restarted();
  apply('UNRESERVE', ...teams, 500, ...Array.from({ length: 3 * SHORT_LIST - 1 }, (_, i) => 600 + i));
  assert.deepEqual(
    [...agent.disk.keys()].filter((key) => key.startsWith('resources')),
    ['resources.info'],
  );
  restarted();
});

test('after the loss of a change, the next one writes all reservations', () => {
  const config = { resources: parseResources('cpus:1000') };
  const agent = Checkpointed.start(config);
  const reserve = (on: Checkpointed, teams: readonly number[]): void => {
    on.fromMaster({
      type: 'APPLY_OPERATION',
      operation: { type: 'RESERVE', reserve: { resources: teams.map(reservation) } },
    });
    on.take();
  };
  for (let team = 0; team < SHORT_LIST + 4; team++) reserve(agent, [team]);
  const changes = [...agent.disk.keys()].filter((key) => key.startsWith('resources.changes/'));
  assert.equal(changes.length, 4);
  agent.disk.delete(changes[1]!);
  const restarted = agent.restart(config);
  restarted.reregister();
  reserve(restarted, [500]);
  const { checkpointedResources } = restarted.state;
  assert.equal(checkpointedResources.lots.length, SHORT_LIST + 2);
  assert.deepEqual(restarted.restart(config).state.checkpointedResources, checkpointedResources);
});

test('an agent whose resources differ from those of the master registers again to get them', () => {
  const agent = Checkpointed.start({ resources: parseResources('cpus:2') });
  const resources = [reservation(1)];
  const unreserve: AgentEvent = { type: 'APPLY_OPERATION', operation: { type: 'UNRESERVE', unreserve: { resources } } };
  agent.fromMaster(unreserve);
  agent.take();
  agent.advance(2_000, 'register');
  assert.equal(sent(agent.take(), 'REREGISTER_AGENT').length, 1);
  agent.fromMaster({ type: 'AGENT_REREGISTERED', agentId: AGENT, masterId: 'M', totalPingTimeoutSeconds: 75 });
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [reservation(1), reservation(2)] });
  agent.fromMaster(unreserve);
  assert.ok(agent.state.checkpointedResources.equals(resourcesFromMessages([reservation(2)])));
});
