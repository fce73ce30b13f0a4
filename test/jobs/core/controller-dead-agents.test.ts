/** Jobs on a simulated cluster whose machines return late or never, with the default timeouts and no operator. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { awaitingCount } from '../../../src/jobs/core/lost-agents.js';
import { handleStatus } from '../../../src/jobs/core/statuses.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import fc from '../../property.js';
import { seedCount } from '../../seeds.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const TIMEOUTS = { agentPingTimeoutMs: 15_000, maxAgentPingTimeouts: 5, agentReregisterTimeoutMs: 600_000 };
const UNREACHABLE_MS = 92_000;
const LISTED_MS = 150_000;

const WEB = { name: 'web', command: 'x', restart: 'always' } as const;
const VOLUME = { role: 'db', volume: { path: 'data', size: '10MB' } };
const BATCH_WITH_VOLUME = { ...VOLUME, restart: 'never' } as const;
const ONE_EACH = { count: 3, maxPerAgent: 1 };

function running(agents: number, spec: Partial<JobSpec>, settings = {}): ControlledCluster {
  const on = new ControlledCluster(agents, ['rack:first'], { ...TIMEOUTS, ...settings });
  on.advance(2000);
  on.create(spec);
  on.advance(10_000);
  return on;
}

function cutPower(on: ControlledCluster, ...hosts: string[]): void {
  for (const host of hosts) on.cluster.crashAgent(host);
  for (const executor of [...on.cluster.executors.values()]) {
    if (hosts.includes(executor.host) && !executor.ended) on.cluster.killExecutor(executor, 9);
  }
}

function awaiting({ cluster }: ControlledCluster): number {
  const { state } = cluster.jobs!;
  return awaitingCount(state, state.jobs.get('web')!);
}

const commands = (on: ControlledCluster): unknown[] => on.infos().map(({ command }) => command?.value);

for (const withMaster of [false, true]) {
  const when = withMaster ? 'with the master' : 'under a leader';
  const lose = (on: ControlledCluster, ...hosts: string[]): void => {
    cutPower(on, ...hosts);
    if (withMaster) on.failOver();
  };

  test(`instances that die ${when} are not healthy, and leave the list for good`, () => {
    const on = running(3, ONE_EACH);
    lose(on, 'a2', 'a3');
    on.advance(35_000);
    assert.deepEqual([on.job().healthy, on.view().instances.filter((one) => one.health_unknown).length], [1, 2]);

    on.advance(LISTED_MS);
    assert.deepEqual([on.job().healthy, on.listed().length], [1, 3]);
    on.advance(60_000);
    assert.equal(on.listed().length, 1);

    on.failOver();
    for (let turn = 0; turn < 70; turn++) {
      on.advance(10_000);
      assert.equal(on.listed().length, 1);
    }
  });

  test(`a service whose machines all die ${when} is down, and stays listed`, () => {
    const on = running(3, { everyAgent: true });
    lose(on, 'a1', 'a2', 'a3');
    on.advance(900_000);
    assert.deepEqual([on.job().down, on.job().healthy, on.job().count, on.listed().length], [true, 0, 3, 3]);
  });

  test(`a service on every agent is down if its only suitable machine dies ${when}`, () => {
    const on = running(3, { everyAgent: true, constraints: { rack: 'first' } });
    lose(on, 'a1');
    on.advance(UNREACHABLE_MS);
    assert.deepEqual([on.job().down, on.job().count, on.job().message], [true, 1, 'all its agents are unreachable']);

    on.apply({ ...WEB, everyAgent: true, constraints: { rack: 'first' }, command: 'y' });
    on.advance(5000);
    assert.deepEqual([on.job().down, on.job().count], [true, 1]);
  });

  test(`three of five instances that die ${when} are replaced within three minutes`, () => {
    const on = running(5, { count: 5 });
    lose(on, 'a3', 'a4', 'a5');
    on.advance(180_000);
    assert.deepEqual([on.job().healthy, on.listed()], [5, [...on.tasks().values()].flat()]);
  });

  test(`a service stops although its machines died ${when}`, () => {
    const on = running(3, ONE_EACH);
    lose(on, 'a1', 'a2', 'a3');
    on.advance(UNREACHABLE_MS);
    on.call({ type: 'STOP', name: 'web' });
    on.advance(5000);
    assert.deepEqual([on.job().state, on.listed()], ['STOPPED', []]);
  });

  for (const spec of [VOLUME, { unreachable: 'wait' }, { restart: 'never', requeue: false }] as const) {
    test(`a job with ${JSON.stringify(spec)} reports that it waits for a machine that died ${when}`, () => {
      const on = running(2, { count: 2, resources: { cpus: 5 }, ...spec });
      lose(on, 'a2');
      on.cluster.addAgent('a3', 'cpus:8;mem:4096;disk:1000', '');
      on.advance(700_000);
      assert.deepEqual([on.launched.length, awaiting(on)], [2, 1]);
    });
  }

  for (const timeout of ['5mins', undefined]) {
    test(`a scheduled run whose machine dies ${when} ${timeout ? 'ends after its' : 'waits without a'} timeout`, () => {
      const on = running(1, {
        restart: 'never',
        schedule: '* * * * *',
        killTimeout: '1mins',
        ...(timeout && { timeout }),
      });
      while (on.job().running === 0) on.advance(1000);
      lose(on, 'a1');
      on.cluster.addAgent('a2', 'cpus:8;mem:4096', '');
      on.advance(345_000);
      assert.equal(on.job().last_run?.state, 'RUNNING');

      on.advance(80_000);
      assert.equal(on.launched.length, timeout ? 2 : 1);
      assert.equal(on.view().runs.filter(({ state }) => state === 'FAILED').length, timeout ? 1 : 0);
    });
  }

  for (const spec of [VOLUME, { everyAgent: true }, { constraints: { rack: 'first' } }, BATCH_WITH_VOLUME]) {
    for (const rebootMs of [20_000, 120_000, 700_000]) {
      test(`a job with ${JSON.stringify(spec)} comes first after a reboot of ${rebootMs} ms ${when}`, () => {
        const on = running(1, { resources: { cpus: 6 }, ...spec });
        on.create({ name: 'batch', role: 'etl', restart: 'never', count: 30 });
        on.advance(2000);
        lose(on, 'a1');
        on.advance(rebootMs);
        on.cluster.restartAgent('a1', 'disk');
        on.advance(30_000);
        assert.deepEqual([on.job().running, on.job('batch').running], [1, 2]);
        assert.equal(on.job().healthy, on.job().service ? 1 : 0);
      });
    }
  }
}

for (const spec of [VOLUME, { everyAgent: true }, BATCH_WITH_VOLUME]) {
  test(`a job with ${JSON.stringify(spec)} keeps its place on an unreachable agent through a failover`, () => {
    const on = running(1, { resources: { cpus: 6 }, ...spec });
    on.create({ name: 'batch', role: 'etl', restart: 'never', count: 30 });
    cutPower(on, 'a1');
    on.advance(300_000);
    on.failOver();
    on.advance(300_000);

    on.cluster.restartAgent('a1', 'disk');
    on.advance(30_000);
    assert.deepEqual([on.job().running, on.job('batch').running], [1, 2]);
  });
}

for (const spec of [
  { everyAgent: true, constraints: { rack: 'other' } },
  { ...BATCH_WITH_VOLUME, requeue: false },
  { ...BATCH_WITH_VOLUME, labels: ends('finish', 20_000) },
]) {
  test(`a job with ${JSON.stringify(spec)} keeps no place that it will not use`, () => {
    const on = running(1, { resources: { cpus: 6 }, ...spec });
    cutPower(on, 'a1');
    on.advance(UNREACHABLE_MS);
    on.create({ name: 'batch', role: 'etl', restart: 'never', count: 30 });

    on.cluster.restartAgent('a1', 'disk');
    on.advance(60_000);
    assert.equal(on.job('batch').running, 8);
  });
}

for (const failsOver of [false, true]) {
  test(`a run that was given up is not retried, and its late success counts${failsOver ? ' after a failover' : ''}`, () => {
    const once = { restart: 'never', labels: ends('finish', 20_000) } as const;
    const on = running(1, { ...once, restart: 'on-failure', retries: 2, schedule: '0 3 1 1 *', timeout: '1mins' });
    on.create({ ...once, name: 'report', after: { web: 'succeeded' } });
    on.create({ ...once, name: 'cleanup', after: { web: 'ended' } });
    on.call({ type: 'RESTART', name: 'web' });
    on.advance(5000);

    on.network.cut('master', 'a1');
    on.cluster.addAgent('a2', 'cpus:8;mem:4096', '');
    on.advance(200_000);
    assert.deepEqual([on.job().last_run?.state, on.started()], ['FAILED', ['web']]);

    if (failsOver) on.failOver();
    on.network.healAll();
    on.advance(200_000);
    assert.deepEqual([on.job().last_run?.state, on.started().sort()], ['SUCCEEDED', ['cleanup', 'report', 'web']]);
  });
}

/** A scheduled run whose only agent is cut off beyond its time limit. Each follower is named as its condition. */
function givenUp(end: 'finish' | 'fail', ...conditions: ('succeeded' | 'ended')[]): ControlledCluster {
  const labels = ends(end, 20_000);
  const on = running(1, { labels, restart: 'on-failure', retries: 2, schedule: '0 3 1 1 *', timeout: '1mins' });
  for (const name of conditions) on.create({ name, restart: 'never', after: { web: name } });
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(5000);

  on.network.cut('master', 'a1');
  return on;
}

