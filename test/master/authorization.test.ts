/** Authentication and authorization of frameworks and agents. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAcls } from '../../src/authorizer/acls.js';
import type { Purpose } from '../../src/base/peer-certificate.js';
import type { Resource } from '../../src/protocol/messages/common.js';
import type { OperationMessage } from '../../src/protocol/messages/offer.js';
import type { ExecutorId } from '../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../src/protocol/messages/task.js';
import { type FrameworkPeer, resources, task, World } from './harness.js';

const ALL = { type: 'ANY' };
const NONE = { type: 'NONE' };
const only = (...values: string[]): object => ({ values });

/** A master with these ACLs. */
function worldWith(acls: object, more: ConstructorParameters<typeof World>[0] = {}): World {
  return new World({ acls: readAcls(acls), ...more });
}

const USERS = {
  run_tasks: [
    { principals: only('ops'), users: only('nobody') },
    { principals: ALL, users: NONE },
  ],
};

/** The results of tasks that a framework launches together. */
function launchAll(world: World, framework: FrameworkPeer, tasks: (text: string) => TaskInfo[]): string[] {
  const agent = world.agent('cpus:8;mem:8192');
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, ...tasks(offer!.agentId).map((info) => ({ ...info, agentId: offer!.agentId })));
  const refused = framework.statuses().map(({ taskId, state, reason, source, message }) => {
    return [taskId, state, source, reason, message].join(' ');
  });
  return [...refused, ...agent.take('RUN_TASK').map((message) => `runs ${message.task.taskId}`)];
}

test("[B68] a task is authorized for its user: its own, else its executor's, else the framework's", () => {
  const world = worldWith(USERS);
  const framework = world.framework({ principal: 'ops', user: 'nobody' });
  const command = (user?: string): Partial<TaskInfo> => ({ command: { value: 'true', ...(user && { user }) } });
  const executor = { executorId: 'e' as ExecutorId, command: { value: 'true', user: 'root' }, resources: [] };
  const outcome = launchAll(world, framework, () => [
    task('own', { agentId: '' as never }, 'cpus:1;mem:64', command('nobody')),
    task('other', { agentId: '' as never }, 'cpus:1;mem:64', command('root')),
    task('default', { agentId: '' as never }, 'cpus:1;mem:64', command()),
    task('executor', { agentId: '' as never }, 'cpus:1;mem:64', { executor }),
  ]);
  const start = "TASK_ERROR SOURCE_MASTER REASON_TASK_UNAUTHORIZED Principal 'ops' no authorized to launch task";
  assert.deepEqual(outcome, [
    `other ${start} other of framework ${framework.id} under user 'root'`,
    `executor ${start} executor of framework ${framework.id} under user 'root'`,
    'runs own',
    'runs default',
  ]);
});

test('[B68] a task of root is authorized for the first permitted user that its agent runs instead', () => {
  const resultsOf = (acls: object, principal: string, more: object = {}): unknown[] => {
    const world = worldWith(acls);
    const framework = world.framework({ principal, user: 'root' });
    const agent = world.agent('cpus:4;mem:4096', { defaultUsers: ['mete-task', 'nobody'] });
    world.settle();
    const offer = framework.offers()[0]!;
    framework.launch(offer, task('t', offer, 'cpus:1;mem:64', { command: { value: 'true' }, ...more }));
    const users = agent.take('RUN_TASK').map(({ defaultUser }) => defaultUser);
    return [...users, ...framework.statuses().map(({ message }) => message)];
  };
  assert.deepEqual(resultsOf({}, 'ops'), ['mete-task']);
  assert.deepEqual(resultsOf(USERS, 'ops'), ['nobody']);
  const [refusal] = resultsOf(USERS, 'eve');
  assert.match(String(refusal), /under user 'root'; permit mete-task or nobody in run_tasks, .* \(mete run --user\)$/);
  // Who may run tasks as root may run them as these users.
  const root = {
    run_tasks: [
      { principals: only('ops'), users: only('root') },
      { principals: ALL, users: NONE },
    ],
  };
  assert.deepEqual(resultsOf(root, 'ops'), [undefined]);
  const image = { container: { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'nginx' } } } } };
  assert.deepEqual(resultsOf({}, 'ops', image), ['root'], 'the image has a user of its own');
  assert.deepEqual(resultsOf(USERS, 'ops', image), ['nobody']);
});

test('[B68] the resources of an unauthorized task are available to other tasks', () => {
  const world = worldWith(USERS);
  const framework = world.framework({ principal: 'eve' });
  const outcome = launchAll(world, framework, () => [task('t', { agentId: '' as never }, 'cpus:8;mem:8192')]);
  assert.equal(outcome.length, 1);
  world.advance(6000);
  assert.equal(framework.offers().length, 1);
});

