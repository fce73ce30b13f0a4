/** A registry that has never known a job ends nothing of it, whenever its agents report. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { noticeOf } from '../../../src/jobs/core/view.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { emptyRegistry } from '../../../src/protocol/stored/registry.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const WEB: JobSpec = { name: 'web', command: 'one', restart: 'always', ports: ['http'] };
const DB: JobSpec = { ...WEB, name: 'db', role: 'db', volume: { path: 'data', size: '10MB' } };
const OTHER: JobSpec = { ...WEB, name: 'other' };
const SETTLE_MS = 30_000;
const REREGISTER_MS = 600_000;

/** Only these two agents have the attributes, so that a job can choose its agent. */
const onAgent = (spec: JobSpec, n: 1 | 2): JobSpec => ({ ...spec, constraints: { at: `a${n}` } });

function twoAgents(): ControlledCluster {
  return new ControlledCluster(2, ['at:a1', 'at:a2'], { agentReregisterTimeoutMs: REREGISTER_MS });
}

function settle(on: ControlledCluster, ...steps: (() => unknown)[]): void {
  for (const step of steps) {
    step();
    on.advance(SETTLE_MS);
  }
}

function emptying({ cluster: { masters } }: ControlledCluster): () => void {
  return () => {
    masters.crash('master');
    masters.disk.write(masters.disk.number, emptyRegistry());
    masters.start('master');
  };
}

function deleteJob(on: ControlledCluster, name: string): void {
  settle(on, () => on.call({ type: 'STOP', name }));
  const { status, message } = on.call({ type: 'REMOVE', name, volumes: true });
  assert.equal(status, 200, message);
}

function volumeIdsOf(on: ControlledCluster): string[] {
  return on.view('db').volumes!.map(({ id }) => id);
}

function hostOfVolume(on: ControlledCluster): string {
  return on.cluster.master.state.agents.get(on.view('db').volumes![0]!.agent_id)!.info.hostname;
}

function noticeOn({ cluster }: ControlledCluster, name: string): string {
  return noticeOf(cluster.jobs!.state, cluster.jobs!.state.jobs.get(name)!);
}

/** Each is called before the first job, and returns what makes the registry lose all jobs. */
const LOSSES: Record<string, (on: ControlledCluster) => () => void> = {
  'an empty registry': emptying,
  'a backup without jobs': (on) => on.backUp(),
  'a snapshot without jobs': (on) => on.backUp('snapshot'),
};

/** What happens before the agent a1 reports. */
const DELAYS: Record<string, (on: ControlledCluster) => (() => unknown)[]> = {
  'at once': () => [],
  'after another job': (on) => [() => on.apply(OTHER)],
  'after another job and a failover': (on) => [() => on.apply(OTHER), () => on.failOver()],
  'after a deleted job and a failover': (on) => [
    () => on.apply(OTHER),
    () => deleteJob(on, 'other'),
    () => on.failOver(),
  ],
};

