/** The flags that are made from the fields of a job. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { splitFlags } from '../../../src/clients/cli/jobs/command-flags.js';

test('the values of a repeatable flag have the type of its field', () => {
  const { task, fields } = splitFlags({ hostPort: ['http=31080'], containerPort: ['http=80'], env: ['N=1'] });
  assert.deepEqual(fields, { hostPorts: { http: 31080 }, containerPorts: { http: 80 } });
  assert.deepEqual(task, { env: { N: '1' } });
  assert.throws(() => splitFlags({ hostPort: ['http=web'] }), /not a number; write --host-port http=31080/);
});
