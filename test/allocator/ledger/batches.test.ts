/** `answerRows` and `releaseTasks` have the effect of the same calls of `recoverResources`, or none. */
import assert from 'node:assert/strict';
import type { EngineFactory } from '../../../src/allocator/engine/engine.js';
import type { EndedTasks, Filters, LaunchedTasks, OfferRows } from '../../../src/allocator/model.js';
import { uniform } from '../../../src/base/mix32.js';
import { ranges } from '../../../src/resources/lot.js';
import { Resources } from '../../../src/resources/resources.js';
import { seedCount } from '../../seeds.js';
import { Cluster, onEngines, quantities, quota, res, reserved, scenario, volume } from '../fixtures.js';
import { columnsOf, resourcesOf, rowsOf, type Task, taskOn } from './tasks.js';

const FILTERS: readonly (Filters | null)[] = [null, {}, { refuseSeconds: 0 }, { refuseSeconds: 2 }];
const TASK = res('cpus:1;mem:64');
const SHARED = volume('b', 'data', 64, true);
const SIZES = [TASK, TASK, res('cpus:0.5'), res('mem:32;zones:{y}'), reserved('cpus', 1, 'b'), SHARED, Resources.EMPTY];
const ONE_CPU = quantities({ cpus: 1, mem: 64 });

/** Agents with ports, sets, reservations and a shared volume; frameworks with quota, stated demand and a gang. */
function mixedCluster(engine: EngineFactory, seed: number): Cluster {
  const c = new Cluster(engine, { seed });
  c.allocator.updateQuota('c', quota({ cpus: 6 }, { cpus: 9 }));
  c.framework('f', 'a');
  c.framework('g', 'a b', { capabilities: ['MULTI_ROLE', 'SHARED_RESOURCES'] });
  c.framework('h', 'b');
  c.framework('i', 'c');
  c.framework('stated', 'd', { demand: { d: [{ resources: ONE_CPU, count: 40 }] } });
  c.framework('gang', 'e', { demand: { e: [{ resources: ONE_CPU, count: 6, gang: true }] } });

  for (let i = 1; i <= 14; i++) c.agent(`s${i}`, `cpus:4;mem:${1000 + i};ports:[1-9];zones:{x,y,z}`);
  c.agent('r', res('cpus:2;mem:512').plus(reserved('cpus', 2, 'b')));
  c.agent('v', res('cpus:2;mem:512').plus(SHARED));
  return c;
}

/** So many new names need an engine with more kinds. */
function rebuild(c: Cluster): void {
  const before = c.allocator['settledState']().program;
  c.agent('odd', Resources.fromScalars(Object.fromEntries([...'abcdefghijklmnop'].map((name) => [name, 1]))));
  assert.notEqual(c.allocator['settledState']().program, before);
}

/** What happens between a run and its answers, by round. */
const EVENTS: Readonly<Record<number, (c: Cluster) => void>> = {
  3: (c) => c.allocator.updateAgent('s1', { total: res('cpus:1;mem:64') }),
  5: rebuild,
  8: (c) => c.allocator.removeAgent('s2'),
  9: (c) => c.agent('heir', 'cpus:3;mem:512;ports:[1-4]'),
  11: (c) => c.allocator.removeFramework('h'),
  12: (c) => c.framework('late', 'b'),
  14: (c) => c.allocator.updateFramework('g', { roles: ['b'] }),
  16: (c) => c.allocator.suppressOffers('f'),
};

/** Up to three tasks for each row. `contains` is asked first, while the row may still be packed. */
function tasksFor(offers: OfferRows, rows: readonly number[], below: (count: number) => number): Task[] {
  const tasks: Task[] = [];
  for (const row of rows) {
    let used = Resources.EMPTY;
    for (let left = below(4); left > 0; left--) {
      const size = SIZES[below(SIZES.length)]!;
      const port = below(2) === 0 ? -1 : below(11);
      const task = resourcesOf({ size, port });
      assert.equal(offers.contains(row, size, port), offers.resources(row).contains(task));
      if (!offers.resources(row).minus(used).contains(task)) continue;

      used = used.plus(task);
      tasks.splice(below(tasks.length + 1), 0, taskOn(offers, row, size, port));
    }
  }
  return tasks;
}

