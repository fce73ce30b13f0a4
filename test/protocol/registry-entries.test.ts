/** The bytes of the entries of the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeEntry } from '../../src/protocol/stored/registry-entries.js';
import { readRegistry, RegistryForm } from '../../src/protocol/stored/registry-form.js';
import { applyToRegistry, emptyRegistry } from '../../src/protocol/stored/registry.js';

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

test('promises have an entry only while there are any', () => {
  const parts = [{ agentId: 'S1', tasks: 2 }];
  const promises = [{ frameworkId: 'F1', role: '*', request: 'wide', sinceMs: 1, fromMs: 2, parts }];
  const { registry, form } = readRegistry(new RegistryForm({ ...emptyRegistry(), promises }).writesOfAll(), 'test');
  assert.deepEqual(registry.promises, promises);

  const operation = { type: 'UPDATE_PROMISES', promises: [] };
  applyToRegistry(registry, operation);
  form.writesOf([operation]);
  assert.deepEqual(form.head(), new RegistryForm(emptyRegistry()).head());
});
