/** Which tasks stand for the instances of a job. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandContext } from '../../../../src/clients/cli/context.js';
import type { MasterClient } from '../../../../src/clients/cli/master-client.js';
import { instanceRuns } from '../../../../src/clients/cli/tasks/task-runs.js';
import type { JobView } from '../../../../src/protocol/job-responses.js';

test('an instance whose agent has not returned to a new leader is found, and not its former run', async () => {
  const job = { name: 'db', count: 2, created: 0, framework_id: 'F' } as JobView;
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
    const tasks = await instanceRuns({ request, context: {} as CommandContext, maxIndices: 100 }, 'db', job);
    assert.deepEqual(tasks.map(({ id }) => id), ['db.0.b', 'db.1.c']);
  }
});
