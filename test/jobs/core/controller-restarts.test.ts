/** Jobs through a restart of the master: services that crash meanwhile, and launches that never reached their agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restartsOf } from '../../../src/jobs/core/ended-task.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

/** Each run takes 15 s, so it is stable, and the next one follows after 1 s. */
const CRASHING = { name: 'db', command: 'x', restart: 'always', labels: ends('fail', 15_000) } as const;

function instanceOf(on: ControlledCluster, name = 'db') {
  return on.cluster.jobs!.state.jobs.get(name)!.instances.get(0)!;
}

function crashingWithoutMaster(): ControlledCluster {
  const on = new ControlledCluster(1);
  on.apply(CRASHING);
  on.advance(1000);
  on.failOver(34_000);
  return on;
}

test('a service restarts without a master, and each later master knows its restarts', () => {
  const on = crashingWithoutMaster();
  assert.equal(on.launched.length, 3);

  for (const round of [1, 2]) {
    on.advance(6000);
    const { phase, message, task } = instanceOf(on);
    assert.deepEqual([phase, restartsOf(instanceOf(on))], ['running', 2], `master ${round}`);
    assert.notEqual(message, '');
    assert.deepEqual(on.tasks().get('db.0'), [task!.id]);
    on.failOver();
  }

  on.advance(6000);
  const counts = on.launchedInfos.map(({ command }) => {
    return command!.environment!.variables.find(({ name }) => name === 'METE_RESTARTS')!.value;
  });
  assert.deepEqual(counts, ['0', '1', '2', '3']);
});

test('a stop or an update wins over the restarts of an agent that was cut off', () => {
  for (const change of ['stop', 'update'] as const) {
    const on = new ControlledCluster(1);
    on.apply({ ...CRASHING, unreachable: 'wait' });
    on.advance(1000);
    on.network.cut('a1', 'master');
    on.advance(10_000);
    if (change === 'stop') assert.equal(on.call({ type: 'STOP', name: 'db' }).status, 200);
    else on.apply({ name: 'db', command: 'y', restart: 'always', unreachable: 'wait' });
    on.advance(22_000);
    assert.equal(on.launched.length, 3);

    on.network.heal('a1', 'master');
    on.advance(120_000);
    const commands = on.infos().map(({ command }) => command!.value);
    assert.deepEqual(commands, change === 'stop' ? [] : ['y']);
  }
});

test('an instance that crashes during its shutdown delay is not restarted without a master', () => {
  const on = new ControlledCluster(1);
  on.apply({ ...CRASHING, shutdownDelay: '60secs' });
  on.advance(10_000);
  assert.equal(on.call({ type: 'STOP', name: 'db' }).status, 200);
  on.advance(100);
  on.failOver(34_000);
  on.advance(6000);
  assert.deepEqual([on.launched.length, on.infos()], [1, []]);
});

test('without a master, nothing restarts a gang or a batch job', () => {
  const on = new ControlledCluster(2);
  on.apply({ ...CRASHING, gang: true, count: 2 });
  on.apply({ ...CRASHING, name: 'batch', restart: 'on-failure' });
  on.advance(2000);
  assert.equal(on.launched.length, 3);

  on.failOver(60_000);
  assert.equal(on.launched.length, 3);
});

test('a job without requeue runs exactly once, at whichever moment of its launch the master crashes', () => {
  for (let crashMs = 0; crashMs < 40; crashMs++) {
    const on = new ControlledCluster(1);
    const spec = { name: 'once', command: 'x', requeue: false, labels: ends('finish', 100) };
    on.cluster.callJobs({ type: 'CREATE', spec });
    on.advance(crashMs);
    on.failOver(1000);
    on.advance(30_000);
    if (!on.cluster.jobs!.state.jobs.has('once')) continue;

    assert.deepEqual([on.launched.length, instanceOf(on, 'once').phase], [1, 'succeeded'], `after ${crashMs} ms`);
  }
});
