/** Resources in the older format (`role` with `reservation`), as clients of Mesos before 1.4 send them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Resource } from '../../src/protocol/messages/common.js';
import type { OperationMessage } from '../../src/protocol/messages/offer.js';
import type { ExecutorInfo } from '../../src/protocol/messages/task.js';
import { resources, task, World } from './harness.js';

const DISK = { persistence: { id: 'v', principal: 'ops' }, volume: { mode: 'RW', containerPath: 'v' } } as const;

/** The resources, reserved for the role `a` in the older format. */
function older(text: string): Resource[] {
  return resources(text).map((resource) => ({ ...resource, role: 'a', reservation: { principal: 'ops' } }));
}

const reserved = older('cpus:1;disk:50');
const volume: Resource = { ...older('disk:20')[0]!, disk: DISK };
const addition = older('disk:5');
const grown: Resource = { ...volume, scalar: 25 };

test('[B65] a framework with a principal performs every operation on resources in the older format', () => {
  const world = new World();
  const agent = world.agent('cpus:4;mem:1024;disk:100');
  const framework = world.framework({ role: 'a', principal: 'ops' });
  world.settle();
  const perform = (...operations: OperationMessage[]): void => {
    const [offer] = framework.offers();
    framework.accept([offer!], operations, 0);
    world.advance(1_000);
  };
  const [offer] = framework.offers();
  const executor: ExecutorInfo = {
    executorId: 'e' as ExecutorInfo['executorId'],
    command: { value: 'true' },
    resources: older('cpus:0.5'),
  };
  const plain = resources('cpus:1;mem:64').map((resource) => ({ ...resource, role: '*' }));
  const { command: _command, ...rest } = task('t', offer!);
  const info = { ...rest, resources: [...plain, volume], executor };
  framework.accept(
    [offer!],
    [
      { type: 'RESERVE', reserve: { resources: reserved } },
      { type: 'CREATE', create: { volumes: [volume] } },
      { type: 'LAUNCH', launch: { taskInfos: [info] } },
    ],
    0,
  );
  const run = agent.takeOne('RUN_TASK').task;
  const stack = [{ type: 'DYNAMIC', role: 'a', principal: 'ops' }];
  const found = [...run.resources!, ...run.executor!.resources!];
  assert.deepEqual(
    found.map(({ role, reservation }) => role ?? reservation),
    found.map(() => undefined),
  );
  const stacks = Object.fromEntries(found.map(({ name, scalar, reservations }) => [`${name} ${scalar}`, reservations]));
  assert.deepEqual(stacks, { 'cpus 1': undefined, 'mem 64': undefined, 'disk 20': stack, 'cpus 0.5': stack });
  agent.update(framework.id, agent.status('t', 'TASK_FINISHED'));
  world.advance(1_000);
  perform({ type: 'GROW_VOLUME', growVolume: { volume, addition: addition[0]! } });
  perform({ type: 'SHRINK_VOLUME', shrinkVolume: { volume: grown, subtract: 5 } });
  perform({ type: 'DESTROY', destroy: { volumes: [volume] } });
  perform({ type: 'UNRESERVE', unreserve: { resources: older('disk:50') } });
  const { operationsFinished: done, operationsRefused: refused } = world.state.counters;
  const types = ['RESERVE', 'CREATE', 'GROW_VOLUME', 'SHRINK_VOLUME', 'DESTROY', 'UNRESERVE'] as const;
  assert.deepEqual(
    types.map((type) => [type, done[type], refused[type]]),
    types.map((type) => [type, 1, 0]),
  );
});

test('[B65] a framework without a principal reserves resources in the older format, too', () => {
  const world = new World();
  world.agent('cpus:4;mem:1024;disk:100');
  const framework = world.framework({ role: 'a' });
  world.settle();
  const list = resources('cpus:1').map((resource) => ({ ...resource, role: 'a', reservation: {} }));
  framework.accept(framework.offers(), [{ type: 'RESERVE', reserve: { resources: list } }], 0);
  assert.equal(world.state.counters.operationsFinished.RESERVE, 1);
});

test('[B110] [B111] an operator with a principal performs every operation in the older format', () => {
  const world = new World();
  const { id: agentId } = world.agent('cpus:4;mem:1024;disk:100');
  const by = { agentId, principal: 'ops' };
  const results = [
    world.operator({ type: 'RESERVE_RESOURCES', ...by, resources: reserved }),
    world.operator({ type: 'CREATE_VOLUMES', ...by, volumes: [volume] }),
    world.operator({ type: 'GROW_VOLUME', agentId, volume, addition: addition[0]! }),
    world.operator({ type: 'SHRINK_VOLUME', agentId, volume: grown, subtract: 5 }),
    world.operator({ type: 'DESTROY_VOLUMES', agentId, volumes: [volume] }),
    world.operator({ type: 'UNRESERVE_RESOURCES', agentId, resources: reserved }),
  ];
  assert.deepEqual(
    results.map(({ status, body }) => [status, body]),
    results.map(() => [202, undefined]),
  );
});

test('[B110] an invalid resource in the older format is reported, not converted', () => {
  const world = new World();
  const { id: agentId } = world.agent('cpus:4;mem:1024;disk:100');
  const list = [{ ...reserved[0]!, role: '*' }];
  const { status, body } = world.operator({ type: 'RESERVE_RESOURCES', agentId, principal: 'ops', resources: list });
  assert.equal(status, 400);
  assert.match(body ?? '', /role "\*" cannot be dynamically reserved/);
});
