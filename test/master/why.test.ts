/** /why: the sentence and reasons for frameworks, tasks and roles, and what a principal may see. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readAcls } from '../../src/authorizer/acls.js';
import { createAuthorizer } from '../../src/authorizer/authorizer.js';
import type { FrameworkInfo } from '../../src/protocol/messages/framework.js';
import { printWhy, type Visibility, visibilityOf } from '../../src/master/core/views/index.js';
import { snapshotMaster } from '../../src/sim/replay/replay-cores.js';
import { type FrameworkPeer, task, World } from './harness.js';

interface Explained {
  readonly summary: string;
  readonly reasons: readonly { readonly reason: string; readonly agents?: number; readonly text: string }[];
  readonly agents: readonly { readonly hostname: string; readonly free: object; readonly reason: string }[];
  readonly forecast?: { readonly text: string };
  readonly demand?: readonly { readonly waiting: number }[];
}

type Query = Partial<Record<'framework' | 'task' | 'role', string>>;

function why(world: World, query: Query, visibility: Visibility = null): Explained {
  const before = JSON.stringify(snapshotMaster(world.state));
  const context = { state: world.state, nowMs: world.nowMs, visibility };
  const text = [...printWhy({ framework: null, task: null, role: null, ...query }, context)].join('');
  assert.equal(JSON.stringify(snapshotMaster(world.state)), before, 'the master is unchanged');
  return JSON.parse(text) as Explained;
}

/** The reasons with their number of agents. */
function reasonsOf({ reasons }: Explained): string[] {
  return reasons.map(({ reason, agents }) => `${reason} ${agents ?? '-'}`);
}

function inRole(name: string, role: string, info: Partial<FrameworkInfo> = {}): Partial<FrameworkInfo> {
  return { name, roles: [role], capabilities: [{ type: 'MULTI_ROLE' }], ...info };
}

function declineAll(framework: FrameworkPeer, refuseSeconds: number): void {
  const offerIds = framework.offers().map(({ id }) => id);
  framework.send({ type: 'DECLINE', offerIds, filters: { refuseSeconds } });
}

test('a framework waits: no agents, unanswered offers, filters, offers of others', () => {
  const world = new World();
  const spark = world.framework(inRole('spark', 'eng'));
  const early = 'Framework spark has just subscribed: no agent is registered.';
  assert.equal(why(world, { framework: 'spark' }).summary, early);
  world.agent('cpus:8;mem:4096');
  for (let i = 0; i < 3; i++) world.agent();
  world.advance(65_000);
  assert.match(why(world, { framework: spark.id }).summary, /^Framework spark has not answered its offers of all 4 /);
  declineAll(spark, 600);
  world.advance(240_000);
  const refused = why(world, { framework: 'spark' });
  const text = 'Framework spark has had no offer for 5m: its filters refuse all 4 agents for another 6m.';
  assert.equal(refused.summary, text);
  assert.deepEqual(reasonsOf(refused), ['refused 4']);
  const [first] = refused.agents;
  assert.deepEqual([first?.free, first?.reason], [{ cpus: 8, mem: 4096 }, 'refused'], 'the largest comes first');

  const other = world.framework(inRole('other', 'ads'));
  world.advance(2_000);
  const [offer] = other.offers();
  other.launch(offer!, task('t', offer!, '', { resources: offer!.resources }));
  assert.deepEqual(reasonsOf(why(world, { framework: 'spark' })), ['offered 3', 'used 1']);
  assert.match(why(world, { task: 't' }).summary, /^Task t has been assigned to agent host\d+ and waits/);
  assert.match(why(world, { task: 't', framework: other.id }).summary, /^Task t /);
  spark.send({ type: 'SUPPRESS' });
  const { summary } = why(world, { framework: 'spark' });
  assert.equal(summary, 'Framework spark has suppressed offers in role eng; it gets offers when it revives them.');
  spark.close();
  assert.match(why(world, { framework: 'spark' }).summary, /^Framework spark is disconnected/);
});

