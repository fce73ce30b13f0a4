/** Short ids tell the agents and frameworks of different leaders apart. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findTarget } from '../../../src/clients/cli/lookup/find-object.js';
import { shortIdsAmong } from '../../../src/clients/columns/ids.js';
import { loadRegistry } from '../../../src/master/core/create-master.js';
import { newFrameworkId } from '../../../src/master/core/frameworks/frameworks.js';
import { restoreRegistry } from '../../../src/protocol/stored/registry-snapshot.js';
import { World } from '../../master/harness.js';

const FIRST = '3fb3a91d-0000-4000-8000-000000000000';
const SECOND = '77c01e22-0000-4000-8000-000000000000';

test('a new leader continues the numbers of agents and frameworks', () => {
  const { state } = new World();
  const gone = [{ agentId: `${FIRST}-S7`, goneTimeMs: 1 }];
  loadRegistry(state, restoreRegistry({ agents: [], gone, jobFrameworks: [{ frameworkId: `${FIRST}-0041` }] }));

  assert.equal(state.nextAgent, 8);
  assert.match(newFrameworkId(state), /-0042$/);
});

test('equal numbers are shown with their master, and the look-up accepts that', async () => {
  const ids = [`${FIRST}-S0`, `${SECOND}-S0`, `${FIRST}-S1`];
  assert.deepEqual(ids.map(shortIdsAmong([...ids, ...ids])), ['3fb3a91d-S0', '77c01e22-S0', 'S1']);

  const slaves = ids.map((id) => ({ id, hostname: 'node', port: 5051, active: true }));
  const request = (path: string) => Promise.resolve({ slaves: path === '/slaves' ? slaves : [] });
  assert.equal((await findTarget(request, ['agent'], '77c01e22-S0')).id, ids[1]);
  await assert.rejects(findTarget(request, ['agent'], 'S0'), /ambiguous/);
});