function answerSingly(c: Cluster, offers: OfferRows, rows: number[], tasks: Task[], filters: Filters | null): void {
  for (const row of rows) {
    const { frameworkId, agentId, role, resources } = offers.offer(row);
    const rest = tasks.reduce((left, task) => (task.row === row ? left.minus(resourcesOf(task)) : left), resources);
    c.allocator.recoverResources(frameworkId, agentId, role, rest, filters, true);
  }
}

function linesOf(offers: OfferRows): string[] {
  return rowsOf(offers).map((row) => JSON.stringify(offers.offer(row)));
}

/** The snapshot without the record of offered and launched tasks: single calls report no launches. */
function withoutLaunches({ allocator }: Cluster) {
  const snapshot = allocator.snapshot();
  return { ...snapshot, frameworks: snapshot.frameworks.map(({ offered: _offered, ...rest }) => rest) };
}

function playBothWays(engine: EngineFactory, seed: number): Task[] {
  const [single, batch] = [mixedCluster(engine, seed), mixedCluster(engine, seed)];
  let draws = 0;
  const below = (count: number): number => Math.floor(uniform(seed, draws++) * count);
  const launched: Task[] = [];
  let running: Task[] = [];
  let late: { offers: OfferRows; rows: number[] }[] = [];

  for (let round = 0; round < 20; round++) {
    const expected = single.allocator.allocateRows(700 * round);
    const offers = batch.allocator.allocateRows(700 * round);
    for (const c of [single, batch]) EVENTS[round]?.(c);

    // Some rows are answered a round later, in reverse.
    const postponed = rowsOf(offers).filter(() => round % 3 > 0 && below(4) === 0);
    const now = { offers, rows: rowsOf(offers).filter((row) => !postponed.includes(row)) };
    for (const { offers: table, rows } of [...late, now]) {
      const filters = FILTERS[below(FILTERS.length)]!;
      const tasks = tasksFor(table, rows, below);
      batch.allocator.answerRows(table, table === offers && round % 3 === 0 ? null : rows, columnsOf(tasks), filters);
      answerSingly(single, table, rows, tasks, filters);
      running.push(...tasks);
      launched.push(...tasks);
    }
    late = [{ offers, rows: postponed.reverse() }];
    assert.deepEqual(linesOf(offers), linesOf(expected), `seed ${seed}, round ${round}`);

    const ended = running.filter(() => below(3) === 0);
    running = running.filter((task) => !ended.includes(task));
    batch.allocator.releaseTasks(columnsOf(ended));
    for (const task of ended)
      single.allocator.recoverResources(task.frameworkId, task.agentId, task.role, resourcesOf(task));
    assert.deepEqual(withoutLaunches(batch), withoutLaunches(single), `seed ${seed}, round ${round}`);
  }
  return launched;
}

onEngines('batches of answers and ends have the effect of single calls', (engine) => {
  const launched = Array.from({ length: seedCount(12) }, (_, seed) => playBothWays(engine, seed + 1)).flat();
  for (const id of ['f', 'g', 'h', 'i', 'stated', 'gang']) {
    assert.ok(
      launched.some(({ frameworkId }) => frameworkId === id),
      `${id} has launched tasks`,
    );
  }
});

/** One framework with an offer of each of three agents. */
function offered(c: Cluster, isStated: boolean): OfferRows {
  c.framework('f', 'r', isStated ? { demand: { r: [{ resources: ONE_CPU, count: 6 }] } } : {});
  c.agents(3, 'cpus:2;mem:128;ports:[1-9]');
  const offers = c.allocator.runRows(0);
  assert.equal(offers.count, 3);
  return offers;
}

function refuses(c: Cluster, code: string, field: string, attempt: () => void): void {
  const before = c.allocator.snapshot();
  assert.throws(attempt, { code, field });
  assert.deepEqual(c.allocator.snapshot(), before, field);
}

