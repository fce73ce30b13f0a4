/** The job controller on a simulated cluster: health checks, the pace of updates, rollbacks and drains. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { viewDrain } from '../../../src/jobs/shell/drain-view.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import type { AgentId } from '../../../src/protocol/schema/schema.js';
import { ControlledCluster } from './controlled-cluster.js';

const WEB: JobSpec = { name: 'web', command: 'x', restart: 'always', ports: ['http'], health: { type: 'tcp' } };

interface Extremes {
  readonly leastHealthy: number;
  readonly mostTasks: number;
  /** The shortest time from leaving the healthy instances to the end of the task. */
  readonly leastDelayMs: number;
}

function observe(on: ControlledCluster, ms: number): Extremes {
  let [leastHealthy, mostTasks, leastDelayMs] = [Infinity, 0, Infinity];
  const lastListed = new Map<string, number>();
  for (let at = 0; at < ms; at += 100) {
    const running = new Set<string>(on.infos().map(({ taskId }) => taskId));
    for (const id of on.listed()) lastListed.set(id, at);
    for (const [id, listedMs] of lastListed) {
      if (!running.has(id) && lastListed.delete(id)) leastDelayMs = Math.min(leastDelayMs, at - listedMs);
    }
    leastHealthy = Math.min(leastHealthy, on.listed().length);
    mostTasks = Math.max(mostTasks, on.infos().filter(({ name }) => name.startsWith('web.')).length);
    on.advance(100);
  }
  return { leastHealthy, mostTasks, leastDelayMs };
}

function serving(spec: Partial<JobSpec>, agents = 2): ControlledCluster {
  const on = new ControlledCluster(agents);
  on.apply({ ...WEB, ...spec });
  on.advance(10_000);
  return on;
}

function drain(on: ControlledCluster, more: { maxGracePeriodMs?: number } = {}): AgentId {
  const agentId = on.cluster.agents.get('a1')!.process.state.info.id!;
  on.cluster.operate({ type: 'DRAIN_AGENT', agentId, ...more });
  return agentId;
}

test('an instance is listed only while its health check succeeds', () => {
  const on = new ControlledCluster();
  on.apply({ ...WEB, labels: { health: 'flaps' } });
  on.advance(1000);
  assert.deepEqual([on.job().state, on.job().running, on.listed()], ['STARTING', 1, []]);
  on.advance(2000);
  const listed = on.listed();
  assert.deepEqual([on.job().state, listed.length], ['RUNNING', 1]);
  on.advance(20_000);
  assert.deepEqual([on.listed(), on.job().message], [[], 'instance 0 is not healthy: TCP connection failed']);
  on.advance(2000);
  assert.deepEqual(on.listed(), listed);
});

test('an update keeps to maxSurge and maxUnavailable, and unlists an instance before it is killed', () => {
  const cases = [
    [{}, 8, 10],
    [{ maxSurge: 4 }, 8, 12],
    [{ maxSurge: 0 }, 7, 8],
    [{ maxSurge: 1, maxUnavailable: 3 }, 5, 9],
  ] as const;
  for (const [update, leastHealthy, mostTasks] of cases) {
    const on = serving({ count: 8, update });
    const before = on.listed();
    on.apply({ ...WEB, count: 8, update, command: 'y' });
    const seen = observe(on, 60_000);
    assert.deepEqual([seen.leastHealthy, seen.mostTasks], [leastHealthy, mostTasks], JSON.stringify(update));
    assert.ok(seen.leastDelayMs >= 3000 && seen.leastDelayMs < 3300, `${seen.leastDelayMs} ms`);
    assert.deepEqual([on.job().state, on.listed().length, on.tasks().size], ['RUNNING', 8, 8]);
    assert.ok(on.listed().every((id) => !before.includes(id)));
  }
});

test('a version that does not become healthy is rolled back to the last one that was', () => {
  const on = serving({ count: 2 });
  const before = on.listed();
  on.apply({ ...WEB, count: 2, labels: { health: 'never' } });
  on.apply({ ...WEB, count: 2, labels: { health: 'never' }, command: 'y' });
  assert.equal(observe(on, 70_000).leastHealthy, 2);
  assert.deepEqual([on.job().state, on.listed(), on.view().spec], ['RUNNING', before, { ...WEB, count: 2 }]);
  const why = 'instance 2 did not become healthy: its health check failed: TCP connection failed';
  assert.equal(on.job().message, `revision 3 was rolled back: ${why}`);
});