for (const [end, reboots, result, started] of [
  ['fail', false, 'FAILED', ['web', 'web', 'web']],
  ['finish', true, 'SUCCEEDED', ['web', 'web', 'succeeded']],
] as const) {
  test(`a run that was given up is retried when its agent reports a ${reboots ? 'reboot' : 'failure'}`, () => {
    const on = givenUp(end, 'succeeded');
    if (reboots) cutPower(on, 'a1');
    on.advance(200_000);
    assert.equal(on.job().last_run?.state, 'FAILED');

    on.failOver();
    on.network.healAll();
    if (reboots) on.cluster.restartAgent('a1', 'disk');
    on.advance(300_000);
    assert.deepEqual([on.job().last_run?.state, on.started()], [result, started]);
  });
}

test('a follower of any end starts after the late retries of a run that was given up', () => {
  const on = givenUp('fail', 'ended');
  on.cluster.addAgent('a2', 'cpus:8;mem:4096', '');
  on.advance(200_000);

  on.network.healAll();
  on.advance(300_000);
  assert.deepEqual(on.started(), ['web', 'web', 'web', 'ended']);
});

test('if the agent of a given-up run never returns, the next run continues the chain', () => {
  const on = givenUp('finish', 'ended');
  on.cluster.addAgent('a2', 'cpus:8;mem:4096', '');
  on.advance(200_000);

  on.call({ type: 'RESTART', name: 'web' });
  on.advance(60_000);
  assert.deepEqual(on.started(), ['web', 'web', 'ended']);
});

