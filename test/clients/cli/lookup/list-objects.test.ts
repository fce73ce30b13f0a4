/** `mete kill` and `mete logs -f` follow a task over a failover: a new leader learns of it from its agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { taskAgain } from '../../../../src/clients/cli/lookup/list-objects.js';
import type { MasterClient } from '../../../../src/clients/cli/master-client.js';
import { taskJson } from '../../../builders.js';

const TASK = taskJson('web');

/** The task for a master that awaits these agents. `isLate`: the agent reregisters after the first requests. */
async function found(awaited: readonly string[], isKnown: boolean, isLate = false): Promise<string | null> {
  let hasTask = isKnown;
  const request: MasterClient = (path) => {
    if (path.startsWith('/slaves')) {
      hasTask ||= isLate;
      return Promise.resolve({ slaves: [], recovered_slaves: awaited.map((id) => ({ id })) });
    }
    const tasks = hasTask && path.startsWith('/tasks/active') ? [TASK] : [];
    return Promise.resolve({ total: tasks.length, tasks });
  };
  const task = await taskAgain(request, TASK);
  return task === 'awaited' || task === null ? task : task.id;
}

test('a task is not gone while a new leader awaits its agent', async () => {
  assert.equal(await found([], true), 'web');
  assert.equal(await found(['M-S1'], false), 'awaited');
  assert.equal(await found(['M-S10'], false), null);
  assert.equal(await found([], false, true), 'web', 'the agent has just reregistered');
});
