/** The laws of volumes (docs/operate/backup.md) hold whatever the clocks have said. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isRefused } from '../../../src/jobs/core/view.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { emptyRegistry } from '../../../src/protocol/stored/registry.js';
import { resourcesToMessages } from '../../../src/resources/message-form.js';
import { volumeIdsIn } from '../../../src/resources/task-resources.js';
import fc from '../../property.js';
import { seedCount } from '../../seeds.js';
import { ControlledCluster } from './controlled-cluster.js';

const DB: JobSpec = {
  name: 'db',
  command: 'one',
  restart: 'always',
  ports: ['sql'],
  role: 'db',
  volume: { path: 'data', size: '10MB' },
};
const SETTLE_MS = 20_000;
const DAY_MS = 86_400_000;

class Database extends ControlledCluster {
  constructor() {
    super(2, ['at:a1', 'at:a2'], { agentReregisterTimeoutMs: 15_000 });
  }

  settle(...steps: (() => unknown)[]): void {
    for (const step of steps) {
      step();
      this.advance(SETTLE_MS);
    }
  }

  /** A leader that has started with a wrong clock dates the ids of tasks and volumes ahead. */
  skewClock(): void {
    this.cluster.jobs!.state.numbering.sequence = this.world.nowMs + DAY_MS;
  }

  loseRegistry(): void {
    const { masters } = this.cluster;
    masters.crash('master');
    masters.disk.write(masters.disk.number, emptyRegistry());
    masters.start('master');
    this.notes.length = 0;
  }

  deleteKeepingVolumes(): void {
    this.settle(() => this.call({ type: 'STOP', name: 'db' }));
    this.call({ type: 'REMOVE', name: 'db', volumes: true });
  }

  reboot(host: string): void {
    this.cluster.crashAgent(host);
    for (const one of [...this.cluster.executors.values()]) if (one.host === host) this.cluster.killExecutor(one, 9);
    this.cluster.restartAgent(host, 'reboot');
  }

  /** The volumes that running tasks have. */
  mounted(): string[] {
    return this.infos().flatMap(({ resources }) => resources!.flatMap(({ disk }) => disk?.persistence?.id ?? []));
  }

  /** The volumes that machines have, with their hosts. */
  existing(): Map<string, string> {
    const agents = [...this.cluster.agents];
    return new Map(
      agents.flatMap(([host, { process }]) => volumeIdsIn(process.state.checkpointedResources).map((id) => [id, host])),
    );
  }

  homeId() {
    return this.view('db').volumes![0]!.agent_id;
  }

  /** The first volume is dated ahead, and its agent is away when a new registry gives the database a second one. */
  withTwoVolumes(): [first: string, second: string] {
    this.skewClock();
    this.settle(() => this.apply(DB));
    const [first] = this.mounted();
    this.settle(
      () => this.network.cut(this.existing().get(first!)!, 'master'),
      () => this.loseRegistry(),
      () => this.apply(DB),
      () => this.network.healAll(),
    );
    return [first!, this.mounted().find((id) => id !== first)!];
  }
}

function running(spec = DB): Database {
  const on = new Database();
  on.settle(() => on.apply(spec));
  return on;
}

test('a job that is applied again takes its kept volumes, also for the indices that it gains later', () => {
  const on = running({ ...DB, count: 2 });
  const kept = on.mounted().sort();
  on.deleteKeepingVolumes();
  on.settle(
    () => on.failOver(),
    () => on.apply({ ...DB, command: 'two' }),
  );
  assert.deepEqual(on.mounted(), kept.slice(0, 1));

  on.settle(() => on.call({ type: 'SCALE', name: 'db', count: 2 }));
  assert.deepEqual([on.mounted().sort(), on.existing().size], [kept, 2]);
});

for (const isFailover of [false, true]) {
  test(`a job lists a destroyed volume until its agent confirms${isFailover ? ', also after a failover' : ''}`, () => {
    const on = running();
    const [[id], agentId] = [on.mounted(), on.homeId()];
    on.settle(() => on.call({ type: 'STOP', name: 'db' }));
    const host = on.existing().get(id!)!;
    const [agent] = [...on.cluster.master.state.agents.values()].filter((one) => one.id === agentId);
    const volumes = resourcesToMessages(agent!.checkpointed);
    const listed = () => on.view('db').volumes?.map((one) => one.id) ?? [];

    on.cluster.crashAgent(host);
    on.cluster.operate({ type: 'DESTROY_VOLUMES', agentId: agent!.id, volumes, confirms: true });
    on.advance(3000);
    assert.deepEqual([volumeIdsIn(agent!.checkpointed), listed()], [[], [id]]);

    if (isFailover) on.failOver();
    on.settle(() => on.cluster.restartAgent(host, 'disk'));
    const left = isFailover ? [id] : [];
    assert.deepEqual([listed(), [...on.existing().keys()]], [left, left]);
  });
}

