/** Operations with feedback: their status is retried until it is acknowledged, across restarts of agent and master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentEffect } from '../../../src/agent/core/events.js';
import { recoverAgent } from '../../../src/agent/core/recovered.js';
import { restoreRun } from '../../../src/agent/core/recovery.js';
import { describeOperations } from '../../../src/agent/core/operator-views.js';
import type { Resource } from '../../../src/protocol/messages/common.js';
import type { OperationId } from '../../../src/protocol/schema/schema.js';
import { AGENT, FRAMEWORK, Harness, sent, uuid } from './harness.js';

const reservations = [{ type: 'DYNAMIC' as const, role: 'dev' }];
const RESERVED: Resource = { name: 'cpus', type: 'SCALAR', scalar: 1, reservations };
const ID = 'op-1' as OperationId;
const operation = { type: 'RESERVE' as const, id: ID, reserve: { resources: [RESERVED] } };
const ASKED = { type: 'APPLY_OPERATION', frameworkId: FRAMEWORK, operation, operationUuid: uuid(5) } as const;

function statesOf(effects: readonly AgentEffect[]): (string | undefined)[] {
  return sent(effects, 'OPERATION_STATUS_UPDATE').map((message) => message.operation.latestStatus.state);
}

test('[B81] [D42] an applied operation is reported, and retried until it is acknowledged', () => {
  const agent = Harness.registered();
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [RESERVED] });
  agent.fromMaster(ASKED);
  agent.fromMaster(ASKED);
  const [message, ...more] = sent(agent.take(), 'OPERATION_STATUS_UPDATE');
  assert.equal(more.length, 0, 'a duplicate operation is ignored');
  const { latestStatus, operationUuid, info, frameworkId } = message!.operation;
  assert.deepEqual([latestStatus.operationId, latestStatus.state], [ID, 'OPERATION_FINISHED']);
  assert.deepEqual([message!.agentId, frameworkId, info], [AGENT, FRAMEWORK, operation]);
  assert.deepEqual(
    describeOperations(agent.state).map(({ uuid: of }) => of),
    [operationUuid],
  );
  agent.advance(10_000, 'operations');
  assert.deepEqual(statesOf(agent.take()), ['OPERATION_FINISHED']);
  agent.advance(20_000, 'operations');
  assert.deepEqual(statesOf(agent.take()), ['OPERATION_FINISHED']);
  const acknowledge = { type: 'OPERATION_STATUS_ACKNOWLEDGEMENT', operationUuid } as const;
  agent.fromMaster({ ...acknowledge, statusUuid: uuid(1) });
  assert.equal(agent.state.operations.size, 1);
  agent.fromMaster({ ...acknowledge, statusUuid: latestStatus.uuid! });
  assert.equal(agent.state.operations.size, 0);
  assert.deepEqual(describeOperations(agent.state), []);
});

test('[B82] an operation that does not match the resources is dropped', () => {
  const agent = Harness.registered();
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [{ ...RESERVED, scalar: 100 }] });
  agent.fromMaster(ASKED);
  const [message] = sent(agent.take(), 'OPERATION_STATUS_UPDATE');
  assert.equal(message?.operation.latestStatus.state, 'OPERATION_DROPPED');
  assert.match(message.operation.latestStatus.message ?? '', /the agent has/);
});

test('[B81] pending operations are reported at once after a reregistration and after a restart', () => {
  const agent = Harness.registered();
  agent.fromMaster(ASKED);
  const entries = agent.take().flatMap((effect) => (effect.type === 'Checkpoint' ? [effect] : []));
  const answer = { agentId: AGENT, masterId: 'M', totalPingTimeoutSeconds: 75 };
  const comeBack = (of: Harness): AgentEffect[] => {
    of.fromMaster({ type: 'PING', connected: false });
    of.take();
    of.advance(2_000, 'register');
    const [call] = sent(of.effects, 'REREGISTER_AGENT');
    assert.deepEqual(
      call?.operations?.map(({ info }) => info),
      [operation],
    );
    of.fromMaster({ type: 'AGENT_REREGISTERED', ...answer });
    return of.take();
  };
  assert.deepEqual(statesOf(comeBack(agent)), ['OPERATION_FINISHED']);
  const stored = entries.flatMap(({ key, record }) => (record === null ? [] : [[key, record] as const]));
  const recovered = recoverAgent(stored);
  assert.deepEqual([recovered.operations.length, recovered.errors], [1, []]);
  const fresh = Harness.registered();
  restoreRun(fresh.state, { ...recovered, agentInfo: fresh.state.info });
  assert.deepEqual(statesOf(comeBack(fresh)), ['OPERATION_FINISHED']);
});
