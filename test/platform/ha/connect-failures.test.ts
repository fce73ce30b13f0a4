/** Reports about servers that cannot be reached. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LogFunction } from '../../../src/base/core.js';
import { parseEnsembleUrl } from '../../../src/base/ensemble-url.js';
import { ConnectFailures } from '../../../src/platform/ha/connect-failures.js';

test('[E5] a failure is reported when all servers have failed, then every 30 seconds', () => {
  const url = parseEnsembleUrl('zk://user:secret@a:1,b:2/mete', 'url');
  const reports: string[] = [];
  const log: LogFunction = (_level, text, fields) => void reports.push(`${text} ${JSON.stringify(fields)}`);
  const failures = new ConnectFailures({ url, log });
  failures.failed('refused', 0);
  assert.equal(reports.length, 0);
  failures.failed('refused', 500);
  assert.match(reports[0]!, /cannot connect to ZooKeeper, retrying .*a:1,b:2.*refused/);
  assert.doesNotMatch(reports[0]!, /secret/);
  for (const atMs of [1000, 20_000, 30_499]) failures.failed('refused', atMs);
  assert.equal(reports.length, 1);
  failures.failed('refused', 30_500);
  assert.equal(reports.length, 2);
  failures.connected();
  failures.failed('refused', 31_000);
  failures.failed('refused', 31_500);
  assert.equal(reports.length, 3);
});
