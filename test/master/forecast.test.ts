/** Forecasts of /why: intervals that contain the real wait, and what never happens. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TypeScriptEngine } from '../../src/allocator/engine/typescript-engine.js';
import { createRandom } from '../../src/base/random.js';
import type { Forecast as Forecasted } from '../../src/master/core/forecast/index.js';
import type { FrameworkInfo } from '../../src/protocol/messages/framework.js';
import { printWhy } from '../../src/master/core/views/index.js';
import { forecastJson, intervalText } from '../../src/master/core/views/why/when.js';
import { type AgentPeer, type FrameworkPeer, START_MS, task, World } from './harness.js';

interface Forecast {
  readonly text: string;
  readonly from?: number;
  readonly to?: number;
  readonly needs_source: string;
}

function forecastOf(world: World, framework: FrameworkPeer): Forecast {
  const query = { framework: framework.id, task: null, role: null };
  const text = [...printWhy(query, { state: world.state, nowMs: world.nowMs, visibility: null })].join('');
  return (JSON.parse(text) as { forecast: Forecast }).forecast;
}

function inRole(name: string, role: string, cpus?: number): Partial<FrameworkInfo> {
  const capabilities = [{ type: 'MULTI_ROLE' }];
  if (cpus === undefined) return { name, roles: [role], capabilities };
  const offerFilters = { [role]: { minAllocatableResources: [{ quantities: { cpus } }] } };
  return { name, roles: [role], capabilities, offerFilters };
}

/** Runs a task on the whole agent that ends after a time. */
function runTask(
  world: World,
  framework: FrameworkPeer,
  agent: AgentPeer,
  id: string,
  lengthMs: number,
  end = {},
): void {
  const offer = framework.offers().find(({ agentId }) => agentId === agent.id);
  assert.ok(offer, `an offer for ${id}`);
  framework.launch(offer, task(id, offer, '', { resources: offer.resources }));
  const send = (state: 'TASK_RUNNING' | 'TASK_FINISHED', fields = {}): void => {
    agent.update(framework.id, agent.status(id, state, { timestamp: world.nowMs / 1000, ...fields }));
    for (const status of framework.statuses()) framework.acknowledge(status);
  };
  send('TASK_RUNNING');
  if (lengthMs === Infinity) return;
  world.advance(lengthMs);
  send('TASK_FINISHED', end);
  world.advance(1_000);
}

test('a wait for tasks of equal length ends within the forecast', () => {
  const world = new World();
  const agent = world.agent('cpus:8;mem:4096');
  const busy = world.framework(inRole('busy', 'ads'));
  world.advance(1_000);
  for (let i = 0; i < 8; i++) runTask(world, busy, agent, `t${i}`, 600_000);
  runTask(world, busy, agent, 'last', Infinity);
  busy.send({ type: 'SUPPRESS' });
  const waiting = world.framework(inRole('waiting', 'eng', 4));
  world.advance(240_000);
  const { text, from, to, needs_source: source } = forecastOf(world, waiting);
  assert.match(text, /^likely within [34] to 9 minutes, for an offer with 4 cpus$/);
  assert.equal(source, 'minimum');
  const endSeconds = (world.nowMs + 360_000) / 1000;
  assert.ok(from! <= endSeconds + 1 && to! >= endSeconds - 1, `${from! - endSeconds} to ${to! - endSeconds}`);
  assert.deepEqual(forecastOf(world, waiting), { ...forecastOf(world, waiting) }, 'the same state, the same forecast');
});

test('of two frameworks that wait, the one with the smaller share gets the next resources', () => {
  const world = new World();
  const agent = world.agent('cpus:8;mem:4096');
  const busy = world.framework(inRole('busy', 'ads'));
  world.advance(1_000);
  for (let i = 0; i < 8; i++) runTask(world, busy, agent, `t${i}`, 600_000);
  runTask(world, busy, agent, 'last', Infinity);
  busy.send({ type: 'SUPPRESS' });
  const rich = world.framework(inRole('rich', 'eng', 8));
  const other = world.agent('cpus:8;mem:4096');
  world.advance(1_000);
  runTask(world, rich, other, 'own', Infinity);
  const poor = world.framework(inRole('poor', 'ops', 8));
  world.advance(240_000);
  const [first, second] = [forecastOf(world, poor), forecastOf(world, rich)];
  assert.ok(first.to! < (second.to ?? Infinity), `${first.text}; ${second.text}`);
});

/** Frameworks that hold all agents and wait for one more task each. */
function crowdedWorld(seed: number, roleSorter: 'drf' | 'usage'): [World, FrameworkPeer[]] {
  const random = createRandom(seed);
  const roles = ['a', 'a/x', 'a/y', 'b', 'c/z'];
  const world = new World({
    weights: roles.map((role) => ({ role, weight: random.whole(1, 3) })),
    allocator: { engine: (options) => new TypeScriptEngine(options), roleSorter },
  });
  world.state.allocator.recoverRoleUsages(
    world.nowMs,
    roles.map((role) => {
      const [usage, ownUsage] = [random.whole(0, 100) / 100, random.whole(0, 100) / 100];
      return { role, usage, ownUsage };
    }),
  );
  const waiting = Array.from({ length: random.whole(2, 7) }, (_, n) => {
    const role = random.pick(roles);
    const capabilities = [{ type: 'MULTI_ROLE' }, { type: 'DEMAND' }];
    const framework = world.framework({ name: `f${n}`, roles: [role], capabilities });
    const agent = world.agent(`cpus:${random.whole(100, 900) / 100};mem:${random.whole(100, 900)}`);
    world.advance(1_000);
    runTask(world, framework, agent, `t${n}`, Infinity);
    framework.send({ type: 'SUPPRESS' });
    return { framework, role };
  });
  for (const { framework, role } of waiting) {
    const request = { resources: { cpus: 1, mem: 100 }, count: 1, priority: random.whole(0, 1) };
    framework.send({ type: 'REVIVE', demand: { [role]: [request] } });
  }
  return [world, waiting.map(({ framework }) => framework)];
}