for (const isStated of [false, true]) {
  const sort = isStated ? 'with stated demand' : 'without stated demand';

  scenario(`bad answers change nothing, and name the row or the task, ${sort}`, (make) => {
    const c = make();
    const offers = offered(c, isStated);
    const two = { rows: [0, 1], resources: [TASK, TASK] };
    const cases: [code: string, field: string, rows: unknown, tasks: unknown][] = [
      ['INVALID_ARGUMENT', 'rows', 7, two],
      ['INVALID_ARGUMENT', 'rows[2]', [0, 1, 3], two],
      ['INVALID_ARGUMENT', 'rows[1]', [0, 0.5], two],
      ['INVALID_ARGUMENT', 'rows[2]', [0, 1, 0], two],
      ['INVALID_ARGUMENT', 'tasks', null, null],
      ['INVALID_ARGUMENT', 'tasks.rows', null, { resources: [] }],
      ['INVALID_ARGUMENT', 'tasks.rows.length', null, { ...two, rows: [0] }],
      ['INVALID_ARGUMENT', 'tasks.rows[1]', [0, 2], two],
      ['INVALID_ARGUMENT', 'tasks.rows[1]', null, { ...two, rows: [0, 3] }],
      ['INVALID_ARGUMENT', 'tasks.resources[1]', null, { ...two, resources: [TASK, 'cpus:1'] }],
      ['INVALID_ARGUMENT', 'tasks.ports.length', null, { ...two, ports: [1] }],
      ['INVALID_ARGUMENT', 'tasks.ports[1]', null, { ...two, ports: [-1, -2] }],
      ['NOT_HELD', 'task 1', null, { ...two, resources: [TASK, res('cpus:3')] }],
      ['NOT_HELD', 'task 1', null, { ...two, resources: [TASK, res('unheard:1')] }],
      ['NOT_HELD', 'task 1', null, { ...two, ports: [-1, 10] }],
      ['NOT_HELD', 'task 3', null, { rows: [2, 0, 2, 2], resources: [TASK, TASK, TASK, TASK] }],
    ];
    if (!isStated) cases.push(['NOT_HELD', 'task 1', null, { ...two, rows: [1, 1], ports: [4, 4] }]);
    for (const [code, field, rows, tasks] of cases) {
      refuses(c, code, field, () => c.allocator.answerRows(offers, rows as number[], tasks as LaunchedTasks, {}));
    }

    c.allocator.answerRows(offers, null, two);
    assert.equal(c.allocator.framework('f').held.length, 2);
  });

  scenario(`a row cannot be answered again, ${sort}`, (make) => {
    const c = make();
    const offers = offered(c, isStated);
    const answer = (rows: number[], tasks: Task[]) => () => c.allocator.answerRows(offers, rows, columnsOf(tasks));
    const task = taskOn(offers, 1, TASK);
    answer([1, 2], [task])();

    refuses(c, 'NOT_HELD', 'row 2', answer([0, 2], []));
    refuses(c, 'NOT_HELD', 'row 1', answer([1], [task]));
    refuses(c, 'NOT_HELD', 'row 2', answer([2], [taskOn(offers, 2, offers.resources(2))]));
  });

  scenario(`bad ends change nothing, and name the task, ${sort}`, (make) => {
    const c = make();
    const offers = offered(c, isStated);
    const [first, second] = [taskOn(offers, 0, TASK), taskOn(offers, 1, TASK)];
    const good = columnsOf([first, second]);
    c.allocator.answerRows(offers, null, good);

    const cases: [code: string, field: string, tasks: unknown][] = [
      ['INVALID_ARGUMENT', 'tasks', undefined],
      ['INVALID_ARGUMENT', 'tasks.roles', { ...good, roles: 'rr' }],
      ['INVALID_ARGUMENT', 'tasks.agentIds.length', { ...good, agentIds: [] }],
      ['INVALID_ARGUMENT', 'tasks.frameworkIds[1]', { ...good, frameworkIds: ['f', ''] }],
      ['INVALID_ARGUMENT', 'tasks.ports[1]', { ...good, ports: [-1, 0.5] }],
      ['NOT_HELD', 'task 2', columnsOf([first, second, first])],
      ['NOT_HELD', 'task 1', columnsOf([first, { ...second, port: 1 }])],
      ['NOT_HELD', 'task 1', columnsOf([first, { ...second, size: res('unheard:1') }])],
      ['NOT_HELD', 'task 1', columnsOf([first, { ...second, role: 'other' }])],
      ['NOT_HELD', 'task 1', columnsOf([first, first, { ...second, role: 'other' }])],
    ];
    for (const [code, field, tasks] of cases)
      refuses(c, code, field, () => c.allocator.releaseTasks(tasks as EndedTasks));

    const gone = [
      { ...first, agentId: 'gone' },
      { ...first, frameworkId: 'gone' },
    ];
    c.allocator.releaseTasks(columnsOf([first, ...gone, second]));
    assert.deepEqual(c.allocator.framework('f').held, []);
  });
}

