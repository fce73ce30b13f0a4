/** Frameworks and agents under the rules of members: ops is an operator, lb a reader, and all others are users. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aclsOfMembers } from '../../src/authorizer/acls.js';
import type { Purpose } from '../../src/base/peer-certificate.js';
import { frameworkUser } from '../../src/base/own-user.js';
import { taskUserOf } from '../../src/base/task-user.js';
import type { FrameworkInfo } from '../../src/protocol/messages/framework.js';
import { PREEMPTION_LABELS } from '../../src/protocol/messages/preemption-labels.js';
import type { TaskInfo } from '../../src/protocol/messages/task.js';
import { visibilityOf } from '../../src/master/core/views/visibility.js';
import { asExecutor, type FrameworkPeer, resources, task, World } from './harness.js';

const MEMBERS = { operators: ['ops'], readers: ['lb'] };

const newWorld = (): World => new World({ acls: aclsOfMembers(MEMBERS) });

function connect(world: World, principal: string | null, info: Partial<FrameworkInfo>, isV1 = false): FrameworkPeer {
  const peer = world.frameworkLink();
  world.feed({ type: 'LinkAuthenticated', link: peer.link, principal, isV1 });
  peer.send({ type: 'SUBSCRIBE', frameworkInfo: { user: 'root', name: 'test', ...info } });
  return peer;
}

function subscribed(world: World, principal: string | null, info: Partial<FrameworkInfo> = {}): FrameworkPeer {
  const peer = connect(world, principal, info);
  peer.id = peer.takeOne('SUBSCRIBED').frameworkId;
  return peer;
}

/** The user of the framework, or why it is refused. */
function outcomeOf(world: World, ...call: [string | null, Partial<FrameworkInfo>, boolean?]): string {
  const peer = connect(world, ...call);
  const [accepted] = peer.take('SUBSCRIBED');
  return accepted ? world.state.frameworks.get(accepted.frameworkId)!.info.user : peer.takeOne('ERROR').message;
}

test("a user's framework runs as their task user, and an operator's as the user that it names", () => {
  const world = newWorld();
  for (const info of [{ user: 'root' }, { user: '' }, { user: 'ann', userIsLogin: true }]) {
    assert.equal(outcomeOf(world, 'ann', info), taskUserOf('ann'));
  }
  assert.equal(outcomeOf(world, 'ann', { user: 'login' }, true), taskUserOf('ann'));
  for (const user of ['root', 'daemon', 'mete-task', taskUserOf('bob')]) {
    assert.equal(
      outcomeOf(world, 'ann', frameworkUser(user)),
      `ann is not authorized to run tasks as user ${user} (only operators may)`,
    );
  }
  assert.match(outcomeOf(world, 'lb', {}), /^Not authorized to register framework/);
  assert.equal(outcomeOf(world, 'ops', { user: 'login', userIsLogin: true }), 'login');
  assert.equal(outcomeOf(world, null, { principal: 'lb' }, true), 'root');
});

test('a user resubscribes only as their own frameworks, also before a new leader knows the owner', () => {
  const world = newWorld();
  const own = subscribed(world, 'ann', { failoverTimeoutSeconds: 60 });
  const ofBob = subscribed(world, 'bob');
  const ofOperator = subscribed(world, null, { principal: 'ann' });

  for (const leader of [world, newWorld()]) {
    for (const { id } of [ofBob, ofOperator]) {
      const successor = leader === world ? id : (id.replace('master', 'former') as typeof id);
      assert.match(outcomeOf(leader, 'ann', { id: successor }), /was not registered by the user ann/);
    }
    assert.equal(outcomeOf(leader, 'ann', { id: own.id }), taskUserOf('ann'));
  }
});

test("only agents that can switch users are offered to a user's framework", () => {
  const world = newWorld();
  const [plain, confining] = [world.agent(), world.agent(undefined, { confines: true })];
  const user = subscribed(world, 'ann');
  world.settle();
  const offers = user.offers();
  assert.deepEqual(
    offers.map(({ agentId, attributes }) => [agentId, attributes]),
    [[confining.id, undefined]],
  );

  const operator = subscribed(world, 'ops');
  world.settle();
  assert.deepEqual(
    operator.offers().map(({ agentId }) => agentId),
    [plain.id],
  );
});

