/** The error for an unexpected version of the registry names the right cause. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conflict } from '../../src/protocol/stored/registry-conflict.js';

test('a newer registry is blamed on another master, and an older one on its store', () => {
  assert.match(conflict('zookeeper', 201, 202).message, /^REGISTRY_CONFLICT.*version 202.*another master/);
  assert.match(conflict('zookeeper', 201, 196).message, /^REGISTRY_CONFLICT.*196.*older than version 201.*lost writes/);
});
