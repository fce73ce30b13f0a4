/** What claims lend, what a new leader keeps of them, and which agents and ports jobs leave free. Agents have 8 cpus. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { ControlledCluster, ends } from './controlled-cluster.js';
import { shown, why } from './queue-views.js';

const REAL_TIMEOUTS = { agentPingTimeoutMs: 15_000, maxAgentPingTimeouts: 5, agentReregisterTimeoutMs: 600_000 };
const WIDE = { count: 2, gang: true, duration: '1hrs', user: 'bob' };

function clusterOf(agents, master = {}) {
  const on = new ControlledCluster(agents, [], { ...REAL_TIMEOUTS, ...master });
  on.advance(3000);
  return on;
}

function submit(on, name, cpus, more = {}) {
  on.create({ name, restart: 'never', resources: { cpus, mem: 1 }, ...more });
  on.advance(200);
  on.cluster.master.state.allocator.queue.checkInvariants();
}

function running(on, ...names) {
  return names.map((name) => on.job(name).running);
}

for (const what of ['agents', 'quota']) {
  test(`a claim lends its ${what} to jobs of an hour until the task without an end has gone`, () => {
    const on = clusterOf(what === 'quota' ? 4 : 2);
    const role = 'lab';
    if (what === 'quota')
      on.cluster.operate({ type: 'UPDATE_QUOTA', force: true, configs: [{ role, limits: { cpus: 16 } }] });
    submit(on, 'notebook', 1, { role });
    submit(on, 'wide', 8, { role, ...WIDE });
    on.advance(11_000);

    submit(on, 'endless', 1, { role });
    submit(on, 'long', 1, { role, duration: '61mins' });
    if (what === 'agents') {
      assert.match(JSON.stringify(why(on, 'wide').reasons), /without a time limit: job notebook"/);
      assert.match(JSON.stringify(why(on, 'long').reasons), /job notebook.*duration of at most 1h/);
    }

    submit(on, 'short', 1, { role, count: 100, duration: '1hrs', labels: ends('finish', 20_000) });
    assert.deepEqual(running(on, 'endless', 'long', 'short'), [0, 0, 15]);

    on.call({ type: 'STOP', name: 'notebook' });
    on.advance(25_000);
    assert.deepEqual(running(on, 'wide', 'short'), [2, 0]);
  });
}

test('the place of a service is not lent', () => {
  const on = clusterOf(1);
  submit(on, 'notebook', 1);
  submit(on, 'web', 7, { restart: 'always', labels: ends('fail', 500) });
  submit(on, 'short', 1, { duration: '1mins' });

  on.advance(30_000);
  assert.ok(!on.started().includes('short'));
});

/** A gang is promised a1 and a2. Then the master restarts, and a2 stays away. */
function afterRestart(master) {
  const on = clusterOf(3, master);
  submit(on, 'busy', 4, { count: 2, maxPerAgent: 1, duration: '10mins' });
  submit(on, 'low', 6, { priority: -1 });
  submit(on, 'wide', 7, WIDE);
  submit(on, 'long', 3, { user: 'eve', count: 2, duration: '2days', priority: -1 });
  const before = shown(on, 'wide');
  assert.equal(before.promised, true);

  on.network.cut('a2', 'master');
  on.failOver();
  on.advance(5000);
  return { on, before };
}

test('a promise outlasts two restarts, although its agents return one by one', () => {
  const { on, before } = afterRestart();
  on.failOver(60_000);
  on.advance(6000);
  assert.equal(on.cluster.master.state.agents.size, 2);

  on.network.healAll();
  on.advance(15_000);
  const after = shown(on, 'wide');
  assert.deepEqual([on.cluster.master.state.agents.size, after.promised, ...running(on, 'long')], [3, true, 0]);
  assert.ok(Math.abs(after.planned_start - before.planned_start) < 1);
});

test('a new leader keeps free only what a promise needs, and only for the timeout of pings', () => {
  const { on } = afterRestart();
  submit(on, 'hour', 3, { duration: '1hrs' });
  submit(on, 'beside', 1, { count: 3, priority: 0, user: 'joe' });
  submit(on, 'gap', 3, { duration: '1mins', labels: ends('finish', 5000) });
  assert.deepEqual(running(on, 'hour', 'beside', 'gap'), [0, 3, 1]);

  on.advance(75_000);
  assert.deepEqual(running(on, 'hour'), [1]);
});

test('a new leader preempts while agents are awaited', () => {
  const { on } = afterRestart({ preemption: { ...PREEMPTION_DEFAULTS, waitMs: 2000, noticeMs: 1000 } });
  submit(on, 'urgent', 8, { priority: 5, constraints: { hostname: 'a3' } });

  on.advance(6000);
  assert.deepEqual(running(on, 'urgent', 'low'), [1, 0]);
});

for (const scarce of ['cpus:8;mem:64000', 'cpus:64;mem:2000', 'cpus:8;mem:3000;fpgas:1', 'cpus:2;mem:1000;gpus:1']) {
  test(`a small job leaves the only agent with ${scarce} free, in any order of registration`, () => {
    for (const order of ['abc', 'cba']) {
      const on = clusterOf(0);
      for (const name of order) {
        on.cluster.addAgent(name, name === 'a' ? scarce : 'cpus:8;mem:4000');
        on.advance(2000);
      }

      submit(on, 'small', 1);
      assert.equal(on.cluster.master.state.agents.get(on.infos()[0].agentId).info.hostname, 'b');
    }
  });
}

for (const [what, more, count] of [
  ['any port', { count: 10 }, 9],
  ['any port and a higher priority', { count: 9, priority: 1 }, 9],
  ['the same fixed port', { hostPorts: { http: 31000 } }, 0],
] as const) {
  test(`a job with ${what} leaves a restarting service its fixed port`, () => {
    const on = clusterOf(1);
    submit(on, 'db', 1, { restart: 'always', ports: ['db'], hostPorts: { db: 31000 }, labels: ends('fail', 100) });
    submit(on, 'other', 0.1, { ports: ['http'], ...more });

    on.advance(5000);
    assert.deepEqual(running(on, 'other'), [count]);
    assert.equal(on.started().at(-1), 'db');
  });
}
