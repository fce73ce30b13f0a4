/** Preemption for many jobs at once (docs/run/preemption.md). Agents have 8 cpus and 10 ports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { ControlledCluster, ends } from './controlled-cluster.js';
import { why } from './queue-views.js';

/** The wait, the notice, and two checks. */
const ROUND_MS = 9000;

function preempting(agents, settings = {}) {
  const on = new ControlledCluster(agents, [], {
    preemption: { ...PREEMPTION_DEFAULTS, waitMs: 2000, noticeMs: 5000, ...settings },
  });
  on.advance(3000);
  return on;
}

function submit(on, name, cpus, more = {}) {
  on.create({ name, restart: 'never', resources: { cpus, mem: 1 }, ...more });
}

function preempted(on) {
  return on.cluster.master.state.preemption.counters.get('*')?.preempted ?? 0;
}

const KINDS = {
  'equal jobs': () => ({}),
  'jobs with a duration': () => ({ duration: '3secs' }),
  'jobs of different durations': (n) => ({ duration: `${60 + n}secs` }),
  'jobs of different sizes': (n) => ({ resources: { cpus: 1, mem: 1 + n } }),
  'jobs of different users': (n) => ({ user: `u${n}` }),
  'jobs with a port': () => ({ ports: ['http'] }),
  gangs: () => ({ gang: true }),
};

for (const [kind, fieldsOf] of Object.entries(KINDS)) {
  test(`a stream of short ${kind} displaces lower work, although each would soon get the free cpu`, () => {
    const on = preempting(1);
    submit(on, 'low', 1, { count: 7 });
    for (let n = 0; n < 50; n++)
      submit(on, `step${n}`, 1, { priority: 5, labels: ends('finish', 500), ...fieldsOf(n) });

    on.advance(ROUND_MS);
    assert.equal(preempted(on), 7);
  });

  test(`eight ${kind} preempt together, and share one large victim`, () => {
    const on = preempting(2);
    submit(on, 'low', 8, { count: 2 });
    for (let n = 0; n < 8; n++) submit(on, `urgent${n}`, 1, { priority: 5, ...fieldsOf(n) });

    on.advance(ROUND_MS);
    assert.deepEqual([new Set(on.started()).size, preempted(on)], [9, 1]);
  });
}

test('users of one priority share the room', () => {
  const on = preempting(1);
  submit(on, 'low', 1, { count: 8 });
  for (const user of ['ann', 'bob']) submit(on, user, 1, { user, count: 20, priority: 5 });

  on.advance(ROUND_MS);
  assert.deepEqual([on.job('ann').running, on.job('bob').running], [4, 4]);
});

test('only as many victims are killed as jobs still wait at the deadline, and their messages name these', () => {
  const on = preempting(1);
  submit(on, 'low', 1, { count: 8 });
  for (const name of ['a', 'b', 'c', 'd']) submit(on, name, 1, { priority: 5 });
  on.advance(5000);
  for (const name of ['a', 'c']) on.call({ type: 'STOP', name });

  on.advance(ROUND_MS);
  const names = on.view('low').instances.flatMap(({ message }) => /^preempted for (\w+)/.exec(message)?.[1] ?? []);
  assert.deepEqual(names.sort(), ['b', 'd']);
});

test('a job preempts the same work again, after a respite that grows, and at most 8 times', () => {
  const on = preempting(1);
  const reason = () => why(on, 'report').reasons.find((one) => one.reason === 'preemption').text;
  submit(on, 'low', 8);

  for (let before = 0; before < 8; before++) {
    const startMs = on.world.nowMs;
    submit(on, 'report', 8, { priority: 5, labels: ends('finish', 100) });
    on.advance(5000);
    if (before > 3) assert.match(reason(), /others have just restarted after a preemption$/);

    while (on.job('report').succeeded === 0 && on.world.nowMs < startMs + 60_000) on.advance(200);
    assert.equal(preempted(on), before + 1);
    assert.ok(on.world.nowMs - startMs > 2000 * before);
  }

  submit(on, 'report', 8, { priority: 5 });
  on.advance(60_000);
  assert.match(reason(), /others were preempted 8 times$/);
});

test('the job that gets the room does not inherit the preemption of its victim', () => {
  const on = preempting(1);
  submit(on, 'low', 8);
  submit(on, 'urgent', 8, { priority: 5 });

  on.advance(ROUND_MS);
  const [{ name, labels }] = on.infos();
  assert.deepEqual([name, labels.filter(({ key }) => key === 'mete.preempted-for')], ['urgent.0', []]);
});

test('an urgent job does not lend its claim to one task after another that is too young to preempt', () => {
  const on = preempting(1, { minRuntimeMs: 10_000 });
  submit(on, 'long', 4);
  submit(on, 'short', 4, { count: 100, duration: '1mins', labels: ends('finish', 7000) });
  submit(on, 'urgent', 8, { priority: 10 });

  on.advance(60_000);
  assert.equal(on.job('urgent').running, 1);
});

test('a service that restarts during a notice keeps its place', () => {
  const on = preempting(1);
  submit(on, 'web', 4, { role: 'prod', restart: 'always', labels: ends('fail', 4700) });
  submit(on, 'long', 4);
  submit(on, 'urgent', 4, { priority: 10 });

  on.advance(ROUND_MS);
  assert.deepEqual([preempted(on), on.job('urgent').running], [1, 1]);
  assert.equal(on.started().filter((name) => name === 'web').length, 2);
});