test('[B68] one unauthorized task rejects its task group', () => {
  const world = worldWith(USERS);
  const framework = world.framework({ principal: 'ops' });
  const agent = world.agent('cpus:8;mem:8192');
  world.settle();
  const [offer] = framework.offers();
  const tasks = ['a', 'b'].map((id) => {
    return task(id, offer!, 'cpus:1;mem:64', { command: { value: 'true', user: id === 'b' ? 'root' : 'nobody' } });
  });
  const executor = { executorId: 'e' as ExecutorId, type: 'DEFAULT' as const, resources: resources('cpus:1;mem:64') };
  const launchGroup = { executor: { ...executor, frameworkId: framework.id }, taskGroup: { tasks } };
  framework.accept([offer!], [{ type: 'LAUNCH_GROUP', launchGroup }]);
  const statuses = framework.statuses();
  assert.deepEqual(
    statuses.map(({ reason }) => reason),
    new Array(2).fill('REASON_TASK_GROUP_UNAUTHORIZED'),
  );
  const text = `Task 'b' is not authorized tolaunch task b of framework ${framework.id} under user 'root'`;
  assert.equal(statuses[0]!.message, text);
  assert.equal(agent.take('RUN_TASK_GROUP').length, 0);
});

test('[B68] the user of an executor with its own command must be authorized for a task group', () => {
  const outcome = (frameworkUser: string, user?: string): string[] => {
    const world = worldWith(USERS);
    const framework = world.framework({ principal: 'ops', user: frameworkUser });
    const agent = world.agent('cpus:8;mem:8192;disk:8');
    world.settle();
    const [offer] = framework.offers();
    const tasks = [task('a', offer!, 'cpus:1;mem:64', { command: { value: 'true', user: 'nobody' } })];
    const ofExecutor = resources('cpus:1;mem:64;disk:1');
    const command = { value: 'id', ...(user !== undefined && { user }) };
    const executor = { executorId: 'e' as ExecutorId, type: 'CUSTOM' as const, command, frameworkId: framework.id };
    const launchGroup = { executor: { ...executor, resources: ofExecutor }, taskGroup: { tasks } };
    framework.accept([offer!], [{ type: 'LAUNCH_GROUP', launchGroup }]);
    const refused = framework.statuses().map(({ reason, message }) => `${reason} ${message}`);
    return [...refused, ...agent.take('RUN_TASK_GROUP').map(() => 'runs')];
  };
  const refusal = "REASON_TASK_GROUP_UNAUTHORIZED Executor 'e' is not authorized to run under user 'root'";
  assert.deepEqual(outcome('nobody', 'root'), [refusal]);
  assert.deepEqual(outcome('root'), [refusal]);
  assert.deepEqual(outcome('root', 'nobody'), ['runs']);
  assert.deepEqual(outcome('nobody'), ['runs']);
});

/** The response to a SUBSCRIBE. */
function subscribe(world: World, info: object, authenticated?: string | null): string {
  const peer = world.frameworkLink();
  if (authenticated !== undefined) {
    world.feed({ type: 'LinkAuthenticated', link: peer.link, principal: authenticated });
  }
  peer.send({ type: 'SUBSCRIBE', frameworkInfo: { user: 'nobody', name: 'test', ...info } });
  const [first] = peer.take();
  if (first?.type === 'ERROR') return first.message;
  assert.equal(first?.type, 'SUBSCRIBED');
  const { info: known } = [...world.state.frameworks.values()].at(-1)!;
  return `subscribed as ${known.principal ?? 'nobody'}`;
}

const MULTI = [{ type: 'MULTI_ROLE' }];

test('[B92] register_frameworks: all roles of a framework must be authorized, also in updates', () => {
  const world = worldWith({
    register_frameworks: [
      { principals: only('ops'), roles: only('web', 'eng/%') },
      { principals: ALL, roles: NONE },
    ],
  });
  const many = (...roles: string[]): object => ({ capabilities: MULTI, roles });
  assert.equal(subscribe(world, { principal: 'ops', ...many('web', 'eng/a') }), 'subscribed as ops');
  const text = (roles: string): string => `Not authorized to register framework  with roles { ${roles} }`;
  assert.equal(subscribe(world, { principal: 'ops', ...many('web', 'db') }), text('db, web'));
  assert.equal(subscribe(world, { principal: 'dev', ...many('web') }), text('web'));
  assert.equal(subscribe(world, { role: 'web' }), text('web'));
  const framework = world.framework({ principal: 'ops', capabilities: MULTI, roles: ['web'] });
  const update = { user: 'nobody', name: 'test', principal: 'ops', id: framework.id, ...many('web', 'db') };
  const answer = world.operator({
    type: 'UPDATE_FRAMEWORK',
    frameworkId: framework.id,
    update: { type: 'UPDATE_FRAMEWORK', frameworkInfo: update },
  });
  const forbidden = `Not authorized to register framework ${framework.id} with roles { db, web }`;
  assert.deepEqual([answer.status, answer.body], [403, forbidden]);
});

