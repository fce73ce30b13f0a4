/** Metrics of waiting frameworks by role and reason. */
import assert from 'node:assert/strict';
import { text as textOf } from 'node:stream/consumers';
import { test } from 'node:test';
import { viewMetrics } from '../../src/master/core/views/index.js';
import { snapshotMaster } from '../../src/sim/replay/replay-cores.js';
import { prometheusPieces } from '../../src/platform/telemetry/prometheus.js';
import { type FrameworkPeer, task, World } from './harness.js';

const PREFIX = 'master/waiting_frameworks/';

function waiting(world: World): Record<string, number> {
  const before = JSON.stringify(snapshotMaster(world.state));
  const metrics = Object.assign({}, ...viewMetrics(world.state, world.nowMs)) as Record<string, number>;
  assert.equal(JSON.stringify(snapshotMaster(world.state)), before, 'the master is unchanged');
  const found = Object.entries(metrics).filter(([name]) => name.startsWith(PREFIX));
  return Object.fromEntries(found.map(([name, count]) => [name.slice(PREFIX.length), count]));
}

function subscribe(world: World, ...roles: string[]): FrameworkPeer {
  return world.framework({ roles, capabilities: [{ type: 'MULTI_ROLE' }] });
}

test('frameworks that have had no offer for a while are counted by role and reason', async () => {
  const world = new World();
  const ads = subscribe(world, 'ads');
  assert.deepEqual(waiting(world), {}, 'it has just subscribed');
  world.advance(6_000);
  assert.deepEqual(waiting(world), { 'role_ads/reason_no-agents': 1 });
  world.agent();
  world.advance(6_000);
  assert.deepEqual(waiting(world), { 'role_ads/reason_unanswered': 1 });
  const [offer] = ads.offers();
  ads.launch(offer!, task('t', offer!, '', { resources: offer!.resources }));
  for (const role of ['eng/a', 'eng/a', 'eng/b']) subscribe(world, role);
  const both = subscribe(world, 'ads', 'eng/b');
  both.send({ type: 'SUPPRESS', roles: ['ads'] });
  world.advance(6_000);
  assert.deepEqual(waiting(world), {
    'role_ads/reason_used': 1,
    'role_eng/a/reason_used': 2,
    'role_eng/b/reason_used': 2,
  });
  const text = await textOf(prometheusPieces(viewMetrics(world.state, world.nowMs)));
  assert.match(text, /^master_waiting_frameworks\{role="eng\/a",reason="used"\} 2$/m);
});

test('a request examines frameworks together, unless they differ in what they accept, and a limited number', () => {
  const world = new World();
  world.agent();
  const first = subscribe(world, 'first');
  world.advance(1_000);
  const [offer] = first.offers();
  first.launch(offer!, task('t', offer!, '', { resources: offer!.resources })).send({ type: 'SUPPRESS' });
  for (let i = 0; i < 60; i++) subscribe(world, `r${i}`);
  world.advance(6_000);
  const count = (reason: string): number => Object.keys(waiting(world)).filter((name) => name.endsWith(reason)).length;
  assert.deepEqual([count('_used'), count('_not-examined')], [60, 0]);
  for (let i = 1; i <= 60; i++) {
    const offerFilters = { special: { minAllocatableResources: [{ quantities: { cpus: i } }] } };
    world.framework({ roles: ['special'], capabilities: [{ type: 'MULTI_ROLE' }], offerFilters });
  }
  world.advance(6_000);
  assert.equal(waiting(world)['role_special/reason_not-examined'], 11);
});

test('frameworks whose stated demand is met are not counted, however many they are', () => {
  const world = new World();
  for (let i = 0; i < 55; i++) world.framework({}, { demand: { '*': [] } });
  world.agent();
  world.advance(6_000);
  assert.deepEqual(waiting(world), {});
});
