/** Texts about jobs that commands and the web UI share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { provenTitle, specFacts } from '../../../src/clients/columns/jobs.js';

const SPEC = { name: 'job', command: 'x' };

test('versions of a service were healthy; those of a schedule have succeeded', () => {
  assert.equal(provenTitle({ ...SPEC, restart: 'always' }), 'Was healthy');
  assert.equal(provenTitle({ ...SPEC, schedule: '@daily' }), 'Has succeeded');
});

test('the limit of retries is in the singular or the plural', () => {
  const texts = [1, 2].map((retries) => new Map(specFacts({ ...SPEC, retries })).get('Restart'));
  assert.deepEqual(texts, ['on-failure, at most 1 time', 'on-failure, at most 2 times']);
});