/** A scheduled gang whose ranks, on a1 and a2, have just started. */
function scheduledGang(spec: Partial<JobSpec>): ControlledCluster {
  const gang = { gang: true, count: 2, maxPerAgent: 1, unreachable: 'wait', restart: 'never' } as const;
  const on = running(2, { ...gang, schedule: '0 3 1 1 *', timeout: '1mins', ...spec });
  on.call({ type: 'RESTART', name: 'web' });
  on.advance(2000);
  return on;
}

const RETRIES = { restart: 'on-failure', retries: 2 } as const;

for (const [end, spec, lost, result, attempts] of [
  ['fail', RETRIES, ['a1', 'a2'], 'FAILED', 3],
  ['fail', RETRIES, ['a2', 'a1'], 'FAILED', 3],
  ['fail', { ...RETRIES, firstOnly: true }, ['a2', 'a1'], 'FAILED', 3],
  ['fail', {}, ['a1', 'a2'], 'FAILED', 1],
  ['finish', RETRIES, ['a2', 'a1'], 'SUCCEEDED', 1],
  ['finish', { ...RETRIES, firstOnly: true }, ['a1', 'a2'], 'SUCCEEDED', 1],
  ['reboot', RETRIES, ['a2'], 'SUCCEEDED', 2],
  ['reboot', {}, ['a2', 'a1'], 'SUCCEEDED', 2],
  ['reboot', { ...RETRIES, requeue: false }, ['a1', 'a2'], 'FAILED', 1],
] as const) {
  test(`a gang with ${JSON.stringify(spec)} that was given up takes a late "${end}" of ${lost.join(', ')}`, () => {
    const on = scheduledGang({ ...spec, labels: ends(end === 'fail' ? 'fail' : 'finish', 40_000) });
    for (const host of [...lost].sort()) {
      if (end === 'reboot') cutPower(on, host);
      else on.network.cut('master', host);
      on.advance(20_000);
    }
    on.advance(200_000);
    assert.deepEqual([on.job().last_run?.state, on.launched.length], ['FAILED', 2]);

    on.failOver();
    for (const host of lost) {
      if (end === 'reboot') on.cluster.restartAgent(host, 'disk');
      else on.network.heal('master', host);
      on.advance(300_000);
    }
    assert.deepEqual([on.job().last_run?.state, on.launched.length], [result, 2 * attempts]);
  });
}

