/** What the job of a detached module stores of the masters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { masterVariable } from '../../../src/clients/cli/jobs/detached/detach-module.js';
import { parseMasters } from '../../../src/framework/driver/shell/master-source.js';

test('a driver gets several masters or their election, but never a password', () => {
  const storedFor = (text) => masterVariable(parseMasters(text.split(','))).METE_MASTER;
  assert.equal(storedFor('zk://a:2181/mete'), 'zk://a:2181/mete');
  assert.equal(storedFor('a:5050,b:5050'), 'a:5050,b:5050');
  assert.equal(storedFor('a:5050'), undefined);
  assert.equal(storedFor('zk://ann:secret@a:2181/mete'), undefined);
});
