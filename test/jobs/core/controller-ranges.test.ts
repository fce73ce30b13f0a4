/**
 * Ranges of indices with a simulated master and agents. The checker counts the starts of each index in the executors:
 * without a loss or a kill each runs once, and every array ends with nothing left.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { succeededInRange } from '../../../src/sim/cluster/executor-model.js';
import fc from '../../property.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const COUNT = 300;
const RUN_MS = 20;

class ArrayPlay {
  readonly on = new ControlledCluster(2);
  readonly starts = new Map<number, number>();
  /** The indices that have succeeded within a range. */
  readonly passed = new Set<number>();
  readonly tasks = new Set<string>();

  constructor(spec: Partial<JobSpec> = {}) {
    const usual = { name: 'web', command: 'x', count: COUNT, resources: { cpus: 4 }, labels: ends('finish', RUN_MS) };
    this.on.cluster.callJobs({ type: 'CREATE', spec: { ...usual, ...spec } });
  }

  advance(ms: number): void {
    for (let left = ms; left > 0; left -= RUN_MS / 2) {
      this.on.advance(RUN_MS / 2);

      // A task that is killed at once may end between two looks at the executors, so launches are counted.
      for (const info of this.on.launchedInfos.splice(0)) {
        this.tasks.add(info.taskId);
        const first = Number(info.name.split('.')[1]);
        const last = first + (succeededInRange(info) ?? 0);
        for (let index = first; index <= last; index++) {
          this.starts.set(index, (this.starts.get(index) ?? 0) + 1);
          if (index < last) this.passed.add(index);
        }
      }
    }
  }

  /** Plays until the job has ended. */
  finish(): void {
    const isOver = (): boolean => ['SUCCEEDED', 'FAILED', 'STOPPED'].includes(this.on.job().state);
    this.advance(3000);
    for (let step = 0; step < 300 && !isOver(); step++) this.advance(500);
    assert.ok(isOver(), JSON.stringify(this.on.job()));
    assert.deepEqual([this.on.infos(), this.on.cluster.jobs!.state.byTask.size], [[], 0]);
  }

  repeated(): number[] {
    return [...this.starts].filter(([, count]) => count > 1).map(([index]) => index);
  }
}

test('short commands share tasks, and each index has its own result', () => {
  const play = new ArrayPlay();
  play.finish();
  assert.deepEqual([play.on.job().succeeded, play.starts.size, play.repeated()], [COUNT, COUNT, []]);
  assert.ok(play.tasks.size < COUNT / 2, `${play.tasks.size} tasks`);
  const ids = play.on.view().instances.map(({ index, task_id: id }) => new RegExp(`^web\\.${index}[.@]`).test(id!));
  assert.deepEqual(new Set(ids), new Set([true]));
});

test('the indices that a range has not run start before later ones, so one at a time they start in order', () => {
  const on = new ControlledCluster(1);
  on.apply({ name: 'web', command: 'x', count: COUNT, resources: { cpus: 8 }, labels: ends('finish', RUN_MS) });
  on.advance(60_000);

  const firsts = on.launched.map((name) => Number(name.split('.')[1]));
  assert.equal(on.job().succeeded, COUNT);
  assert.deepEqual(
    firsts,
    firsts.toSorted((a, b) => a - b),
  );
});

test('long commands, small arrays, and jobs whose indices need more than a directory have a task each', () => {
  const count = 120;
  const specs: Partial<JobSpec>[] = [
    { labels: ends('finish', 200) },
    { count: 100 },
    { resources: { cpus: 4 }, ports: ['http'] },
    { env: { METE_INDEX: '7' } },
    { timeout: '500ms' },
    { requeue: false },
    { files: [{ name: 'tasks/list', text: '' }] },
  ];
  for (const spec of specs) {
    const play = new ArrayPlay({ count, ...spec });
    play.finish();
    assert.equal(play.tasks.size, spec.count ?? count, JSON.stringify(spec));
    const [obstacle = null] = Object.keys(spec).filter((field) => field !== 'labels' && field !== 'resources');
    assert.equal(play.on.view().range_obstacle, obstacle);
  }
});

test('defaults that are written out, and fields that mean the same in a range, keep ranges on', () => {
  const specs: Partial<JobSpec>[] = [
    { gang: false, exclusive: false, requeue: true, everyAgent: false, ports: [], restart: 'never' },
    { duration: '10secs', shutdownDelay: '0secs' },
    { exclusive: true },
  ];
  for (const spec of specs) {
    const play = new ArrayPlay(spec);
    play.finish();
    assert.deepEqual([play.on.view().range_obstacle, play.on.job().succeeded, play.repeated()], [null, COUNT, []]);
    assert.ok(play.tasks.size < COUNT / 2, `${play.tasks.size} tasks with ${JSON.stringify(spec)}`);
  }
});

