/** The bytes of the entries of the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeEntry } from '../../src/protocol/stored/registry-entries.js';

test('an entry has the same bytes, in whatever order its fields and the keys of its maps are', () => {
  const head = { index: 0, state: 'LAUNCHED', revision: 1 };
  const address = { hostname: 'a', ports: { admin: 1, http: 2 } };
  const expected = JSON.stringify([{ ...head, address }]);

  for (const instance of [
    { ...head, address },
    { address, ...head },
    { ...head, taskId: undefined, address },
    { ...head, address: { ports: address.ports, hostname: 'a' } },
    { ...head, address: { hostname: 'a', ports: { http: 2, admin: 1 } } },
    { ...head, address: { ...address, unknown: true } },
  ]) {
    assert.equal(Buffer.from(encodeEntry('instances', [instance])).toString(), expected);
  }
});