/** What happens to a task of this principal. */
function launched(principal: string, more: Partial<TaskInfo>, confines = true): string {
  const world = newWorld();
  const agent = world.agent(undefined, { confines });
  const framework = subscribed(world, principal);
  world.settle();
  const offer = framework.offers()[0]!;
  framework.launch(offer, task('t', offer, 'cpus:1;mem:64', { command: { value: 'true' }, ...more }));
  return agent.take('RUN_TASK').length > 0 ? 'runs' : framework.statuses()[0]!.message!;
}

test("a user's task gets no other account, privilege, priority or foreign volume; an operator's does", () => {
  const volumes = [{ mode: 'RW' as const, containerPath: 'etc', hostPath: '/etc' }];
  const container = { type: 'MESOS' as const, volumes };
  const labels = [{ key: PREEMPTION_LABELS.priority, value: '1' }];
  assert.equal(launched('ann', {}), 'runs');
  for (const [more, refusal] of [
    [{ command: { value: 'true', user: 'root' } }, /under user 'root'/],
    [{ command: { value: 'true', user: taskUserOf('bob') } }, /under user 'mete-task\/principal\/bob'/],
    [{ container }, /^Only operators may use paths of the machine/],
    [{ labels }, /^ann is not authorized to set the priority 1 \(only operators may\)/],
  ] satisfies [Partial<TaskInfo>, RegExp][]) {
    assert.match(launched('ann', more), refusal);
    assert.equal(launched('ops', more), 'runs');
  }

  const executor = { executorId: asExecutor('e'), command: { value: 'true' }, container };
  assert.match(launched('ann', { executor }), /^Only operators may use paths of the machine/);
  const disk = { persistence: { id: 'v', principal: 'bob' }, volume: { mode: 'RW' as const, containerPath: 'v' } };
  const volume = { ...resources('disk:10')[0]!, disk };
  assert.match(launched('ann', { resources: [volume] }), /^Only operators may use the persistent volumes of others/);
});

test('an agent that cannot switch users gets no task of a task user, whoever launches it', () => {
  const command = { value: 'true', user: taskUserOf('ann') };
  assert.match(launched('ops', { command }, false), /agents that cannot switch users run only operators' work/);
});

test('an agent needs a certificate for agents, or must be an operator', () => {
  const register = (principal: string | null, purposes?: readonly Purpose[]): string => {
    const world = newWorld();
    const peer = world.agentLink();
    world.feed({ type: 'LinkAuthenticated', link: peer.link, principal, ...(purposes && { purposes }) });
    const agentInfo = { hostname: 'host', port: 5051, resources: resources('cpus(ads):1') };
    peer.send({ type: 'REGISTER_AGENT', agentInfo, version: '1.11.0' });
    return peer.closed ?? peer.types()[0]!;
  };
  for (const outcome of [register(null), register('ops'), register('m2', ['agent']), register('m1', ['master'])]) {
    assert.equal(outcome, 'AGENT_REGISTERED');
  }
  assert.match(register('ann'), /'ann' has no certificate for agents, and is not in --operators/);
  assert.match(register('ops', ['user']), /is for a user, not for an agent/);
});

test('an operator who becomes a user is disconnected from a framework of root, and agents learn it', () => {
  const world = newWorld();
  const agent = world.agent();
  const [ofOps, ofAnn] = [subscribed(world, 'ops'), subscribed(world, 'ann')];
  assert.equal(visibilityOf(world.state.authorizer, 'ops'), null);

  world.operator({ type: 'UPDATE_ACCESS', acls: aclsOfMembers({ operators: ['bob'], readers: [] }) });
  assert.deepEqual([ofOps.closed, ofAnn.closed], ['the ACLs have changed', null]);
  assert.match(agent.takeOne('UPDATE_ACCESS').fullAcls!, /"operators":\["bob"\]/);
  assert.equal(visibilityOf(world.state.authorizer, 'ops')?.flags, false);
});