test('the summary compares the stated need of a framework with the largest agent', () => {
  const world = new World();
  world.agent('cpus:16;mem:4096');
  const offerFilters = (cpus: number): NonNullable<FrameworkInfo['offerFilters']> => {
    return { eng: { minAllocatableResources: [{ quantities: { cpus } }] } };
  };
  const big = world.framework(inRole('big', 'eng', { offerFilters: offerFilters(64) }));
  world.advance(1_000);
  const tooMuch = why(world, { framework: big.id });
  assert.equal(tooMuch.summary, 'Framework big needs 64 cpus; the largest agent has 16.');
  assert.deepEqual(reasonsOf(tooMuch), ['minimum 1']);
  const other = world.framework(inRole('other', 'ads'));
  world.advance(1_000);
  const [offer] = other.offers();
  other.launch(offer!, task('t', offer!, 'cpus:10;mem:1024'));
  declineAll(other, 600);
  const middle = world.framework(inRole('middle', 'eng', { offerFilters: offerFilters(12) }));
  world.advance(6_000);
  declineAll(other, 600);
  world.advance(6_000);
  const summary = 'Framework middle needs 12 cpus; the largest free agent has 6.';
  assert.equal(why(world, { framework: middle.id }).summary, summary);
  assert.match(why(world, { role: 'eng' }).summary, / Of 2 frameworks in role eng it has waited longest\.$/);
});

test('unanswered offers are named although reserved resources of the agent are free', () => {
  const world = new World();
  world.agent('cpus:2;cpus(ads):1;mem:1024');
  world.framework(inRole('hoarder', 'web'));
  world.advance(5_000);
  const { summary } = why(world, { role: 'web' });
  assert.equal(summary, 'Framework hoarder has not answered its offers of the only agent for 5s.');
});

test('agents that are not offered are counted by state', () => {
  const world = new World();
  const [gone, off] = [world.agent(), world.agent()];
  const spark = world.framework(inRole('spark', 'eng'));
  world.operator({ type: 'DEACTIVATE_AGENT', agentId: off.id });
  gone.close();
  world.advance(1_000);
  assert.deepEqual(reasonsOf(why(world, { framework: spark.id })).sort(), ['deactivated 1', 'disconnected 1']);
  assert.match(why(world, { framework: spark.id }).forecast!.text, /^never, .* becomes active again/);
});

test('objects are found by a unique part of the id; invisible ones do not exist', () => {
  const world = new World();
  const mine = world.framework(inRole('mine', 'eng', { user: 'ann' }));
  const other = world.framework(inRole('secret', 'ads', { user: 'bob' }));
  assert.match(why(world, { framework: mine.id.slice(-4) }).summary, /^Framework mine/);
  const ambiguous = new RegExp(`ambiguous; give one of ${mine.id}, ${other.id}`);
  assert.throws(() => why(world, { framework: 'master-' }), ambiguous);
  assert.throws(() => why(world, { framework: 'nothing' }), /NOT_FOUND.*see \/frameworks/);
  assert.throws(() => why(world, {}), /give framework=ID, task=ID or role=NAME/);
  assert.throws(() => why(world, { role: 'eng', framework: mine.id }), /INVALID_ARGUMENT/);

  const acls = readAcls({
    permissive: false,
    view_frameworks: [{ principals: { values: ['ann'] }, users: { values: ['ann'] } }],
    view_roles: [{ principals: { values: ['ann'] }, roles: { values: ['eng'] } }],
  });
  const ann = visibilityOf(createAuthorizer(acls), 'ann');
  assert.match(why(world, { framework: 'master-' }, ann).summary, /^Framework mine/, 'the only visible one');
  assert.match(why(world, { role: 'eng' }, ann).summary, /^Framework mine/);
  assert.throws(() => why(world, { framework: other.id }, ann), /NOT_FOUND/);
  assert.throws(() => why(world, { role: 'ads' }, ann), /NOT_FOUND/);
});

const needs = (quantities: Record<string, number>): Partial<FrameworkInfo> => {
  return { offerFilters: { eng: { minAllocatableResources: [{ quantities }] } } };
};

