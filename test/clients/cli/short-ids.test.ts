/** Ids in messages: short on a terminal, where the look-up accepts them, and complete for scripts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { meteIn } from './run-mete.js';

const ID = '0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0-S12';

test('errors have short ids on a terminal', async () => {
  const onTerminal = await meteIn({ columns: 80 }, 'context', 'use', ID);
  assert.match(onTerminal.err, /^mete: NOT_FOUND: context "S12": there is no such context/);
  const inPipe = await meteIn({}, 'context', 'use', ID);
  assert.ok(inPipe.err.includes(`context "${ID}"`));
});

test('names of files stay complete', async () => {
  const { err } = await meteIn({ columns: 80 }, 'replay', `/none/${ID}/journal`);
  assert.ok(err.includes(`/none/${ID}/journal`), err);
});