test('a range counts as one instance for parallelism, and lower indices still start first', () => {
  for (const parallelism of [1, 3]) {
    const play = new ArrayPlay({ parallelism, resources: { cpus: 0.5 } });
    let most = 0;
    for (let step = 0; step < 5000 && play.starts.size < COUNT; step++) {
      play.advance(RUN_MS / 2);
      most = Math.max(most, play.on.cluster.jobs!.state.byTask.size);
    }
    play.finish();

    assert.deepEqual([most, play.starts.size, play.repeated()], [parallelism, COUNT, []]);
    assert.ok(play.tasks.size < COUNT / 2, `${play.tasks.size} tasks`);
    if (parallelism === 1) assert.deepEqual([...play.starts.keys()], [...Array(COUNT).keys()]);
  }
});

test('each index runs once through failovers, restarts of agents, scaling and cancellations', async () => {
  const step = fc.record({ afterMs: fc.nat(200), kind: fc.nat(4), index: fc.nat(COUNT - 1) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 8 }), fc.boolean(), (steps, isLimited) => {
      const play = new ArrayPlay(isLimited ? { parallelism: 2 } : {});
      const { cluster } = play.on;
      let count = COUNT;
      play.advance(100);
      for (const { afterMs, kind, index } of steps) {
        play.advance(afterMs);
        if (kind <= 1) play.on.failOver();
        if (kind === 2) cluster.restartAgent(`a${1 + (index % 2)}`, 'disk');
        if (cluster.jobs === null || kind < 3) continue;
        if (kind === 3) cluster.callJobs({ type: 'CANCEL', name: 'web', indices: [index] });
        else cluster.callJobs({ type: 'SCALE', name: 'web', count: (count += 20) });
      }
      play.finish();
      const { instances, count: wanted } = play.on.view();
      assert.deepEqual(play.repeated(), []);
      assert.equal(instances.length, wanted);
      assert.equal(cluster.jobs!.state.jobs.get('web')!.counts.trailing, 0);
      for (const { index, state } of instances) {
        assert.ok(state === 'CANCELLED' || (state === 'SUCCEEDED' && play.starts.has(index)), `${index}: ${state}`);
      }
    }),
    { numRuns: Number(process.env['METE_RUNS'] ?? 15) },
  );
});

test('an agent without ranges resends a status, and the master fails before the split is stored: no index repeats', () => {
  const play = new ArrayPlay();
  const hasSingle = (): boolean =>
    [...(play.on.cluster.jobs?.state.byTask.values() ?? [])].some(
      ({ task }) => task.isSplit && task.trailers === undefined,
    );
  let singles = 0;
  for (let step = 0; singles < 3 && step < 500; step++) {
    play.advance(RUN_MS / 2);
    if (!hasSingle()) continue;

    singles++;
    play.on.failOver();
  }

  play.finish();
  assert.ok(singles > 0, 'no failover has met a range that ran as a single task');
  assert.deepEqual([play.on.job().succeeded, play.repeated()], [COUNT, []]);
});

test('after a stop, a retry does not repeat the indices that have succeeded in a range', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 100, max: 700 }), fc.boolean(), (afterMs, failsOver) => {
      const play = new ArrayPlay({ count: 1000 });
      play.advance(afterMs);
      play.on.cluster.callJobs({ type: 'STOP', name: 'web' });
      play.advance(RUN_MS);
      if (failsOver) play.on.failOver();
      play.finish();
      const passed = new Set(play.passed);
      play.on.cluster.callJobs({ type: 'RETRY', name: 'web' });
      play.finish();
      assert.deepEqual([play.on.job().succeeded, play.starts.size], [1000, 1000]);
      assert.deepEqual(
        play.repeated().filter((index) => passed.has(index)),
        [],
      );
    }),
    { numRuns: 8 },
  );
});

test('the indices of a lost range run again, and none counts as succeeded without a start', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(150), { maxLength: 10 }), (pausesMs) => {
      const play = new ArrayPlay();
      for (const ms of pausesMs) {
        play.advance(ms + 50);
        const node = [...play.on.cluster.executors.values()].findLast(({ ended }) => !ended);
        if (node !== undefined) play.on.cluster.killExecutor(node, 9);
      }
      play.finish();
      assert.deepEqual([play.on.job().succeeded, play.starts.size], [COUNT, COUNT]);
    }),
    { numRuns: 10 },
  );
});