for (const [rebooted, dead] of [
  ['a1', 'a2'],
  ['a2', 'a1'],
]) {
  test(`a gang without retries that was given up starts again when only ${rebooted} reboots`, () => {
    const on = scheduledGang({ labels: ends('finish', 40_000) });
    cutPower(on, dead);
    on.advance(20_000);
    cutPower(on, rebooted);
    on.cluster.addAgent('a3', 'cpus:8;mem:4096;ports:[31000-31009]', '');
    on.advance(200_000);
    assert.equal(on.job().last_run?.state, 'FAILED');

    on.failOver();
    on.cluster.restartAgent(rebooted, 'disk');
    on.advance(300_000);
    assert.deepEqual([on.job().last_run?.state, on.launched.length], ['SUCCEEDED', 4]);
  });
}

test('a late reboot excuses the failure of another rank, but not its timeout', () => {
  for (const timesOut of [false, true]) {
    const on = scheduledGang({ labels: ends('fail', 20_000) });
    cutPower(on, 'a2');

    // Simulated executors enforce no time limits.
    const { state } = on.cluster.jobs!;
    const { taskId } = on.infos()[0];
    const timeout = { taskId, state: 'TASK_FAILED', reason: 'REASON_MAX_COMPLETION_TIME_REACHED' } as const;
    if (timesOut) {
      on.network.cut('master', 'a1');
      on.cluster.addAgent('a3', 'cpus:8;mem:4096;ports:[31000-31009]', '');
      handleStatus(state, timeout, state.nowMs, []);
    }

    on.advance(200_000);
    assert.equal(on.job().last_run?.state, 'FAILED');

    on.cluster.restartAgent('a2', 'disk');
    on.advance(300_000);
    assert.deepEqual([on.job().last_run?.state, on.launched.length], ['FAILED', timesOut ? 2 : 4]);
  }
});

for (const [end, event, result] of [
  ['finish', 'returns', 'succeeded'],
  ['fail', 'returns', 'failed'],
  ['finish', 'is marked gone', 'failed'],
] as const) {
  for (const field of ['after', 'afterInstances']) {
    test(`with ${field}, followers learn that a given-up run has ${result} only when its agent ${event}`, () => {
      const once = { restart: 'never', requeue: false, labels: ends(end, 20_000) } as const;
      const on = running(1, { ...once, schedule: '0 3 1 1 *', timeout: '1mins' });
      for (const name of ['succeeded', 'failed']) {
        const condition = field === 'after' ? { web: name } : [{ job: 'web', state: name }];
        on.create({ name, restart: 'never', [field]: condition });
      }
      on.call({ type: 'RESTART', name: 'web' });
      on.advance(5000);

      const { agentId } = on.infos()[0];
      on.network.cut('master', 'a1');
      on.cluster.addAgent('a2', 'cpus:8;mem:4096', '');
      on.advance(200_000);
      assert.deepEqual([on.job().last_run?.state, on.started()], ['FAILED', ['web']]);
      if (field === 'after') assert.match(on.job('failed').message, /an unreachable agent has the result/);

      on.failOver();
      on.advance(5000);
      assert.deepEqual(on.started(), ['web']);

      if (event === 'returns') on.network.healAll();
      else on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId });
      on.advance(200_000);
      assert.deepEqual([on.job().last_run?.state, on.started()], [result.toUpperCase(), ['web', result]]);
    });
  }
}