for (const [loss, prepare] of Object.entries(LOSSES)) {
  for (const [delay, stepsOn] of Object.entries(DELAYS)) {
    function lost(spec: JobSpec): ControlledCluster {
      const on = twoAgents();
      const lose = prepare(on);
      settle(on, () => on.apply(spec));
      const before = on.tasks().get(`${spec.name}.0`);

      const steps = stepsOn(on);
      if (steps.length > 0) on.network.cut('a1', 'master');
      settle(on, lose, ...steps, () => on.network.healAll());
      assert.deepEqual(on.tasks().get(`${spec.name}.0`), before);
      return on;
    }

    test(`${loss} lists a database that is reported ${delay}, and its file takes it back`, () => {
      const spec = onAgent(DB, 1);
      const on = lost(spec);
      const [tasks, listed] = [on.tasks(), on.listed('db')];
      assert.deepEqual(listed, tasks.get('db.0'));

      for (const step of [() => on.failOver(), () => on.apply(spec), () => on.failOver()]) {
        settle(on, step);
        assert.deepEqual([on.tasks(), on.listed('db'), on.job('db').state], [tasks, listed, 'RUNNING']);
      }

      settle(on, () => on.call({ type: 'RESTART', name: 'db' }));
      assert.notDeepEqual(on.listed('db'), listed);
      assert.deepEqual([on.tasks().get('db.0'), on.view('db').volumes!.map(({ id }) => id)], [on.listed('db'), listed]);
    });

    test(`${loss} can stop a service that is reported ${delay}`, () => {
      const on = lost(onAgent(WEB, 1));
      settle(on, () => on.call({ type: 'STOP', name: 'web' }));

      const known = [...on.cluster.master.state.frameworks.values()].flatMap(({ tasks }) => [...tasks.values()]);
      assert.deepEqual([on.job().state, on.tasks().has('web.0')], ['STOPPED', false]);
      assert.ok(
        known.every(({ name }) => name !== 'web.0'),
        'its end is acknowledged',
      );
    });

    test(`${loss} gets the result of a batch job that is reported ${delay}`, () => {
      const on = lost(onAgent({ name: 'work', command: 'x', labels: ends('finish', 400_000) }, 1));
      on.advance(400_000);
      assert.equal(on.job('work').state, 'SUCCEEDED');
    });
  }

  test(`after ${loss}, a service that a user deletes does not return with its last agent`, () => {
    const on = twoAgents();
    const lose = prepare(on);
    settle(
      on,
      () => on.apply({ ...WEB, count: 2, maxPerAgent: 1 }),
      () => on.apply(onAgent(OTHER, 1)),
      () => on.network.cut('a1', 'master'),
      lose,
      () => deleteJob(on, 'web'),
      () => on.failOver(),
      () => on.network.healAll(),
    );
    assert.deepEqual([[...on.tasks().keys()], [...on.cluster.jobs!.state.jobs.keys()]], [['other.0'], ['other']]);
  });

  for (const choice of ['older', 'newer'] as const) {
    test(`after ${loss}, a job with two volumes is held and unlisted until a user chooses the ${choice}`, () => {
      const on = twoAgents();
      const lose = prepare(on);
      settle(on, () => on.apply(DB));
      const [older] = on.listed('db');

      settle(
        on,
        () => on.network.cut(hostOfVolume(on), 'master'),
        lose,
        () => on.apply(DB),
        () => on.advance(REREGISTER_MS),
      );
      const [newer] = on.listed('db');

      for (const step of [() => on.network.healAll(), () => on.failOver()]) {
        settle(on, step);
        assert.deepEqual([on.tasks().get('db.0'), on.listed('db')], [[older, newer], []]);
        assert.match(on.job('db').message, new RegExp(`${newer} on a\\d or in ${older} on a\\d; mete volume use`));
      }

      const chosen = { older, newer }[choice]!;
      for (const step of [() => on.call({ type: 'USE_VOLUMES', name: 'db', ids: [chosen] }), () => on.failOver()]) {
        settle(on, step);
        assert.deepEqual([on.tasks().get('db.0'), on.listed('db'), volumeIdsOf(on)], [[chosen], [chosen], [chosen]]);
        assert.match(noticeOn(on, 'db'), new RegExp(`does not use the volumes ${chosen === older ? newer : older} `));
      }
    });
  }
}

for (const isRunning of [true, false]) {
  test(`a lost database that ${isRunning ? 'runs' : 'is stopped'} is taken back only with the size of its volume`, () => {
    const on = twoAgents();
    settle(on, () => on.apply(DB));
    const volumes = on.view('db').volumes;
    if (!isRunning) settle(on, () => on.call({ type: 'STOP', name: 'db' }));
    settle(on, emptying(on));

    const { status, message } = on.call({ type: 'APPLY', spec: { ...DB, volume: { path: 'data', size: '500MB' } } });
    assert.equal(status, 400);
    assert.match(
      message,
      /to keep the data, submit it with 10MB; to start empty, .* mete volume destroy \S+ db\.0\.\w+$/,
    );

    settle(on, () => on.apply(DB));
    assert.deepEqual([on.job('db').state, on.view('db').volumes], ['RUNNING', volumes]);
  });
}

test('a job names a volume of another size that is reported after its submission', () => {
  const on = twoAgents();
  const restore = on.backUp();
  settle(
    on,
    () => on.apply(onAgent(DB, 1)),
    () => on.network.cut('a1', 'master'),
    restore,
    () => on.apply({ ...DB, volume: { path: 'data', size: '20MB' } }),
    () => on.network.healAll(),
  );
  assert.match(noticeOn(on, 'db'), /keep their size: db\.0\.\w+ \(10MB\)$/);
});

