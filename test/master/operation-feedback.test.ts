/** Operation feedback: status updates, acknowledgements, reconciliation, and lost agents. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { visibilityOf, viewOperations } from '../../src/master/core/views/index.js';
import type { MessageOf } from '../../src/protocol/messages/messages.js';
import type { OperationStatus } from '../../src/protocol/messages/offer.js';
import type { OperationId } from '../../src/protocol/schema/schema.js';
import { ABLE, type AgentPeer, type FrameworkPeer, resources, World } from './harness.js';

const CAPABILITIES = [...ABLE, 'AGENT_OPERATION_FEEDBACK'];
const REFINED = [{ type: 'RESERVATION_REFINEMENT' }, { type: 'MULTI_ROLE' }];
const ID = 'op-1' as OperationId;
const UUID = Uint8Array.from({ length: 16 }, (_, i) => i);

interface Scene {
  readonly world: World;
  readonly agent: AgentPeer;
  readonly framework: FrameworkPeer;
  readonly asked: MessageOf<'APPLY_OPERATION'>;
}

/** A framework that has reserved two CPUs with feedback. */
function scene(): Scene {
  const world = new World();
  const agent = world.agent('cpus:4;mem:4096', { capabilities: CAPABILITIES });
  const framework = world.framework({ roles: ['dev'], principal: 'p', capabilities: REFINED });
  world.settle();
  reserve(framework, ID);
  const [applied, asked] = agent.take('APPLY_OPERATION');
  assert.equal(applied?.operationUuid, undefined, 'it takes effect immediately');
  return { world, agent, framework, asked: asked! };
}

function reserve(framework: FrameworkPeer, id: OperationId): void {
  const [offer] = framework.offers();
  const [cpus] = resources('cpus:2');
  const reservations = [{ type: 'DYNAMIC' as const, role: 'dev', principal: 'p' }];
  framework.accept([offer!], [{ type: 'RESERVE', id, reserve: { resources: [{ ...cpus!, reservations }] } }], 0);
}

function statusesOf(framework: FrameworkPeer): OperationStatus[] {
  return framework.take('UPDATE_OPERATION_STATUS').map(({ status }) => status);
}

function finished({ agent, asked }: Scene): OperationStatus {
  const { operationUuid, operation: info, frameworkId } = asked;
  const latestStatus = { operationId: ID, state: 'OPERATION_FINISHED' as const, uuid: UUID, agentId: agent.id };
  const operation = { operationUuid: operationUuid!, info, frameworkId: frameworkId!, latestStatus };
  agent.send({ type: 'OPERATION_STATUS_UPDATE', agentId: agent.id, operation });
  return latestStatus;
}

test('[B81] [D42] [D29] an operation status is forwarded and acknowledged, then the operation is removed', () => {
  const all = scene();
  const { world, agent, framework, asked } = all;
  assert.equal(asked.frameworkId, framework.id);
  assert.deepEqual([asked.operation.id, asked.operation.type, asked.operationUuid!.length], [ID, 'RESERVE', 16]);
  assert.deepEqual(statusesOf(framework), []);
  assert.deepEqual(
    viewOperations(world.state).map(({ latestStatus }) => latestStatus.state),
    ['OPERATION_PENDING'],
  );
  const blind = visibilityOf({ approves: (_subject, action) => action !== 'VIEW_ROLE' }, 'somebody');
  assert.deepEqual(viewOperations(world.state, blind), [], 'its visibility requires authorization too');
  const status = finished(all);
  assert.deepEqual(statusesOf(framework), [status]);
  finished(all);
  assert.deepEqual(statusesOf(framework), [status], 'repeated acknowledgements are forwarded');
  assert.deepEqual(
    viewOperations(world.state).map(({ statuses }) => statuses),
    [[status]],
  );
  const acknowledge = { type: 'ACKNOWLEDGE_OPERATION_STATUS', agentId: agent.id, operationId: ID } as const;
  framework.send({ ...acknowledge, uuid: new Uint8Array(16) });
  framework.send({ ...acknowledge, operationId: 'other' as OperationId, uuid: UUID });
  framework.send({ type: 'ACKNOWLEDGE_OPERATION_STATUS', operationId: ID, uuid: UUID });
  assert.deepEqual(agent.take('OPERATION_STATUS_ACKNOWLEDGEMENT'), []);
  framework.send({ ...acknowledge, uuid: UUID });
  const type = 'OPERATION_STATUS_ACKNOWLEDGEMENT';
  assert.deepEqual(agent.take(type), [{ type, operationUuid: asked.operationUuid, statusUuid: UUID }]);
  assert.deepEqual(viewOperations(world.state), []);
  const { plain } = world.state.counters;
  assert.equal(plain.messages_operation_status_update, 2);
  assert.equal(plain.valid_operation_status_update_acknowledgements, 1);
  assert.equal(plain.invalid_operation_status_update_acknowledgements, 3);
});