test('a new leader names the host of an unreachable agent', () => {
  const on = running(1, VOLUME);
  on.cluster.operate({ type: 'DEACTIVATE_AGENT', agentId: on.infos()[0].agentId });
  on.cluster.killExecutor([...on.cluster.executors.values()][0], 9);
  on.advance(500);
  cutPower(on, 'a1');
  on.advance(UNREACHABLE_MS);

  on.failOver();
  on.advance(5000);
  assert.match(on.job().message, /waits on agent a1, which has its volume: that agent is unreachable/);
});

test('with an unlimited timeout, silent instances stay listed', () => {
  const on = running(3, ONE_EACH, { outageListingTimeoutMs: 'unlimited' });
  cutPower(on, 'a2', 'a3');
  on.advance(900_000);
  assert.deepEqual([on.job().healthy, on.listed().length], [1, 3]);
});

test('silent instances are listed again while their service has no healthy one', () => {
  const on = running(3, ONE_EACH);
  for (const host of ['a2', 'a3']) on.network.cut('master', host);
  on.advance(UNREACHABLE_MS + LISTED_MS);
  on.cluster.killExecutor(
    [...on.cluster.executors.values()].find(({ host }) => host === 'a1')!,
    9,
  );

  for (let turn = 0; turn < 400; turn++) {
    on.advance(25);
    assert.notEqual(on.listed().length, 0);
  }
  assert.deepEqual([on.job().healthy, on.listed().length], [1, 1]);
});

test('the first agent that returns from a long partition does not get all requests', () => {
  const on = running(3, ONE_EACH);
  for (const host of ['a1', 'a2', 'a3']) on.network.cut('master', host);
  on.advance(600_000);
  on.network.heal('master', 'a1');
  for (let turn = 0; turn < 200 && on.job().healthy === 0; turn++) on.advance(1000);

  on.advance(60_000);
  assert.deepEqual([on.job().healthy, on.listed().length], [1, 3]);
  on.advance(20_000);
  assert.equal(on.listed().length, 1);
});

for (const spec of [
  VOLUME,
  { everyAgent: true },
  { everyAgent: true, unreachable: 'wait' },
  BATCH_WITH_VOLUME,
] as const) {
  test(`an instance with ${JSON.stringify(spec)} that returns alive keeps no second place`, () => {
    const on = running(1, { ...spec, resources: { cpus: 3 } });
    on.network.cut('master', 'a1');
    on.advance(UNREACHABLE_MS);
    on.create({ name: 'batch', role: 'etl', restart: 'never', count: 30 });
    on.network.healAll();
    on.advance(120_000);
    assert.deepEqual([on.job().running, on.job('batch').running], [1, 5]);
  });
}

test('an update takes the majority of instances with volumes only on request', () => {
  const on = running(3, { ...ONE_EACH, ...VOLUME });
  cutPower(on, 'a3');
  on.advance(UNREACHABLE_MS);
  on.apply({ ...WEB, ...ONE_EACH, ...VOLUME, command: 'y' });
  on.advance(200_000);
  assert.match(on.job().message, /no majority; to update anyway, set update.maxUnavailable to 2/);

  on.advance(500_000);
  assert.equal(on.launched.length, 3);
  assert.match(on.job().change_failure!, /is unreachable/);

  on.apply({ ...WEB, ...ONE_EACH, ...VOLUME, command: 'y' });
  on.advance(1000);
  on.apply({ ...WEB, ...ONE_EACH, ...VOLUME, command: 'y', update: { maxUnavailable: 2 } });
  on.advance(30_000);
  assert.deepEqual(commands(on), ['y', 'y']);
});

const agentOf = ({ cluster }: ControlledCluster, host: string) =>
  [...cluster.master.state.agents.values()].find(({ info }) => info.hostname === host)!.id;

const BEFORE_GONE: Record<string, (on: ControlledCluster) => void> = {
  'at once': () => undefined,
  'when it is unreachable': (on) => on.advance(UNREACHABLE_MS),
  'while a new leader awaits it': (on) => {
    on.failOver();
    on.advance(10_000);
  },
  'by the leader after the one that lost it': (on) => {
    on.advance(UNREACHABLE_MS);
    on.failOver();
    on.advance(10_000);
  },
};