test('a restore finds what has run under an empty registry', () => {
  const on = twoAgents();
  settle(on, () => on.apply(onAgent(DB, 1)));
  const restore = on.backUp();
  settle(
    on,
    () => on.network.cut('a1', 'master'),
    emptying(on),
    () => on.apply(WEB),
    () => on.network.healAll(),
  );
  const before = [on.tasks(), on.listed('db'), on.listed('web')];

  settle(on, restore);
  assert.deepEqual([on.tasks(), on.listed('db'), on.listed('web')], before);
  assert.deepEqual([on.job('db').message, on.launched.length], ['', 2]);
});

test('a job whose number a rolled-back registry has given again is not taken for a deleted one', () => {
  const on = twoAgents();
  settle(on, () => on.apply(onAgent(DB, 2)));
  const rollBack = on.backUp('snapshot');
  settle(
    on,
    () => on.apply(onAgent(WEB, 1)),
    () => on.network.cut('a1', 'master'),
    rollBack,
    () => on.apply(OTHER),
    () => on.failOver(),
    () => on.network.healAll(),
  );
  assert.deepEqual([[...on.tasks().keys()], on.listed().length], [['db.0', 'other.0', 'web.0'], 1]);
});

test('the task of the only job ends if that was deleted, and no rollback is assumed', () => {
  const on = twoAgents();
  settle(
    on,
    () => on.apply(onAgent(WEB, 1)),
    () => on.network.cut('a1', 'master'),
    () => deleteJob(on, 'web'),
    () => on.failOver(),
    () => on.network.healAll(),
  );
  assert.deepEqual([on.infos(), on.cluster.jobs!.state.findings], [[], null]);
});

/** The job is deleted while its agent is cut off. */
function deletedInAbsence(spec: JobSpec): ControlledCluster {
  const on = twoAgents();
  settle(
    on,
    () => on.apply(onAgent(spec, 1)),
    () => on.network.cut('a1', 'master'),
    () => on.advance(REREGISTER_MS),
    () => deleteJob(on, spec.name),
  );
  return on;
}

for (const spec of [WEB, { name: 'work', command: 'x', unreachable: 'replace' } as const]) {
  test(`the job ${spec.name} that was deleted before the backup does not return with its agent`, () => {
    const on = deletedInAbsence(spec);
    on.notes.length = 0; // The history is lost, too.
    settle(on, on.backUp());

    for (const step of [() => on.network.healAll(), () => on.failOver()]) {
      settle(on, step);
      assert.deepEqual([on.infos(), [...on.cluster.jobs!.state.jobs.keys()]], [[], []]);
    }
  });
}

for (const isWiped of [false, true]) {
  test(`a backup's deletion spares a later job of that name${isWiped ? ' and number' : ''}`, () => {
    const on = deletedInAbsence(WEB);
    const restore = on.backUp();
    if (isWiped) settle(on, emptying(on));
    settle(on, () => on.apply(WEB));
    const later = on.listed();

    settle(on, restore);
    assert.deepEqual([on.listed(), later.length], [later, 1]);
  });
}

test('a job is held by an older volume without a task, on an agent that the backup lacks', () => {
  const on = twoAgents();
  const restore = on.backUp();
  settle(
    on,
    () => on.cluster.addAgent('a3', 'cpus:8;mem:4096;disk:1000;ports:[31000-31009]', 'at:a3'),
    () => on.apply({ ...DB, constraints: { at: 'a3' } }),
  );
  const [older] = on.listed('db');

  settle(
    on,
    () => on.call({ type: 'STOP', name: 'db' }),
    () => on.network.cut('a3', 'master'),
    restore,
    () => on.apply(DB),
  );
  const [newer] = on.listed('db');

  for (const step of [() => on.network.healAll(), () => on.failOver()]) {
    settle(on, step);
    assert.match(on.job('db').message, new RegExp(`held and unlisted.* ${newer} on a[12] or in ${older} on a3`));
  }
});

test('a teardown also ends the tasks in the framework that the registry has lost', () => {
  const on = twoAgents();
  settle(
    on,
    () => on.apply(onAgent(WEB, 1)),
    () => on.network.cut('a1', 'master'),
    emptying(on),
    () => on.apply(OTHER),
    () => on.network.healAll(),
    () => on.cluster.operate({ type: 'TEARDOWN', frameworkId: on.cluster.jobs!.state.driver.frameworkId! }),
  );
  assert.deepEqual([on.infos(), on.job().state], [[], 'STOPPED']);
});

