/** Random rounds through `answerRows` and `releaseTasks`. A call has at most one mistake, so its error code is certain. */
import { ranges } from '../../../src/resources/lot.js';
import { Resources } from '../../../src/resources/resources.js';
import type { Decisions } from '../../allocator/model/decisions.js';
import { anyTask, FILTERS } from './rounds.js';
import type { Move } from './scene.js';
import { type Call, call, Own } from './side.js';

/** Often moves one of the unreserved ports of a task into the column `ports`. */
function inColumns(decide: Decisions, task: Resources): { size: Resources; port: number } {
  const lot = task.lots.find(({ descriptor }) => descriptor.key === ranges('ports', []).descriptor.key);
  if (lot === undefined || decide.chance(0.3)) return { size: task, port: -1 };

  const port = decide.pick(lot.ranges);
  return { size: task.minus(Resources.of([ranges('ports', [[port, port]])])), port };
}

export const batchRound: Move = function* (scene, decide) {
  yield call(decide.pick(['runRows', 'allocateRows']), scene.later(decide));

  const table = scene.lastTable;
  const offers = scene.hasRows(table) ? scene.offers(table) : [];
  if (offers.length === 0) return;

  const own = new Own(`t${table}`, (side) => side.tables[table]);
  const probe = inColumns(decide, anyTask(decide, decide.pick(offers).resources));
  yield call('side.contains', own, decide.below(offers.length), probe.size, probe.port);

  const all = offers.map((_, row) => row);
  const rows = decide.chance(0.6) ? null : decide.shuffled(decide.some(all, 0.8));
  const launched = decide.some(rows ?? all, decide.pick([0, 0.3, 1])).flatMap((row) => {
    let left = offers[row]!.resources;
    return Array.from({ length: decide.pick([1, 1, 1, 3]) }, () => {
      const resources = anyTask(decide, left);
      left = left.minus(resources);
      return { row, resources };
    });
  });
  const tasks = decide.shuffled(launched).map(({ row, resources }) => ({ row, ...inColumns(decide, resources) }));

  const answer = (answered: number[] | null, list: typeof tasks): Call => {
    const columns = {
      rows: list.map(({ row }) => row),
      resources: list.map(({ size }) => size),
      ports: list.map(({ port }) => port),
    };
    return call('answerRows', own, answered, columns, decide.pick(FILTERS));
  };

  // Each of these must be rejected, and leave the offers open for the right answer.
  const last = tasks.at(-1);
  if (last !== undefined && decide.chance(0.3)) {
    const offered = offers[last.row]!.resources;
    yield decide.pick([
      answer(rows, [...tasks, { ...last, size: offered.plus(Resources.fromScalars({ cpus: 1 })), port: -1 }]),
      answer(rows, [...tasks, { ...last, size: Resources.EMPTY, port: 2 ** 40 + 0.5 }]),
      answer(rows, [...tasks, { ...last, row: offers.length }]),
      answer([...(rows ?? all), last.row], tasks),
      ...(last.port === -1 ? [] : [answer(rows, [...tasks, { ...last, size: Resources.EMPTY }])]),
    ]);
  }

  yield answer(rows, tasks);
  for (const { row, resources } of launched) {
    const { frameworkId, agentId, role } = offers[row]!;
    scene.tasks.push({ frameworkId, agentId, role, resources });
  }
};

/** Some tasks may have been recovered by other calls, or be listed twice. */
export const releaseTasks: Move = function* (scene, decide) {
  const count = decide.below(1 + Math.min(scene.tasks.length, decide.pick([3, 30])));
  const ended = Array.from({ length: count }, () => scene.tasks.splice(decide.below(scene.tasks.length), 1)[0]!);
  if (count > 0 && decide.chance(0.1)) ended.push(decide.pick(ended));

  const parts = ended.map(({ resources }) => inColumns(decide, resources));
  yield call('releaseTasks', {
    frameworkIds: ended.map(({ frameworkId }) => frameworkId),
    agentIds: ended.map(({ agentId }) => agentId),
    roles: ended.map(({ role }) => role),
    resources: parts.map(({ size }) => size),
    ports: parts.map(({ port }) => port),
  });
};
