/** Random calls of a cluster in use: many agents, rounds of offers, tasks that take ports and end in any order. */
import type { AllocatorOffer } from '../../../src/allocator/model.js';
import { type Lot, makeLot, ranges, scalar, scalarLot } from '../../../src/resources/lot.js';
import { Resources } from '../../../src/resources/resources.js';
import type { Decisions } from '../../allocator/model/decisions.js';
import { anyPart, anyTotal, FRAMEWORK_CAPABILITIES, pieceOf, ROLES } from '../../allocator/model/pools.js';
import type { Move, Scene } from './scene.js';
import { type Call, call, Own } from './side.js';

const LAST = Number.MAX_SAFE_INTEGER;
const MAX_AGENTS = 70;

export const FILTERS = [null, null, {}, ...[0, 0, 0.5, 1, 2, 7, 600].map((refuseSeconds) => ({ refuseSeconds }))];

/** The ranges of agents. The last is too wide to be counted in thousandths. */
const RANGES: readonly (readonly (readonly [number, number])[])[] = [
  [[31_000, 32_000]],
  [[31_000, 32_000]],
  [[31_000, 31_009]],
  [[0, 65_535]],
  Array.from({ length: 40 }, (_, i) => [3 * i, 3 * i + (i % 2)] as const),
  [[2 ** 31 - 3, 2 ** 31 + 3]],
  [[2 ** 32 - 40, 2 ** 32 + 40]],
  [[1, 2 ** 36]],
  [
    [1, 4],
    [LAST - 70, LAST],
  ],
  [[0, LAST]],
];

function anyMachine(decide: Decisions): Resources {
  if (decide.chance(0.15)) return anyTotal(decide);

  const reserved = { reservations: [{ type: 'STATIC', role: 'a' } as const] };
  const usual = [scalar('cpus', decide.pick([4, 16, 7.5])), scalar('mem', decide.pick([1024, 65_536, 2 ** 33]))];
  const ports = decide.chance(0.8) ? [ranges('ports', decide.pick(RANGES))] : [];
  const others = [
    scalar('disk', 1000),
    scalar('gpus', 2),
    scalar('cpus', 2, reserved),
    scalar('cpus', 3, { revocable: true }),
    ranges('ports', [[80_000, 80_020]], reserved),
    ranges('ids', decide.pick(RANGES.slice(0, -1))),
  ];
  return Resources.of([...usual, ...ports, ...decide.some(others, 0.2)]);
}

/** A few numbers at the ends or in the middle of the ranges, so that what is left becomes fragmented. */
function fewOf(decide: Decisions, lot: Lot): Resources {
  const singles = Array.from({ length: 1 + decide.below(4) }, () => {
    const at = 2 * decide.below(lot.ranges.length / 2);
    const [begin, end] = [lot.ranges[at]!, lot.ranges[at + 1]!];
    const first = decide.pick([begin, end, begin + decide.below(end - begin)]);
    return makeLot(lot.descriptor, 0, [first, Math.min(end, first + decide.pick([0, 0, 1, 70]))], [], 1);
  });
  return Resources.of(singles);
}

export function anyTask(decide: Decisions, offered: Resources): Resources {
  const lots = decide.some(offered.lots, 0.85).flatMap((lot) => {
    const { descriptor } = lot;
    if (descriptor.type === 'RANGES') return fewOf(decide, lot).lots;
    if (descriptor.type === 'SET' || !descriptor.divisible) return pieceOf(decide, lot);
    return scalarLot(descriptor, Math.min(lot.amountMilli, decide.pick([1, 100, 500, 1000, 32_000, 333_333])));
  });
  return Resources.of(lots);
}

export const addAgents: Move = function* (scene, decide) {
  const { agents } = scene;
  if (agents.length > MAX_AGENTS) return;

  const prefix = decide.pick(['m', 'n', 'o', 'p', 'q', 'r']);
  const names = Array.from({ length: decide.pick([1, 2, 3, 3, 8, 8, 66]) }, (_, i) => `${prefix}${i}`);
  const ids = decide.chance(0.95) ? names.filter((id) => !agents.includes(id)) : names;
  const total = anyMachine(decide);

  const client = decide.chance(0.2) ? decide.maybe(scene.clients()) : undefined;
  const used = client && ids.map(() => [{ ...client, resources: anyTask(decide, total) }]);
  yield call('addAgents', { ids, total, used });
};

export const updateAgents: Move = function* (scene, decide) {
  const ids = decide.some(scene.agents, 0.3);
  if (ids.length === 0) return;

  const before = scene.total(ids[0]!);
  const total = decide.pick([anyMachine(decide), before.minus(anyTask(decide, before)), anyPart(decide, before)]);
  yield call('updateAgents', ids, { total });
};