test('[B87] with --authenticate-frameworks only authenticated frameworks can subscribe', () => {
  const world = new World({ authenticateFrameworks: true });
  assert.match(subscribe(world, {}), /^Framework at 10\.0\.0\.9:\d+ is not authenticated$/);
  assert.equal(subscribe(world, {}, 'ops'), 'subscribed as ops');
  assert.equal(subscribe(world, {}, null), 'subscribed as nobody');
});

test('[B95] a certificate for agents registers no framework, and one for users no agent', () => {
  const world = new World();
  const peer = (purposes: readonly Purpose[], link = world.frameworkLink()): typeof link => {
    world.feed({ type: 'LinkAuthenticated', link: link.link, principal: 'm3', purposes });
    return link;
  };
  const frameworkInfo = { user: 'nobody', name: 'test' };
  const agent = peer(['agent']);
  agent.send({ type: 'SUBSCRIBE', frameworkInfo });
  assert.match(agent.takeOne('ERROR').message, /^the certificate of "m3" is for an agent, not for a user$/);
  const master = peer(['master']);
  master.send({ type: 'SUBSCRIBE', frameworkInfo });
  assert.equal(master.types()[0], 'SUBSCRIBED');
  assert.equal(register(world, 'cpus:1', 'm3', ['user']), 'the certificate of "m3" is for a user, not for an agent');
  assert.equal(register(world, 'cpus:1', 'm3', ['agent']), 'AGENT_REGISTERED');
});

test('[B94] an authenticated framework may omit its principal, but not use another', () => {
  const world = new World();
  assert.equal(subscribe(world, {}, 'ops'), 'subscribed as ops');
  assert.equal(subscribe(world, { principal: 'ops' }, 'ops'), 'subscribed as ops');
  const other = "Framework principal 'root' does not match authenticated principal 'ops'";
  assert.equal(subscribe(world, { principal: 'root' }, 'ops'), other);
});

test('[B94] an authenticated framework may omit its principal in updates, too', () => {
  const world = new World();
  const peer = world.frameworkLink();
  world.feed({ type: 'LinkAuthenticated', link: peer.link, principal: 'ops' });
  const frameworkInfo = { user: 'nobody', name: 'test' };
  peer.send({ type: 'SUBSCRIBE', frameworkInfo });
  const { frameworkId: id } = peer.takeOne('SUBSCRIBED');
  peer.send({ type: 'UPDATE_FRAMEWORK', frameworkInfo: { ...frameworkInfo, id, failoverTimeoutSeconds: 5 } });
  assert.deepEqual(peer.take('ERROR'), []);
  const { info } = world.state.frameworks.get(id)!;
  assert.deepEqual([info.principal, info.failoverTimeoutSeconds], ['ops', 5]);
});

test('[B94] a framework cannot be taken over with another principal', () => {
  const world = new World();
  const peer = world.frameworkLink();
  world.feed({ type: 'LinkAuthenticated', link: peer.link, principal: 'ops' });
  const frameworkInfo = { user: 'nobody', name: 'test', failoverTimeoutSeconds: 100 };
  peer.send({ type: 'SUBSCRIBE', frameworkInfo });
  const { frameworkId: id } = peer.takeOne('SUBSCRIBED');
  peer.close();
  const thief = world.frameworkLink();
  world.feed({ type: 'LinkAuthenticated', link: thief.link, principal: 'eve' });
  thief.send({ type: 'SUBSCRIBE', frameworkId: id, frameworkInfo: { ...frameworkInfo, id } });
  assert.equal(thief.takeOne('ERROR').message, "Changing framework's principal is not allowed.");
});

/** The response to a REGISTER_AGENT. */
function register(world: World, text: string, authenticated?: string, purposes?: readonly Purpose[]): string {
  const peer = world.agentLink();
  if (authenticated !== undefined) {
    const stated = purposes === undefined ? {} : { purposes };
    world.feed({ type: 'LinkAuthenticated', link: peer.link, principal: authenticated, ...stated });
  }
  const info = { hostname: `host${peer.link}`, port: 5051, resources: resources(text) };
  peer.send({ type: 'REGISTER_AGENT', agentInfo: info, version: '1.11.0' });
  return peer.closed ?? peer.types()[0]!;
}

test('[B87] with --authenticate-agents only authenticated agents can register', () => {
  const world = new World({ authenticateAgents: true });
  assert.equal(register(world, 'cpus:1'), 'the agent is not authenticated');
  assert.equal(register(world, 'cpus:1', 'agent'), 'AGENT_REGISTERED');
});