test('a database that is applied at the start of an empty registry waits for agents that are about to report', () => {
  const on = twoAgents();
  settle(on, () => on.apply(onAgent(DB, 1)));
  const volumes = on.view('db').volumes;

  on.network.cut('a1', 'master');
  emptying(on)();
  on.advance(100);
  on.apply(DB);
  while (on.cluster.master.state.agents.size === 0) on.advance(100);
  on.advance(1000);

  settle(on, () => on.network.healAll());
  assert.deepEqual(on.view('db').volumes, volumes);
});

/** Each agent has a volume of the database. The backup lacks that, and a1 has not reported since the restore. */
function halfReported(): { on: ControlledCluster; spec: JobSpec; volumes: string[] } {
  const on = twoAgents();
  const spec = { ...DB, count: 2, maxPerAgent: 1 };
  const restore = on.backUp();
  settle(on, () => on.apply(spec));
  const volumes = on.listed('db');

  settle(
    on,
    () => on.network.cut('a1', 'master'),
    restore,
    () => on.cluster.addAgent('spare', 'cpus:8;mem:4096;disk:1000;ports:[31000-31009]', ''),
    () => on.apply(spec),
  );
  return { on, spec, volumes };
}

test('a first volume waits for the agents of the backup, also under the next leader, and names them', () => {
  const { on, volumes } = halfReported();
  settle(
    on,
    () => on.failOver(),
    () => on.advance(REREGISTER_MS / 2),
  );
  assert.equal(on.launched.length, 2);
  assert.match(on.job('db').message, /gets no new volume yet: its data may be on a1 \(agent \S+-S\d\), /);

  settle(on, () => on.network.healAll());
  assert.deepEqual([on.listed('db'), on.launched.length], [volumes, 2]);
  assert.equal(on.cluster.masters.disk.view.jobs.lateAgents, undefined);
});

test('while a first volume waits, an index that has its volume starts again', () => {
  const { on } = halfReported();
  const [{ task_id: id }] = on.view('db').instances.filter(({ state }) => state === 'RUNNING');
  const executor = [...on.cluster.executors.values()].find(({ process }) => process?.state.tasks.has(id as never));

  settle(on, () => on.cluster.killExecutor(executor!, 9));
  assert.deepEqual([on.launched.length, on.view('db').volumes!.length], [3, 1]);
});

for (const end of ['the timeout', 'mark-gone']) {
  test(`${end} ends the wait of a first volume for an agent that never reports`, () => {
    const { on } = halfReported();
    const [agentId] = on.cluster.master.state.recoveredAgents.keys();

    if (end === 'mark-gone') settle(on, () => on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId }));
    else on.advance(REREGISTER_MS);
    assert.deepEqual([on.launched.length, on.listed('db').length], [3, 2]);
  });
}

test('once all agents have reported, a later failover keeps a new volume waiting no longer than other work', () => {
  const on = twoAgents();
  settle(
    on,
    on.backUp(),
    () => on.network.cut('a1', 'master'),
    () => on.failOver(),
    () => on.apply(DB),
  );
  assert.equal(on.job('db').state, 'RUNNING');
});

test('a database that was started while the clock was ahead is taken back after a restore and a failover', () => {
  const on = twoAgents();
  const restore = on.backUp();
  settle(on, () => on.apply(OTHER));

  // A leader that has started with a wrong clock dates the ids of tasks and volumes a day ahead.
  on.cluster.jobs!.state.numbering.sequence += 86_400_000;
  settle(on, () => on.apply(DB));
  const [tasks, listed] = [on.tasks(), on.listed('db')];

  settle(
    on,
    restore,
    () => on.failOver(),
    () => on.apply(DB),
  );
  assert.deepEqual([on.tasks(), on.listed('db'), on.job('db').state], [tasks, listed, 'RUNNING']);
  assert.deepEqual(
    on.view('db').volumes!.map(({ id }) => id),
    listed,
  );
});

test('a lost job does not list a kept volume of an index that it never had', () => {
  const on = twoAgents();
  settle(on, () => on.apply({ ...DB, count: 2 }));
  deleteJob(on, 'db');
  const restore = on.backUp();
  settle(on, () => on.apply(DB));
  const own = volumeIdsOf(on);

  settle(on, restore);
  assert.deepEqual(volumeIdsOf(on), own);
});
