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

const BORROWERS = {
  'is not preemptible': { preemptible: false },
  'has a minimum run time': { minRuntime: '30mins' },
  'has its priority': { priority: 10, user: 'other' },
  'has another role': { role: 'other' },
};

for (const [kind, fields] of Object.entries(BORROWERS)) {
  test(`an urgent job does not leave its claim to a job that ${kind}`, () => {
    for (const limit of [{}, { duration: '10hrs' }]) {
      const on = preempting(1);
      submit(on, 'long', 4, limit);
      submit(on, 'urgent', 8, { priority: 10 });
      // A job gets its claim when another one would overtake it.
      submit(on, 'endless', 1);
      submit(on, 'later', 1, { duration: '1hrs', ...fields });

      on.advance(ROUND_MS);
      assert.deepEqual(on.started(), ['long', 'urgent']);
    }
  });
}

test('an urgent job lends its claim to work that it can preempt, and to any if preemption would not help it', () => {
  for (const preemptible of [true, false]) {
    const on = preempting(1);
    submit(on, 'long', 4, { preemptible });
    submit(on, 'urgent', 8, { priority: 10 });
    submit(on, 'later', 1, { duration: '1hrs', preemptible });

    on.advance(ROUND_MS);
    assert.deepEqual(on.started(), ['long', 'later', ...(preemptible ? ['urgent'] : [])]);
  }
});

test('nice orders the jobs of one user, and neither overtakes nor preempts those of another', () => {
  const on = preempting(1);
  const job = (name, user, nice) => submit(on, name, 8, { user, nice, labels: ends('finish', 2 * ROUND_MS) });
  job('running', 'ann', 10);
  job('waiting', 'eve', 10);
  job('plain', 'bob', 0);
  job('late', 'bob', 5);
  job('early', 'bob', -1);
  on.call({ type: 'ADJUST', name: 'plain', changes: { nice: 6 } });

  on.advance(10 * ROUND_MS);
  assert.deepEqual([on.started(), preempted(on)], [['running', 'waiting', 'early', 'late', 'plain'], 0]);
});

test('a service keeps its place, whenever it restarts during the wait and notice of an urgent job', () => {
  // The checks come at whole seconds, and so does the deadline.
  for (let second = 1; second <= 8; second++) {
    for (const offsetMs of [-300, -12, -6, -4, -3, -2, -1, 0, 1, 3, 300]) {
      const on = preempting(1);
      const endMs = on.world.nowMs + 1000 * second + offsetMs;
      submit(on, 'web', 4, { role: 'prod', restart: 'always' });
      submit(on, 'long', 4);
      submit(on, 'urgent', 4, { priority: 10 });

      on.advance(endMs - on.world.nowMs);
      on.cluster.killExecutor([...on.cluster.executors.values()][0], 9);
      on.advance(ROUND_MS + 2000 - 1000 * second);
      assert.deepEqual([preempted(on), on.started().sort()], [1, ['long', 'urgent', 'web', 'web']], `at ${endMs}`);
    }
  }
});
