/** When a leader without agents gives way, and that the handovers end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Handover } from '../../../src/master/shell/handover.js';
import { START_MS, World } from '../harness.js';

/** Whether the leader gives way within five minutes. */
function givesWay(world: World, standbySinceMs: number): boolean {
  const handover = new Handover(world.state, () => undefined);
  for (let seconds = 0; seconds < 300; seconds += 5) {
    if (handover.isDue(world.nowMs, standbySinceMs)) return true;
    world.advance(5000);
  }
  return false;
}

function leaderOf(count: number, silent = count) {
  const world = new World();
  const agents = Array.from({ length: count }, () => world.agent());
  for (const agent of agents.slice(0, silent)) agent.close();
  return { world, agents };
}

function successorOf({ registry }: World, electedMs: number): World {
  const next = new World({ awaitsRegistry: true });
  next.advance(electedMs - START_MS);
  Object.assign(next.registry, structuredClone(registry));
  return next.recover();
}

for (const [silent, all, expected] of [
  [1, 1, false],
  [1, 2, false],
  [2, 4, false],
  [2, 2, true],
  [2, 3, true],
] as const) {
  test(`with ${silent} of ${all} agents silent, the leader ${expected ? 'gives way' : 'stays'}`, () => {
    assert.equal(givesWay(leaderOf(all, silent).world, START_MS), expected);
  });
}

test('a leader stays if it has no standby, or if the silent agents are drained', () => {
  assert.equal(givesWay(leaderOf(3).world, Infinity), false);

  const { world, agents } = leaderOf(3);
  for (const { id } of agents) world.operator({ type: 'DRAIN_AGENT', agentId: id });
  assert.equal(givesWay(world, START_MS), false);
});

test('a later leader gives way only to a standby from before the outage', () => {
  const { world } = leaderOf(3);
  assert.ok(givesWay(world, START_MS));
  assert.equal(givesWay(successorOf(world, world.nowMs), START_MS), true);
  assert.equal(givesWay(successorOf(world, world.nowMs), world.nowMs), false);
  assert.equal(givesWay(successorOf(world, START_MS + 1000), START_MS), false, 'the former clock was ahead');
});

test('a leader that no agent finds gives way, unless it has only just restarted', () => {
  const { world } = leaderOf(3);
  assert.equal(givesWay(successorOf(world, START_MS + 3_600_000), START_MS), true);
  assert.equal(givesWay(successorOf(world, START_MS + 150_000), START_MS), false);
});
