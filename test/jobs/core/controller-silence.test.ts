/** Services on a simulated cluster whose agents fall silent: alone, or most of them together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster } from './controlled-cluster.js';

/** Each of the agents has one instance, and room for others. */
function serving(
  agents: number,
  spec: Partial<JobSpec> = { count: agents },
  agentPingTimeoutMs = 1000,
): ControlledCluster {
  const on = new ControlledCluster(agents, [], { agentPingTimeoutMs });
  on.advance(2000);
  on.create({ resources: { cpus: 1 }, ...spec });
  on.advance(10_000);
  assert.equal(new Set(on.infos().map(({ agentId }) => agentId)).size, spec.count ?? agents);
  return on;
}

function cut(on: ControlledCluster, ...numbers: number[]): void {
  for (const number of numbers) on.network.cut('master', `a${number}`);
}

/** The distinct values of `look` during this time. */
function during<T>(on: ControlledCluster, ms: number, look: () => T): T[] {
  const seen = new Set<T>();
  for (let passed = 0; passed < ms; passed += 50) {
    on.advance(50);
    seen.add(look());
  }
  return [...seen];
}

const running = (on: ControlledCluster): string[] => [...on.tasks().values()].flat();

const SERVICES: Record<string, Partial<JobSpec>> = {
  'without volumes': { count: 3, maxPerAgent: 1 },
  'on every agent': { everyAgent: true },
  'with volumes': { count: 3, role: 'db', volume: { path: 'data', size: '600MB' } },
};

for (const [kind, spec] of Object.entries(SERVICES)) {
  for (const failoverMs of [0, 2000, 30_000]) {
    test(`a service ${kind} stays listed while all agents are silent, with a failover after ${failoverMs} ms`, () => {
      const on = serving(3, spec);
      const before = on.listed();
      const expectListed = (ms: number): void => {
        for (const listed of during(on, ms, () => on.listed().join())) assert.equal(listed, before.join());
      };

      cut(on, 1, 2, 3);
      expectListed(failoverMs);
      on.failOver();
      expectListed(60_000);
      assert.equal(on.cluster.master.state.unreachableAgents.size, 3);

      on.network.healAll();
      on.advance(90_000);
      assert.deepEqual([on.listed(), running(on), on.cluster.jobs!.state.silentTasks.size], [before, before, 0]);
    });
  }
}

test('while some agents answer, replacements start one agent at a time, and each unlists a silent instance', () => {
  const on = serving(5, { count: 5 }, 3000);
  const before = on.listed();
  cut(on, 1, 2, 3, 4);

  const seen = during(on, 40_000, () => `${on.listed().length} listed, ${on.launched.length - 5} new`);
  assert.deepEqual(
    seen,
    [0, 1, 2, 3, 4].map((count) => `5 listed, ${count} new`),
  );
  assert.equal(on.listed().filter((id) => before.includes(id)).length, 1);

  on.network.healAll();
  on.advance(90_000);
  assert.deepEqual(running(on), on.listed());
});

test('instances with volumes are not replaced in an outage', () => {
  const on = serving(3, { count: 3, role: 'db', volume: { path: 'data', size: '10MB' } });
  cut(on, 1, 2);
  on.advance(8000);
  assert.equal(on.listed().length, 3);

  on.advance(60_000);
  assert.deepEqual([on.launched.length, on.listed().length], [3, 1]);
});

for (const agents of [1, 2, 3]) {
  test(`one silent agent of ${agents} is unlisted`, () => {
    const on = serving(agents, { count: agents, maxPerAgent: 1 });
    cut(on, 1);
    on.advance(4100);
    assert.equal(on.listed().length, agents - 1);
  });
}

test('agents that are lost one by one are no outage', () => {
  const on = serving(3, { everyAgent: true });
  for (const number of [1, 2, 3]) {
    cut(on, number);
    on.advance(20_000);
    assert.equal(on.listed().length, 3 - number);
  }
});

test('an agent that stays silent after an outage is unlisted', () => {
  const on = serving(3, { count: 3, maxPerAgent: 1 });
  cut(on, 1, 2, 3);
  on.advance(10_000);
  for (const name of ['a1', 'a2']) on.network.heal('master', name);
  on.advance(60_000);
  assert.equal(on.listed().length, 2);
});

test('in an outage, a gone agent and a stopped service are unlisted', () => {
  const on = serving(3);
  cut(on, 1, 2, 3);
  on.advance(10_000);
  on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId: on.infos()[0]!.agentId });
  on.advance(2000);
  assert.equal(on.listed().length, 2);

  on.call({ type: 'STOP', name: 'web' });
  assert.deepEqual(on.listed(), []);
  on.network.healAll();
  on.advance(90_000);
  assert.deepEqual([running(on), on.cluster.jobs!.state.silentTasks.size], [[], 0]);
});

test('an update during an outage keeps the silent instances listed, and completes after it', () => {
  const on = serving(3);
  const before = on.listed();
  cut(on, 1, 2, 3);
  on.advance(10_000);
  on.apply({ name: 'web', command: 'y', restart: 'always', count: 3 });
  assert.deepEqual(
    during(on, 10_000, () => on.listed().join()),
    [before.join()],
  );

  on.network.healAll();
  assert.ok(Math.min(...during(on, 120_000, () => on.listed().length)) >= 3);
  assert.deepEqual(
    on.infos().map(({ command }) => command?.value),
    ['y', 'y', 'y'],
  );
});

for (const failsOver of [false, true]) {
  test(`a healthy instance that returns before its replacement is healthy stays${failsOver ? ', also after a failover' : ''}`, () => {
    const on = serving(2, { count: 1 });
    const before = on.listed();
    const { host } = [...on.cluster.executors.values()][0]!;
    on.cluster.crashAgent(host);
    on.advance(4500);
    assert.deepEqual([on.launched.length, on.listed()], [2, []]);

    if (failsOver) on.failOver();
    on.cluster.restartAgent(host, 'disk');
    on.advance(30_000);
    assert.deepEqual([on.listed(), running(on)], [before, before]);
  });
}

test('a batch index whose machine reboots while it is unreachable runs again', () => {
  const on = serving(1, { count: 1, restart: 'never' });
  on.cluster.crashAgent('a1');
  on.cluster.killExecutor([...on.cluster.executors.values()][0]!, 9);
  on.advance(10_000);
  on.cluster.restartAgent('a1', 'disk');
  on.advance(10_000);
  assert.deepEqual([on.job().state, on.launched.length], ['RUNNING', 2]);
});
