/** What a master reports of its election servers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { electionProblems } from '../../src/clients/columns/masters.js';
import { createStandaloneElection } from '../../src/platform/ha/standalone-election.js';
import type { MasterListJson } from '../../src/protocol/master-responses.js';
import { master } from '../master/shell/v1/fixtures.js';

test('the first request for the masters waits for the slow check of a dead member of etcd', async (t) => {
  const servers = new Map(Object.entries({ 'e1:2379': true, 'e2:2379': false }));
  const checkServers = () => delay(700, servers);
  const { port } = await master(t, { election: Object.assign(createStandaloneElection(), { checkServers }) });

  for (let request = 0; request < 2; request++) {
    const list = (await (await fetch(`http://127.0.0.1:${port}/masters`)).json()) as MasterListJson;
    assert.deepEqual(electionProblems(list), ['etcd at e2:2379 does not respond, or has no quorum']);
  }
});