test('[B82] [D31] reconciliation reports one or all operations without a uuid', () => {
  const all = scene();
  const { agent, framework } = all;
  framework.send({ type: 'RECONCILE_OPERATIONS' });
  assert.deepEqual(statusesOf(framework), [{ operationId: ID, state: 'OPERATION_PENDING', agentId: agent.id }]);
  finished(all);
  statusesOf(framework);
  const known = { operationId: ID, state: 'OPERATION_FINISHED', agentId: agent.id };
  framework.send({ type: 'RECONCILE_OPERATIONS', operations: [] });
  assert.deepEqual(statusesOf(framework), [known]);
  framework.send({ type: 'RECONCILE_OPERATIONS', operations: [{ operationId: ID, agentId: agent.id }] });
  assert.deepEqual(statusesOf(framework), [known]);
  const other = { operationId: 'x' as OperationId, agentId: agent.id };
  framework.send({ type: 'RECONCILE_OPERATIONS', operations: [other] });
  assert.deepEqual(
    statusesOf(framework).map(({ state }) => state),
    ['OPERATION_UNKNOWN'],
  );
});

test('[B82] operations become unreachable or gone with their agent', () => {
  const lost = scene();
  lost.agent.answersPings = false;
  lost.world.advance(120_000);
  assert.deepEqual(statusesOf(lost.framework), [
    {
      operationId: ID,
      state: 'OPERATION_UNREACHABLE',
      message: 'Agent was marked unreachable',
      agentId: lost.agent.id,
    },
  ]);
  assert.equal(lost.world.state.frameworks.get(lost.framework.id)!.operations.size, 0);
  const gone = scene();
  gone.world.operator({ type: 'MARK_AGENT_GONE', agentId: gone.agent.id });
  assert.deepEqual(
    statusesOf(gone.framework).map(({ state }) => state),
    ['OPERATION_GONE_BY_OPERATOR'],
  );
});

test('[B82] an agent without operation feedback and a duplicate id are errors', () => {
  const world = new World();
  world.agent('cpus:4;mem:4096');
  const framework = world.framework({ roles: ['dev'], principal: 'p', capabilities: REFINED });
  world.settle();
  reserve(framework, ID);
  const [status] = statusesOf(framework);
  assert.equal(status?.state, 'OPERATION_ERROR');
  assert.match(status?.message ?? '', /AGENT_OPERATION_FEEDBACK/);
  const again = scene();
  again.agent.take();
  again.world.advance(10_000);
  reserve(again.framework, ID);
  assert.match(statusesOf(again.framework)[0]?.message ?? '', /its id cannot be reused/);
  assert.deepEqual(again.agent.take('APPLY_OPERATION'), []);
});

test('[B81] a reregistered agent reports its operations, and gets those that it does not know', () => {
  const { world, agent, framework, asked } = scene();
  agent.close();
  const back = world.agentLink();
  const agentInfo = { id: agent.id, hostname: 'host1', port: 5051, resources: resources('cpus:4;mem:4096') };
  const call = { type: 'REREGISTER_AGENT', agentInfo, version: '1.11.0', capabilities: CAPABILITIES } as const;
  back.send({ ...call, capabilities: [...CAPABILITIES] });
  assert.deepEqual(back.take('APPLY_OPERATION'), [asked]);
  // After a failover the operation is known from the agent.
  const other = new World({ awaitsRegistry: false });
  const later = other.agentLink();
  later.id = agent.id;
  const latestStatus = { operationId: ID, state: 'OPERATION_FINISHED' as const, uuid: UUID, agentId: agent.id };
  const { operationUuid, operation: info } = asked;
  const operation = { operationUuid: operationUuid!, info, frameworkId: framework.id, latestStatus };
  const frameworkInfo = { user: 'nobody', name: 'test', id: framework.id, role: 'dev' };
  later.send({ ...call, capabilities: [...CAPABILITIES], frameworks: [frameworkInfo], operations: [operation] });
  assert.deepEqual(
    viewOperations(other.state).map(({ uuid }) => uuid),
    [operationUuid],
  );
  // Operations of removed frameworks are acknowledged by the master.
  other.operator({ type: 'TEARDOWN', frameworkId: framework.id });
  later.send({ type: 'OPERATION_STATUS_UPDATE', agentId: agent.id, operation });
  assert.equal(later.takeOne('OPERATION_STATUS_ACKNOWLEDGEMENT').operationUuid, operationUuid);
});

test('the status of an operation is acknowledged also if its framework was removed long ago', () => {
  const all = scene();
  const { world, agent, framework } = all;
  world.operator({ type: 'TEARDOWN', frameworkId: framework.id });
  // The master remembers only the latest removed frameworks.
  world.state.completedFrameworks.clear();
  world.state.removedFrameworkIds.clear();
  finished(all);
  assert.deepEqual(agent.takeOne('OPERATION_STATUS_ACKNOWLEDGEMENT').statusUuid, UUID);
});
