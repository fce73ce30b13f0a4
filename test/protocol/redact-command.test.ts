/** What views show of commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { redactExecutor } from '../../src/protocol/messages/redact-command.js';
import type { ExecutorId } from '../../src/protocol/schema/schema.js';

test("the environment of the master's jobs is hidden, that of other frameworks is shown as in Mesos", () => {
  const command = { value: 'serve', environment: { variables: [{ name: 'PASSWORD', value: 'hunter2' }] } };
  const executor = { executorId: 'e' as ExecutorId, command };
  assert.deepEqual(redactExecutor(executor, true).command, { value: 'serve' });
  assert.equal(redactExecutor(executor, false), executor);
});
