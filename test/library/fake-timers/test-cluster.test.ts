/** In a folder, and so a process, of its own: fake timers would stop the real clusters of the other tests. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testCluster } from '../../../src/library/testing/testing.js';
import { square } from '../functions.js';

test('fake timers do not stop a test cluster', async (t) => {
  const never = (): void => undefined;
  const fakes = (['setTimeout', 'setImmediate', 'queueMicrotask'] as const).map((name) =>
    t.mock.method(globalThis, name, never),
  );
  const client = await (await testCluster()).connect({ within: '1m', onLog: never });
  const stuck = assert.rejects(client.run(square, 1, { cpus: 64 }), /TIMED_OUT: call "square"/);
  assert.equal(await client.run(square, 3), 9);
  await stuck;
  await client.close();
  for (const fake of fakes) fake.mock.restore();
});