test("[B92] register_agents, and reserve_resources for the roles of an agent's reservations", () => {
  const world = worldWith({
    register_agents: [
      { principals: only('agent'), agents: ALL },
      { principals: ALL, agents: NONE },
    ],
    reserve_resources: [
      { principals: only('agent'), roles: only('*', 'web') },
      { principals: ALL, roles: NONE },
    ],
  });
  assert.equal(register(world, 'cpus:1', 'agent'), 'AGENT_REGISTERED');
  assert.equal(register(world, 'cpus:1;cpus(web):1', 'agent'), 'AGENT_REGISTERED');
  const refusal = (what: string, who: string): string =>
    `Not authorized to register agent providing resources '${what}' ${who}`;
  const db = 'cpus(reservations: [(STATIC,db)]):1';
  assert.equal(register(world, 'cpus(db):1', 'agent'), refusal(db, "with principal 'agent'"));
  assert.equal(register(world, 'cpus:1', 'eve'), refusal('cpus:1', "with principal 'eve'"));
  assert.equal(register(world, 'cpus:1'), refusal('cpus:1', 'without a principal'));
});

function reserved(text: string, role: string, principal?: string): Resource[] {
  const by = principal === undefined ? {} : { principal };
  return resources(text).map((item) => ({ ...item, reservations: [{ type: 'DYNAMIC', role, ...by }] }));
}

const VOLUME = { persistence: { id: 'v', principal: 'ops' }, volume: { mode: 'RW' as const, containerPath: 'v' } };

/** The result of an operation: applied, or the text of its rejection. */
function operate(world: World, framework: FrameworkPeer, ...operations: OperationMessage[]): string[] {
  world.settle();
  const offers = framework.offers();
  world.log.length = 0;
  framework.accept(offers, operations, 0);
  const dropped = world.log.flatMap((effect) => {
    const isDrop = effect.type === 'Log' && effect.text.startsWith('dropping');
    return isDrop ? [String(effect.fields?.['reason'])] : [];
  });
  world.advance(2000);
  return dropped;
}

test('[B92] operations on resources are authorized by role, reserver or creator', () => {
  const owners = [{ principals: only('ops'), reserver_principals: only('ops') }];
  const world = worldWith({
    reserve_resources: [
      { principals: only('ops'), roles: only('web') },
      { principals: ALL, roles: NONE },
    ],
    unreserve_resources: [...owners, { principals: ALL, reserver_principals: NONE }],
    create_volumes: [
      { principals: only('ops'), roles: only('web') },
      { principals: ALL, roles: NONE },
    ],
    destroy_volumes: [{ principals: ALL, creator_principals: NONE }],
  });
  world.agent('cpus:4;mem:4096;disk:4096');
  const capabilities = [...MULTI, { type: 'RESERVATION_REFINEMENT' }];
  const framework = world.framework({ principal: 'ops', capabilities, roles: ['web'] });
  const reserve = (role: string): OperationMessage => ({
    type: 'RESERVE',
    reserve: { resources: reserved('disk:64', role, 'ops') },
  });
  assert.deepEqual(operate(world, framework, reserve('web')), []);
  const volume = { ...reserved('disk:64', 'web', 'ops')[0]!, disk: VOLUME };
  assert.deepEqual(operate(world, framework, { type: 'CREATE', create: { volumes: [volume] } }), []);
  const [refusal] = operate(world, framework, { type: 'DESTROY', destroy: { volumes: [volume] } });
  assert.match(refusal!, /^Principal 'ops' no authorized to perform action DESTROY_VOLUME on object {"value":"ops",/);
  const more = reserved('cpus:1', 'web', 'ops');
  assert.deepEqual(operate(world, framework, { type: 'RESERVE', reserve: { resources: more } }), []);
  const unreserve = { type: 'UNRESERVE', unreserve: { resources: more } } as const;
  assert.deepEqual(operate(world, framework, unreserve), []);
});

test('an ERROR for a denied role or priority has the facts of the denial', () => {
  const nobody = (field: string): object[] => [{ principals: ALL, [field]: NONE }];
  const frameworkInfo = { user: 'nobody', name: 'f', principal: 'bob' };
  const peer = worldWith({ register_frameworks: nobody('roles') }).frameworkLink();
  peer.send({ type: 'SUBSCRIBE', frameworkInfo });
  assert.deepEqual(peer.takeOne('ERROR').facts, { kind: 'ACL_DENIED', acl: 'register_frameworks', principal: 'bob' });

  const framework = worldWith({ set_priorities: nobody('priorities') }).framework(frameworkInfo);
  framework.send({ type: 'REVIVE', demand: { '*': [{ resources: { cpus: 1 }, count: 1, priority: 11 }] } });
  const facts = { kind: 'ACL_DENIED', acl: 'set_priorities', principal: 'bob', priority: 11 };
  assert.deepEqual(framework.takeOne('ERROR').facts, facts);
});