for (const [when, prepare] of Object.entries(BEFORE_GONE)) {
  for (const spec of [
    { ...ONE_EACH, update: { maxSurge: 0 } },
    { ...ONE_EACH, update: { maxSurge: 0 }, unreachable: 'wait' },
    { ...VOLUME, count: 5, maxPerAgent: 1 },
  ] as const) {
    test(`an update of ${JSON.stringify(spec)} does not wait for an agent that is marked gone ${when}`, () => {
      const on = running(spec.count, spec);
      const agentId = agentOf(on, 'a3');
      cutPower(on, 'a3');
      prepare(on);
      on.apply({ ...WEB, ...spec, command: 'y' });
      on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId });

      for (let second = 0; second < 30; second++) {
        on.advance(1000);
        assert.ok(on.job().healthy >= spec.count - 2, `after ${second} s`);
      }
      assert.deepEqual(commands(on), Array(spec.count - 1).fill('y'));
    });
  }
}

test('an update stops no further instance while that of a gone agent starts elsewhere', () => {
  const spec = { ...ONE_EACH, update: { maxSurge: 0 } };
  const on = running(3, spec);
  const agentId = agentOf(on, 'a3');
  on.cluster.addAgent('a4', 'cpus:8;mem:4096;disk:1000', '');
  on.advance(600_000);
  cutPower(on, 'a3');
  on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId });
  while (on.job().healthy === 3) on.advance(1);
  on.apply({ ...WEB, ...spec, command: 'y' });

  for (let turn = 0; turn < 300; turn++) {
    assert.ok(on.job().healthy >= 2, `in turn ${turn}`);
    on.advance(100);
  }
  assert.deepEqual(commands(on), ['y', 'y', 'y']);
});

for (const isGone of [false, true]) {
  test(`an update without room for its surge names a way out that works${isGone ? ', beside a gone agent' : ''}`, () => {
    const on = running(3, ONE_EACH);
    if (isGone) on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId: agentOf(on, 'a3') });
    on.apply({ ...WEB, ...ONE_EACH, command: 'y' });
    on.advance(10_000);
    assert.match(on.job().message, /room for an additional instance; to update in place, set update.maxSurge to 0$/);

    on.apply({ ...WEB, ...ONE_EACH, command: 'y', update: { maxUnavailable: 0 } });
    on.advance(10_000);
    assert.match(on.job().message, /set update.maxSurge to 0 and update.maxUnavailable to 1$/);

    on.apply({ ...WEB, ...ONE_EACH, command: 'y', update: { maxSurge: 0 } });
    on.advance(30_000);
    assert.deepEqual(commands(on), Array(isGone ? 2 : 3).fill('y'));
    assert.doesNotMatch(on.job().message, /maxSurge/);
  });
}

test('one dead of five instances with volumes blocks no update', () => {
  const spec = { ...VOLUME, count: 5, maxPerAgent: 1 };
  const on = running(5, spec);
  cutPower(on, 'a1');
  on.advance(UNREACHABLE_MS);

  on.apply({ ...WEB, ...spec, command: 'y' });
  for (let second = 0; second < 900; second++) {
    on.advance(1000);
    assert.ok(on.job().healthy >= 3);
  }
  assert.deepEqual(commands(on), ['y', 'y', 'y', 'y']);
});

const IN_PLACE: Partial<JobSpec>[] = [
  { everyAgent: true, ports: ['http'] },
  { ...ONE_EACH, update: { maxSurge: 0 } },
  { ...ONE_EACH, ...VOLUME },
];

for (const spec of IN_PLACE) {
  test(`an update of ${JSON.stringify(spec)} stops the last healthy instance only on request`, () => {
    const on = running(3, spec);
    cutPower(on, 'a1', 'a2');
    on.advance(UNREACHABLE_MS);
    on.apply({ ...WEB, ...spec, command: 'y' });
    on.advance(200_000);
    assert.match(on.job().message, /no healthy instance; to update anyway, set update.maxUnavailable to 3/);

    on.failOver();
    on.advance(900_000);
    assert.deepEqual([on.launched.length, on.job().healthy], [3, 1]);

    on.apply({ ...WEB, ...spec, command: 'y', update: { maxSurge: 0, maxUnavailable: 3 } });
    on.advance(30_000);
    assert.deepEqual(commands(on), ['y']);
  });
}

