/** Tasks without `checkpoint` whose agent disconnects, and tasks that return after TASK_LOST. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TaskMessage } from '../../src/protocol/messages/task.js';
import { launched, reregisterAgent, running } from './agent-fixtures.js';
import { type AgentPeer, asTask, resources, task, World } from './harness.js';

const LOSSES: Record<string, (world: World, agent: AgentPeer) => void> = {
  disconnected(world, agent) {
    agent.close();
    world.advance(5000);
  },
  unreachable(world, agent) {
    agent.answersPings = false;
    world.advance(100_000);
  },
};

function scene(settings = {}, info = {}) {
  const world = new World(settings);
  const framework = world.framework(info);
  const agent = world.agent();
  launched(world, framework, agent, 't');
  const frameworks = [world.state.frameworks.get(framework.id)!.info];
  return {
    world,
    framework,
    agent,
    states: () => framework.statuses().map(({ taskId, state }) => `${taskId} ${state}`),
    comeBack: (more: Partial<TaskMessage> = {}) =>
      reregisterAgent(world, agent, { frameworks, tasks: [running(framework, agent, 't', more)] }),
  };
}

function retry({ world, framework }: ReturnType<typeof scene>, agent: AgentPeer) {
  world.advance(10_000);
  const offer = framework.offers().findLast(({ agentId }) => agentId === agent.id)!;
  framework.launch(offer, task('t', offer));
}

test('[B35] a connection that is reset loses no task', () => {
  const { world, agent, states, comeBack } = scene();
  agent.close();
  world.advance(3000);
  const again = comeBack();
  world.advance(60_000);
  assert.deepEqual([states(), again.take('KILL_TASK')], [[], []]);
});

for (const [name, lose] of Object.entries(LOSSES)) {
  test(`a lost task whose agent was ${name} is killed without a further status if others were launched`, () => {
    const { world, framework, agent, states, comeBack } = scene();
    lose(world, agent);
    assert.deepEqual(states(), ['t TASK_LOST']);
    launched(world, framework, world.agent(), 'retry');

    const again = comeBack();
    assert.equal(again.takeOne('KILL_TASK').taskId, 't');
    assert.deepEqual(states(), []);
    framework.send({ type: 'RECONCILE', tasks: [{ taskId: asTask('t') }] });
    assert.deepEqual(states(), ['t TASK_LOST']);

    again.update(framework.id, again.status('t', 'TASK_KILLED'));
    assert.deepEqual(states(), []);
    assert.equal(again.takeOne('STATUS_UPDATE_ACKNOWLEDGEMENT').taskId, 't');
    assert.deepEqual(
      Array.from(world.state.frameworks.get(framework.id)!.tasks.values(), ({ id }) => id),
      ['retry'],
    );
  });

  test(`a lost task whose agent was ${name} is killed on its return if its framework has asked for that`, () => {
    const { world, framework, agent, comeBack } = scene();
    lose(world, agent);
    framework.send({ type: 'KILL', taskId: asTask('t') });

    assert.equal(comeBack().takeOne('KILL_TASK').taskId, 't');
  });

  test(`a framework that never retries gets the result of a lost task whose agent was ${name}`, () => {
    const { world, framework, agent, states, comeBack } = scene();
    lose(world, agent);
    const again = comeBack();
    world.advance(60_000);
    again.update(framework.id, again.status('t', 'TASK_FINISHED'));
    assert.deepEqual(again.take('KILL_TASK'), []);
    assert.deepEqual(states(), ['t TASK_LOST', 't TASK_FINISHED']);
  });

  for (const end of ['TASK_FAILED', 'TASK_KILLED', 'TASK_LOST', 'TASK_GONE'] as const) {
    for (const isRetried of [false, true]) {
      test(`a lost task whose agent was ${name} returns as ${end}; retried: ${isRetried}`, () => {
        const { world, framework, agent, states, comeBack } = scene();
        lose(world, agent);
        states();
        if (isRetried) launched(world, framework, world.agent(), 'retry');

        const status = agent.status('t', end);
        const again = comeBack({ state: end, statusUpdateState: end, statusUpdateUuid: status.uuid });
        again.update(framework.id, status);
        if (end === 'TASK_FAILED' && !isRetried) return assert.deepEqual(states(), ['t TASK_FAILED']);

        // The agent resends the status if the acknowledgement was lost.
        again.update(framework.id, status);
        assert.deepEqual([states(), again.take('STATUS_UPDATE_ACKNOWLEDGEMENT').length], [[], 2]);
      });
    }
  }

  test(`a task whose agent was ${name} twice is lost once`, () => {
    const { world, agent, states, comeBack } = scene();
    lose(world, agent);
    lose(world, comeBack());
    assert.deepEqual(states(), ['t TASK_LOST']);
  });
}

test('a lost task is not lost again when its agent is marked gone', () => {
  const { world, agent, states } = scene();
  LOSSES.unreachable!(world, agent);
  world.operator({ type: 'MARK_AGENT_GONE', agentId: agent.id });
  assert.deepEqual([world.state.goneAgents.size, states()], [1, ['t TASK_LOST']]);
});

for (const reconciles of [false, true]) {
  test(`only a framework that has learned of a task's return gets its TASK_KILLED; reconciles: ${reconciles}`, () => {
    const { world, framework, agent, states, comeBack } = scene();
    LOSSES.disconnected!(world, agent);
    const again = comeBack();
    if (reconciles) framework.send({ type: 'RECONCILE' });
    assert.deepEqual(states(), reconciles ? ['t TASK_LOST', 't TASK_RUNNING'] : ['t TASK_LOST']);

    launched(world, framework, again, 'retry');
    again.update(framework.id, again.status('t', 'TASK_KILLED'));
    assert.deepEqual(states(), reconciles ? ['t TASK_KILLED'] : []);
  });
}

test('reconciliation reveals a lost task that ignores its kill, so that the framework can end it', () => {
  const { world, framework, agent, states, comeBack } = scene();
  LOSSES.disconnected!(world, agent);
  launched(world, framework, world.agent(), 'retry');
  const again = comeBack();
  const answersAfter = (ms: number) => {
    world.advance(ms);
    framework.take();
    framework.send({ type: 'RECONCILE', tasks: [{ taskId: asTask('t') }] });
    return states();
  };
  assert.deepEqual([answersAfter(59_000), answersAfter(2000)], [['t TASK_LOST'], ['t TASK_RUNNING']]);

  again.update(framework.id, again.status('t', 'TASK_KILLED'));
  assert.deepEqual(states(), ['t TASK_KILLED']);
});

test('a retry with the id of the lost task gets its statuses', () => {
  const { world, framework, agent, states } = scene();
  LOSSES.disconnected!(world, agent);
  const other = world.agent();
  launched(world, framework, other, 't');
  other.update(framework.id, other.status('t', 'TASK_KILLED'));
  assert.equal(states().at(-1), 't TASK_KILLED');
});

test('a retry that is refused for its id neither kills the lost task nor cancels its kill', () => {
  const returned = scene();
  LOSSES.unreachable!(returned.world, returned.agent);
  const again = returned.comeBack();
  retry(returned, again);
  again.update(returned.framework.id, again.status('t', 'TASK_FINISHED'));
  assert.deepEqual(again.take('KILL_TASK'), []);
  assert.deepEqual(returned.states(), ['t TASK_LOST', 't TASK_ERROR', 't TASK_RUNNING', 't TASK_FINISHED']);

  const killed = scene();
  LOSSES.unreachable!(killed.world, killed.agent);
  killed.framework.send({ type: 'KILL', taskId: asTask('t') });
  retry(killed, killed.world.agent());
  assert.equal(killed.states().at(-1), 't TASK_ERROR');
  assert.equal(killed.comeBack().takeOne('KILL_TASK').taskId, 't');
});

function whileKilling(settings = {}, info = {}) {
  const play = scene(settings, info);
  LOSSES.disconnected!(play.world, play.agent);
  launched(play.world, play.framework, play.world.agent(), 'other');
  const again = play.comeBack();
  assert.equal(again.takeOne('KILL_TASK').taskId, 't');
  return { ...play, again };
}

const idsRunBy = (agent: AgentPeer) => agent.take('RUN_TASK').map((run) => run.task.taskId);

for (const [flow, settings] of Object.entries({ own: {}, Mesos: { adaptiveOffers: false, toleratesPauses: false } })) {
  for (const place of ['on the same agent', 'elsewhere']) {
    test(`a retry ${place} waits for the id of a lost task that is being killed, with the ${flow} flow`, () => {
      const play = whileKilling(settings);
      const { world, framework, again, states } = play;
      const agent = place === 'elsewhere' ? world.agent() : again;
      retry(play, agent);
      world.advance(30_000);
      framework.send({ type: 'RECONCILE', tasks: [{ taskId: asTask('t') }] });
      assert.deepEqual([states(), idsRunBy(agent)], [['t TASK_STAGING'], []]);

      again.update(framework.id, again.status('t', 'TASK_KILLED'));
      if (agent === again) {
        assert.deepEqual(idsRunBy(agent), [], 'the former executor is still exiting');
        world.advance(1100);
      }
      assert.deepEqual(idsRunBy(agent), ['t']);
      agent.update(framework.id, agent.status('t', 'TASK_RUNNING'));
      assert.deepEqual(states(), ['t TASK_RUNNING']);
    });
  }
}

test('a retry that waits for its id keeps its resources, and delays no other task of its call', () => {
  const { world, framework, again } = whileKilling();
  const agent = world.agent();
  world.advance(10_000);
  const offer = framework.offers().findLast(({ agentId }) => agentId === agent.id)!;
  framework.launch(offer, task('t', offer), task('sibling', offer));
  assert.deepEqual(idsRunBy(agent), ['sibling']);

  const free = () => world.state.allocator.optimistic.available(agent.id);
  const [sibling] = world.state.agents.get(agent.id)!.tasks;
  const left = world.state.agents.get(agent.id)!.total.minus(sibling!.resources).minus(sibling!.resources);
  assert.ok(left.contains(free()));

  again.update(framework.id, again.status('t', 'TASK_KILLED'));
  assert.deepEqual(idsRunBy(agent), ['t']);
});

test('a retry that waits for its id starts under a quota that it fills', () => {
  const { world, framework, again, states } = whileKilling({}, { role: 'team' });
  const hasCpus = (offer) => offer.resources.some(({ name }) => name === 'cpus');
  // The fixture returns the lost task in the role `*`, so the quota is for the other task and the retry.
  world.operator({ type: 'UPDATE_QUOTA', configs: [{ role: 'team', limits: { cpus: 2 } }] });
  world.agent();
  world.advance(10_000);
  const offer = framework.offers().findLast(hasCpus)!;
  framework.launch(offer, task('t', offer));
  world.advance(30_000);
  assert.deepEqual([states(), framework.offers().filter(hasCpus)], [[], []]);

  again.update(framework.id, again.status('t', 'TASK_KILLED'));
  world.advance(1100);
  const started = world.state.frameworks.get(framework.id)!.tasks.get(asTask('t'))!;
  assert.deepEqual([states(), started.state, started.agentId], [[], 'TASK_STAGING', offer.agentId]);
});

test('a retry that waits for its id meets its stated demand once', () => {
  const { world, framework, again } = whileKilling();
  for (const { id } of framework.offers()) framework.send({ type: 'DECLINE', offerIds: [id] });
  framework.send({ type: 'REVIVE', demand: { '*': [{ resources: { cpus: 1, mem: 64 }, count: 1 }] } });
  world.advance(10_000);
  const offer = framework.offers().at(-1)!;
  framework.launch(offer, task('t', offer));
  world.advance(30_000);

  again.update(framework.id, again.status('t', 'TASK_KILLED'));
  world.advance(1100);
  for (const { id } of framework.offers()) framework.send({ type: 'DECLINE', offerIds: [id] });
  world.advance(60_000);
  const started = world.state.frameworks.get(framework.id)!.tasks.get(asTask('t'))!;
  assert.deepEqual([started.state, started.agentId, framework.offers()], ['TASK_STAGING', offer.agentId, []]);
});

test('a task group waits as a whole for the id of one of its tasks', () => {
  const { world, framework, again } = whileKilling();
  const agent = world.agent('cpus:4;mem:4096;disk:100');
  world.advance(10_000);
  const offer = framework.offers().findLast(({ agentId }) => agentId === agent.id)!;
  const executor = { executorId: 'pod', type: 'DEFAULT', resources: resources('cpus:0.5;mem:32;disk:10') };
  const taskGroup = { tasks: [task('t', offer), task('sibling', offer)] };
  framework.accept([offer], [{ type: 'LAUNCH_GROUP', launchGroup: { executor, taskGroup } }]);
  assert.deepEqual([agent.take('RUN_TASK_GROUP'), framework.statuses()], [[], []]);

  again.update(framework.id, again.status('t', 'TASK_KILLED'));
  assert.equal(agent.takeOne('RUN_TASK_GROUP').taskGroup.tasks.length, 2);
});

test('a waiting retry starts if the lost task is cut off again, and that task is killed on its next return', () => {
  const play = whileKilling();
  const { world, framework, again, states } = play;
  const agent = world.agent();
  retry(play, agent);
  LOSSES.disconnected!(world, again);
  assert.deepEqual([states(), idsRunBy(agent)], [[], ['t']]);

  assert.equal(play.comeBack().takeOne('KILL_TASK').taskId, 't');
  assert.equal(world.state.frameworks.get(framework.id)!.tasks.get(asTask('t'))!.agentId, agent.id);
});

test('a kill of a retry that waits for its id reaches the retry', () => {
  const play = whileKilling();
  const { world, framework, again } = play;
  const agent = world.agent();
  retry(play, agent);
  framework.send({ type: 'KILL', taskId: asTask('t') });
  again.update(framework.id, again.status('t', 'TASK_KILLED'));
  assert.deepEqual([idsRunBy(agent), agent.takeOne('KILL_TASK').taskId], [['t'], 't']);
});

test('a retry is refused once the lost task has outlived its kill, and the framework learns that this one runs', () => {
  const play = whileKilling();
  const agent = play.world.agent();
  retry(play, agent);
  play.world.advance(60_000);
  assert.deepEqual([play.states(), idsRunBy(agent)], [['t TASK_ERROR', 't TASK_RUNNING'], []]);
  assert.equal(play.world.state.optimistic.accepts.size, 0);
});

test('a drain does not reveal a lost task that is being killed', () => {
  const { world, framework, again, states } = whileKilling();
  world.operator({ type: 'DRAIN_AGENT', agentId: again.id });
  framework.send({ type: 'RECONCILE', tasks: [{ taskId: asTask('t') }] });
  assert.deepEqual(states(), ['t TASK_LOST']);
});

test('a lost task that returns before its retry is killed when the retry is launched', () => {
  const { world, framework, agent, comeBack } = scene();
  LOSSES.disconnected!(world, agent);
  const again = comeBack();
  assert.deepEqual(again.take('KILL_TASK'), []);
  framework.take();
  const kills = () => world.log.filter((effect) => effect.type === 'Send' && effect.message.type === 'KILL_TASK');
  launched(world, framework, again, 'retry');
  assert.equal(kills().length, 1);
});

test('a lost task that finishes before the kill reaches it still delivers its result', () => {
  const { world, framework, agent, states, comeBack } = scene();
  LOSSES.disconnected!(world, agent);
  states();
  launched(world, framework, world.agent(), 'other');
  const again = comeBack();
  again.update(framework.id, again.status('t', 'TASK_FINISHED'));
  assert.deepEqual(states(), ['t TASK_FINISHED']);
});

test('a task that has ended with its agent is reported as lost once', () => {
  for (const awayMs of [1000, 6000]) {
    const { world, framework, agent, states, comeBack } = scene();
    agent.close();
    world.advance(awayMs);
    const end = agent.status('t', 'TASK_LOST', { source: 'SOURCE_AGENT', reason: 'REASON_AGENT_RESTARTED' });
    comeBack({ state: 'TASK_LOST', statuses: [end] }).update(framework.id, end);
    assert.deepEqual(states(), ['t TASK_LOST']);
  }
});
