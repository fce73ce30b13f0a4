/** Effects of operations on the agent's resources. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Resource } from '../../../src/protocol/messages/common.js';
import type { OperationMessage } from '../../../src/protocol/messages/offer.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { resourcesToMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { viewState } from '../../../src/agent/core/views.js';
import { executorInfo, Harness, launched, only, sent, task, updates } from './harness.js';

const RESOURCES = parseResources('cpus:4;mem:1024;disk:100;mem(dev):64');
const DYNAMIC = { type: 'DYNAMIC', role: 'dev' } as const;

function scalar(name: string, amount: number, more: Partial<Resource> = {}): Resource {
  return { name, type: 'SCALAR', scalar: amount, ...more };
}

const reserved = (name: string, amount: number): Resource => scalar(name, amount, { reservations: [DYNAMIC] });

function volume(amount: number): Resource {
  const disk = { persistence: { id: 'v1' }, volume: { mode: 'RW', containerPath: 'data' } } as const;
  return { ...reserved('disk', amount), disk };
}

function apply(agent: Harness, operation: OperationMessage): void {
  agent.fromMaster({ type: 'APPLY_OPERATION', operation });
}

test('[C23] the total is the configured resources with all operations applied', () => {
  const agent = Harness.registered({ resources: RESOURCES });
  apply(agent, { type: 'RESERVE', reserve: { resources: [reserved('cpus', 1), reserved('disk', 60)] } });
  apply(agent, { type: 'CREATE', create: { volumes: [volume(40)] } });
  apply(agent, { type: 'SHRINK_VOLUME', shrinkVolume: { volume: volume(40), subtract: 10 } });
  apply(agent, { type: 'GROW_VOLUME', growVolume: { volume: volume(30), addition: reserved('disk', 5) } });
  const { totalResources: total } = agent.state;
  assert.equal(total.unreserved().toString(), 'cpus:3; disk:40; mem:1024');
  assert.equal(total.reserved('dev').get('disk'), 60_000);
  const checkpointed = resourcesToMessages(agent.state.checkpointedResources);
  assert.deepEqual(checkpointed.map(({ name, scalar: amount, disk }) => [name, amount, disk?.persistence?.id]).sort(), [
    ['cpus', 1, undefined],
    ['disk', 25, undefined],
    ['disk', 35, 'v1'],
  ]);
  apply(agent, { type: 'DESTROY', destroy: { volumes: [volume(35)] } });
  apply(agent, { type: 'UNRESERVE', unreserve: { resources: [reserved('cpus', 1), reserved('disk', 60)] } });
  assert.equal(agent.state.totalResources.toString(), RESOURCES.toString());
  assert.ok(agent.state.checkpointedResources.isEmpty);
});

test('[A84] the data of a persistent volume are deleted with it, not when its size changes', () => {
  const agent = Harness.registered({ resources: RESOURCES });
  apply(agent, { type: 'RESERVE', reserve: { resources: [reserved('disk', 60)] } });
  apply(agent, { type: 'CREATE', create: { volumes: [volume(40)] } });
  apply(agent, { type: 'SHRINK_VOLUME', shrinkVolume: { volume: volume(40), subtract: 10 } });
  const removed = (): unknown[] => agent.take().filter(({ type }) => type === 'RemoveVolumes');
  assert.deepEqual(removed(), []);
  apply(agent, { type: 'DESTROY', destroy: { volumes: [volume(30)] } });
  assert.deepEqual(removed(), [{ type: 'RemoveVolumes', volumes: [volume(30)] }]);
});

test('[A84] a running executor gets the persistent volumes of later tasks', () => {
  const agent = Harness.registered({ resources: RESOURCES });
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [volume(30)] });
  agent.run(task('t1'));
  const links = (): unknown[] =>
    only(agent.take(), 'LinkVolumes').map(({ directory, volumes }) => {
      return [directory, volumes.map(({ disk }) => disk?.persistence?.id)];
    });
  assert.deepEqual(links(), [], 'a new executor finds those of its first task');
  agent.run({ ...task('t2'), resources: [scalar('cpus', 1), volume(30)] });
  assert.deepEqual(links(), [[agent.executor().directory, ['v1']]]);
  agent.run(task('t3'));
  assert.deepEqual(links(), []);
});

test('[A84] an executor with an image refuses a task with a volume that its container lacks', () => {
  const container = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'db' } } } } as const;
  const other: Resource = { ...volume(20), disk: { ...volume(20).disk, persistence: { id: 'v2' } } };
  const taskWith = (id: string, data: Resource): TaskInfo =>
    task(id, { executor: executorInfo('e1', { container }), resources: [scalar('cpus', 1), data] });

  const agent = Harness.registered({ resources: RESOURCES });
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [volume(30), other] });
  agent.run(taskWith('t1', volume(30)));
  agent.take();

  agent.run(taskWith('t2', other));
  const [refusal] = sent(agent.take(), 'STATUS_UPDATE');
  assert.equal(refusal?.update.status.reason, 'REASON_TASK_INVALID');
  assert.match(refusal.update.status.message!, /'e1' has an image, and was started without the persistent volume 'v2'/);

  agent.run(taskWith('t3', volume(30)));
  assert.deepEqual([...agent.executor().queued.keys()], ['t1', 't3']);
});

test('[C23] a registration has the configured resources and the reservations separately', () => {
  const agent = Harness.registered({ resources: RESOURCES });
  apply(agent, { type: 'RESERVE', reserve: { resources: [reserved('cpus', 1)] } });
  agent.fromMaster({ type: 'PING', connected: false });
  agent.take();
  agent.advance(1_000, 'register');
  const [message] = sent(agent.take(), 'REREGISTER_AGENT');
  assert.deepEqual(
    message?.agentInfo.resources?.find(({ name }) => name === 'cpus'),
    scalar('cpus', 4),
  );
  assert.deepEqual(message.checkpointedResources, [reserved('cpus', 1)]);
});

test('[C23] a task can use a reservation known to the agent', () => {
  const agent = Harness.registered({ resources: RESOURCES });
  apply(agent, { type: 'RESERVE', reserve: { resources: [reserved('cpus', 2)] } });
  agent.run(task('t1', { resources: [{ ...reserved('cpus', 1), allocationInfo: { role: 'dev' } }] }));
  launched(agent.take());
  agent.run(task('t2', { resources: [volume(10)] }));
  assert.equal(updates(agent.take())[0]?.[2], 'REASON_RESOURCES_UNKNOWN');
});

test('[C23] the master can set all reservations at once', () => {
  const agent = Harness.registered({ resources: RESOURCES });
  apply(agent, { type: 'RESERVE', reserve: { resources: [reserved('cpus', 3)] } });
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [reserved('cpus', 1), volume(30)] });
  const { totalResources: total } = agent.state;
  assert.equal(total.unreserved().toString(), 'cpus:3; disk:70; mem:1024');
  assert.equal((viewState(agent.state)['reserved_resources'] as { dev: { mem: number } }).dev.mem, 64);
  assert.equal(agent.state.checkpointedResources.lots.length, 2);
});

test('invalid operations are counted and change nothing', () => {
  const agent = Harness.registered({ resources: RESOURCES });
  const before = agent.state.totalResources;
  apply(agent, { type: 'RESERVE', reserve: { resources: [reserved('cpus', 9)] } });
  apply(agent, { type: 'UNRESERVE', unreserve: { resources: [scalar('cpus', 1)] } });
  apply(agent, { type: 'RESERVE' });
  apply(agent, { type: 'LAUNCH' });
  agent.fromMaster({ type: 'CHECKPOINT_RESOURCES', resources: [reserved('gpus', 1)] });
  assert.equal(agent.state.totalResources, before);
  assert.equal(agent.state.counters.droppedMessages, 5);
});