const MISFITS: [Partial<JobSpec>, RegExp][] = [
  [{ volume: { path: 'data', size: '20MB' } }, /submit it with 10MB/],
  [{ role: 'other' }, /has the role db/],
  [{ constraints: { at: 'a2' } }, /allow that agent/],
];

for (const [fields, hint] of MISFITS) {
  test(`a kept volume refuses a job with another ${Object.keys(fields).join()}, and names both ways`, () => {
    const on = running({ ...DB, constraints: { at: 'a1' } });
    on.deleteKeepingVolumes();

    const { status, message } = on.call({ type: 'APPLY', spec: { ...DB, ...fields } });
    assert.equal(status, 400);
    assert.match(message, hint);
    assert.match(message, /to keep the data, .*; to start empty, .* mete volume destroy /);
  });
}

for (const end of ['returns', 'is marked gone']) {
  test(`a job waits for its kept volume until the agent ${end}`, () => {
    const on = running();
    const [[kept], agentId] = [on.mounted(), on.homeId()];
    on.deleteKeepingVolumes();
    on.settle(
      () => on.network.cut(on.existing().get(kept!)!, 'master'),
      () => on.failOver(),
      () => on.apply(DB),
    );
    assert.deepEqual(on.mounted(), []);
    assert.match(on.job('db').message, new RegExp(`waits for its kept volume ${kept} on a\\d, whose agent is away`));

    on.settle(() =>
      end === 'returns' ? on.network.healAll() : on.cluster.operate({ type: 'MARK_AGENT_GONE', agentId }),
    );
    assert.deepEqual(
      on.mounted().map((id) => id === kept),
      [end === 'returns'],
    );
  });
}

test('a stop that waits for an unreachable agent ends soon if a new leader gets that agent back after a reboot', () => {
  const on = running();
  const [host] = on.existing().values();
  on.settle(
    () => on.network.cut(host!, 'master'),
    () => on.reboot(host!),
    () => on.failOver(),
    () => on.call({ type: 'STOP', name: 'db' }),
    () => undefined,
    () => undefined,
  );
  assert.equal(on.job('db').state, 'STOPPING');

  on.settle(() => on.network.healAll());
  assert.equal(on.job('db').state, 'STOPPED');
});

test('a job with two volumes stays held while the agent of one is away, and starts on neither', () => {
  const on = new Database();
  const [first, second] = on.withTwoVolumes();
  on.settle(
    () => on.network.cut(on.existing().get(first)!, 'master'),
    () => on.failOver(),
    () => on.reboot(on.existing().get(second)!),
  );

  const { state } = on.cluster.jobs!;
  assert.deepEqual([on.mounted(), on.listed('db'), isRefused(state, state.jobs.get('db')!)], [[first], [], true]);
  assert.equal(on.call({ type: 'USE_VOLUMES', name: 'db', ids: [first] }).status, 409);
  assert.equal(on.call({ type: 'USE_VOLUMES', name: 'db', ids: [second, first] }).status, 400);
  assert.equal(on.view('db').rival_volumes?.length, 1);

  on.settle(
    () => on.call({ type: 'USE_VOLUMES', name: 'db', ids: [second] }),
    () => on.network.healAll(),
  );
  assert.deepEqual([on.mounted(), on.listed('db').length, on.existing().size], [[second], 1, 2]);
});

for (const at of [0, 1]) {
  test(`the agents remember the choice of the volume with the ${at === 0 ? 'later' : 'earlier'} date`, () => {
    const on = new Database();
    const chosen = on.withTwoVolumes()[at]!;
    on.settle(
      () => on.call({ type: 'USE_VOLUMES', name: 'db', ids: [chosen] }),
      () => on.call({ type: 'RESTART', name: 'db' }),
      () => on.call({ type: 'STOP', name: 'db' }),
      () => ['a1', 'a2'].forEach((host) => on.reboot(host)),
      () => on.loseRegistry(),
      () => on.apply(DB),
    );
    assert.deepEqual([on.mounted(), on.listed('db').length], [[chosen], 1]);
  });
}