for (const sorter of ['drf', 'usage'] as const) {
  test(`only the framework that gets the next offer is told that it waits no longer (${sorter})`, () => {
    for (let seed = 1; seed <= 50; seed++) {
      const [world, frameworks] = crowdedWorld(seed, sorter);
      world.agent('cpus:1;mem:100');
      const first = frameworks.filter((one) => forecastOf(world, one).to === world.nowMs / 1000);
      assert.deepEqual(
        frameworks.flatMap((one) => one.offers()),
        [],
        'the agent is not offered yet',
      );
      world.advance(1_000);
      const offered = frameworks.filter((one) => one.offers().length > 0);
      assert.deepEqual(
        first.map(({ id }) => id),
        offered.map(({ id }) => id),
        `seed ${seed}`,
      );
      assert.equal(offered.length, 1);
    }
  });
}

test('never: no agent is large enough, or the quota forbids it', () => {
  const world = new World();
  world.agent('cpus:16;mem:4096');
  const big = world.framework(inRole('big', 'eng', 64));
  world.advance(1_000);
  const { text } = forecastOf(world, big);
  assert.equal(text, 'never, unless an agent with 64 cpus joins');
  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'ads', limits: { cpus: 2 } }], force: true });
  const limited = world.framework(inRole('limited', 'ads', 4));
  world.advance(1_000);
  assert.match(forecastOf(world, limited).text, /^never, unless the quota limit of role ads allows 4 cpus/);
});

test('stated demand: the forecast is for its tasks, and unknown resources never come', () => {
  const world = new World();
  world.agent('cpus:16;mem:4096');
  const demand = { eng: [{ resources: { cpus: 20 }, count: 3 }] };
  const capabilities = [{ type: 'MULTI_ROLE' }, { type: 'DEMAND' }];
  const waiting = world.framework({ name: 'waiting', roles: ['eng'], capabilities }, { demand });
  world.advance(1_000);
  const { text, needs_source: source } = forecastOf(world, waiting);
  assert.deepEqual([text, source], ['never, unless an agent with 20 cpus joins', 'stated']);
  waiting.send({ type: 'REVIVE', demand: { eng: [{ resources: { fpgas: 1 }, count: 1 }] } });
  assert.equal(forecastOf(world, waiting).text, 'never, unless an agent with 1 fpgas joins');
});

test('a request for one agent is not met by others', () => {
  const world = new World();
  world.agent('cpus:16;mem:4096');
  const small = world.agent('cpus:4;mem:4096');
  const demand = { '*': [{ resources: { cpus: 8 }, count: 1, agentId: small.id }] };
  const waiting = world.framework({ name: 'waiting' }, { demand });
  world.advance(1_000);
  assert.equal(forecastOf(world, waiting).text, 'never, unless an agent with 8 cpus joins');
});

test('without ended tasks there is no estimate', () => {
  const world = new World();
  const agent = world.agent('cpus:8;mem:4096');
  const busy = world.framework(inRole('busy', 'ads'));
  world.advance(1_000);
  runTask(world, busy, agent, 't', 60_000);
  runTask(world, busy, agent, 'last', Infinity);
  const waiting = world.framework(inRole('waiting', 'eng', 4));
  world.advance(5_000);
  assert.match(forecastOf(world, waiting).text, /^no estimate: only 1 task has ended so far/);
  assert.ok(world.nowMs > START_MS);
});

test('the ends of preempted tasks give no estimate', () => {
  const world = new World();
  const agent = world.agent('cpus:8;mem:4096');
  const busy = world.framework(inRole('busy', 'ads'));
  world.advance(1_000);
  const preempted = { state: 'TASK_KILLED', reason: 'REASON_CONTAINER_PREEMPTED' };
  for (let i = 0; i < 8; i++) runTask(world, busy, agent, `t${i}`, 10_000, preempted);
  runTask(world, busy, agent, 'last', Infinity);

  const waiting = world.framework(inRole('waiting', 'eng', 4));
  world.advance(5_000);
  assert.match(forecastOf(world, waiting).text, /^no estimate/);
});

test('there is no estimate while another framework keeps the offers', () => {
  const world = new World();
  world.agent('cpus:8;mem:4096');
  world.framework(inRole('silent', 'ads'));
  world.advance(1_000);

  const waiting = world.framework(inRole('waiting', 'eng', 4));
  world.advance(5_000);
  assert.equal(forecastOf(world, waiting).text, 'no estimate: it depends on how soon other frameworks decline');
});

test('a wait longer than all simulated ones is at least as long as the text says', () => {
  const forecast = { type: 'interval', source: 'stated', needs: [new Map()], toMs: Infinity, endedTasks: 9 };
  const textFrom = (fromMs: number): unknown => forecastJson({ ...forecast, fromMs } as Forecasted, 0, null)['text'];
  assert.equal(textFrom(7_700_000), 'likely after more than 2 hours');
  assert.equal(textFrom(1_500), 'no estimate: it depends on too many other tasks');
});

test('intervals are rounded to the outside', () => {
  assert.equal(intervalText(250_000, 530_000), '4 to 9 minutes');
  assert.equal(intervalText(0, 0), '2 seconds');
  assert.equal(intervalText(300_000, 300_000), '5 to 6 minutes');
  assert.equal(intervalText(10_000, 3 * 86_400_000), '3 days');
});
