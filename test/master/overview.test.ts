/** The endpoints of the web UI: bounded summaries, and task lists searched by the master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printExecutors, printOverview, printTaskList, type TaskSearch } from '../../src/master/core/views/index.js';
import type { TaskList } from '../../src/master/core/views/task-lists.js';
import { asExecutor, task, World } from './harness.js';

interface Listed {
  readonly total: number;
  readonly tasks: readonly {
    readonly id: string;
    readonly message?: string;
    readonly hostname: string;
    readonly statuses: readonly { readonly timestamp: number }[];
  }[];
}

test('the master searches tasks with their total, agents and failures, and lists executors', () => {
  const world = new World();
  const agent = world.agent('cpus:2;mem:200');
  const framework = world.framework({ name: 'Shop' });
  world.settle();
  const [offer] = framework.offers();
  const executor = { executorId: asExecutor('e'), command: { value: 'run' } };
  framework.launch(offer!, task('web', offer!), task('db', offer!, 'cpus:1;mem:64', { executor }));
  const list = (which: TaskList, search: Partial<TaskSearch> = {}): Listed =>
    JSON.parse([...printTaskList(world.state, which, { limit: 100, ...search })].join('')) as Listed;
  const ids = (search: Partial<TaskSearch>): string[] => list('active', search).tasks.map(({ id }) => id);

  assert.deepEqual(ids({}).sort(), ['db', 'web']);
  assert.deepEqual(ids({ text: ' shop  WEB ' }), ['web'], 'all words must match, in any field');
  assert.deepEqual(ids({ text: 'shop lamp' }), []);
  assert.deepEqual([ids({ taskId: 'db' }), ids({ taskId: 'd' })], [['db'], []]);
  assert.deepEqual([ids({ taskName: 'db' }), ids({ taskName: 'd' })], [['db'], []]);
  assert.deepEqual(ids({ executorId: 'e' }), ['db']);
  assert.deepEqual(ids({ executorId: 'web' }), ['web'], 'a command is its own executor');
  assert.deepEqual(ids({ agentId: 'other' }), []);
  assert.deepEqual([list('active', { limit: 1 }).total, ids({ limit: 1 }).length], [2, 1]);

  agent.update(framework.id, agent.status('web', 'TASK_FAILED', { message: `no lamp ${'.'.repeat(9_000)}` }));
  framework.acknowledge(framework.statuses()[0]!);
  const [failed] = list('completed').tasks;
  assert.deepEqual([failed?.id, failed?.hostname], ['web', offer!.hostname]);
  assert.match(failed?.message ?? '', /^no lamp \.{492}$/);
  const completed = (search: Partial<TaskSearch>): number => list('completed', search).total;
  assert.deepEqual([completed({ states: ['TASK_FAILED'] }), completed({ states: ['TASK_LOST'] })], [1, 0]);
  const atSeconds = failed!.statuses.at(-1)!.timestamp;
  assert.deepEqual([completed({ since: atSeconds }), completed({ since: atSeconds + 1 })], [1, 0]);

  const executors = JSON.parse([...printExecutors(world.state, framework.id)].join('')) as unknown;
  const {
    executors: [only, ...others],
  } = executors as { executors: { executor_id: string; hostname: string }[] };
  assert.deepEqual([only?.executor_id, only?.hostname, others.length], ['e', offer!.hostname, 0]);
});

test('each agent is counted once, and a drained one no longer as draining', () => {
  const world = new World();
  const [busy, idle, away] = [world.agent(), world.agent(), world.agent()];
  world.agent();
  const framework = world.framework({ checkpoint: true });
  world.settle();
  const offer = framework.offers().find(({ agentId }) => agentId === busy.id)!;
  framework.launch(offer, task('t', offer));
  away.close();
  for (const { id } of [busy, idle]) world.operator({ type: 'DRAIN_AGENT', agentId: id });
  const { agents } = JSON.parse([...printOverview(world.state, 0)].join('')) as { agents: object };
  assert.deepEqual(agents, { active: 1, inactive: 2, draining: 1, unreachable: 0, awaited: 0 });
});