test('a restore does not undo a later choice, but holds the job', () => {
  const on = new Database();
  const [first, second] = on.withTwoVolumes();
  const use = (id: string) => () => on.call({ type: 'USE_VOLUMES', name: 'db', ids: [id] });
  on.settle(use(first));
  const restore = on.backUp();
  on.settle(use(second), restore);
  assert.deepEqual([on.mounted(), on.listed('db')], [[second], []]);

  on.settle(use(first), () => on.failOver());
  assert.deepEqual([on.mounted(), on.listed('db').length], [[first], 1]);
});

test('a lost job with a task on each of two volumes ends neither, and a user can choose before it is described', () => {
  const on = new Database();
  const both = on.withTwoVolumes();
  on.settle(() => on.loseRegistry());
  assert.deepEqual([on.mounted().sort(), on.listed('db')], [both.toSorted(), []]);

  const [{ id }] = on.view('db').rival_volumes!;
  on.settle(() => on.call({ type: 'USE_VOLUMES', name: 'db', ids: [id] }));
  assert.deepEqual([on.mounted(), on.listed('db')], [[id], [id]]);
});

test('a late agent keeps a task that a wrong clock has dated after the restore', () => {
  const on = new Database();
  const restore = on.backUp();
  on.skewClock();
  on.settle(() => on.apply({ name: 'web', command: 'x', restart: 'always', constraints: { at: 'a1' } }));
  const tasks = on.tasks();

  on.network.cut('a1', 'master');
  on.settle(
    restore,
    () => on.failOver(),
    () => on.network.healAll(),
  );
  assert.deepEqual([on.tasks(), on.listed().length], [tasks, 1]);
});

const CHANGES: [Partial<JobSpec>, isHeld: boolean][] = [
  [{ resources: { cpus: 2 }, count: 2, maxPerAgent: 2 }, false],
  [{ constraints: { at: 'a1' }, health: { type: 'tcp' } }, false],
  [{ command: 'two' }, true],
  [{ env: { FORMAT: '2' } }, true],
];

for (const [fields, isHeld] of CHANGES) {
  test(`a later ${Object.keys(fields).join(' and ')} ${isHeld ? 'holds' : 'does not hold'} a restored database`, () => {
    const spec = { ...DB, anyOf: { at: 'a1' } };
    const on = running(spec);
    const restore = on.backUp();
    on.settle(
      () => on.apply({ ...spec, ...fields }),
      () => on.call({ type: 'STOP', name: 'db' }),
      () => on.reboot('a1'),
    );

    // Only the record of the volume is left.
    on.notes.length = 0;
    on.settle(restore);
    assert.deepEqual([on.view('db').spec.hold === true, on.mounted().length], [isHeld, isHeld ? 0 : 1]);
  });
}

test('whatever happens, no volume is destroyed, and a job with two volumes is listed only after a choice', async () => {
  let restore = (): void => undefined;
  const steps: Record<string, (on: Database) => unknown> = {
    apply: (on) => on.call({ type: 'APPLY', spec: DB }),
    keep: (on) => on.deleteKeepingVolumes(),
    backup: (on) => (restore = on.backUp()),
    snapshot: (on) => (restore = on.backUp('snapshot')),
    restore: () => restore(),
    lose: (on) => on.loseRegistry(),
    failover: (on) => on.failOver(),
    clock: (on) => on.skewClock(),
    cutHome: (on) => on.network.cut([...on.existing().values()][0] ?? 'a1', 'master'),
    heal: (on) => on.network.healAll(),
    reboot: (on) => on.reboot('a1'),
  };

  const property = fc.property(
    fc.array(fc.constantFrom(...Object.keys(steps)), { minLength: 5, maxLength: 12 }),
    (names) => {
      const on = new Database();
      restore = on.backUp();
      on.settle(() => on.apply(DB));
      let isIgnorant = false;
      let existing = [...on.existing().keys()];
      for (const name of [...names, 'heal', 'apply']) {
        isIgnorant ||= name === 'lose' || name === 'restore';
        on.settle(() => steps[name]!(on));
        assert.ok(existing.every((id) => on.existing().has(id)));
        existing = [...on.existing().keys()];
      }

      assert.ok(existing.length === 1 || isIgnorant, 'it has started empty beside a known volume');
      if (existing.length > 1) assert.deepEqual(on.listed('db'), []);

      on.settle(
        () => on.call({ type: 'USE_VOLUMES', name: 'db', ids: [existing[0]!] }),
        () => on.apply(DB),
      );
      assert.deepEqual([on.mounted(), on.listed('db').length], [[existing[0]], 1]);
    },
  );
  await fc.assert(property, { numRuns: Number(process.env['METE_RUNS'] ?? seedCount(30)) });
});
