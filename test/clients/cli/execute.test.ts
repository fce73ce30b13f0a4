/** `mete execute`: errors that are found before anything is launched. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mete } from './run-mete.js';

test('networks without an image are an error at once, also for a detached command', async () => {
  for (const detach of [[], ['--detach']]) {
    const { code, err } = await mete('execute', '--command', 'true', '--publish', '31080:80', ...detach);
    assert.equal(code, 64);
    assert.match(err, /--publish .*only containers with an image have networks; add --image/);
  }
});
