/** What a watch of services keeps while a master that has lost its registry awaits agents. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unreportedIn, withUnreported } from '../../../src/clients/cli/jobs/managed/unreported.js';
import type { ListedService } from '../../../src/protocol/job-responses.js';

function web(hosts: Record<number, string>): ListedService[] {
  const instances = Object.entries(hosts).map(([index, hostname]) => ({
    index: Number(index),
    task_id: `web.${index}.${hostname}`,
    hostname,
    ports: { http: 31000 },
  }));
  return [{ name: 'web', ports: ['http'], instances }];
}

test('an instance stays until its host has reported, or the master lists its index', () => {
  const former = web({ 0: 'late', 1: 'early', 2: 'early', 3: 'late' });
  const listed = web({ 1: 'early', 3: 'spare' });

  const kept = unreportedIn(former, listed, ['early', 'spare']);
  assert.deepEqual(withUnreported(listed, kept), web({ 0: 'late', 1: 'early', 3: 'spare' }));
  assert.deepEqual(unreportedIn(kept, listed, ['late']), []);
});

test('a service that the master lacks stays whole', () => {
  const former = web({ 0: 'a', 1: 'b' });
  assert.deepEqual(withUnreported([], unreportedIn(former, [], [])), former);
});