test('two survivors of five are updated one by one', () => {
  const spec = { everyAgent: true, ports: ['http'] };
  const on = running(5, spec);
  cutPower(on, 'a1', 'a2', 'a3');
  on.advance(UNREACHABLE_MS);

  on.apply({ ...WEB, ...spec, command: 'y' });
  for (let second = 0; second < 60; second++) {
    on.advance(1000);
    assert.ok(on.job().healthy >= 1);
  }
  assert.deepEqual(commands(on), ['y', 'y']);
});

test('an update keeps to maxUnavailable while a machine may only be rebooting', () => {
  const spec = { ...ONE_EACH, update: { maxSurge: 0 } };
  const on = running(3, spec);
  cutPower(on, 'a2');
  on.advance(UNREACHABLE_MS);
  on.apply({ ...WEB, ...spec, command: 'y' });
  on.advance(120_000);
  assert.deepEqual(commands(on), ['x', 'x']);

  on.advance(60_000);
  assert.deepEqual(commands(on), ['y', 'y']);
});

test('a bad version of a daemon on the last living machine is rolled back', () => {
  const on = running(3, { everyAgent: true });
  cutPower(on, 'a1', 'a2');
  on.advance(UNREACHABLE_MS);

  on.apply({ ...WEB, everyAgent: true, command: 'y', labels: ends('fail', 100) });
  on.advance(20_000);
  assert.deepEqual([commands(on), on.job().healthy], [['x'], 1]);
  assert.match(on.job().change_failure!, /rolled back/);
});

for (const failsOver of [false, true]) {
  test(`an additional instance on a dead machine blocks no update${failsOver ? ' after a failover' : ''}`, () => {
    const spec = { ...WEB, count: 3, unreachable: 'wait' } as const;
    const on = running(3, spec);
    on.apply({ ...spec, command: 'y' });
    on.advance(2000);
    cutPower(on, [...on.cluster.executors.values()].at(-1)!.host);
    assert.deepEqual(commands(on), ['x', 'x']);

    for (let second = 0; second < 300 && !on.tasks().has('web.4'); second++) on.advance(1000);
    if (failsOver) on.failOver();
    on.advance(900_000);
    // The second additional instance serves on, since a regular one has died with the first.
    assert.deepEqual(commands(on), ['y', 'y', 'y']);

    on.apply({ ...spec, command: 'z' });
    for (let second = 0; second < 60; second++) {
      on.advance(1000);
      assert.ok(on.job().healthy >= 2 && on.infos().length <= 3);
    }
    assert.deepEqual([new Set(commands(on)), on.view().versions[0]!.healthy], [new Set(['z']), true]);
  });
}

const UPDATED: Partial<JobSpec>[] = [
  { count: 3 },
  { everyAgent: true },
  { ...ONE_EACH, update: { maxSurge: 0 } },
  { count: 3, unreachable: 'wait' },
  { ...ONE_EACH, ...VOLUME, update: { maxUnavailable: 3 } },
];

for (const spec of UPDATED) {
  test(`silent machines block no update of ${JSON.stringify(spec)}, and follow if they return`, async () => {
    // In place, an update needs two survivors.
    const hosts = fc.subarray(['a1', 'a2', 'a3'], { minLength: 1, maxLength: spec.update?.maxSurge === 0 ? 1 : 2 });
    const failover = fc.constantFrom('none', 'at the loss', 'in the update');
    const delayMs = fc.constantFrom(1000, 80_000, 100_000, 400_000);

    const play = fc.property(hosts, failover, delayMs, (silent, failsOver, afterMs) => {
      const on = running(3, spec);
      for (const host of silent) on.network.cut('master', host);
      if (failsOver === 'at the loss') on.failOver();
      on.advance(afterMs);
      on.apply({ ...WEB, ...spec, command: 'y' });
      if (failsOver === 'in the update') on.failOver();
      on.advance(900_000);

      const updated = on.infos().filter(({ command }) => command?.value === 'y');
      assert.deepEqual(on.listed().sort(), updated.map(({ taskId }) => taskId).sort());
      assert.deepEqual([on.view().spec.command, on.view().versions[0]!.healthy], ['y', true]);
      if (spec.everyAgent) assert.deepEqual([on.job().state, on.job().change_failure], ['RUNNING', null]);

      on.network.healAll();
      on.advance(200_000);
      assert.deepEqual([on.job().state, commands(on)], ['RUNNING', ['y', 'y', 'y']]);
    });
    await fc.assert(play, { numRuns: seedCount(12) });
  });
}
