/** What a watch of services keeps while a master that has lost its registry awaits agents. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unreportedIn, withUnreported } from '../../../src/clients/cli/jobs/managed/unreported.js';
import type { ListedService } from '../../../src/protocol/job-responses.js';

/** All agents have one host. */
function web(agents: Record<number, string>, firstPort = 31000): ListedService[] {
  const instances = Object.entries(agents).map(([index, agent]) => ({
    index: Number(index),
    task_id: `web.${index}.${agent}`,
    hostname: 'host',
    ports: { http: firstPort + Number(index) },
    agent_id: agent,
  }));
  return [{ name: 'web', ports: ['http'], instances }];
}

test('an instance stays until its agent has reported, or the master lists its index', () => {
  const former = web({ 0: 'late', 1: 'early', 2: 'early', 3: 'late' });
  const listed = web({ 1: 'early', 3: 'spare' });

  const kept = unreportedIn(former, listed, ['early', 'spare']);
  assert.deepEqual(withUnreported(listed, kept), web({ 0: 'late', 1: 'early', 3: 'spare' }));
  assert.deepEqual(unreportedIn(kept, listed, ['late']), []);
});

test('an instance leaves if another one is listed with its address', () => {
  assert.deepEqual(unreportedIn(web({ 0: 'former' }), web({ 1: 'new' }, 30999), ['new']), []);
});

test('a service that the master lacks stays whole', () => {
  const former = web({ 0: 'a', 1: 'b' });
  assert.deepEqual(withUnreported([], unreportedIn(former, [], [])), former);
});