test('a rollback names the files that it cannot restore', () => {
  const files = [{ name: 'app.jar', url: 'https://files.example/latest.jar' }];
  const on = serving({ files });
  on.apply({ ...WEB, files, labels: { health: 'never' } });
  on.advance(70_000);
  assert.match(
    on.job().message,
    /^revision 2 was rolled back: .*; not restored, but downloaded at each start: app\.jar$/,
  );
});

test('a version that cannot start is rolled back at its deadline, also by a new leader', () => {
  const on = serving({});
  on.apply({ ...WEB, resources: { cpus: 100 }, update: { progressDeadline: '1mins' } });
  const why =
    'instance 1 waits for resources; the update needs room for an additional instance; to update in place, set update.maxSurge to 0';
  assert.deepEqual([on.job().state, on.job().message], ['UPDATING', why]);
  on.failOver();
  on.advance(70_000);
  assert.equal(on.job().message, `revision 2 was rolled back: no progress for 1mins: ${why}`);
  assert.deepEqual([on.job().state, on.tasks().size], ['RUNNING', 1]);
});

test('a new leader lists the healthy instances before their agents have returned', () => {
  const on = serving({ count: 3 });
  const before = on.listed();
  on.network.cut('master', 'a1');
  on.network.cut('master', 'a2');
  on.failOver();
  on.advance(2000);
  assert.deepEqual([on.cluster.master.state.agents.size, on.listed()], [0, before]);
  on.network.healAll();
  assert.equal(observe(on, 20_000).leastHealthy, 3);
});

test('a drain starts replacements first; other tasks are killed at once, and do not count as failed', () => {
  const on = serving({ count: 3 }, 1);
  on.apply({ name: 'sweep', command: 'x' });
  on.advance(1000);
  on.apply({ name: 'once', command: 'x', requeue: false });
  on.advance(1000);
  const [sweep] = on.tasks().get('sweep.0')!;
  on.cluster.addAgent('a2', 'cpus:8;mem:4096;ports:[31000-31009]');
  on.advance(2000);
  const agentId = drain(on);
  const { state } = on.cluster.jobs!;
  const plan = viewDrain(
    on.cluster.master.state,
    { findByTask: (id) => ({ state, job: state.byTask.get(id)!.job }) },
    agentId,
  );
  const fates = plan!.tasks.map(({ job, fate }) => `${job} ${fate}`);
  assert.deepEqual(fates, ['web MOVES', 'web MOVES', 'web MOVES', 'sweep RESTARTS', 'once LOST']);
  on.advance(1000);
  assert.notEqual(on.tasks().get('sweep.0')![0], sweep);
  on.failOver();
  on.advance(100);
  const seen = observe(on, 60_000);
  assert.deepEqual([seen.leastHealthy, seen.mostTasks, seen.leastDelayMs >= 3000], [3, 4, true]);
  assert.equal(on.cluster.master.state.draining.get(agentId)?.info.state, 'DRAINED');
  assert.deepEqual([on.job().state, on.tasks().size, on.view('sweep').instances[0]!.failures], ['RUNNING', 4, 0]);
});

test('instances keep to maxPerAgent, also in an update, and the job says if that is why one waits', () => {
  const spec = { ...WEB, count: 3, maxPerAgent: 1, update: { maxSurge: 0 } };
  const on = serving(spec, 3);
  on.apply({ ...spec, command: 'y' });
  for (let ms = 0; ms < 40_000; ms += 100) {
    const agents = on.infos().map(({ agentId }) => agentId);
    assert.equal(new Set(agents).size, agents.length);
    on.advance(100);
  }
  assert.deepEqual([on.job().state, on.listed().length], ['RUNNING', 3]);
  on.call({ type: 'SCALE', name: 'web', count: 4 });
  on.advance(1000);
  assert.equal(on.job().message, 'instance 3 waits for resources on an agent that maxPerAgent (1) allows');
});

test('an instance that cannot move serves until the deadline of the drain', () => {
  const on = serving({}, 1);
  const before = on.listed();
  const agentId = drain(on, { maxGracePeriodMs: 30_000 });
  on.advance(29_000);
  assert.deepEqual([on.listed(), on.job().message], [before, 'instance 1 waits for resources']);
  on.advance(3000);
  assert.deepEqual([on.tasks().size, on.cluster.master.state.draining.get(agentId)?.info.state], [0, 'DRAINED']);
  on.cluster.operate({ type: 'REACTIVATE_AGENT', agentId });
  on.advance(10_000);
  assert.deepEqual([on.job().state, [...on.tasks().keys()]], ['RUNNING', ['web.0']]);
});