test('a framework that must not use the agents with enough resources learns why', () => {
  const world = new World();
  world.agent('cpus:4;mem:4096;gpus:2');
  world.agent('cpus:8;mem:4096');
  const plain = world.framework(inRole('plain', 'eng', needs({ gpus: 1 })));
  world.advance(2_000);
  const { summary, forecast } = why(world, { framework: plain.id });
  const reason = 'it lacks the capability GPU_RESOURCES, which 1 of 2 agents requires';
  assert.equal(summary, `Framework plain needs 1 gpus: ${reason}.`);
  assert.match(forecast!.text, /^never, unless an agent joins that the framework may be offered/);
});

test('without agents nobody is told that they are too small', () => {
  const world = new World();
  const capabilities = [{ type: 'DEMAND' as const }];
  world.framework({ name: 'spark', capabilities }, { demand: { '*': [{ resources: { cpus: 1 }, count: 1 }] } });
  const { summary } = why(world, { framework: 'spark' });
  assert.equal(summary, 'Framework spark has just subscribed: no agent is registered.');
});

test('a higher quota is no help if no agent is large enough', () => {
  const world = new World();
  world.agent('cpus:8;mem:4096');
  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'eng', limits: { cpus: 2 } }], force: true });
  const [huge, big] = [64, 4].map((cpus) => world.framework(inRole(`needs ${cpus}`, 'eng', needs({ cpus }))));
  world.advance(2_000);
  assert.match(why(world, { framework: huge!.id }).forecast!.text, /^never, unless an agent with 64 cpus joins/);
  const limited = why(world, { framework: big!.id }).forecast!.text;
  assert.match(limited, /^never, unless the quota limit of role eng allows 4 cpus/);
});

test('there is no forecast for a framework that declines every offer, or whose tasks fail', () => {
  const world = new World();
  world.agent('cpus:4;mem:4096');
  const spark = world.framework(inRole('spark', 'eng'));
  for (let i = 0; i < 3; i++) {
    world.advance(10_000);
    declineAll(spark, 5);
  }
  const declined = 'no estimate: it has declined all 3 offers, also of 4 cpus and 4096 MB of memory';
  assert.equal(why(world, { framework: spark.id }).forecast?.text, declined);
  spark.close();
  const [agent, shop] = [world.agent('cpus:4;mem:4096'), world.framework(inRole('shop', 'web'))];
  for (const id of ['t1', 't2', 't3', 't4']) {
    world.advance(10_000);
    const offers = shop.offers();
    const offer = offers.find(({ agentId }) => agentId === agent.id)!;
    const others = offers.filter((one) => one !== offer).map((one) => one.id);
    shop.send({ type: 'DECLINE', offerIds: others, filters: { refuseSeconds: 3_600 } });
    shop.launch(offer, task(id, offer, 'cpus:1;mem:64'));
    agent.update(shop.id, agent.status(id, id === 't1' ? 'TASK_FINISHED' : 'TASK_FAILED', { message: 'no disk' }));
    for (const status of shop.statuses()) shop.acknowledge(status);
  }
  world.advance(10_000);
  declineAll(shop, 3_600);
  world.advance(10_000);
  const failing = why(world, { framework: shop.id });
  assert.equal(failing.forecast?.text, 'no estimate: its latest 3 tasks have failed: no disk');
  assert.ok(failing.reasons.some(({ reason }) => reason === 'failing'));
});

test('a framework that has suppressed offers waits for no tasks', () => {
  const world = new World();
  const job = world.framework(inRole('job', 'eng'));
  job.send({ type: 'REVIVE', demand: { eng: [{ resources: { cpus: 1 }, count: 2 }] } });
  assert.deepEqual(
    why(world, { framework: job.id }).demand?.map(({ waiting }) => waiting),
    [2],
  );
  job.send({ type: 'SUPPRESS' });
  assert.deepEqual(
    why(world, { framework: job.id }).demand?.map(({ waiting }) => waiting),
    [0],
  );
});