scenario('`contains` rejects bad arguments', (make) => {
  const c = make();
  const offers = offered(c, false);
  refuses(c, 'INVALID_ARGUMENT', 'row', () => offers.contains(3, TASK));
  refuses(c, 'INVALID_ARGUMENT', 'resources', () => offers.contains(0, 'cpus:1' as unknown as Resources));
  refuses(c, 'INVALID_ARGUMENT', 'port', () => offers.contains(0, TASK, -2));
});

scenario('a table that nobody has read does not change by later calls', (make) => {
  const [read, unread] = [make(), make()].map((c) => {
    c.framework('f', 'r');
    for (let i = 1; i <= 30; i++) c.agent(`s${i}`, `cpus:${i};mem:512;ports:[${i}-99];zones:{z${i},y}`);
    return { c, offers: c.allocator.runRows(0) };
  });
  const { c, offers } = unread!;
  const rows = rowsOf(offers);
  c.allocator.answerRows(offers, null, { rows, resources: rows.map(() => TASK), ports: rows.map(() => 50) });
  c.allocator.allocateRows(1000);
  c.allocator.removeAgent('s1');
  rebuild(c);
  c.allocator.removeFramework('f');
  c.framework('g', 'other');
  c.allocator.allocateRows(2000);
  c.allocator.close();

  for (const row of rows) {
    const expected = read!.offers.resources(row);
    for (const asked of [expected, expected.plus(TASK), res('zones:{z7}'), res('zones:{new}'), res('a:1')]) {
      assert.equal(offers.contains(row, asked), expected.contains(asked));
    }
    assert.equal(offers.contains(row, TASK, 15), expected.contains(res('ports:[15-15]')));
  }
  assert.deepEqual(linesOf(offers), linesOf(read!.offers));
});

scenario('equal offers share one object, also after their tasks have ended', (make) => {
  const c = make();
  c.framework('f', 'r');
  c.framework('g', 'r');
  c.agents(50, 'cpus:4;mem:1024;ports:[1-9]');
  const objectsOf = (offers: OfferRows): number => new Set(rowsOf(offers).map((row) => offers.resources(row))).size;

  const first = c.allocator.runRows(0);
  const tasks = columnsOf(rowsOf(first).map((row) => taskOn(first, row, TASK, 1 + (row % 9))));
  assert.equal(objectsOf(first), 1);
  c.allocator.answerRows(first, null, tasks);
  c.allocator.releaseTasks(tasks);

  const { offers } = c.allocator.allocate(1000);
  assert.equal(offers.length, 50);
  assert.equal(new Set(offers.map(({ resources }) => resources)).size, 1);
});

scenario('an agent with 40,000 ranges of ports is offered, used and filtered', (make) => {
  const c = make();
  const pairs = Array.from({ length: 40_000 }, (_, i) => [4 * i, 4 * i + 2] as const);
  const total = res('cpus:4;mem:1024').plus(Resources.of([ranges('ports', pairs)]));
  c.framework('f', 'r');
  c.agent('s1', total);

  const offers = c.allocator.runRows(0);
  assert.ok(offers.resources(0).equals(total));
  assert.deepEqual([offers.contains(0, TASK, 80_001), offers.contains(0, TASK, 80_003)], [true, false]);

  const task = taskOn(offers, 0, TASK, 80_001);
  c.allocator.answerRows(offers, null, columnsOf([task]), { refuseSeconds: 60 });
  assert.ok(c.allocator.agent('s1').available.equals(total.minus(resourcesOf(task))));
  assert.equal(c.allocator.allocateRows(1000).count, 0);

  c.allocator.releaseTasks(columnsOf([task]));
  assert.ok(c.allocator.allocateRows(2000).resources(0).equals(total));
});
