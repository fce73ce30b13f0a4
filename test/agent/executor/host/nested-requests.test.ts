/** Containers of a group's tasks that the agent prepares: answers, errors, and a restart of the agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MessageFromHost } from '../../../../src/agent/executor/protocol/messages.js';
import { NestedRequests } from '../../../../src/agent/executor/host/nested-requests.js';
import type { TaskInfo } from '../../../../src/protocol/messages/task.js';

test('what an agent has not answered is requested from the next one', async () => {
  const posted: MessageFromHost[] = [];
  const requests = new NestedRequests((message) => void posted.push(message));
  const task = { name: 't' } as TaskInfo;
  const first = requests.prepare('a', 'a.1', task, '/a/1');
  const second = requests.prepare('a', 'a.2', task, '/a/2');
  const other = requests.prepare('b', 'b.1', task, '/b/1');
  const setup = { containerizer: 'mesos' };
  requests.answered({ type: 'PREPARED', nestedId: 'a.1', setup });
  assert.equal((await first).setup, setup);
  posted.length = 0;
  requests.resend('a');
  assert.deepEqual(posted, [{ type: 'PREPARE', containerId: 'a', nestedId: 'a.2', task, directory: '/a/2' }]);
  requests.answered({ type: 'PREPARED', nestedId: 'a.2', setup: null, error: 'no such image' });
  await assert.rejects(second, /no such image/);
  requests.answered({ type: 'PREPARED', nestedId: 'b.1', setup: null });
  assert.equal((await other).setup, null);
});