export const addFrameworks: Move = function* (scene, decide) {
  const absent = Array.from({ length: 8 }, (_, i) => `g${i}`).filter((id) => !scene.frameworks.includes(id));
  for (const id of decide.some(absent, 0.4)) {
    yield call('addFramework', { id, roles: [decide.pick(ROLES)], capabilities: FRAMEWORK_CAPABILITIES });
  }
};

/** Returns offers unused, in one of the three ways. */
function* decline(scene: Scene, decide: Decisions, table: number, rows: readonly number[]): Iterable<Call> {
  const offers = scene.offers(table);
  const filters = decide.pick(FILTERS);
  const way = decide.below(scene.hasRows(table) ? 4 : 2);

  if (way === 0) {
    for (const row of rows) {
      const { frameworkId, agentId, role } = offers[row]!;
      const own = new Own(`t${table}[${row}].resources`, (side) => side.offer(table, row).resources);
      const ownFilters = decide.chance(0.9) ? filters : decide.pick(FILTERS);
      yield call('recoverResources', frameworkId, agentId, role, own, ownFilters);
    }
  } else if (way === 1) {
    const own = rows.map((row) => new Own(`t${table}[${row}]`, (side) => side.offer(table, row)));
    yield call('recoverOffers', own, filters);
  } else {
    const isAll = rows.length === offers.length && decide.chance(0.7);
    const named = decide.chance(0.5) ? rows : Int32Array.from(rows);
    yield call('recoverRows', new Own(`t${table}`, (side) => side.tables[table]), isAll ? null : named, filters);
  }
}

/** Launches a task on each offer, and returns the rest of it. */
function* launch(scene: Scene, decide: Decisions, offers: readonly AllocatorOffer[]): Iterable<Call> {
  const filters = decide.pick(FILTERS);
  const tasks = offers.map(({ resources }) => anyTask(decide, resources));
  const rests = offers.map((offer, at) => {
    const { frameworkId, agentId, role, resources } = offer;
    const task = tasks[at]!;
    scene.tasks.push({ frameworkId, agentId, role, resources: task });
    return { ...offer, resources: resources.minus(task) };
  });

  if (decide.chance(0.3)) {
    yield* offers.map((offer, at) => call('answerOffer', offer, [tasks[at]], filters));
    return;
  }
  if (decide.chance(0.4)) {
    yield call('recoverOffers', rests, filters);
    return;
  }

  for (const { frameworkId, agentId, role, resources } of rests) {
    yield call('recoverResources', frameworkId, agentId, role, resources, filters, true);
    if (decide.chance(0.1)) yield call('steering.noteLaunch', frameworkId, role, agentId);
  }
}

/** Answers the offers of a run: all or some, in or out of order, now and then one twice. */
export function* answer(scene: Scene, decide: Decisions, table: number): Iterable<Call> {
  const offers = scene.offers(table);
  if (offers.length === 0) return;

  const all = offers.map((_, row) => row);
  const rows = decide.some(decide.chance(0.6) ? all : decide.shuffled(all), decide.pick([1, 1, 1, 0.8]));
  const used = decide.some(rows, decide.pick([0, 0.2, 0.6, 1]));
  const declined = rows.filter((row) => !used.includes(row));
  if (decide.chance(0.05)) declined.push(decide.pick(all));

  const launched = used.map((row) => offers[row]!);
  const parts = [launch(scene, decide, launched), decline(scene, decide, table, declined)];
  for (const part of decide.shuffled(parts)) yield* part;
}

export const endTasks: Move = function* (scene, decide) {
  for (let left = decide.below(1 + Math.min(scene.tasks.length, 30)); left > 0; left--) {
    const { frameworkId, agentId, role, resources } = scene.tasks.splice(decide.below(scene.tasks.length), 1)[0]!;
    yield call('recoverResources', frameworkId, agentId, role, resources);
  }
};

export const rounds: Move = function* (scene, decide) {
  for (let left = decide.pick([1, 1, 2, 5]); left > 0; left--) {
    yield call(decide.pick(['run', 'allocate', 'runRows', 'allocateRows', 'allocateRows']), scene.later(decide));

    const table = scene.lastTable;
    if (scene.hasRows(table) && decide.chance(0.4)) yield call('side.readTable', table);
    if (decide.chance(0.9)) yield* answer(scene, decide, table);
    if (decide.chance(0.3)) yield* endTasks(scene, decide);
  }
};

/** Answers one of the latest runs, whose offers may be back already, or be of removed agents and frameworks. */
export const answerLate: Move = (scene, decide) => answer(scene, decide, scene.lastTable - decide.below(3));

export const readOldTable: Move = function* (scene, decide) {
  if (scene.lastTable < 0) return;

  const table = decide.below(scene.lastTable + 1);
  yield call('side.readTable', table);
  if (!scene.hasRows(table)) return;

  const row = decide.pick([0, -1, 0.5, scene.offers(table).length]);
  yield call('side.readRow', table, decide.pick(['resources', 'offer', 'agentId']), row);
};
