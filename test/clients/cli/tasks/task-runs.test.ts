/** Which tasks stand for the instances of a job. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandContext } from '../../../../src/clients/cli/context.js';
import type { MasterClient } from '../../../../src/clients/cli/master-client.js';
import { findRuns, type Lookup } from '../../../../src/clients/cli/tasks/task-runs.js';
import { instanceRuns } from '../../../../src/clients/common/runs.js';
import type { JobView } from '../../../../src/protocol/job-responses.js';

test('an instance whose agent has not returned to a new leader is found, and not its former run', async () => {
  const job = { name: 'db', count: 2, created: 0, framework_id: 'F', spec: {} } as JobView;
  const common = { framework_id: 'F', framework_name: 'mete jobs' };
  const known = { ...common, id: 'db.0.b', name: 'db.0', slave_id: 'S0', state: 'TASK_RUNNING', statuses: [] };
  const former = { ...common, id: 'db.1.a', name: 'db.1', agent_id: 'S1', agent: '', state: 'TASK_KILLED', start: 1 };
  const instances = [
    { index: 0, state: 'RUNNING', task_id: 'db.0.b', agent_id: 'S0' },
    { index: 1, state: 'STARTING', task_id: 'db.1.c', agent_id: 'S1' },
  ];
  for (const history of [[], [former]]) {
    const responses: Record<string, unknown> = {
      '/tasks/active': { tasks: [known] },
      '/history/tasks': { tasks: history },
      '/jobs/db': { instances },
    };
    const request: MasterClient = (path) => Promise.resolve(responses[path.split('?')[0]!] ?? { tasks: [] });
    const tasks = await instanceRuns({ request, onHistoryError: assert.ifError, maxIndices: 100 }, 'db', job);
    assert.deepEqual(
      tasks.map(({ id }) => id),
      ['db.0.b', 'db.1.c'],
    );
  }
});

/** A master that remembers ix.5 and ix.140 of an earlier job. `job` gives the present one, or null. */
function lookupOf(job: () => object | null): Lookup {
  const common = { framework_id: 'F', framework_name: 'mete jobs', of_job: true, state: 'TASK_FINISHED', statuses: [] };
  const ended = ['ix.5', 'ix.140'].map((name) => ({ ...common, name, id: `${name}.a` }));
  const request: MasterClient = (path) => {
    if (path.startsWith('/jobs/ix')) return Promise.resolve(job());
    const tasks = path.startsWith('/tasks/completed') ? ended : [];
    return Promise.resolve({ tasks, total: tasks.length });
  };
  return { request, context: {} as CommandContext, maxIndices: 100 };
}

const PRESENT = { name: 'ix', state: 'WAITING', count: 1, created: 1000, framework_id: 'F' };
const WAITING = { index: 5, state: 'WAITING', task_id: null, agent_id: null };

test('an index is neither a longer index nor that of an earlier job', async () => {
  const lookup = lookupOf(() => ({ ...PRESENT, instances: [WAITING] }));
  await assert.rejects(findRuns(lookup, 'ix.5', null), /it is WAITING, and has no task/);
  await assert.rejects(findRuns(lookup, 'ix.14', null), /has no such instance/);
  await assert.rejects(findRuns(lookup, 'ix.140', null), /has no such instance/);
  const forgotten = lookupOf(() => null);
  await assert.rejects(findRuns(forgotten, 'ix.14', null), /no id or name matches/);
  assert.equal((await findRuns(forgotten, 'ix.5', null)).tasks[0]?.id, 'ix.5.a');
});

test('following an index waits for its start', async () => {
  let requests = 0;
  const running = { index: 5, state: 'RUNNING', task_id: 'ix.5.new', agent_id: 'S0' };
  const lookup = lookupOf(() => ({ ...PRESENT, instances: [++requests > 2 ? running : WAITING] }));
  assert.equal((await findRuns({ ...lookup, waits: true }, 'ix.5', null)).tasks[0]?.id, 'ix.5.new');
  const cancelled = lookupOf(() => ({ ...PRESENT, instances: [{ ...WAITING, state: 'CANCELLED' }] }));
  await assert.rejects(findRuns({ ...cancelled, waits: true }, 'ix.5', null), /it is CANCELLED/);
});

test('the name of a detached module means its driver, not its latest task', async () => {
  const common = { framework_id: 'F', framework_name: 'api', agent_id: 'S0', agent: '', state: 'TASK_FINISHED' };
  const pieces = [20, 19, 18, 17].map((start) => ({ ...common, id: `${start}`, name: 'pi', start }));
  const driver = { ...common, id: 'F-driver', name: 'driver', start: 0 };
  const request: MasterClient = (path) => {
    const name = path.startsWith('/history/tasks') ? new URLSearchParams(path.split('?')[1]).get('name') : null;
    const tasks = name === 'api' ? pieces : [driver].filter(({ id }) => id === name);
    return Promise.resolve({ tasks, total: tasks.length });
  };
  const { tasks } = await findRuns({ request, context: {} as CommandContext, maxIndices: 100 }, 'api', null);
  assert.deepEqual(
    tasks.map(({ id }) => id),
    ['F-driver'],
  );
});
