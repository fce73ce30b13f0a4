/** The offers of an agent that misses pings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { World } from './harness.js';

/** The first two of four agents are silent; the first is larger than the others. */
function withSilentAgents(config = {}) {
  const world = new World(config);
  const agents = ['cpus:4;mem:512', ...Array(3).fill('cpus:2;mem:512')].map((text) => world.agent(text));
  for (const agent of agents.slice(0, 2)) agent.answersPings = false;
  world.advance(31_000);

  const offeredTo = (framework): number[] => {
    world.advance(3000);
    return framework
      .offers()
      .map(({ agentId }) => agents.findIndex(({ id }) => id === agentId))
      .sort();
  };
  return { world, agents, offeredTo };
}

function demandOf(cpus: number, count: number, more = {}) {
  return { demand: { '*': [{ resources: { cpus, mem: 64 }, count, ...more }] } };
}

for (const more of [{}, { gang: true }, { durationMs: 60_000 }]) {
  test(`a demand with ${JSON.stringify(more)} is met by the agents that answer`, () => {
    const { world, offeredTo } = withSilentAgents();

    assert.deepEqual(offeredTo(world.framework({}, demandOf(2, 2, more))), [2, 3]);
  });

  test(`a demand with ${JSON.stringify(more)} gets a silent agent if no other could meet it`, () => {
    const { world, offeredTo } = withSilentAgents();

    assert.deepEqual(offeredTo(world.framework({}, demandOf(4, 1, more))), [0]);
  });
}

test('a demand gets an agent as soon as that answers again', () => {
  const { world, agents, offeredTo } = withSilentAgents();
  const framework = world.framework({}, demandOf(2, 10));
  assert.deepEqual(offeredTo(framework), [2, 3]);

  agents[1].send({ type: 'PONG' });
  assert.deepEqual(offeredTo(framework), [1]);
});

test('a framework without a stated demand is offered silent agents, as in Mesos', () => {
  const { world, offeredTo } = withSilentAgents();

  assert.deepEqual(offeredTo(world.framework()), [0, 1, 2, 3]);
});

test('the replay of an older journal offers silent agents', () => {
  const { world, offeredTo } = withSilentAgents({ agentConditions: false });

  assert.deepEqual(offeredTo(world.framework({}, demandOf(2, 10))), [0, 1, 2, 3]);
});
